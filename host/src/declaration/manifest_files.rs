//! Finds and loads manifest files. The crate `configurator-yaml` parses them.

use std::fs;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use configurator_yaml::limits::MAX_BYTES;

/// The extensions that kubectl reads in a folder.
const EXTENSIONS: [&str; 3] = ["yaml", "yml", "json"];
/// The subfolders that belong to the usual layout of a module, next to its `configurator.yaml`.
const MODULE_FOLDERS: [&str; 3] = ["tests", "testdata", "example"];
/// The files of npm and of type checkers that have one of these extensions.
const TOOL_FILES: [&str; 6] = [
    "package.json",
    "package-lock.json",
    "pnpm-lock.yaml",
    "tsconfig.json",
    "jsconfig.json",
    "pyrightconfig.json",
];
/// The number of entries of a subfolder in which [`skip_warnings`] looks for a manifest.
const MAX_SEARCHED_ENTRIES: usize = 1_000;

/// Returns the path itself for a file. For a folder, returns its YAML and JSON files, sorted by name.
///
/// # Errors
/// Fails if the folder is unreadable.
pub fn at(path: &Path) -> io::Result<Vec<PathBuf>> {
    if !path.is_dir() {
        return Ok(vec![path.to_owned()]);
    }
    let mut files = entries(path)?;
    files.retain(|file| is_manifest(file));
    Ok(files)
}

/// Returns a warning for each entry of a folder that [`at`] leaves out although it seems to hold manifests: a subfolder, or a name such as
/// `A.YAML`. Omits an entry if the user has also `named` it, or a path in it.
pub fn skip_warnings(folder: &Path, named: &[PathBuf]) -> Vec<String> {
    let is_named = |entry: &Path| {
        let relative = entry.strip_prefix(".").unwrap_or(entry);
        named
            .iter()
            .any(|path| path.strip_prefix(".").unwrap_or(path).starts_with(relative))
    };
    let mut skipped = entries(folder).unwrap_or_default();
    skipped.retain(|entry| !configurator_modules::chart::is_folder(entry));
    if folder.join("configurator.yaml").is_file() {
        skipped.retain(|entry| !MODULE_FOLDERS.iter().any(|name| entry.ends_with(name)));
    }
    skipped
        .retain(|entry| !is_manifest(entry) && !is_named(entry) && seems_to_hold_manifests(entry));
    let reason =
        "a folder provides only its own .yaml, .yml and .json files; name the path to read it";
    Vec::from_iter(
        skipped
            .iter()
            .map(|entry| format!("skipped {}: {reason}", entry.display())),
    )
}

/// Returns the content of a file, as [`load_from`] does.
///
/// # Errors
/// Fails if the file is unreadable, or exceeds the parser's limit.
pub fn load(file: &Path) -> io::Result<Vec<u8>> {
    load_from(configurator_files::open(file, MAX_BYTES as u64)?)
}

/// Returns the content of a stream. Stops one byte past the parser's limit, so that the parser refuses an endless stream.
///
/// # Errors
/// Fails if the stream does.
pub fn load_from(stream: impl Read) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    stream.take(MAX_BYTES as u64 + 1).read_to_end(&mut bytes)?;
    Ok(bytes)
}

fn entries(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let paths = fs::read_dir(folder)?.map(|entry| entry.map(|entry| entry.path()));
    let mut paths = paths.collect::<io::Result<Vec<_>>>()?;
    paths.sort();
    Ok(paths)
}

fn is_manifest(path: &Path) -> bool {
    let extension = path.extension().unwrap_or_default();
    let is_tool_file =
        TOOL_FILES.iter().any(|name| path.ends_with(name)) && !mentions_api_version(path);
    EXTENSIONS.iter().any(|known| extension == *known) && !path.is_dir() && !is_tool_file
}

fn seems_to_hold_manifests(path: &Path) -> bool {
    let mut pending = vec![path.to_owned()];
    for _ in 0..MAX_SEARCHED_ENTRIES {
        let Some(path) = pending.pop() else { break };
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let extension = path.extension().unwrap_or_default();
        if name.starts_with('.') || matches!(&*name, "scenarios" | "target" | "node_modules") {
            continue;
        }
        if path.is_dir() {
            pending.extend(entries(&path).unwrap_or_default());
        } else if EXTENSIONS
            .iter()
            .any(|known| extension.eq_ignore_ascii_case(known))
            && mentions_api_version(&path)
        {
            return true;
        }
    }
    false
}

/// Tells a manifest from a file such as `package.json`.
fn mentions_api_version(file: &Path) -> bool {
    file.is_file()
        && load(file).is_ok_and(|bytes| {
            // A malformed file counts, so that its reader reports it.
            configurator_yaml::decode(&bytes).map_or(true, |text| text.contains("apiVersion"))
        })
}
