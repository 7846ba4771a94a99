//! The selectors of a list.

use configurator_schema::labels::{self, LabelRequirement};

/// The selectors of a list. The cache evaluates label selectors. The server evaluates field selectors, because their meaning depends on the
/// kind.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Selector {
    pub labels: String,
    pub fields: String,
    /// `None` if the label selector is invalid. The server then reports the error.
    requirements: Option<Vec<LabelRequirement>>,
}

impl Selector {
    /// Returns `None` if the selectors select everything.
    pub(super) fn new(labels: &str, fields: &str) -> Option<Box<Self>> {
        if labels.is_empty() && fields.is_empty() {
            return None;
        }
        Some(Box::new(Self {
            labels: labels.to_owned(),
            fields: fields.to_owned(),
            requirements: labels::parse(labels).ok(),
        }))
    }

    pub(super) const fn is_parsed(&self) -> bool {
        self.requirements.is_some()
    }

    /// Returns whether labels meet the parsed requirements.
    pub(super) fn matches<'a>(&self, label: impl Fn(&str) -> Option<&'a str>) -> bool {
        self.requirements
            .iter()
            .flatten()
            .all(|requirement| requirement.matches(&label))
    }

    /// Returns the labels that every selected object has.
    pub(super) fn required_labels(&self) -> impl Iterator<Item = (&str, &str)> {
        self.requirements
            .iter()
            .flatten()
            .filter_map(|requirement| match requirement {
                LabelRequirement::In(key, values) if values.len() == 1 => {
                    Some((key.as_str(), values.first()?.as_str()))
                }
                _ => None,
            })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn evaluate(labels: &str) -> Option<bool> {
        let selector = Selector::new(labels, "").unwrap();
        let label = |key: &str| match key {
            "app" => Some("web"),
            "a.io/empty" => Some(""),
            _ => None,
        };
        selector.is_parsed().then(|| selector.matches(label))
    }

    #[test]
    fn labels_match_as_on_a_server() {
        for text in [
            "app",
            "!x",
            "app = web",
            "app==web,x!=1",
            "app in (db, web),a.io/empty=",
            "x notin (a,b)",
        ] {
            assert_eq!(evaluate(text), Some(true), "{text}");
        }
        for text in [
            "x",
            "!app",
            "app!=web",
            "app=",
            "x=",
            "app in ()",
            "app notin (web)",
            "app,x",
            "app>1",
        ] {
            assert_eq!(evaluate(text), Some(false), "{text}");
        }
    }

    #[test]
    fn invalid_selectors_are_left_to_the_server() {
        for text in [
            "n>x",
            "app,",
            "!app=web",
            "app in (a",
            "app of (a)",
            "a=b=c",
            "a b",
            "-a",
            "a/b/c",
        ] {
            assert_eq!(evaluate(text), None, "{text}");
        }
    }
}
