//! Rules of `spec.capabilities`, in the form that an author pastes.

pub(crate) mod search;
pub(crate) mod uses;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use configurator_cluster::objects::items;
use configurator_core::capability::Capabilities;
use configurator_core::capability::scope::SAME_AS_OBJECT;
use configurator_core::request::ObjectRef;
use configurator_host::internal::declaration;
use serde_json::{Value, json};

const KUBERNETES: &str = "kubernetes";
const NAMESPACES: &str = "namespaces";
/// The lists of all kinds of rules, in the order in which authors write them.
const LISTS: [&str; 14] = [
    "apiGroups",
    "resources",
    "subresources",
    NAMESPACES,
    "names",
    "prefixes",
    "hosts",
    "extensions",
    "targets",
    "pods",
    "containers",
    "programs",
    "methods",
    "verbs",
];

/// The rules that Configurators lack. They display merged, as YAML.
#[derive(Debug, Clone, Default)]
pub struct MissingRules(BTreeMap<ObjectRef, BTreeSet<Rule>>);

/// A rule for any sink.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Rule {
    sink: String,
    lists: BTreeMap<String, BTreeSet<String>>,
}

impl MissingRules {
    /// Returns whether no rule is missing.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Adds the rules that another scenario lacks.
    pub fn extend(&mut self, other: &Self) {
        for (configurator, rules) in &other.0 {
            self.0
                .entry(configurator.clone())
                .or_default()
                .extend(rules.iter().cloned());
        }
    }

    /// Adds the rules of a Configurator to its manifest, as its author would.
    pub(crate) fn paste(&self, configurator: &ObjectRef, manifest: &mut Value) {
        let (Some(rules), Some(Value::Object(spec))) =
            (self.0.get(configurator), manifest.get_mut("spec"))
        else {
            return;
        };
        let mut sinks = spec
            .get("capabilities")
            .and_then(Value::as_object)
            .cloned()
            .unwrap_or_default();
        for rule in merged(rules).iter().filter(|rule| rule.fits(configurator)) {
            let list = sinks.entry(&rule.sink).or_insert(Value::Null);
            *list = items(list, "")
                .iter()
                .cloned()
                .chain([json!(rule.lists)])
                .collect();
        }
        spec.insert("capabilities".into(), sinks.into());
    }
}

impl fmt::Display for MissingRules {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (key, rules) in &self.0 {
            let kind = if key.namespace.is_empty() {
                "ClusterConfigurator"
            } else {
                "Configurator"
            };
            let (fitting, outside): (Vec<_>, Vec<_>) =
                merged(rules).into_iter().partition(|rule| rule.fits(key));
            let is_scoped =
                |rule: &Rule| rule.sink == KUBERNETES && rule.list(NAMESPACES).eq([SAME_AS_OBJECT]);
            let remedy = match fitting.iter().any(is_scoped) {
                true => {
                    "lacks rules; list their kinds under `manages`, `patches` or `reads`, or add them to its spec.capabilities"
                }
                false => "lacks rules; add them to its spec.capabilities",
            };
            for (rules, problem) in [
                (fitting, remedy),
                (
                    outside,
                    "reaches outside its namespace; only a ClusterConfigurator can have these rules",
                ),
            ] {
                if !rules.is_empty() {
                    writeln!(f, "the {kind} {key} {problem}:")?;
                }
                let mut sink = "";
                for rule in &rules {
                    if std::mem::replace(&mut sink, &rule.sink) != rule.sink {
                        writeln!(f, "  {sink}:")?;
                    }
                    writeln!(f, "    - {rule}")?;
                }
            }
        }
        Ok(())
    }
}

/// Joins rules that differ in only one list, so the result allows exactly the same requests.
fn merged(rules: &BTreeSet<Rule>) -> BTreeSet<Rule> {
    let mut rules = rules.clone();
    for name in LISTS.into_iter().rev() {
        // An absent list has a meaning of its own.
        let mut groups = BTreeMap::<(Rule, bool), BTreeSet<String>>::new();
        for mut rule in rules {
            let list = rule.lists.remove(name);
            groups
                .entry((rule, list.is_some()))
                .or_default()
                .extend(list.into_iter().flatten());
        }
        rules = groups
            .into_iter()
            .map(|((rule, _), list)| rule.with(name, list))
            .collect();
    }
    rules
}

