//! Placeholders, which replace secrets in a recording. A placeholder has the same length and character classes as its secret, unless
//! that secret is a large blob.

use std::collections::BTreeMap;
use std::ops::{Deref, Range};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use configurator_core::document::Document;
use hmac::{Hmac, KeyInit as _, Mac as _};
use percent_encoding::percent_decode_str;
use serde_json::{Map, Number, Value, json};
use sha2::Sha256;

use super::parts::Part;
use crate::telemetry::redaction::{
    Finder, MIN_LENGTH, base64_encodings, decoded_text, encodings, inner_secrets, is_encoded,
    is_padding, noted_secrets, parse_embedded_json, trimmed,
};

/// The annotation in which `kubectl apply` stores a copy of the object.
const LAST_APPLIED: &str =
    "/metadata/annotations/kubectl.kubernetes.io~1last-applied-configuration";

/// The size of the largest standard output that a recording keeps. A larger or binary one is probably a copy of a workload's data.
const MAX_STDOUT: usize = 64 << 10;
/// The text that replaces such an output, and a standard input in the plan that a handler receives.
const OMITTED: &str = "[not recorded]";

/// The length above which an encoded secret is a blob, such as a compressed release of a chart.
const MAX_ENCODED: usize = 32 << 10;

/// The error for a secret that the recorder could not replace.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("a secret in it cannot be replaced")]
pub struct ReplaceError;

/// The secrets of one run and their placeholders. Equal secrets get equal placeholders.
#[derive(Default)]
pub struct Placeholders {
    key: [u8; 32],
    pairs: BTreeMap<String, String>,
    /// True for masks, which no handler receives. They need not resemble their secrets, so different ones never collide.
    are_masks: bool,
}

impl Placeholders {
    /// Creates an empty set. Without the key, a placeholder does not reveal its secret.
    #[must_use]
    pub fn new(key: [u8; 32]) -> Self {
        Self {
            key,
            ..Self::default()
        }
    }

    /// Creates an empty set of masks.
    pub(super) fn masks(key: [u8; 32]) -> Self {
        Self {
            are_masks: true,
            ..Self::new(key)
        }
    }

