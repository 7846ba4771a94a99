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

    #[test]
    #[cfg(target_env = "gnu")]
    fn a_static_program_needs_no_module_of_the_name_service() {
        // The call has the effect of `hosts: module` in /etc/nsswitch.conf.
        const MAIN: &str = r#"
            unsafe extern "C" {
                fn __nss_configure_lookup(database: *const c_char, services: *const c_char) -> c_int;
            }
            fn main() {
                let resolves = || std::net::ToSocketAddrs::to_socket_addrs("localhost:0").is_ok();
                unsafe { __nss_configure_lookup(c"hosts".as_ptr(), c"module".as_ptr()) };
                let before = resolves();
                use_builtin_services();
                println!("{before} {}", resolves());
            }"#;
        let shell = Shell::new().unwrap();
        let folder = shell.create_temp_dir().unwrap();
        let program = folder.path().join("program");
        let source = cargo::workspace().join("host/cli/src/name_service.rs");
        cmd!(
            shell,
            "rustc - --edition=2024 -Ctarget-feature=+crt-static -o {program}"
        )
        .stdin(shell.read_file(source).unwrap() + MAIN)
        .run()
        .unwrap();
        assert_eq!(cmd!(shell, "{program}").read().unwrap(), "false true");
    }
}
