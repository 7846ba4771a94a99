//! The settings for handling deleted objects.

use kube::core::Duration;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::chain::ChainPhaseSpec;

/// The settings for handling deleted objects.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct DeletionSpec {
    /// The method that the host uses to detect deletions. Defaults to `Ledger`. The short form defaults to `Finalizer`, except for Pods,
    /// Nodes and Namespaces.
    #[serde(default)]
    pub by: DeletionBySpec,
    /// The chain of phases to run for a deleted object. If the list is empty, the host runs no deletion phases.
    #[serde(default)]
    #[schemars(length(max = 64))]
    pub phases: Vec<ChainPhaseSpec>,
    /// The maximum time that a finalizer delays the deletion of an object. Without it, the host keeps trying and never gives up. It does not
    /// apply to a Configurator with sets.
    #[serde(default = "no_timeout", skip_serializing_if = "is_no_timeout")]
    #[serde(deserialize_with = "crate::duration::required")]
    #[schemars(regex(pattern = crate::duration::PATTERN))]
    pub timeout: Duration,
    /// The action to take on the desired sets when you delete the Configurator itself. A desired set consists of the members (objects, keys
    /// and secrets) that the host maintains for one watched object, its owner. Defaults to `Block`, and to `Keep` in the short form.
    #[serde(default)]
    pub sets: SetsDeletionSpec,
    /// If true, the deletion phases run for every watched object. Otherwise, they are certain only for an object for which a handler has
    /// returned a status, a set or a request that writes. Use this for an operator that only cleans up.
    #[serde(
        default,
        rename = "everyObject",
        skip_serializing_if = "std::ops::Not::not"
    )]
    pub every_object: bool,
}

/// The action to take on the sets of a deleted Configurator. The Configurator remains until it has no sets. The action calls no handlers.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum SetsDeletionSpec {
    /// The host reconciles the sets until you delete their owners.
    #[default]
    Block,
    /// The host deletes the members of each set in reverse order, as if you had deleted the set's owner. The owners remain.
    Delete,
    /// The host keeps the members, and removes the marks that tie them to the set, such as labels and annotations. It deletes the
    /// ObjectSets that list the members.
    Orphan,
    /// Like `Orphan`, but a new Configurator with the same name continues with the members. It repairs them, and prunes those that its
    /// handler no longer returns.
    Keep,
}

/// The method that the host uses to detect deletions.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum DeletionBySpec {
    /// The host records each handled object in the config store. When the host lists the objects, for example at startup, it detects the
    /// missing ones.
    #[default]
    Ledger,
    /// A finalizer delays the deletion until the phases are done. Use this only for your own kinds.
    Finalizer,
}

/// Returns the value that stands for an absent timeout.
fn no_timeout() -> Duration {
    std::time::Duration::MAX.into()
}

fn is_no_timeout(timeout: &Duration) -> bool {
    *timeout == no_timeout()
}

impl Default for DeletionSpec {
    fn default() -> Self {
        Self {
            by: DeletionBySpec::default(),
            phases: Vec::new(),
            timeout: no_timeout(),
            every_object: false,
            sets: SetsDeletionSpec::default(),
        }
    }
}
