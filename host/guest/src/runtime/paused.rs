//! A call that waits inside `try-read`.

use std::sync::Arc;
use std::time::Duration;

use configurator_core::handler::HandlerInput;
use configurator_core::result::{RequestResult, ResultEntry};

use super::GuestRuntime;
use super::invocation::{Attempted, CallProgress, Invocation};
use crate::call_queue::HeldTurn;
use crate::deadline::{cpu_since, thread_cpu_nanos};
use crate::drive::{Fiber, drive_blocking, run_until_yield};
use crate::module::Module;
use crate::reads::Round;
use crate::report::{CallCost, CallReport};
use crate::slots::Slot;

/// A call that waits for the answers to its reads.
///
/// It keeps its memory and its turn. The caller must therefore [resume](Self::resume) or [end](Self::end) it on the same thread, before it
/// waits for anything or makes another call.
pub struct PausedCall {
    // Fields drop in order, and the instance must not outlive its permit.
    attempt: Fiber<'static, Attempted>,
    permit: Permit,
    call: Invocation,
    read_names: Vec<String>,
    cost: CallCost,
    /// The thread's CPU clock at the pause, in nanoseconds.
    paused_at: i64,
}

/// The permission to have an instance.
pub(super) enum Permit {
    Turn(HeldTurn),
    Slot(Slot),
}

impl PausedCall {
    pub(super) fn progress(
        call: Invocation,
        Round { suspension, cost }: Round,
        attempt: Fiber<'static, Attempted>,
        permit: Permit,
    ) -> CallProgress {
        let paused = Self {
            attempt,
            permit,
            call,
            read_names: Vec::from_iter(suspension.reads.iter().map(|read| read.name.clone())),
            cost,
            paused_at: thread_cpu_nanos(),
        };
        CallProgress {
            report: CallReport {
                result: Ok(suspension),
                cost,
            },
            paused: Some(Box::new(paused)),
        }
    }

    /// Returns whether the caller has worked on the answers for more than a tick of CPU time, and should end the call.
    #[must_use]
    pub fn is_overdue(&self) -> bool {
        self.answer_time() > self.call.runtime.inner.caller.tick
    }

    /// Returns whether a call with these arguments would repeat this one, and then find the answers to its reads.
    #[must_use]
    pub fn is_continued_by(
        &self,
        runtime: &GuestRuntime,
        module: &Arc<Module>,
        handler: &str,
        input: &HandlerInput,
    ) -> bool {
        let call = &self.call;
        let answered = self.answers_in(input).map(|answer| &answer.request_name);
        call.runtime.keys == runtime.keys
            && Arc::ptr_eq(&call.module, module)
            && *call.handler == *handler
            && call.input.context == input.context
            && answered.eq(&self.read_names)
    }

    /// Continues the call with the answers in an input that [continues](Self::is_continued_by) it. The limits apply to that input, and to
    /// the call as a whole.
    pub async fn resume(self: Box<Self>, input: Arc<HandlerInput>) -> CallProgress {
        let answers = self.answers_in(&input).cloned().collect();
        let answer_time = self.call.answer_time.saturating_add(self.answer_time());
        let mut call = self.call;
        (call.input, call.answer_time) = (input, answer_time);
        let segment = call.mailbox.until_read(self.attempt, Some(answers));
        let progress = match self.permit {
            Permit::Turn(turn) => call.run(Some((segment, turn))).await,
            Permit::Slot(slot) => call.run_blocking(Some((segment, slot))),
        };
        progress.unwrap_or_else(CallProgress::failed)
    }

    /// Ends the call without answers, and returns its cost.
    #[must_use]
    pub fn end(self: Box<Self>) -> CallCost {
        let started_at = thread_cpu_nanos();
        // Only an instance whose handler has returned can serve another call. Its output only repeats the reads.
        match (self.call.limits.instance_calls > 1, &self.permit) {
            (true, Permit::Turn(_)) => drop(run_until_yield(self.attempt)),
            (true, Permit::Slot(_)) => drop(drive_blocking(self.attempt)),
            (false, _) => drop(self.attempt),
        }
        CallCost {
            cpu_time: self.cost.cpu_time.saturating_add(cpu_since(started_at)),
            ..self.cost
        }
    }

    fn answer_time(&self) -> Duration {
        cpu_since(self.paused_at)
    }

    /// Returns the results that an input adds to the call's own.
    fn answers_in<'a>(&self, input: &'a HandlerInput) -> impl Iterator<Item = &'a RequestResult> {
        let own = self.call.input.last.as_ref();
        let results = input.last.iter().flat_map(|last| &last.request_results);
        results
            .skip(own.map_or(0, |last| last.request_results.len()))
            .filter_map(|(_, entry)| match entry {
                ResultEntry::One(result) => Some(result),
                ResultEntry::Group(_) => None,
            })
    }
}
