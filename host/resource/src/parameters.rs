//! The sources of a Configurator's parameters.

use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A ConfigMap or a Secret with parameters. Set either `configMap` or `secret`.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq, Eq, Default)]
#[serde(rename_all = "camelCase")]
#[x_kube(
    validation = Rule::new("has(self.configMap) != has(self.secret)")
        .message("must have either a configMap or a secret")
)]
pub struct ParametersSourceSpec {
    /// A ConfigMap with parameters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub config_map: Option<ParametersReference>,
    /// A Secret with parameters. The host keeps its values out of logs, Events, statuses and recordings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret: Option<ParametersReference>,
}

/// Selects the keys of a ConfigMap or a Secret to use as parameters. Each parameter is a string.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq, Default)]
#[serde(rename_all = "camelCase")]
pub struct ParametersReference {
    /// The namespace. Defaults to the Configurator's namespace. Required in a ClusterConfigurator.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub namespace: String,
    /// The name.
    #[schemars(length(min = 1))]
    pub name: String,
    /// The key to use as a parameter. Defaults to all keys.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1))]
    pub key: Option<String>,
    /// The name of the parameter that receives the value of `key`. Defaults to the key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1))]
    pub parameter: Option<String>,
    /// If true, the Configurator runs even if the object or the key is missing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub optional: bool,
}
