//! Takes a call through its turns and attempts, until it finishes or pauses for reads.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::Arc;
use std::time::{Duration, Instant};

use configurator_core::handler::{CallFault, CallLimits, HandlerInput};

use super::GuestRuntime;
use super::paused::{PausedCall, Permit};
use crate::call::{Caller, InstanceRequirement, PendingCall, Start, check_call};
use crate::call_queue::{HeldTurn, QueuedCall};
use crate::drive::{DriveError, Fiber, Progress, drive_blocking, run_until_yield};
use crate::log::{LogSink, deduplicated};
use crate::long_calls;
use crate::module::Module;
use crate::reads::{Mailbox, Stop};
use crate::report::CallReport;
use crate::shares::{CallMeter, Share};
use crate::slots::Slot;

/// The report of an attempt, or the kind of instance that the next attempt needs.
pub(super) type Attempted = Result<CallReport, InstanceRequirement>;

/// The part of an attempt up to its next reads.
type Segment = Fiber<'static, Stop<Attempted>>;

/// A call that has finished or paused.
pub struct CallProgress {
    /// The result, and the cost so far. For a paused call, the result is a suspension with its reads.
    pub report: CallReport,
    /// The call, if it can continue.
    pub paused: Option<Box<PausedCall>>,
}

impl CallProgress {
    pub(super) fn failed(fault: CallFault) -> Self {
        Self {
            report: CallReport::not_started(fault),
            paused: None,
        }
    }

    /// Returns the report, and ends a paused call.
    #[must_use]
    pub fn into_report(mut self) -> CallReport {
        if let Some(paused) = self.paused {
            self.report.cost = paused.end();
        }
        self.report
    }
}

/// A call that pauses when its handler asks for reads.
pub struct Invocation {
    pub(super) runtime: GuestRuntime,
    pub(super) module: Arc<Module>,
    pub(super) handler: Arc<str>,
    /// The input with all answers so far, so that a further attempt asks for none of them again.
    pub(super) input: Arc<HandlerInput>,
    pub(super) limits: CallLimits,
    pub(super) mailbox: Arc<Mailbox>,
    /// The CPU time that the caller has spent on answers.
    pub(super) answer_time: Duration,
    queue_time: Duration,
    /// The hash of the namespace whose share the call uses, or 0.
    namespace: u64,
    meter: Arc<CallMeter>,
    log: Box<dyn Fn() -> LogSink + Send + Sync>,
}

impl Invocation {
    /// Prepares a call. The arguments are those of [`GuestRuntime::call`].
    #[must_use]
    pub fn new(
        runtime: &GuestRuntime,
        module: &Arc<Module>,
        handler: &str,
        input: Arc<HandlerInput>,
        limits: CallLimits,
        log: LogSink,
    ) -> Self {
        Self {
            runtime: runtime.clone(),
            module: Arc::clone(module),
            handler: handler.into(),
            input,
            limits,
            mailbox: Arc::default(),
            answer_time: Duration::ZERO,
            queue_time: Duration::ZERO,
            namespace: 0,
            meter: Arc::default(),
            log: Box::new(deduplicated(log)),
        }
    }

    /// Gives the call the share of its objects' namespace, within that of its owner.
    #[must_use]
    pub fn in_namespace(mut self, namespace: &str) -> Self {
        if !namespace.is_empty() {
            let mut hash = DefaultHasher::new();
            namespace.hash(&mut hash);
            self.namespace = hash.finish();
        }
        self
    }

    /// Reports the call's CPU time to this meter.
    #[must_use]
    pub fn metered(self, meter: Arc<CallMeter>) -> Self {
        Self { meter, ..self }
    }

    /// Starts the call as [`GuestRuntime::call`] does.
    pub async fn start(self) -> CallProgress {
        self.run(None).await.unwrap_or_else(CallProgress::failed)
    }

    /// Starts the call as [`GuestRuntime::call_blocking`] does.
    #[must_use]
    pub fn start_blocking(self) -> CallProgress {
        self.run_blocking(None).unwrap_or_else(CallProgress::failed)
    }

