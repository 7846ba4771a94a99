//! Detects whether the sources of a project have changed.

use std::collections::{BTreeMap, HashSet};
use std::fs::Metadata;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use configurator_build::Build;
use configurator_guest::digest::Digest;

/// Folders that never contain sources, in addition to hidden folders.
const IGNORED_FOLDERS: [&str; 3] = ["target", "node_modules", "__pycache__"];
/// The files that mark a Python environment and a host's data folder.
const MARKERS: [&str; 2] = ["pyvenv.cfg", configurator_store::format::MARKER];
/// The entries of a project that only the host and the simulator read.
const MANIFESTS: [&str; 4] = ["configurator.yaml", "crd.yaml", "crds", "scenarios"];
/// Folders with the code of libraries, which includes none of the project's files.
const LIBRARIES: [&str; 2] = ["sdk", "vendor"];
/// The extensions of files that compilers read.
const CODE: &str = "c cjs cts go h js json jsx mjs mod mts py rs s toml ts tsx wit work";
/// Words with which code includes files that it does not name.
const INCLUDES: [&str; 5] = [
    "go:embed",
    "include_dir",
    "rust_embed",
    "__file__",
    "importlib",
];
/// The number of files and folders after which the search stops.
const MAX_ENTRIES: usize = 200_000;

/// A summary of the names, sizes and modification times of a project's sources.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Fingerprint {
    code: u64,
    /// The part for lock files, which a build itself may write.
    locks: u64,
    newest: Option<SystemTime>,
}

impl Fingerprint {
    /// Summarizes the sources in a folder, except for those in the `skipped` folders. Data counts only if the code may include it.
    pub fn of(folder: &Path, skipped: &[PathBuf]) -> Self {
        let files = files(folder, skipped);
        let is_code = |path: &Path| CODE.split(' ').any(|code| code == extension(path));
        let mut unused = Vec::from_iter(files.keys().filter(|path| !is_code(path)));
        let is_own = |path: &Path| !LIBRARIES.iter().any(|library| path.starts_with(library));
        for path in files.keys().filter(|path| is_code(path) && is_own(path)) {
            let text = configurator_files::read_text(folder.join(path)).unwrap_or_default();
            let includes_any = INCLUDES.iter().any(|word| text.contains(word));
            unused.retain(|data| {
                let name = data.file_name().unwrap_or_default().to_string_lossy();
                !is_own(data) || !(includes_any || text.contains(&*name))
            });
        }
        let (mut code, mut locks, mut newest) = (DefaultHasher::new(), DefaultHasher::new(), None);
        for (path, file) in &files {
            let hasher = match extension(path) {
                "lock" | "sum" => &mut locks,
                _ if unused.binary_search(&path).is_ok() => continue,
                _ => &mut code,
            };
            (path, file.len(), file.modified().ok()).hash(hasher);
            newest = newest.max(file.modified().ok());
        }
        Self {
            code: code.finish(),
            locks: locks.finish(),
            newest,
        }
    }

    /// Records that a build has turned these sources into `module`. Take the fingerprint first, so that an edit during the build counts.
    pub fn record(self, build: &Build, module: &Path) {
        let locks = Self::of(&build.folder, &[]).locks;
        if let Ok(file) = module.metadata() {
            let record = version(&file) + &Self { locks, ..self }.text();
            // Without the record, the modification times decide.
            let _ = configurator_files::write(record_file(build, module), record);
        }
    }

    fn text(self) -> String {
        format!("{:x} {:x}", self.code, self.locks)
    }
}

/// Returns whether `module` is built from the current sources. A module that was built elsewhere must be newer than all of them.
pub(super) fn is_current(build: &Build, module: &Path) -> bool {
    let Ok(file) = module.metadata() else {
        return false;
    };
    let sources = Fingerprint::of(&build.folder, &[]);
    let record = configurator_files::read_text(record_file(build, module)).unwrap_or_default();
    match record.strip_prefix(&version(&file)) {
        Some(recorded) => recorded == sources.text(),
        None => sources.newest <= file.modified().ok(),
    }
}

fn version(module: &Metadata) -> String {
    format!("{} {:?}\n", module.len(), module.modified().ok())
}

fn record_file(build: &Build, module: &Path) -> PathBuf {
    let name = Digest::of(module.as_os_str().as_encoded_bytes()).hex();
    build.cache.join(name).with_extension("sources")
}

/// Returns whether tools write this path, which is relative to the project.
pub fn is_generated(path: &Path) -> bool {
    let mut parts = path.iter().map(|part| part.to_string_lossy());
    matches!(extension(path), "wasm" | "log")
        || parts.any(|part| {
            part.starts_with('.') || part.ends_with('~') || IGNORED_FOLDERS.contains(&&*part)
        })
}

