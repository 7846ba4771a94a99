//! Shows what a host does, without secrets: metrics, Events, log lines and readiness reports.

pub(crate) mod call_report;
pub(crate) mod cause;
pub(crate) mod cleanup_events;
pub mod events;
pub mod metrics;
pub mod observer;
pub mod redaction;
pub mod report;
