//! Builds a Rust module from a crate with the library type `cdylib`.

use std::path::PathBuf;

use serde::Deserialize;

use crate::component::{self, Imports};
use crate::error::BuildError;
use crate::module::{BuildContext, CompilerOutput};
use crate::rust_toolchain::Toolchain;
use crate::sdk;

/// The relevant fields of a crate's manifest.
#[derive(Deserialize)]
struct Manifest {
    package: Option<Package>,
}

#[derive(Deserialize)]
struct Package {
    name: String,
}

/// A line that cargo writes.
#[derive(Deserialize)]
struct Message {
    reason: String,
    /// The package ID, such as `path+file:///modules/greeter#0.1.0` or `…/greeter#other-name@0.1.0`.
    #[serde(default)]
    package_id: String,
    #[serde(default)]
    manifest_path: PathBuf,
    #[serde(default)]
    filenames: Vec<PathBuf>,
}

pub(crate) fn build(context: &mut BuildContext<'_>) -> Result<CompilerOutput, BuildError> {
    let folder = context.folder.to_owned();
    let path = folder.join("Cargo.toml");
    let manifest: Manifest = context.manifest("Cargo.toml")?;
    let package = manifest.package.ok_or_else(|| {
        BuildError::manifest(
            &path,
            "this is a workspace manifest: specify the folder of one of its crates",
        )
    })?;
    let toolchain = Toolchain::find(&folder)?;
    context.step(&format!("{toolchain}"));
    let mut command = toolchain.command(&folder);
    command.args([
        "--release",
        "--lib",
        "--message-format=json-render-diagnostics",
    ]);
    let stdout = context.run(&mut command)?;
    let messages = stdout
        .lines()
        .filter_map(|line| serde_json::from_str(line).ok());
    let artifacts = messages.filter(|message: &Message| {
        message.reason == "compiler-artifact" && message.manifest_path == path
    });
    let is_core = |file: &PathBuf| {
        file.extension()
            .is_some_and(|extension| extension == "wasm")
    };
    let mut outputs = artifacts.flat_map(|message| {
        let version = version_of(&message.package_id);
        let files = message.filenames.into_iter().filter(is_core);
        files.map(move |file| (file, version.clone()))
    });
    let (core, version) = outputs.next().ok_or_else(|| {
        BuildError::manifest(
            &path,
            "the crate produces no WebAssembly file: under [lib], set crate-type = [\"cdylib\"]",
        )
    })?;
    let core = component::read(&core)?;
    let component = component::encode(&core, Imports::Nothing);
    Ok(CompilerOutput {
        component: component.map_err(|message| context.component_error(&package.name, message))?,
        name: package.name,
        version,
        compiler: toolchain.version().to_owned(),
        sdk: (sdk::NAME.to_owned(), sdk::version_from_lock_file(&folder)),
    })
}

/// Returns the version in a package ID. This also works if the manifest inherits the version from a workspace.
fn version_of(package_id: &str) -> Option<String> {
    let (_, fragment) = package_id.rsplit_once('#')?;
    let version = fragment.rsplit('@').next()?;
    version
        .starts_with(|c: char| c.is_ascii_digit())
        .then(|| version.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_version_is_read_from_the_package_id() {
        for (id, expected) in [
            ("path+file:///modules/greeter#0.1.0", Some("0.1.0")),
            (
                "path+file:///modules/a#greeter@1.2.3-rc.1",
                Some("1.2.3-rc.1"),
            ),
            ("path+file:///modules/greeter", None),
            ("", None),
        ] {
            assert_eq!(version_of(id).as_deref(), expected, "{id}");
        }
    }
}
