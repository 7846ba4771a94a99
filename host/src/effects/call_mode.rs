//! The modes in which the host calls handlers.
//!
//! A *turn* is the permission to run one call.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use configurator_core::handler::{CallLimits, HandlerInput};
use configurator_core::run::Call;
use configurator_guest::call_queue::CallQueue;
use configurator_guest::log::LogSink;
use configurator_guest::module::Module;
use configurator_guest::report::CallReport;
use configurator_guest::runtime::{CallProgress, GuestRuntime, Invocation};
use configurator_tasks::clock::SharedClock;

/// The mode in which the host calls handlers.
#[derive(Debug, Clone, Default)]
pub enum CallMode {
    /// Runs several calls at a time. Long calls move off the task's thread.
    #[default]
    Parallel,
    /// Runs calls on the task's thread. The simulator uses this mode, because time must not pass while a handler runs.
    Inline,
    /// Runs calls on the task's thread, and each call takes a declared time. Tests in virtual time use this mode.
    Charged(ChargedCalls),
}

impl CallMode {
    /// Calls a handler on the thread that this mode requires, without charging time for it.
    pub(crate) async fn call(
        &self,
        guest: &GuestRuntime,
        module: &Arc<Module>,
        handler: &str,
        input: &Arc<HandlerInput>,
        limits: CallLimits,
        log: LogSink,
    ) -> CallReport {
        let call = Invocation::new(guest, module, handler, input.clone(), limits, log);
        self.start(call).await.into_report()
    }

    /// Works like [`call`](Self::call), but returns a call that asks for reads instead of ending it.
    pub(crate) async fn start(&self, call: Invocation) -> CallProgress {
        match self {
            Self::Parallel => call.start().await,
            Self::Inline | Self::Charged(_) => call.start_blocking(),
        }
    }
}

/// A function that returns the duration of a call.
type DurationFn = dyn Fn(&Call) -> Duration + Send + Sync;

/// Calls that take a declared time on the host's clock. They queue for turns like calls through
/// [`GuestRuntime::call`](configurator_guest::runtime::GuestRuntime::call).
#[derive(Clone)]
pub struct ChargedCalls {
    queue: Arc<CallQueue>,
    duration: Arc<DurationFn>,
}

impl fmt::Debug for ChargedCalls {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ChargedCalls")
            .field("tick", &self.queue.tick())
            .finish_non_exhaustive()
    }
}

impl ChargedCalls {
    /// Creates a queue with `parallel_calls` turns for short calls, and the same number for long calls. `duration` declares how long each
    /// call takes.
    #[must_use]
    pub fn new(
        parallel_calls: u32,
        tick: Duration,
        duration: impl Fn(&Call) -> Duration + Send + Sync + 'static,
    ) -> Self {
        Self {
            queue: Arc::new(CallQueue::new(parallel_calls, parallel_calls, tick)),
            duration: Arc::new(duration),
        }
    }

    /// Waits for turns as a real call does, and sleeps for the duration of the call.
    pub(crate) async fn charge(&self, call: &Call, limits: &CallLimits, clock: &SharedClock) {
        let duration = (self.duration)(call);
        let mut queued = self.queue.enqueue(limits, 0);
        loop {
            queued.take_turn().await;
            let mut remaining = duration;
            if !queued.is_long() {
                let short = duration.min(self.queue.tick());
                clock.sleep(short).await;
                remaining = remaining.saturating_sub(short);
                if remaining.is_zero() {
                    break;
                }
            }
            if let Some(_turn) = queued.exchange_turn() {
                clock.sleep(remaining).await;
                break;
            }
        }
        queued.end(duration);
    }
}
