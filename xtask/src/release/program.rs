//! Builds and checks the `configurator` program. On Linux, it is statically linked.

use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use xshell::{Shell, cmd};

use super::{IS_LINUX, Staging, VERSION};
use crate::{cache, cargo};

/// Builds the optimized program, and returns its path.
pub fn build() -> Result<PathBuf> {
    // Unlike RUSTFLAGS, `cargo rustc` affects only the last crate, so other optimized builds share the dependencies.
    let mut arguments = vec![
        "rustc",
        "--profile=dist",
        "--locked",
        "--package=configurator-cli",
        "--bin=configurator",
        "--",
        "-Cstrip=symbols",
    ];
    arguments.extend(IS_LINUX.then_some("-Ctarget-feature=+crt-static"));
    cargo::run(&arguments)?;
    Ok(cache::target()?.join("dist/configurator"))
}

/// Fails if the program needs a dynamic loader or a shared library.
pub fn require_static(shell: &Shell, program: &Path) -> Result<()> {
    let headers = cmd!(shell, "readelf --program-headers --dynamic {program}").read()?;
    ensure!(
        !headers.contains("INTERP") && !headers.contains("(NEEDED)"),
        "{} is dynamically linked, and the image has no shared libraries; link it with -Ctarget-feature=+crt-static",
        program.display()
    );
    Ok(())
}

/// Returns a stripped copy of the program, after checking that the copy runs and has the version of the workspace.
pub fn strip(staging: &Staging, program: &Path) -> Result<PathBuf> {
    let copy = staging.scratch.join("configurator");
    cmd!(staging.shell, "install --strip {program} {copy}").run()?;
    let version = cmd!(staging.shell, "{copy} --version").read()?;
    ensure!(
        version
            .split_whitespace()
            .take(2)
            .eq(["configurator", VERSION]),
        "the program reports `{version}` instead of version {VERSION}; build it from this checkout"
    );
    Ok(copy)
}

#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests {
    use super::*;

    #[test]
    fn only_a_static_program_is_accepted() {
        let shell = Shell::new().unwrap();
        let folder = shell.create_temp_dir().unwrap();
        let program = folder.path().join("program");
        for (feature, is_static) in [("+crt-static", true), ("-crt-static", false)] {
            let rustc = cmd!(shell, "rustc - -Ctarget-feature={feature} -o {program}");
            rustc.stdin("fn main() {}").run().unwrap();
            assert_eq!(require_static(&shell, &program).is_ok(), is_static);
        }
    }
}
