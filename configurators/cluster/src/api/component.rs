//! The Component.

use std::collections::BTreeMap;

use semver::Version;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{Object, is_default};
use crate::phase::Phase;

pub type Component = Object<ComponentSpec, ComponentStatus>;

impl Component {
    /// Returns whether the Component has this spec, and its status is up to date.
    pub fn has_observed(&self, spec: &ComponentSpec) -> bool {
        self.spec == *spec && self.status.observed_generation == self.metadata.generation
    }
}

/// The desired state of a Component. In a Cluster, `component_def` may be a pattern and the version may be absent.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ComponentSpec {
    pub component_def: String,
    #[serde(skip_serializing_if = "is_default")]
    pub service_version: Option<Version>,
    #[serde(skip_serializing_if = "is_default")]
    pub replicas: Option<u32>,
    #[serde(skip_serializing_if = "is_default")]
    pub stop: bool,
    #[serde(skip_serializing_if = "is_default")]
    pub resources: Option<Value>,
    #[serde(skip_serializing_if = "is_default")]
    pub volume_claim_templates: Vec<Value>,
    /// The names of the Secrets, by account.
    #[serde(skip_serializing_if = "is_default")]
    pub account_secrets: BTreeMap<String, String>,
}

impl ComponentSpec {
    /// Returns the phase in which a Component with this spec is ready.
    pub fn goal(&self) -> Phase {
        if self.stop {
            Phase::Stopped
        } else {
            Phase::Running
        }
    }
}

/// The observed state of a Component.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ComponentStatus {
    pub phase: Option<Phase>,
    pub observed_generation: i64,
}
