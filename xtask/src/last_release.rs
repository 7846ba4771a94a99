//! Builds the program of the last release from the git history, so that the full tier can run it beside today's.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result};

use crate::{cache, cargo, languages, prerequisites};

const COMMIT: &str = "5d944171";

/// Builds the program, unless it is in the cache.
///
/// # Errors
/// Fails if the git history lacks the release, or the build fails.
pub fn build() -> Result<()> {
    cache::install(&format!("released-{COMMIT}"), &[], &[], build_into).map(drop)
}

/// Returns the program that [`build`] builds.
pub fn program() -> Result<PathBuf> {
    Ok(cache::dir()?.join(format!("released-{COMMIT}/configurator")))
}

fn build_into(folder: &Path) -> Result<()> {
    prerequisites::require(&[prerequisites::GIT])?;
    let sources = folder.join("sources");
    fs::create_dir(&sources).with_context(|| format!("cannot create {}", sources.display()))?;
    let mut archive = Command::new("git");
    archive
        .args(["archive", COMMIT, "--output"])
        .arg(sources.join("sources.tar"))
        .current_dir(cargo::workspace());
    languages::run(&mut archive).with_context(|| {
        format!("cannot read commit {COMMIT}; fetch it with `git fetch --unshallow`")
    })?;
    languages::run(
        Command::new("tar")
            .args(["-xf", "sources.tar"])
            .current_dir(&sources),
    )?;
    let target = sources.join("target");
    let mut cargo = cargo::command();
    cargo
        .args([
            "build",
            "--locked",
            "--bin=configurator",
            "--example=demo",
            "--workspace",
        ])
        .current_dir(&sources)
        .env("CARGO_TARGET_DIR", &target);
    languages::run(&mut cargo)?;
    fs::copy(
        target.join("debug/configurator"),
        folder.join("configurator"),
    )?;
    // The target folder takes gigabytes.
    Ok(fs::remove_dir_all(sources)?)
}
