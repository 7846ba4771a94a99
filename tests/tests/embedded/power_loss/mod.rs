//! The embedded stores on a disk that loses what was not synced, tears writes, and fails at any operation.
//!
//! The generated histories contain concurrent calls, faults, process kills and power losses. Each history must be linearizable: acknowledged
//! writes persist, refused writes have no effect, and no partial write is visible. A watcher must see every change or be instructed to list
//! again. A failure prints the seed. Set `CONFIGURATOR_TEST_SEED=…` to replay it.

mod api;
mod config;
mod history;
mod linear;
mod secrets;

use configurator_core::fault::Fault;

use crate::power_loss::history::{Count, Outcome};

/// Classifies the result of a call to a sink's store. Only the fault's message indicates whether a write may have happened.
fn outcome<A>(result: Result<A, Fault>) -> Outcome<A> {
    match result {
        Ok(result) => Outcome::Returned(result),
        Err(fault) if fault.message.contains("is unknown") => Outcome::Unknown,
        Err(_) => Outcome::NoEffect,
    }
}

/// Checks that every kind of event occurred, because histories without faults prove nothing.
fn assert_all_happened(count: &Count) {
    let parts = [
        count.acknowledged,
        count.refused,
        count.unknown,
        count.power_losses,
        count.kills,
    ];
    assert!(
        parts
            .iter()
            .all(|part| *part > configurator_tiers::cases(0, 20)),
        "{count:?}"
    );
}
