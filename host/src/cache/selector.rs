//! The selectors of a list.

/// The selectors of a list. The cache evaluates label selectors. The server evaluates field selectors, because their meaning depends on the
/// kind.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Selector {
    pub labels: String,
    pub fields: String,
    /// `None` if the server must evaluate the labels too, because the selector is unusual or invalid.
    requirements: Option<Vec<Requirement>>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
struct Requirement {
    key: String,
    /// The values that match. If it is empty, any value does.
    values: Vec<String>,
    is_negated: bool,
}

impl Selector {
    /// Returns `None` if the selectors select everything.
    pub(super) fn new(labels: &str, fields: &str) -> Option<Box<Self>> {
        let mut is_in_set = false;
        let terms = labels.split(move |letter: char| {
            is_in_set = letter == '(' || is_in_set && letter != ')';
            letter == ',' && !is_in_set
        });
        let requirements = match (labels, fields) {
            ("", "") => return None,
            ("", _) => Some(Vec::new()),
            _ => terms.map(Requirement::parse).collect(),
        };
        Some(Box::new(Self {
            labels: labels.to_owned(),
            fields: fields.to_owned(),
            requirements,
        }))
    }

    pub(super) const fn is_parsed(&self) -> bool {
        self.requirements.is_some()
    }

    /// Returns whether labels meet the parsed requirements.
    pub(super) fn matches<'a>(&self, label: impl Fn(&str) -> Option<&'a str>) -> bool {
        self.requirements.iter().flatten().all(
            |Requirement {
                 key,
                 values,
                 is_negated,
             }| {
                let is_listed =
                    |value: &str| values.is_empty() || values.iter().any(|listed| listed == value);
                label(key).is_some_and(is_listed) != *is_negated
            },
        )
    }

    /// Returns the labels that every selected object has.
    pub(super) fn required_labels(&self) -> impl Iterator<Item = (&str, &str)> {
        self.requirements
            .iter()
            .flatten()
            .filter_map(|requirement| match requirement.values.as_slice() {
                [value] if !requirement.is_negated => {
                    Some((requirement.key.as_str(), value.as_str()))
                }
                _ => None,
            })
    }
}

impl Requirement {
    fn parse(term: &str) -> Option<Self> {
        let term = term.trim_ascii();
        let (key, values, is_negated) = if let Some((head, set)) = term.split_once('(') {
            let (key, operator) = head.trim_ascii().rsplit_once(' ')?;
            if !matches!(operator, "in" | "notin") {
                return None;
            }
            (
                key,
                set.strip_suffix(')')?.split(',').collect(),
                operator == "notin",
            )
        } else if let Some((key, value)) = term.split_once("!=") {
            (key, vec![value], true)
        } else if let Some((key, value)) = term.split_once("==").or_else(|| term.split_once('=')) {
            (key, vec![value], false)
        } else {
            (
                term.strip_prefix('!').unwrap_or(term),
                Vec::new(),
                term.starts_with('!'),
            )
        };
        let key = key.trim_ascii();
        let values: Vec<String> = values
            .into_iter()
            .map(|value: &str| value.trim_ascii().to_owned())
            .collect();
        let is_valid = key.splitn(2, '/').all(is_word)
            && values
                .iter()
                .all(|value| value.is_empty() || is_word(value));
        is_valid.then(|| Self {
            key: key.to_owned(),
            values,
            is_negated,
        })
    }
}

fn is_word(text: &str) -> bool {
    let is_alphanumeric = |letter: char| letter.is_ascii_alphanumeric();
    text.len() <= 63
        && text.starts_with(is_alphanumeric)
        && text.ends_with(is_alphanumeric)
        && text
            .chars()
            .all(|letter| is_alphanumeric(letter) || "-_.".contains(letter))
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
        ] {
            assert_eq!(evaluate(text), Some(false), "{text}");
        }
    }

    #[test]
    fn unusual_and_invalid_selectors_are_left_to_the_server() {
        for text in [
            "n>1",
            "app,",
            "!app=web",
            "app in (a",
            "app of (a)",
            "a=b=c",
            "a b",
            "-a",
            "a/b/c",
            " ",
        ] {
            assert_eq!(evaluate(text), None, "{text}");
        }
    }
}
