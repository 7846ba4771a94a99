//! Builds the last release from the git history, so that the full tier can compare today's code with it.

mod api;
mod signatures;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result};

pub use self::api::check_api;
use crate::conda::Package;
use crate::{cache, cargo, languages, prerequisites};

/// The commit of the release.
const RELEASE: &str = "68d71fbf";

/// The release compiles the protocol of etcd with protoc.
const PROTOC: Package = Package {
    name: "libprotobuf",
    version: "7.35.1",
    program: "protoc",
};

/// Returns the program of the release. Builds it unless it is in the cache.
///
/// # Errors
/// Fails if the git history lacks the release, or the build fails.
pub fn released_program() -> Result<PathBuf> {
    let folder = cache::install(&format!("released-{RELEASE}"), &[], &[], |folder| {
        with_release(|mut cargo, target| {
            languages::run(cargo.args(["build", "--locked", "--package=configurator-cli"]))?;
            fs::copy(
                target.join("debug/configurator"),
                folder.join("configurator"),
            )?;
            Ok(())
        })
    })?;
    Ok(folder.join("configurator"))
}

/// Calls `build` with a cargo command in the sources of the release, and with its target folder. Removes both folders after a success,
/// because they take gigabytes.
fn with_release(build: impl FnOnce(Command, &Path) -> Result<()>) -> Result<()> {
    prerequisites::require(&[prerequisites::GIT])?;
    let folder = cache::dir()?.join(format!("released-{RELEASE}-build"));
    fs::create_dir_all(&folder).with_context(|| format!("cannot create {}", folder.display()))?;
    let mut archive = Command::new("git");
    archive
        .args(["archive", RELEASE, "--output"])
        .arg(folder.join("sources.tar"))
        .current_dir(cargo::workspace());
    languages::run(&mut archive).with_context(|| {
        format!("cannot read commit {RELEASE}; fetch it with `git fetch --unshallow`")
    })?;
    languages::run(
        Command::new("tar")
            .args(["-xf", "sources.tar"])
            .current_dir(&folder),
    )?;
    // In a shared target folder, cargo would confuse the crates of the release with today's.
    let target = folder.join("target");
    let mut cargo = cargo::command();
    cargo
        .current_dir(&folder)
        .env("PROTOC", PROTOC.download()?)
        .env("CARGO_TARGET_DIR", &target)
        .env("CARGO_INCREMENTAL", "0")
        .env("CARGO_PROFILE_DEV_DEBUG", "false")
        .env("CARGO_PROFILE_DEV_OPT_LEVEL", "0");
    build(cargo, &target)?;
    fs::remove_dir_all(&folder).with_context(|| format!("cannot remove {}", folder.display()))
}
