//! Modules stored in files, and charts stored in folders.

use std::fs::OpenOptions;
use std::io::{ErrorKind, Read as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Component, Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};

use async_trait::async_trait;
use configurator_guest::bytes::ModuleBytes;
use configurator_resource::ModuleSpec;
use rustix::fs::OFlags;

use super::chart::{self, Listing};
use super::file_threads::FileThreads;
use super::{FetchedModule, MAX_MODULE_SIZE, ModulePolicies, ModuleSource, SourceError};

/// The number of poll intervals for which a chart's folder must be unchanged, and the limit of that time.
const QUIET_POLLS: u32 = 5;
const MAX_QUIET_TIME: Duration = Duration::from_secs(5);
/// The number of times that a fetch waits for a folder that keeps changing.
const FOLDER_ATTEMPTS: usize = 3;

/// A source that reads modules from files under a list of folders. A name cannot escape these folders.
#[derive(Debug, Clone)]
pub struct ModuleDirectory {
    roots: Vec<PathBuf>,
    interval: Duration,
    threads: FileThreads,
}

impl ModuleDirectory {
    /// Creates a source for the modules under this folder.
    #[must_use]
    pub fn new(root: impl Into<PathBuf>) -> Self {
        Self::of(vec![root.into()])
    }

    /// Creates a source for the modules under these folders. If a name exists in several folders, the first folder wins.
    #[must_use]
    pub fn of(roots: Vec<PathBuf>) -> Self {
        Self {
            roots,
            interval: Duration::from_secs(1),
            threads: FileThreads::default(),
        }
    }

    /// Sets how often the host polls for changed modules. The source reads the folder of a chart only after five intervals without a
    /// change, or five seconds if that is less.
    #[must_use]
    pub fn poll_interval(mut self, interval: Duration) -> Self {
        self.interval = interval;
        self
    }

    /// Returns the possible paths of the file, in search order.
    fn candidates(&self, module: &ModuleSpec) -> Result<Vec<PathBuf>, SourceError> {
        let file = module.file.as_deref().ok_or_else(no_file)?;
        let is_plain = Path::new(file)
            .components()
            .all(|component| matches!(component, Component::Normal(_) | Component::CurDir));
        if file.is_empty() || !is_plain {
            return Err(SourceError::Outside {
                file: file.to_owned(),
            });
        }
        Ok(self.roots.iter().map(|root| root.join(file)).collect())
    }

    /// Reads a file, or packs a folder once it has stopped changing. A partly copied chart may be valid, and would prune objects.
    async fn read(&self, path: &Path) -> Result<ModuleBytes, SourceError> {
        if let Some(bytes) = self.on_thread(path, read_file).await? {
            return Ok(bytes);
        }
        let quiet_time = self
            .interval
            .saturating_mul(QUIET_POLLS)
            .min(MAX_QUIET_TIME);
        for _ in 0..FOLDER_ATTEMPTS {
            let roots = self.roots.clone();
            let listing = self
                .on_thread(path, move |path| Listing::of(path, &roots))
                .await?;
            let wait = quiet_time.saturating_sub(listing.age());
            if !wait.is_zero() {
                tokio::time::sleep(wait).await;
            }
            if let Some(bytes) = self.on_thread(path, move |_| chart::pack(&listing)).await? {
                return Ok(bytes);
            }
        }
        Err(chart::still_changing(path))
    }

    async fn on_thread<T: Send + 'static>(
        &self,
        path: &Path,
        work: impl FnOnce(&Path) -> Result<T, SourceError> + Send + 'static,
    ) -> Result<T, SourceError> {
        let owned_path = path.to_owned();
        let result = self.threads.run(move || work(&owned_path)).await;
        result.map_err(|error| SourceError::Io {
            path: path.to_owned(),
            source: std::io::Error::other(error),
        })?
    }
}

fn no_file() -> SourceError {
    SourceError::NoSource {
        known: "file".to_owned(),
    }
}

#[async_trait]
impl ModuleSource for ModuleDirectory {
    async fn fetch(
        &self,
        module: &ModuleSpec,
        _: &ModulePolicies,
    ) -> Result<FetchedModule, SourceError> {
        let mut missing = no_file();
        for path in self.candidates(module)? {
            match self.read(&path).await {
                Err(SourceError::Io { source, .. }) if source.kind() == ErrorKind::NotFound => {
                    missing = SourceError::Io { path, source };
                }
                read => return read.map(FetchedModule::from),
            }
        }
        Err(missing)
    }

