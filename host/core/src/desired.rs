//! Desired sets: the members that each owner should have. The types mirror `wit/desired.wit`.
//!
//! The owner is the object whose run returns the set. A member is a Kubernetes object, a config store key or a secret.

pub mod admission;
pub mod adoption;
pub mod check;
pub mod difference;
mod field_paths;
pub mod hand_edits;
pub mod helm_marks;
pub mod history;
pub mod last_word;
pub mod managed_fields;
pub mod marks;
mod normalize;
pub mod owner_ties;
pub mod ownership;
pub mod released;
pub mod replacement;
pub mod store_mark;
pub mod writes;

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::document::Document;
use crate::graph::deletion::TerminationPolicy;
use crate::graph::entry::{OnDelete, OnExisting, OnImmutable, Orders};
use crate::request::{ConfigOperation, Readiness, Request, Requests};

/// All members that an owner should have.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct DesiredSet {
    /// The entries, in any order.
    pub entries: Vec<DesiredEntry>,
    /// True if the set may be empty, which deletes all members.
    pub allow_empty: bool,
    /// The policy for the members when the owner is deleted. Defaults to [`TerminationPolicy::Delete`].
    pub termination_policy: Option<Termination>,
    /// Orderings that differ from the dependencies between entries.
    pub orders: Option<Orders>,
    /// The requests that the host executes when the owner is deleted, before it deletes any member.
    pub pre_terminate: Vec<Request>,
}

impl DesiredSet {
    /// Returns the values that the handler supplies for secrets in the secret store.
    pub fn secret_values(&self) -> impl Iterator<Item = &Document> {
        self.entries
            .iter()
            .filter_map(|entry| match &entry.content {
                Content::Secret(secret) => secret.value.as_ref(),
                Content::Kubernetes(_) | Content::Config(_) => None,
            })
    }
}

/// One member that an owner should have.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct DesiredEntry {
    /// The name, which is unique among the entries and requests of an output.
    pub name: String,
    /// The content of the member.
    pub content: Content,
    /// Names of entries that must be ready first.
    pub depends_on: Vec<String>,
    /// The readiness condition. Defaults to [`Readiness::Healthy`] for a Kubernetes object, and to [`Readiness::Exists`] for anything else.
    pub ready_when: Option<Readiness>,
    /// A CEL expression over `object` that is true while the entry has failed.
    pub failed_when: Option<String>,
    /// The maximum time for the entry to become ready. `None` means an unlimited time.
    pub timeout: Option<Duration>,
    /// The policy for a member that already exists and belongs to no set.
    pub on_existing: OnExisting,
    /// The policy for a field that another field manager owns.
    pub on_conflict: OnConflict,
    /// The policy for a change that the server rejects because a field is immutable.
    pub on_immutable: OnImmutable,
    /// JSONPaths of fields that the host does not set or correct once the object exists.
    pub ignored_paths: Vec<String>,
    /// The policy for the member when its owner is deleted.
    pub on_delete: OnDelete,
}

impl DesiredEntry {
    /// Creates an entry with the defaults of the protocol.
    #[must_use]
    pub fn new(name: impl Into<String>, content: Content) -> Self {
        Self {
            name: name.into(),
            content,
            depends_on: Vec::new(),
            ready_when: None,
            failed_when: None,
            timeout: None,
            on_existing: OnExisting::default(),
            on_conflict: OnConflict::default(),
            on_immutable: OnImmutable::default(),
            ignored_paths: Vec::new(),
            on_delete: OnDelete::default(),
        }
    }
}

/// The content of a member.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Content {
    /// A Kubernetes object.
    Kubernetes(Document),
    /// The value of a key of the config store.
    Config(ConfigContent),
    /// A secret of the secret store.
    Secret(SecretContent),
}

/// The value of a key of the config store.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ConfigContent {
    /// The operation that writes the value. Its verb is `Update`.
    pub write: ConfigOperation,
    /// The namespace of the target partition. Defaults to the Configurator's own partition.
    pub partition: Option<String>,
}

/// A secret of the secret store.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct SecretContent {
    /// The secret's name.
    pub name: String,
    /// The secret's value. If `None`, the host generates a value once.
    pub value: Option<Document>,
    /// The namespace of the target partition. Defaults to the Configurator's own partition.
    pub partition: Option<String>,
}

/// The policy for a field that another field manager owns, that the set never owned, and that the entry sets to a different value.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum OnConflict {
    /// The entry fails.
    #[default]
    Fail,
    /// The set takes the field over.
    Force,
}

/// The source of the termination policy.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Termination {
    /// A fixed policy.
    Policy(TerminationPolicy),
    /// A JSONPath into the owner. The host reads it when the owner is deleted.
    Path(String),
}

/// The requests and the set that the handlers of a pipeline have planned so far.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PipelinePlan {
    /// The requests.
    pub requests: Requests,
    /// The set, if a handler has returned one.
    pub desired: Option<DesiredSet>,
}
