#![doc = include_str!("../README.md")]

pub mod declaration;
pub mod host;
pub mod resource;
pub mod rights;
pub mod scope;

pub mod call_mode;
mod cipher;
pub mod controller;
pub mod declarative;
mod dry_run;
pub mod executor;
mod headers;
mod idempotency;
mod identification;
mod impersonation;
pub mod kubernetes_faults;
pub mod ledger;
pub mod preview;
mod readiness;
pub mod recording;
pub mod redaction;
pub mod response_budget;
pub mod seal;
mod sets;
pub mod shards;

pub mod clock;
pub mod cluster;
pub mod events;
pub mod metrics;
pub mod module_source;
pub mod mutex;
#[cfg(any(feature = "http", feature = "oci"))]
pub mod network;
pub mod objects;
pub mod observer;
mod repoll;
pub mod sinks;
pub mod suspect_requests;
pub mod tasks;
pub mod testplane;
mod watched;
pub mod workloads;
