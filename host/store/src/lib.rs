//! The storage layer of the embedded stores: one crash-safe file, or memory.
//!
//! A [`Store`] is an ordered map from bytes to bytes with serializable transactions and one revision that counts them.
//!
//! # Guarantees
//! - Transactions run one at a time. A refused transaction changes nothing.
//! - In a file, a transaction that the store reported as written survives a process or machine crash. In memory, nothing survives.
//! - A failed transaction wrote nothing, unless the error is [`StoreError::Unknown`].
//! - In a file, all readable data is durable.
//! - Readers see one consistent state. In a file, they wait only during a compaction, and never for a writer.
//! - Callbacks given to [`Store::write_then`] run in revision order, after the transaction is durable. The callback of every written
//!   transaction runs, even if the caller received an unknown outcome.
//!
//! # Examples
//! ```
//! # tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(async {
//! use configurator_store::{Read, Store};
//! let store = Store::memory();
//! let revision = store
//!     .write(|tx| {
//!         tx.put("greeting", "hello");
//!         Ok::<_, std::convert::Infallible>(tx.revision())
//!     })
//!     .await
//!     .unwrap();
//! assert_eq!(revision, 1);
//! assert_eq!(store.get(b"greeting").unwrap().as_deref(), Some(&b"hello"[..]));
//! # });
//! ```
//!
//! # Failed syncs
//!
//! After a failed sync, the store reopens its file and checks whether the transaction is there. Until that check succeeds, the outcome is
//! unknown. Before any read, the store rewrites everything since the last successful sync, because most file systems mark such pages as
//! clean. Before a process opens the file, it drops the file's cached pages, so that it reads the data that is actually on the disk.

mod error;
mod file;
pub mod format;
mod memory;
mod options;
mod read;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
mod transaction;

use std::ops::ControlFlow;
use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
pub use error::{OpenError, StoreError, WriteError};
pub use options::StoreOptions;
pub use read::{Read, Visit};
pub use transaction::Transaction;

/// A handle to a store. Clones share the store. Dropping the last clone releases the file.
#[derive(Clone)]
pub struct Store {
    engine: Engine,
}

#[derive(Clone)]
enum Engine {
    Memory(Arc<memory::Memory>),
    File(Arc<file::File>),
}

impl Store {
    /// Opens the file at `path`, and creates it if it does not exist. Its directory must exist.
    ///
    /// # Errors
    /// Fails if the file is damaged, another process holds it, or the store cannot read or write it. Also fails if its directory has a
    /// newer [format version](mod@format). Each [`OpenError`] explains what to do.
    pub fn open(path: &Path, options: StoreOptions) -> Result<Self, OpenError> {
        if let Some(folder) = path.parent() {
            format::check_folder(folder)?;
        }
        let file = file::File::open(path, options)?;
        Ok(Self {
            engine: Engine::File(Arc::new(file)),
        })
    }

    /// Opens a store on a custom storage backend. `name` replaces the path in messages.
    ///
    /// The store calls `open` immediately, and again whenever it must reopen its storage after a failure. It closes the previous storage
    /// before each further call.
    ///
    /// # Errors
    /// See [`open`](Self::open).
    #[cfg(any(test, feature = "testing"))]
    pub(crate) fn open_on(
        name: &Path,
        open: impl Fn() -> std::io::Result<Box<dyn redb::StorageBackend>> + Send + Sync + 'static,
        options: StoreOptions,
    ) -> Result<Self, OpenError> {
        let file = file::File::open_on(name, Box::new(open), options)?;
        Ok(Self {
            engine: Engine::File(Arc::new(file)),
        })
    }

    /// Creates an in-memory store, which lives until you drop its last clone. It starts no thread and runs everything on the caller's
    /// thread.
    pub fn memory() -> Self {
        Self {
            engine: Engine::Memory(Arc::default()),
        }
    }

    /// Returns an independent copy with the same entries and revision. Returns `None` for a store in a file.
    #[must_use]
    pub fn fork(&self) -> Option<Self> {
        let Engine::Memory(memory) = &self.engine else {
            return None;
        };
        Some(Self {
            engine: Engine::Memory(Arc::new(memory.fork())),
        })
    }

    /// Returns whether the store is in memory. Such a store runs everything on the caller's thread.
    #[must_use]
    pub const fn is_in_memory(&self) -> bool {
        matches!(self.engine, Engine::Memory(_))
    }

