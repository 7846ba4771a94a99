//! `configurator simulate`.

mod dry_run;
mod verdict;

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use clap::Args;
use configurator_guest::functions::CompiledFunctions;
use configurator_guest::options::GuestOptions;
use configurator_guest::runtime::GuestRuntime;
use configurator_simulator::Simulator;
use configurator_simulator::diagnosis::MissingRules;
use configurator_simulator::explore::{Exploration, ExplorationReport};
use configurator_simulator::scenario::{ConfiguratorSource, Scenario};

use self::dry_run::Judge;
use self::verdict::{Mode, Verdict};
use crate::connection::ConnectionArgs;
use crate::junit::{self, NonSuccessKind, TestCaseStatus};
use crate::scenario_modules::ScenarioModules;
use crate::style::{BAD, FAINT, GOOD, WAITING};
use crate::{load_spinner, progress};

/// Run scenarios.
#[derive(Args)]
pub struct SimulateArgs {
    /// Scenario files, or folders with scenarios.
    #[arg(required = true, value_name = "DIR")]
    paths: Vec<PathBuf>,
    #[command(flatten)]
    mode: Mode,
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
    /// Also send the members and the CRDs to the cluster of this kubeconfig, as dry runs. Without this flag or --context, the command
    /// contacts no cluster.
    #[arg(long, value_name = "FILE")]
    kubeconfig: Option<PathBuf>,
    /// Send the dry runs to the cluster of this context.
    #[arg(long, value_name = "NAME")]
    context: Option<String>,
}

