//! Turns each edit into a module, and runs the scenarios.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use configurator_build::{BuildError, Language};
use configurator_core::count::counted;
use configurator_guest::bytes::ModuleBytes;
use configurator_guest::functions::CompiledFunctions;
use configurator_guest::load::LoadError;
use configurator_guest::module::Module;
use configurator_modules::MAX_MODULE_SIZE;
use tokio::sync::watch;

use super::changes::{Change, Changes};
use super::declaration::{Declaration, DeclarationFiles};
use super::follow_up::{FollowUp, Task};
use crate::build::print_built;
use crate::build_steps::announce;
use crate::input;
use crate::load_spinner::suspend;
use crate::manifests::Manifest;
use crate::project::builds::run_with_progress;
use crate::project::{Form, Project};
use crate::scenario_modules::ScenarioModules;
use crate::simulate::ScenarioRunner;
use crate::style::{BAD, FAINT, GOOD};

/// The interval at which an idle session looks at its follow-up.
const FOLLOW_UP_INTERVAL: Duration = Duration::from_millis(100);

/// The inputs and outputs of a session.
pub(super) struct Options {
    pub(super) folder: PathBuf,
    pub(super) language: Option<Language>,
    /// The reason to use no interpreter, whatever the sources are.
    pub(super) reason_to_build: Option<&'static str>,
    /// The user's module folders.
    pub(super) modules: Vec<PathBuf>,
    pub(super) declaration: DeclarationFiles,
    /// The temporary folder from which the scenarios and the host load the project's module.
    pub(super) scratch: PathBuf,
    pub(super) functions: CompiledFunctions,
    /// Receives the objects that the host must apply.
    pub(super) manifests: watch::Sender<Vec<Manifest>>,
}

/// The state of `dev` between two edits.
pub(super) struct Session {
    options: Options,
    runner: ScenarioRunner,
    /// True if the scratch folder has the module of the current sources.
    is_current: bool,
    has_module: bool,
    /// Keeps the module loaded between scenarios.
    loaded: Option<Arc<Module>>,
    follow_up: Option<FollowUp>,
}

impl Session {
    pub(super) fn new(options: Options) -> anyhow::Result<Self> {
        let modules = ScenarioModules::new(&options.modules)?;
        let modules = modules.serving(&options.folder, &options.scratch);
        Ok(Self {
            runner: ScenarioRunner::new(modules, Some(options.functions.clone()))?,
            options,
            is_current: false,
            has_module: false,
            loaded: None,
            follow_up: None,
        })
    }

    /// Returns whether a host has something to run.
    pub(super) const fn has_module(&self) -> bool {
        self.has_module
    }

    /// Waits briefly for an edit, and handles it. Returns false if the watcher has stopped.
    ///
    /// # Errors
    /// Fails like [`update`](Self::update).
    pub(super) fn next(&mut self, changes: &mut Changes) -> anyhow::Result<bool> {
        match changes.next(FOLLOW_UP_INTERVAL) {
            None => return Ok(false),
            Some(Change::Nothing) => self.observe_follow_up()?,
            Some(Change::Manifests) => self.update()?,
            Some(Change::Sources) => {
                self.follow_up = None;
                self.is_current = false;
                self.update()?;
            }
        }
        Ok(true)
    }

    /// Brings the module and the Configurators up to date, and runs the scenarios.
    ///
    /// # Errors
    /// Fails for any reason other than an error in the sources.
    pub(super) fn update(&mut self) -> anyhow::Result<()> {
        if let Some(follow_up) = &mut self.follow_up {
            follow_up.stop();
        }
        let declaration = self.options.declaration.read()?;
        match self.refresh(&declaration) {
            Ok(()) => {
                self.has_module = true;
                let warnings = declaration.left_behind(&self.options.manifests.borrow());
                self.apply(declaration);
                self.run_scenarios();
                // These come last, so that no diff buries them.
                for warning in warnings {
                    suspend(|| input::warn(warning));
                }
            }
            Err(error) if is_in_sources(&error) => {
                let consequence = match self.has_module {
                    true => "the previous build keeps running",
                    false => "the module starts after the first successful build",
                };
                suspend(|| errln!("{BAD}✗{BAD:#} {error}; {consequence}"));
            }
            Err(error) => return Err(error),
        }
        self.follow_up.as_mut().map_or(Ok(()), FollowUp::start)
    }

