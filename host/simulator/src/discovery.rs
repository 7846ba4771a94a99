//! Finds the scenarios in a folder.

use std::path::{Path, PathBuf};

use serde_json::Value;

use crate::scenario::Scenario;
use crate::{SimulatorError, files};

/// The maximum folder depth to search.
const MAX_DEPTH: usize = 6;
/// The name of the folders that hold scenarios.
const SCENARIOS: &str = "scenarios";
/// The fields that tell a scenario from other files.
const TYPICAL_FIELDS: [&str; 6] = [
    "configurator",
    "manifests",
    "objects",
    "faults",
    "steps",
    "expect",
];

impl Scenario {
    /// Returns all scenario files under a folder, sorted by path. These are the `*.yaml` and `*.yml` files in folders named `scenarios`, or
    /// else in the folder itself. Omits a `*.yml` file that holds manifests.
    ///
    /// # Errors
    /// Fails if the simulator cannot read a folder.
    pub fn files(folder: &Path) -> Result<Vec<PathBuf>, SimulatorError> {
        Ok(select(folder, &candidates(folder, 0)?))
    }

    /// Returns the files that look like scenarios, but that [`Scenario::files`] omits because of their extension or their place.
    ///
    /// # Errors
    /// Fails if the simulator cannot read a folder.
    pub fn skipped_files(folder: &Path) -> Result<Vec<PathBuf>, SimulatorError> {
        let mut skipped = candidates(folder, 0)?;
        let selected = select(folder, &skipped);
        skipped.retain(|file| selected.binary_search(file).is_err() && looks_like_scenario(file));
        Ok(skipped)
    }
}

fn select(folder: &Path, candidates: &[PathBuf]) -> Vec<PathBuf> {
    let has_extension =
        |file: &Path, extension: &str| file.extension().is_some_and(|found| found == extension);
    let mut selected = candidates.to_vec();
    selected.retain(|file| {
        file.parent()
            .is_some_and(|parent| parent.ends_with(SCENARIOS))
            && (has_extension(file, "yaml")
                || (has_extension(file, "yml")
                    && !first_object(file).is_some_and(|object| is_manifest(&object))))
    });
    if selected.is_empty() {
        selected = candidates.to_vec();
        // Other tools keep their `*.yml` files here too.
        selected.retain(|file| {
            file.parent() == Some(folder)
                && !file.ends_with("configurator.yaml")
                && !first_object(file).is_some_and(|object| is_manifest(&object))
                && (has_extension(file, "yaml")
                    || (has_extension(file, "yml")
                        && (looks_like_scenario(file) || first_object(file).is_none())))
        });
    }
    selected
}

/// Returns the YAML and JSON files in the folder and anywhere below folders named `scenarios`, except golden files, sorted by path.
fn candidates(folder: &Path, depth: usize) -> Result<Vec<PathBuf>, SimulatorError> {
    let io = |source| SimulatorError::File {
        path: folder.display().to_string(),
        source,
    };
    let has_candidates = depth == 0 || folder.iter().any(|name| name == SCENARIOS);
    let mut files = Vec::new();
    for entry in std::fs::read_dir(folder).map_err(io)? {
        let path = entry.map_err(io)?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let extension = path.extension().unwrap_or_default().to_ascii_lowercase();
        if path.is_dir() {
            if depth < MAX_DEPTH
                && !name.starts_with('.')
                && name != "target"
                && name != "node_modules"
            {
                files.extend(candidates(&path, depth + 1)?);
            }
        } else if has_candidates
            && matches!(extension.to_str(), Some("yaml" | "yml" | "json"))
            && !name.ends_with(".golden.yaml")
            // A package has the key `configurator` too.
            && name != "package.json"
        {
            files.push(path);
        }
    }
    files.sort();
    Ok(files)
}

fn first_object(file: &Path) -> Option<Value> {
    files::objects(file, &mut Vec::new())
        .ok()?
        .into_iter()
        .next()
}

fn is_manifest(object: &Value) -> bool {
    object.get("kind").is_some() || object.get("flowName").is_some()
}

fn looks_like_scenario(file: &Path) -> bool {
    first_object(file).is_some_and(|object| {
        !is_manifest(&object)
            && TYPICAL_FIELDS
                .iter()
                .any(|field| object.get(*field).is_some())
    })
}