    /// Collects the secrets in responses from the secret store.
    pub(crate) fn learn_responses<'a>(
        &mut self,
        responses: impl IntoIterator<Item = &'a Document>,
    ) {
        for response in responses {
            if let Some(value) = response.to_value().get("value") {
                self.collect(value);
            }
        }
    }

    /// Collects the secrets that the redactor of a run has noted.
    pub(crate) fn learn_notes(&mut self, known: &[Document]) {
        for secret in known.iter().flat_map(noted_secrets) {
            self.collect(&secret.into());
        }
    }

    /// Collects the values that are secret because of where they appear, such as the data of a Kubernetes Secret.
    pub fn learn(&mut self, part: &Part<'_>) {
        match part {
            Part::SecretResponse(response) => self.learn_responses([&**response]),
            Part::Secret(value) => self.collect(&value.to_value()),
            Part::SecretBody(fields, body) => {
                fields.visit(body, |value| {
                    for_each_leaf(
                        value,
                        &mut |leaf| match leaf.as_str().and_then(decoded_text) {
                            Some(text) => self.collect(&text.into()),
                            None => self.collect(leaf),
                        },
                    );
                });
            }
            Part::KubernetesSecret(document) => match document.to_value() {
                Value::Object(fields) => self.collect_data(&fields),
                Value::Array(patch) => {
                    let written = patch.iter().filter_map(as_merge_patch);
                    written.for_each(|(fields, _)| self.collect_data(&fields));
                }
                _ => {}
            },
            Part::Document(document) if may_be_secret(document) => {
                self.collect_kubernetes_secrets(&document.to_value());
            }
            Part::Document(_)
            | Part::Output(_)
            | Part::Stdin(_)
            | Part::Text(_)
            | Part::Body(_)
            | Part::Name(_) => {}
        }
    }

    /// Collects the data of all Kubernetes Secrets in a value.
    fn collect_kubernetes_secrets(&mut self, value: &Value) {
        match value {
            Value::Object(fields) => {
                if is_secret(fields) {
                    self.collect_data(fields);
                }
                if fields
                    .get("kind")
                    .is_some_and(|kind| kind == "TokenRequest")
                {
                    self.collect(value.pointer("/status/token").unwrap_or_default());
                }
                fields
                    .values()
                    .for_each(|field| self.collect_kubernetes_secrets(field));
            }
            Value::Array(items) => items
                .iter()
                .for_each(|item| self.collect_kubernetes_secrets(item)),
            Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
        }
    }

    fn collect_data(&mut self, secret: &Map<String, Value>) {
        for value in data_values(secret, "stringData") {
            self.collect(value);
        }
        for value in data_values(secret, "data") {
            let decoded = value.as_str().and_then(|text| STANDARD.decode(text).ok());
            match decoded.map(String::from_utf8) {
                Some(Ok(text)) => self.collect(&text.into()),
                Some(Err(binary)) => {
                    let bytes = binary.as_bytes();
                    self.add_replacements(
                        base64_encodings(bytes),
                        base64_encodings(&self.placeholder_for_bytes(bytes)),
                    );
                }
                None => self.collect(value),
            }
        }
    }

    fn collect(&mut self, value: &Value) {
        match value {
            // Each call of a run holds the same blob.
            Value::String(text) if is_blob(text) && self.pairs.contains_key(text) => {}
            Value::String(text) => {
                self.add_text(text);
                if trimmed(text).len() < text.len() {
                    self.collect(&trimmed(text).into());
                } else if let Some(inner) = parse_embedded_json(text) {
                    self.collect(&inner);
                } else {
                    for inner in inner_secrets(text).chain(basic_password(text).map(Into::into)) {
                        self.add_text(&inner);
                        // The password of a URL or a form is escaped there.
                        for escaped in [inner.to_string(), inner.replace('+', " ")] {
                            self.add_text(
                                &percent_decode_str(&escaped)
                                    .decode_utf8()
                                    .unwrap_or_default(),
                            );
                        }
                    }
                }
            }
            Value::Number(number) if number.to_string().len() >= MIN_LENGTH => {
                self.add_replacements([number.to_string()], [self.placeholder_for_number(number)]);
            }
            Value::Array(items) => items.iter().for_each(|item| self.collect(item)),
            Value::Object(fields) => fields.values().for_each(|field| self.collect(field)),
            Value::Null | Value::Bool(_) | Value::Number(_) => {}
        }
    }

    pub(super) fn add_text(&mut self, text: &str) {
        if text.len() >= MIN_LENGTH {
            let placeholder = self.placeholder_for(text);
            let mut forms = Vec::from_iter(
                (encodings(text).into_iter().zip(encodings(&placeholder)))
                    .map(|(form, other)| (form.to_string(), other.to_string())),
            );
            if !is_blob(text) {
                forms.extend(
                    url_encodings(text)
                        .into_iter()
                        .zip(url_encodings(&placeholder)),
                );
            }
            for (form, mut other) in forms {
                // A replay must notice a missing escape, although a mask needs none.
                if self.are_masks && form != text && other == placeholder {
                    other = self.mask_for(form.as_bytes());
                }
                self.pairs.entry(form).or_insert(other);
            }
        }
    }

    fn add_replacements(
        &mut self,
        secret: impl IntoIterator<Item: Deref<Target = str>>,
        placeholder: impl IntoIterator<Item: Deref<Target = str>>,
    ) {
        for (secret, placeholder) in secret.into_iter().zip(placeholder) {
            if !self.pairs.contains_key(&*secret) {
                self.pairs
                    .insert(secret.to_string(), placeholder.to_string());
            }
        }
    }

    fn placeholder_for(&self, secret: &str) -> String {
        match self.are_masks {
            true => self.mask_for(secret.as_bytes()),
            false => self.lookalike_of(secret),
        }
    }

    pub(super) fn mask_for(&self, secret: &[u8]) -> String {
        format!("masked-{:016x}", self.pseudorandom(secret)(0))
    }

    /// Returns a placeholder with the same length and character classes. JSON stays valid JSON.
    ///
    /// Punctuation stays, so that a handler can still parse a URL or a token. The exception is a secret that is mostly punctuation.
    fn lookalike_of(&self, secret: &str) -> String {
        if is_blob(secret) {
            return format!("blob{:016x}", self.pseudorandom(secret.as_bytes())(0));
        }
        if let Some(mut inner) = parse_embedded_json(secret) {
            self.replace_all(&mut inner);
            return inner.to_string();
        }
        // A handler that trims the placeholder gets the placeholder of the trimmed secret.
        let core = trimmed(secret);
        if core.len() < secret.len() {
            let (before, rest) =
                secret.split_at(secret.len() - secret.trim_start_matches(is_padding).len());
            let (_, after) = rest.split_at(core.len());
            return format!("{before}{}{after}", self.placeholder_for(core));
        }
        let punctuation = secret.bytes().filter(u8::is_ascii_punctuation).count();
        let is_mostly_punctuation = punctuation > secret.len() / 2;
        let (mut position, numbers) = (0, self.pseudorandom(secret.as_bytes()));
        let mut pick = |first: char, class_size: u32| {
            position += 1;
            let pseudorandom = numbers(position) % u64::from(class_size);
            let pseudorandom = u32::try_from(pseudorandom).unwrap_or_default();
            char::from_u32(u32::from(first) + pseudorandom).unwrap_or(first)
        };
        secret
            .chars()
            .map(|character| match character {
                'a'..='z' => pick('a', 26),
                'A'..='Z' => pick('A', 26),
                // Avoid zero, so that a number stays valid and has no leading zero.
                '0'..='9' => pick('1', 9),
                other if other.is_ascii_punctuation() && is_mostly_punctuation => pick('#', 13),
                other if other.is_ascii() => other,
                other => match other.len_utf8() {
                    2 => pick('à', 20),
                    3 => pick('一', 1_000),
                    _ => pick('😀', 50),
                },
            })
            .collect()
    }

    fn placeholder_for_bytes(&self, secret: &[u8]) -> Vec<u8> {
        if self.are_masks {
            return self.mask_for(secret).into();
        }
        let pseudorandom = (0..)
            .map(self.pseudorandom(secret))
            .map(|number| number.to_le_bytes()[0]);
        pseudorandom.take(secret.len()).collect()
    }

    /// Returns a placeholder for a number, with the same sign, exponent and number of digits.
    fn placeholder_for_number(&self, number: &Number) -> String {
        let text = number.to_string();
        let mut is_exponent = false;
        let digits = text
            .chars()
            .zip(self.lookalike_of(&text).chars().collect::<Vec<_>>());
        digits
            .map(|(original, substitute)| {
                is_exponent |= original == 'e';
                let is_unchanged = is_exponent || !original.is_ascii_digit();
                if is_unchanged { original } else { substitute }
            })
            .collect()
    }

    /// Returns a pseudorandom number for each position, which only a holder of the key can reproduce. Hashes the secret once.
    fn pseudorandom(&self, secret: &[u8]) -> impl Fn(u32) -> u64 + use<> {
        let mut mac = Hmac::<Sha256>::new_from_slice(&self.key)
            .unwrap_or_else(|_| unreachable!("HMAC accepts keys of any length"));
        mac.update(secret);
        move |position| {
            let pseudorandom = mac
                .clone()
                .chain_update(position.to_be_bytes())
                .finalize()
                .into_bytes();
            let first = pseudorandom.iter().take(8);
            first.fold(0, |number, byte| (number << 8) | u64::from(*byte))
        }
    }

    /// Replaces every string and number, however short.
    fn replace_all(&self, value: &mut Value) {
        match value {
            Value::String(text) => *text = self.placeholder_for(text),
            Value::Number(number) if self.are_masks => {
                *value = self.mask_for(number.to_string().as_bytes()).into()
            }
            Value::Number(number) => {
                *value = serde_json::from_str(&self.placeholder_for_number(number))
                    .unwrap_or(Value::from(0));
            }
            Value::Array(items) => items.iter_mut().for_each(|item| self.replace_all(item)),
            Value::Object(fields) => fields
                .values_mut()
                .for_each(|field| self.replace_all(field)),
            Value::Null | Value::Bool(_) => {}
        }
    }

    fn replace_data(&self, secret: &mut Map<String, Value>) {
        if let Some(texts) = secret.get_mut("stringData") {
            self.replace_all(texts);
        }
        let data = secret.get_mut("data").and_then(Value::as_object_mut);
        for value in data.into_iter().flat_map(Map::values_mut) {
            let decoded = value.as_str().and_then(|text| STANDARD.decode(text).ok());
            match decoded.map(String::from_utf8) {
                Some(Ok(text)) => *value = STANDARD.encode(self.placeholder_for(&text)).into(),
                Some(Err(binary)) => {
                    *value = STANDARD
                        .encode(self.placeholder_for_bytes(binary.as_bytes()))
                        .into();
                }
                None => self.replace_all(value),
            }
        }
    }

    /// Replaces the data in an operation of a Secret's JSON Patch.
    fn replace_patched(&self, operation: &mut Value) {
        if let Some((mut fields, pointer)) = as_merge_patch(operation)
            && let Some(value) = operation.get_mut("value")
        {
            self.replace_data(&mut fields);
            *value = Value::Object(fields)
                .pointer(&pointer)
                .cloned()
                .unwrap_or_default();
        }
    }

    /// Forgets the secrets that `other` has too.
    pub fn forget(&mut self, other: &Self) {
        self.pairs
            .retain(|secret, _| !other.pairs.contains_key(secret));
    }

    /// Builds the replacer for the collected secrets.
    pub(crate) fn into_replacer(mut self) -> Replacer {
        let (secrets, replacements) = std::mem::take(&mut self.pairs).into_iter().unzip();
        Replacer {
            finder: Finder::new(secrets),
            replacements,
            placeholders: self,
        }
    }
}

