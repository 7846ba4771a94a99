//! The Cluster.

use std::collections::BTreeMap;

use configurator_sdk::Request;
use semver::Version;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::component::ComponentSpec;
use super::{CLUSTER, Object, is_default};
use crate::phase::Phase;

/// The condition that is true while all Components are ready, unless the whole Cluster is stopped.
const READY: &str = "Ready";
/// The condition that is true while every step accepts the Cluster.
const PROVISIONING_STARTED: &str = "ProvisioningStarted";

pub type Cluster = Object<ClusterSpec, ClusterStatus>;

impl Cluster {
    /// Returns the name of an object that belongs to the Cluster.
    pub fn child(&self, suffix: &str) -> String {
        format!("{}-{suffix}", self.metadata.name)
    }

    /// Returns a request that merges labels or annotations into the Cluster.
    pub fn patch_metadata(&self, request_name: &str, metadata: &Value) -> Request {
        let key = (&self.metadata.namespace, &self.metadata.name);
        let patch = CLUSTER.patch(key, json!({"metadata": metadata}));
        Request::new(request_name, patch.uid(&self.metadata.uid))
    }

    /// Returns the conditions of a Cluster that every step has accepted. The arguments describe the condition `Ready`.
    pub fn accepted_conditions(&self, is_ready: bool, reason: &str, message: &str) -> Vec<Value> {
        vec![
            self.condition(READY, is_ready, reason, message),
            self.condition(PROVISIONING_STARTED, true, "Validated", ""),
        ]
    }

    /// Returns the conditions of a Cluster that a step has refused.
    pub fn refused_conditions(&self, reason: &str, message: &str) -> Vec<Value> {
        vec![
            self.condition(READY, false, reason, message),
            self.condition(PROVISIONING_STARTED, false, reason, message),
        ]
    }

    /// Returns the conditions of a Cluster that is being deleted. A deletion validates nothing, so `ProvisioningStarted` keeps its value.
    pub fn deleting_conditions(&self, reason: &str, message: &str) -> Vec<Value> {
        let started = self
            .status
            .conditions
            .iter()
            .find(|one| one.get("type").and_then(Value::as_str) == Some(PROVISIONING_STARTED));
        let mut conditions = vec![self.condition(READY, false, reason, message)];
        conditions.extend(started.cloned());
        conditions
    }

    /// Returns a condition. It has no timestamp, so a run with the same input returns the same status.
    fn condition(&self, name: &str, is_true: bool, reason: &str, message: &str) -> Value {
        let status = if is_true { "True" } else { "False" };
        let generation = self.metadata.generation;
        json!({"type": name, "status": status, "reason": reason, "message": message, "observedGeneration": generation})
    }
}

/// The desired state of a Cluster.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ClusterSpec {
    pub cluster_def: Option<String>,
    pub topology: Option<String>,
    pub termination_policy: String,
    pub component_specs: Vec<NamedComponent>,
    pub shardings: Vec<Sharding>,
    pub services: Vec<Service>,
    pub backup: Option<ClusterBackup>,
}

/// A component, as a Cluster declares it.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct NamedComponent {
    pub name: String,
    #[serde(flatten)]
    pub spec: ComponentSpec,
}

/// A group of components with the same template.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Sharding {
    pub name: String,
    pub sharding_def: String,
    pub shards: Option<u32>,
    pub template: ComponentSpec,
}

/// A Service in front of a component or sharding.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Service {
    pub name: String,
    pub component_selector: String,
    pub spec: Map<String, Value>,
}

/// An override for the schedule of one backup method.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ClusterBackup {
    pub method: String,
    pub enabled: Option<bool>,
    pub cron_expression: Option<String>,
    pub retention_period: Option<String>,
}

/// The observed state of a Cluster.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ClusterStatus {
    #[serde(skip_serializing_if = "is_default")]
    pub phase: Option<Phase>,
    pub observed_generation: i64,
    #[serde(skip_serializing_if = "is_default")]
    pub components: BTreeMap<String, GroupStatus>,
    #[serde(skip_serializing_if = "is_default")]
    pub conditions: Vec<Value>,
}

/// The observed state of a component or sharding.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct GroupStatus {
    #[serde(skip_serializing_if = "is_default")]
    pub phase: Option<Phase>,
    /// The latest generation of the Cluster that all Components of this group have observed.
    pub observed_generation: i64,
    pub component_def: String,
    #[serde(skip_serializing_if = "is_default")]
    pub service_version: Option<Version>,
}
