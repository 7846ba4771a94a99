//! Runs cargo for tasks.

use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Instant;

use anyhow::{Context as _, Result, ensure};

use crate::cache;

/// Returns the cargo that runs this task, or the one on the PATH.
pub fn program() -> OsString {
    env::var_os("CARGO").unwrap_or_else(|| "cargo".into())
}

/// Returns a cargo command with the same environment as in a terminal. It removes the variables that the outer cargo sets for this task.
/// Some build scripts depend on them, and would rebuild all their dependents at each switch between a task and a terminal.
pub fn command() -> Command {
    let mut command = Command::new(program());
    for (name, _) in env::vars_os() {
        let text = name.to_string_lossy();
        if text.starts_with("CARGO_PKG_")
            || text.starts_with("CARGO_MANIFEST_")
            || matches!(
                &*text,
                "CARGO_CRATE_NAME" | "CARGO_BIN_NAME" | "CARGO_PRIMARY_PACKAGE"
            )
        {
            command.env_remove(name);
        }
    }
    command
}

/// Returns the workspace root of the checkout in which you ran cargo. Resolves the path at run time, because several checkouts may share
/// one target folder.
pub fn workspace() -> PathBuf {
    let xtask =
        env::var_os("CARGO_MANIFEST_DIR").unwrap_or_else(|| env!("CARGO_MANIFEST_DIR").into());
    Path::new(&xtask)
        .parent()
        .map(Path::to_path_buf)
        .unwrap_or_default()
}

/// Builds the program `configurator` and the demo. Uses the features of the whole workspace, so that the tests reuse the build.
pub fn build_program() -> Result<()> {
    run(&[
        "build",
        "--workspace",
        "--bin=configurator",
        "--example=demo",
    ])
}

/// Runs cargo in the workspace, and shows its output. Cargo builds in the cache folder, unless you set `CARGO_TARGET_DIR`.
pub fn run(arguments: &[&str]) -> Result<()> {
    run_with(arguments, &[])
}

/// Runs cargo as [`run`] does, with these variables in its environment.
pub fn run_with(arguments: &[&str], variables: &[(&str, &str)]) -> Result<()> {
    let line = format!("cargo {}", arguments.join(" "));
    eprintln!("xtask: {line}");
    let started_at = Instant::now();
    let status = command()
        .args(arguments)
        .current_dir(workspace())
        .env("CARGO_TARGET_DIR", cache::target()?)
        .envs(variables.iter().copied())
        .status()
        .with_context(|| format!("cannot run {line}"))?;
    eprintln!("xtask: {line}: {:.0?}", started_at.elapsed());
    ensure!(status.success(), "{line} failed: see the output above");
    Ok(())
}