fn for_each_leaf(value: &mut Value, visit: &mut impl FnMut(&mut Value)) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(|it| for_each_leaf(it, visit)),
        Value::Object(fields) => fields.values_mut().for_each(|it| for_each_leaf(it, visit)),
        leaf => visit(leaf),
    }
}

/// Replaces secrets with placeholders, once all secrets are known.
pub struct Replacer {
    placeholders: Placeholders,
    finder: Finder,
    /// The placeholder of each needle.
    replacements: Vec<String>,
}

impl Replacer {
    /// Replaces the secrets in one part of a call.
    ///
    /// # Errors
    /// Fails if a placeholder is not valid in that position.
    pub fn replace(&self, part: Part<'_>) -> Result<(), ReplaceError> {
        let placeholders = &self.placeholders;
        match part {
            Part::Document(document) => {
                if self.replacements.is_empty() && !may_be_secret(document) {
                    return Ok(());
                }
                self.rewrite(document, |_| {})
            }
            Part::SecretResponse(response) => self.rewrite(response, |value| {
                if let Some(secret) = value.get_mut("value") {
                    placeholders.replace_all(secret);
                }
            }),
            Part::Secret(value) => self.rewrite(value, |value| placeholders.replace_all(value)),
            Part::KubernetesSecret(document) => self.rewrite(document, |value| match value {
                Value::Object(fields) => placeholders.replace_data(fields),
                Value::Array(patch) => patch
                    .iter_mut()
                    .for_each(|operation| placeholders.replace_patched(operation)),
                _ => {}
            }),
            Part::Output(output) => self.rewrite(output, |output| {
                if let Some(binary) = output
                    .get_mut("stdoutBase64")
                    .filter(|binary| *binary != "")
                {
                    *binary = STANDARD.encode(OMITTED).into();
                }
                if let Some(Value::String(text)) = output.get_mut("stdout")
                    && text.len() > MAX_STDOUT
                {
                    OMITTED.clone_into(text);
                }
            }),
            Part::Stdin(input) => {
                *input = OMITTED.into();
                Ok(())
            }
            Part::Text(text) => {
                *text = self.replace_text(text);
                Ok(())
            }
            Part::Body(body) => {
                *body = self.replace_bytes(body);
                Ok(())
            }
            Part::SecretBody(fields, body) => {
                let replaced = fields.visit(body, |value| {
                    for_each_leaf(
                        value,
                        &mut |leaf| match leaf.as_str().and_then(decoded_text) {
                            Some(text) => {
                                *leaf = STANDARD.encode(placeholders.placeholder_for(&text)).into()
                            }
                            None => placeholders.replace_all(leaf),
                        },
                    );
                });
                *body = self.replace_bytes(&replaced);
                Ok(())
            }
            Part::Name(_) => Ok(()),
        }
    }

