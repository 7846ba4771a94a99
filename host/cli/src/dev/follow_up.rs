//! The slow work after an edit: the type check, the build, and the comparison of the built module with the interpreter.
//!
//! It runs in a process group of its own, so that the next edit can end it at once, together with its compilers.

use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitCode, Stdio};
use std::time::{Duration, Instant};
use std::{io, thread};

use anyhow::Context as _;
use clap::{Args, ValueEnum};
use configurator_background::platform::own_program;
use configurator_build::{BuildError, Language};
use configurator_core::count::counted;
use configurator_guest::options::GuestOptions;
use configurator_modules::MAX_MODULE_SIZE;
use configurator_simulator::Simulator;
use configurator_simulator::scenario::Scenario;
use rustix::process::{Pid, Signal, getpid, kill_process_group};
use similar::TextDiff;
use tempfile::TempDir;

use crate::build::print_built;
use crate::build_steps::announce;
use crate::project::Project;
use crate::project::builds::run_and_record;
use crate::scenario_modules::ScenarioModules;
use crate::style::{BAD, GOOD};

/// The time without edits before a build starts.
const PAUSE: Duration = Duration::from_secs(2);
/// The file that the process creates in its work folder when the project's module is up to date.
const BUILT: &str = "built";
/// The maximum number of lines to show of a difference.
const MAX_DIFFERENCE: usize = 20;

/// The purpose of a follow-up. Each one starts with the type check.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum Task {
    CheckTypes,
    /// Builds sources that the interpreter has refused. The session has already shown their error.
    Build,
    /// Builds the sources, and runs the scenarios in both forms.
    Compare,
}

/// The follow-up of one version of the sources. Dropping it ends its process.
pub(super) struct FollowUp {
    command: Command,
    process: Option<Child>,
    work: TempDir,
}

impl FollowUp {
    pub(super) fn new(
        task: Task,
        project: &Project,
        scratch: &Path,
        modules: &[PathBuf],
    ) -> anyhow::Result<Self> {
        let work = tempfile::tempdir_in(scratch)?;
        let mut command = Command::new(own_program()?);
        command
            .args(["dev-follow-up", "--"])
            .args(task.to_possible_value().iter().map(|task| task.get_name()))
            .arg(project.language().name())
            .args([&project.build.folder, scratch, work.path()])
            .args(modules)
            // A killed compiler leaves its temporary files behind.
            .env("TMPDIR", work.path())
            .stdin(Stdio::piped())
            .process_group(0);
        Ok(Self {
            command,
            process: None,
            work,
        })
    }

    /// Starts the process. It does not repeat a finished build.
    pub(super) fn start(&mut self) -> anyhow::Result<()> {
        let process = self.command.spawn();
        self.process = Some(process.context("cannot start the build in the background")?);
        Ok(())
    }

    pub(super) fn stop(&mut self) {
        if let Some(mut process) = self.process.take() {
            // The process may have ended. Its id stays reserved until `wait` returns.
            let _ = kill_process_group(Pid::from_child(&process), Signal::KILL);
            let _ = process.wait();
        }
    }

    pub(super) fn has_built(&self) -> bool {
        self.work.path().join(BUILT).exists()
    }
}

impl Drop for FollowUp {
    fn drop(&mut self) {
        self.stop();
    }
}

/// The arguments of the process.
#[derive(Args)]
pub struct FollowUpArgs {
    task: Task,
    language: Language,
    folder: PathBuf,
    scratch: PathBuf,
    work: PathBuf,
    modules: Vec<PathBuf>,
}

