//! Plans the StatefulSet, its Services and its ConfigMaps.

use std::collections::BTreeMap;

use configurator_sdk::kubernetes::{CONFIG_MAP, SERVICE, STATEFUL_SET};
use configurator_sdk::{DesiredEntry, DesiredSet, HandlerError, Input, Output};
use serde_json::{Value, json};
use twox_hash::XxHash3_128;

use crate::component::{Component, NAME_LABEL};
use crate::definition::{DEFINITION, Definition, PodSpec};

/// The annotation of the Pod template with a hash of the Pod spec, configs, version and volume claims. This name is also the key of a
/// pass-through argument.
pub const HASH: &str = "clusters.configurator.dev/template-hash";
const RESTORE_TARGET: &str = "clusters.configurator.dev/restore-target";

/// Plans the workload. The host creates the StatefulSet after all other members, and deletes it before them.
pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    let (component, mut definition): (Component, Definition) =
        (input.object()?, input.arg(DEFINITION)?);
    let Component { metadata, spec, .. } = &component;
    let mut entries = services(&component, &definition.runtime);
    entries.push(environment(&component));
    if !definition.configs.is_empty() {
        entries.push(component.entry(
            &CONFIG_MAP,
            &component.child("config"),
            "data",
            &json!(definition.configs),
        ));
    }
    complete_pod(&component, &mut definition);
    let inputs = json!([
        definition.runtime,
        definition.configs,
        spec.service_version,
        spec.volume_claim_templates
    ]);
    let hash = format!(
        "{:032x}",
        XxHash3_128::oneshot(inputs.to_string().as_bytes())
    );
    let mut workload = component.entry(&STATEFUL_SET, &metadata.name, "spec", &json!({
        "replicas": if spec.stop { 0 } else { spec.replicas },
        "serviceName": component.child("headless"),
        // Replicas that need a quorum become ready only together.
        "podManagementPolicy": "Parallel",
        "selector": {"matchLabels": {NAME_LABEL: metadata.name}},
        "template": {"metadata": {"labels": component.labels(), "annotations": {HASH: hash}}, "spec": definition.runtime},
        "volumeClaimTemplates": spec.volume_claim_templates,
        "persistentVolumeClaimRetentionPolicy": {"whenDeleted": "Delete", "whenScaled": "Retain"},
    }));
    let accounts = input
        .plan
        .iter()
        .flat_map(|plan| &plan.desired)
        .flat_map(|set| &set.entries);
    workload.depends_on = accounts
        .chain(&entries)
        .map(|entry| entry.name.clone())
        .collect();
    Output::new()
        .desired(DesiredSet::new().with_entries(entries).entry(workload))
        .pass(HASH, &hash)
}

/// Returns a headless Service for the replicas, and one for clients if a container has ports.
fn services(component: &Component, pod: &PodSpec) -> Vec<DesiredEntry> {
    let name = &component.metadata.name;
    let selector = json!({NAME_LABEL: name});
    let ports = pod.containers.iter().flat_map(|container| &container.ports).enumerate().map(|(index, port)| {
        let field = |name: &str, default: String| port.get(name).cloned().unwrap_or(default.into());
        json!({"name": field("name", format!("port-{index}")), "port": port.get("containerPort"), "protocol": field("protocol", "TCP".to_owned())})
    });
    let ports: Vec<Value> = ports.collect();
    let headless =
        json!({"clusterIP": "None", "publishNotReadyAddresses": true, "selector": selector});
    let mut services =
        vec![component.entry(&SERVICE, &component.child("headless"), "spec", &headless)];
    if !ports.is_empty() {
        services.push(component.entry(
            &SERVICE,
            name,
            "spec",
            &json!({"ports": ports, "selector": selector}),
        ));
    }
    services
}

/// Returns the ConfigMap of environment variables. The Pod template omits the variables, so that Pods do not restart after scaling or at
/// the end of a restore.
fn environment(component: &Component) -> DesiredEntry {
    let mut data = BTreeMap::from([
        ("COMPONENT_NAME", component.metadata.name.clone()),
        ("COMPONENT_REPLICAS", component.spec.replicas.to_string()),
        ("SERVICE_VERSION", component.spec.service_version.clone()),
    ]);
    data.extend(
        component
            .metadata
            .annotations
            .get(RESTORE_TARGET)
            // `configurator undo` can add the annotation again. A second restore would overwrite live data.
            .filter(|_| !component.status.has_run)
            .map(|target| ("RESTORE_TARGET", target.clone())),
    );
    component.entry(&CONFIG_MAP, &component.child("env"), "data", &json!(data))
}

/// Adds the resources, variables, passwords and files to the Pod of the definition.
fn complete_pod(component: &Component, definition: &mut Definition) {
    let pod = &mut definition.runtime;
    if let Some((first, resources)) = pod
        .containers
        .first_mut()
        .zip(component.spec.resources.clone())
    {
        first.resources = Some(resources);
    }
    let has_configs = !definition.configs.is_empty();
    pod.volumes.extend(
        has_configs
            .then(|| json!({"name": "config", "configMap": {"name": component.child("config")}})),
    );
    for container in pod.all_containers() {
        container
            .env_from
            .push(json!({"configMapRef": {"name": component.child("env")}}));
        container
            .volume_mounts
            .extend(has_configs.then(|| json!({"name": "config", "mountPath": "/etc/config"})));
        container.env.extend(definition.system_accounts.iter().map(|account| {
            let name = format!("{}_PASSWORD", account.to_uppercase().replace('-', "_"));
            json!({"name": name, "valueFrom": {"secretKeyRef": {"name": component.secret_of(account), "key": "password"}}})
        }));
    }
}
