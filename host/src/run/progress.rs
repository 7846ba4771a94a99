//! How far an object has come when an attempt ends, and the list of objects whose last attempt failed.

use configurator_core::configurator::Configurator;
use configurator_core::fault::{Fault, FaultKind, Reaction};
use configurator_core::machine::phase::{Machine, PhaseKind};
use configurator_core::machine::state::{NodeState, State};
use configurator_core::plan::Failure;
use configurator_core::request::ObjectRef;
use configurator_core::run::{Finish, Pause, RunEnd, RunMember};
use configurator_core::time::Timestamp;
use configurator_resource::{Cause, FailureStatus};

use super::driver::RunContext;
use crate::telemetry::cause;
use crate::telemetry::events::{HostEvent, Subject};
use crate::telemetry::metrics::Position;
use crate::telemetry::redaction::{Redact, Redacted, Redactor};

/// The maximum length of a message in a status, in characters.
const MAX_MESSAGE: usize = 1024;

/// Cuts a long message in the middle, because the place of an error follows its text.
pub(crate) fn abridged(message: &str) -> String {
    let (count, end) = (message.chars().count(), MAX_MESSAGE / 3);
    if count <= MAX_MESSAGE {
        return message.to_owned();
    }
    let start = message.chars().take(MAX_MESSAGE - end - 1);
    (start.chain(['…']).chain(message.chars().skip(count - end))).collect()
}

/// The message of a deleted object that no longer has the host's finalizer.
pub(super) const HELD_BY_OTHERS: &str =
    "the object is being deleted, and waits for the finalizers of others";

/// The state of an object after an attempt.
pub(crate) enum Progress {
    Ready,
    /// The text says what the object waits for.
    Waiting(String),
    /// The host tries again, after this number of failed attempts.
    Retrying(Box<Failure>, u32, Cause),
    Failed(String),
    /// The host holds the object after a restore.
    Restored(String),
}

impl Redact for Progress {
    fn redact(&mut self, redactor: &Redactor) {
        match self {
            Self::Ready => {}
            Self::Retrying(failure, ..) => failure.redact(redactor),
            Self::Waiting(text) | Self::Failed(text) | Self::Restored(text) => {
                text.redact(redactor)
            }
        }
    }
}

impl Progress {
    pub(crate) fn of(end: &RunEnd, attempts: u32, context: &RunContext, uid: &str) -> Self {
        match (end, end.failure()) {
            (RunEnd::Finished(Finish::Failed { failure, .. }), _) => {
                Self::Failed(failure.fault.describe())
            }
            (_, Some(failure)) => Self::Retrying(
                Box::new(failure.clone()),
                attempts,
                cause::of_failure(failure),
            ),
            (RunEnd::Paused(Pause::Unready { reason, .. }), _) => Self::Waiting(reason.clone()),
            (RunEnd::Paused(_), _) => {
                let set = context.sets.as_ref().and_then(|sets| {
                    sets.peek(uid, |set| (set.first_failure(), set.waiting_for()))
                });
                match set.unwrap_or_default() {
                    (Some((message, cause)), _) => {
                        Self::retrying("desired", cause, message, attempts)
                    }
                    (None, awaited) => Self::Waiting(awaited),
                }
            }
            (RunEnd::Finished(_), _) => Self::Ready,
        }
    }

    /// Keeps an object from being ready while its set is not.
    pub(crate) fn with_set(self, context: &RunContext, uid: &str) -> Self {
        let (Self::Ready, Some(sets)) = (&self, &context.sets) else {
            return self;
        };
        let awaited = sets.peek(uid, |set| set.is_unready().then(|| set.waiting_for()));
        awaited.flatten().map_or(self, Self::Waiting)
    }

    /// Returns the progress of a machine that has nothing to do right now.
    pub(crate) fn of_machine(machine: &Machine, state: &State) -> Self {
        let is_active = machine
            .phase(&state.phase)
            .is_some_and(|phase| matches!(phase.kind, PhaseKind::Active { .. }));
        if is_active && !state.is_halted {
            return match failed_leaf(state.root()) {
                Some((error, failures)) => {
                    Self::retrying("", cause::of_step(&error), error, failures)
                }
                None => Self::Waiting(format!("the object is in the phase {}", state.phase)),
            };
        }
        let phase = state.unfinished.as_ref().unwrap_or(&state.phase);
        match state.nodes.get(phase) {
            Some(root) if root.failed || state.unfinished.is_some() => Self::Failed(format!(
                "the phase {phase} did not complete: {}",
                root.error().as_deref().unwrap_or("it was interrupted")
            )),
            _ => Self::Ready,
        }
    }

