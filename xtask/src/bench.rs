//! `cargo xtask bench`: runs benchmarks.

mod charts;

use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context as _, Result};
use clap::Subcommand;

use crate::go::{Optimize, Program};
use crate::shared::language::Language;
use crate::{cache, cargo, chainsaw, controlplane, guests, kopf, kubectl, languages};

const GRAPH_PARTS: [&str; 5] = ["plan", "embedded", "real", "operator", "memory"];
const AUTHORING_PARTS: [&str; 4] = ["typescript", "python", "go", "source"];
const PEER_PARTS: [&str; 7] = [
    "set",
    "template",
    "five-reads",
    "twenty",
    "reloader",
    "webhook",
    "allocations",
];
const PEERS: [&str; 8] = [
    "configurator",
    "rust",
    "go",
    "typescript",
    "python",
    "controller-runtime",
    "kube-rs",
    "kopf",
];

/// Runs a benchmark. Each one prints a table, followed by a line `name: value` for each figure.
#[derive(clap::Args)]
pub struct Bench {
    #[command(subcommand)]
    benchmark: Benchmark,
    /// The cargo profile of the benchmark and the program.
    #[arg(long, global = true, default_value = "dist")]
    profile: String,
}

#[derive(Subcommand)]
enum Benchmark {
    /// Measure a run through both phases of pod-config, on durable embedded stores.
    Chain {
        /// Parts to measure: call, chain, host. Default: all.
        parts: Vec<String>,
        /// Use real servers instead, and compare with a bare loop that sends the same requests.
        #[arg(long, conflicts_with = "parts")]
        real: bool,
        /// Save the figures in the source tree as the baseline. Without this flag, the benchmark reports figures more than 10 % worse than
        /// the baseline.
        #[arg(long, conflicts_with = "real")]
        keep: bool,
    },
    /// Measure flows of ten empty steps on durable embedded stores, compared with a Temporal server.
    Flow {
        /// Skip the comparison with Temporal.
        #[arg(long)]
        alone: bool,
    },
    /// Measure 100,000 waiting flows on durable embedded stores, and a restart of the host.
    Waits,
    /// Rehearse a change of 1,000 objects on a real control plane, and compare that with making it.
    Rehearsal,
    /// Measure a call in each language, in fresh and reused instances. Also measure loading each module from the cache, loading a module
    /// with Firefox's runtime, and swapping a module under load.
    Modules {
        /// Additional components for which to measure the load time from the cache.
        files: Vec<PathBuf>,
    },
    /// Measure the time from an edit to the scenario's result in `dev`, and a load and a call as source and as a built module.
    Authoring {
        /// Parts to measure: an edit in each language, and the cost of source.
        #[arg(value_parser = AUTHORING_PARTS, default_values = AUTHORING_PARTS)]
        parts: Vec<String>,
        /// Measure this build of the program, with the interpreters that it finds. `--profile` then does not affect the figures.
        #[arg(long, value_name = "FILE")]
        program: Option<PathBuf>,
    },
    /// Measure how long healthy objects wait, with and without each kind of object that fails or runs slowly.
    Fairness {
        /// Kinds to measure, as the table names them. Default: all.
        kinds: Vec<String>,
    },
    /// Measure the planning of large sets, and sets on the embedded API and on a real control plane.
    Graph {
        /// Parts to measure.
        #[arg(value_parser = GRAPH_PARTS, default_values = GRAPH_PARTS)]
        parts: Vec<String>,
    },
    /// Measure 200 database Clusters on one host: the CPU time of one change, and the order of 50 deletions.
    Cluster,
    /// Measure warm pages of the console, with 10,000 objects and a set of 1,000 members on a real API server.
    Console,
    /// Measure 100,000 objects on a real control plane: the time until ready, compared with a bare watcher, and the memory per idle object.
    Objects,
    /// Measure 5,000 simulated Pods on 500 Nodes, compared with the real kube-controller-manager and KWOK (Kubernetes WithOut Kubelet).
    Workloads,
    /// Measure 1,000 IntegrationTests in virtual time, compared with the same suite in Chainsaw on a real control plane.
    Tests,
    /// Measure typical controllers on a real API server, compared with controller-runtime, kube-rs and kopf.
    Peers(Peers),
    /// Count the lines and the API requests of the five example operators, compared with kopf.
    Operators,
    /// Measure renders of charts compared with Helm, and 200 releases compared with Operator SDK's Helm operator.
    Charts(charts::Charts),
}

