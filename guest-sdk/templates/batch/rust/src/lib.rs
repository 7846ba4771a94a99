//! Labels Pods with the zone of their Node, in batches.

use std::collections::{BTreeMap, BTreeSet};

use configurator_sdk::kubernetes::{NODE, POD};
use configurator_sdk::{Accepts, Handler, HandlerError, Input, ObjectRef, Output, Request};
use serde::Deserialize;
use serde_json::{Value, json};

#[derive(Deserialize)]
struct Pod {
    metadata: Metadata,
    spec: Spec,
}

#[derive(Deserialize)]
struct Metadata {
    namespace: String,
    name: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Spec {
    node_name: String,
}

fn read_nodes(input: &Input) -> Result<Output, HandlerError> {
    let mut names = BTreeSet::new();
    for pod in input.objects() {
        names.insert(pod.parse::<Pod>()?.spec.node_name);
    }
    let read = |name: String| Request::new(&name, NODE.get(name.as_str())).group_by("nodes");
    Ok(Output::new().with_requests(names.into_iter().map(read)))
}

fn label_pods(input: &Input) -> Result<Output, HandlerError> {
    let mut zones = BTreeMap::new();
    for result in input.group("nodes")? {
        if result.found()?.is_none() {
            continue;
        }
        let node: Value = result.object()?;
        if let Some(zone) = node["metadata"]["labels"].get("topology.kubernetes.io/zone") {
            zones.insert(&result.request_name, zone.clone());
        }
    }
    let mut output = Output::new();
    for pod in input.objects() {
        let Pod { metadata, spec } = pod.parse()?;
        if let Some(zone) = zones.get(&spec.node_name) {
            let Metadata { namespace, name } = &metadata;
            let patch = json!({"metadata": {"labels": {"example.org/zone": zone}}});
            let request = Request::new(
                format!("{namespace}/{name}"),
                POD.patch((namespace, name), patch),
            );
            // With `of`, a failure affects only this Pod.
            output.push(request.of(ObjectRef::new(namespace, name)));
        }
    }
    Ok(output)
}

configurator_sdk::module! {
    handlers: [
        Handler::new("read-nodes", read_nodes).accepts(Accepts::Batch).description("Reads each Node once."),
        Handler::new("label-pods", label_pods).accepts(Accepts::Batch).description("Labels each Pod."),
    ],
}