    fn retrying(request: &str, cause: Cause, message: String, attempts: u32) -> Self {
        Self::Retrying(
            Box::new(Failure::of_request(
                request,
                Fault::new(FaultKind::ResourceGeneric, message),
            )),
            attempts,
            cause,
        )
    }
}

/// Returns the error and the number of failures of an unfinished leaf whose last attempt failed.
fn failed_leaf(node: Option<&NodeState>) -> Option<(String, u32)> {
    let node = node.filter(|node| !node.is_finished())?;
    match node.leaf.failures {
        0 => node
            .children
            .values()
            .find_map(|child| failed_leaf(Some(child))),
        failures => Some((node.error()?, failures)),
    }
}

pub(crate) fn failure_status(
    key: &ObjectRef,
    uid: String,
    failure: &Failure,
    attempts: u32,
    now: Timestamp,
) -> FailureStatus {
    FailureStatus {
        namespace: key.namespace.clone(),
        name: key.name.clone(),
        uid,
        request: failure.request_name.clone(),
        kind: failure.fault.kind.name().to_owned(),
        cause: Some(cause::of_failure(failure)),
        message: abridged(&failure.fault.message),
        attempts,
        time: now.to_string(),
    }
}

impl RunContext {
    /// Returns whether the last attempt for an object has failed.
    pub(crate) fn is_retrying(&self, uid: &str) -> bool {
        self.objects.update(uid, |record| record.retrying.is_some()) == Some(true)
    }

    /// Takes an object off the list of retrying objects.
    pub(crate) fn end_retries(&self, uid: &str) {
        if let Some(Some(_)) = self.objects.update(uid, |record| record.retrying.take()) {
            self.objects.changed.notify_one();
        }
    }

    /// Returns up to `limit` of the retrying objects that `is_listed` accepts.
    pub(crate) fn retrying(
        &self,
        limit: usize,
        is_listed: impl Fn(&FailureStatus) -> bool,
    ) -> Vec<FailureStatus> {
        let mut listed = Vec::new();
        self.objects.update_all(|_, record| {
            if let Some(Some(status)) = record.retrying.as_deref()
                && listed.len() < limit
                && is_listed(status)
            {
                listed.push(status.clone());
            }
        });
        listed
    }

    /// Lists an object as retrying because the host could not remove its finalizer.
    pub(crate) fn record_unreleased(&self, key: &ObjectRef, uid: &str, failure: &Failure) {
        let status = failure_status(key, uid.to_owned(), failure, 1, self.clock.now());
        self.objects.report(uid, |record| {
            record.retrying.get_or_insert(Box::new(Some(status)));
        });
        self.objects.changed.notify_one();
    }

    /// Updates the metrics of a machine.
    pub(crate) fn record_position(&self, uid: &str, state: &State) {
        let position = Box::new(Position::of(state));
        self.objects
            .report(uid, |record| record.position = Some(position));
    }

    /// Updates the list of retrying objects, and publishes an Event for the first failure in a row.
    pub(crate) fn record_progress(
        &self,
        configurator: &Configurator,
        RunMember { key, uid, .. }: &RunMember,
        progress: &Redacted<Progress>,
    ) {
        let is_troubled = matches!(**progress, Progress::Retrying(..) | Progress::Failed(_));
        self.objects
            .update(uid, |record| record.attempt.is_troubled = is_troubled);
        let Progress::Retrying(failure, attempts, cause) = &**progress else {
            return self.end_retries(uid);
        };
        // An outage says nothing about the object, and would cause an Event for every one.
        if failure.fault.kind.is_outage() {
            return;
        }
        let status = (failure.reaction != Reaction::Park).then(|| FailureStatus {
            cause: Some(cause.clone()),
            ..failure_status(
                key,
                uid.clone(),
                failure,
                (*attempts).max(1),
                self.clock.now(),
            )
        });
        let before = (self.objects).report(uid, |record| record.retrying.replace(Box::new(status)));
        let is_first = matches!(before, Some(None));
        // A machine reports the failure of a leaf as `StepFailed`.
        let is_step = self.machine.is_some()
            && failure.reaction == Reaction::Fail
            && failure.request_name.is_empty();
        if is_first && !is_step {
            let message = format!("the host retries after {}", failure.fault.describe());
            self.publisher.publish(
                HostEvent::warning(
                    Subject::watched(configurator, key, uid),
                    "AttemptFailed",
                    message,
                )
                .distinct(),
            );
        }
    }
}
