//! Reports the declarative requests that have not succeeded, in the log and in Events.

use std::time::Duration;

use configurator_core::count::counted;
use configurator_core::fault::Fault;
use configurator_core::time::Timestamp;

use super::{DeclarativeJob, DeclarativeRequests};
use crate::telemetry::events::HostEvent;

/// The shortest delay that the host reports.
const MIN_DELAY: Duration = Duration::from_secs(5);
/// The time between reports of one delay. By default, an API server keeps an Event for an hour.
const REPORT_INTERVAL: Duration = Duration::from_mins(30);

/// The reason why a request ends while it has attempts left.
#[derive(Clone, Copy)]
pub(super) enum Dropped {
    ObjectGone,
    Handover,
    Shutdown,
}

/// The time from which a target's delay is worth a report. It outlasts superseded requests, so frequent runs cause no more reports.
#[derive(Default)]
pub(super) struct Delay(Option<Timestamp>);

impl DeclarativeRequests {
    pub(super) fn report_failure(&self, job: &DeclarativeJob, fault: &Fault, failures: u32) {
        self.inner.metrics.declarative_failed();
        let attempts = counted(failures, "attempt");
        self.warn(
            job,
            "DeclarativeRequestFailed",
            &format!("failed permanently after {attempts}: {fault}"),
        );
    }

    pub(super) fn report_delay(
        &self,
        job: &DeclarativeJob,
        fault: &Fault,
        wait: Duration,
        delay: &mut Delay,
    ) {
        let retry_at = self.inner.clock.now().after(wait);
        let due = delay
            .0
            .get_or_insert_with(|| self.inner.clock.now().after(MIN_DELAY));
        // An outage of the host's own servers would cause an Event for every object.
        if retry_at >= *due && !fault.kind.is_outage() {
            *due = retry_at.after(REPORT_INTERVAL);
            self.warn(
                job,
                "DeclarativeRequestDelayed",
                &format!("is delayed: {fault}"),
            );
        }
    }

    pub(super) fn report_drop(&self, job: &DeclarativeJob, reason: Dropped, fault: Option<&Fault>) {
        let reason = match reason {
            Dropped::ObjectGone => "its object is deleted or no longer selected",
            Dropped::Handover => "its object moves to another host",
            Dropped::Shutdown => "the host stops",
        };
        let last = fault
            .map(|fault| format!("; its last error was {fault}"))
            .unwrap_or_default();
        self.warn(
            job,
            "DeclarativeRequestDropped",
            &format!("was dropped, because {reason}{last}"),
        );
    }

    fn warn(&self, job: &DeclarativeJob, reason: &'static str, outcome: &str) {
        let message = format!("the declarative request {:?} {outcome}", job.request_name);
        tracing::warn!(
            target: "configurator_host::declarative::reports",
            configurator = %job.scope.configurator,
            object = %job.redactor.display(&job.scope.object),
            request = job.redactor.pass(job.request_name.clone()).as_str(),
            "{}",
            job.redactor.display(&message)
        );
        if let Some(owner) = &job.owner {
            let event = HostEvent::warning(owner.clone(), reason, message);
            self.inner.publisher.emit(job.redactor.pass(event));
        }
    }
}
