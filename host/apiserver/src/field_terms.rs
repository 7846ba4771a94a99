//! The syntax of field selectors, such as `spec.nodeName=a,status.phase!=Failed`.

/// One comparison of a field selector.
#[derive(Debug, PartialEq)]
pub(crate) struct Term<'a> {
    pub(crate) name: &'a str,
    pub(crate) value: String,
    pub(crate) equal: bool,
}

/// Parses a selector.
pub(crate) fn parse(text: &str) -> Result<Vec<Term<'_>>, String> {
    let parts = split_escaped(text).into_iter();
    parts.filter(|part| !part.is_empty()).map(term).collect()
}

/// Splits a term at its first operator.
fn term(part: &str) -> Result<Term<'_>, String> {
    let (left, right) = part
        .split_once('=')
        .ok_or_else(|| format!("invalid selector: '{part}'; can't understand '{part}'"))?;
    let (name, value, equal) = match left.strip_suffix('!') {
        Some(name) => (name, right, false),
        None => (left, right.strip_prefix('=').unwrap_or(right), true),
    };
    Ok(Term {
        name,
        value: unescape(value),
        equal,
    })
}

/// Splits at commas that are not escaped with a backslash.
fn split_escaped(text: &str) -> Vec<&str> {
    let mut escaped = false;
    text.split(|character| {
        let split = character == ',' && !escaped;
        escaped = character == '\\' && !escaped;
        split
    })
    .collect()
}

fn unescape(value: &str) -> String {
    let mut plain = String::with_capacity(value.len());
    let mut characters = value.chars();
    while let Some(character) = characters.next() {
        if character == '\\' {
            plain.extend(characters.next())
        } else {
            plain.push(character)
        }
    }
    plain
}
