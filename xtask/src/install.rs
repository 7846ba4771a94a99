//! `cargo xtask install`.

use std::path::PathBuf;

use anyhow::Result;

use crate::{cargo, chart_module, interpreters};

/// Builds the program `configurator` with optimizations, and installs it in cargo's `bin` folder. Also builds the interpreters into the
/// cache folder: with Node.js and Python those of text, and with Go that of Helm charts.
#[derive(clap::Args)]
pub struct Install {
    /// Install into the `bin` subfolder of this folder.
    #[arg(long, value_name = "DIR")]
    root: Option<PathBuf>,
}

impl Install {
    /// Installs the program, replacing any existing one.
    pub fn run(self) -> Result<()> {
        let mut arguments = vec!["install", "--path", "host/cli", "--locked", "--force"];
        let root = self.root.map(std::path::absolute).transpose()?;
        let program = root.as_ref().map_or_else(
            || "configurator".into(),
            |root| root.join("bin/configurator"),
        );
        let root = root.as_deref().map(|folder| folder.to_string_lossy());
        if let Some(folder) = &root {
            arguments.extend(["--root", folder]);
        }
        cargo::run(&arguments)?;
        if let Err(error) = interpreters::build(&program) {
            eprintln!(
                "warning: the program is installed, but cannot run `spec.module.source`: {error:#}"
            );
        }
        if let Err(error) = chart_module::build(&program) {
            eprintln!("warning: the program is installed, but cannot run Helm charts: {error:#}");
        }
        Ok(())
    }
}
