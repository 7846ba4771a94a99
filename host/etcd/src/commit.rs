//! The writes of transactions. Concurrent commits share one request, each with its own conditions.

use std::collections::HashSet;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::Arc;

use configurator_core::fault::Fault;
use configurator_core::layers::{Read, Write};
use etcd_client::{Compare, Txn, TxnOp, TxnOpResponse, TxnResponse};

use crate::batcher::Batchable;
use crate::errors::RequestError;
use crate::snapshot::{delete_prefix_except, read_operations, revision_of};

/// The maximum number of operations per transaction: etcd's `max-txn-ops`. The count is the sum of the longest list at each nesting level.
pub const MAX_TXN_OPS: usize = 128;
/// The maximum bytes of keys and values per request. etcd's `max-request-bytes` is 1.5 MiB.
const MAX_BYTES: usize = 1 << 20;

/// Splits writes into parts that each fit one request.
pub fn parts_of(writes: &[Write]) -> impl Iterator<Item = &[Write]> {
    let mut rest = writes;
    std::iter::from_fn(move || {
        let mut bytes = 0;
        let fitting = rest.iter().take(MAX_TXN_OPS).take_while(|write| {
            bytes += match write {
                Write::Put(key, value) => key.len() + value.len(),
                Write::Delete(key) | Write::DeletePrefix(key) => key.len(),
            };
            bytes <= MAX_BYTES
        });
        rest.split_off(..fitting.count().max(1))
    })
}

/// A set of writes and their preconditions.
pub struct Commit {
    txn: Txn,
    /// The number of operations, counted as for [`MAX_TXN_OPS`].
    operations: usize,
    bytes: usize,
    /// Hashes of the keys that the commit writes, and of their layers. A layer is a key prefix that ends in `/`.
    writes: Vec<u64>,
    /// Hashes of the keys and layers that the commit depends on, and of the keys that it writes.
    depends_on: Vec<u64>,
    is_exclusive: bool,
}

/// A summary of the commits that are already in a request.
#[derive(Default)]
pub struct Load {
    commits: usize,
    operations: usize,
    bytes: usize,
    writes: HashSet<u64>,
    depends_on: HashSet<u64>,
    is_exclusive: bool,
}

/// The outcome of a commit.
pub struct CommitOutcome {
    /// True if etcd applied the commit. False if a precondition no longer holds.
    pub succeeded: bool,
    /// The responses to the commit's reads, if etcd did not apply the commit.
    pub responses: Vec<TxnOpResponse>,
    /// The revision of the store.
    pub revision: i64,
}

/// The reason why a commit failed or its outcome is unknown.
#[derive(Clone)]
pub struct CommitError {
    /// The fault to report.
    pub fault: Fault,
    /// The way to recover.
    pub recovery: Recovery,
}

/// The way to recover from a failed request.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Recovery {
    /// Retry shortly. etcd may already have applied the commit.
    RetryLater,
    /// Retry the commit alone. Another commit in the batch may have caused the refusal.
    RetryAlone,
    /// Do not retry.
    None,
}

impl Commit {
    /// Creates a commit. `conditions` refer to the results of `reads`. If a condition fails, etcd skips the writes and executes the reads
    /// again.
    pub fn new(prefix: &str, reads: &[Read], conditions: Vec<Compare>, writes: &[Write]) -> Self {
        let read_ops = read_operations(prefix, reads);
        let outer_ops = conditions.len().max(read_ops.len());
        let (operations, part_size) = split_into_parts(operations(prefix, writes), outer_ops);
        let mut commit = Self {
            operations: outer_ops.max(operations.len()) + part_size,
            txn: Txn::new()
                .when(conditions)
                .and_then(operations)
                .or_else(read_ops),
            bytes: 0,
            writes: Vec::new(),
            depends_on: Vec::new(),
            is_exclusive: false,
        };
        for read in reads {
            let key = match read {
                Read::Key(key) => key,
                Read::First { prefix, .. } => {
                    commit.is_exclusive |= !prefix.ends_with('/');
                    prefix
                }
            };
            // The key appears twice: in a condition and in a read.
            commit.bytes += 2 * key.len();
            commit.depends_on.push(hash_key(key));
        }
        for write in writes {
            match write {
                Write::Put(key, value) => {
                    commit.bytes += value.len();
                    commit.record_write(key);
                }
                Write::Delete(key) => commit.record_write(key),
                // Prefix deletes are rare, and the keys that they affect have no hashes.
                Write::DeletePrefix(_) => commit.is_exclusive = true,
            }
        }
        commit
    }

