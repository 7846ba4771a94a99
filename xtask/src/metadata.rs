//! The packages of the workspace, as `cargo metadata` reports them.

use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use serde::Deserialize;

use crate::cargo;

#[derive(Deserialize)]
pub struct Metadata {
    pub packages: Vec<Package>,
}

#[derive(Deserialize)]
pub struct Package {
    pub name: String,
    pub manifest_path: PathBuf,
    pub targets: Vec<Target>,
}

#[derive(Deserialize)]
pub struct Target {
    pub name: String,
    pub crate_types: Vec<String>,
}

impl Metadata {
    /// Reads the workspace metadata from cargo, without dependencies.
    pub fn read() -> Result<Self> {
        let output = cargo::command()
            .args(["metadata", "--no-deps", "--format-version=1"])
            .current_dir(cargo::workspace())
            .output()
            .context("cannot run cargo; put it on the PATH")?;
        ensure!(
            output.status.success(),
            "cargo metadata failed:\n{}",
            String::from_utf8_lossy(&output.stderr)
        );
        serde_json::from_slice(&output.stdout).context("cannot parse the output of cargo metadata")
    }
}
