//! Installs kopf, a Python framework for operators. Tests use it as an API client.

use std::path::PathBuf;
use std::process::Command;

use anyhow::Result;

use crate::languages::run;
use crate::prerequisites::{PYTHON, require};
use crate::{cache, cargo};

/// The list of packages to install, relative to the workspace.
const REQUIREMENTS: &str = "tests/servers/kopf/requirements.txt";

/// Installs kopf into the cache folder, unless it is already installed. Returns the folder to add to `PYTHONPATH`.
///
/// # Errors
/// Fails if Python with pip is unavailable, or if pip fails.
pub fn install() -> Result<PathBuf> {
    require(&[PYTHON])?;
    let requirements = cargo::workspace().join(REQUIREMENTS);
    let files = [requirements.clone()];
    // Some packages hold machine code for one version of Python.
    cache::install("kopf", &files, &["python3", "-VV"], |folder| {
        let mut pip = Command::new("python3");
        pip.args(["-m", "pip", "install", "--quiet", "--no-input"])
            .args(["--disable-pip-version-check", "--root-user-action=ignore"])
            .args(["--no-deps", "--only-binary", ":all:", "--requirement"])
            .arg(&requirements)
            .arg("--target")
            .arg(folder);
        run(&mut pip)
    })
}
