//! Reads the files that a test names.

use std::path::Path;

use anyhow::{Context as _, ensure};
use glob::Pattern;
use serde_json::Value;

use crate::input::documents;

/// Returns the documents of the files in `folder` that match a glob pattern, sorted by path.
pub fn matching(folder: &Path, pattern: &str) -> anyhow::Result<Vec<Value>> {
    check_local(pattern)?;
    // Go negates a class with `^`, and has no recursive wildcard.
    let relative = pattern.replace("[^", "[!").replace("**", "*");
    let full = Path::new(&Pattern::escape(&folder.to_string_lossy())).join(relative);
    let mut found = Vec::new();
    for file in glob::glob(&full.to_string_lossy())
        .with_context(|| format!("invalid pattern {pattern:?}"))?
    {
        found.extend(documents(&file?)?);
    }
    ensure!(
        !found.is_empty(),
        "no file with objects matches {}",
        folder.join(pattern).display()
    );
    Ok(found)
}

/// Returns the documents of a file, or of the YAML files of a subfolder.
pub fn at(folder: &Path, path: &str) -> anyhow::Result<Vec<Value>> {
    check_local(path)?;
    ensure!(
        !path.contains('$'),
        "the path {path:?} depends on the environment"
    );
    match folder.join(path) {
        path if path.is_dir() => matching(&path, "*.yaml"),
        path => documents(&path),
    }
}

fn check_local(path: &str) -> anyhow::Result<()> {
    ensure!(!path.is_empty(), "a file needs a path");
    ensure!(
        !path.contains("://"),
        "it reads a file from a URL; save the file next to the test"
    );
    Ok(())
}
