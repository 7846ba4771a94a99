//! Takes the run of one object through its phases or through a turn of its machine, and publishes its result.
//!
//! A chain persists nothing about a run. After a crash, the object gets a new run.

pub(crate) mod current_call;
pub mod driver;
mod inspection;
mod interruption;
mod managed_versions;
mod marking;
pub(crate) mod object_records;
pub(crate) mod object_status;
pub(crate) mod tick_records;

pub(crate) mod preconditions;
pub(crate) mod progress;
mod sending;
pub(crate) mod slots;
pub(crate) mod steps;
mod succession;
pub(crate) mod turn;