#[derive(clap::Args)]
struct Peers {
    /// Parts to measure: five workloads, a webhook, and the allocations of a run.
    #[arg(value_parser = PEER_PARTS, default_values = PEER_PARTS)]
    parts: Vec<String>,
    /// Frameworks to measure, separated by commas. `configurator` is the host with two phases in Rust. A language is the host with a
    /// straight-line handler.
    #[arg(long, value_delimiter = ',', value_parser = PEERS, default_values = PEERS)]
    peers: Vec<String>,
    /// Numbers of objects, separated by commas. The largest is also the number of reviews for the webhook.
    #[arg(long, value_delimiter = ',', default_values = ["1000", "10000"])]
    sizes: Vec<NonZeroUsize>,
    /// The number of rounds, whose medians are the result.
    #[arg(long, default_value = "3")]
    rounds: NonZeroUsize,
    /// The time after which a framework's round counts as timed out.
    #[arg(long, value_name = "SECONDS", default_value = "600")]
    timeout: NonZeroUsize,
    /// Skip the restart and the latency in each round.
    #[arg(long)]
    converge_only: bool,
    /// Run the handlers of the workloads with `instancePolicy: Reuse`.
    #[arg(long)]
    reuse: bool,
    /// In `set`, run one host without shards. By default, two hosts share 16 shards, as the chart installs them.
    #[arg(long)]
    no_shards: bool,
    /// In `set`, keep the default rate limit of kube-controller-manager, which slows its garbage collector down.
    #[arg(long)]
    rate_limit: bool,
    /// Measure this build of the program. `--profile` then applies only to the benchmark, which contains the peer kube-rs and the host of
    /// `allocations`.
    #[arg(long, value_name = "FILE")]
    program: Option<PathBuf>,
    /// Save the allocations as the baseline. Without this flag, the benchmark fails if they exceed the baseline by more than 10 %.
    #[arg(long)]
    keep: bool,
}

impl Peers {
    /// Builds or installs the selected frameworks, and returns the arguments of the benchmark.
    fn prepare(self, profile: &str) -> Result<Vec<String>> {
        // The measurement runs in another folder.
        let program = self
            .program
            .as_ref()
            .map(|file| {
                file.canonicalize()
                    .with_context(|| format!("cannot find the program {}", file.display()))
            })
            .transpose()?;
        guests::build_optimized(&["peers", "webhooks"])?;
        if self.parts != ["allocations"] {
            if program.is_none() {
                build_program(profile)?;
            }
            if self
                .parts
                .iter()
                .any(|part| matches!(&**part, "set" | "template" | "five-reads"))
            {
                self.build_handlers()?;
            }
            if self.peers.iter().any(|peer| peer == "controller-runtime") {
                Program::main("controlplane/peer").build(Optimize::Everything)?;
            }
            if self.peers.iter().any(|peer| peer == "kopf") {
                kopf::install()?;
            }
        }
        let sizes = Vec::from_iter(self.sizes.iter().map(ToString::to_string));
        let mut arguments = vec![
            "peers".to_owned(),
            format!("parts={}", self.parts.join(",")),
            format!("peers={}", self.peers.join(",")),
            format!("sizes={}", sizes.join(",")),
            format!("rounds={}", self.rounds),
            format!("timeout={}", self.timeout),
        ];
        arguments.extend(self.keep.then(|| "keep".to_owned()));
        arguments.extend(self.converge_only.then(|| "converge-only".to_owned()));
        arguments.extend(self.no_shards.then(|| "no-shards".to_owned()));
        arguments.extend(self.rate_limit.then(|| "rate-limit".to_owned()));
        arguments.extend(self.reuse.then(|| "reuse".to_owned()));
        arguments.extend(program.map(|file| format!("program={}", file.display())));
        Ok(arguments)
    }

    /// Builds the selected handlers in languages other than Rust.
    fn build_handlers(&self) -> Result<()> {
        let handlers = Vec::from_iter(self.peers.iter().filter_map(|peer| {
            let folder = cargo::workspace().join(format!("tests/modules/peers/template-{peer}"));
            Language::of(&folder)
                .ok()
                .map(|language| (folder, language))
        }));
        if !handlers.is_empty() {
            cargo::build_program()?;
            guests::build_folders(handlers, &languages::tools()?)?;
        }
        Ok(())
    }
}

