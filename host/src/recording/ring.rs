//! A *ring*, which is a folder of recordings with size and age limits. New recordings evict the oldest.

use std::collections::{HashMap, VecDeque};
use std::fs;
use std::io::{self, Write as _};
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use configurator_core::time::Timestamp;

use super::format_1;
use super::index::{INDEX, Index, IndexEntry};

/// The subfolder for modules. No Configurator can have this name.
pub const MODULES: &str = ".modules";

#[derive(Debug)]
pub(super) struct Ring {
    folder: PathBuf,
    max_size: u64,
    pub(super) max_age: Duration,
    /// The total size of all files except the index, in bytes.
    pub(super) size: u64,
    entries: VecDeque<IndexEntry>,
    /// The number of lines in the index. Zero until this ring has written the index.
    lines: usize,
    pub(super) dropped: u64,
    /// The modules that only earlier hosts ran, with the number of their recordings. The ring may delete a module without recordings.
    old_modules: HashMap<PathBuf, usize>,
}

impl Ring {
    /// Opens a folder, which need not exist.
    pub(super) fn open(folder: PathBuf, max_size: u64, max_age: Duration) -> io::Result<Self> {
        let Index {
            mut entries,
            dropped,
        } = match folder.exists() {
            true => Index::read(&folder).map_err(io::Error::other)?,
            false => Index::default(),
        };
        let modules = fs::read_dir(folder.join(MODULES))
            .into_iter()
            .flatten()
            .flatten();
        let mut old_modules: HashMap<_, _> = modules.map(|module| (module.path(), 0)).collect();
        for digest in entries.iter().flat_map(|entry| &entry.digests) {
            old_modules
                .entry(module_path(&folder, digest))
                .and_modify(|count| *count += 1);
        }
        entries.retain(|entry| !format_1::is_permanent(&entry.objects, &entry.uids));
        let index = fs::metadata(folder.join(INDEX)).map_or(0, |index| index.len());
        Ok(Self {
            size: size_of(&folder)?.saturating_sub(index),
            entries: entries.into(),
            lines: 0,
            folder,
            max_size,
            max_age,
            dropped,
            old_modules,
        })
    }

    /// Adds a module. This ring never evicts it.
    pub(super) fn add_module(&mut self, digest: &str, bytes: &[u8]) -> io::Result<()> {
        let path = module_path(&self.folder, digest);
        self.old_modules.remove(&path);
        if !path.exists() {
            self.add_file(&path, bytes)?;
        }
        Ok(())
    }

    /// Removes the recordings that have passed the age limit.
    pub(super) fn expire(&mut self, now: Timestamp) {
        while (self.entries.front()).is_some_and(|oldest| now.since(oldest.time) > self.max_age) {
            self.drop_oldest();
        }
    }

    /// Adds a recording. First removes the recordings that had passed the age limit when the new one started.
    pub(super) fn add(&mut self, mut entry: IndexEntry, bytes: &[u8]) -> io::Result<()> {
        self.expire(entry.time);
        let added = self.add_file(&self.folder.join(&entry.file), bytes);
        added.inspect_err(|_| self.dropped += 1)?;
        entry.dropped = self.dropped;
        let line = line_of(&entry)?;
        self.entries.push_back(entry);
        let index = self.folder.join(INDEX);
        if (1..2 * self.entries.len()).contains(&self.lines) {
            self.lines += 1;
            return fs::OpenOptions::new()
                .append(true)
                .create(true)
                .mode(0o600)
                .open(index)?
                .write_all(&line);
        }
        let lines = self
            .entries
            .iter()
            .map(line_of)
            .collect::<io::Result<Vec<_>>>()?;
        self.lines = lines.len();
        self.write(&index, &lines.concat())
    }

