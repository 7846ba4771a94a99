//! One entry of a preview.
//!
//! An *owner* is a watched object whose run the preview simulates.

use std::fmt;

use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;

/// A write that the host would make, or a wait between two writes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    /// The kind of change.
    pub action: ChangeAction,
    /// The target: `Kind.group namespace/name`, `config-store key KEY`, `secret-store secret NAME`, or an endpoint.
    pub object: String,
    /// The request or entry that causes the change, the reason for a deletion, or the condition that the host waits for.
    pub reason: String,
    /// The fields that differ, ordered by path. The preview redacts the values of secrets.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub fields: Vec<FieldChange>,
    /// The reason why the real change may differ. `None` means that the change is exact, unless something else changes first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub approximate: Option<Approximation>,
}

/// The kind of a change.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum ChangeAction {
    /// Creates the object.
    Create,
    /// Changes fields.
    Update,
    /// Makes an existing object a member of the owner's desired set, and may change fields.
    Adopt,
    /// Deletes the object. Kubernetes then also deletes its dependents.
    Delete,
    /// Removes the object from the set, and keeps it.
    Release,
    /// Sends a request that has no dry run. The preview never sends it.
    Send,
    /// Waits for the object. The preview assumes that the wait ends.
    Wait,
}

/// A field that changes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FieldChange {
    /// A JSON Pointer (RFC 6901). A list that changes its length counts as one field.
    pub path: String,
    /// The old value, or `None` if the field is added.
    #[serde(
        default,
        deserialize_with = "deserialize_present",
        skip_serializing_if = "Option::is_none"
    )]
    pub before: Option<Value>,
    /// The new value, or `None` if the field is removed.
    #[serde(
        default,
        deserialize_with = "deserialize_present",
        skip_serializing_if = "Option::is_none"
    )]
    pub after: Option<Value>,
}

/// Distinguishes `null` from an absent field.
fn deserialize_present<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<Value>, D::Error> {
    Value::deserialize(deserializer).map(Some)
}

/// The reason why a change may turn out differently.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Approximation {
    /// The same plan writes the object's Namespace, ServiceAccount or CustomResourceDefinition, so the server cannot check the change.
    Prerequisite,
    /// The same plan already wrote the object, and the server has not stored that write.
    EarlierWrite,
    /// A webhook or the endpoint does not support dry runs.
    NoDryRun,
    /// Permission to read the current object is missing.
    Unreadable,
    /// The change contains generated names, addresses or uids, which the real run generates again.
    Generated,
    /// The host has simulated the write, because the stores have no dry run.
    Store,
    /// The preview called the handler with simulated results.
    LaterPhase,
    /// The handler's real input differs because the owner is new, is part of a batch, or is in the middle of a phase.
    Input,
    /// The real run may use a canary or a pinned module.
    Module,
    /// The change is to the owner's status, which the server has not checked.
    Status,
}

impl fmt::Display for Approximation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Prerequisite => "it depends on an earlier change in the plan",
            Self::EarlierWrite => "it follows another write to the object",
            Self::NoDryRun => "a dry run is unsupported",
            Self::Unreadable => "permission to read the current object is missing",
            Self::Generated => "it has generated values",
            Self::Store => "the store has not checked it",
            Self::LaterPhase => "it depends on simulated results",
            Self::Input => "the real input of the handler may differ",
            Self::Module => "another module may run",
            Self::Status => "the server has not checked it",
        })
    }
}
