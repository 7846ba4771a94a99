//! Finds the modules that the program itself runs: the interpreters, the workload simulation and the controllers of tests.
//!
//! The first of these places that has a module wins:
//!
//! 1. the user's module folders;
//! 2. `share/configurator/modules` of a release;
//! 3. the output folder of `cargo xtask guests`;
//! 4. the user's cache, into which the program builds a Rust module on first use, and an interpreter when the user asks.

use std::path::PathBuf;

use anyhow::Context as _;
use configurator_build::{BuiltModule, Language, builtin, installation};
use configurator_guest::chart;
use configurator_guest::source::{Interpreters, SourceLanguage};
use configurator_host::internal::workloads;
use configurator_modules::MAX_MODULE_SIZE;

use crate::build_steps::with_progress;
use crate::settings::user_folder;

/// The folder of a release's modules, relative to the program's folder or its parent.
const RELEASED: &str = "share/configurator/modules";

/// Appends folders to the user's `folders` until they contain all `files`. `needed_by` names the feature in the error.
///
/// # Errors
/// Fails if no folder has a module, and the program cannot build it.
pub fn provide(folders: &mut Vec<PathBuf>, files: &[&str], needed_by: &str) -> anyhow::Result<()> {
    // A Stage can appear at any time, so its module accompanies the workloads.
    let adds_stages =
        files.contains(&workloads::MODULE) && !files.contains(&workloads::STAGES_MODULE);
    provide_with(
        folders,
        files,
        adds_stages.then_some(workloads::STAGES_MODULE),
        needed_by,
    )
}

/// Works like [`provide`], and adds no module but `companion`, whose absence alone does not start a build.
pub fn provide_with(
    folders: &mut Vec<PathBuf>,
    files: &[&str],
    companion: Option<&str>,
    needed_by: &str,
) -> anyhow::Result<()> {
    let has = |folder: &PathBuf, file: &str| folder.join(file).is_file();
    let mut missing = Vec::from_iter(files.iter().copied().chain(companion));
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

/// Returns the interpreters of the user's `folders`, a release or a checkout.
pub fn interpreters(folders: &[PathBuf]) -> Interpreters {
    let read = |path: PathBuf| {
        configurator_files::read(&path, MAX_MODULE_SIZE)
            .map_err(|error| format!("cannot read {}: {error}", path.display()))
    };
    let (for_text, for_charts) = (folders.to_vec(), folders.to_vec());
    Interpreters::new(move |language| read(find_interpreter(language, &for_text)?))
        .with_charts(move || read(find_chart_interpreter(&for_charts)?))
}

/// An interpreter that the program builds when the user asks.
#[derive(Clone, Copy, clap::ValueEnum)]
pub enum Interpreter {
    Python,
    Javascript,
    Chart,
}

impl Interpreter {
    /// Returns its name, the tool that builds it, the language of its sources, and its file.
    fn parts(self) -> (&'static str, &'static str, Language, &'static str) {
        match self {
            Self::Python => (
                "python",
                "Python",
                Language::Python,
                SourceLanguage::Python.interpreter_file(),
            ),
            Self::Javascript => (
                "javascript",
                "Node.js",
                Language::JavaScript,
                SourceLanguage::JavaScript.interpreter_file(),
            ),
            Self::Chart => ("chart", "Go 1.27", Language::Go, chart::INTERPRETER_FILE),
        }
    }

    /// Builds the interpreter into the user's cache, where the program finds it from then on.
    pub fn build(self) -> anyhow::Result<BuiltModule> {
        let (.., language, file) = self.parts();
        let cache = cache_folder()?;
        Ok(with_progress(|progress| {
            installation::build(language, file, &cache, progress)
        })?)
    }

    fn find(self, folders: &[PathBuf]) -> Result<PathBuf, String> {
        let (name, tool, _, file) = self.parts();
        let own = release_folders().into_iter().chain(checkout_folder());
        let built = cache_folder()
            .into_iter()
            .map(|cache| installation::folder(&cache));
        let mut paths = folders
            .iter()
            .cloned()
            .chain(own)
            .chain(built)
            .map(|folder| folder.join(file));
        paths.find(|path| path.is_file()).ok_or_else(|| {
            format!(
                "no module folder has {file}; run `configurator build --builtin {name}`, which needs {tool}, or extract the whole archive of a release"
            )
        })
    }
}

/// Returns the file of an interpreter, or says how to get it.
pub fn find_interpreter(language: SourceLanguage, folders: &[PathBuf]) -> Result<PathBuf, String> {
    match language {
        SourceLanguage::Python => Interpreter::Python.find(folders),
        SourceLanguage::JavaScript => Interpreter::Javascript.find(folders),
    }
}

/// Returns the file of the interpreter of charts, or says how to get it.
pub fn find_chart_interpreter(folders: &[PathBuf]) -> Result<PathBuf, String> {
    Interpreter::Chart.find(folders)
}

/// Appends the module folder of a release, so that a Configurator can name its modules, such as `manifests.wasm`.
pub fn add_released(folders: &mut Vec<PathBuf>) {
    let last = folders.last().cloned();
    for folder in release_folders()
        .into_iter()
        .filter(|folder| folder.is_dir())
    {
        folders.push(folder);
        // The error for a missing module names the last folder, which must be the user's.
        folders.extend(last.clone());
    }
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

fn cache_folder() -> anyhow::Result<PathBuf> {
    let cache = user_folder("XDG_CACHE_HOME", ".cache")
        .context("cannot find a cache folder; set HOME or XDG_CACHE_HOME")?;
    Ok(cache.join("builtin"))
}

fn build(files: &[&str]) -> anyhow::Result<PathBuf> {
    let cache = cache_folder()?;
    Ok(with_progress(|progress| {
        builtin::build(files, &cache, progress)
    })?)
}