    /// Returns a replacement seed, in the range that hosts use. The replacement cannot reproduce values that a handler derived from the
    /// original seed.
    #[must_use]
    pub fn seed(&self, seed: u64) -> u64 {
        self.placeholders.pseudorandom(&seed.to_be_bytes())(0) >> 11
    }

    /// Returns the secrets in a text.
    pub(super) fn secrets_in(&self, text: &str) -> Vec<String> {
        let mut found = Vec::new();
        (self.finder).find(text.as_bytes(), |_, range| {
            found.extend(text.get(range).map(str::to_owned))
        });
        found
    }

    /// Returns whether the text contains a secret.
    #[must_use]
    pub fn has_secret(&self, text: impl AsRef<[u8]>) -> bool {
        self.finder.is_match(text.as_ref())
    }

    /// Returns whether any part of the value contains a secret.
    #[must_use]
    pub(crate) fn has_secret_in_value(&self, value: &Value) -> bool {
        match value {
            Value::String(text) => self.has_secret(text),
            Value::Number(number) => self.has_secret(number.to_string()),
            Value::Array(items) => items.iter().any(|item| self.has_secret_in_value(item)),
            Value::Object(fields) => fields
                .iter()
                .any(|(name, field)| self.has_secret(name) || self.has_secret_in_value(field)),
            Value::Null | Value::Bool(_) => false,
        }
    }

