//! Assigns objects to shards, and shards to hosts.

use std::collections::{BTreeMap, BTreeSet};

use sha2::{Digest, Sha256};

/// The maximum number of shards.
pub const MAX_SHARDS: u16 = 256;

/// Returns the shard of the object with this uid. No other property of the object affects it.
#[must_use]
pub fn shard_of(uid: &str, shards: u16) -> u16 {
    let number = weight(uid, "") % u64::from(shards.max(1));
    u16::try_from(number).unwrap_or_default()
}

/// Assigns each shard to one of the hosts in `members`, as evenly as possible. Few shards move when a host joins or leaves.
///
/// Each shard goes to the highest-ranking host (rendezvous hashing) that does not yet have its full share. Without hosts, the result is
/// empty.
#[must_use]
pub fn assign<'a>(members: &BTreeSet<&'a str>, shards: u16) -> Vec<&'a str> {
    if members.is_empty() {
        return Vec::new();
    }
    let share = usize::from(shards) / members.len();
    let mut remainder = usize::from(shards) % members.len();
    let mut loads: BTreeMap<&str, usize> = BTreeMap::new();
    (0..shards)
        .filter_map(|shard| {
            let shard = shard.to_string();
            // No host gets more than one of the shards that remain after an even split.
            let max_load = share + usize::from(remainder > 0);
            let load = |member: &str| loads.get(member).copied().unwrap_or_default();
            let member = members
                .iter()
                .filter(|member| load(member) < max_load)
                .max_by_key(|member| weight(member, &shard))?;
            let load = loads.entry(member).or_default();
            *load += 1;
            remainder -= usize::from(*load > share);
            Some(*member)
        })
        .collect()
}

fn weight(member: &str, shard: &str) -> u64 {
    let mut hash = Sha256::new();
    hash.update(member);
    hash.update([0]);
    hash.update(shard);
    let first = hash.finalize().into_iter().take(8);
    first.fold(0, |number, byte| number << 8 | u64::from(byte))
}
