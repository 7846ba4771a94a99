//! Executes the requests of handlers.

pub mod call_mode;
pub mod declarative;
pub(crate) mod dry_run;
pub(crate) mod endpoints;
pub mod executor;
pub(crate) mod idempotency;
pub(crate) mod open_call;
pub mod parking;
pub(crate) mod phrases;
pub(crate) mod readiness;
pub(crate) mod slow_servers;
pub mod suspect_requests;
