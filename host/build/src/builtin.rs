//! Builds the modules that the program itself runs: the workload simulation and the controllers of tests.
//!
//! This crate embeds their sources and the workspace's lock file, so the build needs no checkout.

use std::fs;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::path::{Path, PathBuf};

use rust_embed::Embed;
use toml::{Table, Value};

use crate::component::{self, Imports};
use crate::error::BuildError;
use crate::module::{Progress, lock_work_folder, write_if_changed};
use crate::rust_toolchain::{TARGET, Toolchain};
use crate::scaffold::{Sdks, WORKSPACE, embedded};
use crate::tool;

/// The crates of the modules. A change to an embedded file rebuilds the program, so this has only the files that the compiler reads.
#[derive(Embed)]
#[folder = "../../configurators"]
#[include = "{integration-test,load-test,workloads}/*.rs"]
#[include = "{integration-test,load-test,workloads}/*Cargo.toml"]
#[exclude = "*/tests.rs"]
#[exclude = "*/tests/*"]
#[exclude = "*/target/*"]
#[prefix = "configurators/"]
struct Crates;

/// The crate with which the module `stages` reads YAML.
#[derive(Embed)]
#[folder = "../yaml"]
#[include = "src/*.rs"]
#[include = "Cargo.toml"]
#[exclude = "src/tests.rs"]
#[prefix = "host/yaml/"]
struct Yaml;

const LOCK: &str = include_str!("../../../Cargo.lock");

/// The profile of the build. It omits link-time optimization, because a user is waiting.
const PROFILE: &str = "[profile.release]\nopt-level = 2\npanic = \"abort\"\nstrip = true\n";

/// Returns a folder below `cache` that has these modules, such as `load_test.wasm`. Builds those that are missing.
///
/// Each version of the sources has its own folder. Concurrent calls, also from other processes, build a module once.
///
/// # Errors
/// Fails if a module is missing and the build fails, for example without a Rust toolchain or without access to the dependencies.
pub fn build(
    files: &[&str],
    cache: &Path,
    progress: &mut dyn FnMut(Progress<'_>),
) -> Result<PathBuf, BuildError> {
    let sources = sources()?;
    let mut hash = DefaultHasher::new();
    sources.hash(&mut hash);
    let cache = std::path::absolute(cache).map_err(BuildError::file("find", cache))?;
    let work = cache.join(format!("{:016x}", hash.finish()));
    let modules = work.join("modules");
    let is_missing = |file: &&str| !modules.join(file).is_file();
    if !files.iter().any(is_missing) {
        return Ok(modules);
    }
    fs::create_dir_all(&modules).map_err(BuildError::file("create", &modules))?;
    let _lock = lock_work_folder(&work, progress)?;
    let missing = Vec::from_iter(files.iter().copied().filter(is_missing));
    if missing.is_empty() {
        return Ok(modules);
    }
    let toolchain = Toolchain::find(&work)?;
    progress(Progress::Step(&format!(
        "building {} on first use; this takes a few minutes. To avoid it, use the archive of a release, or name a folder that has them with --modules",
        missing.join(", ")
    )));
    for (name, content) in &sources {
        write_if_changed(&work.join(name), content)?;
    }
    // Cargo keeps the locked versions. `--locked` would forbid it to drop the host's packages from the lock file.
    let mut command = toolchain.command(&work);
    command.args(["--release", "--target-dir", "target"]);
    for file in &missing {
        command.arg("--package").arg(package_of(file));
    }
    tool::run(&mut command, &mut |line| progress(Progress::Output(line)))?;
    for file in missing {
        let core = work.join("target").join(TARGET).join("release").join(file);
        let core = component::read(&core)?;
        let encoded = component::encode(&core, Imports::Nothing).map_err(|message| {
            let subject = package_of(file);
            BuildError::Component { subject, message }
        })?;
        component::write(&modules.join(file), &encoded)?;
    }
    Ok(modules)
}

fn package_of(file: &str) -> String {
    file.trim_end_matches(".wasm").replace('_', "-")
}

/// Returns the paths and contents of a workspace with only the modules and their libraries.
fn sources() -> Result<Vec<(String, Vec<u8>)>, BuildError> {
    let crates = Crates::iter()
        .filter_map(|name| Some((name.to_string(), Crates::get(&name)?.data.into_owned())));
    let yaml = Yaml::iter()
        .filter_map(|name| Some((name.to_string(), Yaml::get(&name)?.data.into_owned())));
    let sdk = embedded::<Sdks>("rust").into_iter();
    let sdk = sdk.map(|(name, content)| (format!("guest-sdk/rust/{name}"), content));
    let mut files = Vec::from_iter(crates.chain(yaml).chain(sdk));
    let members = files
        .iter()
        .filter_map(|(name, _)| name.strip_suffix("/Cargo.toml"));
    let manifest = manifest(members.collect())?;
    files.push(("Cargo.toml".into(), manifest.into()));
    files.push(("Cargo.lock".into(), LOCK.into()));
    Ok(files)
}

/// Returns the workspace's manifest with these members, and without the profiles and patches of the host.
fn manifest(members: Vec<&str>) -> Result<String, BuildError> {
    let parsed = WORKSPACE.parse::<Table>();
    let mut manifest = parsed.map_err(|error| BuildError::manifest("Cargo.toml", error))?;
    manifest.retain(|key, _| key == "workspace");
    if let Some(Value::Table(workspace)) = manifest.get_mut("workspace") {
        workspace.insert("members".into(), members.into());
        workspace.remove("default-members");
    }
    Ok(format!("{manifest}\n{PROFILE}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_embedded_workspace_has_the_modules_and_their_path_dependencies() {
        let folder = tempfile::tempdir().unwrap();
        for (name, content) in sources().unwrap() {
            write_if_changed(&folder.path().join(name), &content).unwrap();
        }
        let mut cargo = std::process::Command::new(env!("CARGO"));
        cargo.args(["metadata", "--no-deps", "--offline", "--format-version=1"]);
        let metadata = tool::run(cargo.current_dir(&folder), &mut |_| {}).unwrap();
        let metadata: serde_json::Value = serde_json::from_str(&metadata).unwrap();
        let packages = metadata["packages"].as_array().unwrap().iter();
        let mut names = Vec::from_iter(packages.map(|package| package["name"].as_str().unwrap()));
        names.sort_unstable();
        assert_eq!(
            names.join(" "),
            "configurator-sdk configurator-yaml integration-test load-test stages testplane workloads"
        );
        assert!(folder.path().join("guest-sdk/rust/wit/world.wit").is_file());
        assert!(Sdks::get("rust/wit/protocol.md").is_none());
    }
}
