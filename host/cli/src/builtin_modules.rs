//! Finds the modules that the program itself runs: the workload simulation and the controllers of tests.
//!
//! The first of these places that has a module wins:
//!
//! 1. the user's module folders;
//! 2. `share/configurator/modules` of a release;
//! 3. the output folder of `cargo xtask guests`;
//! 4. the user's cache, into which the program builds the module on first use.

use std::path::PathBuf;

use anyhow::Context as _;
use configurator_build::builtin;
use configurator_host::workloads;

use crate::build::with_progress;
use crate::settings::user_folder;

/// The folder of a release's modules, relative to the program's folder or its parent.
const RELEASED: &str = "share/configurator/modules";

/// Appends folders to the user's `folders` until they contain all `files`. `needed_by` names the feature in the error.
///
/// # Errors
/// Fails if no folder has a module, and the program cannot build it.
pub fn provide(folders: &mut Vec<PathBuf>, files: &[&str], needed_by: &str) -> anyhow::Result<()> {
    let has = |folder: &PathBuf, file: &str| folder.join(file).is_file();
    let mut missing = files.to_vec();
    // A Stage can appear at any time, so its module accompanies the workloads. Its absence alone does not start a build.
    if files.contains(&workloads::MODULE) && !files.contains(&workloads::STAGES_MODULE) {
        missing.push(workloads::STAGES_MODULE);
    }
    missing.retain(|file| !folders.iter().any(|folder| has(folder, file)));
    for folder in release_folders().into_iter().chain(checkout_folder()) {
        if missing.iter().any(|file| has(&folder, file)) {
            missing.retain(|file| !has(&folder, file));
            folders.push(folder);
        }
    }
    if let Some(file) = missing.iter().find(|file| files.contains(file)) {
        folders.push(build(&missing).with_context(|| {
            format!(
                "{needed_by} needs the module {file}; name its folder with --modules, or fix its build"
            )
        })?);
    }
    Ok(())
}

/// Returns the output folder of `cargo xtask guests`.
pub fn checkout_folder() -> Option<PathBuf> {
    Some(user_folder("XDG_CACHE_HOME", ".cache")?.join("guests"))
}

/// Returns the module folders of an unpacked archive, and of a prefix that has the program in `bin`.
fn release_folders() -> Vec<PathBuf> {
    // The program may have been started through a symbolic link.
    let program = std::env::current_exe().and_then(|path| path.canonicalize());
    let Some(folder) = program.as_ref().ok().and_then(|program| program.parent()) else {
        return Vec::new();
    };
    // The parent of any other folder, such as `/tmp`, is not part of the installation.
    let prefix = folder.parent().filter(|_| folder.ends_with("bin"));
    let roots = std::iter::once(folder).chain(prefix);
    roots.map(|root| root.join(RELEASED)).collect()
}

fn build(files: &[&str]) -> anyhow::Result<PathBuf> {
    let cache = user_folder("XDG_CACHE_HOME", ".cache")
        .context("cannot find a cache folder; set HOME or XDG_CACHE_HOME")?
        .join("builtin");
    Ok(with_progress(|progress| {
        builtin::build(files, &cache, progress)
    })?)
}