    /// Interprets or builds the sources, if the folder has a project and it has changed.
    fn refresh(&mut self, declaration: &Declaration) -> anyhow::Result<()> {
        if self.is_current {
            return Ok(());
        }
        let started_at = Instant::now();
        let project = self.project();
        let is_named = matches!(&project, Ok(project) if declaration.names(&project.file));
        let folders = || self.options.modules.iter().chain([&self.options.folder]);
        // Next to a module that is text or a chart, a language's manifest may serve only a linter.
        if !is_named
            && (declaration.has_source()
                || folders().any(|folder| declaration.has_chart_in(folder)))
        {
            return Ok(());
        }
        let project = project?;
        let file = &project.file;
        let form = match (self.options.reason_to_build, is_named) {
            (Some(reason), _) => Form::Built(Some(reason.into())),
            (None, true) => project.form(&self.options.modules)?,
            (None, false) => Form::Built(Some(format!("no Configurator names {file}"))),
        };
        let source = match form {
            Form::Interpreted(source) => source,
            Form::Built(reason) => return self.build(&project, reason),
        };
        let guest = self.runner.guest();
        match guest.load_blocking(source.clone(), "the source") {
            Ok(module) => self.loaded = Some(module),
            // A build most likely fails too, so it must not delay the correction.
            Err(error @ LoadError::Source { .. }) => {
                self.plan(Task::Build, &project)?;
                return Err(error.into());
            }
            Err(error) => return self.build(&project, Some(error.to_string())),
        }
        self.publish(&project, &source)?;
        let elapsed = started_at.elapsed();
        suspend(|| {
            outln!(
                "{GOOD}✓{GOOD:#} interpreting the sources {FAINT}({elapsed:.1?}); the build of {file} follows when edits pause{FAINT:#}"
            );
        });
        self.plan(Task::Compare, &project)
    }

    fn project(&self) -> Result<Project, BuildError> {
        Project::open(&self.options.folder, self.options.language)
    }

    fn build(&mut self, project: &Project, reason: Option<String>) -> anyhow::Result<()> {
        let reason = reason.map(|reason| format!(", because {reason}"));
        let reason = reason.unwrap_or_default();
        announce(format_args!("building {}{reason}", project.file));
        let started_at = Instant::now();
        let built = run_with_progress(&project.build)?;
        suspend(|| print_built(&built, started_at));
        self.use_built(project)
    }

    fn use_built(&mut self, project: &Project) -> anyhow::Result<()> {
        let path = project.module();
        let bytes = configurator_files::read(&path, MAX_MODULE_SIZE)
            .with_context(|| format!("cannot read {}", path.display()))?;
        let bytes = ModuleBytes::from(bytes);
        // Compile before the host sees the module, so that it does not compile it too. The host and the scenarios report a failure.
        let guest = self.runner.guest();
        self.loaded = guest.load_blocking(bytes.clone(), &project.file).ok();
        self.publish(project, &bytes)?;
        match project.language() {
            Language::JavaScript => self.plan(Task::CheckTypes, project),
            _ => Ok(()),
        }
    }

    fn publish(&mut self, project: &Project, module: &[u8]) -> anyhow::Result<()> {
        let path = self.options.scratch.join(&project.file);
        configurator_files::write(&path, module)
            .with_context(|| format!("cannot write {}", path.display()))?;
        self.is_current = true;
        Ok(())
    }

    fn plan(&mut self, task: Task, project: &Project) -> anyhow::Result<()> {
        let (scratch, modules) = (&self.options.scratch, &self.options.modules);
        self.follow_up = Some(FollowUp::new(task, project, scratch, modules)?);
        Ok(())
    }

    /// Switches to a finished build if the interpreter has refused the same sources.
    fn observe_follow_up(&mut self) -> anyhow::Result<()> {
        if self.is_current || !self.follow_up.as_ref().is_some_and(FollowUp::has_built) {
            return Ok(());
        }
        self.follow_up = None;
        announce(
            "using the built module, because only the interpreter refuses the sources; --build skips the interpreter",
        );
        self.use_built(&self.project()?)?;
        self.update()
    }

    fn apply(&self, Declaration(manifests): Declaration) {
        self.options.manifests.send_if_modified(|applied| {
            let old = std::mem::replace(applied, manifests);
            let old = old.iter().map(|manifest| &manifest.object);
            old.ne(applied.iter().map(|manifest| &manifest.object))
        });
    }

    fn run_scenarios(&self) {
        let folder = &self.options.folder;
        let summary = match self.runner.run_all(folder) {
            Ok(summary) => summary,
            Err(error) => return suspend(|| errln!("{BAD}✗{BAD:#} {error:#}")),
        };
        let folder = folder.display();
        let mut advice = String::new();
        if summary.can_update {
            advice = format!(
                "; to accept the new results, run: configurator simulate {folder} --update"
            );
            let modules = self.options.modules.iter();
            advice.extend(modules.map(|folder| format!(" --modules {}", folder.display())));
        }
        suspend(|| match (summary.passed, summary.failed) {
            (0, 0) => outln!("{FAINT}there are no scenarios in {folder}/scenarios{FAINT:#}"),
            (passed, 0) => outln!("{GOOD}✓{GOOD:#} {}", counted(passed, "scenario")),
            (passed, failed) => outln!(
                "{BAD}✗{BAD:#} {failed} of {} scenarios failed{advice}",
                passed + failed
            ),
        });
    }
}

/// Returns whether the next edit can correct this error.
fn is_in_sources(error: &anyhow::Error) -> bool {
    error.is::<LoadError>()
        || matches!(
            error.downcast_ref(),
            Some(BuildError::Failed { .. } | BuildError::Manifest { .. })
        )
}
