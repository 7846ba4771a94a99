//! Runs the `sh` blocks of a page in `docs/tutorials` as one script, and checks the output against the `text` blocks.

use std::path::PathBuf;

use anyhow::{Result, ensure};
use regex::Regex;

use crate::{guests, shell, world};

/// Reads a page. The path is relative to the workspace.
pub fn page(path: &str) -> Result<String> {
    world::read(&guests::workspace().join(path))
}

/// Concatenates the code blocks of a page that have this language.
pub fn blocks(page: &str, language: &str) -> String {
    page.split("```")
        .filter_map(|block| block.strip_prefix(language)?.strip_prefix('\n'))
        .collect()
}

/// Replaces each run of whitespace with one space.
fn normalize(line: &str) -> String {
    Vec::from_iter(line.split_whitespace()).join(" ")
}

/// Runs a tutorial, and returns the folder in which it started.
pub fn check(name: &str) -> Result<PathBuf> {
    check_after("", name)
}

/// Like [`check`], but first runs the shell commands in `setup`, which provide the tutorial's prerequisites.
pub fn check_after(setup: &str, name: &str) -> Result<PathBuf> {
    let page = page(&format!("docs/tutorials/{name}.md"))?;
    let folder = shell::empty_folder(name)?;
    let printed = shell::run(&folder, &format!("{setup}\n{}", blocks(&page, "sh")))?;
    check_output(&page, &printed)?;
    Ok(folder)
}

/// Checks that the output contains the lines of a page's `text` blocks in order. `…` matches any text.
pub fn check_output(page: &str, printed: &str) -> Result<()> {
    let expected = blocks(page, "text");
    ensure!(!expected.is_empty(), "the page shows no output");
    let mut lines = printed.lines().map(normalize);
    for line in expected.lines() {
        let pattern = Regex::new(&regex::escape(&normalize(line)).replace('…', ".*"))?;
        let is_printed = lines.any(|actual| pattern.is_match(&actual));
        ensure!(is_printed, "`{line}` is missing from:\n{printed}");
    }
    Ok(())
}
