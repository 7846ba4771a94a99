//! The built-in modules, which the archive and the image carry.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use xshell::cmd;

use super::Staging;
use crate::{chart_module, guests, interpreters};

/// The packages of the modules in Rust.
pub const PACKAGES: [&str; 5] = [
    "integration-test",
    "load-test",
    "manifests",
    "stages",
    "workloads",
];

/// Builds the modules, and returns their files, with the generated notices. A rehearsal reuses the builds of the tests.
pub fn build(program: &Path, is_rehearsal: bool) -> Result<Vec<PathBuf>> {
    let mut modules = match is_rehearsal {
        true => guests::build(&PACKAGES)?,
        false => guests::build_optimized(&PACKAGES)?,
    };
    modules.extend(interpreters::build(program)?);
    modules.extend(chart_module::build(program)?);
    Ok(modules)
}

/// Copies the modules and their credits to the folder in which the program `prefix/bin/configurator` finds them.
pub fn install(staging: &Staging, modules: &[PathBuf], prefix: &Path) -> Result<()> {
    let shell = &staging.shell;
    let folder = shell.create_dir(prefix.join("share/configurator/modules"))?;
    for module in modules {
        shell.copy_file(module, &folder)?;
    }
    shell.copy_file("host/build/interpreters/NOTICE", &folder)?;
    // The interpreter's CPython comes without its license, which each installation of Python has too.
    let script = "import sysconfig; print(sysconfig.get_path('stdlib'))";
    let library = PathBuf::from(cmd!(shell, "python3 -c {script}").read()?);
    shell
        .copy_file(library.join("LICENSE.txt"), folder.join("python.LICENSE"))
        .context("cannot copy the license of Python; use a complete installation")?;
    Ok(())
}