/// Does the work of the process. It shares the terminal with `dev`, so it shows no spinner.
///
/// # Errors
/// Fails if the built module does not load, or a file is unreadable.
pub fn run(args: &FollowUpArgs) -> anyhow::Result<ExitCode> {
    thread::Builder::new().spawn(|| {
        // The pipe closes however `dev` ends.
        let _ = io::copy(&mut io::stdin(), &mut io::sink());
        let _ = kill_process_group(getpid(), Signal::KILL);
    })?;
    let edited_at = Instant::now();
    let project = Project::open(&args.folder, Some(args.language))?;
    let marker = args.work.join(BUILT);
    if !marker.exists() {
        if let Err(error) = project.build.check_types(&mut |_| {}) {
            print_failure("the type check failed", &error);
        }
        if args.task != Task::CheckTypes {
            thread::sleep(PAUSE.saturating_sub(edited_at.elapsed()));
            if !build(&project, args.task == Task::Compare) {
                return Ok(ExitCode::FAILURE);
            }
        }
        configurator_files::write(marker, "")?;
    }
    if args.task == Task::Compare {
        compare(&project, args)?;
    }
    Ok(ExitCode::SUCCESS)
}

/// Builds the project's module, and returns whether that succeeded.
fn build(project: &Project, expects_success: bool) -> bool {
    let (file, started_at) = (&project.file, Instant::now());
    if expects_success {
        announce(format_args!(
            "building and testing {file} in the background; an edit cancels this"
        ));
    }
    let built = run_and_record(&project.build, &mut |_| {});
    match &built {
        Ok(built) => print_built(built, started_at),
        Err(error) if expects_success => {
            print_failure("the build failed", error);
            project.warn_if_outdated();
        }
        Err(_) => {}
    }
    built.is_ok()
}

fn print_failure(summary: &str, error: &BuildError) {
    let details = match error {
        BuildError::Failed { output, .. } if !output.is_empty() => output.clone(),
        error => error.to_string(),
    };
    let details = anstream::adapter::strip_str(&details).to_string();
    errln!("{BAD}✗{BAD:#} {summary}:{}", indented(details.lines()));
}

fn indented<'a>(lines: impl Iterator<Item = &'a str>) -> String {
    lines.flat_map(|line| ["\n  ", line]).collect()
}

/// Runs each scenario in both forms, and prints the first difference. The golden files play no part, because they may lag behind.
fn compare(project: &Project, args: &FollowUpArgs) -> anyhow::Result<()> {
    let Project { file, .. } = project;
    let interpreted = ScenarioModules::new(&args.modules)?.serving(&args.folder, &args.scratch);
    let built = ScenarioModules::new(&args.modules)?.serving(&args.folder, &args.work);
    let simulator = Simulator::with_options(GuestOptions {
        on_compile: None,
        ..built.guest_options()
    })?;
    let bytes = configurator_files::read(project.module(), MAX_MODULE_SIZE)?;
    configurator_files::write(args.work.join(file), &bytes)?;
    let _loaded = simulator.guest().load_blocking(bytes, file)?;
    let folder = args.folder.join("scenarios");
    if !folder.exists() {
        return Ok(());
    }
    let mut compared = 0;
    for path in Scenario::files(&folder)? {
        let play = |modules: &ScenarioModules| {
            let mut scenario = Scenario::read(&path)?;
            modules.provide(&mut scenario, simulator.guest())?;
            anyhow::Ok(simulator.play(&scenario)?.golden()?)
        };
        let [old, new] = match (play(&interpreted), play(&built)) {
            // The session has reported that the scenario cannot run.
            (Err(_), Err(_)) => continue,
            (old, new) => [old, new].map(|text| text.unwrap_or_else(|e| format!("{e}\n"))),
        };
        if old != new {
            let diff = TextDiff::configure().timeout(PAUSE).diff_lines(&old, &new);
            let diff = diff
                .unified_diff()
                .header("interpreted", "built")
                .to_string();
            errln!(
                "{BAD}✗{BAD:#} {file} differs from the interpreted sources in {}; to test only the built module, pass --build{}",
                Scenario::name_of(&path),
                indented(diff.lines().take(MAX_DIFFERENCE))
            );
            return Ok(());
        }
        compared += 1;
    }
    let scenarios = counted(compared, "scenario");
    outln!("{GOOD}✓{GOOD:#} {file} behaves like the interpreted sources in {scenarios}");
    Ok(())
}
