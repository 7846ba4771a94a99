//! The kind MyKind. Doc comments become descriptions in the CRD.

use configurator_sdk::conditions::Condition;
use k8s_openapi::apimachinery::pkg::apis::meta::v1 as meta;
use kube::CustomResource;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The desired state of a MyKind.
#[derive(CustomResource, Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[kube(group = "example.org", version = "v1", namespaced)]
#[kube(kind = "MyKind", root = "MyType", plural = "mykinds")]
#[kube(status = "MyKindStatus", doc = "An application that runs one image.")]
#[serde(rename_all = "camelCase")]
pub struct MyKindSpec {
    /// The container image.
    #[schemars(length(min = 1))]
    pub image: String,
    /// The number of Pods.
    #[serde(default = "default_replicas")]
    #[schemars(range(min = 0))]
    pub replicas: i32,
}

fn default_replicas() -> i32 {
    1
}

/// The observed state of a MyKind.
#[derive(Clone, Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct MyKindStatus {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(with = "Vec<meta::Condition>")]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["type"]))]
    pub conditions: Vec<Condition>,
}
