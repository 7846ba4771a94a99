//! Workloads: objects with a Pod template.

use serde_json::{Map, Value};

use crate::object::Object;

/// The Pods of a workload.
pub(super) struct Workload<'a> {
    pub(super) pod_spec: &'a Value,
    labels: Option<&'a Map<String, Value>>,
}

impl<'a> Workload<'a> {
    /// Returns the workload of an object, or `None` if the object has no Pods.
    pub(super) fn of(object: &'a Object) -> Option<Self> {
        let template = match (&*object.group, &*object.kind) {
            ("", "Pod") => "",
            ("", "ReplicationController")
            | ("apps", "Deployment" | "StatefulSet" | "DaemonSet" | "ReplicaSet")
            | ("batch", "Job") => "/spec/template",
            ("batch", "CronJob") => "/spec/jobTemplate/spec/template",
            _ => return None,
        };
        let template = object.content.pointer(template)?;
        Some(Self {
            pod_spec: template.get("spec")?,
            labels: template
                .pointer("/metadata/labels")
                .and_then(Value::as_object),
        })
    }

    /// Returns whether the workload's Pods have all these labels. An empty selector matches no Pod.
    pub(super) fn has_labels(&self, labels: &Map<String, Value>) -> bool {
        let has_label =
            |(name, value)| self.labels.and_then(|labels| labels.get(name)) == Some(value);
        !labels.is_empty() && labels.iter().all(has_label)
    }
}
