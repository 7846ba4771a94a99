//! Reads the fields of a test. The converter refuses a field that it does not know, because the field may change what the test means.

use anyhow::{Context as _, bail, ensure};
use jiff::SignedDuration;
use serde_json::Value;

/// Fails if `holder` sets a field that is missing from `known`, a list of names with spaces between them. `what` names the holder.
pub fn check(holder: &Value, what: &str, known: &str) -> anyhow::Result<()> {
    ensure!(
        holder.is_object() || holder.is_null(),
        "{what} must be a map"
    );
    match others(holder, known).next() {
        Some((field, _)) => bail!("the field {field} of {what} is unsupported"),
        None => Ok(()),
    }
}

/// Returns the fields that are missing from `known`. Null, false and an empty list count as absent.
pub fn others<'v>(holder: &'v Value, known: &str) -> impl Iterator<Item = (&'v String, &'v Value)> {
    let fields = holder.as_object().into_iter().flatten();
    fields.filter(move |(name, value)| {
        let is_absent =
            value.is_null() || **value == false || value.as_array().is_some_and(Vec::is_empty);
        !is_absent && !known.split(' ').any(|one| one == name.as_str())
    })
}

/// Returns the value at a JSON pointer, unless it is null.
pub fn given<'v>(holder: &'v Value, pointer: &str) -> Option<&'v Value> {
    holder.pointer(pointer).filter(|value| !value.is_null())
}

/// Returns the items of an optional list.
pub fn list<'v>(holder: &'v Value, field: &str) -> anyhow::Result<&'v [Value]> {
    match holder.get(field) {
        None | Some(Value::Null) => Ok(&[]),
        Some(Value::Array(items)) => Ok(items),
        Some(_) => bail!("{field} must be a list"),
    }
}

/// Returns an optional boolean.
pub fn flag(holder: &Value, field: &str) -> anyhow::Result<Option<bool>> {
    match holder.get(field) {
        None | Some(Value::Null) => Ok(None),
        Some(Value::Bool(flag)) => Ok(Some(*flag)),
        Some(_) => bail!("{field} must be true or false"),
    }
}

/// Parses an optional duration such as `1m30s`, and rounds it up to whole seconds.
pub fn seconds(holder: &Value, pointer: &str) -> anyhow::Result<Option<u32>> {
    let parse = |value: &Value| {
        let parsed = value
            .as_str()
            .and_then(|text| text.parse::<SignedDuration>().ok());
        let parsed = parsed.filter(|parsed| !parsed.is_negative());
        let parsed =
            parsed.with_context(|| format!("invalid duration {value}; write it as in 1m30s"))?;
        Ok(parsed.as_secs_f64().ceil() as u32)
    };
    given(holder, pointer).map(parse).transpose()
}
