//! Lists the places at which two documents differ.

use std::collections::BTreeSet;
use std::fmt;

use serde_json::Value;

/// The number of characters of a value that a message shows.
const MAX_SHOWN: usize = 100;

/// A value that differs. `None` means that it is absent.
pub(crate) struct Change {
    pub(crate) path: String,
    pub(crate) old: Option<Value>,
    pub(crate) new: Option<Value>,
}

/// Returns the innermost differences, in the order of the documents.
pub(crate) fn changes(old: &Value, new: &Value) -> Vec<Change> {
    let mut found = Vec::new();
    collect(String::new(), Some(old), Some(new), &mut found);
    found
}

fn collect(path: String, old: Option<&Value>, new: Option<&Value>, found: &mut Vec<Change>) {
    match (old, new) {
        _ if old == new => {}
        (Some(Value::Object(old)), Some(Value::Object(new)))
            if old.len() != 1 || new.len() != 1 || old.keys().eq(new.keys()) =>
        {
            for name in BTreeSet::from_iter(old.keys().chain(new.keys())) {
                collect(
                    format!("{path}.{name}"),
                    old.get(name),
                    new.get(name),
                    found,
                );
            }
        }
        (Some(Value::Array(old)), Some(Value::Array(new))) => {
            for index in 0..old.len().max(new.len()) {
                collect(
                    format!("{path}[{index}]"),
                    old.get(index),
                    new.get(index),
                    found,
                );
            }
        }
        _ => found.push(Change {
            path,
            old: old.cloned(),
            new: new.cloned(),
        }),
    }
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [old, new] = [&self.old, &self.new].map(|value| {
            let mut text = value
                .as_ref()
                .map_or_else(|| "absent".to_owned(), Value::to_string);
            if let Some((end, _)) = text.char_indices().nth(MAX_SHOWN) {
                text.replace_range(end.., "…");
            }
            text
        });
        write!(
            f,
            "{} is {new}, not {old}",
            self.path.trim_start_matches('.')
        )
    }
}
