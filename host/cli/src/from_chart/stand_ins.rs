//! The objects and steps that replace a real cluster in `simulate` and `dev`.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde_json::{Value, json};

use super::SAMPLE_NAMESPACE;
use super::inspection::Report;
use super::rules::{Access, Need};

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Prerequisites {
    namespaces: Vec<String>,
    storage_classes: Vec<String>,
    nodes: Vec<BTreeMap<String, String>>,
    api_services: Vec<String>,
    hook_pods: bool,
}

/// Returns the objects that the sample needs, and that the chart does not create.
pub(super) fn objects(report: &Report) -> Vec<Value> {
    let wanted = &report.prerequisites;
    let namespaces = [SAMPLE_NAMESPACE]
        .into_iter()
        .chain(wanted.namespaces.iter().map(String::as_str));
    let mut objects =
        Vec::from_iter(namespaces.map(
            |name| json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}),
        ));
    objects.extend(definitions(&report.needs));
    for name in &wanted.storage_classes {
        objects.push(json!({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": name}, "provisioner": "example.org/stand-in"}));
    }
    for (number, labels) in wanted.nodes.iter().enumerate() {
        objects.push(json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": format!("stand-in-{number}"), "labels": labels}}));
    }
    if wanted.hook_pods {
        objects.push(json!({
            "apiVersion": "kwok.x-k8s.io/v1alpha1",
            "kind": "Stage",
            "metadata": {"name": "hooks-succeed"},
            "spec": {
                "resourceRef": {"apiGroup": "v1", "kind": "Pod"},
                "selector": {"matchExpressions": [
                    {"key": ".metadata.annotations[\"helm.sh/hook\"]", "operator": "Exists"},
                    {"key": ".status.phase", "operator": "In", "values": ["Running"]},
                ]},
                "next": {"statusTemplate": "phase: Succeeded"},
            },
        }));
    }
    objects
}

/// Returns a CRD without a schema for each foreign kind among the members.
fn definitions(needs: &[Need]) -> impl Iterator<Item = Value> {
    let mut kinds = BTreeMap::new();
    for need in needs.iter().filter(|need| {
        need.is_foreign() && need.access == Access::Member && need.group.contains('.')
    }) {
        let name = format!("{}.{}", need.plural(), need.group);
        kinds
            .entry(name)
            .or_insert((need, BTreeSet::new()))
            .1
            .insert(&need.version);
    }
    kinds.into_iter().map(|(name, (need, versions))| {
        let schema = json!({"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}});
        let versions = versions.iter().map(|name| json!({"name": name, "served": true, "storage": **name == need.version, "schema": schema}));
        json!({
            "apiVersion": "apiextensions.k8s.io/v1",
            "kind": "CustomResourceDefinition",
            // The groups below k8s.io require this annotation.
            "metadata": {"name": name, "annotations": {"api-approved.kubernetes.io": "unapproved, a stand-in"}},
            "spec": {
                "group": need.group,
                "names": {"kind": need.kind, "plural": need.plural()},
                "scope": if need.namespaced { "Namespaced" } else { "Cluster" },
                "versions": Vec::from_iter(versions),
            },
        })
    })
}

/// Returns the steps after which the sample is ready.
pub(super) fn steps(report: &Report) -> Vec<Value> {
    let wait = json!({"wait": "2m"});
    let mut steps = vec![wait.clone()];
    for name in &report.prerequisites.api_services {
        let status = json!({"conditions": [{"type": "Available", "status": "True"}]});
        steps.push(json!({"status": {"apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService", "metadata": {"name": name}, "status": status}}));
    }
    steps.extend((steps.len() > 1).then_some(wait));
    steps
}
