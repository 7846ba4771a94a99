//! Recognizes objects that a field selector does not select. A watch never reports their changes.
//!
//! The name of a field is its path in the object, with a few exceptions. The functions return false in doubt.

use std::collections::BTreeMap;

use configurator_core::request::ObjectRef;
use serde_json::Value;
use serde_json::value::RawValue;

/// The fields of Jobs and Pods whose values have another path.
const ALIASES: [(&str, &str); 2] = [("jobs", "status.successful"), ("pods", "spec.host")];

/// Returns whether a selector rules out each object with this key.
pub(super) fn excludes_key(selector: &str, key: &ObjectRef) -> bool {
    terms(selector).any(|(name, is_equal, value)| match name {
        "metadata.name" => (key.name == value) != is_equal,
        "metadata.namespace" => (key.namespace == value) != is_equal,
        _ => false,
    })
}

/// Returns whether a selector rules out the object with this JSON text.
pub(super) fn excludes(selector: &str, plural: &str, json: &str) -> bool {
    terms(selector).any(|(name, is_equal, value)| {
        let has_value = match value_at(json, name) {
            Some(Value::String(text)) => text == value,
            Some(Value::Bool(flag)) => flag.to_string() == value,
            Some(Value::Number(number)) => number.to_string() == value,
            // An absent field has the zero value of its type. Names without a dot include further aliases.
            Some(Value::Null)
                if name.contains('.')
                    && !ALIASES.contains(&(plural, name))
                    && !matches!(value, "false" | "0") =>
            {
                value.is_empty()
            }
            _ => return false,
        };
        has_value != is_equal
    })
}

/// Returns the name, the operator and the value of each term. Returns none for a selector with escapes or spaces.
fn terms(selector: &str) -> impl Iterator<Item = (&str, bool, &str)> {
    let plain = if selector.contains(['\\', ' ']) {
        ""
    } else {
        selector
    };
    plain.split(',').filter_map(|term| {
        let (name, value) = term.split_once('=')?;
        Some(match name.strip_suffix('!') {
            Some(name) => (name, false, value),
            None => (name, true, value.strip_prefix('=').unwrap_or(value)),
        })
    })
}

/// Returns null for an absent field, and `None` if a parent is not a map.
fn value_at(mut json: &str, path: &str) -> Option<Value> {
    for name in path.split('.') {
        let fields: BTreeMap<&str, &RawValue> = serde_json::from_str(json).ok()?;
        let Some(field) = fields.get(name).copied() else {
            return Some(Value::Null);
        };
        json = field.get();
    }
    serde_json::from_str(json).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_certain_mismatch_excludes() {
        let pod = r#"{"spec": {"nodeName": "a", "priority": 1}, "source": {}}"#;
        for selector in [
            "spec.nodeName=b",
            "spec.nodeName!=a",
            "spec.nodeName==a,spec.priority=2",
            "status.phase=Running",
            "status.podIP!=",
        ] {
            assert!(excludes(selector, "pods", pod), "{selector}");
        }
        for selector in [
            "",
            "spec.nodeName==a",
            "status.podIP=",
            "spec.hostNetwork=false",
            "spec.host=a",
            "source=x",
            "name=x",
            r"spec.nodeName!=a\,b",
        ] {
            assert!(!excludes(selector, "pods", pod), "{selector}");
        }
    }
}
