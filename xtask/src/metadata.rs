//! The packages of the workspace, as `cargo metadata` reports them.

use std::collections::BTreeSet;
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
    kind: Vec<String>,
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

    /// Returns the names of all integration tests, as `cargo test --test` takes them.
    pub fn integration_tests(&self) -> BTreeSet<&str> {
        let targets = self.packages.iter().flat_map(|package| &package.targets);
        let tests = targets.filter(|target| target.kind == ["test"]);
        tests.map(|target| target.name.as_str()).collect()
    }
}
