//! Controller behavior for objects and runs that the scenarios in virtual time do not cover.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "tests"
)]

mod failures;
mod finalizers;
mod fixture;
mod misbehavior;
mod parameters;
mod readiness;
mod response_memory;
mod selection;
mod shutdown;
mod throttling;
mod watches;
