/// The limits of a file-backed store.
#[derive(Debug, Clone)]
pub struct StoreOptions {
    /// The number of bytes of the file to cache in memory. Default: 8 MiB.
    pub cache_bytes: usize,
    /// The maximum number of queued transactions. Further callers wait for room in the queue. Default: 1024.
    pub queue_length: usize,
    /// The maximum number of transactions that share one flush to the disk. Default: 512.
    pub group_length: usize,
    /// The percentage of the file that may be free before the store compacts it. Compaction runs when the store opens the file, and later
    /// whenever the writer is idle and no reader is active. 100 disables compaction. Default: 50.
    pub free_percent: u8,
    /// The size limit for compacting a file while it is open, in bytes of data. Readers and writers wait during compaction, so the store
    /// compacts a file with more data only when it opens the file. Default: 64 MiB, which takes less than a second to compact on an
    /// ordinary disk.
    pub compact_open_bytes: u64,
}

impl Default for StoreOptions {
    fn default() -> Self {
        Self {
            cache_bytes: 8 << 20,
            queue_length: 1024,
            group_length: 512,
            free_percent: 50,
            compact_open_bytes: 64 << 20,
        }
    }
}
