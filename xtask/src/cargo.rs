//! Runs cargo for tasks.

use std::env;
use std::ffi::{OsStr, OsString};
use std::io::{self, BufRead as _, BufReader, IsTerminal as _};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context as _, Result, ensure};

use crate::{cache, languages};

/// Returns the cargo that runs this task, or the one on the PATH.
pub fn program() -> OsString {
    env::var_os("CARGO").unwrap_or_else(|| "cargo".into())
}

/// Returns a cargo command with the same environment as in a terminal. It removes the variables that the outer cargo sets for this task.
/// Some build scripts depend on them, and would rebuild all their dependents at each switch between a task and a terminal.
pub fn command() -> Command {
    as_in_terminal(program())
}

/// Returns a cargo command that builds the workspace in the target folder of tasks.
pub fn in_workspace() -> Result<Command> {
    tool_in_workspace(program())
}

/// Returns a command like [`in_workspace`], for a program that calls cargo.
pub fn tool_in_workspace(program: impl AsRef<OsStr>) -> Result<Command> {
    let mut command = as_in_terminal(program);
    command
        .current_dir(workspace())
        .env("CARGO_TARGET_DIR", cache::target()?);
    Ok(command)
}

/// Compiles a crate's program into the `bin` folder of `prefix`. Optimizing it would take longer than all its runs.
pub fn install_tool(name: &str, version: &str, options: &[&str], prefix: &Path) -> Result<()> {
    let mut install = command();
    install
        .args(["install", name, "--version", version, "--locked", "--debug"])
        .args(options)
        .arg("--root")
        .arg(prefix)
        .env_remove("CARGO_TARGET_DIR")
        .env("CARGO_PROFILE_DEV_DEBUG", "false");
    languages::run(&mut install)
}

fn as_in_terminal(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    for (name, _) in env::vars_os() {
        let text = name.to_string_lossy();
        if text.starts_with("CARGO_PKG_")
            || text.starts_with("CARGO_MANIFEST_")
            || matches!(
                &*text,
                "CARGO_CRATE_NAME" | "CARGO_BIN_NAME" | "CARGO_PRIMARY_PACKAGE"
            )
        {
            command.env_remove(name);
        }
    }
    command
}

/// Returns the workspace root of the checkout in which you ran cargo. Resolves the path at run time, because several checkouts may share
/// one target folder.
pub fn workspace() -> PathBuf {
    let xtask =
        env::var_os("CARGO_MANIFEST_DIR").unwrap_or_else(|| env!("CARGO_MANIFEST_DIR").into());
    Path::new(&xtask)
        .parent()
        .map(Path::to_path_buf)
        .unwrap_or_default()
}

/// Builds the program `configurator` and the demo.
pub fn build_program() -> Result<()> {
    build(&["--bin=configurator", "--example=demo"])
}

/// Builds targets with the features of the whole workspace. If one of them is an example, the tests reuse the build.
pub fn build(targets: &[&str]) -> Result<()> {
    compile(
        in_workspace()?
            .args(["build", "--workspace", "--locked"])
            .args(targets),
    )
}

/// Runs a build, and shows its output without the line that cargo prints for each crate. A terminal shows the latest of these lines.
pub fn compile(cargo: &mut Command) -> Result<()> {
    let mut cargo = cargo
        .stderr(Stdio::piped())
        .spawn()
        .context("cannot run cargo")?;
    let output = BufReader::new(
        cargo
            .stderr
            .take()
            .context("cannot read the output of cargo")?,
    );
    let is_terminal = io::stderr().is_terminal();
    let mut crates = 0;
    for line in output.lines() {
        let line = line?;
        if is_terminal {
            eprint!("\r\x1b[K");
        }
        match line.trim_start().split_once(' ') {
            Some(("Compiling", name)) => {
                crates += 1;
                if is_terminal {
                    eprint!("compiling crate {crates}: {name:.50}");
                } else if crates % 100 == 0 {
                    eprintln!("compiling crate {crates}");
                }
            }
            Some(("Downloaded" | "Finished", _)) => {}
            _ => eprintln!("{line}"),
        }
    }
    ensure!(
        cargo.wait()?.success(),
        "the build failed: see the output above"
    );
    Ok(())
}

/// Runs cargo in the workspace, and shows its output. Cargo builds in the cache folder, unless you set `CARGO_TARGET_DIR`.
pub fn run(arguments: &[&str]) -> Result<()> {
    run_with(arguments, &[])
}

/// Runs cargo as [`run`] does, with these variables in its environment.
pub fn run_with(arguments: &[&str], variables: &[(&str, &str)]) -> Result<()> {
    let line = format!("cargo {}", arguments.join(" "));
    let status = in_workspace()?
        .args(arguments)
        .envs(variables.iter().copied())
        .status()
        .with_context(|| format!("cannot run {line}"))?;
    ensure!(status.success(), "{line} failed: see the output above");
    Ok(())
}