    fn add_file(&mut self, path: &Path, bytes: &[u8]) -> io::Result<()> {
        let size = bytes.len() as u64;
        // A file that can never fit evicts nothing.
        let fits = size <= self.max_size;
        while self.size + size > self.max_size {
            if !(fits && (self.drop_unused_module() || self.drop_oldest())) {
                let limit = self.max_size;
                return Err(io::Error::other(format!(
                    "a file of {size} bytes does not fit within the limit of {limit} bytes; raise the setting max_recordings_size"
                )));
            }
        }
        self.write(path, bytes)?;
        self.size += size;
        Ok(())
    }

    /// Removes the oldest recording. Returns false if the ring is empty.
    fn drop_oldest(&mut self) -> bool {
        let Some(entry) = self.entries.pop_front() else {
            return false;
        };
        self.remove(&self.folder.join(&entry.file), entry.size);
        self.dropped += 1;
        for digest in &entry.digests {
            let module = self.old_modules.entry(module_path(&self.folder, digest));
            module.and_modify(|count| *count = count.saturating_sub(1));
        }
        true
    }

    /// Removes one unused module. Returns false if every module is in use.
    fn drop_unused_module(&mut self) -> bool {
        let Some((path, _)) = self.old_modules.extract_if(|_, count| *count == 0).next() else {
            return false;
        };
        self.remove(&path, fs::metadata(&path).map_or(0, |module| module.len()));
        true
    }

    fn remove(&mut self, path: &Path, size: u64) {
        match fs::remove_file(path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                tracing::warn!(path = %path.display(), "cannot remove an old recording: {error}");
            }
            _ => self.size = self.size.saturating_sub(size),
        }
    }

    /// Writes a temporary file and renames it, so that readers never see a partial file. Only the owner can read the file.
    fn write(&self, path: &Path, bytes: &[u8]) -> io::Result<()> {
        let suffix = getrandom::u64().map_err(io::Error::other)?;
        let temporary = self.folder.join(format!(".{suffix:x}"));
        create_folder(path.parent().unwrap_or(&self.folder))?;
        let written = create_private(&temporary)
            .and_then(|mut file| file.write_all(bytes))
            .and_then(|()| fs::rename(&temporary, path));
        written.inspect_err(|_| drop(fs::remove_file(&temporary)))
    }
}

fn line_of(entry: &IndexEntry) -> io::Result<Vec<u8>> {
    Ok([serde_json::to_vec(entry)?, vec![b'\n']].concat())
}

/// Creates a folder for recordings that only its owner can access.
///
/// # Errors
/// Fails if the folder cannot be created.
pub fn create_folder(folder: &Path) -> io::Result<()> {
    let mut builder = fs::DirBuilder::new();
    builder.recursive(true).mode(0o700).create(folder)
}

fn create_private(file: &Path) -> io::Result<fs::File> {
    let mut options = fs::OpenOptions::new();
    options.write(true).create(true).truncate(true).mode(0o600);
    options.open(file)
}

/// Returns the total size of the files under a folder, in bytes.
fn size_of(folder: &Path) -> io::Result<u64> {
    let entries = match fs::read_dir(folder) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(0),
        entries => entries?,
    };
    let mut size = 0;
    for entry in entries {
        let entry = entry?;
        size += match entry.metadata()? {
            found if found.is_dir() => size_of(&entry.path())?,
            found => found.len(),
        };
    }
    Ok(size)
}

