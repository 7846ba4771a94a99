//! `configurator dev`: tests and runs a module while you edit it.
//!
//! The scenarios and the host load the project's module from a temporary folder. It holds the sources for an interpreter, or a copy of
//! the last build. After an interpreted edit, a [`follow_up`] brings the project's own file up to date.

mod changes;
mod declaration;
pub mod follow_up;
mod session;

use std::path::PathBuf;
use std::process::ExitCode;
use std::thread;
use std::time::Duration;

use anyhow::Context as _;
use clap::Args;
use configurator_build::Language;
use configurator_guest::functions::CompiledFunctions;
use tokio::sync::watch;

use self::changes::Changes;
use self::declaration::DeclarationFiles;
use self::session::{Options, Session};
use crate::load_spinner;
use crate::project::Project;
use crate::run::{self, RunArgs, WatchedManifest};
use crate::style::BAD;

/// The interval at which the host polls the module for changes.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// The name of the Configurator manifest in a module's folder.
const DECLARATION: &str = "configurator.yaml";

/// Develop a module.
#[derive(Args)]
pub struct DevArgs {
    /// Folder with the sources of the module, its `configurator.yaml` and its scenarios. If the manifest has another name, pass its file.
    #[arg(default_value = ".", value_name = "DIR")]
    folder: PathBuf,
    /// Language of the module, if the folder has manifests of several languages.
    #[arg(long)]
    language: Option<Language>,
    /// Build after every edit, instead of interpreting JavaScript, TypeScript and Python.
    #[arg(long)]
    build: bool,
    #[command(flatten)]
    run: Box<RunArgs>,
}

/// Runs the scenarios of a module, and runs the module in a dedicated host. Repeats these steps whenever the sources change. Also applies
/// changes to the module's Configurators.
///
/// # Errors
/// Fails if a build tool is missing or the host cannot run.
pub fn dev(args: DevArgs) -> anyhow::Result<ExitCode> {
    let mut run = args.run;
    let path = args.folder.canonicalize();
    let path = path.with_context(|| format!("cannot find {}", args.folder.display()))?;
    let (folder, file) = match path.parent() {
        Some(folder) if path.is_file() => (folder.to_owned(), path),
        _ => (path.clone(), path.join(DECLARATION)),
    };
    anyhow::ensure!(
        file.is_file(),
        "{} does not exist; it declares the Configurator that runs the module. Create one with `configurator new`, or run `configurator dev FILE`",
        file.display()
    );
    let settings = run.settings()?;
    // Start watching before the first build, so that the watcher detects writes during that build.
    let mut changes = Changes::watch(&folder, settings.own_folders()?)?;
    // The scenarios and the host share compiled code, so `dev` compiles the module only once.
    let functions = CompiledFunctions::new();
    let scratch = tempfile::tempdir().context("cannot create a temporary folder")?;
    let (manifests, mut changed) = watch::channel(Vec::new());
    let reasons = [
        (args.build, "of --build"),
        (run.until_settled, "--until-settled awaits no edit"),
        (settings.policy.is_some(), "the policy may forbid source"),
    ];
    let mut session = Session::new(Options {
        folder: folder.clone(),
        language: args.language,
        reason_to_build: reasons
            .into_iter()
            .find_map(|(applies, reason)| applies.then_some(reason)),
        modules: settings.modules,
        declaration: DeclarationFiles {
            file: file.clone(),
            others: run.files.clone(),
        },
        scratch: scratch.path().to_owned(),
        functions: functions.clone(),
        manifests,
    })?;
    // The host has nothing to run until the sources are valid.
    session.update()?;
    while !session.has_module() {
        anyhow::ensure!(
            session.next(&mut changes)?,
            "cannot watch the module's folder"
        );
    }
    changed.mark_unchanged();
    let manifest = WatchedManifest { file, changed };
    run.with_module(manifest, scratch.path().into(), POLL_INTERVAL, functions);
    thread::Builder::new().name("dev".into()).spawn(move || {
        loop {
            match session.next(&mut changes) {
                Ok(true) => {}
                Ok(false) => return,
                Err(error) => load_spinner::suspend(|| errln!("{BAD}✗{BAD:#} {error:#}")),
            }
        }
    })?;
    let ended = run::run(*run);
    if let Ok(project) = Project::open(&folder, args.language) {
        project.warn_if_outdated();
    }
    ended
}
