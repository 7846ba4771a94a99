//! Builds `chart.wasm`, the interpreter of Helm charts.

use std::path::{Path, PathBuf};

use anyhow::Result;
use xshell::{Shell, cmd};

use crate::prerequisites::{GO, require};
use crate::stamp::Stamp;
use crate::{cargo, guests};

/// The name that selects the module in `cargo xtask guests`.
pub const NAME: &str = "chart";
/// The folder of the sources, relative to the workspace.
pub const SOURCES: &str = "configurators/chart";

/// Builds the module if it has changed, with this program `configurator`. Returns its file, and the file of its license notices.
///
/// # Errors
/// Fails if Go is missing, or the module does not build.
pub fn build(program: &Path) -> Result<[PathBuf; 2]> {
    require(&[GO])?;
    let root = cargo::workspace();
    let shell = Shell::new()?;
    let sources = root.join(SOURCES);
    let module = guests::folder()?.join("chart.wasm");
    let notices = module.with_extension("NOTICE");
    let mut inputs = Vec::from(guests::BUILD_INPUTS.map(|input| root.join(input)));
    inputs.extend([root.join("guest-sdk/go"), sources.clone()]);
    let version = cmd!(shell, "go version").read()?;
    Stamp::new(module.with_extension("digest"), &version, &inputs)?.build(&module, || {
        let build = cmd!(
            shell,
            "{program} build --interpreter go --output {module} {sources}"
        );
        // Collecting garbage less often saves the compiler about a fifth of its time.
        build.env("GOGC", "400").ignore_stdout().run()?;
        let text = cmd!(shell, "sh {sources}/notices.sh").read()?;
        Ok(shell.write_file(&notices, text + "\n")?)
    })?;
    Ok([module, notices])
}
