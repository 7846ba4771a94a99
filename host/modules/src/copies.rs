//! A disk cache of fetched modules, for use when their source is unavailable or now serves a different module.

use std::io::ErrorKind;
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};
use std::{fs, io};

use configurator_guest::bytes::ModuleBytes;
use configurator_guest::digest::Digest;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::file_threads::FileThreads;

/// The default size limit for cached modules: 1 GiB.
pub const DEFAULT_COPIES_SIZE: u64 = 1 << 30;
/// The maximum number of records. The cache keeps one record for each name by which the host fetched a module.
const MAX_RECORDS: usize = 1_000;
/// The suffix of module files.
const MODULE_SUFFIX: &str = ".wasm";
/// The suffix of record files.
const RECORD_SUFFIX: &str = ".json";
/// The prefix of temporary files that a host is still writing.
const TEMPORARY_PREFIX: &str = ".";
/// The age after which a temporary file counts as abandoned.
const MAX_TEMPORARY_AGE: Duration = Duration::from_secs(3600);

/// A folder that caches modules by digest, and records what each name last resolved to.
///
/// The cache verifies a module's digest on every read. It trusts records, so the folder must belong to the current user and must not be
/// writable by others. When the cache exceeds its size limit, it evicts the least recently used modules first.
#[derive(Debug)]
pub struct ModuleCopies {
    folder: PathBuf,
    max_size: u64,
    threads: FileThreads,
}

impl ModuleCopies {
    /// Opens the cache in this folder, and creates the folder if it is missing. `max_size` limits the total bytes of modules.
    ///
    /// # Errors
    /// Fails if the host cannot create the folder, or if the folder belongs to another user or is writable by others.
    pub fn open(folder: impl Into<PathBuf>, max_size: u64) -> io::Result<Self> {
        let folder = folder.into();
        let with_folder = |error: io::Error| {
            let message = format!(
                "cannot use the folder {} for module copies: {error}",
                folder.display()
            );
            io::Error::new(error.kind(), message)
        };
        let mut builder = fs::DirBuilder::new();
        builder.recursive(true).mode(0o700);
        builder.create(&folder).map_err(with_folder)?;
        let found = fs::symlink_metadata(&folder).map_err(with_folder)?;
        let refused =
            |reason: &str| with_folder(io::Error::new(ErrorKind::PermissionDenied, reason));
        if !found.is_dir() {
            return Err(refused("it is not a folder"));
        }
        if found.uid() != rustix::process::geteuid().as_raw() {
            return Err(refused("it belongs to another user"));
        }
        if found.mode() & 0o022 != 0 {
            return Err(refused(
                "others may write to it; restrict it with `chmod go-w`",
            ));
        }
        let copies = Self {
            folder: folder.clone(),
            max_size,
            threads: FileThreads::default(),
        };
        copies.sweep().map_err(with_folder)?;
        Ok(copies)
    }

