//! Precompiled modules in a folder.
//!
//! A precompiled module is machine code that the host runs unchecked, so trust is based on ownership. The folder and each file must belong
//! to the host's user, and must not be writable by other users. All checks use open descriptors, and the host opens files through the
//! folder's descriptor, so an attacker cannot swap a file after a check. A checksum detects damaged files, and each file records the digest
//! of its module. The host never runs a file that fails a check, and compiles the module again instead.

use std::fs::{File, Metadata};
use std::hash::{Hash, Hasher};
use std::io::Write;
use std::os::unix::fs::{DirBuilderExt, FileExt, MetadataExt};
use std::panic::resume_unwind;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;

use configurator_background::platform::descriptor_path;
use rustix::fs::{AtFlags, Mode, OFlags};
use rustix::io::Errno;
use twox_hash::XxHash3_128;
use wasmtime::Engine;
use wasmtime::component::Component;

use crate::digest::Digest;
use crate::engine::engine;
use crate::options::GuestOptions;

/// The marker that starts the trailer of every file. The trailer follows the code. It holds this marker, the digest of the module, and the
/// checksum of the code. The checksum need not resist attackers, because other users cannot write here. It must be fast, because a runtime
/// such as Python's has 40 MB of code. The host therefore hashes the parts of the code in parallel, and then hashes the results.
const MAGIC: &[u8; 8] = b"cfgr\0cw3";

/// The combined size of [`MAGIC`], the digest and the checksum, in bytes.
const TRAILER_SIZE: usize = 8 + 32 + 16;
/// The file extension of precompiled modules.
const EXTENSION: &str = ".cwasm";
/// The size of one checksummed part, in bytes.
const PART_SIZE: usize = 1 << 20;
/// The size of one read within a part, in bytes.
const READ_SIZE: usize = 1 << 16;
/// The maximum number of parts that the host checksums without an extra thread.
const MAX_SINGLE_THREAD_PARTS: u64 = 4;

/// The reason why the host cannot use the cache folder.
#[derive(Debug, thiserror::Error)]
pub enum CacheError {
    /// The host cannot create or open the folder.
    #[error("the module cache {} cannot be used: {reason}", path.display())]
    Unusable {
        /// The folder.
        path: PathBuf,
        /// The I/O error.
        reason: std::io::Error,
    },
    /// The folder belongs to another user, or other users can write to it.
    #[error(
        "the module cache {} is not safe to use: {reason}. The host runs its contents as machine code; restrict it to this user with `chown` and `chmod 700`, or choose another folder",
        path.display()
    )]
    Untrusted {
        /// The folder.
        path: PathBuf,
        /// The rule that the folder violates.
        reason: TrustViolation,
    },
}

/// The trust rule that a folder or file violates.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TrustViolation {
    /// The folder or file belongs to another user.
    #[error("it belongs to user {owner}, and this process runs as user {user}")]
    Owner {
        /// Its owner.
        owner: u32,
        /// The user of this process.
        user: u32,
    },
    /// Other users can write to the folder or file.
    #[error("its mode is {mode:o}: others can write to it")]
    Writable {
        /// Its permission bits.
        mode: u32,
    },
    /// The file is not a regular file. It may be a symbolic link or a pipe.
    #[error("it is not a regular file")]
    NotRegularFile,
}

