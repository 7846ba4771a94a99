//! Changes an inventory in memory, and gives each new member its nonce.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use configurator_core::digest::digest_of;
use configurator_core::fault::Fault;
use configurator_core::graph::plan::Action;
use configurator_core::time::Timestamp;

use super::faults::invalid;
use super::live::LiveSet;

/// The number of bytes in a nonce.
const NONCE_SIZE: usize = 12;

/// Applies the records, and returns whether the inventory has gained a member.
///
/// A handler that reads a member also reads its nonce, and its later draws depend on that. A simulation therefore needs predictable ones.
pub(super) fn record_all(
    set: &mut LiveSet,
    records: Vec<Action>,
    predictable_at: Option<Timestamp>,
) -> Result<bool, Fault> {
    set.is_watched &= records.is_empty();
    // One system call provides all nonces.
    let mut nonces = vec![[0; NONCE_SIZE]; records.len()];
    if predictable_at.is_none() && records.iter().any(|it| matches!(it, Action::Record(..))) {
        getrandom::fill(nonces.as_flattened_mut())
            .map_err(|error| invalid(format!("cannot generate nonces: {error}")))?;
    }
    let mut has_gained = false;
    for (record, nonce) in records.into_iter().zip(nonces) {
        let mut nonce = URL_SAFE_NO_PAD.encode(nonce);
        if let (Some(now), Action::Record(key, _)) = (predictable_at, &record) {
            // A member that returns finds another time, or another version of the inventory.
            let key = format!("{key:?} {now}");
            let parts = [&*set.stored.owner.uid, set.stored.version(), &key];
            let digest = digest_of(parts.map(str::as_bytes));
            nonce = digest.chars().take(nonce.len()).collect();
        }
        set.members.record(record, || {
            has_gained = true;
            nonce
        });
    }
    Ok(has_gained)
}
