//! `configurator load-replay`: estimates the load that a different module would have caused in recorded runs.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context as _, anyhow, bail};
use clap::Args;
use configurator_core::count::counted;
use configurator_core::handler::{CallFault, CallLimits, HandlerOutput, Outcome};
use configurator_core::request::{ExecuteStrategy, Inquiry, Operation, Request};
use configurator_guest::log::no_log;
use configurator_guest::report::CallReport;
use configurator_host::internal::recording::{
    Recording, module_path, recorded_form, result_as_json,
};
use serde::Serialize;

use crate::configurators::key_of;
use crate::serialized::Serialized;
use crate::table::table;
use crate::{guest, progress, replay};

const PERCENTILES: [(&str, usize); 5] = [
    ("p50", 50),
    ("p90", 90),
    ("p95", 95),
    ("p99", 99),
    ("max", 100),
];

/// Compare the load of two modules.
#[derive(Args)]
pub struct LoadReplayArgs {
    /// Folder of recordings written by `run --record`.
    recordings: PathBuf,
    /// The new module.
    #[arg(long, value_name = "FILE")]
    module: PathBuf,
    /// Configurator: NAMESPACE/NAME, or NAME of a ClusterConfigurator. Required if the folder has recordings of several Configurators.
    #[arg(long, value_name = "NAME")]
    configurator: Option<String>,
    /// Write the comparison as JSON to this file.
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
}

#[derive(Default, Serialize)]
#[serde(rename_all = "camelCase")]
struct Comparison {
    runs: usize,
    calls: usize,
    differing_calls: usize,
    /// The number of calls that fail only with the new module.
    new_errors: usize,
    recorded: Load,
    new: Load,
}

/// The load of one module.
#[derive(Default, Serialize)]
#[serde(rename_all = "camelCase")]
struct Load {
    /// The number of requests in each class. A class consists of a sink (such as `kubernetes`), a verb and a resource.
    requests: BTreeMap<String, u64>,
    /// The number of calls that failed.
    errors: usize,
    call_millis: BTreeMap<&'static str, f64>,
    run_millis: BTreeMap<&'static str, f64>,
    #[serde(skip)]
    runs: Vec<Vec<Call>>,
}

/// The CPU time of a call and the classes of its requests. The host sends the requests of one stage concurrently.
struct Call {
    millis: f64,
    stages: Vec<Vec<String>>,
}

/// The total duration in milliseconds and the count of the recorded requests in each class.
type Durations = HashMap<String, (f64, u32)>;

