//! An in-memory disk that simulates lost writes, torn writes and failures.
//!
//! ```
//! use configurator_store::testing::{Disk, SeededRng};
//! let disk = Disk::default();
//! let store = disk.store()?;
//! store.write_blocking(|tx| Ok::<_, ()>(tx.put("greeting", "hello"))).unwrap();
//! disk.power_loss(&mut SeededRng::new(7));
//! assert_eq!(disk.store()?.get(b"greeting").unwrap().as_deref(), Some(&b"hello"[..]));
//! # Ok::<_, configurator_store::OpenError>(())
//! ```

use std::io;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, mpsc};
use std::thread::JoinHandle;

use redb::{BackendError, StorageBackend};

use crate::{OpenError, Store, StoreOptions};

/// The number of bytes that a disk writes atomically. A larger write can be torn.
const SECTOR_BYTES: usize = 512;

/// An in-memory disk with one file. Clones share the same disk.
///
/// It distinguishes the data that readers see (the operating system's cache) from the data that survives a power loss.
#[derive(Debug, Default, Clone)]
pub struct Disk(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    /// The file as readers see it.
    cache: Vec<u8>,
    /// The file as it is after a power loss, without the changes since the last sync.
    durable: Vec<u8>,
    /// Changes that are in the cache and may or may not be durable, oldest first.
    unsynced: Vec<Change>,
    /// The number of writes, length changes and syncs so far, including those that hit a scheduled fault.
    operations: u64,
    faults: Vec<(u64, Fault)>,
    full: bool,
    broken: bool,
    powered_off: bool,
    /// The number of crashes so far. Handles of an earlier process can no longer access the disk.
    process: u64,
}

#[derive(Debug, Clone)]
enum Change {
    Write(usize, Vec<u8>),
    Length(usize),
}

/// The way in which one operation of a [`Disk`] fails.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    /// An I/O error. Unsynced changes stay pending, and the next sync retries them. For a write, only the first half takes effect.
    Retained,
    /// An I/O error. For a sync, only some changes reach the disk. All changes stay in the cache, but no later sync writes them. Linux
    /// behaves this way on most file systems.
    Forgotten,
    /// Works like `Forgotten`, but the cache also loses the changes that did not reach the disk.
    Reverted,
    /// An I/O error for this and every later operation, until [`Disk::repair`].
    Permanent,
    /// A power failure. This and every later operation fails until [`Disk::power_loss`] restores the power.
    PowerOff,
}

impl Disk {
    /// Opens the store that is on the disk, with a small cache.
    ///
    /// # Errors
    /// See [`Store::open`].
    pub fn store(&self) -> Result<Store, OpenError> {
        self.store_with(StoreOptions {
            cache_bytes: 1 << 20,
            ..StoreOptions::default()
        })
    }

    /// Opens the store that is on the disk, as a new process would.
    ///
    /// # Errors
    /// See [`Store::open`].
    pub fn store_with(&self, options: StoreOptions) -> Result<Store, OpenError> {
        let path = Path::new("disk");
        let disk = self.clone();
        let process = self.state().process;
        self.drop_cached_pages().map_err(|source| OpenError::Io {
            path: path.to_owned(),
            source,
        })?;
        let storage = move || -> io::Result<Box<dyn StorageBackend>> {
            Ok(Box::new(Handle {
                disk: disk.clone(),
                process,
            }))
        };
        Store::open_on(path, storage, options)
    }

    /// Syncs and drops the cache, as a process does before it opens a store file.
    fn drop_cached_pages(&self) -> io::Result<()> {
        let mut state = self.state();
        state.sync()?;
        let State { cache, durable, .. } = &mut *state;
        cache.clone_from(durable);
        Ok(())
    }

    /// Creates a disk whose file has this content.
    pub fn with_image(image: Vec<u8>) -> Self {
        Self(Arc::new(Mutex::new(State {
            cache: image.clone(),
            durable: image,
            ..State::default()
        })))
    }

    /// Returns an independent disk with the same synced and unsynced content.
    #[must_use]
    pub fn copy(&self) -> Self {
        let state = self.state();
        Self(Arc::new(Mutex::new(State {
            cache: state.cache.clone(),
            durable: state.durable.clone(),
            unsynced: state.unsynced.clone(),
            ..State::default()
        })))
    }

    /// Returns the file as readers see it.
    pub fn image(&self) -> Vec<u8> {
        self.state().cache.clone()
    }

    /// Returns the number of writes, length changes and syncs so far.
    pub fn operations(&self) -> u64 {
        self.state().operations
    }

