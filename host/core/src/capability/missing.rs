//! Checks whether one set of rules allows everything that another set allows.

use super::{
    Capabilities, ConfigstoreRule, ExtensionRule, SecretstoreRule, covers_partition,
    format_partition, matches_any,
};
use crate::request::{ConfigVerb, KubernetesVerb, SecretVerb};

/// The maximum number of combinations in one rule for Kubernetes or exec. A module must split a larger rule.
pub(super) const MAX_COMBINATIONS: usize = 10_000;

impl Capabilities {
    /// Returns the text of a rule in `required` that these capabilities do not allow, or `None` if they allow everything.
    ///
    /// A single rule must allow each combination of group, resource and verb. A granted pattern allows every required pattern that it
    /// includes. For example, `pod-*`, `p*` and `*` all allow `pod-*`.
    #[must_use]
    pub fn first_missing(&self, required: &Self) -> Option<String> {
        self.missing_kubernetes(required)
            .or_else(|| self.missing_config(required))
            .or_else(|| self.missing_secret(required))
            .or_else(|| self.missing_http(required))
            .or_else(|| self.missing_extension(required))
            .or_else(|| self.missing_exec(required))
    }

    fn missing_kubernetes(&self, required: &Self) -> Option<String> {
        for rule in &required.kubernetes {
            let subresources: Vec<Option<&str>> = match rule.subresources.is_empty() {
                true => vec![None],
                false => rule.subresources.iter().map(|name| Some(&**name)).collect(),
            };
            let lengths = [
                rule.api_groups.len(),
                rule.resources.len(),
                subresources.len(),
                rule.namespaces.len(),
                rule.names.len(),
            ];
            let combinations = lengths
                .iter()
                .fold(1_usize, |product, length| product.saturating_mul(*length));
            if combinations > MAX_COMBINATIONS {
                return Some(format!(
                    "kubernetes: a rule with {combinations} combinations (the limit is {MAX_COMBINATIONS})"
                ));
            }
            for group in &rule.api_groups {
                for resource in &rule.resources {
                    for subresource in &subresources {
                        for namespace in super::scope::reach(&rule.namespaces) {
                            for name in &rule.names {
                                let pattern = ResourcePattern {
                                    group,
                                    resource,
                                    subresource: *subresource,
                                    namespace,
                                    name,
                                };
                                let verb = rule.verbs.iter().map(|verb| Some(*verb));
                                let mut verbs = verb.chain(rule.watch.then_some(None));
                                let is_missing =
                                    |verb: &Option<KubernetesVerb>| !self.allows(&pattern, *verb);
                                if let Some(verb) = verbs.find(is_missing) {
                                    return Some(pattern.rule(verb));
                                }
                            }
                        }
                    }
                }
            }
        }
        None
    }

    /// Returns whether a single rule allows the verb on `pattern`. If `verb` is `None`, checks the permission to watch.
    fn allows(&self, pattern: &ResourcePattern<'_>, verb: Option<KubernetesVerb>) -> bool {
        self.kubernetes.iter().any(|rule| {
            let ResourcePattern {
                group,
                resource,
                subresource,
                namespace,
                name,
            } = *pattern;
            rule.covers(group, resource, subresource, namespace, name)
                && verb.map_or(rule.watch, |verb| rule.verbs.contains(&verb))
        })
    }

    fn missing_config(&self, required: &Self) -> Option<String> {
        let is_missing = |partition: Option<&str>, prefix: &str, verb: &ConfigVerb| {
            !self.configstore.iter().any(|rule| {
                let covers_prefix = |granted: &String| prefix.starts_with(granted.as_str());
                rule.verbs.contains(verb)
                    && covers_partition(&rule.namespaces, partition)
                    && rule.prefixes.iter().any(covers_prefix)
            })
        };
        required.configstore.iter().find_map(|rule| {
            let ConfigstoreRule {
                namespaces,
                prefixes,
                verbs,
            } = rule;
            let (partition, prefix, verb) =
                find_combination(namespaces, prefixes, verbs, is_missing)?;
            let (namespaces, verb) = (format_partition(partition), verb.name());
            Some(format!(
                "configstore: {{{namespaces}prefixes: [{prefix:?}], verbs: [{verb}]}}"
            ))
        })
    }

