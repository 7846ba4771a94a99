//! Publishes the Endpoints and EndpointSlices of a Service.

use std::collections::BTreeMap;

use configurator_sdk::kubernetes::{ENDPOINT_SLICE, ENDPOINTS, POD, Resource, SERVICE};
use configurator_sdk::{HandlerError, Input, Output};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::api::{IntOrString, Labels, Object, Pod, hash};
use crate::reconcile::{Reconcile, items, list, list_where, read};

/// The maximum number of endpoints in one EndpointSlice.
const SLICE_SIZE: usize = 100;

type Service = Object<Spec>;
/// The Pods, grouped by the ports on which they serve.
type Groups<'a> = BTreeMap<Vec<Port>, Vec<&'a Pod>>;

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Spec {
    #[serde(rename = "type")]
    kind: String,
    selector: Labels,
    ports: Vec<ServicePort>,
    publish_not_ready_addresses: bool,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct ServicePort {
    name: String,
    protocol: String,
    app_protocol: Option<String>,
    target_port: IntOrString,
}

#[derive(PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "camelCase")]
struct Port {
    name: String,
    protocol: String,
    app_protocol: Option<String>,
    port: i64,
}

pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    let service: Service = input.object()?;
    let Service { metadata, spec, .. } = &service;
    if spec.selector.is_empty() || spec.kind == "ExternalName" || metadata.is_deleting() {
        return Ok(Output::new());
    }
    let slice_labels = Labels::from([
        ("kubernetes.io/service-name".into(), metadata.name.clone()),
        (
            "endpointslice.kubernetes.io/managed-by".into(),
            "endpointslice-controller.k8s.io".into(),
        ),
    ]);
    let reads = [
        list(POD, &metadata.namespace, &spec.selector.clone().into()),
        list(
            ENDPOINT_SLICE,
            &metadata.namespace,
            &slice_labels.clone().into(),
        ),
        list_where(
            ENDPOINTS,
            &metadata.namespace,
            "metadata.name",
            &metadata.name,
        ),
    ];
    if let Some(reads) = read(input, reads) {
        return Ok(reads);
    }
    let mut reconcile = Reconcile::new(input, SERVICE, metadata)?;
    let pods: Vec<Pod> = items(input, POD)?;
    let mut groups = Groups::new();
    for pod in pods
        .iter()
        .filter(|pod| pod.is_active() && !pod.status.pod_ip.is_empty())
    {
        let ports = spec.ports.iter().filter_map(|port| resolve(port, pod));
        groups.entry(ports.collect()).or_default().push(pod);
    }
    let owners = [reconcile.reference()];
    let endpoints = json!({"metadata": {"labels": metadata.labels, "ownerReferences": owners}, "subsets": subsets(&service, &groups)});
    publish(
        &mut reconcile,
        ENDPOINTS,
        items(input, ENDPOINTS)?,
        [(metadata.name.clone(), endpoints)].into(),
    )?;

    let labels: Labels = metadata
        .labels
        .clone()
        .into_iter()
        .chain(slice_labels)
        .collect();
    let chunks = groups
        .iter()
        .flat_map(|(ports, pods)| pods.chunks(SLICE_SIZE).map(|pods| (ports.as_slice(), pods)));
    // A Service without endpoints has one empty slice.
    let chunks = chunks.chain(groups.is_empty().then(Default::default));
    let slices = chunks.enumerate().map(|(index, (ports, pods))| {
        let name = format!("{}-{}", metadata.name, hash(&format!("{} {index}", metadata.uid), 5));
        let endpoints: Vec<Value> = pods.iter().map(|pod| endpoint(&service, pod)).collect();
        let metadata = json!({"labels": labels, "ownerReferences": owners});
        (name, json!({"metadata": metadata, "addressType": "IPv4", "ports": ports, "endpoints": endpoints}))
    });
    publish(
        &mut reconcile,
        ENDPOINT_SLICE,
        items(input, ENDPOINT_SLICE)?,
        slices.collect(),
    )?;
    Ok(reconcile.finish())
}

