//! Finds the Pods that would not start in a cluster, because an object that they need does not exist. A simulated Pod starts anyway.

use std::collections::BTreeSet;

use configurator_cluster::objects::{self, items, text};
use configurator_core::desired::ownership::pod_spec;
use configurator_core::graph::pods::WORKLOADS;
use configurator_core::request::api_version;
use kube::api::{ApiResource, ListParams};
use kube::core::{GroupVersionKind, TypeMeta};
use serde_json::Value;

use super::{BoxError, World};

/// The fields that refer to an object, each with its kind and the field of its name.
const REFERENCES: [(&str, &str, &str); 7] = [
    ("configMap", "ConfigMap", "/name"),
    ("configMapKeyRef", "ConfigMap", "/name"),
    ("configMapRef", "ConfigMap", "/name"),
    ("secret", "Secret", "/name"),
    ("secret", "Secret", "/secretName"),
    ("secretKeyRef", "Secret", "/name"),
    ("secretRef", "Secret", "/name"),
];
/// The objects that a cluster creates in each namespace.
const BUILT_IN: [(&str, &str); 2] = [
    ("ConfigMap", "kube-root-ca.crt"),
    ("ServiceAccount", "default"),
];

impl World<'_> {
    /// Describes each missing object, once for each workload.
    pub(super) async fn unmet_pod_needs(&self) -> Result<Vec<String>, BoxError> {
        let api = |group: &str, kind: &str, namespace: &str| {
            let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, "v1", kind));
            objects::api_for(self.client.clone(), &resource, namespace)
        };
        let mut warnings = Vec::new();
        for (group, kind) in WORKLOADS {
            for mut workload in api(group, kind, "").list(&ListParams::default()).await? {
                // The items of a list lack their kind.
                workload.types = Some(TypeMeta {
                    api_version: api_version(group, "v1"),
                    kind: kind.to_owned(),
                });
                let workload = serde_json::to_value(workload)?;
                let [namespace, name] =
                    ["/metadata/namespace", "/metadata/name"].map(|path| text(&workload, path));
                for (needed_kind, needed) in needs_of(&workload) {
                    if objects::get_metadata(&api("", needed_kind, namespace), needed)
                        .await?
                        .is_none()
                    {
                        warnings.push(format!(
                            "the {kind} {namespace}/{name} needs the {needed_kind} {needed}, which does not exist, so a cluster would start no Pod; \
                             correct the name, or add that object to the scenario"
                        ));
                    }
                }
            }
        }
        Ok(warnings)
    }
}

/// Returns the kind and the name of each object that the Pods of a workload need. What a workload has created needs nothing of its own.
fn needs_of(workload: &Value) -> BTreeSet<(&'static str, &str)> {
    let is_workload = |owner: &Value| {
        WORKLOADS
            .iter()
            .any(|(_, kind)| *kind == text(owner, "/kind"))
    };
    let is_covered = items(workload, "/metadata/ownerReferences")
        .iter()
        .any(is_workload)
        || workload.pointer("/metadata/deletionTimestamp").is_some();
    let spec = workload.pointer(pod_spec(workload).unwrap_or("/spec"));
    let Some(spec) = spec.filter(|_| !is_covered) else {
        return BTreeSet::new();
    };
    let containers = items(spec, "/initContainers")
        .iter()
        .chain(items(spec, "/containers"));
    let variables = containers.flat_map(|container| {
        let values = items(container, "/env")
            .iter()
            .filter_map(|variable| variable.get("valueFrom"));
        values.chain(items(container, "/envFrom"))
    });
    let volumes = items(spec, "/volumes").iter();
    let sources =
        volumes.flat_map(|volume| items(volume, "/projected/sources").iter().chain([volume]));
    let references = variables.chain(sources).flat_map(|source| {
        REFERENCES
            .into_iter()
            .filter_map(move |(field, kind, name)| {
                let reference = source.get(field)?;
                (reference.get("optional") != Some(&Value::Bool(true)))
                    .then(|| (kind, text(reference, name)))
            })
    });
    references
        .chain([("ServiceAccount", text(spec, "/serviceAccountName"))])
        .filter(|need| !need.1.is_empty() && !BUILT_IN.contains(need))
        .collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_pod_needs_each_object_that_is_not_optional_or_built_in() {
        let spec = json!({
            "serviceAccountName": "a",
            "imagePullSecrets": [{"name": "pull"}],
            "initContainers": [{"envFrom": [{"configMapRef": {"name": "b"}}, {"secretRef": {"name": "c"}}]}],
            "containers": [{"env": [{"valueFrom": {"configMapKeyRef": {"name": "d"}}}, {"valueFrom": {"secretKeyRef": {"name": "e"}}}]}],
            "volumes": [
                {"configMap": {"name": "f"}}, {"secret": {"secretName": "g"}}, {"secret": {"secretName": "spare", "optional": true}},
                {"projected": {"sources": [{"secret": {"name": "h"}}, {"configMap": {"name": "kube-root-ca.crt"}}]}},
            ],
        });
        let mut job =
            json!({"apiVersion": "batch/v1", "kind": "Job", "spec": {"template": {"spec": spec}}});
        let names = Vec::from_iter(
            needs_of(&job)
                .iter()
                .map(|(kind, name)| format!("{kind} {name}")),
        );
        assert_eq!(
            names.join(", "),
            "ConfigMap b, ConfigMap d, ConfigMap f, Secret c, Secret e, Secret g, Secret h, ServiceAccount a"
        );
        job["metadata"] = json!({"ownerReferences": [{"kind": "CronJob"}]});
        assert!(needs_of(&job).is_empty());
    }
}
