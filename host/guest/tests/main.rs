//! Tests of the guest runtime. They form one program, so that their common code compiles once.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "tests"
)]

mod cache;
mod calls;
mod compile;
mod determinism;
mod fixture;
mod hostile;
mod load;
mod memory;
mod output_fields;
mod plan_fields;
mod slices;
mod source;
mod wasi;
