//! The host swaps a module while its runs are in progress.

#[path = "../../../host/guest/tests/fixture/mod.rs"]
mod fixture;

mod canary;
mod files;
mod machine;
mod restart;
mod storm;
mod swap;
