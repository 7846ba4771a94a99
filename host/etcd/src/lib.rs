//! The config store on etcd.
//!
//! A transaction reads its keys at one revision, plans its writes, and commits them in one etcd transaction. The commit succeeds only if
//! the data that the plan depends on is unchanged. etcd's transactions are atomic and serializable (see its "API guarantees"). Parent keys,
//! cascading deletions and uid checks therefore behave as in the embedded store, and partial changes are never visible. Concurrent reads
//! share one request. Concurrent writes also share one request.

mod batcher;
mod channel;
mod commit;
mod connection;
mod credentials;
mod errors;
mod options;
mod session;
mod snapshot;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use configurator_core::backoff::jittered;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::layers::{MAX_READS, Read, Write};
use configurator_sinks::configstore::{
    Condition, ConfigStore, ConfigTransaction, Fence, TransactionOutcome,
};
use configurator_store::format;
use etcd_client::{Compare, CompareOp, GetOptions, KvClient, Txn, TxnOp, TxnResponse};
use tokio::time::Instant;

use self::commit::{Commit, CommitError, CommitOutcome, Recovery};
use self::connection::Connection;
use self::errors::Cause;
pub use self::options::EtcdOptions;
use self::snapshot::Snapshot;
use crate::batcher::{Batchable, Batcher};

/// The maximum number of attempts for a transaction that conflicts with other writers.
const MAX_CONFLICTS: u32 = 16;
/// The initial backoff before the store retries a request.
const INITIAL_BACKOFF: Duration = Duration::from_millis(50);
/// The maximum backoff.
const MAX_BACKOFF: Duration = Duration::from_secs(1);
/// The number of keys of the first page of a scan. A response has room for them even if each fills a request of etcd.
const MIN_PAGE_SIZE: usize = 40;
/// The number of keys per page if the values are small.
const MAX_PAGE_SIZE: usize = 1000;
/// The key that records which cluster owns the keys under the prefix.
const OWNER: &str = configurator_sinks::configstore::OWNER_KEY;

/// A config store on etcd.
pub struct EtcdConfigStore {
    connection: Connection,
    prefix: String,
    timeout: Duration,
    reads: Batcher<Arc<[Read]>, Result<Snapshot, Fault>>,
    commits: Batcher<Arc<Commit>, Result<CommitOutcome, CommitError>>,
}

impl Batchable for Arc<[Read]> {
    type Load = usize;

    fn fits(&self, load: &usize) -> bool {
        self.len() + load <= MAX_READS
    }

    fn add_to(&self, load: &mut usize) {
        *load += self.len();
    }
}

impl EtcdConfigStore {
    /// Creates a store for these servers. It connects on the first request.
    #[must_use]
    pub fn new(options: EtcdOptions) -> Self {
        Self {
            prefix: options.prefix.clone(),
            timeout: options.timeout,
            connection: Connection::new(options),
            reads: Batcher::new(),
            commits: Batcher::new(),
        }
    }

    /// Reads the password of [`EtcdOptions::user`] from this file at each login, so that you can replace it at any time.
    #[must_use]
    pub fn password_file(mut self, file: PathBuf) -> Self {
        self.connection.password_file = Some(file);
        self
    }

    fn key(&self, key: &str) -> String {
        format!("{}{key}", self.prefix)
    }

    /// Sends a request and retries transient errors, for at most the request timeout. Use it only for requests that are safe to repeat.
    async fn send_with_retry<T, F>(&self, request: impl Fn(KvClient) -> F) -> Result<T, Fault>
    where
        F: Future<Output = Result<T, etcd_client::Error>>,
    {
        let mut retry = Retry::new(self.timeout);
        loop {
            match self.connection.send(&request).await {
                Ok(response) => return Ok(response),
                Err(error) if error.is_transient() && retry.wait().await => {}
                Err(error) => return Err(error.fault()),
            }
        }
    }

    async fn read(&self, reads: &[Read]) -> Result<Snapshot, Fault> {
        let response = self.send_reads(reads).await?;
        Ok(self.snapshot(reads, &response))
    }

    async fn send_reads(&self, reads: &[Read]) -> Result<TxnResponse, Fault> {
        let operations = snapshot::read_operations(&self.prefix, reads);
        self.send_with_retry(|mut client| {
            let txn = Txn::new().and_then(operations.clone());
            async move { client.txn(txn).await }
        })
        .await
    }