    /// Runs `work` on a thread that may block on files. Returns `None` if the work did not complete.
    pub(super) async fn on_thread<T: Send + 'static>(
        self: Arc<Self>,
        work: impl FnOnce(&Self) -> T + Send + 'static,
    ) -> Option<T> {
        let threads = self.threads.clone();
        threads.run(move || work(&self)).await.ok()
    }

    /// Returns the module with this digest. Removes the file if it is damaged.
    #[must_use]
    pub fn get(&self, digest: &str) -> Option<ModuleBytes> {
        let path = self.path(digest, MODULE_SUFFIX)?;
        let bytes =
            ModuleBytes::from(configurator_files::read(&path, crate::MAX_MODULE_SIZE).ok()?);
        if bytes.digest().to_string() != digest {
            tracing::warn!(path = %path.display(), "removing a damaged module copy");
            let _ = fs::remove_file(&path);
            return None;
        }
        touch(&path);
        Some(bytes)
    }

    /// Stores a module. Only logs a failure, because the failure does not affect running modules.
    pub fn put(&self, bytes: &ModuleBytes) {
        let digest = bytes.digest().to_string();
        let Some(path) = self.path(&digest, MODULE_SUFFIX) else {
            return;
        };
        if path.exists() {
            return touch(&path);
        }
        let stored = self.write(&path, bytes).and_then(|()| self.evict(&path));
        if let Err(error) = stored {
            tracing::warn!(path = %path.display(), "cannot store a module copy: {error}");
        }
    }

    /// Returns the record for this name.
    #[must_use]
    pub fn record<R: DeserializeOwned>(&self, name: &str) -> Option<R> {
        let path = self.record_path(name)?;
        let record = serde_json::from_slice(&configurator_files::read_utf8(&path).ok()?).ok()?;
        touch(&path);
        Some(record)
    }

    /// Stores a record for this name, replacing any earlier one.
    pub(crate) fn put_record<R: Serialize>(&self, name: &str, record: &R) {
        let Some(path) = self.record_path(name) else {
            return;
        };
        let Ok(text) = serde_json::to_vec(record) else {
            return;
        };
        if configurator_files::read_utf8(&path).is_ok_and(|old| old == text) {
            return touch(&path);
        }
        let stored = self.write(&path, &text).and_then(|()| self.evict_records());
        if let Err(error) = stored {
            tracing::warn!(path = %path.display(), "cannot record the source of a module copy: {error}");
        }
    }

    fn record_path(&self, name: &str) -> Option<PathBuf> {
        self.path(&Digest::of(name.as_bytes()).to_string(), RECORD_SUFFIX)
    }

    /// Returns the file path for a digest. Accepts only well-formed digests, so the path cannot leave the folder.
    fn path(&self, digest: &str, suffix: &str) -> Option<PathBuf> {
        let hex = digest.strip_prefix("sha256:")?;
        let is_hex = hex.len() == 64 && hex.bytes().all(|byte| byte.is_ascii_hexdigit());
        is_hex.then(|| self.folder.join(format!("sha256-{hex}{suffix}")))
    }

    /// Writes a temporary file and renames it, so that readers never see a partial file.
    fn write(&self, path: &Path, bytes: &[u8]) -> io::Result<()> {
        // Use a random name, because hosts that share the folder may be containers with the same process ID.
        let number = getrandom::u64().map_err(io::Error::other)?;
        let temporary = self.folder.join(format!("{TEMPORARY_PREFIX}{number:016x}"));
        let written = fs::write(&temporary, bytes).and_then(|()| fs::rename(&temporary, path));
        if written.is_err() {
            let _ = fs::remove_file(&temporary);
        }
        written
    }

    /// Removes temporary files left by a crashed host.
    fn sweep(&self) -> io::Result<()> {
        let oldest = now().checked_sub(MAX_TEMPORARY_AGE);
        for entry in fs::read_dir(&self.folder)? {
            let entry = entry?;
            if !entry
                .file_name()
                .to_string_lossy()
                .starts_with(TEMPORARY_PREFIX)
            {
                continue;
            }
            // Another host may be removing the file at the same time.
            let Ok(metadata) = entry.metadata() else {
                continue;
            };
            if metadata.is_file() && metadata.modified().ok() < oldest {
                let _ = fs::remove_file(entry.path());
            }
        }
        Ok(())
    }

    /// Evicts modules until the cache fits its size limit. Never evicts `newest`.
    fn evict(&self, newest: &Path) -> io::Result<()> {
        let mut files = self.files(MODULE_SUFFIX)?;
        let mut size: u64 = files.iter().map(|(_, size, _)| size).sum();
        files.sort();
        for (_, bytes, path) in files {
            if size <= self.max_size {
                break;
            }
            if path != newest {
                fs::remove_file(&path)?;
                size -= bytes;
            }
        }
        Ok(())
    }

    fn evict_records(&self) -> io::Result<()> {
        let mut files = self.files(RECORD_SUFFIX)?;
        files.sort();
        let excess = files.len().saturating_sub(MAX_RECORDS);
        files
            .iter()
            .take(excess)
            .try_for_each(|(_, _, path)| fs::remove_file(path))
    }

    /// Returns the last-use time, size and path of each file with this suffix.
    fn files(&self, suffix: &str) -> io::Result<Vec<(SystemTime, u64, PathBuf)>> {
        let mut files = Vec::new();
        for entry in fs::read_dir(&self.folder)? {
            let entry = entry?;
            if !entry.file_name().to_string_lossy().ends_with(suffix) {
                continue;
            }
            // Another host may be removing the file at the same time.
            if let Ok(metadata) = entry.metadata() {
                files.push((metadata.modified()?, metadata.len(), entry.path()));
            }
        }
        Ok(files)
    }
}

/// Updates a file's last-use time, which determines the eviction order. Ignores a failure.
fn touch(path: &Path) {
    if let Ok(file) = fs::File::open(path) {
        let _ = file.set_modified(now());
    }
}

