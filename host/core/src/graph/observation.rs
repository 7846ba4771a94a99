//! The state of [set members](crate::desired) at their servers, as far as the host has observed it.

use std::collections::HashMap;

use super::member::{Member, MemberKey};
use crate::time::Timestamp;

/// The observation of each member. A member has no observation until the host reads it.
pub type Observations = HashMap<MemberKey, Observation>;

/// The state of a member.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Observation {
    /// The state at the server.
    pub found: Presence,
    /// True if an action for this member is in flight.
    pub is_busy: bool,
    /// The response to the last action, if the server rejected it. The host drops it when the entry or the member changes.
    pub rejection: Option<Rejection>,
}

/// The state of a member at its server.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub enum Presence {
    /// The host has not read the member yet.
    #[default]
    Unknown,
    /// The API server does not serve the member's kind.
    NoKind,
    /// The member does not exist.
    Absent,
    /// The member exists.
    Present(Box<PresentMember>),
}

/// A member that exists.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PresentMember {
    /// The uid that the server assigned to the member.
    pub uid: String,
    /// The set that the member belongs to, according to its labels and annotations.
    pub owner: MemberOwner,
    /// True if the member's deletion has started.
    pub is_terminating: bool,
    /// True if the host has marked the member for pruning.
    pub is_marked_for_pruning: bool,
    /// True if the member differs from its entry, so that a write would change it.
    pub differs: bool,
    /// The health, which decides whether dependents may proceed.
    /// After the host writes a member, only a status newer than the write counts.
    pub health: Health,
    /// The time of the last write or, if later, the time at which the member lost its readiness.
    pub unready_since: Timestamp,
}

/// The set that a member belongs to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MemberOwner {
    /// The member belongs to no set.
    Unowned,
    /// The member belongs to this set and carries a nonce.
    ThisSet {
        /// The nonce.
        nonce: String,
    },
    /// The member belongs to another set or to another controller.
    Other(String),
}

/// The readiness of a member.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Health {
    /// The member is ready, and dependents may proceed.
    Ready,
    /// The member may become ready. The text describes what is missing.
    Waiting(String),
    /// The member will not become ready without a change. The text gives the reason.
    Failed(String),
}

/// A rejected action.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rejection {
    /// The kind of rejection, which determines the next step.
    pub kind: RejectionKind,
    /// The server's human-readable message.
    pub message: String,
}

/// The kind of a rejection, which determines the next step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RejectionKind {
    /// Retry at this time.
    RetryAt(Timestamp),
    /// A field is immutable.
    Immutable,
    /// A retry gets the same response unless something changes.
    Permanent,
}

/// The current retry status of a rejected action.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum RetryStatus {
    /// The host may retry the action now.
    Due,
    /// The host may retry the action at this time.
    DueAt(Timestamp),
    /// A retry cannot succeed.
    Final,
}

impl Rejection {
    pub(super) fn retry_status(&self, now: Timestamp) -> RetryStatus {
        match self.kind {
            RejectionKind::RetryAt(at) if at <= now => RetryStatus::Due,
            RejectionKind::RetryAt(at) => RetryStatus::DueAt(at),
            RejectionKind::Immutable | RejectionKind::Permanent => RetryStatus::Final,
        }
    }
}

impl PresentMember {
    /// Returns whether this object carries the nonce of `member`. A match proves that the inventory record describes this object.
    pub(super) fn carries_nonce_of(&self, member: &Member) -> bool {
        matches!(&self.owner, MemberOwner::ThisSet { nonce } if *nonce == member.nonce)
    }
}
