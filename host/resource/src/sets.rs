//! The limits of desired sets. A desired set describes the objects, keys and secrets (its members) that should exist for one watched object
//! (its owner). Each entry of the set describes one member.

use kube::core::Duration;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Limits of desired sets.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct SetsSpec {
    /// The maximum percentage of members that one change to a set may delete. A change that deletes more prunes nothing until you confirm it.
    #[serde(default = "default_max_prune")]
    #[schemars(range(min = 0, max = 100))]
    pub max_prune_percent: u32,
    /// The minimum number of members that a change must delete before `maxPrunePercent` applies. The host allows a change that deletes
    /// fewer members, regardless of the percentage.
    #[serde(default = "default_prune_from")]
    pub prune_from: u32,
    /// The maximum number of entries in a set. The host refuses a larger set entirely.
    #[serde(default = "default_max_entries")]
    #[schemars(range(min = 1, max = 20000))]
    pub max_entries: u32,
    /// The poll interval for members that no watch covers: members in the config store or the secret store, and objects that the host does
    /// not watch. The minimum is `1s`. While a member in a store is not ready, the host polls it every 5 seconds.
    #[serde(default = "default_poll_interval")]
    #[serde(deserialize_with = "crate::duration::required")]
    #[schemars(regex(pattern = crate::duration::PATTERN))]
    pub poll_interval: Duration,
    /// The maximum number of watches for members. A watch covers one kind in one namespace. A ClusterConfigurator with members of a kind in
    /// 8 or more namespaces uses one watch for all namespaces, if RBAC allows it. Every `pollInterval`, the host lists the kinds and
    /// namespaces that exceed this limit or that RBAC does not let it watch.
    #[serde(default = "default_max_watches")]
    #[schemars(range(min = 1))]
    pub max_watches: u32,
    /// The idle timeout of a complete set, which has only ready entries and no members left to delete. After this time without events, the
    /// host keeps only a summary of the set in memory. A later change then reads the set's ObjectSet again, unless the set has at most 32
    /// members and `cache.reads` is on. The minimum is `1s`.
    #[serde(default = "default_idle_after")]
    #[serde(deserialize_with = "crate::duration::required")]
    #[schemars(regex(pattern = crate::duration::PATTERN))]
    pub idle_after: Duration,
    /// The field managers whose fields the set takes over when an object becomes a member through `on-existing: adopt`. `*` matches any
    /// number of characters. The host removes fields that these managers have set and that the entry does not mention. Other managers keep
    /// their fields. The default list also stands for any manager that owns the entry's selector, containers or data keys. Any other list is
    /// exact.
    #[serde(default = "default_adopted_managers")]
    #[schemars(length(max = 64))]
    pub adopted_managers: Vec<String>,
    /// Runs the chain again whenever a member object or its status changes, at most once per second. Set this if a handler derives the
    /// owner's status from its members. By default, the host calls no handler when a member progresses. Requires `spec.chain`.
    #[serde(default)]
    pub rerun_on_member_change: bool,
    /// Deletes the members that no longer have an entry at once, instead of after all entries are ready. Set this if a new member needs
    /// something that an old one holds, such as a node port.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub prune_early: bool,
    /// Counts an object as healthy only after it has a status, if its kind has the `status` subresource. By default, a custom object without
    /// a status is healthy.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub wait_for_status: bool,
    /// Keeps earlier revisions of each set in the secret store, so that `configurator undo` can restore them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub undo: Option<UndoSpec>,
}

/// Limits for the revision history of each set.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct UndoSpec {
    /// The maximum number of earlier revisions to keep.
    #[serde(default = "default_keep")]
    #[schemars(range(min = 1, max = 100))]
    pub keep: u32,
    /// The maximum total size of all revisions of one set, in bytes. You cannot restore a revision that is larger than half this size.
    #[serde(default = "default_max_bytes")]
    #[schemars(range(min = 1024, max = 8_388_608))]
    pub max_bytes: u32,
}

fn default_keep() -> u32 {
    5
}

fn default_max_bytes() -> u32 {
    256 << 10
}

fn default_max_prune() -> u32 {
    50
}

fn default_prune_from() -> u32 {
    5
}

fn default_max_entries() -> u32 {
    1000
}

fn default_poll_interval() -> Duration {
    std::time::Duration::from_mins(1).into()
}

fn default_max_watches() -> u32 {
    500
}

fn default_idle_after() -> Duration {
    std::time::Duration::from_mins(1).into()
}

fn default_adopted_managers() -> Vec<String> {
    [
        "before-first-apply",
        "helm",
        "kubectl",
        "kubectl-client-side-apply",
        "kubectl-create",
        "cfgr/*/released",
        "ccfgr/*/released",
    ]
    .map(str::to_owned)
    .to_vec()
}

impl Default for SetsSpec {
    fn default() -> Self {
        Self {
            max_prune_percent: default_max_prune(),
            prune_from: default_prune_from(),
            max_entries: default_max_entries(),
            poll_interval: default_poll_interval(),
            max_watches: default_max_watches(),
            idle_after: default_idle_after(),
            adopted_managers: default_adopted_managers(),
            rerun_on_member_change: false,
            prune_early: false,
            wait_for_status: false,
            undo: None,
        }
    }
}
