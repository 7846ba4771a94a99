//! The secret store on a real Vault: logins, token lifetimes, outages and refusals. `tests/tests/real/sink_conformance` compares its
//! storage behavior with the other stores.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "tests"
)]

mod vault;
