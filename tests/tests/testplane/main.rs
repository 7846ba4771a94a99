//! IntegrationTests and LoadTests, and the command that runs them.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "tests"
)]

mod command;
mod functions;
mod load;
mod options;
mod pitfalls;
mod scene;
mod steps;