/// Applies the desired objects that differ from the existing ones, and deletes existing objects that `desired` omits.
fn publish(
    reconcile: &mut Reconcile,
    resource: Resource,
    existing: Vec<Value>,
    mut desired: BTreeMap<String, Value>,
) -> Result<(), HandlerError> {
    let content = |object: &Value| {
        let paths = [
            "/metadata/labels",
            "/metadata/ownerReferences",
            "/subsets",
            "/ports",
            "/endpoints",
        ];
        paths.map(|path| object.pointer(path).cloned().and_then(without_empty))
    };
    for object in &existing {
        let Object { metadata, .. }: Object = Object::deserialize(object)?;
        match desired.get(&metadata.name) {
            None => reconcile.delete(resource, &metadata),
            Some(other) if content(other) == content(object) => {
                drop(desired.remove(&metadata.name))
            }
            Some(_) => {}
        }
    }
    for (name, object) in desired {
        let object = without_empty(object).unwrap_or_default();
        reconcile.send(
            "apply",
            resource
                .apply((&reconcile.object.namespace, name), object)
                .force(),
        );
    }
    Ok(())
}

/// Removes nulls, empty collections and empty port names, which the API may or may not store.
fn without_empty(value: Value) -> Option<Value> {
    match value {
        Value::Null => None,
        Value::Array(items) => {
            (!items.is_empty()).then(|| items.into_iter().filter_map(without_empty).collect())
        }
        Value::Object(fields) => (!fields.is_empty()).then(|| {
            let fields = fields
                .into_iter()
                .filter(|(key, value)| key != "name" || value != "");
            fields
                .filter_map(|(key, value)| Some((key, without_empty(value)?)))
                .collect()
        }),
        other => Some(other),
    }
}

/// Resolves a port of the Service to the Pod's target port. Returns `None` if the Pod has no port of that name.
fn resolve(port: &ServicePort, pod: &Pod) -> Option<Port> {
    let number = match &port.target_port {
        IntOrString::Int(number) => *number,
        IntOrString::String(name) => {
            let mut ports = pod
                .spec
                .containers
                .iter()
                .flat_map(|container| &container.ports);
            ports
                .find(|found| found.name == *name && found.protocol == port.protocol)?
                .container_port
        }
    };
    Some(Port {
        name: port.name.clone(),
        protocol: port.protocol.clone(),
        app_protocol: port.app_protocol.clone(),
        port: number,
    })
}

fn subsets(service: &Service, groups: &Groups) -> Vec<Value> {
    let served = groups
        .iter()
        .filter(|(ports, _)| !ports.is_empty() || service.spec.ports.is_empty());
    let subsets = served.map(|(ports, pods)| {
        let addresses = |ready: bool| -> Vec<Value> {
            let pods = pods.iter().filter(|pod| is_published(service, pod) == ready);
            pods.map(|pod| json!({"ip": pod.status.pod_ip, "hostname": hostname(service, pod), "nodeName": node(pod), "targetRef": target(pod)})).collect()
        };
        json!({"ports": ports, "addresses": addresses(true), "notReadyAddresses": addresses(false)})
    });
    subsets.collect()
}

fn endpoint(service: &Service, pod: &Pod) -> Value {
    json!({
        "addresses": [pod.status.pod_ip],
        "conditions": {"ready": is_published(service, pod), "serving": pod.is_ready(), "terminating": false},
        "hostname": hostname(service, pod),
        "nodeName": node(pod),
        "targetRef": target(pod),
    })
}

fn is_published(service: &Service, pod: &Pod) -> bool {
    service.spec.publish_not_ready_addresses || pod.is_ready()
}

fn hostname<'a>(service: &Service, pod: &'a Pod) -> Option<&'a String> {
    Some(&pod.spec.hostname)
        .filter(|name| !name.is_empty() && pod.spec.subdomain == service.metadata.name)
}

fn node(pod: &Pod) -> Option<&String> {
    Some(&pod.spec.node_name).filter(|name| !name.is_empty())
}

fn target(Pod { metadata, .. }: &Pod) -> Value {
    json!({"kind": "Pod", "namespace": metadata.namespace, "name": metadata.name, "uid": metadata.uid})
}
