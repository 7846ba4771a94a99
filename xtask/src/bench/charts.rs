//! `cargo xtask bench charts`: compares charts as modules with Helm and with Operator SDK's Helm operator.

use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result};
use configurator_tiers::CHARTS;

use crate::{cache, cargo, controlplane, guests, helm, kopf, kubectl, languages};

const HELM_OPERATOR: &str = "github.com/operator-framework/operator-sdk/cmd/helm-operator@v1.42.0";
const PARTS: [&str; 2] = ["renders", "releases"];

#[derive(clap::Args)]
pub struct Charts {
    /// Parts to measure. `renders` needs the public charts of the full tier.
    #[arg(value_parser = PARTS, default_values = PARTS)]
    parts: Vec<String>,
    /// The number of releases. The test cluster has addresses for 250 Services.
    #[arg(long, default_value = "200", value_parser = clap::value_parser!(u8).range(1..=250))]
    releases: u8,
    /// Render only one in this many public charts.
    #[arg(long, default_value = "1")]
    step: NonZeroUsize,
    /// Measure this build of the program, with the modules that it finds.
    #[arg(long, value_name = "FILE")]
    program: Option<PathBuf>,
}

impl Charts {
    /// Provides the programs, and runs the script of each part.
    pub fn run(self, profile: &str) -> Result<()> {
        let program = match self.program {
            Some(file) => std::path::absolute(file)?,
            None => build(profile)?,
        };
        for part in self.parts {
            let mut python = Command::new("python3");
            python
                .arg("-B")
                .arg(cargo::workspace().join(format!("tests/benches/operators/{part}.py")))
                .args([&program, &helm::install()?])
                .env("PATH", kubectl::install()?)
                .env("PYTHONPATH", kopf::install()?);
            if part == "renders" {
                let rendered = std::env::var_os(CHARTS)
                    .with_context(|| format!("{CHARTS} is not set; see tests/tiers/README.md, or select the part `releases`"))?;
                python
                    .arg(Path::new(&rendered).with_file_name(""))
                    .arg(self.step.to_string());
            } else {
                python.arg(helm_operator()?).arg(self.releases.to_string());
                python.envs(controlplane::packaged()?.variables());
            }
            languages::run(&mut python)?;
        }
        Ok(())
    }
}

/// Builds the program and the module, and returns the path of the program.
fn build(profile: &str) -> Result<PathBuf> {
    cargo::build_program()?;
    guests::build_chart_module()?;
    super::build_program(&format!("--profile={profile}"))?;
    let folder = if profile == "dev" { "debug" } else { profile };
    Ok(cache::target()?.join(folder).join("configurator"))
}

/// Builds the Helm operator with Go's defaults unless it is up to date, and returns its path.
fn helm_operator() -> Result<PathBuf> {
    let folder = cache::dir()?.join("bin");
    languages::run(
        Command::new("go")
            .args(["install", HELM_OPERATOR])
            .env("GOBIN", &folder),
    )?;
    Ok(folder.join("helm-operator"))
}