    /// Reads like [`read`](Self::read), but shares one request with concurrent reads.
    async fn read_batched(&self, reads: &Arc<[Read]>) -> Result<Snapshot, Fault> {
        let read = async |batch: &[Arc<[Read]>]| match self.send_reads(&batch.concat()).await {
            Ok(response) => Snapshot::from_batch(&self.prefix, batch, &response)
                .into_iter()
                .map(Ok)
                .collect(),
            Err(fault) => batch.iter().map(|_| Err(fault.clone())).collect(),
        };
        match self.reads.submit(reads, read).await {
            Some(Err(fault)) if fault.kind == FaultKind::ConfigstoreUnavailable => Err(fault),
            Some(Ok(snapshot)) => Ok(snapshot),
            // Another read in the batch may have caused the error, so retry alone.
            Some(Err(_)) | None => self.read(reads).await,
        }
    }

    fn snapshot(&self, reads: &[Read], response: &TxnResponse) -> Snapshot {
        Snapshot::new(&self.prefix, reads, response)
    }

    /// Commits, sharing one request with concurrent commits.
    async fn commit(&self, commit: Arc<Commit>) -> Result<CommitOutcome, CommitError> {
        let send = async |commits: &[Arc<Commit>]| match self.send(commits).await {
            Ok(response) => Commit::outcomes(commits.len(), &response)
                .into_iter()
                .map(Ok)
                .collect(),
            Err(error) => commits.iter().map(|_| Err(error.clone())).collect(),
        };
        let error = match self.commits.submit(&commit, send).await {
            Some(Ok(committed)) => return Ok(committed),
            Some(Err(error)) => error,
            None => CommitError {
                fault: Fault::new(
                    FaultKind::ConfigstoreUnavailable,
                    "the config store: etcd did not respond to every part of a transaction",
                ),
                recovery: Recovery::RetryAlone,
            },
        };
        if error.recovery != Recovery::RetryAlone {
            return Err(error);
        }
        let single = [commit];
        let response = self.send(&single).await?;
        let outcome = Commit::outcomes(single.len(), &response).pop();
        outcome.ok_or(error)
    }

    /// Commits if the conditions and fences hold. A fence is a key that names the host that may write. Returns `false` if a condition does
    /// not hold.
    async fn commit_if(
        &self,
        writes: &[Write],
        conditions: &[Condition],
        fences: &[Fence],
    ) -> Result<bool, Fault> {
        let fence_holds =
            |fence: &Fence| Compare::value(self.key(fence.key()), CompareOp::Equal, fence.value());
        let condition_holds = |condition: &Condition| {
            let key = self.key(&condition.key);
            match &condition.value {
                Some(value) => Compare::value(key, CompareOp::Equal, value.as_str()),
                None => Compare::version(key, CompareOp::Equal, 0),
            }
        };
        let compares = fences.iter().map(fence_holds);
        let compares = compares
            .chain(conditions.iter().map(condition_holds))
            .collect();
        let reads: Vec<Read> = fences
            .iter()
            .map(Fence::read)
            .chain(conditions.iter().map(Condition::read))
            .collect();
        let commit = Commit::new(&self.prefix, &reads, compares, writes);
        let commit = Arc::new(commit);
        let mut retry = Retry::new(self.timeout);
        let committed = loop {
            match self.commit(commit.clone()).await {
                Ok(committed) => break committed,
                Err(error) if error.recovery == Recovery::RetryLater && retry.wait().await => {}
                Err(error) => return Err(error.fault),
            }
        };
        if !committed.succeeded {
            let stored = Snapshot::from_failed_commit(&self.prefix, &[], &committed).stored;
            Fence::check(fences, &stored)?;
        }
        Ok(committed.succeeded)
    }

    /// Creates these keys if none of them exists. Otherwise writes nothing, and returns those that exist.
    async fn create_all(&self, entries: &[(&str, &str)]) -> Result<StoredValues, Fault> {
        let (mut absent, mut puts, mut reads) = (Vec::new(), Vec::new(), Vec::new());
        for &(key, value) in entries {
            absent.push(Compare::version(self.key(key), CompareOp::Equal, 0));
            puts.push(TxnOp::put(self.key(key), value, None));
            reads.push(Read::Key(key.to_owned()));
        }
        let response = self
            .send_with_retry(|mut client| {
                let txn = Txn::new()
                    .when(absent.clone())
                    .and_then(puts.clone())
                    .or_else(snapshot::read_operations(&self.prefix, &reads));
                async move { client.txn(txn).await }
            })
            .await?;
        Ok(match response.succeeded() {
            true => StoredValues::new(),
            false => self.snapshot(&reads, &response).stored,
        })
    }

