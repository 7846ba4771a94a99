//! Suites that run on real servers, with their counterparts on the embedded ones.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "tests"
)]

/// The allocator of the program, which is faster than that of the system.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

#[path = "../../../host/guest/tests/fixture/mod.rs"]
mod fixture;

mod api_conformance;
mod backup;
mod bad_servers;
mod cluster_store;
mod console;
mod deploy;
mod end_to_end;
mod everyday;
mod faults;
mod foreign_clients;
mod incidents;
mod manifests;
mod pods;
mod registry;
mod samples;
mod savings;
mod sets;
mod shards;
mod sink_conformance;
mod store_access;
mod store_commands;
mod tenancy;
mod webhooks;
