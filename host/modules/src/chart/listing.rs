//! Lists the files of a chart's folder, without reading them.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::fs::{self, Metadata, OpenOptions};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::io;
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};

use rustix::fs::OFlags;

use super::ignore::{self, Rules};
use crate::SourceError;

/// The maximum number of files and folders that a listing visits.
const MAX_ENTRIES: usize = 10_000;
/// The maximum length of a path in a chart. It also limits the depth.
const MAX_NAME: usize = 500;
/// The interpreter's limits for one file and for all files, in bytes.
const MAX_FILE_SIZE: u64 = 5 << 20;
const MAX_SIZE: u64 = 32 << 20;
/// The maximum size of `.helmignore`. Each poll matches all its rules against all names.
const MAX_RULES_SIZE: u64 = 16 << 10;

/// The files of a chart's folder at one moment.
pub(crate) struct Listing {
    folder: PathBuf,
    /// The folders into which links may lead.
    roots: Vec<PathBuf>,
    files: BTreeMap<String, File>,
    entries: usize,
    size: u64,
    /// The latest change of a file or a folder, since the Unix epoch.
    changed_at: Duration,
}

/// One version of a file.
#[derive(PartialEq, Eq, Hash)]
pub(super) struct File {
    /// The path without links.
    path: PathBuf,
    size: u64,
    changed_at: Duration,
}

impl Listing {
    /// Lists a folder. Follows links only into `roots`.
    pub(crate) fn of(folder: &Path, roots: &[PathBuf]) -> Result<Self, SourceError> {
        if !super::is_folder(folder) {
            return Err(SourceError::Io {
                path: folder.to_owned(),
                source: io::Error::other("it is a folder without Chart.yaml"),
            });
        }
        // An empty root is the working directory.
        let resolve = |root: &PathBuf| root.join(".").canonicalize().ok();
        let mut listing = Self {
            folder: folder.to_owned(),
            roots: roots.iter().filter_map(resolve).collect(),
            files: BTreeMap::new(),
            entries: 0,
            size: 0,
            changed_at: Duration::ZERO,
        };
        let top = listing.resolve("", folder)?;
        let rules = listing.rules(&top.join(ignore::FILE))?;
        listing.add("", &top, &[], &rules)?;
        Ok(listing)
    }

    /// Returns the files by their paths in the chart.
    pub(super) const fn files(&self) -> &BTreeMap<String, File> {
        &self.files
    }

    /// Returns a text that changes with any file.
    pub(crate) fn version(&self) -> String {
        let mut hasher = DefaultHasher::new();
        self.files.hash(&mut hasher);
        format!("{:x}", hasher.finish())
    }

    /// Returns the time since the last change, or zero if that change seems to lie in the future.
    pub(crate) fn age(&self) -> Duration {
        let now = crate::copies::now().duration_since(UNIX_EPOCH);
        now.unwrap_or_default().saturating_sub(self.changed_at)
    }

    /// Returns whether the folder still has exactly these files.
    pub(super) fn is_current(&self) -> bool {
        Self::of(&self.folder, &self.roots).is_ok_and(|now| now.files == self.files)
    }

    pub(super) fn error(&self, name: &str, problem: impl Display) -> SourceError {
        let path = self.folder.join(name);
        SourceError::Refused(format!(
            "the chart cannot be read: {}: {problem}",
            path.display()
        ))
    }

    fn refusal(&self, name: &str, problem: impl Display) -> SourceError {
        let remedy = "remove what the chart does not need, or list it in .helmignore";
        self.error(name, format_args!("{problem}; {remedy}"))
    }

    fn resolve(&self, name: &str, path: &Path) -> Result<PathBuf, SourceError> {
        let is_inside = |path: &PathBuf| self.roots.iter().any(|root| path.starts_with(root));
        // One message for both cases, so that it does not reveal which files exist.
        path.canonicalize().ok().filter(is_inside).ok_or_else(|| {
            let problem = "the link is broken or leaves the module folders; replace it with a copy";
            self.error(name, problem)
        })
    }

    fn rules(&self, path: &Path) -> Result<Rules, SourceError> {
        if !path.is_file() {
            return Ok(Rules::parse(""));
        }
        let text = read(&self.resolve(ignore::FILE, path)?, MAX_RULES_SIZE);
        let text = text.map_err(|error| self.error(ignore::FILE, error))?;
        let text = configurator_files::to_utf8(&text);
        Ok(Rules::parse(&String::from_utf8_lossy(&text)))
    }

    /// Adds a file, or a folder with its content. `path` has no links.
    fn add(
        &mut self,
        name: &str,
        path: &Path,
        parents: &[&Path],
        rules: &Rules,
    ) -> Result<(), SourceError> {
        let found = fs::symlink_metadata(path).map_err(|error| self.error(name, error))?;
        self.changed_at = self.changed_at.max(changed_at(&found));
        if !found.is_dir() {
            return self.add_file(name, path, &found);
        }
        if parents.contains(&path) {
            return Err(self.refusal(name, "links form a loop"));
        }
        let parents = [parents, &[path]].concat();
        for entry in fs::read_dir(path).map_err(|error| self.error(name, error))? {
            let entry = entry.map_err(|error| self.error(name, error))?;
            self.entries += 1;
            if self.entries > MAX_ENTRIES {
                return Err(self.refusal("", format_args!("it has over {MAX_ENTRIES} entries")));
            }
            let child = Path::new(name).join(entry.file_name());
            let (name, mut path) = (child.to_string_lossy(), entry.path());
            let kind = entry.file_type();
            let kind = kind.map_err(|error| self.error(&name, error))?;
            if rules.ignores(&name, kind.is_dir() || kind.is_symlink() && path.is_dir()) {
                continue;
            }
            if child.to_str().is_none() || name.len() > MAX_NAME {
                return Err(self.refusal(&name, "the path is too long or not in UTF-8"));
            }
            if kind.is_symlink() {
                path = self.resolve(&name, &path)?;
            }
            self.add(&name, &path, &parents, rules)?;
        }
        Ok(())
    }

    fn add_file(&mut self, name: &str, path: &Path, found: &Metadata) -> Result<(), SourceError> {
        let too_large = |limit: u64| format!("it is larger than {} MiB", limit >> 20);
        if !found.is_file() {
            return Err(self.refusal(name, "it is a pipe or a device"));
        }
        if found.len() > MAX_FILE_SIZE {
            return Err(self.refusal(name, too_large(MAX_FILE_SIZE)));
        }
        self.size += found.len();
        if self.size > MAX_SIZE {
            return Err(self.refusal("", too_large(MAX_SIZE)));
        }
        let file = File {
            path: path.to_owned(),
            size: found.len(),
            changed_at: changed_at(found),
        };
        self.files.insert(name.to_owned(), file);
        Ok(())
    }
}

impl File {
    pub(super) fn read(&self) -> io::Result<Vec<u8>> {
        read(&self.path, self.size)
    }
}

/// Reads a file that may have become a link or a pipe since the listing.
fn read(path: &Path, limit: u64) -> io::Result<Vec<u8>> {
    let flags = (OFlags::NONBLOCK | OFlags::NOFOLLOW).bits().cast_signed();
    let file = OpenOptions::new().read(true).custom_flags(flags).open(path);
    configurator_files::read_from(file?, limit)
}

/// Returns the time of the inode's last change. Unlike the modification time, `cp -p` and `tar` cannot set it.
fn changed_at(found: &Metadata) -> Duration {
    Duration::from_secs(found.ctime().try_into().unwrap_or_default())
        + Duration::from_nanos(found.ctime_nsec().try_into().unwrap_or_default())
}
