//! Related objects: objects whose changes start runs of the watched objects.

use std::time::Duration;

use crate::request::ObjectRef;

/// A kind whose objects are related to the watched objects.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RelatedKind {
    /// The API group. Empty for the core group.
    pub group: String,
    /// The API version, without the group.
    pub version: String,
    /// The kind.
    pub kind: String,
    /// The label selector of the related objects, as in `kubectl -l`.
    pub label_selector: String,
    /// Selects the watched objects that a change affects.
    pub relation: Relation,
    /// The time for which the host collects further changes after a change starts runs.
    pub interval: Duration,
}

/// Selects the watched objects that a change of a related object affects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Relation {
    /// The objects in the related object's owner references.
    Owned,
    /// Acts like [`Owned`](Self::Owned) if the related object has a controller, and otherwise like [`Any`](Self::Any).
    Adoptable,
    /// The object with the same name. If the related kind is the watched kind, every write starts a run, including the handler's own
    /// writes.
    SameName,
    /// All objects in the related object's namespace, or all objects if either kind is cluster-scoped.
    Any,
}

/// The watched objects that a change affects.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum AffectedObjects {
    /// All objects.
    All,
    /// All objects in this namespace.
    Namespace(String),
    /// One object, which may not exist.
    Object(ObjectRef),
}
