//! A run that is one entry of a machine's leaf.
//!
//! A *leaf* is a handler node in a machine's phase. An *entry* is one invocation of that handler, including all attempts.

use std::time::Duration;

use super::identity::visit_id;
use super::{Finish, Run, RunStart, Step};
use crate::configurator::Phase;
use crate::fault::{FaultKind, Reaction};
use crate::handler::Outcome;
use crate::machine::action::{Entry, Role};
use crate::machine::event::{EntryResult, LeafFailure, LeafOutput};
use crate::machine::state::NodeError;
use crate::plan::{Failure, Plan, PlannedStep};
use crate::restore::Identity;
use crate::result::ResultEntry;
use crate::retry::Attempts;
use crate::time::Timestamp;

/// The entry of a machine's leaf that a run is for.
#[derive(Debug, Clone)]
pub(super) struct LeafRun {
    /// The machine phase that the object is in. The run itself passes through a single synthetic phase with the leaf's handler.
    pub(super) phase: String,
    pub(super) chain: [Phase; 1],
    pub(super) entry: Entry,
    /// True after the host has sent the requests of a leaf with `once`.
    pub(super) is_sent: bool,
    pub(super) output: Option<LeafOutput>,
    pub(super) failure: Option<LeafFailure>,
}

impl LeafRun {
    /// Ends the entry with this failure, unless the entry has already failed.
    pub(super) fn fail(
        &mut self,
        failure: Failure,
        retry_after: Option<Duration>,
        attempts: Attempts,
    ) -> Finish {
        let fault = &failure.fault;
        // An unavailable server may have executed a request without responding.
        let may_have_executed = self.is_sent && failure.reaction == Reaction::Park;
        self.failure.get_or_insert_with(|| LeafFailure {
            error: NodeError::new(fault.to_string()),
            is_fatal: failure.reaction == Reaction::Fail,
            is_unknown: fault.kind == FaultKind::OutcomeUnknown || may_have_executed,
            retry_after,
        });
        let failures = attempts.failures.saturating_add(1);
        Finish::Failed { failure, failures }
    }
}

impl Run {
    /// Starts the entry of a leaf for an object in `phase`. `results` holds the results of the previous leaf. The first step is always a
    /// call of the leaf's handler.
    ///
    /// A failed request or handler ends the run, and the machine decides what follows. The exception is a server that temporarily refuses a
    /// request or does not respond, which [parks](crate::parking) the run.
    ///
    /// The id and the seeds derive from `origin`, the uids that the object had before any restore.
    #[must_use]
    pub fn enter_leaf(
        origin: &Identity,
        start: RunStart,
        phase: &str,
        entry: Entry,
        results: Vec<(String, ResultEntry)>,
        now: Timestamp,
    ) -> (Self, Step) {
        let id = visit_id(&origin.configurator, phase, entry.visit, &[&origin.uid]);
        let mut run = Self::new(start, id, now);
        run.attempts = Attempts {
            failures: entry.attempt.saturating_sub(1),
            refusals: 0,
        };
        run.results = results;
        run.args.clone_from(&entry.args);
        run.leaf = Some(Box::new(LeafRun {
            phase: phase.to_owned(),
            chain: [Phase {
                name: entry.path.clone(),
                handler: entry.handler.clone(),
            }],
            entry,
            is_sent: false,
            output: None,
            failure: None,
        }));
        run.inherit_redactions();
        let step = run.enter();
        (run, step)
    }

    /// Returns the message that the machine will store for a failed entry, so that the host can redact it.
    pub fn entry_error_mut(&mut self) -> Option<&mut String> {
        Some(&mut self.leaf.as_mut()?.failure.as_mut()?.error.message)
    }

    /// Takes the result of the entry, and the results for the next leaf. Returns `None` if the run belongs to a chain or has not finished.
    pub fn take_entry_result(&mut self) -> Option<(EntryResult, Vec<(String, ResultEntry)>)> {
        let leaf = self.leaf.as_mut()?;
        let end = match (leaf.output.take(), leaf.failure.take()) {
            // The outcome `failed` keeps the handler's data, which a plain error does not carry.
            (Some(output), failure)
                if failure.is_none() || matches!(output.outcome, Outcome::Failed(_)) =>
            {
                EntryResult::Output(Box::new(output))
            }
            (_, failure) => EntryResult::Failed(failure?),
        };
        Some((end, std::mem::take(&mut self.results)))
    }

    /// Returns whether the host may send these requests only once. The machine must record that before the host sends them.
    #[must_use]
    pub fn is_once(&self, plan: &Plan) -> bool {
        self.leaf
            .as_ref()
            .is_some_and(|leaf| leaf.entry.once && !leaf.is_sent)
            && !self.is_reading()
            && plan.steps.iter().any(PlannedStep::is_effect)
    }

    /// Records that the host is about to send the requests of a leaf with `once`. The run retries nothing after that.
    pub fn mark_sending(&mut self) {
        if let Some(leaf) = &mut self.leaf {
            leaf.is_sent = true;
        }
    }

    /// Returns whether the host has sent the requests of a leaf with `once`.
    #[must_use]
    pub fn has_sent_once(&self) -> bool {
        self.leaf.as_ref().is_some_and(|leaf| leaf.is_sent)
    }

    /// Returns whether the entry has succeeded, and its handler asks for the next entry without a delay.
    #[must_use]
    pub fn continues_immediately(&self) -> bool {
        self.leaf.as_ref().is_some_and(|leaf| {
            let outcome = leaf.output.as_ref().map(|output| &output.outcome);
            leaf.failure.is_none() && outcome.is_some_and(Outcome::continues_immediately)
        })
    }

    /// Returns the token of the run's entry.
    #[must_use]
    pub fn token(&self) -> Option<u64> {
        self.leaf.as_ref().map(|leaf| leaf.entry.token)
    }

    /// Returns whether the run is an entry of a machine's leaf.
    #[must_use]
    pub fn is_leaf(&self) -> bool {
        self.leaf.is_some()
    }

    /// Returns the machine phase that the object is in. The result is empty in a chain.
    #[must_use]
    pub(crate) fn visited_phase(&self) -> &str {
        self.leaf.as_ref().map_or("", |leaf| leaf.phase.as_str())
    }

    /// Returns the role of the handler in its machine. Returns `None` in a chain.
    #[must_use]
    pub fn role(&self) -> Option<Role> {
        self.leaf.as_ref().map(|leaf| leaf.entry.role)
    }
}
