//! An *inquiry* is a run without effects that asks for the set of an owner whose members the host is about to delete.
//!
//! The host performs its calls and reads like those of any run, and passes each step through [`Run::judge`] first. The statuses, Events and
//! writes of its handlers have no effect.

use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::sync::Arc;

use super::{Chain, Finish, Pause, Run, RunMember, RunOrigin, RunStart, SetRequest, Step};
use crate::fault::Reaction;
use crate::machine::action::{Entry, Role};
use crate::plan::Failure;
use crate::request::SinkName;
use crate::restore::Identity;
use crate::result::RequestResult;
use crate::retry::Attempts;
use crate::time::Timestamp;

/// The end of an inquiry.
#[derive(Debug, Clone, PartialEq)]
pub enum Answer {
    /// The handler has returned this set, after the reads with these names have found nothing.
    Set(Arc<SetRequest>, BTreeSet<String>),
    /// There is no set to go by.
    None(Silence),
    /// A server or the host has failed, so the deletion waits.
    Outage(Failure),
}

/// The reason why an inquiry has no set.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Silence {
    /// The handler, one of its reads, or its set has failed.
    #[error("has failed: {0}")]
    Failed(String),
    /// The run has ended without a set.
    #[error("returns no set")]
    NoSet,
    /// A write or a wait precedes the set.
    #[error("needs an effect before it returns a set")]
    NeedsEffect,
    /// Only the progress of a machine decides which handler returns the set.
    #[error("is a step of a machine, which cannot run again")]
    Step,
}

impl Run {
    /// Starts the inquiry of a deletion. In a machine, it calls the upkeep, if all phases agree on one.
    ///
    /// # Errors
    /// Fails if there is no handler to ask.
    pub fn inquire(&self, owner: RunMember, now: Timestamp) -> Result<(Self, Step), Silence> {
        let origin = Identity {
            configurator: self.configurator.uid.clone(),
            uid: owner.uid.clone(),
        };
        let start = RunStart {
            configurator: self.configurator.clone(),
            ceiling: self.ceiling.clone(),
            members: vec![owner],
            chain: Chain::Phases,
            attempts: Attempts::default(),
            module: self.module.clone(),
        };
        let (mut run, step) = match &self.configurator.machine {
            None => Self::start(start, now),
            Some(mode) => {
                let phases = mode.machine.phases.iter();
                let mut upkeeps = phases.filter_map(|phase| Some((phase, phase.upkeep.as_ref()?)));
                let (phase, handler) = upkeeps.next().ok_or(Silence::Step)?;
                if upkeeps
                    .any(|(other, its)| its != handler || other.parameters != phase.parameters)
                {
                    return Err(Silence::Step);
                }
                let entry = Entry::of_phase(Role::Upkeep, 0, phase, 0, handler.clone());
                Self::enter_leaf(&origin, start, &phase.name, entry, Vec::new(), now)
            }
        };
        run.is_inquiry = true;
        run.set_origins(self.origins().map(|origin| RunOrigin {
            period: origin.lived_through,
            ..origin
        }));
        run.add_known_secrets(&self.secrets);
        Ok((run, step))
    }

    /// Returns whether this run is an inquiry.
    #[must_use]
    pub const fn is_inquiry(&self) -> bool {
        self.is_inquiry
    }

    /// Returns the answer of an inquiry, or the step if the host may perform it. That is a call, or requests that only read.
    pub fn judge(&self, step: Step) -> ControlFlow<Answer, Step> {
        let failed = |failure: Failure| {
            let is_of_host = failure.request_name.is_empty() && !failure.is_caused_by_module;
            match failure.reaction == Reaction::Park || is_of_host {
                true => Answer::Outage(failure),
                false => Answer::None(Silence::Failed(failure.fault.message)),
            }
        };
        ControlFlow::Break(match (step, self.returned_set()) {
            (Step::Execute(_) | Step::Reconcile(_), Some(request)) => {
                Answer::Set(request.clone(), self.missed_reads.clone())
            }
            (Step::Execute(plan), _) if plan.writes() => Answer::None(Silence::NeedsEffect),
            (step @ (Step::Call(_) | Step::Execute(_)), _) => return ControlFlow::Continue(step),
            (
                Step::Pause(Pause::Park { failure, .. } | Pause::Resend { failure, .. })
                | Step::Finish(
                    Finish::Restart { failure, .. }
                    | Finish::Failed { failure, .. }
                    | Finish::Split { failure },
                ),
                _,
            ) => failed(failure),
            (Step::Pause(_), _) => Answer::None(Silence::NeedsEffect),
            (Step::Finish(_) | Step::Reconcile(_) | Step::DeleteMembers, _) => {
                Answer::None(Silence::NoSet)
            }
        })
    }

    /// Returns the names of the requests that have found nothing so far. Only a Configurator with sets has any.
    #[must_use]
    pub const fn missed_reads(&self) -> &BTreeSet<String> {
        &self.missed_reads
    }

    /// Notes which requests have found nothing.
    pub(super) fn note_misses(&mut self, results: &[RequestResult]) {
        for result in results.iter().filter(|_| self.configurator.sets.is_some()) {
            let has_missed = match &result.http_response {
                _ if result.error.is_some() => true,
                Some(response) => response.status >= 300,
                None => (result.query_objects.iter()).all(|found| match result.sink {
                    SinkName::Kubernetes => found.as_str() == "null",
                    _ => {
                        let found = found.to_value();
                        found.is_null()
                            || found.get("value").is_some_and(serde_json::Value::is_null)
                    }
                }),
            };
            match has_missed {
                true => self.missed_reads.insert(result.request_name.clone()),
                false => self.missed_reads.remove(&result.request_name),
            };
        }
    }
}
