//! The storage backend for redb, which tracks writes that may not be durable.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::ops::Bound;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use redb::backends::FileBackend;
use redb::{BackendError, StorageBackend};

/// A function that opens the storage. The store calls it each time it opens the database.
pub(crate) type Opener = dyn Fn() -> io::Result<Box<dyn StorageBackend>> + Send + Sync;

/// Opens the file at `path`, and creates it if it does not exist. Its directory entry is durable afterward.
pub(super) fn open_file(path: &Path) -> io::Result<Box<dyn StorageBackend>> {
    let file = fs::OpenOptions::new()
        .read(true)
        .write(true)
        .create(true)
        .truncate(false)
        .open(path)?;
    // Unless the store syncs the directory, a power loss can remove a new file, even one with synced contents.
    let folder = path.parent().filter(|path| !path.as_os_str().is_empty());
    fs::File::open(folder.unwrap_or(Path::new(".")))?.sync_all()?;
    Ok(Box::new(FileBackend::new(file)))
}

/// Drops the cached pages of the file at `path`, so that later reads return what is on the disk. On systems other than Linux, reads may
/// still come from the cache.
///
/// An earlier process may have had a failed sync and exited before it rewrote the data that was [not durable](UnsyncedRanges). Such pages
/// are readable, but nothing makes them durable. A store that relies on them is lost at the next power loss. The data on the disk is safe
/// to use, because a crash could leave the same state.
pub(super) fn drop_cached_pages(path: &Path) -> io::Result<()> {
    let file = fs::OpenOptions::new().read(true).write(true).open(path)?;
    // The kernel drops only clean pages from the cache.
    file.sync_data()?;
    #[cfg(target_os = "linux")]
    rustix::fs::fadvise(&file, 0, None, rustix::fs::Advice::DontNeed)?;
    Ok(())
}

/// The ranges (offset and length) of the storage that the store has written since the last successful sync.
///
/// After a failed sync, most file systems mark the written pages as clean. They remain readable, but no later sync makes them durable. The
/// store therefore rewrites these ranges before it reads anything. If an earlier process left such pages, the store [drops them from the
/// cache](drop_cached_pages) instead.
#[derive(Debug, Clone, Default)]
pub(super) struct UnsyncedRanges(Arc<Mutex<BTreeMap<u64, usize>>>);

/// The last known length of the storage.
#[derive(Debug, Clone, Default)]
pub(super) struct Length(Arc<AtomicU64>);

impl Length {
    pub(super) fn get(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }

    fn set(&self, length: u64) {
        self.0.store(length, Ordering::Relaxed);
    }
}

impl UnsyncedRanges {
    fn ranges(&self) -> MutexGuard<'_, BTreeMap<u64, usize>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn add(&self, offset: u64, length: usize) {
        let mut ranges = self.ranges();
        let longest = ranges.entry(offset).or_default();
        *longest = length.max(*longest);
    }

    /// Rewrites and syncs the ranges, so that all readable data is durable.
    fn rewrite(&self, backend: &dyn StorageBackend) -> Result<(), BackendError> {
        let mut ranges = self.ranges();
        let end = backend.len()?;
        for (&offset, &length) in ranges.iter() {
            let remaining = usize::try_from(end.saturating_sub(offset)).unwrap_or(usize::MAX);
            let mut bytes = vec![0; length.min(remaining)];
            backend.read(offset, &mut bytes)?;
            backend.write(offset, &bytes)?;
        }
        backend.sync_data()?;
        ranges.clear();
        Ok(())
    }
}

/// A storage backend that tracks writes that may not be durable.
#[derive(Debug)]
pub(super) struct Storage {
    backend: Box<dyn StorageBackend>,
    unsynced: UnsyncedRanges,
    length: Length,
}

impl Storage {
    /// Opens the storage. Afterward, all readable data is durable.
    pub(super) fn open(
        opener: &Opener,
        unsynced: &UnsyncedRanges,
        length: &Length,
    ) -> Result<Self, BackendError> {
        let backend = opener()?;
        unsynced.rewrite(&*backend)?;
        Ok(Self {
            backend,
            unsynced: unsynced.clone(),
            length: length.clone(),
        })
    }
}

impl StorageBackend for Storage {
    fn len(&self) -> Result<u64, BackendError> {
        let length = self.backend.len()?;
        self.length.set(length);
        Ok(length)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        self.backend.read(offset, out)
    }

    fn set_len(&self, length: u64) -> Result<(), BackendError> {
        self.backend.set_len(length)?;
        self.length.set(length);
        Ok(())
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        let mut ranges = self.unsynced.ranges();
        self.backend.sync_data()?;
        ranges.clear();
        Ok(())
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        self.unsynced.add(offset, data.len());
        self.backend.write(offset, data)
    }

    fn close(&self) -> Result<(), BackendError> {
        self.backend.close()
    }

    fn try_lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<bool, BackendError> {
        self.backend.try_lock_range(start, end)
    }

    fn try_lock_shared_range(
        &self,
        start: Bound<u64>,
        end: Bound<u64>,
    ) -> Result<bool, BackendError> {
        self.backend.try_lock_shared_range(start, end)
    }

    fn lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<(), BackendError> {
        self.backend.lock_range(start, end)
    }

    fn lock_shared_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<(), BackendError> {
        self.backend.lock_shared_range(start, end)
    }

    fn unlock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<(), BackendError> {
        self.backend.unlock_range(start, end)
    }

    fn query_lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<bool, BackendError> {
        self.backend.query_lock_range(start, end)
    }
}
