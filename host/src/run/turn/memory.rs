//! The in-memory state of a machine.
//!
//! A *turn* is one period in which the host executes a machine's actions, until the machine has to wait or is done. A *leaf* is a handler
//! in a phase's tree. An *entry* is one invocation of a handler by a machine, including all attempts.

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use configurator_core::document::Document;
use configurator_core::machine::action::Action;
use configurator_core::machine::state::{LeafStatus, State};
use configurator_core::plan::Failure;
use configurator_core::run::{Pause, Run};
use configurator_core::time::Timestamp;

use super::set_claims::SetClaims;
use super::{LeafEnd, Results};
use crate::machine::commands::CommandRef;
use crate::machine::handler_status::HandlerStatus;
use crate::machine::state_store::StateHandle;

/// The in-memory state of a machine between two turns: the results to pass to handlers, and the unfinished work.
pub(crate) struct MachineMemory {
    pub(super) handle: StateHandle,
    pub(super) state: State,
    /// The actions that the host has not executed yet.
    pub(super) pending: VecDeque<Action>,
    /// Outcomes that the machine has not received yet.
    pub(super) ended: VecDeque<LeafEnd>,
    /// The results of each leaf's previous entry, by path. A remedy's results use the path of its leaf plus [`REMEDY`].
    pub(super) results: BTreeMap<String, Results>,
    /// The results of the last leaves of the previous phase.
    pub(super) previous_phase_results: Results,
    /// The paused entries.
    pub(super) parked: Vec<ParkedEntry>,
    /// Responses from the secret store that handlers may have received.
    pub(super) secrets: Vec<Document>,
    pub(super) status: Arc<HandlerStatus>,
    /// The Command resource behind each command, by uid.
    pub(super) commands: HashMap<String, CommandRef>,
    /// The nodes of the phase that have returned a set.
    pub(super) claims: Arc<SetClaims>,
    /// The entry token (a sequence number) at the object's last change. Entries with a lower token started before that change.
    pub(super) stale_below: u64,
}

/// A paused entry.
pub(super) struct ParkedEntry {
    pub(super) run: Run,
    pub(super) reason: ParkReason,
    /// The latest time at which the entry resumes. With `None`, it resumes only on an event.
    pub(super) due: Option<Timestamp>,
}

/// The reason why an entry is paused.
pub(super) enum ParkReason {
    /// A server has refused a request temporarily.
    Refused(Failure),
    /// Requests wait for an object. The string names the object.
    Unready(String),
    /// Members of the set are not ready. The entry resumes in the next turn.
    Members,
}

impl ParkReason {
    /// Converts a pause into its reason and maximum duration. Returns `None` for a pause that does not occur in machine entries.
    pub(super) fn of(pause: Pause) -> Option<(Self, Option<Duration>)> {
        match pause {
            Pause::Park { after, failure, .. } => Some((Self::Refused(failure), Some(after))),
            Pause::Unready { after, reason } => Some((Self::Unready(reason), Some(after))),
            Pause::Members { after } => Some((Self::Members, after)),
            Pause::Resend { .. } => None,
        }
    }
}

impl MachineMemory {
    pub(super) fn new(handle: StateHandle, state: State) -> Box<Self> {
        Box::new(Self {
            status: HandlerStatus::new(state.status.clone()),
            handle,
            state,
            pending: VecDeque::new(),
            ended: VecDeque::new(),
            results: BTreeMap::new(),
            previous_phase_results: Vec::new(),
            parked: Vec::new(),
            secrets: Vec::new(),
            commands: HashMap::new(),
            claims: Arc::default(),
            stale_below: 0,
        })
    }

    /// Returns whether dropping this value would lose something that is not stored.
    pub(super) fn has_unstored_state(&self) -> bool {
        let mut is_due = false;
        if let Some(root) = self.state.root() {
            root.for_each(&mut |node| is_due |= matches!(node.leaf.status, LeafStatus::Due { .. }));
        }
        let has_results = !self.results.is_empty() || !self.previous_phase_results.is_empty();
        !self.parked.is_empty()
            || !self.claims.is_empty()
            || !self.pending.is_empty()
            || !self.ended.is_empty()
            || is_due && has_results
    }
}
