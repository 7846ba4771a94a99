//! Replaces the kind of a template. Templates have no placeholders, so that they compile and pass their tests in place.

use super::kind::{CustomKind, GROUP, plural_of};

/// The types that a kind's type must not hide, although a template does not name them: keywords, and what generated code relies on.
const BUILT_IN_TYPES: &str = "Array Box Clone Debug Default Err Error Exception Map None Object Ok Option Promise Record Result Self Set Some String Vec";
/// The name of variables and source files. A kind in lower case could be a keyword, or another variable.
const VARIABLE: &str = "resource";

/// The replacement of one kind with another.
pub(super) struct Renaming<'a> {
    old: &'a str,
    new: &'a CustomKind,
    /// The name of the kind's type. It has a suffix if the sources already use the kind's name, such as `Cluster`.
    type_name: String,
}

impl<'a> Renaming<'a> {
    pub(super) fn new(old: &'a str, new: &'a CustomKind, files: &[(String, Vec<u8>)]) -> Self {
        let is_used = |line: &str| {
            let mut starts = line
                .match_indices(&new.kind)
                .map(|(start, _)| line.split_at(start));
            starts.any(|(before, rest)| is_word_at(before, rest, &new.kind) && is_code(before))
        };
        // controller-gen names the kind after the type. In Go, imported names have a prefix, so nothing collides.
        let mut sources = files
            .iter()
            .filter(|(name, _)| is_source(name) && !name.ends_with(".go"));
        let is_taken = sources.any(|(_, content)| {
            BUILT_IN_TYPES.split(' ').any(|name| name == new.kind)
                || String::from_utf8_lossy(content).lines().any(is_used)
        });
        let suffix = if is_taken && new.kind != old {
            "Kind"
        } else {
            ""
        };
        Self {
            old,
            new,
            type_name: format!("{}{suffix}", new.kind),
        }
    }

    /// Returns the new path and content of a file.
    pub(super) fn apply(&self, (name, content): (String, Vec<u8>)) -> (String, Vec<u8>) {
        let mut phrases = self.phrases();
        if self.new.kind != self.old && (is_source(&name) || name.ends_with(".md")) {
            phrases.extend(self.variables());
        }
        let content = match name.as_str() {
            "go.mod" | "go.sum" => content,
            _ if std::str::from_utf8(&content).is_err() => content,
            _ => {
                let text = String::from_utf8_lossy(&content);
                let lines = text.split_inclusive('\n');
                String::from_iter(lines.map(|line| self.replace(line, &phrases, is_source(&name))))
                    .into_bytes()
            }
        };
        (self.replace(&name, &phrases, false), content)
    }

    /// Returns the replacements for all files. The plural needs a context, because `apps` is also the group of Deployments.
    fn phrases(&self) -> Vec<(String, String)> {
        let CustomKind {
            group,
            kind,
            plural,
        } = self.new;
        let (old, type_name) = (self.old, &self.type_name);
        let mut phrases = vec![(GROUP.to_owned(), group.clone())];
        let mut add = |patterns: &[&str], old: &str, new: &str| {
            phrases.extend(
                patterns
                    .iter()
                    .map(|pattern| (pattern.replace('@', old), pattern.replace('@', new))),
            );
        };
        add(
            &["@.", "@-come", "plural: @", "path=@", "\"@\"", "'@'"],
            &plural_of(old),
            plural,
        );
        add(&["singular: @"], &old.to_lowercase(), &kind.to_lowercase());
        add(&["title: @", "root = \"@\""], old, type_name);
        add(&["@", "@Spec", "@Status", "@Schema", "@List"], old, kind);
        let (one, other) = (after_a(old), after_a(kind));
        add(&["a@", "A@"], &one, &other);
        let as_path = |text: &str| text.to_lowercase().replace(' ', "-");
        add(&["scenarios/a@"], &as_path(&one), &as_path(&other));
        phrases
    }

    /// Returns the replacements for the names of variables, tests and source files.
    fn variables(&self) -> Vec<(String, String)> {
        let (variable, one) = (self.old.to_lowercase(), after_a(self.old));
        let labels =
            ["\"app\"", "'app'", "{ app:"].map(|label| (label.to_owned(), label.to_owned()));
        let names = [
            (
                format!("a{}", one.to_lowercase().replace(' ', "_")),
                format!("a_{VARIABLE}"),
            ),
            (variable.to_uppercase(), VARIABLE.to_uppercase()),
            (variable, VARIABLE.to_owned()),
        ];
        labels.into_iter().chain(names).collect()
    }

