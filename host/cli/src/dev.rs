//! `configurator dev`: rebuilds, tests and runs a module while you edit it.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use clap::Args;
use configurator_build::{Build, BuildError, BuiltModule, Language, Tools};
use configurator_core::count::counted;
use configurator_guest::functions::CompiledFunctions;
use notify::{EventKind, RecursiveMode, Watcher as _};
use tokio::sync::watch;

use crate::build::{print_built, run_with_progress, work_folder};
use crate::run::{self, RunArgs, WatchedManifest};
use crate::simulate::ScenarioRunner;
use crate::style::{BAD, FAINT, GOOD};
use crate::{load_spinner, manifests};

/// The time without writes before a build starts. Editors save a file in several steps.
const DEBOUNCE: Duration = Duration::from_millis(50);
/// The maximum time to wait for writes to stop.
const MAX_DEBOUNCE: Duration = Duration::from_secs(2);
/// The interval at which the host polls the module for changes.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// The name of the Configurator manifest in a module's folder.
const DECLARATION: &str = "configurator.yaml";
/// Folders that never contain sources. `dev` also ignores hidden folders.
const IGNORED_FOLDERS: [&str; 3] = ["target", "node_modules", "__pycache__"];

/// Develop a module.
#[derive(Args)]
pub struct DevArgs {
    /// Folder with the sources of the module, its `configurator.yaml` and its scenarios.
    #[arg(default_value = ".", value_name = "DIR")]
    folder: PathBuf,
    /// Language of the module, if the folder has manifests of several languages.
    #[arg(long)]
    language: Option<Language>,
    #[command(flatten)]
    run: Box<RunArgs>,
}

/// Builds a module, runs its scenarios, and runs the module in a dedicated host. Repeats these steps whenever the sources change. Also
/// applies changes to the module's Configurator.
///
/// # Errors
/// Fails if a build tool is missing or the host cannot run.
pub fn dev(args: DevArgs) -> anyhow::Result<ExitCode> {
    let DevArgs {
        folder,
        language,
        mut run,
    } = args;
    let folder = folder
        .canonicalize()
        .with_context(|| format!("cannot find {}", folder.display()))?;
    let declaration = folder.join(DECLARATION);
    anyhow::ensure!(
        declaration.is_file(),
        "{} does not exist; it declares the Configurator that runs the module. Create one with `configurator new`",
        declaration.display()
    );
    check_source(&declaration)?;
    // Start watching before the first build, so that the watcher detects writes during that build.
    let (changes, changed) = mpsc::channel();
    let mut watcher = notify::recommended_watcher(move |event| {
        // Sending fails only at shutdown, when the receiver no longer exists.
        let _ = changes.send(event);
    })?;
    watcher
        .watch(&folder, RecursiveMode::Recursive)
        .with_context(|| format!("cannot watch {}", folder.display()))?;
    // The scenarios and the host share compiled code, so `dev` compiles the module only once.
    let functions = CompiledFunctions::new();
    let (manifest_changes, manifest_changed) = watch::channel(());
    let host_folders = run.settings()?.own_folders()?;
    let mut session = DevSession::new(folder, language, host_folders, functions.clone())?;
    // The host has nothing to run until the first build succeeds.
    while !session.build_and_test()? {
        anyhow::ensure!(session.wait(&changed), "cannot watch the module's folder");
    }
    run.with_module(
        WatchedManifest {
            file: declaration,
            changed: manifest_changed,
        },
        POLL_INTERVAL,
        functions,
    );
    thread::Builder::new().name("dev".into()).spawn(move || {
        while session.wait(&changed) {
            match session.build_and_test() {
                Ok(true) if session.has_declaration_changed() => {
                    manifest_changes.send_replace(());
                }
                Ok(_) => {}
                Err(error) => {
                    load_spinner::suspend(|| errln!("{BAD}✗{BAD:#} {error:#}"));
                }
            }
        }
    })?;
    let ended = run::run(*run);
    drop(watcher);
    ended
}

/// Checks that the module source is a file without a pinned digest, because each rebuild changes the digest.
fn check_source(declaration: &Path) -> anyhow::Result<()> {
    let manifests = manifests::read(&[declaration.to_owned()])?;
    for manifest in manifests
        .iter()
        .filter(|manifest| manifest.is_configurator())
    {
        let has = |name: &str| manifest.object.pointer(name).is_some();
        anyhow::ensure!(
            has("/spec/module/file") && !has("/spec/module/digest"),
            "{}: spec.module must be `{{file: …}}` without a digest, because `dev` runs the module that it builds. Use a separate manifest for other module sources",
            declaration.display()
        );
    }
    Ok(())
}

/// The state needed to rebuild and retest the module after each change.
struct DevSession {
    build: Build,
    runner: ScenarioRunner,
    /// Folders in which the host keeps its files.
    host_folders: Vec<PathBuf>,
    has_built: bool,
    /// The Configurator as the session last applied it.
    declaration: Vec<u8>,
}