    fn rewrite(
        &self,
        document: &mut Document,
        change: impl FnOnce(&mut Value),
    ) -> Result<(), ReplaceError> {
        let value: Value = document.read().map_err(|_| ReplaceError)?;
        let mut rewritten = value.clone();
        change(&mut rewritten);
        self.replace_in(&mut rewritten)?;
        if rewritten != value {
            *document = Document::of(&rewritten).map_err(|_| ReplaceError)?;
        }
        Ok(())
    }

    fn replace_in(&self, value: &mut Value) -> Result<(), ReplaceError> {
        match value {
            Value::String(text) => *text = self.replace_text(text),
            Value::Number(number) => {
                let text = number.to_string();
                if self.has_secret(&text) {
                    *value = serde_json::from_str(&self.replace_text(&text))
                        .map_err(|_| ReplaceError)?;
                }
            }
            Value::Array(items) => {
                for item in items {
                    self.replace_in(item)?;
                }
            }
            Value::Object(fields) => {
                let is_secret = is_secret(fields);
                if is_secret {
                    self.placeholders.replace_data(fields);
                }
                if fields.keys().any(|name| self.has_secret(name)) {
                    let named = std::mem::take(fields).into_iter();
                    *fields = named
                        .map(|(name, field)| (self.replace_text(&name), field))
                        .collect();
                }
                for field in fields.values_mut() {
                    self.replace_in(field)?;
                }
                if is_secret && let Some(Value::String(copy)) = value.pointer_mut(LAST_APPLIED) {
                    let mut copied = parse_embedded_json(copy).ok_or(ReplaceError)?;
                    self.replace_in(&mut copied)?;
                    *copy = copied.to_string();
                }
            }
            Value::Null | Value::Bool(_) => {}
        }
        Ok(())
    }

    fn replace_text(&self, text: &str) -> String {
        String::from_utf8_lossy(&self.replace_bytes(text.as_bytes())).into_owned()
    }

    fn replace_bytes(&self, text: &[u8]) -> Vec<u8> {
        let mut matches: Vec<(usize, Range<usize>)> = Vec::new();
        self.finder.find(text, |needle, range| {
            while matches
                .pop_if(|(_, inner)| inner.start >= range.start)
                .is_some()
            {}
            matches.push((needle, range));
        });
        let (mut replaced, mut end) = (Vec::with_capacity(text.len()), 0);
        for (needle, range) in matches {
            let placeholder = self.replacements.get(needle).map_or("", String::as_str);
            // An overlapping secret gets the rest of its placeholder.
            let (_, rest) = placeholder
                .split_at(placeholder.ceil_char_boundary(usize::saturating_sub(end, range.start)));
            replaced.extend_from_slice(text.get(end..range.start).unwrap_or_default());
            replaced.extend_from_slice(rest.as_bytes());
            end = range.end;
        }
        replaced.extend_from_slice(text.get(end..).unwrap_or_default());
        replaced
    }
}