    fn record_write(&mut self, key: &str) {
        self.bytes += key.len();
        self.depends_on.push(hash_key(key));
        self.writes.push(hash_key(key));
        let layers = key.match_indices('/').map(|(index, _)| index + 1);
        self.writes
            .extend(layers.filter_map(|end| Some(hash_key(key.get(..end)?))));
    }

    /// Builds one request for all these commits.
    pub fn request(commits: &[Arc<Self>]) -> Txn {
        match commits {
            [commit] => commit.txn.clone(),
            commits => {
                let nested = commits.iter().map(|commit| TxnOp::txn(commit.txn.clone()));
                Txn::new().and_then(nested.collect::<Vec<_>>())
            }
        }
    }

    /// Returns the outcome of each commit from the response to their request.
    pub fn outcomes(commits: usize, transaction: &TxnResponse) -> Vec<CommitOutcome> {
        // Nested responses do not include the revision.
        let revision = revision_of(transaction);
        let outcome = |transaction: &TxnResponse| CommitOutcome {
            succeeded: transaction.succeeded(),
            responses: if transaction.succeeded() {
                Vec::new()
            } else {
                transaction.op_responses()
            },
            revision,
        };
        if commits == 1 {
            return vec![outcome(transaction)];
        }
        let nested_outcome = |response| match response {
            TxnOpResponse::Txn(transaction) => Some(outcome(&transaction)),
            _ => None,
        };
        transaction
            .op_responses()
            .into_iter()
            .filter_map(nested_outcome)
            .collect()
    }
}

/// etcd evaluates all conditions of a request before it writes anything, and refuses a request that writes a key twice. No commit in a
/// batch may therefore write a key that another depends on.
impl Batchable for Arc<Commit> {
    type Load = Load;

    fn fits(&self, load: &Load) -> bool {
        let operations = self.operations.max(load.operations);
        !self.is_exclusive
            && !load.is_exclusive
            && operations + load.commits < MAX_TXN_OPS
            && self.bytes + load.bytes <= MAX_BYTES
            && self
                .writes
                .iter()
                .all(|hash| !load.depends_on.contains(hash))
            && self
                .depends_on
                .iter()
                .all(|hash| !load.writes.contains(hash))
    }

    fn add_to(&self, load: &mut Load) {
        load.commits += 1;
        load.operations = load.operations.max(self.operations);
        load.bytes += self.bytes;
        load.writes.extend(&self.writes);
        load.depends_on.extend(&self.depends_on);
        load.is_exclusive |= self.is_exclusive;
    }
}

impl CommitError {
    /// Classifies the error of a request that held this number of commits.
    pub fn classify(error: &RequestError, commits: usize) -> Self {
        Self {
            fault: error.fault(),
            recovery: match commits {
                _ if error.is_transient() => Recovery::RetryLater,
                0 | 1 => Recovery::None,
                _ => Recovery::RetryAlone,
            },
        }
    }
}

/// Converts these writes to etcd operations.
///
/// etcd refuses a transaction that writes a key and also deletes a range that contains it. The operations therefore delete such a range in
/// parts, between the written keys.
fn operations(prefix: &str, writes: &[Write]) -> Vec<TxnOp> {
    let full = |key: &str| format!("{prefix}{key}");
    let mut operations = Vec::with_capacity(writes.len());
    for write in writes {
        match write {
            Write::Put(key, value) => operations.push(TxnOp::put(full(key), value.as_str(), None)),
            Write::Delete(key) => operations.push(TxnOp::delete(full(key), None)),
            Write::DeletePrefix(layer) => {
                let written = writes.iter().filter_map(|write| match write {
                    Write::Put(key, _) | Write::Delete(key) if key.starts_with(layer) => {
                        Some(full(key))
                    }
                    _ => None,
                });
                operations.extend(delete_prefix_except(&full(layer), written));
            }
        }
    }
    operations
}

