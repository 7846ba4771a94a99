//! Handler requests to the Kubernetes API, sent to the embedded API and to a mock API.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "tests"
)]

mod cluster;
mod deletions;
mod exec;
mod faults;
mod inquiries;
mod lists;
mod mock_api;
mod preconditions;
mod requests;
mod verbs;
mod writes;
