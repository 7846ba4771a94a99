//! Redacts the secrets that a run has seen from logs and messages.

use std::collections::BTreeSet;
use std::fmt::{self, Display, Write as _};
use std::sync::OnceLock;

use aho_corasick::{AhoCorasick, MatchKind};
use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD, URL_SAFE_NO_PAD};
use configurator_core::document::Document;
use configurator_core::plan::Plan;
use configurator_core::request::{Operation, SinkName};
use configurator_core::result::RequestResult;
use serde_json::Value;

/// The text that replaces a secret.
pub const REDACTED: &str = "[redacted]";
/// The minimum length of a redacted value. Shorter values would match everywhere.
pub const MIN_LENGTH: usize = 6;

/// Replaces the secrets of one run with [`REDACTED`]. It matches every string of at least [`MIN_LENGTH`] bytes in a secret's value:
/// verbatim, JSON-escaped, and in base64. Without secrets it costs nothing.
#[derive(Debug, Clone, Default)]
pub struct Redactor {
    needles: BTreeSet<String>,
    /// The matcher for the secrets. The redactor builds it on first use, because most runs that have secrets log nothing.
    finder: OnceLock<Option<AhoCorasick>>,
}

impl Redactor {
    /// Learns the secrets among the results.
    pub fn learn_results(&mut self, results: &[RequestResult]) {
        let secrets = results
            .iter()
            .filter(|result| result.sink == SinkName::Secretstore);
        self.learn(secrets.flat_map(|result| &result.query_objects));
    }

    /// Learns the secrets that a handler writes, which the responses may omit.
    pub fn learn_written(&mut self, plan: &Plan) {
        let written = plan
            .steps
            .iter()
            .filter_map(|step| match &step.request.operation {
                Operation::Secret(secret) => secret.value.as_ref(),
                _ => None,
            });
        self.learn_values(written);
    }

    /// Learns the secrets in responses from the secret store.
    pub fn learn<'a>(&mut self, responses: impl IntoIterator<Item = &'a Document>) {
        let responses = responses.into_iter().map(Document::to_value);
        self.add(responses.filter_map(|mut response| Some(response.get_mut("value")?.take())));
    }

    /// Learns the values of secrets.
    pub fn learn_values<'a>(&mut self, values: impl IntoIterator<Item = &'a Document>) {
        self.add(values.into_iter().map(Document::to_value));
    }

    /// Learns the values of a Kubernetes Secret.
    pub(crate) fn learn_secret(&mut self, secret: &Value) {
        let encoded = secret
            .get("data")
            .and_then(Value::as_object)
            .into_iter()
            .flatten();
        let decoded = encoded.filter_map(|(_, value)| {
            String::from_utf8(STANDARD.decode(value.as_str()?).ok()?).ok()
        });
        self.add(
            decoded
                .map(Value::from)
                .chain(secret.get("stringData").cloned()),
        );
    }

    /// Returns the texts that this redactor replaces.
    pub(crate) const fn needles(&self) -> &BTreeSet<String> {
        &self.needles
    }

    /// Learns the texts that another redactor replaces.
    pub(crate) fn learn_needles<'a>(&mut self, needles: impl Iterator<Item = &'a String>) {
        self.needles.extend(needles.cloned());
        self.finder.take();
    }

    fn add(&mut self, values: impl Iterator<Item = Value>) {
        let before = self.needles.len();
        for value in values {
            collect_needles(&value, &mut self.needles);
        }
        if self.needles.len() > before {
            self.finder.take();
        }
    }

    /// Returns a redactor without the secrets that occur in a text which the readers can see anyway.
    pub(crate) fn except_in(&self, visible: &str) -> Self {
        Self {
            needles: self
                .needles
                .iter()
                .filter(|needle| !visible.contains(*needle))
                .cloned()
                .collect(),
            finder: OnceLock::new(),
        }
    }

    /// Returns whether the redactor knows no secrets.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.needles.is_empty()
    }

    /// Returns the text with its secrets redacted. If building the matcher fails, redacts the whole text.
    #[must_use]
    pub fn redact(&self, text: &str) -> String {
        if self.is_empty() {
            return text.to_owned();
        }
        match self.finder() {
            None => REDACTED.to_owned(),
            Some(finder) => {
                let replacements = vec![REDACTED; finder.patterns_len()];
                finder.replace_all(text, &replacements)
            }
        }
    }

    /// Returns a value that displays with its secrets redacted. It does no work until then.
    pub(crate) fn display(&self, value: impl Display) -> impl Display {
        fmt::from_fn(move |formatter| match self.is_empty() {
            true => value.fmt(formatter),
            false => formatter.write_str(&self.redact(&value.to_string())),
        })
    }

    /// Returns the value with its secrets redacted. Strings and field names go through [`redact`](Self::redact), and a number that contains
    /// a secret becomes a redacted string. If a secret spans several JSON values, redacts the whole value.
    #[must_use]
    pub fn redact_value(&self, value: Value) -> Value {
        if self.is_empty() {
            return value;
        }
        let clean = self.redact_nested(value);
        let shows_secret = self
            .finder()
            .is_none_or(|finder| finder.is_match(&clean.to_string()));
        match shows_secret {
            true => REDACTED.into(),
            false => clean,
        }
    }

    fn redact_nested(&self, value: Value) -> Value {
        match value {
            Value::Null | Value::Bool(_) => value,
            Value::String(text) => self.redact(&text).into(),
            Value::Number(number) => {
                let text = number.to_string();
                match self.redact(&text) {
                    clean if clean == text => Value::Number(number),
                    clean => clean.into(),
                }
            }
            Value::Array(items) => items
                .into_iter()
                .map(|item| self.redact_nested(item))
                .collect(),
            Value::Object(fields) => fields
                .into_iter()
                .map(|(name, field)| (self.redact(&name), self.redact_nested(field)))
                .collect(),
        }
    }

    fn finder(&self) -> Option<&AhoCorasick> {
        let build = || {
            AhoCorasick::builder()
                .match_kind(MatchKind::LeftmostLongest)
                .build(&self.needles)
                .ok()
        };
        self.finder.get_or_init(build).as_ref()
    }
}

