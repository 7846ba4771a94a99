//! The names of the custom resource that a new module defines.

use crate::name;
use crate::template::Template;

/// The API group in the files of the templates.
pub(super) const GROUP: &str = "example.org";
/// The maximum length of a DNS label.
const MAX_LABEL: usize = 63;
/// The maximum length of a kind. With the suffix `List`, it must fit into a DNS label.
const MAX_KIND: usize = MAX_LABEL - "List".len();
/// The maximum length of a group. With the plural, it must fit into a file name.
const MAX_GROUP: usize = 150;

/// The validated names of a custom resource.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CustomKind {
    pub(super) group: String,
    pub(super) kind: String,
    pub(super) plural: String,
}

/// The error for names that a new module cannot use.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct InvalidKind(String);

impl CustomKind {
    /// Validates the names. The group and the kind default to those of the template, and the plural follows from the kind.
    ///
    /// # Errors
    /// Fails if a name is invalid or reserved, or if the template defines no kind.
    pub fn new(
        template: Template,
        group: Option<&str>,
        kind: Option<&str>,
        plural: Option<&str>,
    ) -> Result<Self, InvalidKind> {
        let default = template.kind().ok_or_else(|| {
            InvalidKind(format!(
                "the template {} watches a built-in kind: for a kind of your own, use the template operator, graph or machine",
                template.name()
            ))
        })?;
        let (group, kind) = (group.unwrap_or(GROUP), kind.unwrap_or(default));
        let plural = plural.map_or_else(|| plural_of(kind), str::to_owned);
        check(group, kind, &plural).map_err(InvalidKind)?;
        Ok(Self {
            group: group.to_owned(),
            kind: kind.to_owned(),
            plural,
        })
    }

    /// Returns the group, the kind and the plural.
    #[must_use]
    pub fn names(&self) -> [&str; 3] {
        [&self.group, &self.kind, &self.plural]
    }

    /// Returns the English plural of any kind, in lower case.
    #[must_use]
    pub fn plural_of(kind: &str) -> String {
        plural_of(kind)
    }
}

fn check(group: &str, kind: &str, plural: &str) -> Result<(), String> {
    let is_word = |text: &str| is_label(text) && text.starts_with(char::is_alphabetic);
    let has_domain = group
        .rsplit_once('.')
        .is_some_and(|(_, last)| is_word(last));
    if !has_domain || !group.split('.').all(is_label) || group.len() > MAX_GROUP {
        return Err(format!(
            "{group:?} is not a valid group: use a lower-case domain without a version, such as shop.example.com, at most {MAX_GROUP} characters"
        ));
    }
    let is_below = |domain: &str| format!(".{group}").ends_with(domain);
    if is_below(".k8s.io") || is_below(".kubernetes.io") || group == "configurator.dev" {
        return Err(format!(
            "the group {group} is reserved: use a domain of your own"
        ));
    }
    if !kind.starts_with(char::is_uppercase)
        || !kind.chars().all(|c| c.is_ascii_alphanumeric())
        || kind.len() > MAX_KIND
    {
        return Err(format!(
            "{kind:?} is not a valid kind: start with an upper-case letter, and use only letters and digits, as in BackupPolicy, at most {MAX_KIND} characters"
        ));
    }
    if kind == "ConfigMap" {
        return Err("the templates use Kubernetes' own ConfigMap: choose another kind".to_owned());
    }
    if kind.ends_with("List") {
        return Err(format!(
            "clients take the kind {kind} for a list of objects: choose a kind that does not end in List"
        ));
    }
    if !is_word(plural) {
        return Err(format!(
            "{plural:?} is not a valid plural: start with a letter, and use only lower-case letters, digits and hyphens, at most {MAX_LABEL} characters"
        ));
    }
    for (what, word) in [("kind", kind.to_lowercase().as_str()), ("plural", plural)] {
        if name::as_yaml(word) != word {
            return Err(format!(
                "YAML does not read {word} as a string: choose another {what}"
            ));
        }
    }
    Ok(())
}

fn is_label(text: &str) -> bool {
    (1..=MAX_LABEL).contains(&text.len())
        && text
            .chars()
            .all(|c| matches!(c, 'a'..='z' | '0'..='9' | '-'))
        && text.trim_matches('-') == text
}

/// Returns the English plural of a kind, in lower case.
fn plural_of(kind: &str) -> String {
    let word = kind.to_lowercase();
    let ends_in = |endings: &[&str]| endings.iter().any(|ending| word.ends_with(ending));
    let irregular = [
        ("child", "children"),
        ("person", "people"),
        ("shelf", "shelves"),
        ("leaf", "leaves"),
        ("quiz", "quizzes"),
        ("ysis", "yses"),
    ];
    let inflect = |(one, many): &(&str, &str)| Some(format!("{}{many}", word.strip_suffix(one)?));
    if let Some(plural) = irregular.iter().find_map(inflect) {
        return plural;
    }
    match word.strip_suffix('y') {
        Some(stem) if !stem.ends_with(['a', 'e', 'i', 'o', 'u']) => format!("{stem}ies"),
        _ if ends_in(&["ss", "us", "is", "alias", "x", "z", "ch", "sh"]) => format!("{word}es"),
        _ if ends_in(&["s", "data"]) => word,
        _ => format!("{word}s"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plurals_follow_english() {
        let kinds = "Database BackupPolicy Gateway Ingress Mailbox Switch Prometheus Settings Analysis SalesPerson S3";
        assert_eq!(
            Vec::from_iter(kinds.split(' ').map(plural_of)).join(" "),
            "databases backuppolicies gateways ingresses mailboxes switches prometheuses settings analyses salespeople s3s"
        );
    }

    #[test]
    fn unusable_names_are_refused() {
        for (group, kind, plural, expected) in [
            ("shop", "A", None, "valid group"),
            ("a.io/v1", "A", None, "valid group"),
            ("a..io", "A", None, "valid group"),
            ("1.5", "A", None, "valid group"),
            ("db.k8s.io", "A", None, "reserved"),
            ("x-k8s.io", "database", None, "valid kind"),
            ("a.io", "My-Kind", None, "valid kind"),
            ("a.io", "Ä", None, "valid kind"),
            ("a.io", "", None, "valid kind"),
            ("a.io", "AllowList", None, "end in List"),
            ("a.io", "Null", None, "another kind"),
            ("a.io", "A", Some("../a"), "valid plural"),
        ] {
            let error =
                CustomKind::new(Template::Graph, Some(group), Some(kind), plural).unwrap_err();
            assert!(error.0.contains(expected), "{error}");
        }
        let error = CustomKind::new(Template::Batch, None, Some("A"), None).unwrap_err();
        assert!(error.0.contains("built-in kind"), "{error}");
    }
}