impl Rule {
    fn new(sink: &str) -> Self {
        Self {
            sink: sink.to_owned(),
            lists: BTreeMap::new(),
        }
    }

    /// Replaces a list. Removes it if there are no items.
    fn with(mut self, name: &str, items: impl IntoIterator<Item: Into<String>>) -> Self {
        self.lists
            .insert(name.to_owned(), items.into_iter().map(Into::into).collect());
        self.lists.retain(|_, list| !list.is_empty());
        self
    }

    fn list(&self, name: &str) -> impl Iterator<Item = &str> {
        self.lists
            .get(name)
            .into_iter()
            .flatten()
            .map(String::as_str)
    }

    /// Returns whether this kind of Configurator can declare the rule.
    fn fits(&self, configurator: &ObjectRef) -> bool {
        configurator.namespace.is_empty() || !self.lists.contains_key(NAMESPACES)
    }

    /// Returns the rule with only the verbs that `granted` lacks, if there are any.
    fn missing_in(self, granted: &Capabilities) -> Option<Self> {
        let verbs = match &*self.sink {
            "http" => "methods",
            "exec" => "programs",
            _ => "verbs",
        };
        let is_missing = |verb: &&str| {
            let spec = serde_json::from_value(
                json!({&self.sink: [self.clone().with(verbs, [*verb]).lists]}),
            )
            .ok();
            let required = spec.and_then(|spec| declaration::capabilities(&spec).ok());
            required.is_some_and(|required| granted.first_missing(&required).is_some())
        };
        let missing = Vec::from_iter(self.list(verbs).filter(is_missing));
        (!missing.is_empty()).then(|| self.clone().with(verbs, missing))
    }

    /// Drops the namespace that a namespaced Configurator implies.
    fn within(mut self, configurator: &ObjectRef) -> Self {
        if self.list(NAMESPACES).eq([&*configurator.namespace]) {
            self.lists.remove(NAMESPACES);
        }
        self
    }

    /// Widens the rule for one request, so that it also holds outside the test. `watched` has the namespaces of `spec.watch`, and `names`
    /// has the names and namespaces of the test's objects.
    fn generalized(mut self, watched: &[String], names: &BTreeSet<&str>) -> Self {
        let is_kubernetes = matches!(&*self.sink, KUBERNETES | "exec");
        if is_kubernetes {
            self.lists.remove("names");
        }
        for (list, items) in &mut self.lists {
            let widen = |item: &String| match list.as_str() {
                NAMESPACES if item == SAME_AS_OBJECT => vec![item.clone()],
                NAMESPACES if is_kubernetes && watched.contains(item) => watched.to_vec(),
                NAMESPACES if is_kubernetes && !item.starts_with("kube-") => vec!["*".to_owned()],
                // The name of a Pod ends in an ordinal or in generated parts.
                "pods" => {
                    let pattern = pattern(item, names);
                    let start = pattern
                        .split(|c: char| c == '*' || c.is_ascii_digit())
                        .next()
                        .unwrap_or_default();
                    vec![start.trim_end_matches(|c| c != '-').to_owned() + "*"]
                }
                "names" | "targets" => vec![pattern(item, names)],
                "prefixes" => {
                    let (layer, key) = item.split_once('/').unwrap_or_default();
                    vec![format!(
                        "{layer}/{}",
                        pattern(key, names).split('*').next().unwrap_or_default()
                    )]
                }
                "hosts" => {
                    // A wildcard must not reach into other people's domains.
                    let domain = item
                        .find(".svc")
                        .or_else(|| Some(item.rmatch_indices('.').nth(1)?.0));
                    let (host, domain) = item.split_at(domain.unwrap_or_default());
                    vec![pattern(host, names) + domain]
                }
                _ => vec![item.clone()],
            };
            *items = items.iter().flat_map(widen).collect();
        }
        self
    }
}