    async fn send(&self, commits: &[Arc<Commit>]) -> Result<TxnResponse, CommitError> {
        let request = |mut client: KvClient| {
            let txn = Commit::request(commits);
            async move { client.txn(txn).await }
        };
        let response = self.connection.send(request).await;
        response.map_err(|error| CommitError::classify(&error, commits.len()))
    }
}

#[async_trait]
impl ConfigStore for EtcdConfigStore {
    async fn transact(&self, transaction: ConfigTransaction) -> Result<TransactionOutcome, Fault> {
        let reads = transaction.reads()?.into();
        let mut snapshot = self.read_batched(&reads).await?;
        let mut conflicts = 0;
        let mut retry = Retry::new(self.timeout);
        // etcd may have applied an earlier attempt although its response was lost.
        let mut may_be_written = false;
        loop {
            let plan = transaction.plan(&snapshot.stored)?;
            if plan.writes.is_empty() {
                return Ok(TransactionOutcome {
                    responses: plan.responses,
                    changed: may_be_written,
                });
            }
            let conditions = snapshot.conditions(&self.prefix, &plan.writes);
            let commit = Commit::new(&self.prefix, &reads, conditions, &plan.writes);
            match self.commit(Arc::new(commit)).await {
                Ok(committed) if committed.succeeded => {
                    return Ok(TransactionOutcome {
                        responses: plan.responses,
                        changed: true,
                    });
                }
                Ok(committed) => {
                    conflicts += 1;
                    if conflicts >= MAX_CONFLICTS {
                        return Err(Fault::new(
                            FaultKind::ResourceConflict,
                            format!(
                                "the config store: the transaction conflicted with other writers {conflicts} times"
                            ),
                        ));
                    }
                    // Another caller may already have sent this commit in a batch, and stopped before it delivered the response.
                    may_be_written = true;
                    snapshot = Snapshot::from_failed_commit(&self.prefix, &reads, &committed);
                }
                Err(error) if error.recovery == Recovery::RetryLater && retry.wait().await => {
                    may_be_written = true;
                    snapshot = self.read(&reads).await?;
                }
                Err(error) => return Err(error.fault),
            }
        }
    }

    async fn scan(&self, prefix: &str) -> Result<Vec<(String, String)>, Fault> {
        let full_prefix = self.key(prefix);
        let end = snapshot::prefix_end(&full_prefix);
        let mut start = full_prefix.into_bytes();
        let mut found = Vec::new();
        let mut size = MIN_PAGE_SIZE;
        loop {
            let options = GetOptions::new()
                .with_range(end.clone())
                .with_limit(i64::try_from(size).unwrap_or(1));
            let page = self.send_with_retry(|mut client| {
                let (start, options) = (start.clone(), options.clone());
                async move {
                    match client.get(start, Some(options)).await {
                        // A scan names no revision, so only the size of the response can be out of range.
                        Err(etcd_client::Error::GRpcStatus(status))
                            if status.code() == tonic::Code::OutOfRange && size > 1 =>
                        {
                            Ok(None)
                        }
                        page => page.map(Some),
                    }
                }
            });
            let Some(page) = page.await? else {
                size = (size / 2).min(MIN_PAGE_SIZE);
                continue;
            };
            let largest = page.kvs().iter().map(|pair| pair.value().len()).max();
            size = (session::MAX_RESPONSE_SIZE / 4 / largest.unwrap_or(1).max(1))
                .clamp(1, MAX_PAGE_SIZE);
            for pair in page.kvs() {
                let key = text(pair.key());
                let key = key.strip_prefix(&self.prefix).unwrap_or(&key).to_owned();
                if key != OWNER && key != format::MARKER {
                    found.push((key, text(pair.value())));
                }
            }
            match page.kvs().last() {
                Some(last) if page.more() => {
                    start = [last.key(), &[0]].concat();
                }
                _ => return Ok(found),
            }
        }
    }

    async fn get(&self, key: &str) -> Result<Option<String>, Fault> {
        let reads = Arc::from([Read::Key(key.to_owned())]);
        let mut snapshot = self.read_batched(&reads).await?;
        Ok(snapshot.stored.remove(key))
    }

    async fn write(&self, writes: Vec<Write>, fences: &[Fence]) -> Result<(), Fault> {
        for part in commit::parts_of(&writes) {
            self.commit_if(part, &[], fences).await?;
        }
        Ok(())
    }

