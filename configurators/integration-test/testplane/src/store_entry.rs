//! Represents an entry of the config store or the secret store as an object, so that all functions can evaluate it.

use configurator_sdk::Operation;
use configurator_sdk::configstore::{Basic, Entry, TwoLayers};
use configurator_sdk::secretstore::Secret;
use serde_json::{Value, json};

use crate::field_path::text;
use crate::selector::Selector;

const API_VERSION: &str = "infra.testplane.io/v1alpha1";
const CONFIG: &str = "ConfigEntry";
const SECRET: &str = "SecretEntry";

/// Returns the operation that reads the selector's key. Returns `None` unless the selector names a ConfigEntry or a SecretEntry.
pub(crate) fn read(selector: &Selector) -> Option<Result<Operation, String>> {
    let key = &selector.name;
    match (&*selector.api_version, &*selector.kind) {
        (API_VERSION, CONFIG) => {}
        (API_VERSION, SECRET) => return Some(Ok(Secret::new(key).get().into())),
        _ => return None,
    }
    let read = match Vec::from_iter(key.split('/'))[..] {
        ["basic", _, ..] => Basic::new(key.strip_prefix("basic/")?).get(),
        ["two", second, third] => TwoLayers::new(second, third).get(),
        ["resources", "node", name] => Entry::node(name).get(),
        ["resources", "namespace", name] => Entry::namespace(name).get(),
        ["resources", "pod", namespace, name] => Entry::pod(namespace, name).get(),
        ["resources", "workload", namespace, kind, name] => {
            Entry::workload(namespace, kind, name).get()
        }
        _ => {
            return Some(Err(format!(
                "{key:?} is not a readable key; name a {CONFIG} as in resources/pod/NAMESPACE/NAME or basic/KEY"
            )));
        }
    };
    Some(Ok(read.into()))
}

/// Converts the response of a store. A secret shows only its version. Parses a config store value if it is valid JSON.
pub(crate) fn object(selector: &Selector, entry: &Value) -> Value {
    if selector.kind == SECRET {
        return json!({"apiVersion": API_VERSION, "kind": SECRET, "metadata": {"name": selector.name}, "version": entry["version"]});
    }
    let value =
        serde_json::from_str(text(entry, "/value")).unwrap_or_else(|_| entry["value"].clone());
    let metadata = json!({"name": entry["key"], "uid": entry["uid"]});
    json!({"apiVersion": API_VERSION, "kind": CONFIG, "metadata": metadata, "value": value})
}
