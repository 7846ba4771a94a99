//! Checks the sources and pages: architecture invariants and links.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "tests"
)]

mod excerpts;
mod invariants;
mod links;
mod redaction;

use std::path::{Path, PathBuf};
use std::{env, fs};

fn workspace() -> PathBuf {
    let package = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").unwrap());
    package.parent().unwrap().to_owned()
}

/// Returns the files below a folder, without hidden ones, build outputs and the frozen files of releases.
fn files(folder: &Path) -> Vec<PathBuf> {
    let expand = |path: PathBuf| {
        let name = path.file_name().unwrap().to_string_lossy();
        let is_frozen = path.is_dir() && folder.ends_with("tests/compat");
        if is_frozen || name.starts_with('.') || matches!(&*name, "target" | "node_modules") {
            Vec::new()
        } else if path.is_dir() {
            files(&path)
        } else {
            vec![path]
        }
    };
    let entries = fs::read_dir(folder).unwrap();
    entries
        .flat_map(|entry| expand(entry.unwrap().path()))
        .collect()
}
