//! The cache saves requests, and changes no outcome.

mod counts;
mod differential;
mod equivalence;
mod stage;
pub mod tap;
mod workloads;
