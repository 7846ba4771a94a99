//! Reads references, also as Helm's users write them.

use oci_client::{ParseError, Reference};

/// Parses a reference. Accepts the prefix `oci://`, and a version with `+`, which `helm push` stores under a tag with `_`.
///
/// # Errors
/// Fails if the text is not a reference.
pub fn parse_reference(text: &str) -> Result<Reference, ParseError> {
    let text = text.strip_prefix("oci://").unwrap_or(text);
    let name = text.split('@').next().unwrap_or(text);
    match name.rsplit_once(':').filter(|(_, tag)| !tag.contains('/')) {
        Some((repository, _)) if !repository.contains('+') => text.replace('+', "_").parse(),
        _ => text.parse(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_plus_is_valid_only_in_the_tag() {
        for (text, expected) in [
            ("oci://r.test:5000/a:1.0+b", Some("r.test:5000/a:1.0_b")),
            ("r.test/a:1", Some("r.test/a:1")),
            ("r.test/a+b:1", None),
            ("r.test:5000/a+b", None),
        ] {
            for digest in [String::new(), format!("@sha256:{}", "0".repeat(64))] {
                let parsed = parse_reference(&format!("{text}{digest}")).ok();
                let expected = expected.map(|name| format!("{name}{digest}"));
                assert_eq!(parsed.map(|parsed| parsed.whole()), expected);
            }
        }
    }
}
