//! Type-checks the program, the demo and xtask for the other supported platforms. Links and runs nothing.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result, ensure};

use crate::{cache, cargo, languages};

/// The targets, as Rust and zig name them.
const TARGETS: [(&str, &str); 2] = [
    ("aarch64-apple-darwin", "aarch64-macos"),
    ("aarch64-unknown-linux-gnu", "aarch64-linux-gnu"),
];

/// A script that runs zig. It drops `--target` and `-march`, because zig has other names for targets and processors.
const WRAPPER: &str = r#"#!/bin/sh
for argument; do
  shift
  case $argument in --target=* | -march=*) ;; *) set -- "$@" "$argument" ;; esac
done
exec "$ZIG_PYTHON" -m ziglang COMMAND "$@"
"#;

/// Runs `cargo check` for all targets. zig compiles the C code of dependencies.
///
/// # Errors
/// Fails if a Rust target or zig is unavailable, or the code does not compile.
pub fn check() -> Result<()> {
    require_targets()?;
    let python = languages::tools()?.python_venv.join("bin/python");
    let folder = cache::dir()?.join("cross");
    fs::create_dir_all(&folder)?;
    let mut check = cargo::command();
    check
        .current_dir(cargo::workspace())
        .args(["check", "--locked", "--keep-going", "--workspace"])
        .args(["--bin=configurator", "--bin=xtask", "--example=demo"])
        .env("CARGO_TARGET_DIR", folder.join("target"))
        .env("CARGO_INCREMENTAL", "0")
        .env("ZIG_PYTHON", python);
    let archiver = write_wrapper(&folder.join("ar"), "ar")?;
    for (target, zig_target) in TARGETS {
        let file = folder.join(format!("cc-{zig_target}"));
        let compiler = write_wrapper(&file, &format!("cc -target {zig_target}"))?;
        let suffix = target.replace('-', "_");
        check
            .args(["--target", target])
            .env(format!("CC_{suffix}"), compiler)
            .env(format!("AR_{suffix}"), &archiver);
    }
    languages::run(&mut check)
}

fn require_targets() -> Result<()> {
    let mut missing = Vec::new();
    for (target, _) in TARGETS {
        let output = Command::new("rustc")
            .args(["--print=target-libdir", "--target", target])
            .output()
            .context("cannot run rustc")?;
        if !Path::new(String::from_utf8_lossy(&output.stdout).trim()).is_dir() {
            missing.push(target);
        }
    }
    ensure!(
        missing.is_empty(),
        "the check of other platforms needs their standard libraries; run `rustup target add {}`",
        missing.join(" ")
    );
    Ok(())
}

fn write_wrapper(file: &Path, command: &str) -> Result<PathBuf> {
    fs::write(file, WRAPPER.replace("COMMAND", command))
        .and_then(|()| fs::set_permissions(file, fs::Permissions::from_mode(0o755)))
        .with_context(|| format!("cannot write {}", file.display()))?;
    Ok(file.to_owned())
}
