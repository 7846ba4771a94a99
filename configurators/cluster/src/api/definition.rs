//! The cluster-scoped definitions that a Cluster refers to.

use semver::Version;
use serde::{Deserialize, Serialize};

use super::Object;

/// A definition of any of the four kinds.
pub type Definition<Spec> = Object<Spec, DefinitionStatus>;

/// The status of a definition. An administrator or another controller may set it.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct DefinitionStatus {
    pub phase: String,
    pub message: String,
    /// The generation that the status describes. If `None`, the status applies to every generation.
    pub observed_generation: Option<i64>,
}

/// The definitions that a Cluster can use.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Definitions {
    /// The selected topology. If `None`, the Cluster declares its components itself.
    pub topology: Option<Topology>,
    pub components: Vec<Definition<ComponentDefinition>>,
    pub versions: Vec<Definition<ComponentVersion>>,
    pub shardings: Vec<Definition<ShardingDefinition>>,
}

/// The spec of a ClusterDefinition.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ClusterDefinition {
    pub topologies: Vec<Topology>,
}

/// The components and shardings of a Cluster, and the order in which the host creates, updates and deletes them.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Topology {
    pub name: String,
    pub default: bool,
    pub components: Vec<TopologyPart>,
    pub shardings: Vec<TopologyPart>,
    pub orders: TopologyOrders,
}

/// A component or sharding of a topology.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct TopologyPart {
    pub name: String,
    /// The name of the part's definition, or a pattern.
    pub definition: String,
}

/// The orders of a topology, as lists of stages. A stage is a comma-separated list of component and sharding names.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct TopologyOrders {
    pub provision: Vec<String>,
    pub update: Vec<String>,
    pub terminate: Vec<String>,
}

/// The spec of a ComponentDefinition.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ComponentDefinition {
    pub service_version: Option<Version>,
    pub replicas_limit: Option<Limit>,
    pub system_accounts: Vec<String>,
}

/// The spec of a ComponentVersion.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ComponentVersion {
    pub component_defs: Vec<String>,
    pub releases: Vec<Release>,
}

/// An additional service version that the matching definitions can run.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Release {
    pub service_version: Option<Version>,
}

/// The spec of a ShardingDefinition.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ShardingDefinition {
    pub component_def: String,
    pub shards_limit: Option<Limit>,
    pub shared_accounts: Vec<String>,
}

/// An inclusive range.
#[derive(Debug, Clone, Default, Copy, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Limit {
    pub min: u32,
    pub max: u32,
}
