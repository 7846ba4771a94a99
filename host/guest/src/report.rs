//! The outcome and cost of a call.

use std::time::Duration;

use configurator_core::handler::{CallFault, HandlerOutput};

/// The outcome of one call, and what it cost.
#[derive(Debug, Clone, PartialEq)]
pub struct CallReport {
    /// The output, or the fault that prevented it.
    pub result: Result<HandlerOutput, CallFault>,
    /// The cost of the call. All zero if the call never started.
    pub cost: CallCost,
}

/// The resources that a call used.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct CallCost {
    /// The CPU time of the threads that ran the call. It covers instantiation, the module's own work, and the conversion of input and
    /// output.
    pub cpu_time: Duration,
    /// The wall time of the same work, excluding the wait for a turn (the opportunity to run one call).
    pub wall_time: Duration,
    /// The time that the call waited for its turn. See [`GuestOptions::parallel_calls`](crate::options::GuestOptions::parallel_calls).
    pub queue_time: Duration,
    /// The peak linear memory of the instance, in bytes.
    pub memory_peak: u64,
    /// The number of log lines that the runtime delivered.
    pub log_lines: u32,
    /// The number of log lines that the runtime dropped because of [`LogLimits`](crate::options::LogLimits).
    pub log_dropped: u64,
}

impl CallReport {
    /// Returns the report of a call that never started.
    pub(crate) fn not_started(fault: CallFault) -> Self {
        Self {
            result: Err(fault),
            cost: CallCost::default(),
        }
    }
}