impl Bench {
    /// Builds the benchmark with optimizations, and runs it.
    pub fn run(self) -> Result<()> {
        let profile = format!("--profile={}", self.profile);
        let has_program =
            matches!(&self.benchmark, Benchmark::Peers(peers) if peers.program.is_some());
        let mut variables = Vec::new();
        let parts = match self.benchmark {
            Benchmark::Chain {
                mut parts,
                real: false,
                keep,
            } => {
                if keep {
                    parts.push("keep".to_owned());
                }
                parts
            }
            Benchmark::Chain { real: true, .. } => {
                variables = controlplane::build(Optimize::Everything)?.variables();
                vec!["real".to_owned()]
            }
            Benchmark::Flow { alone: true } => vec!["flow".to_owned()],
            Benchmark::Flow { alone: false } => {
                let temporal = Program::main("temporal").build(Optimize::Everything)?;
                vec![
                    "flow".to_owned(),
                    format!("temporal={}", temporal.display()),
                ]
            }
            Benchmark::Waits => vec!["waits".to_owned()],
            Benchmark::Rehearsal => {
                variables = controlplane::packaged()?.variables();
                vec!["rehearsal".to_owned()]
            }
            Benchmark::Modules { mut files } => {
                guests::build_optimized(&["workload-config"])?;
                cargo::build_program()?;
                guests::build_non_rust(&languages::tools()?)?;
                files.push(languages::starlingmonkey()?);
                let mut parts = vec!["modules".to_owned()];
                for file in files {
                    // The measurement runs in another folder.
                    let file = file
                        .canonicalize()
                        .with_context(|| file.display().to_string())?;
                    parts.push(format!("module={}", file.display()));
                }
                parts
            }
            Benchmark::Authoring { parts, program } => {
                return measure_authoring(&self.profile, parts, program);
            }
            Benchmark::Fairness { kinds } => {
                let kinds = kinds.into_iter().map(|kind| format!("kind={kind}"));
                std::iter::once("fairness".to_owned())
                    .chain(kinds)
                    .collect()
            }
            Benchmark::Graph { parts } => {
                if parts
                    .iter()
                    .any(|part| part != "plan" && part != "embedded")
                {
                    variables = controlplane::build(Optimize::Everything)?.variables();
                }
                if parts.iter().any(|part| part == "operator") {
                    controlplane::CLIENTS.build(Optimize::Everything)?;
                }
                parts.iter().map(|part| format!("graph-{part}")).collect()
            }
            Benchmark::Cluster => {
                guests::build_optimized(&["cluster"])?;
                vec!["cluster".to_owned()]
            }
            Benchmark::Workloads => {
                variables = controlplane::build(Optimize::Everything)?.variables();
                guests::build_optimized(&["workloads"])?;
                vec!["workloads".to_owned(), "applications".to_owned()]
            }
            Benchmark::Tests => {
                variables = controlplane::build(Optimize::Everything)?.variables();
                guests::build_optimized(&["integration-test"])?;
                build_program(&profile)?;
                vec![format!("chainsaw={}", chainsaw::program()?.display())]
            }
            Benchmark::Peers(peers) => {
                variables = controlplane::packaged()?.variables();
                peers.prepare(&profile)?
            }
            Benchmark::Operators => return compare_operators(),
            Benchmark::Charts(charts) => return charts.run(&self.profile),
            Benchmark::Console => {
                variables = controlplane::packaged()?.variables();
                variables.push(("PATH".into(), kubectl::install()?));
                build_program(&profile)?;
                vec!["console".to_owned()]
            }
            Benchmark::Objects => {
                variables = controlplane::build(Optimize::Everything)?.variables();
                vec!["objects".to_owned()]
            }
        };
        guests::build_optimized(&["pod-config", "nothing", "scripted"])?;
        languages::run(
            command(&self.profile, has_program)?
                .args(parts)
                .envs(variables),
        )
    }
}

/// Returns the command that builds and starts the benchmark.
fn command(profile: &str, has_program: bool) -> Result<Command> {
    let packages = match profile {
        // The features of the whole workspace let the benchmark reuse the build of the tests.
        "dev" if has_program => "--workspace",
        _ => "--package=configurator-tests",
    };
    let mut command = cargo::in_workspace()?;
    command.args([
        "bench",
        "--profile",
        profile,
        packages,
        "--bench=chain",
        "--",
    ]);
    Ok(command)
}

/// Runs the benchmark of edits and source, which needs no Rust module.
fn measure_authoring(profile: &str, parts: Vec<String>, program: Option<PathBuf>) -> Result<()> {
    languages::tools()?;
    let mut command = command(profile, program.is_some())?;
    command.arg("authoring").args(parts);
    if let Some(file) = program {
        // The measurement runs in another folder.
        command.arg(format!("program={}", std::path::absolute(file)?.display()));
    } else {
        build_program(&format!("--profile={profile}"))?;
        cargo::build_program()?;
        guests::build_interpreters()?;
    }
    languages::run(&mut command)
}

/// Runs the comparison with kopf. It measures no time, so it uses the program and the modules of the tests.
fn compare_operators() -> Result<()> {
    cargo::build_program()?;
    let tools = languages::tools()?;
    guests::build(&["accounts"])?;
    guests::build_non_rust(&tools)?;
    guests::build_slow_operators(&tools)?;
    let mut python = Command::new("python3");
    python
        .arg(cargo::workspace().join("tests/benches/operators/compare.py"))
        .args([
            cache::target()?.join("debug/configurator"),
            cache::dir()?.join("guests"),
        ])
        .envs(controlplane::packaged()?.variables())
        .env("PATH", kubectl::install()?)
        .env("PYTHONPATH", kopf::install()?)
        .env("PYTHONDONTWRITEBYTECODE", "1");
    languages::run(&mut python)
}

/// Builds the program. Including the benchmark's package gives both the same features, so they share one build.
fn build_program(profile: &str) -> Result<()> {
    cargo::run(&[
        "build",
        profile,
        "--bin=configurator",
        "--bench=chain",
        "--package=configurator-cli",
        "--package=configurator-tests",
    ])
}