/// Returns the path of a module in a folder of recordings.
#[must_use]
pub fn module_path(folder: &Path, digest: &str) -> PathBuf {
    folder
        .join(MODULES)
        .join(format!("{}.wasm", digest.replace(':', "-")))
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use configurator_core::handler::CallLimits;
    use configurator_core::request::ObjectRef;
    use expect_test::{Expect, expect};
    use tempfile::TempDir;

    use super::super::{Recording, VERSION};
    use super::*;

    /// Adds a recording of 1,000 bytes.
    fn add(ring: &mut Ring, second: i64, module: &str) {
        let recording = Recording {
            version: VERSION,
            configurator: ObjectRef::cluster_scoped("c"),
            run: "r".into(),
            time: Timestamp::from_millis(second * 1_000),
            module: module.into(),
            limits: CallLimits::default(),
            objects: Vec::new(),
            uids: Vec::new(),
            calls: Vec::new(),
            end: "succeeded".into(),
            is_masked: true,
            computed: Default::default(),
        };
        let text = format!("{:1000}", serde_json::to_string(&recording).unwrap());
        let entry = IndexEntry::of(&recording, format!("c/{second}.json").into(), 1_000);
        ring.add(entry, text.as_bytes()).unwrap();
    }

    fn open(folder: &TempDir) -> Ring {
        Ring::open(folder.path().join("runs"), 4_000, Duration::from_secs(100)).unwrap()
    }

    #[track_caller]
    fn check(ring: &Ring, expected: Expect) {
        let Index { entries, dropped } = Index::read(&ring.folder).unwrap();
        let files = Vec::from_iter(entries.iter().map(|entry| &entry.file));
        let modules = Vec::from_iter(
            ["a", "b"]
                .into_iter()
                .filter(|name| module_path(&ring.folder, name).exists()),
        );
        expected.assert_eq(&format!(
            "{files:?}, {dropped} dropped, modules {modules:?}"
        ));
    }

    #[test]
    fn size_and_age_limits_evict_the_oldest_recordings_across_restarts() {
        let folder = TempDir::new().unwrap();
        let mut ring = open(&folder);
        ring.add_module("a", &[0; 1_000]).unwrap();
        (1..=20).for_each(|second| add(&mut ring, second, "a"));
        check(
            &ring,
            expect![[r#"["c/18.json", "c/19.json", "c/20.json"], 17 dropped, modules ["a"]"#]],
        );
        let index = fs::read_to_string(ring.folder.join(INDEX)).unwrap();
        assert!(index.lines().count() <= 6);
        assert!(ring.add_module("huge", &[0; 4_001]).is_err());

        let mut ring = open(&folder);
        ring.add_module("b", &[0; 1_000]).unwrap();
        add(&mut ring, 21, "b");
        check(
            &ring,
            expect![[r#"["c/20.json", "c/21.json"], 19 dropped, modules ["a", "b"]"#]],
        );
        add(&mut ring, 22, "b");
        add(&mut ring, 23, "b");
        check(
            &ring,
            expect![[r#"["c/21.json", "c/22.json", "c/23.json"], 20 dropped, modules ["b"]"#]],
        );
        add(&mut ring, 123, "b");
        check(
            &ring,
            expect![[r#"["c/23.json", "c/123.json"], 22 dropped, modules ["b"]"#]],
        );
    }

    #[test]
    fn a_damaged_index_is_rebuilt_and_other_files_stay() {
        let folder = TempDir::new().unwrap();
        let mut ring = open(&folder);
        add(&mut ring, 1, "a");
        fs::write(ring.folder.join(INDEX), "{\"file\": \"../").unwrap();
        fs::copy(ring.folder.join("c/1.json"), ring.folder.join("copy.json")).unwrap();
        let mut ring = open(&folder);
        check(&ring, expect![[r#"["c/1.json"], 0 dropped, modules []"#]]);
        (2..=9).for_each(|second| add(&mut ring, second, "a"));
        check(
            &ring,
            expect![[r#"["c/7.json", "c/8.json", "c/9.json"], 6 dropped, modules []"#]],
        );
        assert!(ring.folder.join("copy.json").exists());
    }

    #[test]
    fn only_the_owner_can_read_the_files() {
        let folder = TempDir::new().unwrap();
        let mut ring = open(&folder);
        ring.add_module("a", &[0]).unwrap();
        add(&mut ring, 1, "a");
        let mode = |path: &str| {
            fs::metadata(ring.folder.join(path))
                .unwrap()
                .permissions()
                .mode()
                & 0o777
        };
        assert_eq!(["", MODULES, "c"].map(mode), [0o700; 3]);
        assert_eq!([".modules/a.wasm", "c/1.json", INDEX].map(mode), [0o600; 3]);
    }
}
