//! Runs the `sh` blocks of each page in `docs/tutorials` as one script, and checks the output against the `text` blocks.

use std::process::Command;

use anyhow::{Context as _, Result, ensure};
use configurator_tests::guests;
use configurator_tests::program::beside_tests;
use regex::Regex;

/// Merges the output streams, and ends background jobs with the shell.
/// It also disables `npm install`, because `CONFIGURATOR_NODE_MODULES` provides the packages.
const PRELUDE: &str = "exec 2>&1
trap 'kill -9 $(jobs -p) 2> /dev/null || true; wait; tail -n 50 host.log' EXIT
npm() { :; }
";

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

fn check(name: &str) -> Result<()> {
    let page = std::fs::read_to_string(guests::workspace().join("docs/tutorials").join(name))?;
    let script = format!("{PRELUDE}{}", blocks(&page, "sh\n"));
    let folder = tempfile::tempdir()?;
    let home = tempfile::tempdir()?;
    let program = beside_tests("configurator");
    let programs = program.parent().context("a folder")?.display();
    let path = std::env::var("PATH")?;
    let packages = guests::cache()?.join("languages/npm/node_modules");
    let output = Command::new("timeout")
        .args(["--kill-after=10s", "10m", "bash", "-e", "-c"])
        .arg(script)
        .env("PATH", format!("{programs}:{path}"))
        .env("HOME", home.path())
        .env("CONFIGURATOR_NODE_MODULES", packages)
        .env_remove("XDG_CACHE_HOME")
        .current_dir(folder.path())
        .output()?;
    let printed = String::from_utf8_lossy(&output.stdout);
    ensure!(output.status.success(), "{}:\n{printed}", output.status);

    // The expected lines must appear in order. `…` matches any text.
    let expected = blocks(&page, "text\n");
    ensure!(!expected.is_empty(), "{name} shows no output");
    let mut lines = printed.lines().map(normalize);
    for line in expected.lines() {
        let pattern = Regex::new(&regex::escape(&normalize(line)).replace('…', ".*"))?;
        let is_printed = lines.any(|actual| pattern.is_match(&actual));
        ensure!(is_printed, "`{line}` is missing from:\n{printed}");
    }
    Ok(())
}

#[test]
fn the_flow_tutorial_works() -> Result<()> {
    check("first-flow.md")
}

#[test]
fn the_object_graph_tutorial_works() -> Result<()> {
    check("first-object-graph.md")
}