/// Splits the operations into nested transactions if they exceed the limit. `outer_ops` is the number of other operations on the outer
/// level. Also returns the size of each nested part, or 0 if nothing is nested.
fn split_into_parts(operations: Vec<TxnOp>, outer_ops: usize) -> (Vec<TxnOp>, usize) {
    if operations.len() <= MAX_TXN_OPS {
        return (operations, 0);
    }
    // The parts are operations of the outer level too.
    let fits = |part: &usize| outer_ops.max(operations.len().div_ceil(*part)) + part <= MAX_TXN_OPS;
    let part = (1..MAX_TXN_OPS).rev().find(fits).unwrap_or(1);
    let parts = operations
        .chunks(part)
        .map(|part| TxnOp::txn(Txn::new().and_then(part)))
        .collect();
    (parts, part)
}

/// Hashes a key. A collision is harmless, because it only keeps two commits in separate requests.
fn hash_key(text: &str) -> u64 {
    let mut hasher = DefaultHasher::new();
    text.hash(&mut hasher);
    hasher.finish()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn commit(reads: &[Read], writes: &[Write]) -> Arc<Commit> {
        Arc::new(Commit::new("", reads, Vec::new(), writes))
    }

    fn put(key: &str) -> Write {
        Write::Put(key.into(), "value".into())
    }

    fn key(key: &str) -> Read {
        Read::Key(key.into())
    }

    fn layer(prefix: &str) -> Read {
        let (prefix, limit) = (prefix.into(), 2);
        Read::First { prefix, limit }
    }

    #[test]
    fn commits_share_a_request_only_if_neither_writes_a_dependency_of_the_other() {
        let can_batch = |first: &Arc<Commit>, second: &Arc<Commit>| {
            let mut load = Load::default();
            first.add_to(&mut load);
            let fits = second.fits(&load);
            let mut load = Load::default();
            second.add_to(&mut load);
            assert_eq!(fits, first.fits(&load), "the order does not matter");
            fits
        };
        let first = commit(&[key("fence"), key("index"), layer("a/")], &[put("a/1")]);
        for (reads, writes, expected) in [
            (vec![], vec![put("b/1")], true),
            // Both commits depend on the same keys, and neither writes them.
            (vec![key("fence"), key("index")], vec![put("b/1")], true),
            (vec![], vec![put("index")], false),
            (vec![key("a/1")], vec![put("b/1")], false),
            (vec![], vec![put("a/1")], false),
            (vec![], vec![Write::Delete("a/1".into())], false),
            // These keys are in a layer that the other commit reads.
            (vec![], vec![put("a/2")], false),
            (vec![], vec![put("a/2/3")], false),
            (vec![layer("a/")], vec![put("b/1")], false),
            (vec![], vec![put("ab")], true),
            // The keys that these commits affect are unknown.
            (vec![], vec![Write::DeletePrefix("c/".into())], false),
            (vec![layer("c")], vec![put("d")], false),
        ] {
            let second = commit(&reads, &writes);
            assert_eq!(can_batch(&first, &second), expected, "{reads:?} {writes:?}");
        }
    }

    #[test]
    fn a_split_commit_counts_its_parts_toward_the_limit() {
        let writes = Vec::from_iter((0..200).map(|number| put(&number.to_string())));
        let commit = commit(&[Read::Key("read".into())], &writes);
        assert_eq!(commit.operations, MAX_TXN_OPS);
    }

    #[test]
    fn a_request_stays_within_the_limits_of_etcd() {
        let mut load = Load::default();
        let mut number = 0;
        let mut next = |operations: usize| {
            let writes: Vec<Write> = (0..operations)
                .map(|n| put(&format!("{number}/{n}")))
                .collect();
            number += 1;
            commit(&[], &writes)
        };
        for _ in 0..28 {
            let commit = next(100);
            assert!(commit.fits(&load));
            commit.add_to(&mut load);
        }
        // The request already has 28 commits on one level and 100 operations on the next.
        assert!(!next(1).fits(&load));

        let mut load = Load::default();
        let large = Write::Put("large".into(), "x".repeat(MAX_BYTES));
        commit(&[], &[large]).add_to(&mut load);
        assert!(!next(1).fits(&load));
    }
}
