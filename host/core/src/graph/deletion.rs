//! The next actions for the [desired set](crate::desired) of an owner that is being deleted.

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
    /// The host releases volumes, volume claims and snapshots, and deletes everything else. A released member remains outside any set.
    KeepVolumes,
    /// The host deletes the members, except those that it always retains and those that only `WipeOut` deletes.
    #[default]
    Delete,
    /// The host deletes the members, except those that it always retains.
    WipeOut,
}

/// The input of [`delete`]. A deletion needs neither the handler nor the desired set.
#[derive(Debug, Clone, Copy)]
pub struct DeletionInput<'a> {
    /// The members of the set.
    pub members: &'a Members,
    /// The policy that the owner currently specifies.
    pub policy: TerminationPolicy,
    /// True if the pre-terminate requests have succeeded or the host skipped them. These requests run before the host deletes any member.
    pub is_prepared: bool,
    /// The maximum number of concurrent server actions, including those in flight.
    pub parallel: usize,
    /// The current time.
    pub now: Timestamp,
}

/// The state of a deletion.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DeletionState {
    /// The policy is [`TerminationPolicy::DoNotTerminate`], so nothing changes.
    Refused,
    /// The pre-terminate requests must run next.
    Preparing,
    /// The host is deleting or releasing members.
    Progressing,
    /// The server rejected the deletion of a member, and nothing else can proceed until that member is gone.
    Failed,
    /// No members remain, so the deletion of the owner can finish.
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
/// The host releases retained members immediately. It deletes the others in groups, called waves. Each wave starts when the members of the
/// previous wave are gone. The host deletes a member only if the member's nonce (a unique ownership marker) proves that it belongs to the
/// set. Otherwise the host only drops the member from the [inventory](super::member::Inventory).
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
    let members = match input.members.first_drain() {
        None => removal.run(input.members, &mut actions, &mut budget, &mut wake),
        Some((key, drain)) => {
            wake.at(drain.look_at);
            let reason = format!("its deletion waits {}", drain.holder.condition(key));
            let mut members = removal.release(input.members, &mut actions, &mut budget, &mut wake);
            for (_, state) in &mut members {
                if *state == RemovalState::Deferred {
                    *state = RemovalState::Waiting(reason.clone());
                }
            }
            members
        }
    };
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
