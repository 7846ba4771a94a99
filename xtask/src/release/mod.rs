//! `cargo xtask release`. `RELEASING.md` describes the artifacts.

mod archive;
mod chart;
mod embedded;
mod github;
mod image;
mod licenses;
mod modules;
mod program;
mod sbom;
mod sdk;
mod smoke_test;
mod staging;

use std::path::PathBuf;
use std::time::Instant;

use anyhow::{Result, ensure};

use self::staging::Staging;
use crate::prerequisites::{self, CURL, GO, NODE, PYTHON, SHELLCHECK, SKOPEO, UMOCI};
use crate::{cache, languages, last_release, packages};

const VERSION: &str = env!("CARGO_PKG_VERSION");
const IS_LINUX: bool = cfg!(target_os = "linux");

/// Builds and verifies the artifacts of a release. Publishes nothing.
#[derive(clap::Args)]
pub struct Release {
    /// Empty or new folder for the artifacts. Default: `dist/artifacts` in cargo's target folder.
    #[arg(short, long, value_name = "DIR")]
    output: Option<PathBuf>,
    /// Package this static program instead of building one. It must come from this checkout.
    #[arg(long, value_name = "FILE")]
    program: Option<PathBuf>,
    /// Reuse the debug program and the modules of `cargo xtask test`. Do not publish the result.
    #[arg(long, conflicts_with = "output")]
    rehearse: bool,
    /// Build only the artifacts that depend on the platform: the archive, the SBOM and, on Linux, the image.
    #[arg(long)]
    platform_only: bool,
    /// Write only the licenses of the program and its modules in Rust, for `deploy/Dockerfile`.
    #[arg(long, requires = "output", conflicts_with_all = ["program", "platform_only"])]
    licenses_only: bool,
}

/// Builds only the archive of a rehearsal, for the tests that extract it.
pub fn rehearse_archive() -> Result<()> {
    let staging = Staging::new(None, true)?;
    let program = program::strip(&staging, &cache::target()?.join("debug/configurator"))?;
    archive::build(&staging, &program, &modules::build(&program, true)?)
}

/// Builds the image of a rehearsal, for a cluster with real Pods. Returns its archive.
pub fn debug_image() -> Result<PathBuf> {
    test_image("debug-image", |staging| {
        let program = program::strip(staging, &cache::target()?.join("debug/configurator"))?;
        image::assemble(staging, &program, &modules::build(&program, true)?)
    })
}

/// Builds an image with the program of the last release, and without built-in modules. Returns its archive.
pub fn released_image() -> Result<PathBuf> {
    test_image("released-image", |staging| {
        image::assemble(staging, &last_release::program()?, &[])
    })
}

fn test_image(name: &str, assemble: impl FnOnce(&Staging) -> Result<PathBuf>) -> Result<PathBuf> {
    let _lock = cache::lock(name)?;
    let staging = Staging::named(name, None, true)?;
    let archive = assemble(&staging)?;
    // The tests of another task may load the image at any time, so replace it in one step.
    let image = staging.output.with_extension("oci.tar");
    std::fs::rename(archive, &image)?;
    Ok(image)
}

impl Release {
    /// Returns the release that the full tier runs after the tests.
    pub fn rehearsal() -> Self {
        Self {
            output: None,
            program: None,
            rehearse: true,
            platform_only: false,
            licenses_only: false,
        }
    }

    /// Builds and verifies the artifacts, and prints their sizes and paths.
    pub fn run(self) -> Result<()> {
        if self.licenses_only {
            let staging = Staging::new(self.output.as_deref(), false)?;
            return licenses::install(&staging, &staging.output);
        }
        ensure!(
            IS_LINUX || self.platform_only,
            "a complete release needs Linux; pass --platform-only on this system"
        );
        prerequisites::require(&[GO, NODE, PYTHON])?;
        if !self.platform_only {
            prerequisites::require(&[CURL, SHELLCHECK, SKOPEO, UMOCI])?;
        } else if IS_LINUX {
            prerequisites::require(&[SKOPEO, UMOCI])?;
        }
        let started_at = Instant::now();
        let staging = Staging::new(self.output.as_deref(), self.rehearse)?;
        let program = match self.program {
            Some(file) => std::path::absolute(file)?,
            None if self.rehearse => cache::target()?.join("debug/configurator"),
            None => program::build()?,
        };
        if IS_LINUX && !self.rehearse {
            program::require_static(&staging.shell, &program)?;
        }
        let program = program::strip(&staging, &program)?;
        let modules = modules::build(&program, self.rehearse)?;
        archive::build(&staging, &program, &modules)?;
        archive::verify(&staging)?;
        sbom::build(&staging)?;
        if IS_LINUX {
            image::build(&staging, &program, &modules)?;
        }
        if self.platform_only {
            staging.write_checksums()?;
        } else {
            if !self.rehearse || packages::files().is_err() {
                packages::check(&languages::tools()?)?;
            }
            sdk::collect(&staging)?;
            chart::build(&staging)?;
            staging.write_checksums()?;
            github::check(&staging, &github::install_actionlint()?)?;
        }
        println!(
            "{:>10} bytes  the stripped program",
            program.metadata()?.len()
        );
        for file in staging.shell.read_dir(&staging.output)? {
            println!("{:>10} bytes  {}", file.metadata()?.len(), file.display());
        }
        eprintln!("xtask: release: {:.0?}", started_at.elapsed());
        Ok(())
    }
}
