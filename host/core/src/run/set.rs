//! A run's progress in reconciling the object's set.
//!
//! A *set* lists the Kubernetes objects, keys and secrets (its *members*) that should exist for an object.

use std::sync::Arc;

use super::{Chain, Pause, Run, SetOutcome, Step};
use crate::desired::DesiredSet;
use crate::machine::action::Role;
use crate::output::SetRule;
use crate::result::ResultEntry;
use crate::time::Timestamp;

/// A set that a handler returned.
#[derive(Debug, Clone, PartialEq)]
pub struct SetRequest {
    /// The set, which the host has not checked yet.
    pub set: DesiredSet,
    /// The names of the requests and groups of the same output.
    pub taken_names: Vec<String>,
    /// True if the next handler receives the members as results.
    pub needs_results: bool,
    /// True if a pipeline stopped before its last step. The set lacks the entries of the skipped steps, so the host deletes no member.
    pub is_partial: bool,
}

/// A run's progress in reconciling the object's set.
#[derive(Debug, Clone, Default)]
pub(super) enum SetProgress {
    /// No handler has returned a set.
    #[default]
    None,
    /// The handler of the current phase returned this set. The handler's requests execute first.
    Returned(Arc<SetRequest>),
    /// The host is reconciling the members with the set. Also holds the results of the requests.
    Reconciling(Arc<SetRequest>, Vec<(String, ResultEntry)>),
    /// The members match the set that the named phase returned. No other phase may return a set.
    Ready(String),
    /// The host has deleted all members of a deleted object.
    MembersDeleted,
}

impl Run {
    /// Continues with the outcome of a [`Step::Reconcile`] or a [`Step::DeleteMembers`]. The host publishes the handler's statuses and
    /// Events unless it has refused the set.
    pub fn on_set(&mut self, outcome: SetOutcome, now: Timestamp) -> Step {
        if let SetOutcome::Refused(_) = outcome {
            self.pending = super::Effects::default();
        }
        self.commit_pending_effects();
        match outcome {
            SetOutcome::Waiting { wake_at } => Step::Pause(Pause::Members {
                after: wake_at.map(|at| at.since(now)),
            }),
            SetOutcome::Failed(mut failure) | SetOutcome::Refused(mut failure) => {
                self.module.spelling().apply(&mut failure.fault.message);
                self.set = SetProgress::None;
                self.handle_failure(failure)
            }
            SetOutcome::Ready(members) => match std::mem::take(&mut self.set) {
                SetProgress::Reconciling(_, mut results) => {
                    self.set = SetProgress::Ready(self.phase().to_owned());
                    self.end_refusals();
                    self.learn_members(&members);
                    results.extend(members);
                    self.next_phase(results, now)
                }
                _ => {
                    self.set = SetProgress::MembersDeleted;
                    self.enter()
                }
            },
        }
    }

    /// Returns whether the current phase has returned a set that gives a deletion nothing to do.
    #[must_use]
    pub fn has_empty_set(&self) -> bool {
        self.returned_set().is_some_and(|request| {
            request.set.entries.is_empty() && request.set.pre_terminate.is_empty()
        })
    }

    /// Returns the set of the current phase.
    pub(super) const fn returned_set(&self) -> Option<&Arc<SetRequest>> {
        match &self.set {
            SetProgress::Returned(request) | SetProgress::Reconciling(request, _) => Some(request),
            SetProgress::None | SetProgress::Ready(_) | SetProgress::MembersDeleted => None,
        }
    }

    /// Returns the rule that determines whether the handler of the current phase may return a set.
    pub(super) fn set_rule(&self) -> SetRule<'_> {
        let leaf = self.leaf.as_ref().map(|leaf| &leaf.entry);
        match &self.set {
            SetProgress::Ready(phase) => SetRule::AlreadyReturned(phase),
            _ if self.configurator.sets.is_none() => SetRule::Undeclared,
            _ if self.chain == Chain::Deletion => SetRule::Deletion,
            _ if leaf.is_some_and(|leaf| leaf.role == Role::Check) => SetRule::Check,
            _ if leaf.is_some_and(|leaf| leaf.once) => SetRule::Once,
            _ => SetRule::Allowed,
        }
    }
}
