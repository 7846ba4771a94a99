//! The `SharedStorageCluster` resource, and helpers for the objects that it owns.

use std::collections::BTreeMap;

use configurator_sdk::kubernetes::{POD, Resource};
use configurator_sdk::{HandlerError, Input, Request};
use serde::Deserialize;
use serde_json::{Value, json};

/// `v1` PersistentVolumeClaims.
pub const CLAIM: Resource =
    Resource::new("", "v1", "persistentvolumeclaims", "PersistentVolumeClaim");
/// The label with the name of the cluster that an object belongs to.
pub const CLUSTER: &str = "db.example.org/cluster";
/// The label with the role of a Pod: `rw`, `ro` or `manager`.
pub const ROLE: &str = "db.example.org/role";

/// A `SharedStorageCluster`.
#[derive(Debug, Deserialize)]
pub struct Cluster {
    /// The identity of the cluster.
    pub metadata: Metadata,
    /// The desired state.
    pub spec: Spec,
    /// The observed state.
    #[serde(default)]
    pub status: Status,
}

/// The relevant fields of the metadata.
#[derive(Debug, Deserialize)]
pub struct Metadata {
    /// The name of the cluster.
    pub name: String,
    /// The namespace of the cluster.
    pub namespace: String,
    /// The uid of the cluster.
    pub uid: String,
}

/// The desired state of a cluster.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Spec {
    /// The size class of the cluster's Pods.
    pub class_info: ClassInfo,
    /// The version of the database.
    pub version: String,
    /// The number of read-only Pods.
    pub ro_replicas: u32,
    /// The size of the cluster's storage.
    pub storage: Storage,
}

/// The size class of Pods.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ClassInfo {
    /// The name of a class in the Configurator's parameters.
    pub class_name: String,
}

/// The size of the shared storage.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct Storage {
    /// A quantity, such as `10Gi`.
    pub size: String,
}

/// The observed state of a cluster. Only the phase is set until the flow that creates the cluster has finished.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Status {
    /// The phase.
    #[serde(default)]
    pub cluster_status: String,
    /// The size class of the cluster's Pods.
    pub class_info: Option<ClassInfo>,
    /// The version of the database.
    pub version: Option<String>,
    /// The number of read-only Pods.
    pub ro_replicas: Option<u32>,
    /// The size of the cluster's storage.
    pub storage: Option<Storage>,
}

/// The parameters from the Configurator's `spec.parameters` and from the flow's node.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Parameters {
    /// The StorageClass. It must support shared access and expansion.
    pub storage_class: String,
    /// The image of the database, without a version.
    pub image: String,
    /// The image of the manager.
    pub manager: String,
    /// The resources of a Pod, by class.
    pub classes: BTreeMap<String, Value>,
    /// The fields of the spec whose changes a flow applies.
    #[serde(default)]
    pub changes: Vec<String>,
}

impl Cluster {
    /// Parses the object of the call.
    ///
    /// # Errors
    /// Fails fatally if the object lacks a field.
    pub fn of(input: &Input) -> Result<Cluster, HandlerError> {
        input.object()
    }

    /// Returns the name of an object that belongs to the cluster.
    pub fn name_of(&self, suffix: &str) -> String {
        [&self.metadata.name, "-", suffix].concat()
    }

    /// Returns the names of the first `count` read-only Pods.
    pub fn ro_pods(&self, count: u32) -> Vec<String> {
        (0..count)
            .map(|number| self.name_of(&format!("ro-{number}")))
            .collect()
    }

    /// Returns the name of the cluster's password in the secret store.
    pub fn password(&self) -> String {
        password(&self.metadata.namespace, &self.metadata.name)
    }

    /// Returns a request named `pods` that lists the cluster's Pods. `role` is a value of [`ROLE`], or empty for all Pods.
    pub fn list_pods(&self, role: &str) -> Request {
        let mut labels = [CLUSTER, "=", &self.metadata.name].concat();
        if !role.is_empty() {
            labels += &[",", ROLE, "=", role].concat();
        }
        let list = POD.list(self.metadata.namespace.as_str()).labels(labels);
        Request::new("pods", list)
    }

    /// Returns the namespace and name that identify an object in a request.
    pub fn key_of<'a>(&'a self, name: &'a str) -> (&'a str, &'a str) {
        (&self.metadata.namespace, name)
    }

    /// Returns the metadata for an object that the cluster owns. Kubernetes deletes the object with the cluster.
    pub fn metadata_of(&self, name: &str, labels: Value) -> Value {
        let mut merged = json!({ CLUSTER: self.metadata.name });
        if let (Value::Object(merged), Value::Object(labels)) = (&mut merged, labels) {
            merged.extend(labels);
        }
        json!({
            "namespace": self.metadata.namespace,
            "name": name,
            "labels": merged,
            "ownerReferences": [{
                "apiVersion": "db.example.org/v1",
                "kind": "SharedStorageCluster",
                "name": self.metadata.name,
                "uid": self.metadata.uid,
                "controller": true,
            }],
        })
    }
}

/// Returns the name of the password for the cluster with this name.
pub fn password(namespace: &str, name: &str) -> String {
    ["db-", namespace, ".", name].concat()
}
