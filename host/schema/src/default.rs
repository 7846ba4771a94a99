//! Defaults of custom kinds, and the stored form of built-in kinds.

use serde_json::Value;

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
                    if null && !node.accepts_null() {
                        map.remove(name.as_ref());
                    }
                    if let Some(default) = &node.default
                        && !map.contains_key(name.as_ref())
                    {
                        map.insert(name.to_string(), (**default).clone());
                    }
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
            && !self.accepts_null()
            && let Some(default) = &self.default
        {
            *value = (**default).clone();
        }
    }

    fn accepts_null(&self) -> bool {
        self.nullable || self.kind == Kind::Any
    }

    /// Canonicalizes quantities, and removes nulls and the empty maps and lists that an API server omits.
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
                            !node.is_omitted(name, inner)
                        }
                        // In a map of strings, null stands for the empty string.
                        (None, Some(node)) if inner.is_null() && node.kind == Kind::String => {
                            *inner = Value::String(String::new());
                            true
                        }
                        (None, Some(node)) => {
                            node.canonicalize(inner);
                            !inner.is_null()
                        }
                        (None, None) => !inner.is_null(),
                    },
                );
            }
            Value::Array(items) => {
                if let Some(node) = &self.items {
                    items.iter_mut().for_each(|item| node.canonicalize(item));
                }
            }
            scalar if self.kind == Kind::Quantity => {
                if let Ok(quantity) = Quantity::from_json(scalar) {
                    *scalar = Value::String(quantity.to_string());
                }
            }
            Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
        }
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
