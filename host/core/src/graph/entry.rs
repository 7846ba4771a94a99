//! Entries of a [desired set](crate::desired), without their content.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::member::MemberKey;

/// One entry of a desired set. The host keeps its content by the entry's index.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Entry {
    /// The name, which is unique within the set. Dependencies, results and messages refer to it.
    pub name: String,
    /// The member that the entry describes.
    pub key: MemberKey,
    /// The names of entries that must be ready first.
    pub depends_on: Vec<String>,
    /// The policy for a member that already exists and belongs to no set.
    pub on_existing: OnExisting,
    /// The policy for a change that the server rejects because a field is immutable.
    pub on_immutable: OnImmutable,
    /// The policy for the member when its owner is deleted.
    pub on_delete: OnDelete,
    /// The maximum time for the entry to become ready after a write or a loss of readiness. `None` means an unlimited time.
    pub timeout: Option<Duration>,
    /// The kind or the namespace that other entries can use once this one is ready.
    pub provides: Option<Provides>,
}

/// The policy for a member that already exists and belongs to no set.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum OnExisting {
    /// The entry fails.
    #[default]
    Refuse,
    /// The set adopts the member.
    Adopt,
    /// The set creates the member if it is absent. It never changes an existing member, regardless of who created it.
    CreateOnly,
}

/// The policy for a change that the server rejects because a field is immutable.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum OnImmutable {
    /// The entry fails.
    #[default]
    Fail,
    /// The host deletes the member and creates it again.
    Recreate,
}

/// The policy for a member when its owner is deleted, or when the set no longer has an entry for it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum OnDelete {
    /// The host deletes the member.
    #[default]
    WithOwner,
    /// The host releases the member, which remains but no longer belongs to a set.
    Retain,
    /// The host deletes the member under [`TerminationPolicy::WipeOut`](super::deletion::TerminationPolicy::WipeOut), and otherwise
    /// releases it.
    OnlyUnderWipeOut,
}

/// A kind or a namespace that other entries can use once an entry is ready.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Provides {
    /// A CustomResourceDefinition provides a kind.
    Kind {
        /// The API group of the kind.
        group: String,
        /// The kind.
        kind: String,
    },
    /// A Namespace provides the namespace with this name.
    Namespace(String),
}

/// Orders that replace the dependencies between the entries they name. Each order is a list of groups of names. A group waits for the one
/// before it. An empty order changes nothing.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Orders {
    /// The order of creation.
    pub provision: Vec<Vec<String>>,
    /// The order of updates.
    pub update: Vec<Vec<String>>,
    /// The order of deletion. The host starts with the first group.
    pub terminate: Vec<Vec<String>>,
}

impl Orders {
    /// Returns whether all orders are empty.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.provision.is_empty() && self.update.is_empty() && self.terminate.is_empty()
    }
}
