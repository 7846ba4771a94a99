//! Builds the interpreters of `spec.module.source`.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context as _, Result};

use crate::stamp::Stamp;
use crate::{cargo, guests, languages};

/// The name that selects the interpreters in `cargo xtask guests`.
pub const NAME: &str = "interpreters";
/// The languages that have an interpreter.
pub const LANGUAGES: [&str; 2] = ["javascript", "python"];

/// Builds the interpreters that have changed, with this program `configurator`. Returns the files of both.
///
/// # Errors
/// Fails if Node.js or Python is missing, or an interpreter does not build.
pub fn build(program: &Path) -> Result<Vec<PathBuf>> {
    let tools = languages::script_tools()?;
    let root = cargo::workspace();
    let mut files = Vec::new();
    for language in LANGUAGES {
        let file = guests::folder()?.join(format!("{language}_interpreter.wasm"));
        let mut inputs = Vec::from(guests::BUILD_INPUTS.map(|input| root.join(input)));
        inputs.push(root.join("guest-sdk").join(language));
        Stamp::new(file.with_extension("digest"), "", &inputs)?.build(&file, || {
            eprintln!("guests: building {}", file.display());
            let mut build = Command::new(program);
            build
                .args(["build", "--interpreter", language, "--output"])
                .arg(&file)
                .envs(tools.variables())
                .stdout(Stdio::null());
            languages::run(&mut build).with_context(|| format!("cannot build {}", file.display()))
        })?;
        files.push(file);
    }
    Ok(files)
}