/// The reason why the host rejected a cache entry.
#[derive(Debug, thiserror::Error)]
pub(crate) enum EntryError {
    #[error(transparent)]
    Untrusted(#[from] TrustViolation),
    #[error("it is damaged: {0}")]
    Damaged(&'static str),
    #[error("{0}")]
    Io(#[from] std::io::Error),
    #[error("wasmtime refuses it: {0}")]
    Refused(String),
}

/// An open cache folder that has passed the trust checks.
pub(crate) struct ModuleCache {
    folder: File,
    path: PathBuf,
    max_size: u64,
    /// A hash that distinguishes engines with incompatible machine code.
    compatibility: String,
    write_count: AtomicU64,
}

impl ModuleCache {
    /// Opens the folder. If it is missing, creates it with access for this user only.
    pub(crate) fn open(path: &Path, max_size: u64, engine: &Engine) -> Result<Self, CacheError> {
        let unusable = |reason: std::io::Error| CacheError::Unusable {
            path: path.into(),
            reason,
        };
        std::fs::DirBuilder::new()
            .recursive(true)
            .mode(0o700)
            .create(path)
            .map_err(unusable)?;
        let flags = OFlags::RDONLY | OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC;
        let folder =
            rustix::fs::open(path, flags, Mode::empty()).map_err(|errno| unusable(errno.into()))?;
        let folder = File::from(folder);
        let metadata = folder.metadata().map_err(unusable)?;
        check_owner(&metadata).map_err(|reason| CacheError::Untrusted {
            path: path.into(),
            reason,
        })?;
        let mut hasher = HashInput::default();
        engine.precompile_compatibility_hash().hash(&mut hasher);
        let compatibility = Digest::of(&hasher.0).hex();
        Ok(Self {
            folder,
            path: path.into(),
            max_size,
            compatibility: compatibility.chars().take(16).collect(),
            write_count: AtomicU64::new(0),
        })
    }

    /// Returns the precompiled module with the digest `source`, or `None`. Logs a warning for a rejected entry, and leaves the entry in
    /// place.
    pub(crate) fn get(&self, engine: &Engine, source: &Digest) -> Option<Component> {
        let name = self.name(source);
        match self.read(engine, &name, source) {
            Ok(component) => component,
            Err(error) => {
                let path = self.path.join(&name);
                tracing::warn!(path = %path.display(), "cannot use a precompiled module: {error}; compiling the module again");
                None
            }
        }
    }

    /// Stores a precompiled module. Logs a failure as a warning, because a missing entry only costs compilation time.
    pub(crate) fn put(&self, source: &Digest, component: &Component) {
        let name = self.name(source);
        let stored = component
            .serialize()
            .map_err(|error| std::io::Error::other(format!("{error:#}")))
            .and_then(|code| {
                let size = code.len().saturating_add(TRAILER_SIZE) as u64;
                self.evict_for(size)?;
                self.write(&name, source, &code)
            });
        if let Err(error) = stored {
            tracing::warn!(path = %self.path.display(), "cannot store a precompiled module: {error}");
        }
    }

    fn name(&self, source: &Digest) -> String {
        format!("{}-{}{EXTENSION}", source.hex(), self.compatibility)
    }

    fn read(
        &self,
        engine: &Engine,
        name: &str,
        source: &Digest,
    ) -> Result<Option<Component>, EntryError> {
        let Some(file) = self.open_verified(name, source)? else {
            return Ok(None);
        };
        let component = deserialize(engine, &file, descriptor_path(&file))?;
        // The time of last use determines the eviction order. A failure to set it is not worth a warning.
        let _ = file.set_modified(now());
        Ok(Some(component))
    }

    /// Opens and verifies the file with the code of the module whose digest is `source`. Returns `None` if the file does not exist.
    fn open_verified(&self, name: &str, source: &Digest) -> Result<Option<File>, EntryError> {
        // Without NONBLOCK, a pipe in the place of a file would block.
        let flags = OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::CLOEXEC | OFlags::NONBLOCK;
        let file = match rustix::fs::openat(&self.folder, name, flags, Mode::empty()) {
            Ok(file) => File::from(file),
            Err(Errno::NOENT) => return Ok(None),
            Err(Errno::LOOP) => return Err(TrustViolation::NotRegularFile.into()),
            Err(errno) => return Err(EntryError::Io(errno.into())),
        };
        let metadata = file.metadata()?;
        if !metadata.is_file() {
            return Err(TrustViolation::NotRegularFile.into());
        }
        check_owner(&metadata)?;
        check_code(&file, source)?;
        Ok(Some(file))
    }

    fn write(&self, name: &str, source: &Digest, code: &[u8]) -> std::io::Result<()> {
        let number = self.write_count.fetch_add(1, Ordering::Relaxed);
        let temporary = format!(".{name}.{}.{number}", std::process::id());
        let flags =
            OFlags::WRONLY | OFlags::CREATE | OFlags::EXCL | OFlags::NOFOLLOW | OFlags::CLOEXEC;
        let mode = Mode::RUSR | Mode::WUSR;
        let mut file = File::from(rustix::fs::openat(&self.folder, &temporary, flags, mode)?);
        let written = file
            .write_all(code)
            .and_then(|()| file.write_all(MAGIC))
            .and_then(|()| file.write_all(source.bytes()))
            .and_then(|()| {
                file.write_all(&checksum(code.chunks(PART_SIZE).map(XxHash3_128::oneshot)))
            })
            .and_then(|()| file.sync_all())
            .and_then(|()| {
                Ok(rustix::fs::renameat(
                    &self.folder,
                    &temporary,
                    &self.folder,
                    name,
                )?)
            });
        if written.is_err() {
            let _ = rustix::fs::unlinkat(&self.folder, &temporary, AtFlags::empty());
        }
        written?;
        Ok(rustix::fs::fsync(&self.folder)?)
    }

    /// Evicts the least recently used files until `needed` more bytes fit within the size limit. The volume may have no space beyond that
    /// limit.
    fn evict_for(&self, needed: u64) -> std::io::Result<()> {
        let mut files = self.files()?;
        let mut size: u64 = files.iter().map(|file| file.size).sum();
        files.sort_by(|a, b| (a.last_used, &a.name).cmp(&(b.last_used, &b.name)));
        for file in files {
            if size.saturating_add(needed) <= self.max_size {
                break;
            }
            rustix::fs::unlinkat(&self.folder, &file.name, AtFlags::empty())?;
            size = size.saturating_sub(file.size);
        }
        Ok(())
    }

    fn files(&self) -> std::io::Result<Vec<CachedFile>> {
        let mut files = Vec::new();
        for entry in rustix::fs::Dir::read_from(&self.folder)? {
            let entry = entry?;
            let Ok(name) = entry.file_name().to_str() else {
                continue;
            };
            // This also includes temporary files that a crash left behind.
            if !name.contains(EXTENSION) {
                continue;
            }
            let stat = match rustix::fs::statat(&self.folder, name, AtFlags::SYMLINK_NOFOLLOW) {
                Ok(stat) => stat,
                Err(Errno::NOENT) => continue,
                Err(errno) => return Err(errno.into()),
            };
            files.push(CachedFile {
                name: name.into(),
                size: u64::try_from(stat.st_size).unwrap_or(0),
                last_used: (stat.st_mtime, stat.st_mtime_nsec.into()),
            });
        }
        Ok(files)
    }
}

/// The administrative interface to the module cache.
pub struct CacheFolder {
    cache: ModuleCache,
}

/// A precompiled module in the cache.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CachedModule {
    /// The name of its file.
    pub file: String,
    /// The digest of the module, or `None` for a temporary file that a crash left behind.
    pub module: Option<Digest>,
    /// The size of the file, in bytes.
    pub size: u64,
    /// The time of last use, in seconds since 1970.
    pub last_used: i64,
    /// True if the file is compatible with this build of the host.
    pub is_compatible: bool,
}

impl CacheFolder {
    /// Opens the cache folder that these options name, and creates it if it is missing.
    ///
    /// # Errors
    /// Fails if the folder is unusable or writable by other users, or the options specify no folder.
    pub fn open(options: &GuestOptions) -> Result<Self, CacheError> {
        let path = options.module_cache.clone().unwrap_or_default();
        let unusable = |error: wasmtime::Error| CacheError::Unusable {
            path: path.clone(),
            reason: std::io::Error::other(format!("{error:#}")),
        };
        let engine = engine(options, 1).map_err(unusable)?;
        let cache = ModuleCache::open(&path, options.module_cache_size, &engine)?;
        Ok(Self { cache })
    }

    /// Lists the cached modules, least recently used first.
    ///
    /// # Errors
    /// Fails if this process cannot read the folder.
    pub fn list(&self) -> std::io::Result<Vec<CachedModule>> {
        let mut files = self.cache.files()?;
        files.sort_by(|a, b| (a.last_used, &a.name).cmp(&(b.last_used, &b.name)));
        let modules = files.into_iter().map(|file| {
            let parts = file
                .name
                .strip_suffix(EXTENSION)
                .and_then(|name| name.split_once('-'));
            let module = parts.and_then(|(hex, _)| Digest::from_hex(hex));
            let is_compatible =
                parts.is_some_and(|(_, compatibility)| compatibility == self.cache.compatibility);
            CachedModule {
                is_compatible: is_compatible && module.is_some(),
                module,
                file: file.name,
                size: file.size,
                last_used: file.last_used.0,
            }
        });
        Ok(modules.collect())
    }

    /// Returns the reason why the host would reject this file, if any. Does not check compatibility with this build.
    #[must_use]
    pub fn verify(&self, module: &CachedModule) -> Option<String> {
        let Some(source) = &module.module else {
            return Some("it was left behind by a crash".to_owned());
        };
        let checked = self.cache.open_verified(&module.file, source);
        checked.err().map(|error| error.to_string())
    }

    /// Deletes a cached module.
    ///
    /// # Errors
    /// Fails if this process cannot delete the file.
    pub fn remove(&self, module: &CachedModule) -> std::io::Result<()> {
        rustix::fs::unlinkat(&self.cache.folder, &module.file, AtFlags::empty())?;
        Ok(())
    }
}

struct CachedFile {
    name: String,
    size: u64,
    /// Seconds and nanoseconds. The system's type for nanoseconds is signed on macOS, and unsigned on Linux.
    last_used: (i64, i128),
}

fn check_owner(metadata: &Metadata) -> Result<(), TrustViolation> {
    let user = rustix::process::geteuid().as_raw();
    if metadata.uid() != user {
        return Err(TrustViolation::Owner {
            owner: metadata.uid(),
            user,
        });
    }
    let mode = metadata.mode() & 0o7777;
    if mode & 0o022 != 0 {
        return Err(TrustViolation::Writable { mode });
    }
    Ok(())
}

fn check_code(file: &File, source: &Digest) -> Result<(), EntryError> {
    let length = file.metadata()?.len();
    let code_size = length
        .checked_sub(TRAILER_SIZE as u64)
        .ok_or(EntryError::Damaged("it is too short"))?;
    let mut trailer = [0; TRAILER_SIZE];
    file.read_exact_at(&mut trailer, code_size)?;
    let rest = trailer
        .strip_prefix(MAGIC)
        .ok_or(EntryError::Damaged("its end is missing"))?;
    let sum = rest
        .strip_prefix(source.bytes())
        .ok_or(EntryError::Damaged("it belongs to another module"))?;
    if sum != checksum(part_checksums(file, code_size)?) {
        return Err(EntryError::Damaged("its checksum does not match"));
    }
    Ok(())
}

/// Returns the checksums of the parts in the first `code_size` bytes of a file, in order. This thread and one helper each take the next
/// free part, so neither waits if the other starts late. Two threads come close to the memory bandwidth.
fn part_checksums(file: &File, code_size: u64) -> std::io::Result<Vec<u128>> {
    let count = code_size.div_ceil(PART_SIZE as u64);
    let next = AtomicU64::new(0);
    let work = || -> std::io::Result<_> {
        let mut buffer = vec![0; READ_SIZE];
        let mut sums = Vec::new();
        loop {
            let part = next.fetch_add(1, Ordering::Relaxed);
            if part >= count {
                return Ok(sums);
            }
            sums.push((part, read_part(file, code_size, part, &mut buffer)?));
        }
    };
    let mut sums: Vec<(u64, u128)> = thread::scope(|scope| {
        let helper = match count > MAX_SINGLE_THREAD_PARTS {
            true => Some(thread::Builder::new().spawn_scoped(scope, work)?),
            false => None,
        };
        let mut sums = work()?;
        if let Some(helper) = helper {
            sums.extend(helper.join().unwrap_or_else(|panic| resume_unwind(panic))?);
        }
        std::io::Result::Ok(sums)
    })?;
    sums.sort_unstable_by_key(|(part, _)| *part);
    Ok(sums.into_iter().map(|(_, sum)| sum).collect())
}

fn read_part(file: &File, code_size: u64, part: u64, buffer: &mut [u8]) -> std::io::Result<u128> {
    let mut start = part.saturating_mul(PART_SIZE as u64);
    let end = code_size.min(start.saturating_add(PART_SIZE as u64));
    let mut hasher = XxHash3_128::new();
    while start < end {
        let length =
            usize::try_from(end - start).map_or(READ_SIZE, |remaining| remaining.min(READ_SIZE));
        let buffer = buffer.get_mut(..length).unwrap_or_default();
        file.read_exact_at(buffer, start)?;
        hasher.write(buffer);
        start = start.saturating_add(buffer.len() as u64);
    }
    Ok(hasher.finish_128())
}

fn checksum(parts: impl IntoIterator<Item = u128>) -> [u8; 16] {
    let mut hasher = XxHash3_128::new();
    for part in parts {
        hasher.write(&part.to_le_bytes());
    }
    hasher.finish_128().to_le_bytes()
}

/// Maps a verified file through the path of its descriptor. Without such a path, copies the code from the descriptor. Neither way uses the
/// file's name, so the code comes from the file that passed the checks.
#[allow(
    unsafe_code,
    reason = "machine code cannot be validated; this module checks its origin instead"
)]
fn deserialize(
    engine: &Engine,
    file: &File,
    descriptor: Option<PathBuf>,
) -> Result<Component, EntryError> {
    // SAFETY: this module's `write` created the file. The file and its folder belong to this process's user, who could also modify the
    // process itself, and no other user can write to them. The checksum matches, and the name contains the engine's compatibility hash.
    // The host never writes files in place, so the mapping does not change.
    let component = unsafe {
        match descriptor {
            Some(path) => Component::deserialize_file(engine, path),
            None => Component::deserialize(engine, read_code(file)?),
        }
    };
    component.map_err(|error| EntryError::Refused(format!("{error:#}")))
}

