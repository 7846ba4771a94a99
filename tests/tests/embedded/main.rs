//! Suites that run mostly on the embedded API and stores.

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

mod authorization;
mod batches;
mod cache;
mod controller;
mod declarations;
mod explore;
mod extensions;
mod fairness;
mod handler_metrics;
mod idempotency;
mod machine;
mod power_loss;
mod real_application;
mod recording;
mod reload;
mod restore;
mod scenarios;
mod schedules;
mod scripted_cluster;
mod secret_exits;
mod testplane;
mod unreadable;
mod workloads;
