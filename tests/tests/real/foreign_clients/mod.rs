//! Third-party clients: informers of client-go and of the official Python and Java clients, a controller-runtime manager, and kopf
//! operators. Each runs against the served embedded API and against a real control plane, and must produce the same results.
//!
//! `cargo xtask test --full upstream` builds the clients. kubectl has its own tests, next to the embedded API.

mod cluster;
mod informers;
mod kopf;
mod manager;
mod official;
mod program;
mod typed;
