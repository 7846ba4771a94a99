//! Suites that run mostly on the embedded API and stores.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "tests"
)]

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
