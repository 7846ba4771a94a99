//! Fills in the kind of a template. The placeholders are valid names, so that templates compile and pass their tests in place.

use super::kind::{CustomKind, GROUP};

/// The types that a kind's type must not hide, although a template does not name them: keywords, and what generated code relies on.
const BUILT_IN_TYPES: &str = "Array Box Clone Debug Default Err Error Exception Map None Object Ok Option Promise Record Result Self Set Some String Vec";

/// Each placeholder with its value. A placeholder comes before those that it starts with.
pub(super) struct Placeholders(Vec<(&'static str, String)>);

impl Placeholders {
    /// Returns the values for a kind. `default` is the kind that the template has unless the user names one.
    pub(super) fn new(names: &CustomKind, default: &str, files: &[(String, Vec<u8>)]) -> Self {
        let [group, kind, plural] = names.names();
        let singular = kind.to_lowercase();
        // Any other kind in lower case could be a keyword, or another variable.
        let variable = if kind == default {
            &singular
        } else {
            "resource"
        };
        let suffix = if is_taken(kind, files) { "Kind" } else { "" };
        let n = article_ending(&singular);
        Self(vec![
            (GROUP, group.to_owned()),
            ("MyKind", kind.to_owned()),
            ("MyType", format!("{kind}{suffix}")),
            ("mykinds", plural.to_owned()),
            ("mykind", singular.clone()),
            ("myobject", variable.to_owned()),
            ("MYOBJECT", variable.to_uppercase()),
            ("a MyKind", format!("a{n} {kind}")),
            ("A MyKind", format!("A{n} {kind}")),
            ("a-mykind", format!("a{n}-{singular}")),
            (
                "a_myobject",
                format!("a{}_{variable}", article_ending(variable)),
            ),
        ])
    }

    /// Returns the path and the content of a file, with the values.
    pub(super) fn apply(&self, (name, content): (String, Vec<u8>)) -> (String, Vec<u8>) {
        let content = match String::from_utf8(content) {
            Ok(text) => self.fill(&text).into_bytes(),
            Err(binary) => binary.into_bytes(),
        };
        (self.fill(&name), content)
    }

    /// Replaces the placeholders in one pass, because a value may contain one.
    fn fill(&self, mut text: &str) -> String {
        let mut filled = String::new();
        while let Some(((before, after), value)) = (self.0.iter())
            .filter_map(|(placeholder, value)| Some((text.split_once(placeholder)?, value)))
            .min_by_key(|((before, _), _)| before.len())
        {
            filled.extend([before, value]);
            text = after;
        }
        filled + text
    }
}

/// Returns whether a file that names the kind's type already has this word, such as `Cluster`.
fn is_taken(kind: &str, files: &[(String, Vec<u8>)]) -> bool {
    let texts = files
        .iter()
        .map(|(_, content)| String::from_utf8_lossy(content));
    let texts = texts.filter(|text| text.contains("MyType"));
    (texts.chain([BUILT_IN_TYPES.into()])).any(|text| {
        text.split(|c: char| !c.is_alphanumeric())
            .any(|word| word == kind)
    })
}

/// Returns the `n` of "an", if a word in lower case needs it.
fn article_ending(word: &str) -> &'static str {
    match word.starts_with(['a', 'e', 'i', 'o']) || word.starts_with("up") {
        true => "n",
        false => "",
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
                for old in [
                    GROUP, "App", "apps", "Release", "releases", "an Proxy", "MyKind", "MyType",
                    "mykind", "myobject", "MYOBJECT",
                ] {
                    assert_eq!(text.lines().find(|line| line.contains(old)), None);
                }
            }
        }
    }

    #[test]
    fn a_name_may_contain_a_placeholder() {
        let (group, kind) = (Some("mykinds.example.org"), Some("MyTypeOfThing"));
        let kind = CustomKind::new(Template::Graph, group, kind, Some("myobjects")).unwrap();
        let text = text(Language::Go, Template::Graph, Some(&kind));
        assert!(
            text.contains("{name: myobjects.mykinds.example.org}"),
            "{text}"
        );
        assert!(
            text.contains("{kind: MyTypeOfThing, plural: myobjects}"),
            "{text}"
        );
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
                "deployment(resource: DeploymentKind)",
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