fn collect_needles(value: &Value, needles: &mut BTreeSet<String>) {
    match value {
        Value::String(text) if text.len() >= MIN_LENGTH => needles.extend(encodings(text)),
        Value::Number(number) if number.to_string().len() >= MIN_LENGTH => {
            needles.insert(number.to_string());
        }
        Value::Array(items) => items.iter().for_each(|item| collect_needles(item, needles)),
        Value::Object(fields) => fields
            .values()
            .for_each(|field| collect_needles(field, needles)),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

/// Returns the encodings of a text of at least [`MIN_LENGTH`] bytes: verbatim, with the JSON escaping of different languages, and in base64.
/// Every text yields the same number of encodings, in the same order.
pub(crate) fn encodings(text: &str) -> Vec<String> {
    let quoted = Value::from(text).to_string();
    let inside = quoted
        .strip_prefix('"')
        .and_then(|rest| rest.strip_suffix('"'));
    let plain = inside.unwrap_or(text);
    // Python escapes all non-ASCII characters. Go escapes characters that are special in HTML.
    let ascii = escaped(plain, |character| !character.is_ascii());
    let html = escaped(plain, |character| {
        matches!(character, '<' | '>' | '&' | '\u{2028}' | '\u{2029}')
    });
    let mut encodings = vec![text.to_owned(), plain.to_owned(), ascii, html];
    encodings.extend(base64_encodings(text.as_bytes()));
    encodings
}

/// Returns the base64 encodings of the bytes, both alone and as they appear inside a longer value.
pub(crate) fn base64_encodings(bytes: &[u8]) -> Vec<String> {
    if bytes.len() < MIN_LENGTH {
        return Vec::new();
    }
    let mut encodings = Vec::new();
    for alphabet in [STANDARD_NO_PAD, URL_SAFE_NO_PAD] {
        encodings.push(alphabet.encode(bytes));
        for before in 0..3 {
            let all = [&vec![0; before], bytes].concat();
            let encoded = alphabet.encode(&all);
            // Three bytes encode to four characters. Drop the edge characters, which also depend on neighboring bytes.
            let inside = encoded.get((before * 8).div_ceil(6)..all.len() * 8 / 6);
            encodings.push(inside.unwrap_or_default().to_owned());
        }
    }
    encodings
}

fn escaped(text: &str, is_escaped: impl Fn(char) -> bool) -> String {
    let mut escaped = String::with_capacity(text.len());
    for character in text.chars() {
        if is_escaped(character) {
            for unit in character.encode_utf16(&mut [0; 2]) {
                let _ = write!(escaped, "\\u{unit:04x}");
            }
        } else {
            escaped.push(character);
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use configurator_core::fault::{Fault, FaultKind};
    use configurator_core::plan::{PlannedAction, PlannedStep};
    use configurator_core::request::{OnError, Request, SecretRequest, SecretVerb};
    use configurator_core::time::Timestamp;
    use expect_test::expect;
    use serde_json::json;

    use super::*;

    fn secret(value: &str) -> RequestResult {
        RequestResult {
            request_name: "s".into(),
            sink: SinkName::Secretstore,
            is_declarative: false,
            query_objects: vec![
                Document::parse(format!(r#"{{"name":"n","version":1,"value":{value}}}"#)).unwrap(),
            ],
            created: Timestamp::default(),
            finished: None,
            error: None,
            http_response: None,
        }
    }

    #[test]
    fn secrets_are_redacted_in_every_encoding() {
        let mut redactor = Redactor::default();
        assert_eq!(redactor.redact("hunter22"), "hunter22");
        redactor.learn_results(&[secret(
            r#"{"user":"admin","password":"hunter22","lines":["one\ntwo!"],"pin":123456}"#,
        )]);
        assert_eq!(
            redactor.redact(r#"login hunter22hunter22 {"l":"one\ntwo!"} pin=123456 admin"#),
            r#"login [redacted][redacted] {"l":"[redacted]"} pin=[redacted] admin"#
        );
        assert_eq!(
            redactor.redact("Basic YWRtaW46aHVudGVyMjI= aHVudGVyMjI="),
            "Basic YWRtaW46[redacted]= [redacted]="
        );
        redactor.learn_results(&[secret(r#""<a&b> né""#)]);
        assert_eq!(
            redactor.redact(r"Go \u003ca\u0026b\u003e né, Python <a&b> n\u00e9"),
            "Go [redacted], Python [redacted]"
        );
        redactor.learn_results(&[secret(r#""later1""#)]);
        assert_eq!(redactor.redact("later1 hunter22"), "[redacted] [redacted]");
    }

    #[test]
    fn a_written_secret_is_redacted_even_if_the_response_omits_it() {
        let request = SecretRequest {
            name: "s".into(),
            verb: SecretVerb::Create,
            value: Some(Document::of(&json!({"password": "hunter22"})).unwrap()),
            version: None,
            partition: None,
        };
        let plan = Plan {
            order: None,
            is_serial: false,
            steps: vec![PlannedStep {
                request: Request::new("r", Operation::Secret(request)),
                on_error: OnError::Fail,
                action: PlannedAction::Refuse(Fault::new(FaultKind::NotSent, "")),
            }],
        };
        let mut redactor = Redactor::default();
        redactor.learn_written(&plan);
        assert_eq!(redactor.redact("it is hunter22"), "it is [redacted]");
    }

    #[test]
    fn a_redacted_value_keeps_its_structure() {
        let mut redactor = Redactor::default();
        let value = json!({"pin": 123456, "level": 3});
        assert_eq!(redactor.redact_value(value.clone()), value);
        redactor.learn_results(&[secret(
            r#"{"password":"hunter22","pin":123456,"code":-12345.5,"parts":"1,234567"}"#,
        )]);
        let value = json!({
            "pin": 123456, "code": -12345.5, "longer": 91234567, "level": 3, "ready": true, "none": null,
            "login": ["admin", "hunter22"], "hunter22": {"of": "x hunter22"},
        });
        expect![[r#"{"[redacted]":{"of":"x [redacted]"},"code":"[redacted]","level":3,"login":["admin","[redacted]"],"longer":"9[redacted]7","none":null,"pin":"[redacted]","ready":true}"#]]
            .assert_eq(&redactor.redact_value(value).to_string());
        // This secret spans two numbers.
        assert_eq!(redactor.redact_value(json!([1, 234567])), REDACTED);
    }
}
