//! A selector means the same after it is printed, and a field selector can express every value.

use crate::field_terms::{self, Term};
use crate::labels::{self, LabelRequirement};

/// Checks a text as a label selector, as a field selector, and as the value of a field.
pub fn check(input: &[u8]) {
    let text = String::from_utf8_lossy(input);
    if let Ok(requirements) = labels::parse(&text) {
        let printed = Vec::from_iter(requirements.iter().map(print_requirement)).join(",");
        assert_eq!(labels::parse(&printed), Ok(requirements));
    }
    let mut terms = field_terms::parse(&text).unwrap_or_default();
    terms.push(Term {
        name: "a",
        value: text.to_string(),
        equal: true,
    });
    let printed = Vec::from_iter(terms.iter().map(print_term)).join(",");
    assert_eq!(field_terms::parse(&printed), Ok(terms));
}

fn print_requirement(requirement: &LabelRequirement) -> String {
    match requirement {
        LabelRequirement::In(key, values) => format!("{key} in ({})", values.join(",")),
        LabelRequirement::NotIn(key, values) => format!("{key} notin ({})", values.join(",")),
        LabelRequirement::Exists(key) => key.clone(),
        LabelRequirement::Absent(key) => format!("!{key}"),
        LabelRequirement::Greater(key, bound) => format!("{key}>{bound}"),
        LabelRequirement::Less(key, bound) => format!("{key}<{bound}"),
    }
}

fn print_term(term: &Term<'_>) -> String {
    let value = term
        .value
        .replace('\\', r"\\")
        .replace(',', r"\,")
        .replace('=', r"\=");
    let operator = if term.equal { "=" } else { "!=" };
    format!("{}{operator}{value}", term.name)
}
