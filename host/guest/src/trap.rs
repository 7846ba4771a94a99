//! Converts wasmtime's errors to faults.

use std::fmt::Write as _;

use configurator_core::handler::{CallFault, CallLimits};
use wasmtime::{Trap, WasmBacktrace};

use crate::deadline::DeadlineExceeded;
use crate::frames;
use crate::limiter::MemoryExceeded;
use crate::state::CallState;

/// The reason why a guest runs.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Step {
    /// The host loads the module, under its own limits.
    Load,
    /// The host calls a handler, under the limits of a Configurator.
    Handle,
}

/// An allowance for the host-side overhead of values. For example, a list of empty strings is larger on the host than in the guest.
const OVERHEAD: u64 = 1 << 20;

/// Returns the maximum host memory for one transfer from the guest, in bytes. This bound applies before the host counts the exact size.
///
/// wasmtime checks the bound before copying, so an output that exceeds it uses no host memory.
pub(crate) fn transfer_limit(limits: &CallLimits) -> usize {
    let bytes = limits
        .output_size
        .saturating_mul(4)
        .saturating_add(OVERHEAD);
    usize::try_from(bytes).unwrap_or(usize::MAX)
}

/// Returns the fault that explains why the guest did not return.
pub(crate) fn classify(
    error: &wasmtime::Error,
    limits: &CallLimits,
    state: &CallState,
    step: Step,
) -> CallFault {
    if let Some(fault) = error.downcast_ref::<CallFault>() {
        return fault.clone();
    }
    let backtrace = error.downcast_ref::<WasmBacktrace>();
    let with_tail = |cause: String| message(cause, backtrace, state);
    if let Some(exceeded) = error.downcast_ref::<DeadlineExceeded>() {
        let remedy = match step {
            Step::Load => "",
            Step::Handle => "; if it needs more time, raise spec.limits.deadline",
        };
        return CallFault::Deadline {
            deadline: limits.deadline,
            message: with_tail(format!("{exceeded}{remedy}")),
        };
    }
    if let Some(exceeded) = error.downcast_ref::<MemoryExceeded>() {
        return CallFault::Memory {
            limit: state.limiter.limit(),
            message: with_tail(exceeded.to_string()),
        };
    }
    if error.downcast_ref::<Trap>() == Some(&Trap::StackOverflow) {
        return CallFault::Stack {
            message: with_tail("too many nested calls".into()),
        };
    }
    if error.is::<wasmtime::PoolConcurrencyLimitError>() {
        return CallFault::Host {
            message: causes(error),
        };
    }
    // If the error has no guest frames, the failure happened after the guest returned, while the host read its output.
    if backtrace.is_none() && error.downcast_ref::<Trap>() == Some(&Trap::HostcallFuelExhausted) {
        return CallFault::OutputTooLarge {
            size: transfer_limit(limits) as u64,
            limit: limits.output_size,
        };
    }
    if backtrace.is_none() && !error.is::<Trap>() {
        return CallFault::Trap {
            message: with_tail(error.root_cause().to_string()),
        };
    }
    CallFault::Trap {
        message: with_tail(causes(error)),
    }
}

/// Returns the causes without the backtrace, outermost first.
fn causes(error: &wasmtime::Error) -> String {
    let mut text = String::new();
    for cause in error.chain() {
        let cause = cause.to_string();
        if cause.starts_with("error while executing at wasm backtrace") {
            continue;
        }
        if !text.is_empty() {
            text.push_str(": ");
        }
        text.push_str(&cause);
    }
    text
}

fn message(mut text: String, backtrace: Option<&WasmBacktrace>, state: &CallState) -> String {
    if let Some(backtrace) = backtrace {
        text.push_str(&frames::render(&backtrace.to_string()));
    }
    let tail = state.log.tail();
    if !tail.is_empty() {
        // The mark tells the redactor that the tail may start inside a secret.
        let cut = if state.log.is_cut() { "…" } else { "" };
        let _ = write!(text, "\nthe end of its log:\n{cut}{tail}");
    }
    text
}
