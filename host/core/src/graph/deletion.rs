//! The next actions for the set of an owner that is being deleted.

use serde::{Deserialize, Serialize};

use super::member::MemberKey;
use super::members::Members;
use super::plan::{Action, Budget, Wake};
use super::removal::Removal;
pub use super::removal::RemovalState;
use crate::time::Timestamp;

/// The policy for members when their owner is deleted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum TerminationPolicy {
    /// The owner and all members remain.
    DoNotTerminate,
    /// Volumes, volume claims and snapshots are released, and everything else is deleted.
    KeepVolumes,
    /// Members are deleted, except those that are always retained and those that only `WipeOut` deletes.
    #[default]
    Delete,
    /// Members are deleted, except those that are always retained.
    WipeOut,
}

/// The input of [`delete`]. A deletion needs neither the handler nor the desired set.
#[derive(Debug, Clone, Copy)]
pub struct DeletionInput<'a> {
    /// The members of the set.
    pub members: &'a Members,
    /// The policy that the owner currently specifies.
    pub policy: TerminationPolicy,
    /// True if the pre-terminate requests have succeeded or were skipped.
    pub is_prepared: bool,
    /// The maximum number of concurrent server actions, including those in flight.
    pub parallel: usize,
    /// The current time.
    pub now: Timestamp,
}

/// The state of a deletion.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DeletionState {
    /// The policy is [`TerminationPolicy::DoNotTerminate`]: nothing changes.
    Refused,
    /// The pre-terminate requests must run next.
    Preparing,
    /// Members are being deleted or released.
    Progressing,
    /// The server rejected the deletion of a member, and nothing else can proceed until that member is deleted.
    Failed,
    /// No members remain, so the owner can be deleted.
    Complete,
}

/// The next actions, and the state of members.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Deletion {
    /// The actions that may now run concurrently.
    pub actions: Vec<Action>,
    /// The members, in the order of their deletion.
    pub members: Vec<(MemberKey, RemovalState)>,
    /// The state of the deletion.
    pub state: DeletionState,
    /// The time at which to plan again even without a new observation.
    pub wake_at: Option<Timestamp>,
}

/// Plans the next actions of a deletion.
///
/// Retained members are released immediately. The others are deleted in waves, and each wave starts when the members of the previous wave
/// are gone. A member is deleted only if its nonce proves that it belongs to the set. Otherwise it is dropped from the inventory and
/// left untouched.
#[must_use]
pub fn delete(input: &DeletionInput<'_>) -> Deletion {
    let mut removal = Removal::new(input.policy, input.now, false);
    for (key, known) in input.members.all() {
        removal.push(key, known);
    }
    let on_hold = |removal: Removal<'_>, state| Deletion {
        actions: Vec::new(),
        members: removal.hold(),
        state,
        wake_at: None,
    };
    if input.policy == TerminationPolicy::DoNotTerminate {
        return on_hold(removal, DeletionState::Refused);
    }
    if !input.is_prepared {
        return on_hold(removal, DeletionState::Preparing);
    }
    let (mut actions, mut wake) = (Vec::new(), Wake::default());
    let mut budget = Budget::new(input.parallel, input.members);
    let members = removal.run(&mut actions, &mut budget, &mut wake);
    let is_progressing = members
        .iter()
        .any(|(_, state)| matches!(state, RemovalState::Busy | RemovalState::Waiting(_)));
    let state = match (members.is_empty(), is_progressing) {
        (true, _) => DeletionState::Complete,
        (false, true) => DeletionState::Progressing,
        (false, false) => DeletionState::Failed,
    };
    Deletion {
        actions,
        members,
        state,
        wake_at: wake.at,
    }
}