    /// Returns the length of the file.
    pub fn file_length(&self) -> usize {
        self.state().cache.len()
    }

    /// Returns the memory usage of the disk in bytes.
    pub fn allocated(&self) -> usize {
        let state = self.state();
        let unsynced = state.unsynced.iter().map(|change| match change {
            Change::Write(_, data) => data.capacity(),
            Change::Length(_) => 0,
        });
        state.cache.capacity() + state.durable.capacity() + unsynced.sum::<usize>()
    }

    /// Makes one operation fail. `after` is the number of operations that run first. Returns the index of the failing operation among [all
    /// operations](Self::operations).
    pub fn fail(&self, after: u64, fault: Fault) -> u64 {
        let mut state = self.state();
        let number = state.operations + after;
        state.faults.push((number, fault));
        number
    }

    /// Repairs the disk and cancels all scheduled faults.
    pub fn repair(&self) {
        let mut state = self.state();
        state.broken = false;
        state.faults.clear();
    }

    /// Sets whether the disk is full, which prevents the file from growing.
    pub fn set_full(&self, full: bool) {
        self.state().full = full;
    }

    /// Returns whether the power is off.
    pub fn is_powered_off(&self) -> bool {
        self.state().powered_off
    }

    /// Simulates killing the process. The operating system keeps the written data. Open stores lose access to the disk.
    pub fn kill(&self) {
        let mut state = self.state();
        state.process += 1;
        state.faults.clear();
        state.full = false;
        state.broken = false;
    }

    /// Simulates a power loss and restores the power. A random subset of the unsynced sectors survives.
    pub fn power_loss(&self, rng: &mut SeededRng) {
        self.kill();
        let mut state = self.state();
        let mut image = std::mem::take(&mut state.durable);
        // The approximate percentage of unsynced data that survives.
        let percent = *rng.pick(&[0, 100, 50, 50, 10, 90]);
        for change in std::mem::take(&mut state.unsynced) {
            match change {
                Change::Length(length) => {
                    if rng.below(100) < percent {
                        image.resize(length, 0);
                    }
                }
                Change::Write(offset, data) => {
                    write_some_sectors(&mut image, offset, &data, percent, rng);
                }
            }
        }
        state.cache.clone_from(&image);
        state.durable = image;
        state.powered_off = false;
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A guard that blocks a store's writer until you drop the guard. Transactions that arrive in the meantime share the next flush to the
/// disk.
///
/// The guard uses a thread. It has no effect if the store cannot start a transaction.
#[derive(Debug)]
pub struct WriterBlocker {
    release: Option<mpsc::Sender<()>>,
    holder: Option<JoinHandle<()>>,
}

impl WriterBlocker {
    /// Blocks until the writer has started to wait.
    pub fn start(store: &Store) -> Self {
        let (release, released) = mpsc::channel::<()>();
        let (start, started) = mpsc::channel::<()>();
        let store = store.clone();
        let wait = move || {
            let _ = store.write_blocking(move |_| {
                drop(start);
                let _ = released.recv();
                Ok::<_, ()>(())
            });
        };
        let holder = std::thread::spawn(wait);
        let _ = started.recv();
        Self {
            release: Some(release),
            holder: Some(holder),
        }
    }
}

impl Drop for WriterBlocker {
    fn drop(&mut self) {
        self.release = None;
        if let Some(holder) = self.holder.take() {
            let _ = holder.join();
        }
    }
}

/// Writes into a file, which grows if it is too short.
fn put(file: &mut Vec<u8>, offset: usize, data: &[u8]) {
    let end = offset + data.len();
    if file.len() < end {
        file.resize(end, 0);
    }
    if let Some(target) = file.get_mut(offset..end) {
        target.copy_from_slice(data);
    }
}

/// Writes about `percent` of the sectors of `data`.
fn write_some_sectors(
    file: &mut Vec<u8>,
    offset: usize,
    data: &[u8],
    percent: u64,
    rng: &mut SeededRng,
) {
    for (number, sector) in data.chunks(SECTOR_BYTES).enumerate() {
        if rng.below(100) < percent {
            put(file, offset + number * SECTOR_BYTES, sector);
        }
    }
}

impl State {
    /// Counts one operation and returns its scheduled fault, if any.
    fn next_fault(&mut self) -> Option<Fault> {
        let number = self.operations;
        self.operations += 1;
        let index = self
            .faults
            .iter()
            .position(|(scheduled, _)| *scheduled == number)?;
        let (_, fault) = self.faults.swap_remove(index);
        self.powered_off = fault == Fault::PowerOff;
        self.broken = fault == Fault::Permanent;
        Some(fault)
    }

    fn change(&mut self, change: Change) {
        match &change {
            Change::Write(offset, data) => put(&mut self.cache, *offset, data),
            Change::Length(length) => self.cache.resize(*length, 0),
        }
        self.unsynced.push(change);
    }

    fn sync(&mut self) -> io::Result<()> {
        self.ensure_working()?;
        let fault = self.next_fault();
        match fault {
            None => {
                for change in self.unsynced.drain(..) {
                    match change {
                        Change::Write(offset, data) => put(&mut self.durable, offset, &data),
                        Change::Length(length) => self.durable.resize(length, 0),
                    }
                }
                return Ok(());
            }
            Some(Fault::Retained | Fault::Permanent | Fault::PowerOff) => {}
            Some(Fault::Forgotten) => self.lose_unsynced(),
            Some(Fault::Reverted) => {
                self.lose_unsynced();
                let length = self.cache.len();
                self.cache.clone_from(&self.durable);
                self.cache.resize(length, 0);
            }
        }
        Err(injected_error())
    }

    /// Persists about half of the unsynced sectors. The others never reach the disk.
    fn lose_unsynced(&mut self) {
        let mut rng = SeededRng::new(self.operations);
        for change in std::mem::take(&mut self.unsynced) {
            match change {
                Change::Length(_) => self.unsynced.push(change),
                Change::Write(offset, data) => {
                    write_some_sectors(&mut self.durable, offset, &data, 50, &mut rng);
                }
            }
        }
    }

    /// Fails if the disk is broken or powered off.
    fn ensure_working(&self) -> io::Result<()> {
        if self.powered_off || self.broken {
            return Err(injected_error());
        }
        Ok(())
    }
}

/// The handle through which one process accesses the disk.
#[derive(Debug)]
struct Handle {
    disk: Disk,
    process: u64,
}

impl Handle {
    fn state(&self) -> io::Result<MutexGuard<'_, State>> {
        let state = self.disk.state();
        if state.process != self.process {
            return Err(io::Error::other("this process has ended"));
        }
        Ok(state)
    }
}

fn injected_error() -> io::Error {
    io::Error::other("a test injected a disk failure")
}

impl StorageBackend for Handle {
    fn len(&self) -> Result<u64, BackendError> {
        Ok(self.state()?.cache.len() as u64)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        let state = self.state()?;
        state.ensure_working()?;
        let offset = usize::try_from(offset).map_err(io::Error::other)?;
        let part = state
            .cache
            .get(offset..offset + out.len())
            .ok_or(io::Error::from(io::ErrorKind::UnexpectedEof))?;
        out.copy_from_slice(part);
        Ok(())
    }

