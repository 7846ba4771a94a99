//! `configurator simulate`.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use clap::Args;
use configurator_guest::functions::CompiledFunctions;
use configurator_guest::options::GuestOptions;
use configurator_host::workloads;
use configurator_simulator::Simulator;
use configurator_simulator::explore::{Exploration, ExplorationReport};
use configurator_simulator::scenario::{ConfiguratorSource, Scenario};

use crate::junit::{self, NonSuccessKind, TestCaseStatus};
use crate::style::{BAD, FAINT, GOOD, WAITING};
use crate::{builtin_modules, guest, load_spinner, progress, stack_trace};

/// Run scenarios.
#[derive(Args)]
pub struct SimulateArgs {
    /// Scenario files, or folders with scenarios.
    #[arg(required = true, value_name = "DIR")]
    paths: Vec<PathBuf>,
    /// Update the golden files, which hold the expected outcomes.
    #[arg(long)]
    update: bool,
    /// Run only scenarios whose name contains this text.
    #[arg(long, value_name = "TEXT")]
    filter: Option<String>,
    /// Folders with modules, in addition to those that the scenarios name. Repeatable. In the environment variable, separate folders with
    /// colons.
    #[arg(
        long,
        value_name = "DIR",
        env = "CONFIGURATOR_MODULES",
        value_delimiter = ':'
    )]
    modules: Vec<PathBuf>,
    /// Write a JUnit report to this file.
    #[arg(long, value_name = "FILE")]
    junit: Option<PathBuf>,
    /// Rerun each passing scenario with every fault at every request, and with pairs of faults.
    #[arg(long)]
    explore: bool,
    /// Maximum number of handler calls for each scenario.
    #[arg(long, value_name = "N", default_value_t = Exploration::default().max_calls, requires = "explore")]
    calls: usize,
    /// Seed for choosing pairs of faults. Default: a random seed, which the command prints so that you can repeat the run.
    #[arg(long, value_name = "N", requires = "explore")]
    seed: Option<u64>,
}

struct ScenarioResult {
    name: String,
    description: String,
    elapsed: Duration,
    failures: Vec<String>,
    explored: Option<ExplorationReport>,
    lacks_recovery: bool,
}

