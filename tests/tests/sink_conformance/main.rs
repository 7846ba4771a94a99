//! One suite for every implementation of a store: what holds for the embedded ones must hold for real servers.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "tests"
)]

mod concurrency;
mod fixture;
mod partitions;
mod secrets;
mod transactions;
