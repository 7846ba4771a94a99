//! Compaction, which returns the free space in the file to the file system.

use std::sync::{PoisonError, TryLockError};

use super::Shared;
use super::failure::{Failure, guarded};

/// The minimum file length for compaction, in bytes.
const MIN_FILE_BYTES: u64 = 4 << 20;

impl Shared {
    /// Returns whether transactions have removed enough data to justify scanning the file for free space.
    pub(super) fn may_be_worth_compacting(&self, removed: u64) -> bool {
        let length = self.length.get();
        self.free_percent < 100 && length >= MIN_FILE_BYTES && removed >= length / 4
    }

    /// Compacts the file if more than the allowed percentage is free and at most `max_used_bytes` bytes are in use. Writers wait during the
    /// call, and readers wait during the compaction itself. Returns false if an active reader prevents compaction. The function never waits
    /// for readers.
    ///
    /// After a failure, the store logs the error, closes the file and reopens it later. Committed data is unaffected.
    pub(super) fn compact_if_needed(&self, max_used_bytes: u64) -> bool {
        // Checking for readers first usually avoids scanning the file.
        if matches!(self.database.try_write(), Err(TryLockError::WouldBlock)) {
            return false;
        }
        let compacted = match self.is_worth_compacting(max_used_bytes) {
            Ok(false) => return true,
            Ok(true) => self.compact(),
            Err(failure) => Err(failure),
        };
        compacted.unwrap_or_else(|failure| {
            let error = failure.into_store_error(&self.path);
            tracing::warn!("the store could not compact its file: {error}");
            self.close(None);
            true
        })
    }

    /// Scans the file to decide whether to compact it. Does not block readers.
    fn is_worth_compacting(&self, max_used_bytes: u64) -> Result<bool, Failure> {
        let slot = self.database.read().unwrap_or_else(PoisonError::into_inner);
        let Some(database) = slot.as_ref() else {
            return Ok(false);
        };
        if !self.may_be_worth_compacting(u64::MAX) {
            return Ok(false);
        }
        let length = self.length.get();
        let used = guarded(|| {
            let write = database.begin_write()?;
            let stats = write.stats()?;
            write.abort()?;
            // Pages that recent transactions freed still count as allocated, so measure the data that the trees hold instead.
            let allocated = stats
                .allocated_pages()
                .saturating_mul(stats.page_size() as u64);
            let inside_pages = stats
                .fragmented_bytes()
                .saturating_sub(length.saturating_sub(allocated));
            Ok(stats.stored_bytes() + stats.metadata_bytes() + inside_pages)
        })?;
        let free = length.saturating_sub(used);
        let allowed = length / 100 * u64::from(self.free_percent);
        Ok(free > allowed && used <= max_used_bytes)
    }

    /// Compacts the file. Returns false if a reader is active.
    fn compact(&self) -> Result<bool, Failure> {
        let mut slot = match self.database.try_write() {
            Ok(slot) => slot,
            Err(TryLockError::Poisoned(poisoned)) => poisoned.into_inner(),
            Err(TryLockError::WouldBlock) => return Ok(false),
        };
        if let Some(database) = slot.as_mut() {
            let before = self.length.get();
            guarded(|| Ok(database.compact(redb::CompactionMode::Balanced)?))?;
            tracing::info!(
                before,
                after = self.length.get(),
                "the store compacted its file"
            );
        }
        Ok(true)
    }
}
