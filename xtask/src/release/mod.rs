//! `cargo xtask release`. `docs/appendix/releasing.md` describes the artifacts.

mod archive;
mod chart;
mod github;
mod image;
mod program;
mod sbom;
mod sdk;
mod staging;

use std::path::PathBuf;
use std::process::Command;
use std::time::Instant;
use std::{panic, thread};

use anyhow::{Result, ensure};

use self::staging::Staging;
use crate::{cache, debian, languages, packages};

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Builds and verifies the artifacts of a release. Publishes nothing.
#[derive(clap::Args)]
pub struct Release {
    /// Empty or new folder for the artifacts. Default: `dist/artifacts` in cargo's target folder.
    #[arg(short, long, value_name = "DIR")]
    output: Option<PathBuf>,
    /// Package this static program instead of building one. It must come from this checkout.
    #[arg(long, value_name = "FILE")]
    program: Option<PathBuf>,
    /// Reuse the debug program and the SDK packages of `cargo xtask test`. Do not publish the result.
    #[arg(long, conflicts_with = "output")]
    rehearse: bool,
}

impl Release {
    /// Returns the release that CI runs after the tests.
    pub fn rehearsal() -> Self {
        Self {
            output: None,
            program: None,
            rehearse: true,
        }
    }

    /// Builds and verifies the artifacts, and prints their sizes and paths.
    pub fn run(self) -> Result<()> {
        ensure!(
            cfg!(target_os = "linux"),
            "releases need Linux; use `cargo xtask install` on this system"
        );
        let started_at = Instant::now();
        let staging = Staging::new(self.output.as_deref(), self.rehearse)?;
        let program = match self.program {
            Some(file) => std::path::absolute(file)?,
            None if self.rehearse => cache::target()?.join("debug/configurator"),
            None => program::build()?,
        };
        if !self.rehearse {
            program::require_static(&staging.shell, &program)?;
            packages::check(&languages::tools()?)?;
        }
        let program = program::strip(&staging, &program)?;
        let actionlint = thread::scope(|scope| {
            let actionlint = scope.spawn(github::install_actionlint);
            install_tools()?;
            sdk::collect(&staging)?;
            archive::build(&staging, &program)?;
            image::build(&staging, &program)?;
            chart::build(&staging)?;
            sbom::build(&staging)?;
            staging.write_checksums()?;
            actionlint
                .join()
                .unwrap_or_else(|panic| panic::resume_unwind(panic))
        })?;
        github::check(&staging, &actionlint)?;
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

/// Installs the missing tools in one run of apt. Each package has the name of its program.
fn install_tools() -> Result<()> {
    let mut missing = vec!["curl", "shellcheck", "skopeo", "umoci"];
    missing.retain(|tool| Command::new(tool).arg("--version").output().is_err());
    if missing.is_empty() {
        return Ok(());
    }
    debian::install(
        &missing,
        "Put these tools on the PATH, then run this task again.",
    )
}
