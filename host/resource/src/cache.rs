//! The settings of the read cache.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Settings of the read cache.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct CacheSpec {
    /// Makes `cached` the default of every `get` and `list`, and skips applies and status writes that would change nothing. Defaults to
    /// true in the short form, and otherwise to false.
    #[serde(default)]
    pub reads: bool,
    /// Runs an object again when a Kubernetes object or list changes that its last run read. Reads of stores and HTTP are not tracked.
    /// Defaults to true in the short form, and otherwise to false.
    #[serde(default)]
    pub dependencies: bool,
}
