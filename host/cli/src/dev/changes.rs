//! Watches the folder of a project for edits.

use std::path::{Path, PathBuf};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};

use anyhow::Context as _;
use configurator_modules::chart;
use notify::{Event, EventKind, RecommendedWatcher, RecursiveMode, Watcher as _};

use crate::project::fingerprint::{Fingerprint, is_generated, is_manifest};

/// The time without writes that ends an edit. Editors save a file in several steps.
const DEBOUNCE: Duration = Duration::from_millis(50);
/// The maximum time to wait for writes to stop.
const MAX_DEBOUNCE: Duration = Duration::from_secs(2);

/// The extent of an edit. Each one includes the smaller ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Change {
    Nothing,
    Manifests,
    Sources,
}

/// The edits of a folder.
pub(super) struct Changes {
    folder: PathBuf,
    /// Folders in which the host keeps its files.
    host_folders: Vec<PathBuf>,
    sources: Fingerprint,
    writes: mpsc::Receiver<Change>,
    _watcher: RecommendedWatcher,
}

impl Changes {
    pub(super) fn watch(folder: &Path, host_folders: Vec<PathBuf>) -> anyhow::Result<Self> {
        let (sender, writes) = mpsc::channel();
        let (root, skipped) = (folder.to_owned(), host_folders.clone());
        let mut watcher = notify::recommended_watcher(move |event| {
            if let Some(change) = least_change(event, &root, &skipped) {
                // Sending fails only at shutdown, when the receiver no longer exists.
                let _ = sender.send(change);
            }
        })?;
        watcher
            .watch(folder, RecursiveMode::Recursive)
            .with_context(|| format!("cannot watch {}", folder.display()))?;
        Ok(Self {
            folder: folder.to_owned(),
            sources: Fingerprint::of(folder, &host_folders),
            host_folders,
            writes,
            _watcher: watcher,
        })
    }

    /// Waits up to `timeout` for a write, and then until writes have stopped briefly. Returns `None` if the watcher has stopped.
    pub(super) fn next(&mut self, timeout: Duration) -> Option<Change> {
        let mut change = match self.writes.recv_timeout(timeout) {
            Ok(change) => change,
            Err(RecvTimeoutError::Timeout) => return Some(Change::Nothing),
            Err(RecvTimeoutError::Disconnected) => return None,
        };
        let started_at = Instant::now();
        while started_at.elapsed() < MAX_DEBOUNCE
            && let Ok(next) = self.writes.recv_timeout(DEBOUNCE)
        {
            change = change.max(next);
        }
        let sources = Fingerprint::of(&self.folder, &self.host_folders);
        let is_same = std::mem::replace(&mut self.sources, sources) == sources;
        Some(if is_same { change } else { Change::Sources })
    }
}

/// Returns the change that an event implies even if the sources are the same, or `None` if the event is not a user's write.
fn least_change(event: notify::Result<Event>, root: &Path, skipped: &[PathBuf]) -> Option<Change> {
    let Some(event) = event.ok().filter(|event| !event.need_rescan()) else {
        // The watcher lost events.
        return Some(Change::Manifests);
    };
    if matches!(event.kind, EventKind::Access(_)) {
        return None;
    }
    let paths = event.paths.iter();
    paths
        .filter(|path| !skipped.iter().any(|folder| path.starts_with(folder)))
        .filter_map(|path| path.strip_prefix(root).ok())
        .filter(|path| !is_generated(path) || path.ends_with(".helmignore"))
        .map(
            |path| match is_manifest(path) || is_part_of_chart(root, path) {
                true => Change::Manifests,
                false => Change::Nothing,
            },
        )
        .max()
}

fn is_part_of_chart(root: &Path, path: &Path) -> bool {
    let extension = path.extension().unwrap_or_default();
    matches!(extension.to_str(), Some("tgz" | "gz" | "tar"))
        || path
            .ancestors()
            .any(|folder| chart::is_folder(&root.join(folder)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_file_of_a_chart_runs_the_scenarios_again() {
        let root = tempfile::tempdir().unwrap();
        std::fs::create_dir(root.path().join("a")).unwrap();
        std::fs::write(root.path().join("a/Chart.yaml"), "").unwrap();
        for path in ["a/templates/_names.tpl", "a/.helmignore", "b.tgz"] {
            let event = Event::new(EventKind::Any).add_path(root.path().join(path));
            assert_eq!(
                least_change(Ok(event), root.path(), &[]),
                Some(Change::Manifests),
                "{path}"
            );
        }
    }

    #[test]
    fn generated_files_do_not_count_as_edits() {
        for (path, expected) in [
            ("/module/src/lib.rs", Some(Change::Nothing)),
            ("/module/scenarios", Some(Change::Manifests)),
            ("/module/operator.yaml", Some(Change::Manifests)),
            ("/module/my_module.wasm", None),
            ("/module/dev.log", None),
            ("/module/.schemas/Scenario.json", None),
            ("/module/sdk/__pycache__/a.pyc", None),
            ("/module/src/.lib.rs.swp", None),
            ("/module/data/objects.redb", None),
            ("/elsewhere/lib.rs", None),
        ] {
            let event = Event::new(EventKind::Any).add_path(path.into());
            let change = least_change(Ok(event), Path::new("/module"), &["/module/data".into()]);
            assert_eq!(change, expected, "{path}");
        }
    }
}