/// Returns whether the host or the simulator may read this path, which is relative to the project.
pub fn is_manifest(path: &Path) -> bool {
    matches!(extension(path), "yaml" | "yml" | "json") || is_only_manifest(path)
}

fn is_only_manifest(path: &Path) -> bool {
    MANIFESTS.iter().any(|entry| path.starts_with(entry))
        && (matches!(extension(path), "yaml" | "yml") || path.starts_with("scenarios"))
}

fn extension(path: &Path) -> &str {
    let extension = path.extension().unwrap_or_default();
    extension.to_str().unwrap_or_default()
}

/// Returns the files that may be sources, by their relative paths. Omits what it cannot read, because a build reports that.
fn files(root: &Path, skipped: &[PathBuf]) -> BTreeMap<PathBuf, Metadata> {
    let mut files = BTreeMap::new();
    let mut visited = HashSet::new();
    let mut folders = vec![PathBuf::new()];
    while let Some(relative) = folders.pop()
        && files.len() + visited.len() < MAX_ENTRIES
    {
        let Ok(folder) = root.join(&relative).canonicalize() else {
            continue;
        };
        let is_marked =
            relative.parent().is_some() && MARKERS.iter().any(|file| folder.join(file).exists());
        if is_marked || skipped.contains(&folder) || !visited.insert(folder.clone()) {
            continue;
        }
        for entry in folder.read_dir().into_iter().flatten().flatten() {
            let path = relative.join(entry.file_name());
            if is_generated(&path) || is_only_manifest(&path) {
                continue;
            }
            match entry.path().metadata() {
                Ok(found) if found.is_dir() => folders.push(path),
                Ok(found) if found.is_file() => drop(files.insert(path, found)),
                _ => {}
            }
        }
    }
    files
}

#[cfg(test)]
mod tests {
    use std::fs;

    use configurator_build::Tools;

    use super::*;

    fn write(folder: &Path, name: &str, text: &str) {
        let path = folder.join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    #[test]
    fn only_files_that_a_build_may_read_count() {
        for (code, file, counts) in [
            ("", "src/lib.rs", true),
            ("", "sdk/a.py", true),
            ("", "crds/types.go", true),
            ("", "Cargo.lock", true),
            ("include_str!(\"pod.yaml\")", "src/pod.yaml", true),
            ("//go:embed templates", "templates/pod.yaml", true),
            ("//go:embed templates", "scenarios/a.yaml", false),
            ("// See configurator.yaml.", "configurator.yaml", false),
            ("", "pod.yaml", false),
            ("", "report.xml", false),
            ("", "my_module.wasm", false),
            ("", "target/release/a.rs", false),
            ("", "node_modules/a/index.js", false),
            ("", ".venv/lib/a.py", false),
            ("", "env/lib/a.py", false),
            ("", "data/a.json", false),
        ] {
            let folder = tempfile::tempdir().unwrap();
            let folder = &folder.path().canonicalize().unwrap();
            write(folder, "main.go", code);
            write(folder, "env/pyvenv.cfg", "");
            std::os::unix::fs::symlink(".", folder.join("loop")).unwrap();
            let take = || Fingerprint::of(folder, &[folder.join("data")]);
            let before = take();
            write(folder, file, "");
            assert_eq!(take() != before, counts, "{file} with {code:?}");
        }
    }

    #[test]
    fn a_record_detects_what_modification_times_miss() {
        let (folder, cache) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let folder = folder.path();
        let build = Build {
            folder: folder.into(),
            language: None,
            output: None,
            cache: cache.path().into(),
            with_revision: false,
            tools: Tools::default(),
        };
        let module = folder.join("a.wasm");
        write(folder, "a.rs", "");
        assert!(!is_current(&build, &module), "missing");
        write(folder, "a.wasm", "");
        assert!(is_current(&build, &module), "newer than the sources");
        let file = fs::File::open(&module).unwrap();
        file.set_modified(SystemTime::UNIX_EPOCH).unwrap();
        assert!(!is_current(&build, &module), "older than the sources");

        let before = Fingerprint::of(folder, &[]);
        write(folder, "Cargo.lock", "");
        before.record(&build, &module);
        assert!(is_current(&build, &module), "a build left it unchanged");
        fs::remove_file(folder.join("a.rs")).unwrap();
        before.record(&build, &module);
        assert!(!is_current(&build, &module), "deleted during the build");
    }
}
