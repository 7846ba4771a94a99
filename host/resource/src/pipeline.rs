//! A pipeline: a sequence of handlers that edit one shared plan. The plan holds the requests and the desired objects.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::machine::{allow_unknown_fields, any_object};

/// A step of a pipeline.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(transform = allow_unknown_fields)]
pub struct PipelineStepSpec {
    /// The name of the step, unique in its pipeline.
    #[schemars(length(min = 1, max = 253))]
    pub name: String,
    /// The handler of the step. Defaults to the name of the step.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub handler: Option<String>,
    /// The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub module: Option<String>,
    /// Parameters for this step. They override all other parameters.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(schema_with = "any_object")]
    pub parameters: BTreeMap<String, Value>,
}
