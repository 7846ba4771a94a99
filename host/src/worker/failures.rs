//! The objects that have failed, and those whose finalizer is still in place.

use std::collections::{BTreeMap, VecDeque};

use configurator_core::fault::{FaultKind, Reaction};
use configurator_core::lifecycle::Occasion;
use configurator_core::plan::Failure;
use configurator_core::request::{ObjectRef, SinkName};
use configurator_resource::FailureStatus;

use super::{MAX_LISTED, Worker};
use crate::run::progress::failure_status;
use crate::telemetry::events::{HostEvent, Subject};
use crate::worker::leftovers::Leftover;

#[derive(Default)]
pub(super) struct Failures {
    /// The objects that have failed permanently, oldest first.
    failed: VecDeque<FailureStatus>,
    /// The last refusal message of each sink. Cleared when the sink's server becomes available again.
    refused: BTreeMap<SinkName, String>,
}

impl Failures {
    pub(super) fn failed(&self) -> impl Iterator<Item = &FailureStatus> {
        self.failed.iter()
    }

    pub(super) fn clear(&mut self, key: &ObjectRef) {
        self.failed
            .retain(|failed| failed.namespace != key.namespace || failed.name != key.name);
    }

    pub(super) fn remove(&mut self, uid: &str) {
        self.failed.retain(|failed| failed.uid != uid);
    }

    pub(super) fn retain_refusals(&mut self, keeps: impl Fn(&SinkName) -> bool) {
        self.refused.retain(|sink, _| keeps(sink));
    }
}

impl Worker {
    pub(super) fn fail_permanently(
        &mut self,
        key: &ObjectRef,
        uid: String,
        failure: &Failure,
        failures: u32,
    ) {
        let (configurator, context) = (self.parts.configurator.clone(), self.parts.context.clone());
        let summary = match self.queue.known(key) {
            Some((known, _)) if known == uid => {
                "the object has failed; the host processes it again at its next change or resync"
            }
            _ => "the cleanup has failed, and the object is deleted or no longer watched",
        };
        tracing::warn!(configurator = %configurator.key, object = %key, fault = %failure.fault, failures, "{summary}");
        let reason = match failure.fault.kind {
            FaultKind::RetryExceedLimit => "RetryExceedLimitError",
            _ => "RunFailed",
        };
        let event = HostEvent::warning(
            Subject::watched(&configurator, key, &uid),
            reason,
            failure.fault.describe(),
        );
        // Early resyncs keep a series open, which would show its first message forever.
        context.publisher.publish(event.distinct());
        context.end_retries(&uid);
        self.failures.clear(key);
        self.check_failed_cleanup(key);
        let status = failure_status(key, uid, failure, failures, self.now());
        if self.failures.failed.len() >= MAX_LISTED {
            self.failures.failed.pop_front();
        }
        self.failures.failed.push_back(status);
    }

    /// Records that a server temporarily refused a run's request or did not respond. Schedules a probe unless the server requested a delay,
    /// because nothing else monitors the host's own requests to that server.
    pub(super) fn on_refusal(&mut self, failure: &Failure) {
        if let (Reaction::Park, Some(server)) = (failure.reaction, &failure.server) {
            self.failures
                .refused
                .insert(server.sink, failure.fault.message.clone());
            if failure.fault.retry_after.is_none() {
                self.parts.availability.schedule_probe(server.sink);
            }
        }
    }

    /// Returns the sinks whose server is unavailable to runs, each with the reason.
    pub(super) fn parked(&self) -> BTreeMap<SinkName, String> {
        let unavailable = self.queue.unavailable();
        let refused = self.failures.refused.iter();
        let refused =
            refused.filter(|(sink, _)| unavailable.keys().any(|server| server.sink == **sink));
        let refused = refused.map(|(sink, reason)| (*sink, reason.clone()));
        let unrecorded = self
            .parts
            .context
            .ticks
            .as_ref()
            .and_then(|ticks| Some((SinkName::Configstore, ticks.error()?)));
        refused
            .chain(self.listing.ledger_error())
            .chain(unrecorded)
            .collect()
    }

    /// Tries again to remove a finalizer, or starts the deletion of a deselected owner.
    pub(super) fn on_leftover(&mut self, leftover: Leftover) {
        if leftover.fault.is_some() && self.parts.context.finalizer.is_none() {
            return self.on_entry_left();
        }
        if !leftover.is_pending(&self.parts.context) {
            return;
        }
        let Leftover { key, uid, fault } = leftover;
        if fault.is_some() {
            self.records()
                .update(&uid, |record| record.set.is_cleaned = false);
            return self.leave(&key, &uid, Occasion::Deletion, None);
        }
        let actions = self.queue.gone_unwatched(&key, uid, self.now());
        self.execute(actions);
    }
}
