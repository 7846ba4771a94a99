//! A store in a file. It uses redb, with one writer thread and group commit.

mod compaction;
mod failure;
mod job;
mod snapshot;
mod storage;
mod writer;

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, RwLock};
use std::thread::JoinHandle;

use bytes::Bytes;
use redb::{Database, ReadableDatabase, ReadableTable as _, TableDefinition};
use tokio::sync::mpsc;

use self::failure::{Failure, guarded};
use self::job::{Job, TransactionJob, finish_all};
use self::snapshot::{Snapshot, WithPath};
pub(crate) use self::storage::Opener;
use self::storage::{Length, Storage, UnsyncedRanges, drop_cached_pages, open_file};
use self::writer::{GroupFailure, Writer};
use crate::{OpenError, Read, StoreError, StoreOptions, Transaction, WriteError};

const ENTRIES: TableDefinition<'static, &'static [u8], &'static [u8]> =
    TableDefinition::new("entries");
const COUNTERS: TableDefinition<'static, &'static str, u64> = TableDefinition::new("counters");
const REVISION: &str = "revision";

/// A handle to a store in a file. It holds a queue to the writer thread, and the database for readers.
pub(crate) struct File {
    shared: Arc<Shared>,
    queue: Option<mpsc::Sender<Box<dyn Job>>>,
    writer: Option<JoinHandle<()>>,
}

impl File {
    pub(crate) fn open(path: &Path, options: StoreOptions) -> Result<Self, OpenError> {
        prepare(path, options.cache_bytes)?;
        let file = path.to_owned();
        Self::open_on(path, Box::new(move || open_file(&file)), options)
    }

    pub(crate) fn open_on(
        path: &Path,
        opener: Box<Opener>,
        options: StoreOptions,
    ) -> Result<Self, OpenError> {
        let unsynced = UnsyncedRanges::default();
        let length = Length::default();
        let (database, _) = open_database(&*opener, &unsynced, &length, options.cache_bytes)
            .map_err(|failure| failure.into_open_error(path))?;
        let shared = Arc::new(Shared {
            path: path.to_owned(),
            opener,
            unsynced,
            length,
            cache_bytes: options.cache_bytes,
            free_percent: options.free_percent.min(100),
            database: RwLock::new(Some(database)),
            unresolved_group: Mutex::new(None),
        });
        shared.compact_if_needed(u64::MAX);
        let (queue, jobs) = mpsc::channel(options.queue_length.max(1));
        let writer = Writer {
            shared: Arc::clone(&shared),
            jobs,
            group_length: options.group_length.max(1),
            compact_open_bytes: options.compact_open_bytes,
            removed: 0,
        };
        let writer = std::thread::Builder::new()
            .name("store-writer".to_owned())
            .spawn(move || writer.run())
            .map_err(|source| OpenError::Io {
                path: path.to_owned(),
                source,
            })?;
        Ok(Self {
            shared,
            queue: Some(queue),
            writer: Some(writer),
        })
    }

    pub(crate) fn path(&self) -> &Path {
        &self.shared.path
    }

    pub(crate) fn read<T>(&self, inspect: impl FnOnce(&dyn Read) -> T) -> Result<T, StoreError> {
        self.shared.with_database(|database| {
            let snapshot = guarded(|| Snapshot::take(database))
                .map_err(|failure| failure.into_store_error(&self.shared.path))?;
            let snapshot = WithPath {
                path: &self.shared.path,
                inner: snapshot,
            };
            Ok(inspect(&snapshot))
        })
    }