    fn set_len(&self, length: u64) -> Result<(), BackendError> {
        let mut state = self.state()?;
        state.ensure_working()?;
        let length = usize::try_from(length).map_err(io::Error::other)?;
        if state.full && length > state.cache.len() {
            return Err(io::Error::from(io::ErrorKind::StorageFull).into());
        }
        if state.next_fault().is_some() {
            return Err(injected_error().into());
        }
        state.change(Change::Length(length));
        Ok(())
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        Ok(self.state()?.sync()?)
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        let mut state = self.state()?;
        state.ensure_working()?;
        let offset = usize::try_from(offset).map_err(io::Error::other)?;
        let fault = state.next_fault();
        let written = match fault {
            None => data,
            Some(_) => data.get(..data.len() / 2).unwrap_or_default(),
        };
        state.change(Change::Write(offset, written.to_vec()));
        match fault {
            None => Ok(()),
            Some(_) => Err(injected_error().into()),
        }
    }
}

/// A deterministic pseudorandom number generator.
#[derive(Debug, Clone)]
pub struct SeededRng(u64);

impl SeededRng {
    /// Creates a generator from a seed.
    pub fn new(seed: u64) -> Self {
        Self(seed)
    }

    /// Returns a number below `limit`, or 0 if `limit` is 0.
    pub fn below(&mut self, limit: u64) -> u64 {
        // SplitMix64.
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (mixed ^ (mixed >> 31)) % limit.max(1)
    }

    /// Returns one of the choices at random.
    pub fn pick<'a, T, const N: usize>(&mut self, choices: &'a [T; N]) -> &'a T {
        const { assert!(N > 0) };
        #[allow(
            clippy::indexing_slicing,
            reason = "the number is below the length, which is not 0"
        )]
        &choices[self.below(N as u64) as usize]
    }
}
