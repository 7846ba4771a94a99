//! Tests of the embedded API. They form one program, so that their common code compiles once.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "tests"
)]

mod client;
mod custom;
mod deletion;
mod kubectl;
mod namespace_defaults;
mod paging;
mod robustness;
mod support;
mod verbs;
mod watch;
mod webhooks;
