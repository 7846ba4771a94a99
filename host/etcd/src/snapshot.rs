//! The data that a transaction read, and the conditions under which that data is still current.

use std::collections::BTreeMap;
use std::sync::Arc;

use configurator_core::layers::{Read, Write};
use etcd_client::{
    Compare, CompareOp, DeleteOptions, GetOptions, TxnOp, TxnOpResponse, TxnResponse,
};

use crate::commit::CommitOutcome;
use crate::{StoredValues, text};

/// The values of the keys that a transaction read, at one revision.
pub struct Snapshot {
    /// Values by key, without the prefix.
    pub stored: StoredValues,
    /// The revision at which each key was last written.
    revisions: BTreeMap<String, i64>,
    reads: Vec<Read>,
    revision: i64,
}

/// Returns the etcd operations for these reads.
pub fn read_operations(prefix: &str, reads: &[Read]) -> Vec<TxnOp> {
    let operation = |read: &Read| match read {
        Read::Key(key) => TxnOp::get(format!("{prefix}{key}"), None),
        Read::First {
            prefix: layer,
            limit,
        } => {
            let limit = i64::try_from(*limit).unwrap_or(i64::MAX);
            let options = GetOptions::new().with_prefix().with_limit(limit);
            TxnOp::get(format!("{prefix}{layer}"), Some(options))
        }
    };
    reads.iter().map(operation).collect()
}

impl Snapshot {
    /// Builds a snapshot from the response to the [`read_operations`] for these reads.
    pub fn new(prefix: &str, reads: &[Read], response: &TxnResponse) -> Self {
        Self::from_responses(
            prefix,
            reads,
            &response.op_responses(),
            revision_of(response),
        )
    }

    /// Builds a snapshot from a failed commit, for which etcd executed these reads instead of the writes.
    pub fn from_failed_commit(prefix: &str, reads: &[Read], committed: &CommitOutcome) -> Self {
        Self::from_responses(prefix, reads, &committed.responses, committed.revision)
    }

    /// Builds one snapshot per caller from the response to a batched read.
    pub fn from_batch(prefix: &str, batch: &[Arc<[Read]>], response: &TxnResponse) -> Vec<Self> {
        let revision = revision_of(response);
        let responses = response.op_responses();
        let mut responses = responses.as_slice();
        let mut snapshots = Vec::with_capacity(batch.len());
        for reads in batch {
            let (current, remaining) = responses.split_at(reads.len().min(responses.len()));
            snapshots.push(Self::from_responses(prefix, reads, current, revision));
            responses = remaining;
        }
        snapshots
    }

    fn from_responses(
        prefix: &str,
        reads: &[Read],
        responses: &[TxnOpResponse],
        revision: i64,
    ) -> Self {
        let mut stored = BTreeMap::new();
        let mut revisions = BTreeMap::new();
        for response in responses {
            let TxnOpResponse::Get(found) = response else {
                continue;
            };
            for pair in found.kvs() {
                let key = text(pair.key());
                let key = key.strip_prefix(prefix).unwrap_or(&key).to_owned();
                stored.insert(key.clone(), text(pair.value()));
                revisions.insert(key, pair.mod_revision());
            }
        }
        Self {
            stored,
            revisions,
            reads: reads.to_vec(),
            revision,
        }
    }

    /// Returns the conditions that must still hold for these writes to be valid.
    ///
    /// For a layer (a key prefix), the writes depend only on whether the layer is empty. If the layer has a key that the writes do not
    /// delete, the condition is that this key still exists. Otherwise, the condition is that the layer has no new key.
    pub fn conditions(&self, prefix: &str, writes: &[Write]) -> Vec<Compare> {
        self.reads
            .iter()
            .filter_map(|read| match read {
                Read::Key(key) => {
                    let revision = self.revisions.get(key).copied().unwrap_or_default();
                    let key = format!("{prefix}{key}");
                    Some(Compare::mod_revision(key, CompareOp::Equal, revision))
                }
                Read::First { prefix: layer, .. } => {
                    if is_layer_deleted(layer, writes) {
                        return None;
                    }
                    let witness = self
                        .stored
                        .range(layer.clone()..)
                        .map(|(key, _)| key)
                        .take_while(|key| key.starts_with(layer))
                        .find(|key| !is_deleted(key, writes));
                    Some(match witness {
                        Some(key) => {
                            let key = format!("{prefix}{key}");
                            Compare::create_revision(key, CompareOp::Greater, 0)
                        }
                        None => {
                            let layer = format!("{prefix}{layer}");
                            let next_revision = self.revision.saturating_add(1);
                            Compare::mod_revision(layer, CompareOp::Less, next_revision)
                                .with_prefix()
                        }
                    })
                }
            })
            .collect()
    }
}

/// Returns the store's revision at the time of the response.
pub fn revision_of(response: &TxnResponse) -> i64 {
    response.header().map_or(0, |header| header.revision())
}

fn is_layer_deleted(layer: &str, writes: &[Write]) -> bool {
    writes
        .iter()
        .any(|write| matches!(write, Write::DeletePrefix(dropped) if dropped == layer))
}

fn is_deleted(key: &str, writes: &[Write]) -> bool {
    writes
        .iter()
        .any(|write| matches!(write, Write::Delete(deleted) if deleted == key))
}

/// Returns operations that delete every key with this prefix, except these keys.
pub fn delete_prefix_except(prefix: &str, except: impl Iterator<Item = String>) -> Vec<TxnOp> {
    let mut except: Vec<String> = except.collect();
    except.sort();
    let mut operations = Vec::with_capacity(except.len() + 1);
    let mut start = prefix.as_bytes().to_vec();
    let delete = |start: &[u8], end: Vec<u8>| {
        (start < end.as_slice())
            .then(|| TxnOp::delete(start, Some(DeleteOptions::new().with_range(end))))
    };
    for key in except {
        operations.extend(delete(&start, key.clone().into_bytes()));
        start = [key.as_bytes(), &[0]].concat();
    }
    operations.extend(delete(&start, prefix_end(prefix)));
    operations
}

/// Returns the first key after all keys with this prefix.
pub fn prefix_end(prefix: &str) -> Vec<u8> {
    let mut end = prefix.as_bytes().to_vec();
    while let Some(last) = end.pop() {
        if let Some(next) = last.checked_add(1) {
            end.push(next);
            return end;
        }
    }
    // To etcd, this means "to the end of the key space".
    vec![0]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_end_of_a_prefix_is_the_next_key() {
        assert_eq!(prefix_end("a/"), b"a0");
        assert_eq!(prefix_end(""), [0]);
    }

    #[test]
    fn a_range_is_deleted_around_the_keys_that_are_written() {
        let keys = ["a/1".to_owned(), "a/0".to_owned()];
        assert_eq!(delete_prefix_except("a/", keys.into_iter()).len(), 3);
        assert_eq!(
            delete_prefix_except("a/", ["a/".to_owned()].into_iter()).len(),
            1
        );
        assert_eq!(delete_prefix_except("a/", std::iter::empty()).len(), 1);
    }
}