/// Prints the comparison. Returns a failure exit code if a call fails only with the new module.
///
/// # Errors
/// Fails if a recording or a module cannot be read, or the recordings do not belong to exactly one Configurator.
pub fn load_replay(args: &LoadReplayArgs) -> anyhow::Result<ExitCode> {
    let comparison = compare(args)?;
    if let Some(file) = &args.json {
        let text = Serialized::json(&comparison)?;
        configurator_files::write(file, text)
            .with_context(|| format!("cannot write {}", file.display()))?;
    }
    out!("{}", comparison.table());
    let Comparison {
        runs,
        calls,
        differing_calls,
        new_errors,
        ..
    } = comparison;
    outln!(
        "{} with {}: {differing_calls} different, {new_errors} failed only with the new module",
        counted(runs, "run"),
        counted(calls, "call")
    );
    Ok(if new_errors == 0 {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}

fn compare(args: &LoadReplayArgs) -> anyhow::Result<Comparison> {
    let guest = guest::runtime()?;
    let new = replay::load(&guest, &args.module)?;
    let named = args.configurator.as_deref().map(key_of).transpose()?;
    let (mut chosen, mut modules) = (named.clone(), HashMap::new());
    let (mut comparison, mut durations) = (Comparison::default(), Durations::new());
    let paths = replay::find(&args.recordings)?;
    let bar = progress::bar("replaying".into(), paths.len());
    for path in bar.wrap_iter(paths.into_iter()) {
        let recording = Recording::read(&path)?;
        match chosen.get_or_insert_with(|| recording.configurator.clone()) {
            chosen if *chosen == recording.configurator => {}
            _ if named.is_some() => continue,
            chosen => bail!(
                "the folder has runs of {chosen} and of {}: choose one with --configurator",
                recording.configurator
            ),
        }
        let file = module_path(&replay::folder_of(&path, &recording), &recording.module);
        let old = modules.entry(file).or_insert_with_key(|file| {
            bar.suspend(|| replay::load_recorded(&guest, file, &recording.module))
        });
        let old = old.clone().map_err(|error| anyhow!(error))?;
        let limits = CallLimits {
            instance_calls: 1,
            ..recording.limits
        };
        let (mut before, mut after) = (Vec::new(), Vec::new());
        for call in recording.calls.iter().filter(|call| call.module.is_none()) {
            let [old, new] = [&old, &new].map(|module| {
                guest.call_blocking(module, &call.handler, &call.input, &limits, no_log())
            });
            before.push(comparison.recorded.count(&old));
            after.push(comparison.new.count(&new));
            comparison.calls += 1;
            comparison.new_errors +=
                usize::from(has_failed(&new.result) && !has_failed(&old.result));
            comparison.differing_calls += usize::from(
                result_as_json(&recorded_form(old.result))
                    != result_as_json(&recorded_form(new.result)),
            );
            for result in &call.results {
                if let Some((request, finished)) =
                    call.request(&result.request_name).zip(result.finished)
                {
                    let (total, count) = durations.entry(class_of(request)).or_default();
                    (*total, *count) = (
                        *total + finished.since(result.created).as_secs_f64() * 1e3,
                        *count + 1,
                    );
                }
            }
        }
        comparison.runs += 1;
        comparison.recorded.runs.push(before);
        comparison.new.runs.push(after);
    }
    if let Some(named) = named.filter(|_| comparison.runs == 0) {
        bail!("the folder has no runs of {named}; check --configurator");
    }
    comparison.recorded.estimate(&durations);
    comparison.new.estimate(&durations);
    Ok(comparison)
}

impl Load {
    fn count(&mut self, report: &CallReport) -> Call {
        self.errors += usize::from(has_failed(&report.result));
        let mut stages = Vec::new();
        if let Ok(output) = &report.result {
            let requests = output.requests.resource_requests.iter().map(class_of);
            stages.push(output.reads.iter().map(class_of).collect());
            match output.requests.execute_strategy {
                ExecuteStrategy::Serial => stages.extend(requests.map(|class| vec![class])),
                ExecuteStrategy::Parallel | ExecuteStrategy::Graph => {
                    stages.push(requests.collect())
                }
            }
            if let Some(set) = &output.desired {
                *self
                    .requests
                    .entry("entries of sets".to_owned())
                    .or_default() += set.entries.len() as u64;
            }
        }
        for class in stages.iter().flatten() {
            *self.requests.entry(String::clone(class)).or_default() += 1;
        }
        Call {
            millis: report.cost.cpu_time.as_secs_f64() * 1e3,
            stages,
        }
    }

    /// Computes the percentiles. Assumes that a request takes the mean time of its class. If the class has no recorded requests, uses the
    /// mean time of all requests.
    fn estimate(&mut self, durations: &Durations) {
        let all = durations
            .values()
            .fold((0.0, 0), |sum, one| (sum.0 + one.0, sum.1 + one.1));
        let mean = |class: &String| {
            let (total, count) = durations.get(class).unwrap_or(&all);
            total / f64::from(*count).max(1.0)
        };
        let stage = |classes: &Vec<String>| classes.iter().map(mean).fold(0.0, f64::max);
        let call = |call: &Call| call.millis + call.stages.iter().map(stage).sum::<f64>();
        self.call_millis =
            percentiles(self.runs.iter().flatten().map(|call| call.millis).collect());
        self.run_millis = percentiles(
            self.runs
                .iter()
                .map(|calls| calls.iter().map(call).sum())
                .collect(),
        );
    }
}

impl Comparison {
    fn table(&self) -> String {
        let mut rows = vec![["", "recorded", "new", "change"].map(str::to_owned)];
        let mut row = |name: String, digits: usize, value: &dyn Fn(&Load) -> Option<f64>| {
            let [old, new] =
                [&self.recorded, &self.new].map(|load| value(load).unwrap_or_default());
            let change = if old == new {
                String::new()
            } else {
                format!("{:+.digits$}", new - old)
            };
            rows.push([
                name,
                format!("{old:.digits$}"),
                format!("{new:.digits$}"),
                change,
            ]);
        };
        for class in BTreeSet::from_iter(
            self.recorded
                .requests
                .keys()
                .chain(self.new.requests.keys()),
        ) {
            row(class.clone(), 0, &|load| {
                load.requests.get(class).map(|count| *count as f64)
            });
        }
        row("calls that fail".to_owned(), 0, &|load| {
            Some(load.errors as f64)
        });
        for (rank, _) in PERCENTILES {
            row(format!("CPU of a call, {rank}, ms"), 2, &|load| {
                load.call_millis.get(rank).copied()
            });
        }
        for (rank, _) in PERCENTILES {
            row(
                format!("estimated latency of a run, {rank}, ms"),
                2,
                &|load| load.run_millis.get(rank).copied(),
            );
        }
        table(&rows)
    }
}

const fn has_failed(result: &Result<HandlerOutput, CallFault>) -> bool {
    matches!(
        result,
        Err(_)
            | Ok(HandlerOutput {
                outcome: Outcome::Failed(_),
                ..
            })
    )
}

/// Returns the class of a request, which consists of its sink, verb and resource.
fn class_of(request: &Request) -> String {
    let operation = &request.operation;
    let details = match operation {
        Operation::Exec(request) => format!("exec {}", request.program()),
        Operation::Kubernetes(request) if request.inquiry() == Some(Inquiry::Log) => {
            "get pods/log".to_owned()
        }
        Operation::Kubernetes(request)
            if request.plural.is_empty() && request.inquiry().is_some() =>
        {
            operation.to_string()
        }
        Operation::Kubernetes(request) => format!("{} {}", request.verb.name(), request.plural),
        Operation::Config(request) => (request.operations.first())
            .map_or("", |first| first.verb().name())
            .to_owned(),
        Operation::Secret(request) => request.verb.name().to_owned(),
        Operation::Http(_) => operation.to_string(),
        Operation::Extension(request) => format!("{} {}", request.extension, request.verb),
    };
    format!("{} {details}", operation.sink())
}

/// Returns the percentiles, using the nearest-rank method.
fn percentiles(mut values: Vec<f64>) -> BTreeMap<&'static str, f64> {
    values.sort_by(f64::total_cmp);
    let rank = |percent: usize| values.get((values.len() * percent).div_ceil(100).checked_sub(1)?);
    PERCENTILES
        .into_iter()
        .filter_map(|(name, percent)| Some((name, *rank(percent)?)))
        .collect()
}
