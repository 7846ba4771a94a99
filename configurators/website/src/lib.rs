//! Gives each Website its page and a Service. The page also shows the ConfigMap `notice` of its namespace, if that exists.

use configurator_sdk::kubernetes::CONFIG_MAP;
use configurator_sdk::{Cluster, HandlerError, Output, desired, reconciler};
use serde::Deserialize;
use serde_json::json;

fn reconcile(site: Website, cluster: &Cluster) -> Result<Output, HandlerError> {
    let Metadata { namespace, name } = site.metadata;
    let text = match cluster.get::<Notice>(CONFIG_MAP, (namespace, "notice"))? {
        Some(notice) => format!("{} ({})", site.spec.title, notice.data.text),
        None => site.spec.title,
    };
    let page = json!({
        "apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": format!("{name}-page")},
        "data": {"text": text},
    });
    let service = json!({
        "apiVersion": "v1", "kind": "Service", "metadata": {"name": name},
        "spec": {"selector": {"app": name}, "ports": [{"port": 80}]},
    });
    Ok(desired([("page", page), ("service", service)]))
}

configurator_sdk::module! { handlers: [reconciler!(reconcile)] }

#[derive(Deserialize)]
struct Website {
    metadata: Metadata,
    spec: Spec,
}

#[derive(Deserialize)]
struct Metadata {
    namespace: String,
    name: String,
}

#[derive(Deserialize)]
struct Spec {
    title: String,
}

#[derive(Deserialize)]
struct Notice {
    data: NoticeData,
}

#[derive(Deserialize)]
struct NoticeData {
    text: String,
}