impl fmt::Display for Rule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let scalar = |text: &str| {
            let is_plain = text
                .chars()
                .all(|c| c.is_ascii_alphanumeric() || "./-".contains(c))
                && configurator_yaml::from_slice::<Value>(text.as_bytes())
                    .is_ok_and(|read| read == text);
            if is_plain {
                text.to_owned()
            } else {
                json!(text).to_string()
            }
        };
        let lists = LISTS
            .into_iter()
            .filter(|name| self.lists.contains_key(*name));
        let lists = lists.map(|name| {
            format!(
                "{name}: [{}]",
                Vec::from_iter(self.list(name).map(scalar)).join(", ")
            )
        });
        write!(f, "{{{}}}", Vec::from_iter(lists).join(", "))
    }
}

/// Replaces each uid, and each of the `names` that stands as a whole word, with `*`.
fn pattern(text: &str, names: &BTreeSet<&str>) -> String {
    const UID_PARTS: [usize; 5] = [8, 4, 4, 4, 12];
    let is_uid = |text: &&str| {
        text.split('-').map(str::len).eq(UID_PARTS)
            && text.chars().all(|c| c == '-' || c.is_ascii_hexdigit())
    };
    let (mut pattern, mut rest) = (String::new(), text);
    while let Some(first) = rest.chars().next() {
        let candidates = names.iter().copied().chain(rest.get(..36).filter(is_uid));
        let tails = candidates
            .filter(|name| !name.is_empty())
            .filter_map(|name| rest.strip_prefix(name));
        if let Some(tail) = tails
            .filter(|tail| !tail.starts_with(char::is_alphanumeric))
            .min_by_key(|tail| tail.len())
        {
            pattern.push('*');
            rest = tail;
            continue;
        }
        let length = match first {
            // Keys of the config store are percent-encoded.
            '%' if rest.is_char_boundary(3) => 3,
            _ => rest
                .find(|c: char| !c.is_alphanumeric())
                .unwrap_or(rest.len())
                .max(first.len_utf8()),
        };
        let (word, tail) = rest.split_at(length);
        pattern.push_str(word);
        rest = tail;
    }
    pattern
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rule_loses_what_belongs_to_the_test() {
        let names = BTreeSet::from(["", "basic", "example", "shop", "web", "web-1"]);
        for (sink, list, item, expected) in [
            (KUBERNETES, NAMESPACES, "shop", r#""*""#),
            (KUBERNETES, NAMESPACES, "a", "a, b"),
            (KUBERNETES, NAMESPACES, "kube-system", "kube-system"),
            ("configstore", NAMESPACES, "shop", "shop"),
            ("exec", "pods", "pg-web-0", r#""pg-*""#),
            ("exec", "pods", "cache-d79c6b-4xk2p", r#""cache-*""#),
            (
                "configstore",
                "prefixes",
                "basic/apps.shop.web",
                "basic/apps.",
            ),
            (
                "configstore",
                "prefixes",
                "basic/apps%2Fweb",
                r#""basic/apps%2F""#,
            ),
            ("configstore", "prefixes", "basic/webshop", "basic/webshop"),
            ("secretstore", "names", "shop/web-1/clé", r#""*/*/clé""#),
            (
                "secretstore",
                "names",
                "db-b4d71bd5-8e98-42b8-917b-570bf5fa0fb9",
                r#""db-*""#,
            ),
            ("secretstore", "names", "no", r#""no""#),
            ("http", "hosts", "web.shop.svc:8080", r#""*.*.svc:8080""#),
            ("http", "hosts", "api.example.com", "api.example.com"),
        ] {
            let rule = Rule::new(sink)
                .with(list, [item])
                .generalized(&["a".into(), "b".into()], &names);
            assert_eq!(rule.to_string(), format!("{{{list}: [{expected}]}}"));
        }
    }

    #[test]
    fn merging_grants_nothing_more() {
        let rule = |resource, verb| {
            Rule::new(KUBERNETES)
                .with("resources", [resource])
                .with("verbs", [verb])
        };
        let rules = [
            rule("a", "get"),
            rule("a", "list"),
            rule("b", "get"),
            rule("c", "get"),
            rule("c", "get").with("subresources", ["scale"]),
        ];
        assert_eq!(
            Vec::from_iter(merged(&rules.into()).iter().map(Rule::to_string)),
            [
                "{resources: [a], verbs: [get, list]}",
                "{resources: [b, c], verbs: [get]}",
                "{resources: [c], subresources: [scale], verbs: [get]}"
            ]
        );
    }
}