    fn missing_secret(&self, required: &Self) -> Option<String> {
        let is_missing = |partition: Option<&str>, name: &str, verb: &SecretVerb| {
            !self.secretstore.iter().any(|rule| {
                rule.verbs.contains(verb)
                    && covers_partition(&rule.namespaces, partition)
                    && matches_any(&rule.names, name)
            })
        };
        required.secretstore.iter().find_map(|rule| {
            let SecretstoreRule {
                namespaces,
                names,
                verbs,
            } = rule;
            let (partition, name, verb) = find_combination(namespaces, names, verbs, is_missing)?;
            let (namespaces, verb) = (format_partition(partition), verb.name());
            Some(format!(
                "secretstore: {{{namespaces}names: [{name:?}], verbs: [{verb}]}}"
            ))
        })
    }

    fn missing_http(&self, required: &Self) -> Option<String> {
        let is_missing =
            |host: &str, method: &str| !self.http.iter().any(|rule| rule.covers(host, method));
        required.http.iter().find_map(|rule| {
            rule.hosts.iter().find_map(|host| {
                let method = rule
                    .methods
                    .iter()
                    .find(|method| is_missing(host, method))?;
                Some(format!("http: {{hosts: [{host:?}], methods: [{method}]}}"))
            })
        })
    }

    fn missing_extension(&self, required: &Self) -> Option<String> {
        let is_missing = |extension: &str, target: &str, verb: &str| {
            let mut rules = self.extension.iter();
            !rules.any(|rule| rule.covers(extension, target, verb))
        };
        required.extension.iter().find_map(|rule| {
            rule.extensions.iter().find_map(|extension| {
                rule.targets.iter().find_map(|target| {
                    let mut verbs = rule.verbs.iter();
                    let verb = verbs.find(|verb| is_missing(extension, target, verb))?;
                    Some(ExtensionRule::text(extension, target, verb))
                })
            })
        })
    }
}

/// Returns the first [partition](crate::partition), text and verb of a store rule that satisfy `predicate`. The texts are key prefixes or
/// secret names.
fn find_combination<'r, V>(
    namespaces: &'r [String],
    texts: &'r [String],
    verbs: &'r [V],
    predicate: impl Fn(Option<&str>, &str, &V) -> bool,
) -> Option<(Option<&'r str>, &'r str, &'r V)> {
    partitions(namespaces).find_map(|partition| {
        texts.iter().find_map(|text| {
            let verb = verbs.iter().find(|verb| predicate(partition, text, verb))?;
            Some((partition, text.as_str(), verb))
        })
    })
}

/// Returns the partitions that a rule with these namespaces covers.
fn partitions(namespaces: &[String]) -> impl Iterator<Item = Option<&str>> {
    let own_partition = namespaces.is_empty().then_some(None);
    own_partition
        .into_iter()
        .chain(namespaces.iter().map(|namespace| Some(namespace.as_str())))
}

/// A selection of Kubernetes objects, given as patterns.
struct ResourcePattern<'p> {
    group: &'p str,
    resource: &'p str,
    subresource: Option<&'p str>,
    namespace: &'p str,
    name: &'p str,
}

