//! Finds the tests in a folder.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use configurator_cluster::objects::text;
use serde_json::Value;

use super::kuttl;
use crate::input::{documents, warn};

/// The maximum folder depth to search. The limit also breaks symlink cycles.
const MAX_DEPTH: usize = 16;
/// The maximum length of a test name. It leaves room for two longer derived names: the namespace, and the generated name on a cluster.
const MAX_NAME: usize = 48;

/// A test that the converter has found.
pub struct Source {
    pub folder: PathBuf,
    pub name: String,
    pub format: Format,
    /// The test as a chainsaw Test, or the reason why it is unreadable.
    pub test: anyhow::Result<Value>,
}

/// The tool that a test was written for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Format {
    Chainsaw,
    Kuttl,
}

/// Returns the tests in a folder and its subfolders, sorted by path.
pub fn find(root: &Path) -> anyhow::Result<Vec<Source>> {
    let mut sources = Vec::new();
    search(root, root, false, &mut sources)?;
    Ok(sources)
}

fn search(
    root: &Path,
    folder: &Path,
    is_in_test: bool,
    sources: &mut Vec<Source>,
) -> anyhow::Result<()> {
    let entries = std::fs::read_dir(folder)
        .with_context(|| format!("cannot read the folder {}", folder.display()))?;
    let (folders, files): (BTreeSet<_>, BTreeSet<_>) = entries
        .flatten()
        .map(|entry| entry.path())
        .partition(|path| path.is_dir());
    let chainsaw = ["chainsaw-test.yaml", "chainsaw-test.yml"].map(|name| folder.join(name));
    let chainsaw = chainsaw.iter().find(|file| files.contains(*file));
    let format = chainsaw.map_or(Format::Kuttl, |_| Format::Chainsaw);
    let steps = kuttl::steps(&files);
    let tests = match chainsaw.map(|file| documents(file)) {
        Some(Ok(tests)) => {
            Vec::from_iter(tests.into_iter().map(|test| match text(&test, "/kind") {
                "Test" => Ok(test),
                kind => Err(anyhow::anyhow!("its kind is {kind:?}, expected Test")),
            }))
        }
        Some(Err(error)) => vec![Err(error)],
        None if steps.is_empty() => Vec::new(),
        None if is_in_test => {
            warn(format_args!(
                "{} lies inside a test, so its numbered files count as data of that test",
                folder.display()
            ));
            Vec::new()
        }
        None => vec![kuttl::read(folder, &steps)],
    };
    let is_in_test = is_in_test || !tests.is_empty();
    let relative = folder.strip_prefix(root)?;
    let name = name_of(if folder == root {
        root.file_name().map_or(root, Path::new)
    } else {
        relative
    });
    sources.extend(tests.into_iter().map(|test| Source {
        folder: folder.to_owned(),
        name: name.clone(),
        format,
        test,
    }));
    let mut folders = folders
        .iter()
        .filter(|_| relative.components().count() < MAX_DEPTH);
    folders.try_for_each(|folder| search(root, folder, is_in_test, sources))
}

/// Turns a path into a DNS label.
fn name_of(path: &Path) -> String {
    let path = path.to_string_lossy().to_lowercase();
    let words = path
        .split(|c: char| !c.is_ascii_alphanumeric())
        .filter(|word| !word.is_empty());
    let name: String = Vec::from_iter(words)
        .join("-")
        .chars()
        .take(MAX_NAME)
        .collect();
    Some(name.trim_end_matches('-'))
        .filter(|name| !name.is_empty())
        .unwrap_or("test")
        .to_owned()
}
