//! The host's state for a call while the module instance runs.

use crate::limiter::MemoryLimiter;
use crate::log::CallLog;
use crate::reads::ReadPort;
use crate::report::CallCost;
use crate::wasi::Wasi;

/// The data of a wasmtime `Store`.
pub(crate) struct CallState {
    pub(crate) limiter: MemoryLimiter,
    pub(crate) log: CallLog,
    pub(crate) wasi: Wasi,
    /// `None` in `describe`, and once reads have stayed without answers.
    pub(crate) reads: Option<ReadPort>,
}

impl CallState {
    pub(crate) const fn new(limiter: MemoryLimiter, log: CallLog, wasi: Wasi) -> Self {
        Self {
            limiter,
            log,
            wasi,
            reads: None,
        }
    }

    /// Returns the cost of the call, excluding its time.
    pub(crate) fn cost(&self) -> CallCost {
        CallCost {
            memory_peak: self.limiter.peak(),
            log_lines: self.log.lines(),
            log_dropped: self.log.dropped(),
            ..CallCost::default()
        }
    }
}
