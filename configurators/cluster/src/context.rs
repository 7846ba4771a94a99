//! The pass-through arguments that the steps share.

use std::collections::BTreeMap;

use configurator_sdk::{HandlerError, Input, RequestResult};
use serde::{Deserialize, Serialize};

use crate::api::component::{Component, ComponentSpec};

/// The [`Definitions`](crate::api::definition::Definitions), from `load-references`.
pub const DEFINITIONS: &str = "definitions";
/// The [`ExistingComponents`], from `load-references`.
pub const EXISTING: &str = "existing";
/// The list of [`Group`]s, from `normalization`. Later steps add details to the groups.
pub const GROUPS: &str = "groups";
/// The [`GroupStatus`](crate::api::cluster::GroupStatus) of each group by name, from `component-status`.
pub const STATUSES: &str = "statuses";

/// The Components that exist, by name.
pub type ExistingComponents = BTreeMap<String, Component>;

/// A component or a sharding, with its definition and version resolved.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Group {
    pub name: String,
    /// The spec of all Components in the group.
    pub spec: ComponentSpec,
    /// The planned Components. A component has one, and a sharding has one for each shard.
    pub components: Vec<PlannedComponent>,
    pub shared_accounts: Vec<String>,
    /// The entries that must be ready before the host writes the group's Components.
    pub depends_on: Vec<String>,
}

impl Group {
    /// Returns the name of the first Component that is not ready. Checks each Component, because the phase of a group can be stale.
    pub fn first_unready(&self, existing: &ExistingComponents) -> Option<&String> {
        let is_ready = |live: &Component| {
            live.has_observed(&self.spec) && live.status.phase == Some(self.spec.goal())
        };
        let mut names = self.components.iter().map(|one| &one.name);
        names.find(|name| !existing.get(*name).is_some_and(is_ready))
    }
}

/// A desired Component.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PlannedComponent {
    pub name: String,
    pub annotations: BTreeMap<String, String>,
}

impl PlannedComponent {
    /// Returns the name of the Component's entry in the desired set.
    pub fn entry(&self) -> String {
        format!("Component {}", self.name)
    }
}

/// Returns whether the step has not read anything yet.
pub fn is_first_call(input: &Input) -> bool {
    input.last.is_none()
}

/// Returns the result of a read that the step's previous call requested.
pub fn read_result<'a>(input: &'a Input, name: &str) -> Result<&'a RequestResult, HandlerError> {
    let missing = || {
        HandlerError::fatal(format!(
            "the read {name:?} has no result; call this handler in a pipeline of a chain"
        ))
    };
    input.answer(name).ok_or_else(missing)
}