/// Runs the scenarios and prints the failures. A scenario that cannot be read or run counts as failed and does not stop the others.
///
/// # Errors
/// Fails if the command finds no scenario.
pub fn simulate(args: &SimulateArgs) -> anyhow::Result<ExitCode> {
    let mut files = Vec::new();
    for path in &args.paths {
        if path.is_dir() {
            files.extend(Scenario::files(path)?);
        } else {
            files.push(path.clone());
        }
    }
    for folder in args.paths.iter().filter(|path| path.is_dir()) {
        for file in Scenario::skipped_files(folder)?
            .iter()
            .filter(|file| !files.contains(file))
        {
            crate::input::warn(format_args!(
                "skipped {}: scenarios are the .yaml and .yml files directly in a folder `scenarios`; name the file to run it",
                file.display()
            ));
        }
    }
    anyhow::ensure!(
        !files.is_empty(),
        "there are no scenarios here; they are YAML files in folders named `scenarios`"
    );
    if let Some(text) = &args.filter {
        files.retain(|file| Scenario::name_of(file).contains(text.as_str()));
        anyhow::ensure!(
            !files.is_empty(),
            "no scenario here has {text:?} in its name"
        );
    }
    let current_dir = std::env::current_dir()?;
    let folders = args.modules.iter().map(|folder| current_dir.join(folder));
    let runner = ScenarioRunner {
        modules: folders.collect(),
        ..ScenarioRunner::new(None)?
    };
    let exploration = match args.explore {
        true => Some(Exploration {
            seed: args.seed.map_or_else(seed, Ok)?,
            max_calls: args.calls,
        }),
        false => None,
    };
    if let Some(exploration) = &exploration {
        outln!(
            "exploring with --seed {} and at most {} calls per scenario",
            exploration.seed,
            exploration.max_calls
        );
    }
    let mut results = Vec::new();
    for file in files {
        let (scenario_result, is_changed) = runner.run(&file, args.update, exploration.as_ref());
        print(&scenario_result, is_changed);
        results.push(scenario_result);
    }
    warn_without_recovery(&results);
    if let Some(file) = &args.junit {
        write_junit(file, &results)?;
    }
    let failed = results
        .iter()
        .filter(|scenario_result| !scenario_result.failures.is_empty())
        .count();
    outln!("{} passed, {failed} failed", results.len() - failed);
    Ok(if failed == 0 {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}

/// Prints one warning that names the scenarios without `recovery: true`.
fn warn_without_recovery(results: &[ScenarioResult]) {
    let lacking = results.iter().filter(|result| result.lacks_recovery);
    let names = Vec::from_iter(lacking.map(|result| result.name.as_str()));
    if !names.is_empty() {
        crate::input::warn(format_args!(
            "without `recovery: true`, the host handles failures differently than on a cluster; set it in these scenarios, and run again \
             with --update: {}",
            names.join(", ")
        ));
    }
}

/// Returns a random seed with few digits, so that it is easy to retype.
pub(super) fn seed() -> anyhow::Result<u64> {
    let mut seed = [0; 4];
    getrandom::fill(&mut seed).context("cannot get random numbers from the system")?;
    Ok(u32::from_le_bytes(seed).into())
}

/// A runner that executes scenarios sequentially.
pub(super) struct ScenarioRunner {
    simulator: Simulator,
    /// Module folders in addition to those that the scenarios name.
    modules: Vec<PathBuf>,
}

impl ScenarioRunner {
    pub(super) fn new(functions: Option<CompiledFunctions>) -> anyhow::Result<Self> {
        let simulator = Simulator::with_options(GuestOptions {
            functions,
            ..guest::options()
        })?;
        Ok(Self {
            simulator,
            modules: Vec::new(),
        })
    }

    /// Runs the scenarios of a folder and prints the failures. Returns the numbers of passed and failed scenarios.
    pub(super) fn run_all(&self, folder: &Path) -> anyhow::Result<(usize, usize)> {
        let (mut passed, mut failed) = (0, 0);
        let folder = folder.join("scenarios");
        if !folder.try_exists()? {
            return Ok((passed, failed));
        }
        for file in Scenario::files(&folder)? {
            let (result, _) = self.run(&file, false, None);
            if result.failures.is_empty() {
                passed += 1;
            } else {
                failed += 1;
                load_spinner::suspend(|| print(&result, false));
            }
        }
        Ok((passed, failed))
    }

    /// Runs one scenario and explores it if it passes. Also returns whether it updated the golden file. An error while reading or running
    /// the scenario counts as a scenario failure.
    fn run(
        &self,
        file: &Path,
        update: bool,
        exploration: Option<&Exploration>,
    ) -> (ScenarioResult, bool) {
        let started_at = Instant::now();
        let mut result = ScenarioResult {
            name: Scenario::name_of(file),
            description: String::new(),
            elapsed: Duration::ZERO,
            failures: Vec::new(),
            explored: None,
            lacks_recovery: false,
        };
        let _spinner = progress::spinner(format!("running {}", result.name));
        let evaluated = self.evaluate(file, update, exploration, &mut result);
        let is_changed = evaluated.unwrap_or_else(|error| {
            result.failures.push(error.to_string());
            false
        });
        result.elapsed = started_at.elapsed();
        (result, is_changed)
    }

    fn evaluate(
        &self,
        file: &Path,
        update: bool,
        exploration: Option<&Exploration>,
        result: &mut ScenarioResult,
    ) -> anyhow::Result<bool> {
        let mut scenario = Scenario::read(file)?;
        scenario.modules.extend(self.modules.iter().cloned());
        scenario.warnings().iter().for_each(crate::input::warn);
        crate::compat::files::warn_if_old(&scenario);
        result.lacks_recovery = !scenario.recovery;
        result.description.clone_from(&scenario.description);
        if scenario.workloads {
            result.description += &format!(" (seed {})", scenario.seed);
            // A failed scenario shows only the outermost message.
            provide_workloads(&mut scenario).map_err(|error| anyhow::anyhow!("{error:#}"))?;
        }
        let (outcome, stack) = stack_trace::capture(|| self.simulator.play(&scenario));
        let outcome = outcome?;
        let is_changed = update && outcome.accept(&scenario)?;
        result.failures = match update {
            true => outcome.unmet(&scenario),
            false => outcome.problems(&scenario)?,
        };
        if !result.failures.is_empty() {
            result.failures.extend(stack);
        }
        if let Some(exploration) = exploration
            && result.failures.is_empty()
        {
            let explored = self.simulator.explore(&scenario, exploration)?;
            let findings = explored.findings.iter().map(ToString::to_string);
            result.failures.extend(findings);
            result.explored = Some(explored);
        }
        Ok(is_changed)
    }
}

/// Adds the folders with the modules of the workloads, after all folders that the simulator searches.
fn provide_workloads(scenario: &mut Scenario) -> anyhow::Result<()> {
    let manifest = match &scenario.configurator {
        ConfiguratorSource::File(file) => file.with_file_name("."),
        ConfiguratorSource::Manifest(_) => PathBuf::from("."),
    };
    let folders = scenario.modules.iter().chain([&manifest]);
    let folders = folders.map(|folder| std::path::absolute(scenario.resolve_path(folder)));
    let mut folders = folders.collect::<Result<Vec<_>, _>>()?;
    let files = [workloads::MODULE, workloads::STAGES_MODULE];
    builtin_modules::provide(&mut folders, &files, "`workloads: true`")?;
    scenario.modules = folders;
    Ok(())
}

fn print(result: &ScenarioResult, is_changed: bool) {
    let ScenarioResult {
        name,
        description,
        elapsed,
        failures,
        explored,
        ..
    } = result;
    let (style, mark) = if failures.is_empty() {
        (GOOD, "✓")
    } else {
        (BAD, "✗")
    };
    let changed = if is_changed {
        format!(" {WAITING}accepted{WAITING:#}")
    } else {
        String::new()
    };
    let suffix = match &**description {
        "" => String::new(),
        suffix => format!(" {}", Vec::from_iter(suffix.lines()).join(" ")),
    };
    outln!("{style}{mark}{style:#} {name}{changed} {FAINT}{elapsed:.1?}{suffix}{FAINT:#}");
    if let Some(explored) = explored {
        let ExplorationReport {
            singles,
            pairs,
            calls,
            varying_handlers,
            setup_errors,
            ..
        } = explored;
        outln!(
            "  {FAINT}{} of {} worlds with one fault, {} of {} with two, {calls} calls{FAINT:#}",
            singles.worlds,
            singles.total,
            pairs.worlds,
            pairs.total,
        );
        for handler in varying_handlers {
            outln!("  {WAITING}{handler}{WAITING:#}");
        }
        for reason in setup_errors {
            outln!("  {WAITING}a world could not be simulated: {reason}{WAITING:#}");
        }
    }
    for failure in failures {
        for line in failure.lines() {
            let style = match line.as_bytes().first() {
                Some(b'+') => GOOD,
                Some(b'-') => BAD,
                _ => crate::style::Style::default(),
            };
            outln!("  {style}{line}{style:#}");
        }
    }
}

fn write_junit(file: &Path, results: &[ScenarioResult]) -> anyhow::Result<()> {
    let entries = results.iter().map(|result| junit::Entry {
        suite: "scenarios".into(),
        class: None,
        name: &result.name,
        status: match result.failures.is_empty() {
            true => TestCaseStatus::success(),
            false => TestCaseStatus::non_success(NonSuccessKind::Failure),
        },
        message: result
            .failures
            .iter()
            .flat_map(|text| text.lines())
            .next()
            .unwrap_or_default(),
        details: result.failures.join("\n"),
        elapsed: result.elapsed,
    });
    let text = junit::encode("configurator simulate", entries)?;
    configurator_files::write(file, text)
        .with_context(|| format!("cannot write {}", file.display()))
}
