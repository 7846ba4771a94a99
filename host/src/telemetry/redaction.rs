//! Redacts the secrets that a run has seen from everything that it shows or stores.

mod answers;
mod commands;
mod differences;
mod echoes;
mod encodings;
mod fetched;
mod finder;
mod gate;
mod jobs;
mod matcher;
mod parts;
mod presumption;
mod sources;

use std::collections::BTreeSet;
use std::fmt::{self, Display};
use std::sync::{Arc, OnceLock};

use configurator_core::document::Document;
use configurator_core::result::RequestResult;
use serde::{Deserialize, Serialize};
use serde_json::Value;

pub(crate) use self::answers::{
    credentials_in_response, credentials_in_text, may_issue_credentials,
};
pub(crate) use self::differences::differences;
pub(crate) use self::encodings::{base64_encodings, encodings, is_encoded, is_padding, trimmed};
pub(crate) use self::encodings::{decoded_text, parse_embedded_json};
pub(crate) use self::finder::Finder;
pub(crate) use self::gate::{Redact, Redacted};
use self::matcher::{CUT, Matcher, SHORT_TEXT};
pub(crate) use self::parts::inner_secrets;
pub(crate) use self::sources::{
    Source, is_container_output, limit_notes, noted_secrets, results_in, secret_values,
};

/// The text that replaces a secret.
pub const REDACTED: &str = configurator_core::effect::REDACTED;
/// The minimum length of a redacted value. Shorter values would match everywhere.
pub const MIN_LENGTH: usize = 6;
/// The length in bytes at which the redactor cuts a message. The stack trace and the log of a trap fit.
const MAX_MESSAGE: usize = 32 << 10;

/// The places from which the host removes a secret. Each includes the earlier ones. A secret that does not reach names is an
/// ordinary word or a suspect in a command, and matches only as a whole word.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Reach {
    /// Text for people: logs, spans, errors, and the messages of Events.
    Messages,
    /// Text that programs also read: statuses, metrics, reasons and codes.
    Statuses,
    /// The names of fields, metrics and labels.
    Names,
    /// Data that handlers read back. Only the secret store and secret parameters reach this far.
    Data,
}

/// Replaces the secrets of one run with [`REDACTED`]. It matches every string of at least `MIN_LENGTH` bytes in a secret's value:
/// verbatim, escaped, and in base64. In messages, it also matches the lines of such a string, and excerpts of a long token. Its cost is
/// linear in the secrets and the texts. Without secrets it costs nothing.
#[derive(Clone, Default)]
pub struct Redactor {
    /// The secrets of each reach.
    secrets: [BTreeSet<Arc<str>>; 4],
    /// The bytes of all secrets.
    size: usize,
    /// True if a secret has [parts](parts::parts_of).
    has_parts: bool,
    /// The matchers of each reach, for short and for long texts. The redactor builds each on first use.
    matchers: [[OnceLock<Arc<Matcher>>; 2]; 4],
}

