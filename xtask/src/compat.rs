//! Builds the releases from the git history, so that the full tier can compare today's code with them.

mod api;
pub mod public_items;
mod rustdoc;
mod signatures;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result};
use xshell::Shell;

pub use self::api::check_api;
use crate::conda::Package;
use crate::{cache, cargo, languages, prerequisites};

/// A release that today's code must stay compatible with.
struct Release {
    version: &'static str,
    commit: &'static str,
    /// The libraries that first appeared in this release, without the prefix `configurator-`.
    new_crates: &'static [&'static str],
    /// Whether the build compiles the protocol of etcd with protoc.
    needs_protoc: bool,
}

/// The releases, oldest first.
const RELEASES: [Release; 4] = [
    Release {
        version: "0.1.0",
        commit: "68d71fbf",
        new_crates: &[
            "apiserver",
            "background",
            "build",
            "cli",
            "cluster",
            "core",
            "etcd",
            "guest",
            "host",
            "modules",
            "network",
            "resource",
            "schema",
            "sdk",
            "simulator",
            "sinks",
            "store",
            "tasks",
            "vault",
        ],
        needs_protoc: true,
    },
    Release {
        version: "0.2.0",
        commit: "3c31281c",
        new_crates: &["console", "files", "yaml"],
        needs_protoc: false,
    },
    Release {
        version: "0.3.0",
        commit: "b3062aa4",
        new_crates: &[],
        needs_protoc: false,
    },
    Release {
        version: "0.4.0",
        commit: "1fbe0fd4",
        new_crates: &[],
        needs_protoc: false,
    },
];

/// The folder of the cache in which the releases build.
const BUILDS: &str = "released-builds";

const PROTOC: Package = Package {
    name: "libprotobuf",
    version: "7.35.1",
    program: "protoc",
};

/// Builds the program of each release, unless it is in the cache.
///
/// # Errors
/// Fails if the git history lacks a release, or a build fails.
pub fn released_programs() -> Result<()> {
    for release in &RELEASES {
        cache::install(
            &format!("released-{}", release.commit),
            &[],
            &[],
            |folder| {
                with_release(release, |mut cargo, target| {
                    languages::run(cargo.args([
                        "build",
                        "--release",
                        "--locked",
                        "--package=configurator-cli",
                    ]))?;
                    fs::copy(
                        target.join("release/configurator"),
                        folder.join("configurator"),
                    )?;
                    Ok(())
                })
            },
        )?;
    }
    remove_builds()
}

/// Returns the program of the last release, which [`released_programs`] builds.
pub fn last_released_program() -> Result<PathBuf> {
    let [.., last] = &RELEASES;
    Ok(cache::dir()?.join(format!("released-{}/configurator", last.commit)))
}

/// Calls `build` with a cargo command in the sources of the release, and with its target folder. With `--release`, the
/// releases have one unoptimized profile, and so share the builds of their dependencies.
fn with_release(release: &Release, build: impl FnOnce(Command, &Path) -> Result<()>) -> Result<()> {
    let commit = release.commit;
    prerequisites::require(&[prerequisites::GIT])?;
    let _lock = cache::lock(BUILDS)?;
    let folder = cache::dir()?.join(BUILDS).join("sources");
    Shell::new()?.remove_path(&folder)?;
    fs::create_dir_all(&folder).with_context(|| format!("cannot create {}", folder.display()))?;
    let mut archive = Command::new("git");
    archive
        .args(["archive", commit, "--output"])
        .arg(folder.join("sources.tar"))
        .current_dir(cargo::workspace());
    languages::run(&mut archive).with_context(|| {
        format!("cannot read commit {commit}; fetch it with `git fetch --unshallow`")
    })?;
    // With the times of the commit, cargo would take the crates of another release for up to date.
    languages::run(
        Command::new("tar")
            .args(["-xmf", "sources.tar"])
            .current_dir(&folder),
    )?;
    let target = folder.with_file_name("target");
    let mut cargo = cargo::command();
    cargo
        .current_dir(&folder)
        .env("CARGO_TARGET_DIR", &target)
        .env("CARGO_PROFILE_RELEASE_CODEGEN_UNITS", "16")
        .env("CARGO_PROFILE_RELEASE_DEBUG", "false")
        .env("CARGO_PROFILE_RELEASE_LTO", "off")
        .env("CARGO_PROFILE_RELEASE_OPT_LEVEL", "0")
        .env("CARGO_PROFILE_RELEASE_STRIP", "true");
    if release.needs_protoc {
        cargo.env("PROTOC", PROTOC.download()?);
    }
    build(cargo, &target)
}

/// Removes the sources and the target folder of the releases, because they take gigabytes.
fn remove_builds() -> Result<()> {
    let _lock = cache::lock(BUILDS)?;
    Ok(Shell::new()?.remove_path(cache::dir()?.join(BUILDS))?)
}
