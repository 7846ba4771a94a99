//! Finds the forms in which a handler may show the secret fields of a response.

use std::collections::BTreeSet;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use configurator_core::endpoint::secret_fields::SecretFields;
use serde_json::Value;

use super::encodings::{latin1, parse_embedded_json};
use super::{MAX_MESSAGE, for_each_text};

/// Returns each text in the secret fields, what that holds in base64 or JSON, and how the server has escaped it.
pub(super) fn secrets_in(fields: &SecretFields, body: &[u8]) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    fields.visit(body, |value| collect(value, &mut found));
    let is_secret = |literal: &&str| {
        literal.contains('\\')
            && serde_json::from_str::<String>(&format!("\"{literal}\""))
                .is_ok_and(|text| found.contains(&text))
    };
    let spellings = literals(str::from_utf8(body).unwrap_or_default()).filter(is_secret);
    let spellings = Vec::from_iter(spellings.map(str::to_owned));
    found.extend(spellings);
    found
}

fn collect(value: &Value, found: &mut BTreeSet<String>) {
    for_each_text("", value, &mut |_, text| {
        let decoded = BASE64_STANDARD.decode(text).map(|bytes| {
            String::from_utf8(bytes).unwrap_or_else(|binary| {
                latin1(
                    binary
                        .as_bytes()
                        .chunks(MAX_MESSAGE)
                        .next()
                        .unwrap_or_default(),
                )
            })
        });
        for text in [text.to_owned()].into_iter().chain(decoded) {
            (parse_embedded_json(&text).iter()).for_each(|inner| collect(inner, found));
            found.insert(text);
        }
    });
}

/// Returns the strings of a text in JSON, as they are written.
fn literals(json: &str) -> impl Iterator<Item = &str> {
    let mut is_escaped = false;
    let is_quote = move |character: char| {
        let is_quote = character == '"' && !is_escaped;
        is_escaped = character == '\\' && !is_escaped;
        is_quote
    };
    json.split(is_quote).skip(1).step_by(2)
}

#[cfg(test)]
mod tests {
    use super::super::{Redactor, Source};
    use super::*;

    #[test]
    fn a_printed_body_and_printed_bytes_lose_their_secrets() {
        let headers = [("configurator-secret-fields".into(), r#"[".a"]"#.into())];
        let body = r#"{"b": "\"\\", "a": ["hunter\/2\u002B", "hunterü\u00263", "aHVudGVyNP/+"], "c": "public\/name"}"#;
        let mut redactor = Redactor::default();
        redactor.learn_from(&[Source::Fetched(
            SecretFields::of(&headers).unwrap(),
            body.into(),
        )]);
        let printed = r"hunter\\/2\\u002B hunter\xc3\xbc\\u00263 b'hunter4\xff\xfe' public\/name";
        assert_eq!(
            redactor.redact(printed),
            r"[redacted] [redacted] b'[redacted]' public\/name"
        );
    }
}