/// Returns a text as the usual libraries write it into a URL or a form.
fn url_encodings(text: &str) -> [String; 5] {
    let styles = [
        ("~", "+"),
        ("*", "+"),
        ("~", "%20"),
        ("~/", "%20"),
        ("~!*'()", "%20"),
    ];
    styles.map(|(kept, space)| {
        String::from_iter(text.bytes().map(|byte| match char::from(byte) {
            ' ' => space.to_owned(),
            plain
                if plain.is_ascii_alphanumeric()
                    || "-._".contains(plain)
                    || kept.contains(plain) =>
            {
                plain.into()
            }
            _ => format!("%{byte:02X}"),
        }))
    })
}

/// Returns the password in the base64 of `USER:PASSWORD`, as in the login of a registry.
fn basic_password(text: &str) -> Option<String> {
    let pair = String::from_utf8(STANDARD.decode(text).ok()?).ok()?;
    let (_, password) = pair
        .split_once(':')
        .filter(|_| !pair.contains(char::is_control))?;
    Some(password.to_owned())
}

fn is_blob(secret: &str) -> bool {
    secret.len() > MAX_ENCODED && is_encoded(secret)
}

/// Returns whether the document may contain a Kubernetes Secret or a token.
fn may_be_secret(document: &Document) -> bool {
    let text = document.as_str();
    text.contains("\"data\"")
        || text.contains("\"stringData\"")
        || text.contains("\"TokenRequest\"")
}

/// Returns whether the object is a Kubernetes Secret. A list item may lack its `kind`.
fn is_secret(fields: &Map<String, Value>) -> bool {
    let text = |name: &str| fields.get(name).and_then(Value::as_str);
    match text("kind") {
        Some(kind) => kind == "Secret" && text("apiVersion") == Some("v1"),
        None => ["metadata", "type", "data"]
            .iter()
            .all(|name| fields.contains_key(*name)),
    }
}

/// Returns the fields that an operation of a JSON Patch names, and the pointer to its value among them.
fn as_merge_patch(operation: &Value) -> Option<(Map<String, Value>, String)> {
    let (path, value) = (operation.get("path")?.as_str()?, operation.get("value")?);
    let (written, pointer) = match Vec::from_iter(path.splitn(4, '/')).as_slice() {
        [""] => (value.clone(), String::new()),
        ["", field] => (json!({*field: value}), path.to_owned()),
        ["", field, _] => (json!({*field: {"key": value}}), format!("/{field}/key")),
        _ => return None,
    };
    let is_data = path.is_empty() || matches!(path.split('/').nth(1), Some("data" | "stringData"));
    Some((written.as_object().filter(|_| is_data)?.clone(), pointer))
}

