//! Gives every Namespace a ConfigMap that greets its owner.

use configurator_sdk::kubernetes::CONFIG_MAP;
use configurator_sdk::{Cluster, HandlerError, Output, desired, reconciler};
use serde_json::{Value, json};

/// Returns the objects that should exist for a Namespace.
pub fn reconcile(namespace: Value, cluster: &Cluster) -> Result<Output, HandlerError> {
    let name = namespace["metadata"]["name"].as_str().unwrap_or_default();
    let team: Value = cluster.get(CONFIG_MAP, (name, "team"))?.unwrap_or_default();
    let owner = team["data"]["owner"].as_str().unwrap_or(name);
    let hello = json!({
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": "hello"},
        "data": {"greeting": format!("hello, {owner}")},
    });
    Ok(desired([("hello", hello)]))
}

configurator_sdk::module! { handlers: [reconciler!(reconcile)] }