impl Redactor {
    /// Learns the secrets in responses from the secret store.
    pub fn learn<'a>(&mut self, responses: impl IntoIterator<Item = &'a Document>) {
        for response in responses {
            self.add_stored(response.to_value().get("value").unwrap_or_default());
        }
    }

    /// Learns the values of secrets.
    pub(crate) fn learn_values<'a>(&mut self, values: impl IntoIterator<Item = &'a Document>) {
        for value in values {
            self.add_stored(&value.to_value());
        }
    }

    /// Learns the secrets of another redactor.
    pub(crate) fn learn_all(&mut self, other: &Self) {
        if self.is_empty() {
            return self.clone_from(other);
        }
        for (reach, secrets) in [Reach::Messages, Reach::Statuses, Reach::Names, Reach::Data]
            .into_iter()
            .zip(&other.secrets)
        {
            for secret in secrets {
                self.insert(reach, secret);
            }
        }
    }

    /// Returns the secrets in a text, in the encodings that the text uses.
    pub(crate) fn needles_in(&self, text: &str) -> BTreeSet<String> {
        let matcher = self.matcher(Reach::Statuses, text.len());
        let mut needles = BTreeSet::new();
        for finder in [&matcher.finder, &matcher.words] {
            let found = finder.occurring(text).into_iter();
            needles.extend(found.filter_map(|index| finder.needles().get(index).cloned()));
        }
        needles
    }

    /// Learns the result of [`needles_in`](Self::needles_in).
    pub(crate) fn learn_needles<'a>(&mut self, needles: impl Iterator<Item = &'a String>) {
        for needle in needles {
            // A known word keeps its reach.
            let [_, words, ..] = &self.secrets;
            if !words.contains(needle.as_str()) {
                self.add(Reach::Names, needle);
            }
        }
    }

    fn add_stored(&mut self, value: &Value) {
        for_each_text("", value, &mut |_, text| {
            self.add(Reach::Data, text);
        });
    }

    /// Adds a secret, and returns whether it is new.
    fn add(&mut self, reach: Reach, secret: &str) -> bool {
        let core = trimmed(secret);
        if core.len() < secret.len() {
            match reach {
                Reach::Messages | Reach::Statuses => return self.insert(reach, core),
                Reach::Data if presumption::is_word(core) => self.insert(Reach::Messages, core),
                Reach::Names | Reach::Data => self.insert(Reach::Names, core),
            };
        }
        self.insert(reach, secret)
    }

    fn insert(&mut self, reach: Reach, secret: &str) -> bool {
        let secrets = self.secrets.get_mut(reach as usize);
        let is_new = secret.len() >= MIN_LENGTH
            && secrets.is_some_and(|secrets| secrets.insert(secret.into()));
        if is_new {
            self.size += secret.len();
            self.has_parts |= parts::has_parts(secret);
            self.matchers = Default::default();
        }
        is_new
    }

    /// Returns whether the redactor knows no secrets.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.size == 0
    }

    /// Returns the text with its secrets redacted, including a secret whose end `…` has replaced.
    #[must_use]
    pub fn redact(&self, text: &str) -> String {
        match self.is_empty() {
            true => text.to_owned(),
            false => self
                .matcher(Reach::Messages, text.len())
                .except_in("")
                .message(text),
        }
    }

    /// Returns a value that displays with its secrets redacted. It does no work until then.
    pub(crate) fn display(&self, value: impl Display) -> impl Display {
        fmt::from_fn(move |formatter| match self.is_empty() {
            true => value.fmt(formatter),
            false => formatter.write_str(&self.pass(value.to_string())),
        })
    }

    /// Returns the value with the secrets in its strings and field names redacted. A number that contains a secret becomes a redacted
    /// string. If a secret spans several JSON values, redacts the whole value.
    #[must_use]
    pub fn redact_value(&self, value: Value) -> Value {
        self.value(Reach::Messages, value, "")
    }

    /// Redacts a message, and cuts it if it is very long. Like the next two functions, it spares the secrets in `visible`.
    pub(crate) fn message(&self, place: Reach, text: &mut String, visible: &str) {
        if text.len() > MAX_MESSAGE {
            text.truncate(text.floor_char_boundary(MAX_MESSAGE));
            text.push(CUT);
        }
        *text = self
            .matcher(place, text.len())
            .except_in(visible)
            .message(text);
    }

    /// Redacts whole secrets in a text, and changes nothing else.
    pub(crate) fn text(&self, place: Reach, text: &str, visible: &str) -> String {
        self.matcher(place, text.len())
            .except_in(visible)
            .text(text)
    }

    /// Redacts errors for the next handler. A server may echo the secrets of a request in its message.
    pub(crate) fn errors(&self, results: &mut [RequestResult]) {
        for fault in results
            .iter_mut()
            .filter_map(|result| result.error.as_mut())
        {
            fault.message = self.text(Reach::Data, &fault.message, "");
        }
    }

    pub(crate) fn value(&self, place: Reach, value: Value, visible: &str) -> Value {
        match self.is_empty() {
            true => value,
            false => self
                .matcher(place, value.to_string().len())
                .except_in(visible)
                .value(value),
        }
    }

    /// Builds the matchers for texts of this length if the secrets are large, so that no async thread has to.
    pub(crate) fn prepare(&self, length: usize) {
        if self.size >= jobs::LARGE {
            self.matcher(Reach::Messages, length);
            self.matcher(Reach::Statuses, length);
            self.matcher(Reach::Names, length);
        }
    }

    /// Returns the matcher for the secrets that reach a place, in a text of this length.
    fn matcher(&self, place: Reach, length: usize) -> &Matcher {
        let ([common, words, presumed, _], [messages, statuses, names, data]) =
            (&self.secrets, &self.matchers);
        // Places with the same secrets share their matchers.
        let [short, long] = match place {
            Reach::Messages if !common.is_empty() || self.has_parts => messages,
            Reach::Messages | Reach::Statuses if !words.is_empty() || self.has_parts => statuses,
            Reach::Messages | Reach::Statuses | Reach::Names if !presumed.is_empty() => names,
            _ => data,
        };
        let (matcher, limit) = if length < SHORT_TEXT {
            (short, SHORT_TEXT)
        } else {
            (long, usize::MAX)
        };
        matcher.get_or_init(|| {
            let (first, first_exact) = (place as usize, Reach::Names as usize);
            let words = self.secrets.iter().take(first_exact).skip(first).flatten();
            let words = words.map(ToString::to_string).collect();
            let secrets = self.secrets.iter().skip(first.max(first_exact)).flatten();
            let start_of = |text| str::split_at(text, str::ceil_char_boundary(text, limit)).0;
            let whole = self.secrets.iter().skip(first).flatten();
            Arc::new(Matcher::new(
                words,
                secrets.map(|secret| start_of(secret)),
                whole.flat_map(|secret| parts::parts_of(secret, place)),
            ))
        })
    }
}

impl fmt::Debug for Redactor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Redactor").finish_non_exhaustive()
    }
}

/// Visits each string and number with the name of its field. The items of an array have no name.
fn for_each_text(key: &str, value: &Value, visit: &mut impl FnMut(&str, &str)) {
    match value {
        Value::String(text) => visit(key, text),
        Value::Number(number) => visit(key, &number.to_string()),
        Value::Array(items) => items.iter().for_each(|item| for_each_text("", item, visit)),
        Value::Object(fields) => fields
            .iter()
            .for_each(|(key, field)| for_each_text(key, field, visit)),
        Value::Null | Value::Bool(_) => {}
    }
}

#[cfg(test)]
mod tests;