impl DevSession {
    fn new(
        folder: PathBuf,
        language: Option<Language>,
        host_folders: Vec<PathBuf>,
        functions: CompiledFunctions,
    ) -> anyhow::Result<Self> {
        let mut session = Self {
            runner: ScenarioRunner::new(Some(functions))?,
            host_folders,
            has_built: false,
            declaration: Vec::new(),
            build: Build {
                folder,
                language,
                output: None,
                cache: work_folder(),
                // A revision is meaningless for uncommitted changes.
                with_revision: false,
                tools: Tools::from_env(),
            },
        };
        session.has_declaration_changed();
        Ok(session)
    }

    /// Builds the module and runs the scenarios. The host picks up the new build automatically. Returns whether the module compiles.
    ///
    /// # Errors
    /// Fails if the build fails for a reason other than an error in the sources.
    fn build_and_test(&mut self) -> Result<bool, BuildError> {
        let started_at = Instant::now();
        match run_with_progress(&self.build) {
            Ok(built) => {
                load_spinner::suspend(|| print_built(&built, started_at));
                self.has_built = true;
                self.run_scenarios(&built);
                Ok(true)
            }
            Err(error @ (BuildError::Failed { .. } | BuildError::Manifest { .. })) => {
                let consequence = match self.has_built {
                    true => "the previous build keeps running",
                    false => "the module starts after the first successful build",
                };
                load_spinner::suspend(|| errln!("{BAD}✗{BAD:#} {error}; {consequence}"));
                Ok(false)
            }
            Err(error) => Err(error),
        }
    }

    /// Returns whether the Configurator has changed since the last call.
    fn has_declaration_changed(&mut self) -> bool {
        let now = configurator_files::read(
            self.build.folder.join(DECLARATION),
            configurator_files::MAX_TEXT,
        )
        .unwrap_or_default();
        let has_changed = now != self.declaration;
        self.declaration = now;
        has_changed
    }

    fn run_scenarios(&self, built: &BuiltModule) {
        let counts = self.runner.run_all(&self.build.folder);
        load_spinner::suspend(|| match counts {
            Ok((0, 0)) => outln!(
                "{FAINT}there are no scenarios in {}{FAINT:#}",
                self.build.folder.join("scenarios").display()
            ),
            Ok((passed, 0)) => {
                outln!("{GOOD}✓{GOOD:#} {}", counted(passed, "scenario"))
            }
            Ok((passed, failed)) => outln!(
                "{BAD}✗{BAD:#} {failed} of {} scenarios failed; to accept the new results, run: configurator simulate {} --update",
                passed + failed,
                self.build.folder.display()
            ),
            Err(error) => errln!("{BAD}✗{BAD:#} {}: {error:#}", built.metadata.name),
        })
    }

    /// Waits until a source changes and writes have stopped briefly. Returns false if the watcher has stopped.
    fn wait(&self, changed: &mpsc::Receiver<notify::Result<notify::Event>>) -> bool {
        loop {
            match changed.recv() {
                Ok(event) if self.is_relevant(&event) => break,
                Ok(_) => {}
                Err(mpsc::RecvError) => return false,
            }
        }
        let deadline = Instant::now() + MAX_DEBOUNCE;
        let mut until = Instant::now() + DEBOUNCE;
        while let Some(remaining) = until.checked_duration_since(Instant::now()) {
            match changed.recv_timeout(remaining) {
                Ok(event) if self.is_relevant(&event) => {
                    until = deadline.min(Instant::now() + DEBOUNCE)
                }
                Ok(_) => {}
                Err(_) => break,
            }
        }
        true
    }

    /// Returns whether the event is a write to a source file of the module or its scenarios.
    fn is_relevant(&self, event: &notify::Result<notify::Event>) -> bool {
        let Ok(event) = event else {
            // The watcher lost events, so rebuild to be safe.
            return true;
        };
        let is_written = !matches!(event.kind, EventKind::Access(_));
        event.need_rescan() || (is_written && event.paths.iter().any(|path| self.is_source(path)))
    }

    fn is_source(&self, path: &Path) -> bool {
        if self
            .host_folders
            .iter()
            .any(|folder| path.starts_with(folder))
        {
            return false;
        }
        let Ok(path) = path.strip_prefix(&self.build.folder) else {
            return false;
        };
        let mut parts = path.iter().map(|part| part.to_string_lossy());
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let is_generated = name.ends_with(".wasm") || name.ends_with('~');
        !is_generated
            && !parts.any(|part| part.starts_with('.') || IGNORED_FOLDERS.contains(&&*part))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn generated_files_do_not_count_as_sources() {
        let host_folders = vec!["/module/data".into()];
        let functions = CompiledFunctions::new();
        let session = DevSession::new("/module".into(), None, host_folders, functions).unwrap();
        for source in [
            "/module/src/lib.rs",
            "/module/sdk/a.py",
            "/module/scenarios/a.yaml",
        ] {
            assert!(session.is_source(Path::new(source)), "{source}");
        }
        for other in [
            "/module/my_module.wasm",
            "/module/.my_module.wasm.7",
            "/module/target/release/x.d",
            "/module/node_modules/a/index.js",
            "/module/.venv/lib/a.py",
            "/module/.schemas/Scenario.json",
            "/module/sdk/__pycache__/a.pyc",
            "/module/src/.lib.rs.swp",
            "/module/data/objects.redb",
            "/elsewhere/lib.rs",
        ] {
            assert!(!session.is_source(Path::new(other)), "{other}");
        }
    }
}
