//! The decision logic of the configurator runtime: pure functions and state machines.
//!
//! Nothing here does I/O, awaits, reads a clock or generates a random number. Time and random seeds are arguments. The functions return
//! actions as data, and the host executes them.

#[cfg(test)]
mod fixtures;

pub mod count;
pub mod document;
pub mod fault;
pub mod field;
pub mod handler;
mod identifiers;
pub mod related;
pub mod request;
pub mod result;
mod text;
mod text_or_bytes;
pub mod time;
pub mod trigger;
pub mod unreported;

pub mod authorization;
pub mod backoff;
pub mod canary;
pub mod capability;
pub mod ceiling;
pub mod companion;
pub mod configurator;
pub mod content;
pub mod desired;
pub mod digest;
pub mod effect;
pub mod endpoint;
pub mod evidence;
pub mod field_manager;
pub mod first_readiness;
pub mod glob;
pub mod graph;
pub mod kubernetes_call;
pub mod last_good;
pub mod layers;
pub mod lifecycle;
pub mod loop_guard;
pub mod machine;
pub mod managed_versions;
pub mod metric;
pub mod module;
pub mod nulls;
pub mod output;
pub mod parking;
pub mod partition;
pub mod pipeline;
pub mod plan;
pub mod projection;
pub mod queue;
pub mod records;
pub mod restore;
pub mod retry;
pub mod ring;
pub mod rollout;
pub mod rounds;
pub mod run;
pub mod service_account;
pub mod spelling;
pub mod webhook_reads;
