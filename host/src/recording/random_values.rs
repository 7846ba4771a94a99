//! Finds the values that a handler derived from secure random numbers, and remembers them for later recordings of the same object.

use std::collections::{BTreeSet, VecDeque};

use configurator_core::document::Document;
use serde_json::Value;

use crate::telemetry::redaction::MIN_LENGTH;
use crate::telemetry::redaction::parse_embedded_json;

/// The memory for remembered values, in bytes.
const MAX_SIZE: usize = 1 << 20;
/// The maximum number of an object's earlier calls whose values a recording replaces.
const MAX_CALLS: usize = 64;

/// Returns the strings, words and numbers that occur only in the live result. `seeded` is the result of the same call without a key.
pub(super) fn find(live: &Value, seeded: &Value) -> Vec<String> {
    let [live, seeded] = [live, seeded].map(|result| {
        let mut texts = BTreeSet::new();
        collect(result, &mut texts);
        texts
    });
    let found = live.difference(&seeded);
    found
        .filter(|text| text.len() >= MIN_LENGTH)
        .cloned()
        .collect()
}

fn collect(value: &Value, texts: &mut BTreeSet<String>) {
    match value {
        Value::String(text) => match parse_embedded_json(text) {
            Some(inner) => collect(&inner, texts),
            None => {
                // A server may return a token without the URL or header around it.
                let words = text.split(|c: char| !c.is_alphanumeric() && !matches!(c, '-' | '_'));
                texts.extend(words.map(str::to_owned));
                texts.insert(text.clone());
            }
        },
        Value::Number(number) => {
            texts.insert(number.to_string());
        }
        Value::Array(items) => items.iter().for_each(|item| collect(item, texts)),
        Value::Object(fields) => fields.values().for_each(|field| collect(field, texts)),
        Value::Null | Value::Bool(_) => {}
    }
}

/// The random values of recent calls. They may return in a later input, for example in a status or in the data of a machine.
#[derive(Default)]
pub(super) struct RecentValues {
    /// The uid of an object and the values of one of its calls, oldest first.
    calls: VecDeque<(String, Document)>,
    size: usize,
}

impl std::fmt::Debug for RecentValues {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("RecentValues(…)")
    }
}

impl RecentValues {
    /// Remembers the values of a call for these objects. Evicts the oldest values to make room.
    pub(super) fn add(&mut self, uids: &[String], values: &Document) {
        for uid in uids {
            let call = (uid.clone(), values.clone());
            if !self.calls.contains(&call) {
                self.size += uid.len() + values.size();
                self.calls.push_back(call);
            }
        }
        while self.size > MAX_SIZE
            && let Some((uid, values)) = self.calls.pop_front()
        {
            self.size -= uid.len() + values.size();
        }
    }

    /// Returns the values of the latest calls for an object.
    pub(super) fn of(&self, uid: &str) -> Vec<Document> {
        let calls = self.calls.iter().rev().filter(|(other, _)| other == uid);
        calls
            .take(MAX_CALLS)
            .map(|(_, values)| values.clone())
            .collect()
    }
}
