//! The status report of a worker.
//!
//! An object has *settled* when it no longer delays the host's readiness. A *sink* is the part of the host that executes requests.

use std::time::Duration;

use configurator_core::queue::{CanaryObjects, DelayedObject};
use configurator_core::request::ObjectRef;
use configurator_core::time::Timestamp;
use configurator_resource::DelayStatus;
use tokio::sync::watch;

use super::{MAX_LISTED, Worker, WorkerReport};
use crate::run::progress::abridged;
use crate::telemetry::events::{HostEvent, Subject};
use crate::telemetry::observer::Notice;
use crate::telemetry::report::ReconcilerReport;

/// The minimum interval between the worker's reports, because counting objects takes time.
const REPORT_INTERVAL: Duration = Duration::from_millis(200);

#[derive(Default)]
pub(super) struct Reporting {
    reports: watch::Sender<WorkerReport>,
    due: Timestamp,
    is_changed: bool,
    is_bootstrapped: bool,
    has_reported_settled: bool,
}

impl Reporting {
    pub(super) fn new(reports: watch::Sender<WorkerReport>) -> Self {
        Self {
            reports,
            ..Self::default()
        }
    }

    pub(super) fn mark_changed(&mut self) {
        self.is_changed = true;
    }

    pub(super) fn next_deadline(&self) -> Option<Timestamp> {
        self.is_changed.then_some(self.due)
    }
}

impl Worker {
    /// Reports if a report is due.
    pub(super) fn tick_report(&mut self, now: Timestamp) {
        // Report a run before it has any effect.
        let has_new_work = self.reporting.has_reported_settled && !self.queue.is_idle();
        if has_new_work || now >= self.reporting.due {
            self.report();
            self.reporting.due = now.after(REPORT_INTERVAL);
            self.reporting.is_changed = false;
        }
    }

    pub(super) fn on_bootstrapped(&mut self, failed: usize) {
        self.reporting.is_bootstrapped = true;
        let objects = self.queue.counts().objects;
        tracing::info!(
            configurator = %self.parts.configurator.key,
            objects,
            failed,
            "every object has been processed"
        );
        let notice = Notice::Bootstrapped { objects };
        self.parts
            .context
            .observer
            .on_notice(&self.parts.configurator.key, &notice);
    }

    pub(super) fn warn_about(&self, key: &ObjectRef, uid: &str, reason: &str, message: String) {
        let subject = Subject::watched(&self.parts.configurator, key, uid);
        self.parts
            .context
            .publisher
            .publish(HostEvent::warning(subject, reason, message));
    }

    /// Returns the digest of the canary, and the number of objects that it handles.
    pub(super) fn canary(&self, is_idle: bool) -> Option<(String, CanaryObjects)> {
        let context = &self.parts.context;
        let (_, module) = context.rollout.canary()?;
        let digest = module.digest().to_string();
        let objects = match self.queue.canary_objects() {
            // An idle machine invokes no handler until an event occurs, so the canary counts handler invocations instead of waiting for
            // each object.
            Some(CanaryObjects { total, .. }) if context.machine.is_some() => {
                let broken = u32::try_from(self.queue.canary_health().broken).unwrap_or(total);
                let runs = context.rollout.canary_runs(&digest).runs;
                let awaited = total.saturating_sub(broken).saturating_sub(runs);
                CanaryObjects { total, awaited }
            }
            Some(objects) => objects,
            None => is_idle.then(CanaryObjects::default)?,
        };
        Some((digest, objects))
    }

    pub(super) fn report(&mut self) {
        // A host without shards is idle, because other hosts handle all objects. So is a Configurator with only webhooks.
        let is_idle = self.parts.claim.is_some() && self.held_shards.is_empty()
            || !self.parts.configurator.has_runs();
        let mut counts = self.queue.counts();
        let held = self.held().count();
        counts.objects += held;
        counts.failed += held + self.ownerless().count();
        self.parts.context.series.restored(held);
        let delayed = match counts.delayed {
            0 => Vec::new(),
            _ => self.queue.delayed(MAX_LISTED),
        };
        let looping = self.looping();
        self.parts.context.observer.on_report(&|| self.traces());
        let unready_sets = (self.parts.context.sets.as_ref()).map_or(0, |sets| sets.unready());
        let report = WorkerReport {
            unready_sets,
            cohort: self.census(is_idle),
            canary: self.canary(is_idle),
            canary_health: self.queue.canary_health(),
            is_listed: self.listing.is_listed() || is_idle,
            is_bootstrapped: self.reporting.is_bootstrapped || is_idle,
            counts,
            has_deletions: self.queue.has_deletions(),
            delayed: delayed.into_iter().map(delay_status).collect(),
            is_settled: self.listing.is_settled() && (self.queue.is_settled() || is_idle),
            has_stalled_poll: self.queue.has_stalled_poll(),
            failures: self
                .held()
                .chain(self.failures.failed())
                .chain(self.ownerless())
                .take(MAX_LISTED)
                .cloned()
                .collect(),
            retrying: self.parts.context.retrying(MAX_LISTED, |object| {
                self.failures
                    .failed()
                    .all(|failed| failed.uid != object.uid)
            }),
            loop_cause: looping
                .first()
                .and_then(|key| self.parts.context.writes.loops.describe(key)),
            looping,
            long_calls: self.long_calls.trouble.clone(),
            unfollowed: self.parts.context.unfollowed.get().cloned(),
            parked: self.parked(),
            has_cache: self.parts.configurator.cache.is_enabled(),
            uncached: self.parts.context.cache.fallback(),
            watch_error: self.listing.error().map(|error| error.message.clone()),
            watch_status: self.listing.error().and_then(|error| error.status),
        };
        self.parts
            .context
            .series
            .counts(report.counts, report.looping.len());
        self.reporting.has_reported_settled = report.is_settled;
        // The queued objects of a suspended Configurator wait for a person, not for the host.
        let lacks_store = self.parts.configurator.lacks_store;
        let rests = (self.parts.configurator.suspend || lacks_store) && report.is_listed;
        let (mut failed, mut retrying) = (0, 0);
        if report.is_settled && self.parts.context.machine.is_some() {
            self.records().update_all(|_, record| {
                failed += usize::from(record.position.as_ref().is_some_and(|it| it.has_failed));
                retrying += usize::from(record.position.as_ref().is_some_and(|it| it.is_retrying));
            });
        }
        self.parts.reporter.publish(ReconcilerReport {
            is_bootstrapped: report.is_bootstrapped || rests,
            is_settled: report.is_settled,
            has_stalled_poll: report.has_stalled_poll,
            failed: counts.failed.max(failed),
            waiting: match lacks_store {
                true => counts.objects,
                false => counts.delayed.max(unready_sets).max(retrying),
            },
        });
        self.reporting.reports.send_if_modified(|current| {
            let is_new = *current != report;
            if is_new {
                *current = report;
            }
            is_new
        });
    }
}

fn delay_status(delayed: DelayedObject<'_>) -> DelayStatus {
    let DelayedObject {
        key,
        uid,
        failure,
        refusals,
        at,
    } = delayed;
    DelayStatus {
        namespace: key.namespace.clone(),
        name: key.name.clone(),
        uid: uid.to_owned(),
        request: failure.request_name.clone(),
        kind: failure.fault.kind.name().to_owned(),
        cause: Some(crate::telemetry::cause::of_failure(failure)),
        message: abridged(&failure.fault.message),
        refusals,
        time: at.to_string(),
    }
}