    async fn write_if(
        &self,
        writes: Vec<Write>,
        conditions: &[Condition],
        fences: &[Fence],
    ) -> Result<bool, Fault> {
        self.commit_if(&writes, conditions, fences).await
    }

    fn is_shared(&self) -> bool {
        true
    }

    async fn claim(&self, owner: &str) -> Result<(), Fault> {
        let version = format::VERSION.to_string();
        let entries = [(OWNER, owner), (format::MARKER, version.as_str())];
        // A full etcd refuses even a put that would not happen, and an export must still work.
        let reads = Arc::from(entries.map(|(key, _)| Read::Key(key.to_owned())));
        let mut found = self.read_batched(&reads).await?.stored;
        if !entries.iter().all(|(key, _)| found.contains_key(*key)) {
            found = self.create_all(&entries).await?;
        }
        if let Some(marker) = found.get(format::MARKER) {
            let place = format!("the config store under {:?}", self.prefix);
            format::check(marker, &place).map_err(|error| {
                Fault::new(FaultKind::ConfigstoreUnavailable, error.to_string())
            })?;
            // An operator deletes the owner to move the keys to another cluster.
            if !found.contains_key(OWNER) {
                found = self.create_all(&[(OWNER, owner)]).await?;
            }
        }
        match found.get(OWNER) {
            Some(found) if found != owner => Err(Fault::new(
                FaultKind::ConfigstoreUnavailable,
                format!(
                    "the config store: the keys under {:?} belong to the cluster {found}, not to {owner}: give this host another prefix, or run `configurator restore --take-over-store` after a restore",
                    self.prefix
                ),
            )),
            _ => Ok(()),
        }
    }

    async fn probe(&self) -> Result<(), Fault> {
        // A linearizable read needs a quorum.
        let request = |mut client: KvClient| {
            let (key, options) = (self.key(OWNER), GetOptions::new().with_keys_only());
            async move { client.get(key, Some(options)).await }
        };
        let read = self.connection.send(request).await;
        read.map_err(|error| error.fault())?;
        // A full etcd still reads. It refuses each transaction with a put, even this one, whose condition never holds.
        let request = |mut client: KvClient| {
            let never = Compare::version(self.key(OWNER), CompareOp::Less, 0);
            let txn = Txn::new()
                .when([never])
                .and_then([TxnOp::put(self.key(OWNER), "", None)]);
            async move { client.txn(txn).await }
        };
        match self.connection.send(request).await {
            // Each request reports its own permission errors.
            Err(error) if error.cause != Cause::Denied => Err(error.fault()),
            _ => Ok(()),
        }
    }
}

/// Exponential backoff between attempts, with a deadline.
struct Retry {
    deadline: Instant,
    wait: Duration,
    attempts: u64,
}

impl Retry {
    fn new(timeout: Duration) -> Self {
        Self {
            deadline: Instant::now() + timeout,
            wait: INITIAL_BACKOFF,
            attempts: 0,
        }
    }

    /// Waits for the next attempt. Returns false without waiting if that would pass the deadline.
    async fn wait(&mut self) -> bool {
        let wait = jittered(self.wait, self.attempts ^ u64::from(std::process::id()));
        self.attempts += 1;
        self.wait = (self.wait * 2).min(MAX_BACKOFF);
        if Instant::now() + wait >= self.deadline {
            return false;
        }
        tokio::time::sleep(wait).await;
        true
    }
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

/// Stored values, by key without the prefix.
type StoredValues = BTreeMap<String, String>;

#[cfg(test)]
mod tests {
    use tokio::net::TcpListener;

    use super::*;

    /// A duration longer than every timeout of the store.
    const LONG: Duration = Duration::from_secs(3600);

    #[tokio::test(start_paused = true)]
    async fn a_server_that_accepts_and_never_responds_is_unavailable() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let endpoint = format!("https://{}", listener.local_addr().unwrap());
        let store = EtcdConfigStore::new(EtcdOptions {
            endpoints: vec![endpoint],
            ..EtcdOptions::default()
        });
        let write = Write::Delete("key".into());
        let requests = async {
            let probed = store.probe().await;
            let read = store.get("key").await.map(drop);
            let written = store.write(vec![write], &[]).await;
            [probed, read, written].map(|response| response.unwrap_err().kind)
        };
        let faults = tokio::time::timeout(LONG, requests).await.unwrap();
        assert_eq!(faults, [FaultKind::ConfigstoreUnavailable; 3]);
    }
}
