//! Requests to the config store.
//!
//! A *partition* is the part of a store that belongs to the Configurators of one namespace, or to all ClusterConfigurators.

use serde::{Deserialize, Serialize};

/// Operations on the config store that succeed or fail together.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ConfigRequest {
    /// True if the handler wrote the request as a `config-transaction`.
    pub is_transaction: bool,
    /// The operations, in order. Later ones see what earlier ones wrote.
    pub operations: Vec<ConfigOperation>,
    /// The namespace whose partition the request targets. The default is the Configurator's own partition.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub partition: Option<String>,
}

/// One operation on the config store.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum ConfigOperation {
    /// The configuration of one cluster resource.
    Resource(ConfigResource),
    /// One key of the application configuration of a pod.
    AppConf(ConfigAppConf),
    /// One plain key.
    Basic(ConfigBasic),
    /// An entry with a two-level key: a group and a leaf within it.
    TwoLayers(ConfigTwoLayers),
}

/// An operation on an entry of the config store.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum ConfigVerb {
    /// Read the entry. The store reports a missing entry as not found.
    Get,
    /// Write the entry if it is missing. Otherwise return the existing entry unchanged.
    Create,
    /// Write the entry, whether or not it exists. A `put` of a plain key maps to this verb.
    Update,
    /// Delete the entry. Succeeds if the entry is missing.
    Delete,
}

impl ConfigVerb {
    /// Every verb.
    pub const ALL: [Self; 4] = [Self::Get, Self::Create, Self::Update, Self::Delete];

    /// Returns the name used in the protocol and in `capabilities`.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Get => "get",
            Self::Create => "create",
            Self::Update => "update",
            Self::Delete => "delete",
        }
    }

    /// Returns whether the verb may change something.
    #[must_use]
    pub const fn is_mutating(self) -> bool {
        match self {
            Self::Get => false,
            Self::Create | Self::Update | Self::Delete => true,
        }
    }
}

/// Kinds of cluster resource that have an entry of their own.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum ConfigType {
    /// A Pod.
    Pod,
    /// A Node.
    Node,
    /// A Namespace.
    Namespace,
    /// A workload, such as a Deployment or StatefulSet.
    Workload,
}

impl ConfigType {
    /// Every type.
    pub const ALL: [Self; 4] = [Self::Pod, Self::Node, Self::Namespace, Self::Workload];

    /// Returns the name used in the protocol and in keys.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Pod => "pod",
            Self::Node => "node",
            Self::Namespace => "namespace",
            Self::Workload => "workload",
        }
    }

    /// Returns whether entries of this type are stored under a namespace.
    #[must_use]
    pub const fn is_namespaced(self) -> bool {
        match self {
            Self::Pod | Self::Workload => true,
            Self::Node | Self::Namespace => false,
        }
    }
}

/// The configuration of one cluster resource.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ConfigResource {
    /// The type of the resource.
    pub config_type: ConfigType,
    /// The operation to perform.
    pub verb: ConfigVerb,
    /// The resource's name.
    pub name: String,
    /// The resource's uid. A write replaces an entry with a different uid, including its dependent keys. A `get` finds only an entry with
    /// this uid.
    pub uid: Option<String>,
    /// The namespace of a pod or a workload.
    pub namespace: Option<String>,
    /// The kind of a workload.
    pub workload_kind: Option<String>,
    /// The value to write, for `create` and `update`.
    pub value: Option<String>,
}

/// One key of the application configuration of a pod.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ConfigAppConf {
    /// The operation to perform. Never [`ConfigVerb::Get`].
    pub verb: ConfigVerb,
    /// The pod's name.
    pub pod_name: String,
    /// The pod's namespace. The default is the namespace of the object being handled.
    pub namespace: Option<String>,
    /// The key.
    pub key: String,
    /// The value to write, for `create` and `update`.
    pub value: Option<String>,
}

/// One plain key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ConfigBasic {
    /// The operation to perform. Never [`ConfigVerb::Create`]. A `put` maps to [`ConfigVerb::Update`].
    pub verb: ConfigVerb,
    /// The key.
    pub key: String,
    /// The value to write, for `put`.
    pub value: Option<String>,
}

/// An entry with a two-level key: a group and a leaf within it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ConfigTwoLayers {
    /// The operation to perform.
    pub verb: ConfigVerb,
    /// The first level of the key, which groups leaves.
    pub second_path: String,
    /// The second level of the key, which names the leaf.
    pub third_path: String,
    /// The value to write, for `create` and `update`.
    pub value: Option<String>,
}

impl ConfigOperation {
    /// Returns the verb of the operation.
    #[must_use]
    pub const fn verb(&self) -> ConfigVerb {
        match self {
            Self::Resource(operation) => operation.verb,
            Self::AppConf(operation) => operation.verb,
            Self::Basic(operation) => operation.verb,
            Self::TwoLayers(operation) => operation.verb,
        }
    }

    /// Returns the same operation with a different verb.
    #[must_use]
    pub fn with_verb(mut self, verb: ConfigVerb) -> Self {
        match &mut self {
            Self::Resource(operation) => operation.verb = verb,
            Self::AppConf(operation) => operation.verb = verb,
            Self::Basic(operation) => operation.verb = verb,
            Self::TwoLayers(operation) => operation.verb = verb,
        }
        self
    }

    /// Returns the value that the operation writes.
    #[must_use]
    pub fn value(&self) -> Option<&str> {
        match self {
            Self::Resource(operation) => operation.value.as_deref(),
            Self::AppConf(operation) => operation.value.as_deref(),
            Self::Basic(operation) => operation.value.as_deref(),
            Self::TwoLayers(operation) => operation.value.as_deref(),
        }
    }

    /// Returns whether the operation may change something.
    #[must_use]
    pub const fn is_mutating(&self) -> bool {
        self.verb().is_mutating()
    }
}