impl ResourcePattern<'_> {
    fn rule(&self, verb: Option<KubernetesVerb>) -> String {
        let verb = verb.map_or("watch", KubernetesVerb::name);
        let Self {
            group, resource, ..
        } = self;
        let subresource = self
            .subresource
            .map(|name| format!(", subresources: [{name}]"));
        let subresource = subresource.unwrap_or_default();
        let namespace = self.namespace;
        let name = match self.name {
            // `*` is the default of `names`, so the text omits it.
            "*" => String::new(),
            name => format!(", names: [{name:?}]"),
        };
        format!(
            "kubernetes: {{apiGroups: [{group:?}], resources: [{resource}]{subresource}, namespaces: [{namespace:?}]{name}, verbs: [{verb}]}}"
        )
    }
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};

    use super::super::{HttpRule, KubernetesRule};
    use super::*;

    fn texts(texts: &[&str]) -> Vec<String> {
        texts.iter().map(|text| (*text).to_owned()).collect()
    }

    fn kubernetes(resources: &[&str], names: &[&str], verbs: &[KubernetesVerb]) -> KubernetesRule {
        KubernetesRule {
            api_groups: texts(&[""]),
            resources: texts(resources),
            names: texts(names),
            verbs: verbs.to_vec(),
            ..KubernetesRule::of_any_object()
        }
    }

    fn granted() -> Capabilities {
        Capabilities {
            kubernetes: vec![
                kubernetes(&["configmaps"], &["app-*"], &[KubernetesVerb::Apply]),
                kubernetes(&["*"], &["*"], &[KubernetesVerb::Get]),
            ],
            configstore: vec![
                ConfigstoreRule {
                    prefixes: texts(&["resources/pod/"]),
                    verbs: vec![ConfigVerb::Get],
                    ..ConfigstoreRule::default()
                },
                ConfigstoreRule {
                    namespaces: texts(&["team-a"]),
                    prefixes: texts(&["basic/"]),
                    verbs: vec![ConfigVerb::Get],
                },
            ],
            secretstore: vec![SecretstoreRule {
                names: texts(&["pod-*"]),
                verbs: vec![SecretVerb::Get],
                ..SecretstoreRule::default()
            }],
            http: vec![HttpRule {
                hosts: texts(&["*.example.com"]),
                methods: texts(&["POST"]),
            }],
            endpoints: Vec::new(),
            exec: Vec::new(),
            extension: vec![ExtensionRule {
                extensions: texts(&["dns"]),
                targets: texts(&["example.org/*"]),
                verbs: texts(&["upsert"]),
            }],
        }
    }

    fn check(required: Capabilities, expected: Expect) {
        let missing = granted().first_missing(&required);
        expected.assert_eq(&missing.unwrap_or_else(|| "nothing".to_owned()));
    }

    fn check_kubernetes(required: KubernetesRule, expected: Expect) {
        let required = Capabilities {
            kubernetes: vec![required],
            ..Capabilities::default()
        };
        check(required, expected);
    }

    #[test]
    fn a_subset_of_the_granted_rules_is_allowed() {
        check(granted(), expect!["nothing"]);
        check(Capabilities::default(), expect!["nothing"]);
        assert_eq!(Capabilities::everything().first_missing(&granted()), None);
        let both = [KubernetesVerb::Get, KubernetesVerb::Apply];
        check_kubernetes(
            kubernetes(&["configmaps"], &["app-web", "app-w*"], &both),
            expect!["nothing"],
        );
    }

    #[test]
    fn a_missing_capability_is_reported_as_a_rule() {
        let apply = [KubernetesVerb::Get, KubernetesVerb::Apply];
        check_kubernetes(
            kubernetes(&["configmaps"], &["app-web", "web"], &apply),
            expect![[
                r#"kubernetes: {apiGroups: [""], resources: [configmaps], namespaces: ["*"], names: ["web"], verbs: [apply]}"#
            ]],
        );
        check_kubernetes(
            kubernetes(&["configmaps"], &["*"], &apply),
            expect![[
                r#"kubernetes: {apiGroups: [""], resources: [configmaps], namespaces: ["*"], verbs: [apply]}"#
            ]],
        );
        check_kubernetes(
            KubernetesRule {
                subresources: texts(&["status"]),
                namespaces: texts(&["shop"]),
                ..kubernetes(&["pods"], &["*"], &[KubernetesVerb::Get])
            },
            expect![[
                r#"kubernetes: {apiGroups: [""], resources: [pods], subresources: [status], namespaces: ["shop"], verbs: [get]}"#
            ]],
        );
        check_kubernetes(
            KubernetesRule {
                watch: true,
                ..kubernetes(&["pods"], &["*"], &[KubernetesVerb::Get])
            },
            expect![[
                r#"kubernetes: {apiGroups: [""], resources: [pods], namespaces: ["*"], verbs: [watch]}"#
            ]],
        );
        check(
            Capabilities {
                configstore: vec![ConfigstoreRule {
                    prefixes: texts(&["resources/pod/shop/", "resources/"]),
                    verbs: vec![ConfigVerb::Get],
                    ..ConfigstoreRule::default()
                }],
                ..Capabilities::default()
            },
            expect![[r#"configstore: {prefixes: ["resources/"], verbs: [get]}"#]],
        );
        check(
            Capabilities {
                secretstore: vec![SecretstoreRule {
                    names: texts(&["pod-a"]),
                    verbs: vec![SecretVerb::Get, SecretVerb::Create],
                    ..SecretstoreRule::default()
                }],
                ..Capabilities::default()
            },
            expect![[r#"secretstore: {names: ["pod-a"], verbs: [create]}"#]],
        );
        check(
            Capabilities {
                configstore: vec![ConfigstoreRule {
                    namespaces: texts(&["team-a", "team-b"]),
                    prefixes: texts(&["basic/a"]),
                    verbs: vec![ConfigVerb::Get],
                }],
                ..Capabilities::default()
            },
            expect![[
                r#"configstore: {namespaces: [team-b], prefixes: ["basic/a"], verbs: [get]}"#
            ]],
        );
        check(
            Capabilities {
                secretstore: vec![SecretstoreRule {
                    namespaces: texts(&["team-a"]),
                    names: texts(&["pod-a"]),
                    verbs: vec![SecretVerb::Get],
                }],
                ..Capabilities::default()
            },
            expect![[r#"secretstore: {namespaces: [team-a], names: ["pod-a"], verbs: [get]}"#]],
        );
        check(
            Capabilities {
                http: vec![HttpRule {
                    hosts: texts(&["hooks.example.com", "*"]),
                    methods: texts(&["POST"]),
                }],
                ..Capabilities::default()
            },
            expect![[r#"http: {hosts: ["*"], methods: [POST]}"#]],
        );
        check(
            Capabilities {
                extension: vec![ExtensionRule {
                    extensions: texts(&["dns"]),
                    targets: texts(&["example.org/www", "example.com/www"]),
                    verbs: texts(&["upsert"]),
                }],
                ..Capabilities::default()
            },
            expect![[
                r#"extension: {extensions: ["dns"], targets: ["example.com/www"], verbs: ["upsert"]}"#
            ]],
        );
    }

    #[test]
    fn a_rule_with_too_many_combinations_is_rejected() {
        let many: Vec<String> = (0..101).map(|number| number.to_string()).collect();
        let rule = KubernetesRule {
            resources: many.clone(),
            names: many,
            ..kubernetes(&[], &[], &[KubernetesVerb::Get])
        };
        check_kubernetes(
            rule,
            expect!["kubernetes: a rule with 10201 combinations (the limit is 10000)"],
        );
    }

    #[test]
    fn http_hosts_are_case_insensitive() {
        let http = |host: &str| Capabilities {
            http: vec![HttpRule {
                hosts: texts(&[host]),
                methods: texts(&["POST"]),
            }],
            ..Capabilities::default()
        };
        let required = http("hooks.example.COM");
        assert_eq!(http("*.Example.com").first_missing(&required), None);
    }
}