    pub(super) async fn run(
        mut self,
        mut resumed: Option<(Segment, HeldTurn)>,
    ) -> Result<CallProgress, CallFault> {
        let inner = Arc::clone(&self.runtime.inner);
        let mut queued = inner
            .queue
            .enqueue(&self.limits, self.check()?)
            .in_namespace(self.namespace);
        let meter = Arc::clone(&self.meter);
        let mut share = Share::new(
            &inner.shares,
            self.limits.group ^ u128::from(self.namespace),
            &meter,
        );
        let mut need = InstanceRequirement::Any;
        loop {
            let segment = match resumed.take() {
                Some((segment, turn)) => {
                    queued.resume(turn, self.answer_time);
                    segment
                }
                None => {
                    let wait_started_at = Instant::now();
                    let start = self.admit(need, &mut queued, &mut share).await?;
                    self.queue_time = self.queue_time.saturating_add(wait_started_at.elapsed());
                    self.attempt(start)
                }
            };
            match run_in_turn(segment, &mut queued, &mut share, &inner.caller).await? {
                // The call runs again, with a long turn.
                None => {}
                Some(Stop::Finished(Err(next))) => {
                    drop(queued.take_held());
                    need = next;
                }
                Some(Stop::Finished(Ok(mut report))) => {
                    queued.end(report.cost.cpu_time);
                    report.cost.queue_time = self.queue_time;
                    return Ok(CallProgress {
                        report,
                        paused: None,
                    });
                }
                Some(Stop::Reading(mut round, attempt)) => {
                    let permit = Permit::Turn(queued.take_held());
                    queued.end(round.cost.cpu_time);
                    round.cost.queue_time = self.queue_time;
                    return Ok(PausedCall::progress(self, *round, attempt, permit));
                }
            }
        }
    }

    pub(super) fn run_blocking(
        self,
        mut resumed: Option<(Segment, Slot)>,
    ) -> Result<CallProgress, CallFault> {
        self.check()?;
        let caller = &self.runtime.inner.caller;
        let mut need = InstanceRequirement::Any;
        loop {
            let (segment, slot) = match resumed.take() {
                Some(resumed) => resumed,
                None => {
                    let start = match caller.try_start(&self.module, &self.limits, need) {
                        Some(start) => start,
                        None => {
                            Start::New(caller.queue(&self.module, &self.limits, need)?.blocking())
                        }
                    };
                    (self.attempt(start), caller.slots.take())
                }
            };
            match drive_blocking(segment)? {
                Stop::Finished(Err(next)) => need = next,
                Stop::Finished(Ok(report)) => {
                    return Ok(CallProgress {
                        report,
                        paused: None,
                    });
                }
                Stop::Reading(round, attempt) => {
                    return Ok(PausedCall::progress(
                        self,
                        *round,
                        attempt,
                        Permit::Slot(slot),
                    ));
                }
            }
        }
    }

    /// Validates the call, and returns the size of its input in bytes.
    fn check(&self) -> Result<u64, CallFault> {
        let memory = self.runtime.memory().limit();
        check_call(
            &self.module,
            &self.handler,
            &self.input,
            &self.limits,
            memory,
        )
    }

    /// Waits for a turn, and for the instance or memory that the call starts with.
    async fn admit(
        &self,
        need: InstanceRequirement,
        queued: &mut QueuedCall<'_>,
        share: &mut Share<'_>,
    ) -> Result<Start, CallFault> {
        let caller = &self.runtime.inner.caller;
        if queued.needs_long_turn() {
            share.wait(false);
        }
        queued.take_turn().await;
        while queued.is_long() && share.must_defer() {
            queued.give_way();
            share.defer().await;
            queued.take_turn().await;
        }
        if let Some(start) = caller.try_start(&self.module, &self.limits, need) {
            return Ok(start);
        }
        let memory = caller.queue(&self.module, &self.limits, need)?;
        share.wait(true);
        Ok(Start::New(queued.wait_for(memory).await))
    }

    fn attempt(&self, start: Start) -> Segment {
        let inner = Arc::clone(&self.runtime.inner);
        let call = PendingCall {
            module: Arc::clone(&self.module),
            handler: Arc::clone(&self.handler),
            input: Arc::clone(&self.input),
            limits: self.limits,
            log: (self.log)(),
            keys: self.runtime.keys,
            meter: Arc::clone(&self.meter),
            mailbox: Arc::clone(&self.mailbox),
        };
        let attempt = async move { inner.caller.attempt(&call, start).await };
        self.mailbox.until_read(Box::pin(attempt), None)
    }
}

/// Runs a fiber to its end: on this thread while the call is short, then with a long turn. The call keeps its turn. Aborts the fiber and
/// returns `None` if no long turn is free, or if another team is due.
async fn run_in_turn<T: Send + 'static>(
    fiber: Fiber<'static, T>,
    queued: &mut QueuedCall<'_>,
    share: &mut Share<'_>,
    caller: &Caller,
) -> Result<Option<T>, DriveError> {
    let fiber = match queued.needs_long_turn() {
        true => fiber,
        false => match run_until_yield(fiber)? {
            Progress::Finished(result) => return Ok(Some(result)),
            Progress::Yielded(fiber) => fiber,
        },
    };
    if !queued.is_long() && share.must_defer() {
        queued.give_way();
        return Ok(None);
    }
    let Some(turn) = queued.exchange_turn() else {
        return Ok(None);
    };
    share.run();
    let must_abort = |cpu_time| share.end_slice(cpu_time);
    let Some((turn, result)) =
        long_calls::run(turn, fiber, &caller.ticker, &caller.budget, must_abort).await?
    else {
        return Ok(None);
    };
    queued.keep_long_turn(turn);
    Ok(Some(result))
}
