//! A chain: a sequence of phases that each run passes through.

use kube::KubeSchema;
use kube::core::Duration;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::PipelineStepSpec;

/// A sequence of phases that each run passes through. The host stores no progress between runs.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq, Eq, Default)]
#[serde(rename_all = "camelCase")]
#[x_kube(
    validation = Rule::new("self.phases.all(p, self.phases.exists_one(q, q.name == p.name))")
        .message("phase names must be unique")
        .field_path(".phases")
)]
pub struct ChainSpec {
    /// The phases, in order. The first phase, called the root phase, receives the object, but no request results.
    #[schemars(length(min = 1, max = 64))]
    pub phases: Vec<ChainPhaseSpec>,
    /// If set, handlers receive a batch (a list of objects) instead of a single object.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub batch: Option<BatchSpec>,
}

/// A phase of a chain.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct ChainPhaseSpec {
    /// The name of the phase. Must be unique in the chain.
    #[schemars(length(min = 1, max = 253))]
    pub name: String,
    /// The handler of the phase. Defaults to the name of the phase.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub handler: Option<String>,
    /// A sequence of handlers to use instead of `handler`. They edit one shared plan, which holds the requests and the desired objects. The
    /// host executes the plan after the last handler.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 64))]
    pub pipeline: Option<Vec<PipelineStepSpec>>,
}

/// Limits of a batch.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct BatchSpec {
    /// The maximum number of objects in a batch.
    #[serde(default = "default_batch_size")]
    #[schemars(range(min = 1, max = 10000))]
    pub max_size: u32,
    /// The maximum time that an object waits for other objects to join its batch.
    #[serde(default = "default_batch_delay")]
    #[serde(deserialize_with = "crate::duration::required")]
    #[schemars(regex(pattern = crate::duration::PATTERN))]
    pub max_delay: Duration,
}

fn default_batch_size() -> u32 {
    100
}

fn default_batch_delay() -> Duration {
    std::time::Duration::from_millis(200).into()
}
