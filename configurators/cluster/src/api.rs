//! The resources, with the fields that the steps use. `crd.yaml` describes each field.

pub mod backup;
pub mod cluster;
pub mod component;
pub mod definition;

use std::collections::BTreeMap;

use configurator_sdk::kubernetes::Resource;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

pub const CLUSTER: Resource = resource("clusters", "Cluster");
pub const CLUSTER_DEFINITION: Resource = resource("clusterdefinitions", "ClusterDefinition");
pub const COMPONENT_DEFINITION: Resource = resource("componentdefinitions", "ComponentDefinition");
pub const COMPONENT_VERSION: Resource = resource("componentversions", "ComponentVersion");
pub const SHARDING_DEFINITION: Resource = resource("shardingdefinitions", "ShardingDefinition");
pub const COMPONENT: Resource = resource("components", "Component");
pub const BACKUP_POLICY_TEMPLATE: Resource =
    resource("backuppolicytemplates", "BackupPolicyTemplate");
pub const BACKUP_POLICY: Resource = resource("backuppolicies", "BackupPolicy");
pub const BACKUP_SCHEDULE: Resource = resource("backupschedules", "BackupSchedule");
pub const BACKUP: Resource = resource("backups", "Backup");

/// The label with the name of the Cluster.
pub const INSTANCE: &str = "app.kubernetes.io/instance";
/// The label with the name of the component or sharding.
pub const GROUP: &str = "app.kubernetes.io/component";
/// The label with the uid of the Cluster. A backup tool copies it from a BackupPolicy to each Backup.
pub const CLUSTER_UID: &str = "clusters.configurator.dev/cluster-uid";

/// An object of any of these kinds.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Object<Spec, Status = ()> {
    pub metadata: Metadata,
    pub spec: Spec,
    pub status: Status,
}

/// The metadata of an object.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Metadata {
    pub name: String,
    pub namespace: String,
    pub uid: String,
    pub resource_version: String,
    pub generation: i64,
    pub deletion_timestamp: Option<String>,
    pub labels: BTreeMap<String, String>,
    pub annotations: BTreeMap<String, String>,
}

/// Returns an object with only a name and a spec. The host adds the namespace of the Cluster.
pub fn manifest(resource: &Resource, name: &str, spec: impl Serialize) -> Value {
    json!({"apiVersion": resource.api_version(), "kind": resource.kind, "metadata": {"name": name}, "spec": spec})
}

const fn resource(plural: &'static str, kind: &'static str) -> Resource {
    Resource::new("clusters.configurator.dev", "v1alpha1", plural, kind)
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}
