//! One suite for every implementation of a store. The embedded stores and the real servers must behave the same.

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
