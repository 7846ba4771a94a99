//! Starts a player for the kind that a KWOK Stage names.
//!
//! A player is a ClusterConfigurator with the module `stages`. All Stages that name the kind own the player, so the garbage collector
//! deletes it with the last of them.

use configurator_sdk::kubernetes::{CUSTOM_RESOURCE_DEFINITION, Resource};
use configurator_sdk::{HandlerError, Input, Output, Request};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::api::{Object, hash};
use crate::reconcile::{items, list_all, read};

const STAGE: Resource = Resource::new("kwok.x-k8s.io", "v1alpha1", "stages", "Stage");
const CONFIGURATOR: Resource = Resource::new(
    "configurator.dev",
    "v1alpha1",
    "clusterconfigurators",
    "ClusterConfigurator",
);

#[derive(Default, PartialEq, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Spec {
    resource_ref: Reference,
}

#[derive(Default, PartialEq, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Reference {
    /// The API version, despite the name of the field.
    api_group: String,
    kind: String,
}

#[derive(Default, Deserialize)]
struct Definition {
    group: String,
    names: Names,
}

#[derive(Default, Deserialize)]
struct Names {
    kind: String,
    plural: String,
}

pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    if let Some(reads) = read(
        input,
        [
            list_all(STAGE, ""),
            list_all(CUSTOM_RESOURCE_DEFINITION, ""),
        ],
    ) {
        return Ok(reads);
    }
    let Object::<Spec> { spec, .. } = input.object()?;
    let stages: Vec<Object<Spec>> = items(input, STAGE)?;
    let owners: Vec<Value> = stages
        .iter()
        .filter(|stage| stage.spec == spec)
        .map(|stage| json!({"apiVersion": STAGE.api_version(), "kind": STAGE.kind, "name": stage.metadata.name, "uid": stage.metadata.uid}))
        .collect();
    if owners.is_empty() {
        return Ok(Output::new());
    }
    let definitions = items::<Object<Definition>>(input, CUSTOM_RESOURCE_DEFINITION)?
        .into_iter()
        .map(|definition| definition.spec);
    let plurals: Value = definitions
        .map(|Definition { group, names }| (format!("{}.{group}", names.kind), names.plural))
        .collect();
    let Reference { api_group, kind } = &spec.resource_ref;
    let player = json!({
        "metadata": {"ownerReferences": owners},
        "spec": {
            "watch": {
                "apiVersion": api_group,
                "kind": kind,
                "related": [
                    {"apiVersion": api_group, "kind": kind, "relation": "SameName"},
                    {"apiVersion": STAGE.api_version(), "kind": STAGE.kind, "relation": "Any"},
                ],
            },
            "module": {"file": "stages.wasm"},
            "chain": {"phases": [{"name": "reconcile", "pipeline": [{"name": "play"}]}]},
            "parameters": {"plurals": plurals},
            "limits": {"deadline": "5s"},
            // A Stage may write objects of any kind.
            "capabilities": {"kubernetes": [
                {"apiGroups": ["*"], "resources": ["*"], "namespaces": ["*"], "verbs": ["get", "list", "watch", "apply", "patch", "delete"]},
                {"apiGroups": ["*"], "resources": ["*"], "subresources": ["*"], "namespaces": ["*"], "verbs": ["get", "apply", "patch"]},
            ]},
        },
    });
    let name = format!(
        "{:.20}-{}.workloads.configurator.dev",
        kind.to_lowercase(),
        hash(&format!("{api_group} {kind}"), 8)
    );
    Ok(Output::new().request(Request::new(
        "player",
        CONFIGURATOR.apply(name, player).force(),
    )))
}
