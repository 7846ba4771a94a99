//! Builds and reads the JSON in which rustdoc describes a library.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result};
use serde_json::Value;

use crate::{cache, cargo, languages};

/// The places in which an item lists its fields, variants, methods and `impl` blocks.
pub const CHILDREN: [&str; 9] = [
    "/inner/struct/kind/plain/fields",
    "/inner/struct/kind/tuple",
    "/inner/struct/impls",
    "/inner/enum/variants",
    "/inner/enum/impls",
    "/inner/variant/kind/struct/fields",
    "/inner/variant/kind/tuple",
    "/inner/trait/items",
    "/inner/impl/items",
];

/// Documents today's libraries, and returns the folder of their JSON.
pub fn of_workspace() -> Result<PathBuf> {
    // With the examples, the dependencies have the same features as for clippy, so cargo does not check them again.
    languages::run(document(cargo::in_workspace()?)?.args(["--workspace", "--examples"]))?;
    Ok(cache::target()?.join("doc"))
}

/// Makes a cargo command write the rustdoc JSON of libraries.
pub fn document(mut cargo: Command) -> Result<Command> {
    // JSON needs RUSTC_BOOTSTRAP. Only rustdoc gets the variable, because build scripts watch it and would rebuild most dependencies.
    let rustdoc = cache::dir()?.join("unstable-rustdoc");
    fs::write(
        &rustdoc,
        "#!/bin/sh\nRUSTC_BOOTSTRAP=1 exec rustdoc \"$@\"\n",
    )?;
    fs::set_permissions(&rustdoc, fs::Permissions::from_mode(0o755))?;
    cargo
        .args(["doc", "--locked", "--no-deps", "--lib"])
        .env("RUSTDOC", rustdoc)
        .env(
            "RUSTDOCFLAGS",
            "-Zunstable-options --output-format=json --cap-lints=allow",
        );
    Ok(cargo)
}

pub fn json_file(folder: &Path, name: &str) -> PathBuf {
    folder.join(format!("configurator_{name}.json"))
}

pub fn read(file: &Path) -> Result<Value> {
    let unreadable = || format!("cannot read {}", file.display());
    serde_json::from_slice(&fs::read(file).with_context(unreadable)?).with_context(unreadable)
}

pub fn at<'a>(value: &'a Value, pointer: &str) -> &'a Value {
    value.pointer(pointer).unwrap_or(&Value::Null)
}

pub fn list<'a>(value: &'a Value, pointer: &str) -> impl Iterator<Item = &'a Value> {
    at(value, pointer).as_array().into_iter().flatten()
}

pub fn name_of(item: &Value) -> &str {
    at(item, "/name").as_str().unwrap_or_default()
}

/// Runs the installed rustdoc, so that a test notices a change of its format.
#[cfg(test)]
pub fn of_source(source: &str) -> Result<Value> {
    let folder = tempfile::tempdir()?;
    fs::write(folder.path().join("lib.rs"), source)?;
    let output = Command::new("rustdoc")
        .args([
            "-Zunstable-options",
            "--output-format=json",
            "--edition=2024",
            "-o-",
        ])
        .arg(folder.path().join("lib.rs"))
        .env("RUSTC_BOOTSTRAP", "1")
        .output()?;
    assert!(output.status.success(), "{output:?}");
    Ok(serde_json::from_slice(&output.stdout)?)
}
