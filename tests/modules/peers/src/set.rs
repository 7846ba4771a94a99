//! Gives an App a ConfigMap with its rendered template, a headless Service and a ServiceAccount.

use configurator_sdk::kubernetes::CONFIG_MAP;
use configurator_sdk::{Cluster, HandlerError, Output, desired};
use serde::Deserialize;
use serde_json::json;

use crate::{ConfigMap, Metadata};

#[derive(Deserialize)]
pub struct App {
    metadata: Metadata,
    spec: Spec,
}

#[derive(Deserialize)]
struct Spec {
    template: String,
    value: String,
}

pub fn reconcile(App { metadata, spec }: App, cluster: &Cluster) -> Result<Output, HandlerError> {
    let template: ConfigMap = cluster
        .get(CONFIG_MAP, (&metadata.namespace, &spec.template))?
        .ok_or_else(|| {
            HandlerError::retry(format!("the template {} does not exist", spec.template))
        })?;
    let text = template.get("text").replace("{value}", &spec.value);
    let metadata = json!({"name": metadata.name});
    let service = json!({"clusterIP": "None", "ports": [{"name": "http", "port": 80}]});
    Ok(desired([
        (
            "config",
            json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"text": text}}),
        ),
        (
            "service",
            json!({"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": service}),
        ),
        (
            "account",
            json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata}),
        ),
    ]))
}
