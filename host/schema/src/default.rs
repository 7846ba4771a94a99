//! Defaults of custom kinds, and the stored form of built-in kinds.

use base64::engine::{Engine as _, GeneralPurpose, general_purpose};
use serde_json::{Value, json};

use crate::{
    quantity::Quantity,
    schema::{Kind, Node},
};

impl Node {
    /// Sets defaults below `value`. Skips `metadata` at the root.
    pub(crate) fn default_children(&self, value: &mut Value, root: bool) {
        match value {
            Value::Object(map) => {
                for (name, node) in &self.properties {
                    if root && matches!(name.as_ref(), "metadata" | "apiVersion" | "kind") {
                        continue;
                    }
                    let null = map.get(name.as_ref()).is_some_and(Value::is_null);
                    if null && !node.nullable {
                        map.remove(name.as_ref());
                    }
                    if let Some(default) = &node.default
                        && !map.contains_key(name.as_ref())
                    {
                        map.insert(name.to_string(), (**default).clone());
                    }
                }
                if self
                    .additional
                    .as_ref()
                    .is_some_and(|node| !node.nullable && node.default.is_none())
                {
                    map.retain(|_, inner| !inner.is_null());
                }
                for (name, inner) in map.iter_mut() {
                    if root && name == "metadata" {
                        continue;
                    }
                    if let Some(node) = self.field(name) {
                        node.default_if_null(inner);
                        node.default_children(inner, false);
                    }
                }
            }
            Value::Array(items) => {
                if let Some(node) = &self.items {
                    for item in items {
                        node.default_if_null(item);
                        node.default_children(item, false);
                    }
                }
            }
            Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
        }
    }

    /// Replaces a null item or map entry with the default, if a default exists and the schema does not allow null.
    fn default_if_null(&self, value: &mut Value) {
        if value.is_null()
            && !self.nullable
            && let Some(default) = &self.default
        {
            *value = (**default).clone();
        }
    }

    /// Canonicalizes quantities, and removes nulls and the zero values that an API server omits.
    pub(crate) fn canonicalize(&self, value: &mut Value) {
        match value {
            Value::Object(map) => {
                if self.kind == Kind::Any {
                    return;
                }
                map.retain(
                    |name, inner| match (self.property(name), &self.additional) {
                        (Some(_), _) if inner.is_null() => false,
                        (Some(node), _) => {
                            node.canonicalize(inner);
                            !(node.is_omitted(name, inner)
                                || is_zero(inner) && self.omitted_if_zero.contains(&name.as_str()))
                        }
                        (None, Some(node)) => {
                            node.canonicalize_element(inner);
                            !inner.is_null()
                        }
                        (None, None) => !inner.is_null(),
                    },
                );
            }
            Value::Array(items) => {
                if let Some(node) = &self.items {
                    items
                        .iter_mut()
                        .for_each(|item| node.canonicalize_element(item));
                }
            }
            Value::String(text) if self.go_format.as_deref() == Some("byte") => {
                canonicalize_base64(text)
            }
            scalar if self.kind == Kind::Quantity => {
                if let Ok(quantity) = Quantity::from_json(scalar) {
                    *scalar = Value::String(quantity.to_string());
                }
            }
            Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
        }
    }

    /// Canonicalizes an item of a list or a value of a map, where null stands for the zero value of the type.
    fn canonicalize_element(&self, value: &mut Value) {
        if value.is_null() {
            *value = match self.kind {
                Kind::String => json!(""),
                Kind::Integer | Kind::Quantity => json!(0),
                Kind::Object => json!({}),
                _ => Value::Null,
            };
        }
        self.canonicalize(value);
    }

    /// Returns whether an API server omits a field with this value, which is the case for an optional map or list that is empty.
    fn is_omitted(&self, name: &str, value: &Value) -> bool {
        match value {
            Value::Array(items) => {
                items.is_empty() && self.kind == Kind::Array && !KEPT_LISTS.contains(&name)
            }
            Value::Object(map) => {
                map.is_empty()
                    && self.kind == Kind::Object
                    && self.properties.is_empty()
                    && self.additional.is_some()
            }
            Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => false,
        }
    }
}

/// Returns whether a value is false, zero, an empty string or an empty list.
pub(crate) fn is_zero(value: &Value) -> bool {
    match value {
        Value::Bool(flag) => !flag,
        Value::Number(number) => number.as_i64() == Some(0),
        Value::String(text) => text.is_empty(),
        Value::Array(items) => items.is_empty(),
        Value::Null | Value::Object(_) => false,
    }
}

/// Removes line breaks and stray trailing bits, which the decoder of an API server ignores.
fn canonicalize_base64(text: &mut String) {
    const LENIENT: GeneralPurpose = GeneralPurpose::new(
        &base64::alphabet::STANDARD,
        general_purpose::PAD.with_decode_allow_trailing_bits(true),
    );
    if text.contains('\n') {
        text.retain(|c| !matches!(c, '\r' | '\n'));
    }
    let last_group = text.len().saturating_sub(4);
    if let Some(Ok(bytes)) = text.get(last_group..).map(|group| LENIENT.decode(group)) {
        text.truncate(last_group);
        LENIENT.encode_string(bytes, text);
    }
}

/// The lists of built-in kinds that an API server serializes even when they are empty.
const KEPT_LISTS: [&str; 15] = [
    "addresses",
    "admissionReviewVersions",
    "containers",
    "currentMetrics",
    "drivers",
    "endpoints",
    "limits",
    "managedFields",
    "monitors",
    "nodeSelectorTerms",
    "paths",
    "rules",
    "sources",
    "verbs",
    "versions",
];
