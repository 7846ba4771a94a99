//! Helm, for testing and packaging the chart.

use std::fs;
use std::path::PathBuf;

use anyhow::{Context as _, Result};

use crate::cache;
use crate::conda::Package;
use crate::go::{Optimize, Program};

const PACKAGE: Package = Package {
    name: "kubernetes-helm",
    version: "4.2.0",
    program: "helm",
};
/// The Helm sources, at the same minor version as `PACKAGE`. They share most of their packages with the control plane.
const SOURCES: Program = Program::main("controlplane/helm");

/// Installs Helm as `bin/helm` in the cache folder, where tests look for it, and returns that path.
///
/// # Errors
/// Fails if both the download and the build fail.
pub fn install() -> Result<PathBuf> {
    let program = PACKAGE.install(|prefix| {
        let built = SOURCES.build(Optimize::HotPackages)?;
        fs::create_dir_all(prefix.join("bin"))?;
        Ok(fs::rename(built, prefix.join("bin/helm"))?)
    })?;
    let folder = cache::dir()?.join("bin");
    fs::create_dir_all(&folder)?;
    let link = folder.join("helm");
    // The tests of another checkout may be using the link.
    if link.read_link().is_ok_and(|target| target == program) {
        return Ok(link);
    }
    let _ = fs::remove_file(&link);
    std::os::unix::fs::symlink(program, &link)
        .with_context(|| format!("cannot link {}", link.display()))?;
    Ok(link)
}
