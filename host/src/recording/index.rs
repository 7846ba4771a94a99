//! The index of a folder of recordings.

use std::collections::{BTreeSet, HashMap};
use std::fs;
use std::path::{Path, PathBuf};

use configurator_core::request::ObjectRef;
use configurator_core::time::Timestamp;
use configurator_resource::segment_of;
use serde::{Deserialize, Serialize};

use super::Recording;
use super::replay::ReadError;

/// The name of the index file, which has one entry per line.
pub const INDEX: &str = "index.jsonl";
/// The maximum number of targets per entry.
const MAX_TARGETS: usize = 16;

/// The recordings of a folder.
#[derive(Debug, Default)]
pub struct Index {
    /// The recordings, oldest first.
    pub entries: Vec<IndexEntry>,
    /// The number of recordings that the recorder removed or skipped because of the limits.
    pub dropped: u64,
}

/// The summary of one recording.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IndexEntry {
    /// The file, relative to the folder.
    pub file: PathBuf,
    /// The file's size in bytes.
    pub size: u64,
    /// The Configurator.
    pub configurator: ObjectRef,
    /// The objects of the run, as `namespace/name`.
    pub objects: Vec<String>,
    /// The uids of the objects, in the same order.
    pub uids: Vec<String>,
    /// The start of the run.
    pub time: Timestamp,
    /// The digests of the run's modules, starting with the main module.
    pub digests: Vec<String>,
    /// The outcome, as in [`Recording::end`].
    pub outcome: String,
    /// Up to 16 of the run's requests, such as `apply configmaps shop/web`.
    pub targets: BTreeSet<String>,
    /// The value of [`Index::dropped`] when the recorder wrote the entry.
    pub dropped: u64,
}

impl IndexEntry {
    pub(super) fn of(recording: &Recording, file: PathBuf, size: u64) -> Self {
        let outputs = recording
            .calls
            .iter()
            .filter_map(|call| call.result.as_ref().ok());
        let requests = outputs.flat_map(|output| {
            output
                .requests
                .resource_requests
                .iter()
                .chain(&output.reads)
        });
        let mut targets = BTreeSet::new();
        for request in requests {
            if targets.len() < MAX_TARGETS {
                targets.insert(request.operation.to_string());
            }
        }
        let digests = std::iter::once(&*recording.module).chain(recording.step_modules());
        Self {
            file,
            size,
            configurator: recording.configurator.clone(),
            objects: recording.objects.clone(),
            uids: recording.uids.clone(),
            time: recording.time,
            digests: digests.map(str::to_owned).collect(),
            outcome: recording.end.clone(),
            targets,
            dropped: 0,
        }
    }
}

impl Index {
    /// Returns whether a folder has an index, and so holds recordings.
    #[must_use]
    pub fn exists_in(folder: &Path) -> bool {
        folder.join(INDEX).is_file()
    }

    /// Reads the index of a folder. The files take precedence over the index. Skips an entry that has no file, and reads a recording that
    /// has no entry from its file.
    ///
    /// # Errors
    /// Fails if the folder cannot be read, or has a newer format version.
    pub fn read(folder: &Path) -> Result<Self, ReadError> {
        configurator_store::format::check_folder(folder).map_err(|error| ReadError {
            path: folder.to_owned(),
            reason: error.to_string(),
        })?;
        let text = configurator_files::read_text(folder.join(INDEX)).unwrap_or_default();
        let listed = text
            .lines()
            .filter_map(|line| serde_json::from_str::<IndexEntry>(line).ok());
        let mut listed: HashMap<_, _> = listed.map(|entry| (entry.file.clone(), entry)).collect();
        let dropped = listed
            .values()
            .map(|entry| entry.dropped)
            .max()
            .unwrap_or_default();
        let entries = Recording::find(folder)?.into_iter().filter_map(|path| {
            let file = path.strip_prefix(folder).ok()?;
            listed.remove(file).or_else(|| {
                let recording = Recording::read(&path).ok()?;
                // A recording in any other place is a copy, which the recorder must not evict.
                let is_in_place = file.parent()? == Path::new(&segment_of(&recording.configurator));
                let size = fs::metadata(&path).ok()?.len();
                is_in_place.then(|| IndexEntry::of(&recording, file.to_owned(), size))
            })
        });
        let mut entries = Vec::from_iter(entries);
        entries.sort_by_key(|entry| entry.time);
        Ok(Self { entries, dropped })
    }
}