    /// Calls `inspect` with one consistent state of the whole store.
    ///
    /// In a file, `inspect` sees a snapshot from the start of the call while writers continue. In memory, writers wait, so `inspect` should
    /// be quick.
    ///
    /// # Errors
    /// Fails if the store cannot read the file. In that case `inspect` does not run.
    pub fn read<T>(&self, inspect: impl FnOnce(&dyn Read) -> T) -> Result<T, StoreError> {
        match &self.engine {
            Engine::Memory(memory) => Ok(memory.read(inspect)),
            Engine::File(file) => file.read(inspect),
        }
    }

    /// Returns the current value of a key.
    pub fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        match &self.engine {
            Engine::Memory(memory) => memory.read(|state| state.get(key)),
            Engine::File(file) => file.get(key),
        }
    }

    /// Returns the first `limit` entries whose key starts with `prefix`, in the newest state.
    pub fn range(&self, prefix: &[u8], limit: usize) -> Result<Vec<(Bytes, Bytes)>, StoreError> {
        self.read(|state| {
            let mut entries = Vec::new();
            if limit == 0 {
                return Ok(entries);
            }
            state.scan(prefix, None, &mut |key, value| {
                entries.push((Bytes::copy_from_slice(key), Bytes::copy_from_slice(value)));
                if entries.len() < limit {
                    ControlFlow::Continue(())
                } else {
                    ControlFlow::Break(())
                }
            })?;
            Ok(entries)
        })?
    }

    /// Returns the current revision, which is the number of transactions that have written to the store so far.
    pub fn revision(&self) -> Result<u64, StoreError> {
        self.read(|state| state.revision())
    }

    /// Runs `change` as one transaction and waits until it is durable. See [`Store::write_then`].
    pub async fn write<T, E>(
        &self,
        change: impl FnOnce(&mut Transaction<'_>) -> Result<T, E> + Send + 'static,
    ) -> Result<T, WriteError<E>>
    where
        T: Send + 'static,
        E: Send + 'static,
    {
        self.write_then(change, |_| ()).await
    }

    /// Runs `change` as one transaction. Once the transaction is durable, calls `then` and returns.
    ///
    /// `change` sees all earlier transactions. Its puts and deletes take effect only if it returns `Ok`. In a file, it runs on the store's
    /// own thread, and many transactions share one flush to the disk. A bounded queue provides backpressure. The `then` callbacks run one
    /// at a time in transaction order, and must not call the store.
    ///
    /// If you drop the future before the store queues the transaction, nothing happens. If you drop it later, the outcome is unknown.
    ///
    /// # Errors
    /// Fails with [`WriteError::Refused`] if `change` returns an error, or with [`WriteError::Store`] if the store fails. The store then
    /// wrote nothing, unless the error is [`StoreError::Unknown`]. If the store did write such a transaction, it calls `then` when it
    /// reopens the file.
    pub async fn write_then<T, E>(
        &self,
        change: impl FnOnce(&mut Transaction<'_>) -> Result<T, E> + Send + 'static,
        then: impl FnOnce(&T) + Send + 'static,
    ) -> Result<T, WriteError<E>>
    where
        T: Send + 'static,
        E: Send + 'static,
    {
        match &self.engine {
            Engine::Memory(memory) => memory.write(change, then),
            Engine::File(file) => file.write(change, then).await,
        }
    }

    /// Runs `change` as one transaction and blocks the thread until it is durable. Use this at program startup, before a runtime exists.
    ///
    /// # Panics
    /// For a store in a file, panics if called on a thread of an async runtime.
    pub fn write_blocking<T, E>(
        &self,
        change: impl FnOnce(&mut Transaction<'_>) -> Result<T, E> + Send + 'static,
    ) -> Result<T, WriteError<E>>
    where
        T: Send + 'static,
        E: Send + 'static,
    {
        match &self.engine {
            Engine::Memory(memory) => memory.write(change, |_| ()),
            Engine::File(file) => file.write_blocking(change),
        }
    }
}

/// Displays the path of the file, or `the in-memory store`.
impl std::fmt::Display for Store {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match &self.engine {
            Engine::Memory(_) => f.write_str("the in-memory store"),
            Engine::File(file) => write!(f, "{}", file.path().display()),
        }
    }
}

impl std::fmt::Debug for Store {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match &self.engine {
            Engine::Memory(_) => f.write_str("Store(memory)"),
            Engine::File(file) => write!(f, "Store({})", file.path().display()),
        }
    }
}
