//! The programs of the latest release keep working, and the stored data of every release opens. The fixtures are in `tests/compat`.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "tests"
)]

mod contract;
mod first;
mod format;
mod modules;
mod released;