    /// Returns the file's path, size and modification time as its version. Replacing the file changes the version if the size or time
    /// differs. The version of a folder covers all its files.
    async fn version(
        &self,
        module: &ModuleSpec,
        _: &ModulePolicies,
    ) -> Result<Option<String>, SourceError> {
        for path in self.candidates(module)? {
            let owned_path = path.clone();
            let metadata = self
                .threads
                .run(move || std::fs::metadata(owned_path))
                .await;
            let Ok(Ok(metadata)) = metadata else {
                continue;
            };
            if metadata.is_dir() {
                let roots = self.roots.clone();
                let list = move |path: &Path| Ok(Listing::of(path, &roots)?.version());
                // A new error starts a fetch, which reports it.
                let version = self.on_thread(&path, list).await;
                return Ok(Some(version.unwrap_or_else(|error| error.to_string())));
            }
            let modified = metadata.modified().ok();
            let modified = modified.and_then(|time| time.duration_since(UNIX_EPOCH).ok());
            let modified = modified.unwrap_or_default().as_nanos();
            let (path, size) = (path.display(), metadata.len());
            return Ok(Some(format!("{path} {size} {modified}")));
        }
        Ok(Some("missing".to_owned()))
    }

    fn interval(&self, _: &ModuleSpec) -> Duration {
        self.interval
    }
}

/// Reads and hashes a file, up to the maximum module size. Returns `None` for a folder.
fn read_file(path: &Path) -> Result<Option<ModuleBytes>, SourceError> {
    let io = |source| SourceError::Io {
        path: path.to_owned(),
        source,
    };
    // Without this flag, opening a pipe would block until it has a writer.
    let flags = OFlags::NONBLOCK.bits().cast_signed();
    let file = OpenOptions::new().read(true).custom_flags(flags).open(path);
    let file = file.map_err(io)?;
    let found = file.metadata().map_err(io)?;
    if found.is_dir() {
        return Ok(None);
    }
    if !found.is_file() {
        let reason = "it is a pipe or a device, not a file";
        return Err(io(std::io::Error::other(reason)));
    }
    let too_large = |size: u64| SourceError::TooLarge {
        name: path.display().to_string(),
        size,
    };
    if found.len() > MAX_MODULE_SIZE {
        return Err(too_large(found.len()));
    }
    // The file may grow while the host reads it.
    let mut bytes = Vec::new();
    let read = file.take(MAX_MODULE_SIZE + 1).read_to_end(&mut bytes);
    match read.map_err(io)? as u64 {
        ..=MAX_MODULE_SIZE => Ok(Some(bytes.into())),
        size => Err(too_large(size)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn check(folder: &Path, file: &str, expected: &str) {
        let directory = ModuleDirectory::new(folder);
        let module = ModuleSpec {
            file: Some(file.to_owned()),
            ..ModuleSpec::default()
        };
        let fetched = directory.fetch(&module, &ModulePolicies::default()).await;
        let actual = fetched.map_or_else(
            |error| error.to_string(),
            |fetched| format!("{} bytes", fetched.bytes.len()),
        );
        assert!(actual.contains(expected), "{actual}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_folder_is_read_only_after_its_copy_has_ended() {
        let folder = tempfile::tempdir().unwrap();
        let write = |name: &str| std::fs::write(folder.path().join(name), "").unwrap();
        let copy = async |files: u32| {
            for number in 0..files {
                tokio::time::sleep(Duration::from_millis(100)).await;
                write(&format!("{files}-{number}"));
            }
        };
        write("Chart.yaml");
        // An empty file takes one block of 512 bytes, and two blocks end the archive.
        tokio::join!(check(folder.path(), ".", "3072 bytes"), copy(3));
        tokio::join!(check(folder.path(), ".", "is still changing"), copy(200));
    }

    #[tokio::test]
    async fn only_regular_files_within_the_size_limit_are_read() {
        let folder = tempfile::tempdir().unwrap();
        let path_of = |name: &str| folder.path().join(name);
        std::fs::write(path_of("module.wasm"), b"bytes").unwrap();
        check(folder.path(), "module.wasm", "5 bytes").await;
        let pipe = path_of("pipe.wasm");
        let created = std::process::Command::new("mkfifo").arg(pipe).status();
        assert!(created.unwrap().success());
        check(folder.path(), "pipe.wasm", "it is a pipe or a device").await;
        std::fs::create_dir(path_of("folder.wasm")).unwrap();
        check(folder.path(), "folder.wasm", "it is a folder").await;
        let large = std::fs::File::create(path_of("large.wasm")).unwrap();
        large.set_len(MAX_MODULE_SIZE + 1).unwrap();
        check(
            folder.path(),
            "large.wasm",
            "134217729 bytes; the limit is 134217728",
        )
        .await;
    }
}
