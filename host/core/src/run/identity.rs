//! The id of a run, and the seeds that are derived from it.

use sha2::{Digest, Sha256};

use super::{Chain, RunMember};
use crate::digest::digest_of;
use crate::retry::Attempts;

pub(super) fn run_id(configurator_uid: &str, chain: Chain, members: &[RunMember]) -> String {
    let chain: &[u8] = match chain {
        Chain::Phases => b"phases",
        Chain::Deletion => b"deletion",
    };
    let contents: Vec<_> = members
        .iter()
        .map(|member| member.content.bytes())
        .collect();
    let members = members.iter().zip(&contents);
    let members = members.flat_map(|(member, content)| [member.uid.as_bytes(), content]);
    digest_of(
        [configurator_uid.as_bytes(), chain]
            .into_iter()
            .chain(members),
    )
}

/// Returns the id that all entries of one visit to a phase share. An entry is one invocation of a handler by a machine.
pub(super) fn visit_id(configurator_uid: &str, phase: &str, visit: u64, uids: &[&str]) -> String {
    let visit = visit.to_be_bytes();
    let parts = [
        configurator_uid.as_bytes(),
        b"machine",
        phase.as_bytes(),
        &visit,
    ];
    let members = uids.iter().map(|uid| uid.as_bytes());
    digest_of(parts.into_iter().chain(members))
}

/// Returns the random seed for a handler. It is below 2^53, so that every language represents it exactly.
pub(super) fn handler_seed(run_id: &str, node: &str, entry: u32) -> u64 {
    seed(run_id, node, entry) >> 11
}

/// Returns the seed that varies the delay after the next failure.
pub(super) fn jitter(run_id: &str, attempts: Attempts) -> u64 {
    seed(run_id, "backoff", attempts.failures.saturating_add(1))
}

fn seed(run_id: &str, node: &str, entry: u32) -> u64 {
    let mut hash = Sha256::new();
    hash.update(run_id.as_bytes());
    hash.update([0]);
    hash.update(node.as_bytes());
    hash.update(entry.to_be_bytes());
    let digest = hash.finalize();
    let bytes = digest.iter().take(8);
    bytes.fold(0, |seed, byte| (seed << 8) | u64::from(*byte))
}