    /// Reads one key. This is cheaper than a snapshot, which also reads the revision.
    pub(crate) fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        self.shared.with_database(|database| {
            let entries = guarded(|| Ok(database.begin_read()?.open_table(ENTRIES)?))
                .map_err(|failure| failure.into_store_error(self.path()))?;
            snapshot::get(self.path(), &entries, key)
        })
    }

    pub(crate) async fn write<T, E>(
        &self,
        change: impl FnOnce(&mut Transaction<'_>) -> Result<T, E> + Send + 'static,
        then: impl FnOnce(&T) + Send + 'static,
    ) -> Result<T, WriteError<E>>
    where
        T: Send + 'static,
        E: Send + 'static,
    {
        let (job, receiver) = TransactionJob::new(change, then);
        let queue = self
            .queue
            .as_ref()
            .ok_or(WriteError::Store(StoreError::Closed))?;
        queue
            .send(Box::new(job))
            .await
            .map_err(|_| WriteError::Store(StoreError::Closed))?;
        receiver
            .await
            .unwrap_or(Err(WriteError::Store(StoreError::Closed)))
    }

    pub(crate) fn write_blocking<T, E>(
        &self,
        change: impl FnOnce(&mut Transaction<'_>) -> Result<T, E> + Send + 'static,
    ) -> Result<T, WriteError<E>>
    where
        T: Send + 'static,
        E: Send + 'static,
    {
        let (job, receiver) = TransactionJob::new(change, |_: &T| ());
        let queue = self
            .queue
            .as_ref()
            .ok_or(WriteError::Store(StoreError::Closed))?;
        queue
            .blocking_send(Box::new(job))
            .map_err(|_| WriteError::Store(StoreError::Closed))?;
        receiver
            .blocking_recv()
            .unwrap_or(Err(WriteError::Store(StoreError::Closed)))
    }
}

impl Drop for File {
    /// Waits for the writer to exit, so that dropping the last handle releases the file.
    fn drop(&mut self) {
        self.queue = None;
        if let Some(writer) = self.writer.take()
            && writer.thread().id() != std::thread::current().id()
        {
            // The writer catches panics. Even if a panic ended the thread, no data is lost.
            let _ = writer.join();
        }
    }
}

struct Shared {
    path: PathBuf,
    opener: Box<Opener>,
    unsynced: UnsyncedRanges,
    length: Length,
    cache_bytes: usize,
    free_percent: u8,
    /// The database, or `None` between a failure and the next successful open. Readers hold the read lock, so the store cannot close the
    /// database while they use it.
    database: RwLock<Option<Database>>,
    unresolved_group: Mutex<Option<UnresolvedGroup>>,
}

/// A group of transactions whose commit failed. The store keeps it until the reopened file shows whether it contains the group.
struct UnresolvedGroup {
    jobs: Vec<Box<dyn Job>>,
    /// The revision that the file has if it contains the group.
    revision: u64,
    error: StoreError,
}

impl Shared {
    fn with_database<T>(
        &self,
        work: impl FnOnce(&Database) -> Result<T, StoreError>,
    ) -> Result<T, StoreError> {
        {
            let slot = self.database.read().unwrap_or_else(PoisonError::into_inner);
            if let Some(database) = slot.as_ref() {
                return work(database);
            }
        }
        self.reopen()?;
        let slot = self.database.read().unwrap_or_else(PoisonError::into_inner);
        slot.as_ref().ok_or(StoreError::Closed).and_then(work)
    }

    /// Reopens the database if it is closed, because redb is unusable after an I/O error. If a group's commit failed, finishes that group
    /// before any caller can access the file, so all callbacks run in order.
    fn reopen(&self) -> Result<(), StoreError> {
        let mut slot = self
            .database
            .write()
            .unwrap_or_else(PoisonError::into_inner);
        if slot.is_some() {
            return Ok(());
        }
        let (database, revision) = open_database(
            &*self.opener,
            &self.unsynced,
            &self.length,
            self.cache_bytes,
        )
        .map_err(|failure| failure.into_store_error(&self.path))?;
        if let Some(group) = self.unresolved_group().take() {
            let outcome = if revision >= group.revision {
                Ok(())
            } else {
                Err(group.error)
            };
            finish_all(group.jobs, &outcome);
        }
        *slot = Some(database);
        Ok(())
    }

    /// Finishes a failed group immediately if its outcome is certain. If the outcome is unknown, the store finishes the group only after it
    /// reopens the file.
    fn recover(&self, jobs: Vec<Box<dyn Job>>, failure: GroupFailure) {
        let GroupFailure { error, committing } = failure;
        tracing::error!(jobs = jobs.len(), "transactions failed: {error}");
        match committing {
            None => {
                self.close(None);
                finish_all(jobs, &Err(error));
            }
            Some(revision) => self.close(Some(UnresolvedGroup {
                jobs,
                revision,
                error,
            })),
        }
        if let Err(error) = self.reopen() {
            tracing::error!("the store stays closed until the next call: {error}");
            if let Some(group) = self.unresolved_group().as_mut() {
                for job in &mut group.jobs {
                    job.report_unknown(group.error.clone().into_unknown());
                }
            }
        }
    }

    fn unresolved_group(&self) -> MutexGuard<'_, Option<UnresolvedGroup>> {
        self.unresolved_group
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    /// Closes the database and stores this group for later. The next caller that opens the database finishes the group, even if that caller
    /// only reads.
    fn close(&self, group: Option<UnresolvedGroup>) {
        let mut slot = self
            .database
            .write()
            .unwrap_or_else(PoisonError::into_inner);
        *slot = None;
        if group.is_some() {
            *self.unresolved_group() = group;
        }
    }
}

/// Creates the file at `path` if it does not exist. Uses a temporary name first, so that a crash never leaves a partial file at `path`. For
/// an existing file, drops [the cached pages](drop_cached_pages) instead.
fn prepare(path: &Path, cache_bytes: usize) -> Result<(), OpenError> {
    let io = |source| OpenError::Io {
        path: path.to_owned(),
        source,
    };
    if path.try_exists().map_err(io)? {
        return drop_cached_pages(path).map_err(io);
    }
    let temporary = path.with_extension(format!("{}.new", std::process::id()));
    // An earlier process may have left a temporary file behind.
    match fs::remove_file(&temporary) {
        Err(error) if error.kind() != ErrorKind::NotFound => return Err(io(error)),
        Ok(()) | Err(_) => {}
    }
    let file = temporary.clone();
    let opener = move || open_file(&file);
    let created = open_database(
        &opener,
        &UnsyncedRanges::default(),
        &Length::default(),
        cache_bytes,
    );
    drop(created.map_err(|failure| failure.into_open_error(path))?);
    let linked = fs::hard_link(&temporary, path);
    fs::remove_file(&temporary).map_err(io)?;
    match linked {
        // `AlreadyExists` means that another process created the file first.
        Err(error) if error.kind() != ErrorKind::AlreadyExists => Err(io(error)),
        Ok(()) | Err(_) => Ok(()),
    }
}

/// Opens the database, creates its tables if they are missing, and reads its revision.
fn open_database(
    opener: &Opener,
    unsynced: &UnsyncedRanges,
    length: &Length,
    cache_bytes: usize,
) -> Result<(Database, u64), Failure> {
    guarded(|| {
        let storage = Storage::open(opener, unsynced, length).map_err(redb::Error::from)?;
        let database = Database::builder()
            .set_cache_size(cache_bytes)
            .create_with_backend(storage)
            .map_err(redb::Error::from)?;
        let stored_revision = {
            let read = database.begin_read().map_err(redb::Error::from)?;
            match read.open_table(COUNTERS) {
                Ok(counters) => Some(
                    counters
                        .get(REVISION)
                        .map_err(redb::Error::from)?
                        .map_or(0, |value| value.value()),
                ),
                Err(redb::TableError::TableDoesNotExist(_)) => None,
                Err(error) => return Err(redb::Error::from(error)),
            }
        };
        if let Some(revision) = stored_revision {
            return Ok((database, revision));
        }
        let write = database.begin_write().map_err(redb::Error::from)?;
        write.open_table(ENTRIES).map_err(redb::Error::from)?;
        write
            .open_table(COUNTERS)
            .map_err(redb::Error::from)?
            .insert(REVISION, 0)
            .map_err(redb::Error::from)?;
        write.commit().map_err(redb::Error::from)?;
        Ok((database, 0))
    })
}

#[cfg(test)]
mod tests;