#[allow(
    clippy::disallowed_methods,
    reason = "records a file's last use for other processes that share the folder; runs never see it"
)]
pub(crate) fn now() -> SystemTime {
    SystemTime::now()
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    fn digest(bytes: &[u8]) -> String {
        Digest::of(bytes).to_string()
    }

    #[test]
    fn a_copy_is_found_by_its_digest() {
        let folder = tempfile::tempdir().unwrap();
        let copies = ModuleCopies::open(folder.path().join("a/b"), DEFAULT_COPIES_SIZE).unwrap();
        assert_eq!(copies.get(&digest(b"one")), None);
        copies.put(&b"one".into());
        copies.put(&b"one".into());
        assert_eq!(copies.get(&digest(b"one")), Some(b"one".into()));
        for invalid in ["", "sha256:", "sha256:../../../etc/passwd", "md5:00"] {
            assert_eq!(copies.get(invalid), None);
        }
    }

    #[test]
    fn a_damaged_copy_is_removed() {
        let folder = tempfile::tempdir().unwrap();
        let copies = ModuleCopies::open(folder.path(), DEFAULT_COPIES_SIZE).unwrap();
        copies.put(&b"one".into());
        let path = copies.path(&digest(b"one"), MODULE_SUFFIX).unwrap();
        fs::write(&path, b"two").unwrap();
        assert_eq!(copies.get(&digest(b"one")), None);
        assert!(!path.exists());
    }

    #[test]
    fn the_least_recently_used_copy_is_evicted_first() {
        let folder = tempfile::tempdir().unwrap();
        let copies = ModuleCopies::open(folder.path(), 8).unwrap();
        for (age, bytes) in [(3, b"aaaa"), (2, b"bbbb")] {
            copies.put(&bytes.into());
            let path = copies.path(&digest(bytes), MODULE_SUFFIX).unwrap();
            set_age(&path, Duration::from_secs(age));
        }
        assert!(copies.get(&digest(b"aaaa")).is_some());
        copies.put(&b"cccc".into());
        assert!(copies.get(&digest(b"aaaa")).is_some());
        assert!(copies.get(&digest(b"bbbb")).is_none());
        assert!(copies.get(&digest(b"cccc")).is_some());
    }

    #[test]
    fn a_record_is_found_by_its_name() {
        let folder = tempfile::tempdir().unwrap();
        let copies = ModuleCopies::open(folder.path(), 0).unwrap();
        assert_eq!(copies.record::<String>("a"), None);
        copies.put_record("a", &"first");
        copies.put_record("a", &"second");
        assert_eq!(copies.record("a"), Some("second".to_owned()));
    }

    fn set_age(path: &Path, age: Duration) {
        let file = fs::File::open(path).unwrap();
        file.set_modified(now() - age).unwrap();
    }

    #[test]
    fn a_recently_used_record_is_not_evicted() {
        let folder = tempfile::tempdir().unwrap();
        let copies = ModuleCopies::open(folder.path(), 0).unwrap();
        for name in ["read", "written", "old"] {
            copies.put_record(name, &name);
            let path = copies.record_path(name).unwrap();
            set_age(&path, Duration::from_secs(60));
        }
        assert_eq!(copies.record("read"), Some("read".to_owned()));
        copies.put_record("written", &"written");
        for number in 0..MAX_RECORDS - 2 {
            copies.put_record(&number.to_string(), &number);
        }
        assert_eq!(copies.record::<String>("old"), None);
        assert_eq!(copies.record("read"), Some("read".to_owned()));
        assert_eq!(copies.record("written"), Some("written".to_owned()));
    }

    #[test]
    fn only_abandoned_temporary_files_are_removed() {
        let folder = tempfile::tempdir().unwrap();
        let [abandoned, recent] =
            ["left", "now"].map(|name| folder.path().join(format!("{TEMPORARY_PREFIX}{name}")));
        for path in [&abandoned, &recent] {
            fs::write(path, b"half").unwrap();
        }
        set_age(&abandoned, MAX_TEMPORARY_AGE * 2);
        ModuleCopies::open(folder.path(), 0).unwrap();
        assert_eq!((abandoned.exists(), recent.exists()), (false, true));
    }

    #[test]
    fn a_folder_that_others_may_write_to_is_not_used() {
        let folder = tempfile::tempdir().unwrap();
        fs::set_permissions(folder.path(), fs::Permissions::from_mode(0o770)).unwrap();
        let error = ModuleCopies::open(folder.path(), 0)
            .unwrap_err()
            .to_string();
        assert!(error.contains("others may write to it"), "{error}");
        let link = folder.path().join("link");
        fs::set_permissions(folder.path(), fs::Permissions::from_mode(0o700)).unwrap();
        std::os::unix::fs::symlink(folder.path(), &link).unwrap();
        let error = ModuleCopies::open(&link, 0).unwrap_err().to_string();
        assert!(error.contains("it is not a folder"), "{error}");
    }
}