struct ScenarioResult {
    name: String,
    description: String,
    elapsed: Duration,
    verdict: Verdict,
    explored: Option<ExplorationReport>,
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
        } else if args.paths.len() == 1 || !path.to_string_lossy().ends_with(".golden.yaml") {
            // A shell pattern names the golden files too.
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
    let runner = ScenarioRunner::new(ScenarioModules::new(&args.modules)?, None)?;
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
    let cluster = ConnectionArgs {
        kubeconfig: args.kubeconfig.clone(),
        context: args.context.clone(),
    };
    let is_named = cluster.kubeconfig.is_some() || cluster.context.is_some();
    let judge = is_named.then(|| Judge::connect(cluster)).transpose()?;
    let mut results = Vec::new();
    for file in files {
        let mut scenario_result = runner.run(&file, args.mode, exploration.as_ref());
        if let Some(judge) = &judge {
            let verdict = &mut scenario_result.verdict;
            let findings = judge.check(&verdict.sent)?;
            verdict.failures.extend(findings.refused);
            verdict.warnings.extend(findings.notes);
        }
        print(&scenario_result);
        results.push(scenario_result);
    }
    print_merged_rules(&results);
    if let Some(file) = &args.junit {
        write_junit(file, &results)?;
    }
    let failed = results
        .iter()
        .filter(|scenario_result| !scenario_result.verdict.failures.is_empty())
        .count();
    outln!("{} passed, {failed} failed", results.len() - failed);
    Ok(if failed == 0 {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}

/// Prints the missing rules of all scenarios together, if several lack some.
fn print_merged_rules(results: &[ScenarioResult]) {
    let missing = results.iter().map(|result| &result.verdict.missing);
    let missing = Vec::from_iter(missing.filter(|rules| !rules.is_empty()));
    if missing.len() > 1 {
        let mut all = MissingRules::default();
        missing.into_iter().for_each(|rules| all.extend(rules));
        outln!("in all scenarios together:");
        all.to_string().lines().for_each(|line| outln!("  {line}"));
    }
}

/// Returns a random seed with few digits, so that it is easy to retype.
pub(super) fn seed() -> anyhow::Result<u64> {
    let mut seed = [0; 4];
    getrandom::fill(&mut seed).context("cannot get random numbers from the system")?;
    Ok(u32::from_le_bytes(seed).into())
}

/// The result of the scenarios of a folder.
#[derive(Default)]
pub(super) struct Summary {
    pub(super) passed: usize,
    pub(super) failed: usize,
    /// True if only their golden files fail the scenarios, so that `--update` is sound advice.
    pub(super) can_update: bool,
}

/// A runner that executes scenarios sequentially.
pub(super) struct ScenarioRunner {
    simulator: Simulator,
    modules: ScenarioModules,
}

impl ScenarioRunner {
    pub(super) fn new(
        modules: ScenarioModules,
        functions: Option<CompiledFunctions>,
    ) -> anyhow::Result<Self> {
        let simulator = Simulator::with_options(GuestOptions {
            functions,
            ..modules.guest_options()
        })?;
        Ok(Self { simulator, modules })
    }

    pub(super) const fn guest(&self) -> &GuestRuntime {
        self.simulator.guest()
    }

    /// Runs the scenarios of a folder and prints the failures.
    pub(super) fn run_all(&self, folder: &Path) -> anyhow::Result<Summary> {
        let folder = folder.join("scenarios");
        if !folder.try_exists()? {
            return Ok(Summary::default());
        }
        let (mut passed, mut failed) = (0, Vec::new());
        for file in Scenario::files(&folder)? {
            let result = self.run(&file, Mode::default(), None);
            if result.verdict.failures.is_empty() {
                passed += 1;
            } else {
                load_spinner::suspend(|| print(&result));
                failed.push(result);
            }
        }
        load_spinner::suspend(|| print_merged_rules(&failed));
        Ok(Summary {
            passed,
            failed: failed.len(),
            can_update: failed.iter().all(|result| result.verdict.can_update),
        })
    }

    /// Writes the golden file of a new scenario, prints the result, and returns whether the scenario passes.
    pub(super) fn record(&self, file: &Path) -> bool {
        let mut mode = Mode::default();
        mode.update = true;
        let result = self.run(file, mode, None);
        print(&result);
        result.verdict.failures.is_empty()
    }

    /// Runs one scenario and explores it if it passes. An error while reading or running the scenario counts as a scenario failure.
    fn run(&self, file: &Path, mode: Mode, exploration: Option<&Exploration>) -> ScenarioResult {
        let started_at = Instant::now();
        let mut result = ScenarioResult {
            name: Scenario::name_of(file),
            description: String::new(),
            elapsed: Duration::ZERO,
            verdict: Verdict::default(),
            explored: None,
        };
        if let Err(error) = self.evaluate(file, mode, exploration, &mut result) {
            result.verdict.failures.push(error.to_string());
        }
        result.elapsed = started_at.elapsed();
        result
    }

    fn evaluate(
        &self,
        file: &Path,
        mode: Mode,
        exploration: Option<&Exploration>,
        result: &mut ScenarioResult,
    ) -> anyhow::Result<()> {
        let mut scenario = Scenario::read(file)?;
        scenario.warnings().iter().for_each(crate::input::warn);
        crate::source_code::warn_about_folding(&match &scenario.configurator {
            ConfiguratorSource::File(file) => scenario.resolve_path(file),
            ConfiguratorSource::Manifest(_) => file.to_owned(),
        });
        result.description.clone_from(&scenario.description);
        if scenario.workloads {
            result.description += &format!(" (seed {})", scenario.seed);
        }
        self.modules.provide(&mut scenario, self.guest())?;
        let _spinner = progress::spinner(format!("running {}", result.name));
        result.verdict = Verdict::of(&self.simulator, &scenario, mode)?;
        if let Some(exploration) = exploration
            && result.verdict.failures.is_empty()
        {
            let explored = self.simulator.explore(&scenario, exploration)?;
            let findings = explored.findings.iter().map(ToString::to_string);
            result.verdict.failures.extend(findings);
            result.explored = Some(explored);
        }
        Ok(())
    }
}

fn print(result: &ScenarioResult) {
    let ScenarioResult {
        name,
        description,
        elapsed,
        verdict,
        explored,
        ..
    } = result;
    let (style, mark) = if verdict.failures.is_empty() {
        (GOOD, "✓")
    } else {
        (BAD, "✗")
    };
    let changed = if verdict.is_changed && verdict.failures.is_empty() {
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
    for line in verdict.warnings.iter().flat_map(|text| text.lines()) {
        outln!("  {WAITING}{line}{WAITING:#}");
    }
    for failure in &verdict.failures {
        for line in failure.lines() {
            let style = match line.as_bytes().first() {
                Some(b'+') => GOOD,
                Some(b'-') => BAD,
                _ => crate::style::Style::default(),
            };
            outln!("  {style}{line}{style:#}");
        }
    }
    if verdict.is_changed && !verdict.failures.is_empty() {
        outln!("  the golden file was written, but the scenario still fails");
    }
}

fn write_junit(file: &Path, results: &[ScenarioResult]) -> anyhow::Result<()> {
    let entries = results.iter().map(|result| junit::Entry {
        suite: "scenarios".into(),
        class: None,
        name: &result.name,
        status: match result.verdict.failures.is_empty() {
            true => TestCaseStatus::success(),
            false => TestCaseStatus::non_success(NonSuccessKind::Failure),
        },
        message: result
            .verdict
            .failures
            .iter()
            .flat_map(|text| text.lines())
            .next()
            .unwrap_or_default(),
        details: result.verdict.failures.join("\n"),
        elapsed: result.elapsed,
    });
    let text = junit::encode("configurator simulate", entries)?;
    configurator_files::write(file, text)
        .with_context(|| format!("cannot write {}", file.display()))
}
