//! Rewrites the object of an entry into the form in which server-side apply does what its author means.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Map, Value, json};

use crate::field::text;

/// The metadata that only a server sets. Exported manifests contain it.
const SERVER_METADATA: [&str; 6] = [
    "creationTimestamp",
    "generation",
    "managedFields",
    "resourceVersion",
    "selfLink",
    "uid",
];

/// Normalizes an object, and returns whether it has changed.
pub(super) fn normalize(object: &mut Value) -> bool {
    let mut has_changed = false;
    for name in SERVER_METADATA {
        has_changed |= remove(object, "/metadata", name);
    }
    has_changed
        | match (text(object, "/apiVersion"), text(object, "/kind")) {
            ("v1", "Secret") => fold_string_data(object).is_some(),
            // The control plane fills in the rules of an aggregated role.
            ("rbac.authorization.k8s.io/v1", "ClusterRole") => {
                object.get("aggregationRule").is_some_and(Value::is_object)
                    && remove(object, "", "rules")
            }
            ("apiextensions.k8s.io/v1", "CustomResourceDefinition") => {
                remove_blank_ca(object, "/spec/conversion/webhook/clientConfig")
            }
            ("apiregistration.k8s.io/v1", "APIService") => remove_blank_ca(object, "/spec"),
            ("admissionregistration.k8s.io/v1", _) => {
                let webhooks = object.get_mut("webhooks").and_then(Value::as_array_mut);
                let webhooks = webhooks.into_iter().flatten();
                webhooks.fold(false, |any, webhook| {
                    remove_blank_ca(webhook, "/clientConfig") | any
                })
            }
            _ => false,
        }
}

/// Removes a field of the map at a JSON pointer, and returns whether it existed.
pub(super) fn remove(object: &mut Value, parent: &str, name: &str) -> bool {
    let fields = object.pointer_mut(parent).and_then(Value::as_object_mut);
    fields.is_some_and(|fields| fields.remove(name).is_some())
}

/// Removes the placeholder for a certificate that another controller injects. `Cg==` encodes a line break.
fn remove_blank_ca(object: &mut Value, parent: &str) -> bool {
    let bundle = object
        .pointer(parent)
        .and_then(|parent| parent.get("caBundle")?.as_str());
    matches!(bundle, Some("" | "Cg==")) && remove(object, parent, "caBundle")
}

/// Moves `stringData` into `data`, because a server never removes a key that was applied as `stringData`. Leaves a malformed Secret for the
/// server to refuse.
fn fold_string_data(secret: &mut Value) -> Option<()> {
    let fields = secret.as_object_mut()?;
    let texts = fields.get("stringData")?.as_object()?.iter();
    let encoded = texts.map(|(key, text)| {
        let encoded = match text {
            Value::Null => Value::Null,
            text => STANDARD.encode(text.as_str()?).into(),
        };
        Some((key.clone(), encoded))
    });
    let encoded: Map<String, Value> = encoded.collect::<Option<_>>()?;
    let data = fields.entry("data").or_insert(Value::Null);
    if data.is_null() {
        *data = json!({});
    }
    data.as_object_mut()?.extend(encoded);
    fields.remove("stringData").map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn string_data_overrides_data() {
        let mut secret = json!({"apiVersion": "v1", "kind": "Secret", "data": {"a": "eA==", "b": "eA=="}, "stringData": {"a": "y"}});
        assert!(normalize(&mut secret));
        assert_eq!(
            secret,
            json!({"apiVersion": "v1", "kind": "Secret", "data": {"a": "eQ==", "b": "eA=="}})
        );
        assert!(!normalize(&mut secret));
    }

    #[test]
    fn only_placeholders_of_certificates_are_removed() {
        let webhooks =
            ["", "Cg==", "eA=="].map(|bundle| json!({"clientConfig": {"caBundle": bundle}}));
        let mut object =
            json!({"apiVersion": "admissionregistration.k8s.io/v1", "webhooks": webhooks});
        assert!(normalize(&mut object));
        assert_eq!(
            object["webhooks"],
            json!([{"clientConfig": {}}, {"clientConfig": {}}, webhooks[2]])
        );
    }
}