fn read_code(file: &File) -> std::io::Result<Vec<u8>> {
    let size = usize::try_from(file.metadata()?.len()).map_err(std::io::Error::other)?;
    let mut code = vec![0; size.saturating_sub(TRAILER_SIZE)];
    file.read_exact_at(&mut code, 0)?;
    Ok(code)
}

#[allow(
    clippy::disallowed_methods,
    reason = "records a file's last use for other processes that share the folder; guests never see it"
)]
fn now() -> std::time::SystemTime {
    std::time::SystemTime::now()
}

/// A hasher that only collects its input. The [`Digest`] of this input is the same in every process.
#[derive(Default)]
struct HashInput(Vec<u8>);

impl Hasher for HashInput {
    fn write(&mut self, bytes: &[u8]) {
        self.0.extend_from_slice(bytes);
    }

    fn finish(&self) -> u64 {
        0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_verified_file_is_loaded_with_and_without_a_descriptor_path() {
        let folder = tempfile::tempdir().unwrap();
        let engine = engine(&GuestOptions::default(), 1).unwrap();
        let cache = ModuleCache::open(&folder.path().join("cache"), u64::MAX, &engine).unwrap();
        let text = r#"(component (core module $m) (export "verified" (core module $m)))"#;
        let bytes = wat::parse_str(text).unwrap();
        let source = Digest::of(&bytes);
        cache.put(&source, &Component::from_binary(&engine, &bytes).unwrap());
        let name = cache.name(&source);
        let file = cache.open_verified(&name, &source).unwrap().unwrap();
        std::fs::rename(cache.path.join(&name), cache.path.join("moved")).unwrap();
        std::fs::write(cache.path.join(&name), "another file").unwrap();
        for descriptor in [descriptor_path(&file), None] {
            let component = deserialize(&engine, &file, descriptor).unwrap();
            assert!(component.get_export_index(None, "verified").is_some());
        }
    }

    #[test]
    fn old_files_are_evicted_before_a_write() {
        let folder = tempfile::tempdir().unwrap();
        let options = GuestOptions::default();
        let engine = engine(&options, 1).unwrap();
        let cache = ModuleCache::open(folder.path(), 25, &engine).unwrap();
        let file_count = || cache.files().unwrap().len();
        for (name, age) in [("old", 2), ("new", 1)] {
            let file = folder.path().join(format!("{name}{EXTENSION}"));
            std::fs::write(&file, [0; 10]).unwrap();
            let last_used = now() - std::time::Duration::from_secs(age);
            File::open(file).unwrap().set_modified(last_used).unwrap();
        }
        cache.evict_for(5).unwrap();
        assert_eq!(file_count(), 2);
        cache.evict_for(6).unwrap();
        assert_eq!(cache.files().unwrap()[0].name, format!("new{EXTENSION}"));
        assert_eq!(file_count(), 1);
        // If one file alone exceeds the limit, the cache keeps only that file. Otherwise the host would compile its module every time.
        cache.evict_for(100).unwrap();
        assert_eq!(file_count(), 0);
    }
}
