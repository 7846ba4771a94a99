//! The built-in modules, which `configurator test` and `--workloads` run.

use std::path::{Path, PathBuf};

use anyhow::Result;

use super::Staging;
use crate::guests;

/// The packages of the modules.
pub const PACKAGES: [&str; 4] = ["integration-test", "load-test", "stages", "workloads"];

/// Builds the modules, and returns their paths. A rehearsal reuses the builds of the tests.
pub fn build(is_rehearsal: bool) -> Result<Vec<PathBuf>> {
    match is_rehearsal {
        true => guests::build(&PACKAGES),
        false => guests::build_optimized(&PACKAGES),
    }
}

/// Copies the modules to the folder in which the program `prefix/bin/configurator` finds them.
pub fn install(staging: &Staging, modules: &[PathBuf], prefix: &Path) -> Result<()> {
    let shell = &staging.shell;
    let folder = shell.create_dir(prefix.join("share/configurator/modules"))?;
    for module in modules {
        shell.copy_file(module, &folder)?;
    }
    Ok(())
}
