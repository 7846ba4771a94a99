//! A secret disappears from messages and from responses, in each encoding that their filters promise.

use std::collections::BTreeSet;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE};
use serde_json::Value;
use url::form_urlencoded::byte_serialize;

use super::two_parts;
use crate::echo::{EchoFilter, Spellings};
use crate::matcher::Matcher;
use crate::{MIN_LENGTH, REDACTED};

/// Checks a line with a secret, followed by the text around it.
pub fn check(input: &[u8]) {
    let Some((secret, around)) = two_parts(input).filter(|(secret, _)| secret.len() >= MIN_LENGTH)
    else {
        return;
    };
    check_messages(secret, around);
    // The credential of an endpoint has no control characters.
    if !secret.contains(char::is_control) {
        check_responses(secret, around);
    }
}

fn check_messages(secret: &str, around: &str) {
    let matcher = Matcher::new(BTreeSet::new(), [secret].into_iter(), std::iter::empty());
    let filter = matcher.except_in("");
    for form in [secret.to_owned(), json(secret), json(&json(secret))] {
        let clean = filter.message(&format!("{around}{form}{around}"));
        assert!(clean.contains(REDACTED));
        assert!(clean.split(REDACTED).all(|part| !part.contains(&form)));
    }
    for alphabet in [STANDARD, URL_SAFE] {
        let encoded = alphabet.encode(format!("{around}{secret}{around}"));
        assert!(filter.text(&encoded).contains(REDACTED));
    }
}

fn check_responses(secret: &str, after: &str) {
    let filter = EchoFilter(vec![Arc::new(Spellings::of(&[secret.to_owned()]))]);
    let query = |text: &str| String::from_iter(byte_serialize(text.as_bytes()));
    for form in [
        secret.to_ascii_uppercase(),
        query(secret),
        query(&json(secret)),
        String::from_iter(secret.encode_utf16().map(|unit| format!("\\u{unit:04x}"))),
        String::from_iter(
            secret
                .chars()
                .map(|letter| format!("&#{};", u32::from(letter))),
        ),
    ] {
        let clean = filter.redact_text(&format!("{form}\n{after}"));
        assert_eq!(clean.lines().next(), Some(REDACTED), "{form}");
    }
}

fn json(text: &str) -> String {
    let quoted = Value::from(text).to_string();
    quoted[1..quoted.len() - 1].to_owned()
}
