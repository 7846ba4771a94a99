//! kubectl, which the tests use as an independent client.

use std::env;

use anyhow::{Context as _, Result};

use crate::conda::Package;
use crate::prerequisites::{KUBECTL, require};

/// A pinned version. The kubectl of a cloud SDK can be a wrapper that starts a second program, which doubles the cost of each call.
pub const PACKAGE: Package = Package {
    name: "kubernetes-client",
    version: "1.33.4",
    program: "kubectl",
};

/// Installs kubectl, and returns a value for `PATH` that finds it. If the download fails, uses the system's kubectl.
///
/// # Errors
/// Fails if kubectl is missing and the task cannot install it.
pub fn install() -> Result<String> {
    let path = env::var("PATH").context("cannot read PATH")?;
    match PACKAGE.download() {
        Ok(program) => {
            let folder = program.parent().context("kubectl has no folder")?;
            Ok(format!("{}:{path}", folder.display()))
        }
        Err(error) => {
            eprintln!("xtask: using the system's kubectl, because the download failed: {error:#}");
            require(&[KUBECTL])?;
            Ok(path)
        }
    }
}
