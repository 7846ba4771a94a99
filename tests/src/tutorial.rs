//! Runs the `sh` blocks of a page in `docs/tutorials` as one script, and checks the output against the `text` blocks.

use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use regex::Regex;

use crate::{guests, shell, world};

/// Reads a page. The path is relative to the workspace.
pub fn page(path: &str) -> Result<String> {
    world::read(&guests::workspace().join(path))
}

/// Returns the section of a page that has this heading, with its subsections.
pub fn section(page: &str, heading: &str) -> Result<String> {
    let (mut text, mut level, mut is_code) = (String::new(), None, false);
    for line in page.split_inclusive('\n') {
        is_code ^= line.trim_start().starts_with("```");
        let title = line.trim_start_matches('#');
        let depth = line.len() - title.len();
        if !is_code && depth > 0 {
            match level {
                Some(level) if depth <= level => break,
                None if title.trim() == heading => level = Some(depth),
                _ => {}
            }
        }
        if level.is_some() {
            text += line;
        }
    }
    ensure!(level.is_some(), "the page has no heading `{heading}`");
    Ok(text)
}

/// Returns a page as a reader sees it who opens only the `<details>` blocks with this summary.
pub fn variant(page: &str, summary: &str) -> Result<String> {
    let summary = format!("<summary>{summary}</summary>");
    ensure!(page.contains(&summary), "the page has no `{summary}`");
    let mut parts = page.split("<details>");
    let mut text = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let (details, after) = part.split_once("</details>").context("no `</details>`")?;
        if details.contains(&summary) {
            text += details;
        }
        text += after;
    }
    Ok(text)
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

/// Runs the shell commands in `setup` and then a tutorial. Returns the folder in which they started.
pub fn check_after(setup: &str, name: &str) -> Result<PathBuf> {
    check_text(setup, name, &page(&format!("docs/tutorials/{name}.md"))?)
}

/// Like [`check_after`], for a page or a [`section`]. `name` is the name of the folder.
pub fn check_text(setup: &str, name: &str, page: &str) -> Result<PathBuf> {
    let folder = shell::empty_folder(name)?;
    let printed = shell::run(&folder, &format!("{setup}\n{}", blocks(page, "sh")))?;
    check_output(page, &printed)?;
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
