//! Keeps a call open while the host answers its reads without waiting.
//!
//! To the rest of the host, a call that asks for reads has suspended. Its round therefore passes the same checks and leaves the same
//! records as any other. If the run reaches its next call without having waited, the open call continues instead.
//!
//! No call stays open while its run waits for anything else.

use std::future::poll_fn;
use std::pin::Pin;

use configurator_core::handler::HandlerOutput;
use configurator_core::request::Operation;
use configurator_core::rounds::member_of;
use configurator_guest::report::{CallCost, CallReport};
use configurator_guest::runtime::{CallProgress, PausedCall};
use parking_lot::Mutex;
use tracing::Span;

use crate::telemetry::call_report::outcome_of;
use crate::telemetry::metrics::Series;

/// The place for the paused call of one run.
pub(crate) struct OpenCall {
    held: Mutex<Option<HeldCall>>,
    series: Series,
}

struct HeldCall {
    call: Box<PausedCall>,
    span: Span,
    outcome: &'static str,
}

impl OpenCall {
    pub(crate) const fn new(series: Series) -> Self {
        Self {
            held: Mutex::new(None),
            series,
        }
    }

    /// Drives a run, and ends its open call whenever the run waits. No call therefore waits for a server.
    pub(crate) async fn during<T>(&self, mut run: Pin<&mut impl Future<Output = T>>) -> T {
        poll_fn(|context| {
            let poll = run.as_mut().poll(context);
            self.end();
            poll
        })
        .await
    }

    /// Keeps a paused call if the cache may have its answers. Counts any other call as ended.
    pub(crate) fn keep(&self, mut progress: CallProgress, span: &Span) -> CallReport {
        let outcome = outcome_of(&progress.report.result);
        let may_continue = progress
            .report
            .result
            .as_ref()
            .is_ok_and(reads_only_objects);
        if let Some(call) = progress.paused.take_if(|_| may_continue) {
            let span = span.clone();
            *self.held.lock() = Some(HeldCall {
                call,
                span,
                outcome,
            });
            return progress.report;
        }
        let report = progress.into_report();
        self.count(span, outcome, report.cost);
        report
    }

    /// Returns the open call and its span if it meets a condition. Otherwise ends it.
    pub(crate) fn take_if(
        &self,
        condition: impl FnOnce(&PausedCall) -> bool,
    ) -> Option<(Box<PausedCall>, Span)> {
        let taken = self.held.lock().take_if(|held| condition(&held.call));
        self.end();
        taken.map(|held| (held.call, held.span))
    }

    /// Returns whether a call is open, and the run may keep its thread to answer it.
    pub(crate) fn keeps_thread(&self) -> bool {
        let held = self.held.lock();
        held.as_ref().is_some_and(|held| !held.call.is_overdue())
    }

    /// Ends the open call, if there is one.
    pub(crate) fn end(&self) {
        let held = self.held.lock().take();
        if let Some(held) = held {
            self.count(&held.span, held.outcome, held.call.end());
        }
    }

    fn count(&self, span: &Span, outcome: &str, cost: CallCost) {
        span.record("outcome", outcome);
        self.series.call(outcome, cost.cpu_time, cost.log_dropped);
        if cost.log_dropped > 0 {
            tracing::warn!(target: "configurator::guest", parent: span, "the log has dropped {} lines of this call, which exceed its limits", cost.log_dropped);
        }
    }
}

fn reads_only_objects(suspension: &HandlerOutput) -> bool {
    let mut reads = suspension.reads.iter();
    reads
        .all(|read| matches!(read.operation, Operation::Kubernetes(_)) || member_of(read).is_some())
}
