//! Runs the `sh` blocks of each page in `docs/tutorials` as one script, and checks the output against the `text` blocks.
//!
//! The tests in `walk.rs` run the pages `first-handler-*.md`.

use std::path::PathBuf;

use anyhow::{Result, ensure};
use configurator_tests::guests;
use regex::Regex;

use crate::shell;

/// Concatenates the code blocks of a page that start with this line.
fn blocks(page: &str, first_line: &str) -> String {
    page.split("```")
        .filter_map(|block| block.strip_prefix(first_line))
        .collect()
}

/// Replaces each run of whitespace with one space.
fn normalize(line: &str) -> String {
    Vec::from_iter(line.split_whitespace()).join(" ")
}

/// Runs a tutorial, and returns the folder in which it started.
pub fn check(name: &str) -> Result<PathBuf> {
    let path = guests::workspace().join(format!("docs/tutorials/{name}.md"));
    let page = std::fs::read_to_string(path)?;
    let folder = shell::empty_folder(name)?;
    let printed = shell::run(&folder, &blocks(&page, "sh\n"))?;

    // The expected lines must appear in order. `…` matches any text.
    let expected = blocks(&page, "text\n");
    ensure!(!expected.is_empty(), "{name} shows no output");
    let mut lines = printed.lines().map(normalize);
    for line in expected.lines() {
        let pattern = Regex::new(&regex::escape(&normalize(line)).replace('…', ".*"))?;
        let is_printed = lines.any(|actual| pattern.is_match(&actual));
        ensure!(is_printed, "`{line}` is missing from:\n{printed}");
    }
    Ok(folder)
}

#[test]
fn the_flow_tutorial_works() -> Result<()> {
    check("first-flow").map(drop)
}

#[test]
fn the_object_graph_tutorial_works() -> Result<()> {
    check("first-object-graph").map(drop)
}
