//! Tests of schemas. They form one program, so that their common code compiles once.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "tests"
)]

mod apply;
mod costs;
mod custom;
mod defaults;
mod laws;
mod rules;
mod tables;