    /// Replaces phrases in one pass, because a new name may contain an old one.
    fn replace(&self, line: &str, phrases: &[(String, String)], is_source: bool) -> String {
        let (mut replaced, mut end) = (String::new(), 0);
        for (start, character) in line.char_indices() {
            if start < end {
                continue;
            }
            let (before, rest) = line.split_at(start);
            match phrases
                .iter()
                .find(|(old, _)| is_word_at(before, rest, old))
            {
                Some((old, new)) => {
                    let is_type = is_source && old == self.old && is_code(before);
                    replaced += if is_type { &self.type_name } else { new };
                    end = start + old.len();
                }
                None => replaced.push(character),
            }
        }
        replaced
    }
}

/// Returns whether `rest` starts with the phrase, and neither end of the phrase splits a word.
fn is_word_at(before: &str, rest: &str, phrase: &str) -> bool {
    let joins = |left: &str, right: &str| {
        left.ends_with(char::is_alphanumeric) && right.starts_with(char::is_alphanumeric)
    };
    rest.strip_prefix(phrase)
        .is_some_and(|after| !joins(before, phrase) && !joins(phrase, after))
}

/// Returns whether the start of a line ends outside of comments and strings.
fn is_code(before: &str) -> bool {
    !["//", "/*", "# "]
        .iter()
        .any(|comment| before.contains(comment))
        && ['"', '\'']
            .iter()
            .all(|quote| before.matches(*quote).count().is_multiple_of(2))
}

fn is_source(name: &str) -> bool {
    matches!(
        name.rsplit('.').next(),
        Some("c" | "go" | "js" | "py" | "rs" | "ts")
    )
}

/// Returns the kind with its indefinite article, less the first letter: `n App`.
fn after_a(kind: &str) -> String {
    match kind.starts_with(['A', 'E', 'I', 'O']) || kind.starts_with("Up") {
        true => format!("n {kind}"),
        false => format!(" {kind}"),
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::{Language, Scaffold, Template};

    /// Returns the paths and the contents of a new module.
    fn text(language: Language, template: Template, kind: Option<&CustomKind>) -> String {
        let mut scaffold = Scaffold::within(Path::new(""), language, "shop");
        (scaffold.template, scaffold.typescript) = (template, true);
        let files = scaffold.module_files(kind).into_iter();
        String::from_iter(
            files.flat_map(|(name, content)| {
                [name, "\n".into(), String::from_utf8(content).unwrap()]
            }),
        )
    }

    #[test]
    fn no_name_of_the_template_remains() {
        for template in [Template::Operator, Template::Graph, Template::Machine] {
            let kind = CustomKind::new(template, Some("acme.io"), Some("Proxy"), None).unwrap();
            let same = CustomKind::new(template, None, None, None).unwrap();
            for language in Language::ALL {
                assert_eq!(
                    text(language, template, Some(&same)),
                    text(language, template, None)
                );
                let mut text = text(language, template, Some(&kind));
                for other in ["apps/v1", "[apps]", "appsv1", "Approv", "Apply", "Released"] {
                    text = text.replace(other, "");
                }
                for old in [GROUP, "App", "apps", "Release", "releases", "an Proxy"] {
                    assert_eq!(text.lines().find(|line| line.contains(old)), None);
                }
            }
        }
    }

    #[test]
    fn a_type_avoids_the_names_in_its_sources() {
        for (language, kind, expected) in [
            (
                Language::Rust,
                "Cluster",
                r#"kind = "Cluster", root = "ClusterKind""#,
            ),
            (
                Language::Rust,
                "Cluster",
                "(resource: ClusterKind, cluster: &Cluster)",
            ),
            (Language::Rust, "Self", "resource: SelfKind,"),
            (Language::Go, "Cluster", "type Cluster struct"),
            (Language::Python, "Condition", "class ConditionKind:"),
            (
                Language::Python,
                "Condition",
                r#"{"kind": "Condition", "plural": "conditions"}"#,
            ),
            (
                Language::JavaScript,
                "Deployment",
                "deployment(resource: Deployment)",
            ),
            (
                Language::JavaScript,
                "WebApp",
                "name: 'webapps.apps.example.org'",
            ),
        ] {
            let kind = CustomKind::new(
                Template::Operator,
                Some("apps.example.org"),
                Some(kind),
                None,
            )
            .unwrap();
            assert!(
                text(language, Template::Operator, Some(&kind)).contains(expected),
                "{expected}"
            );
        }
    }
}