fn data_values<'s>(secret: &'s Map<String, Value>, field: &str) -> impl Iterator<Item = &'s Value> {
    let found = secret.get(field).and_then(Value::as_object);
    found.into_iter().flat_map(Map::values)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn replacer_for(value: &str) -> Replacer {
        let mut placeholders = Placeholders::new([7; 32]);
        let response = format!(r#"{{"name":"n","version":1,"value":{value}}}"#);
        placeholders.learn_responses([&Document::parse(response).unwrap()]);
        placeholders.into_replacer()
    }

    fn replaced(replacer: &Replacer, value: &Value) -> Value {
        let mut document = Document::of(value).unwrap();
        replacer.replace(Part::Document(&mut document)).unwrap();
        document.to_value()
    }

    #[test]
    fn a_placeholder_has_the_same_length_and_character_classes() {
        let secret = "Hunter-22 né 日本🦀";
        let other = Placeholders::new([7; 32]).placeholder_for(secret);
        assert_ne!(other, secret);
        assert_eq!(other.len(), secret.len());
        for (original, substitute) in secret.chars().zip(other.chars()) {
            assert_eq!(
                original.is_ascii_digit(),
                substitute.is_ascii_digit(),
                "{original} {substitute}"
            );
            assert_eq!(
                original.is_ascii_uppercase(),
                substitute.is_ascii_uppercase(),
                "{original} {substitute}"
            );
            assert_eq!(
                original.len_utf8(),
                substitute.len_utf8(),
                "{original} {substitute}"
            );
        }
        assert_eq!(Placeholders::new([7; 32]).placeholder_for(secret), other);
        assert_ne!(Placeholders::new([8; 32]).placeholder_for(secret), other);
    }

    #[test]
    fn a_trimmed_or_twice_escaped_secret_gets_the_same_placeholder() {
        let replacer = replacer_for(r#""\ufeffhunter&22\r\n""#);
        let other = replacer.replace_text("hunter&22");
        assert!(!other.contains("hunter"));
        assert_eq!(
            replacer.replace_text("\u{feff}hunter&22\r\n"),
            format!("\u{feff}{other}\r\n")
        );
        assert_eq!(
            replacer.replace_text(r"hunter\\u002622"),
            other.replace('&', r"\\u0026")
        );
    }

    #[test]
    fn punctuation_stays_unless_it_is_most_of_the_secret() {
        let punctuation_of = |secret: &str| {
            let placeholder = Placeholders::new([7; 32]).placeholder_for(secret);
            placeholder.replace(char::is_alphanumeric, "")
        };
        assert_eq!(
            punctuation_of("postgres://admin:hunter22@db/shop"),
            "://:@/"
        );
        assert!(!punctuation_of("a!@^~?_").contains(['!', '@', '^', '~', '?', '_']));
    }

    #[test]
    fn a_repetitive_secret_is_replaced_even_where_it_overlaps_itself() {
        let secret = "a".repeat(20_000);
        let text = replacer_for(&format!("{secret:?}")).replace_text(&format!("<{secret}aaa>"));
        assert_eq!(text.len(), secret.len() + 5);
        assert!(!text.contains("aaaaaaaa"));
    }

    #[test]
    fn a_large_blob_gets_a_short_placeholder() {
        let blob = "H4s+".repeat(MAX_ENCODED);
        let replacer = replacer_for(&format!("{blob:?}"));
        let placeholder = replacer.replace_text(&blob);
        assert_eq!(placeholder.len(), 20);
        let secret = |text: &str| json!({"apiVersion": "v1", "kind": "Secret", "data": {"release": STANDARD.encode(text)}});
        assert_eq!(replaced(&replacer, &secret(&blob)), secret(&placeholder));
    }

    #[test]
    fn secrets_are_replaced_anywhere_in_a_text() {
        let replacer =
            replacer_for(r#"{"password":"hunter22","lines":["one\ntwo!"],"pin":123456}"#);
        let text = r#"a hunter22, b "one\ntwo!" and 123456"#;
        let other = replacer.replace_text(text);
        assert_eq!(other.len(), text.len());
        for secret in ["hunter22", "two!", "123456"] {
            assert!(!other.contains(secret), "{other}");
        }
        assert!(other.contains("\\n"), "{other}");
        assert_eq!(replacer.replace_text("nothing"), "nothing");
    }

    #[test]
    fn secrets_in_field_names_numbers_and_bodies_are_replaced() {
        let replacer = replacer_for(r#"["hunter22", 1234567, 12.345678]"#);
        let other = replaced(
            &replacer,
            &json!({"hunter22": {"pin": 1_234_567, "share": 12.345_678}, "other": 7}),
        );
        let text = other.to_string();
        for secret in ["hunter22", "1234567", "12.345678"] {
            assert!(!text.contains(secret), "{text}");
        }
        assert_eq!(other.pointer("/other"), Some(&json!(7)));
        let mut values = other.as_object().unwrap().values();
        let inside = values.find(|value| value.is_object()).unwrap();
        assert!(inside.pointer("/pin").unwrap().is_u64(), "{text}");

        let mut body = [b"\xff hunter22 \xfe".as_slice(), b"1234567"].concat();
        replacer.replace(Part::Body(&mut body)).unwrap();
        assert!(!body.windows(8).any(|window| window == b"hunter22"));
        assert!(!body.windows(7).any(|window| window == b"1234567"));
        assert_eq!(body.first(), Some(&0xff));
    }

    #[test]
    fn a_base64_secret_is_replaced_by_the_base64_placeholder() {
        let replacer = replacer_for(r#""hunter22-and""#);
        let other = replaced(&replacer, &json!(STANDARD.encode("hunter22-and")));
        let decoded = STANDARD.decode(other.as_str().unwrap()).unwrap();
        assert_eq!(decoded, replacer.replace_text("hunter22-and").into_bytes());
        // The replacer also finds a secret inside a longer encoded value, such as an HTTP header.
        for before in ["", "u", "me", "you"] {
            let text = STANDARD.encode(format!("{before}:hunter22-and"));
            let other = replaced(&replacer, &json!(text));
            let decoded = STANDARD.decode(other.as_str().unwrap()).unwrap();
            let decoded = String::from_utf8_lossy(&decoded).into_owned();
            assert!(!decoded.contains("unter22-an"), "{decoded}");
            assert!(decoded.starts_with(before), "{decoded}");
        }
    }

    #[test]
    fn the_data_of_kubernetes_secrets_is_replaced() {
        let secret = json!({
            "apiVersion": "v1", "kind": "Secret",
            "metadata": {"name": "login", "annotations": {
                "kubectl.kubernetes.io/last-applied-configuration":
                    r#"{"apiVersion":"v1","kind":"Secret","data":{"pin":"MTIzNA=="}}"#,
            }},
            "data": {"password": STANDARD.encode("hunter22"), "pin": STANDARD.encode("1234"), "key": STANDARD.encode([255, 0, 254, 1, 253, 2])},
            "stringData": {"user": "administrator"},
        });
        let mut placeholders = Placeholders::new([7; 32]);
        placeholders.learn(&Part::Document(&mut Document::of(&secret).unwrap()));
        let replacer = placeholders.into_replacer();
        let other = replaced(&replacer, &secret);
        let text = other.to_string();
        assert!(!text.contains("MTIzNA"), "{text}");
        let decoded = |name: &str| {
            let text = other.pointer(&format!("/data/{name}")).unwrap();
            STANDARD.decode(text.as_str().unwrap()).unwrap()
        };
        assert_eq!(
            decoded("password"),
            replacer.replace_text("hunter22").into_bytes()
        );
        assert_eq!(decoded("key").len(), 6);
        assert_ne!(decoded("key"), [255, 0, 254, 1, 253, 2]);
        assert_ne!(
            other.pointer("/stringData/user"),
            secret.pointer("/stringData/user")
        );
        let elsewhere = replaced(&replacer, &json!(["hunter22", "administrator", "login"]));
        assert!(!elsewhere.to_string().contains("hunter22"));
        assert!(!elsewhere.to_string().contains("administrator"));
        assert_eq!(elsewhere.pointer("/2"), Some(&json!("login")));
    }

    #[test]
    fn a_large_standard_output_is_omitted() {
        for (size, kept) in [(MAX_STDOUT, MAX_STDOUT), (MAX_STDOUT + 1, OMITTED.len())] {
            let mut output = Document::of(&json!({"stdout": "a".repeat(size)})).unwrap();
            replacer_for("null")
                .replace(Part::Output(&mut output))
                .unwrap();
            assert_eq!(output.to_value()["stdout"].as_str().unwrap().len(), kept);
        }
    }

    #[test]
    fn a_json_secret_is_replaced_by_field_and_stays_valid_json() {
        let replacer = replacer_for(r#""{\"auth\":{\"password\":\"hunter22\",\"on\":true}}""#);
        let other = replacer.replace_text(r#"{"auth":{"password":"hunter22","on":true}}"#);
        let other: Value = serde_json::from_str(&other).unwrap();
        assert_eq!(other.pointer("/auth/on"), Some(&json!(true)));
        assert!(!replacer.replace_text("hunter22").contains("hunter22"));
    }
}
