//! `configurator test`.

mod case;
mod report;
mod sandbox;

use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use clap::{Args, ValueEnum};
use futures::{StreamExt as _, stream};
use kube::Client;
use serde_json::Value;
use tokio_util::sync::CancellationToken;

use self::case::{Case, Limits};
use self::report::{Outcome, Verdict};
use self::sandbox::Sandbox;
use super::manifests::{self, Manifest};
use super::signals::StopSignals;
use super::terminal::BAD;
use super::{explained, servers};
use crate::network::InnerHost;
use crate::testplane::TestKind;

/// The exit code for wrong arguments and unreadable files.
const USAGE: u8 = 2;

/// Run tests.
#[derive(Args)]
#[command(
    after_help = "Exit codes: 0 passed, 1 failed, 2 wrong usage, 3 a test could not be carried out, 4 inconclusive."
)]
pub struct TestArgs {
    /// Files or folders with tests. All other objects in them are applied before the tests.
    #[arg(required = true, value_name = "PATH")]
    paths: Vec<PathBuf>,
    /// Where the tests run.
    #[arg(long, value_name = "PLACE", default_value = "virtual")]
    on: Place,
    /// Only tests whose name contains this text.
    #[arg(long, value_name = "TEXT")]
    filter: Option<String>,
    /// Only tests with this label. Repeatable.
    #[arg(long, short = 'l', value_name = "KEY=VALUE", value_parser = label)]
    selector: Vec<(String, String)>,
    /// Number of tests that run at one time. Default: one per core, and one on a cluster.
    #[arg(long, value_name = "N")]
    parallel: Option<NonZeroUsize>,
    /// Run each test this often. Default: once, and without a limit with --until-failure.
    #[arg(long, value_name = "N")]
    repeat: Option<NonZeroUsize>,
    /// Repeat the tests, and start no more after one has not passed.
    #[arg(long)]
    until_failure: bool,
    /// Start no more tests after one has not passed.
    #[arg(long)]
    fail_fast: bool,
    /// Cancel a test after this many seconds, which are virtual in virtual time.
    #[arg(long, value_name = "SECONDS", default_value_t = 3600)]
    timeout: u32,
    /// Write a JUnit report to this file.
    #[arg(long, value_name = "FILE")]
    junit: Option<PathBuf>,
    /// Write a JSON report, with the status of each test, to this file.
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
    /// Folders with modules, in addition to those of the files. Repeatable; the variable separates them with colons.
    #[arg(
        long,
        value_name = "DIR",
        env = "CONFIGURATOR_MODULES",
        value_delimiter = ':'
    )]
    modules: Vec<PathBuf>,
    /// Do not simulate workloads on the embedded API. Deployments then get no Pods.
    #[arg(long)]
    no_workloads: bool,
    /// Seed for uids and the order of simultaneous requests in virtual time. Default: random, and printed with each failure.
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// With --on embedded: a host without a public address that tests may reach, such as 127.0.0.1:9090. Repeatable.
    #[arg(long, value_name = "HOST")]
    inner_host: Vec<InnerHost>,
    /// With --on cluster: its kubeconfig. Default: the cluster of the Pod this runs in.
    #[arg(long, value_name = "FILE", env = "KUBECONFIG")]
    kubeconfig: Option<PathBuf>,
    /// With --on cluster: do not delete the tests and the objects that they own.
    #[arg(long)]
    keep: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Place {
    /// Each test on its own embedded API, in virtual time.
    Virtual,
    /// Each test on its own embedded API, in real time.
    Embedded,
    /// On a cluster whose host runs the controllers of the tests.
    Cluster,
}

fn label(text: &str) -> Result<(String, String), &'static str> {
    let (key, value) = text.split_once('=').ok_or("write a label as KEY=VALUE")?;
    Ok((key.to_owned(), value.to_owned()))
}

/// Runs the tests, and prints a line for each.
pub fn test(args: &TestArgs) -> ExitCode {
    let outcome = match read(args) {
        Ok((cases, setup)) => run(args, &cases, setup).map_err(|e| (e, Verdict::Error.exit_code())),
        Err(error) => Err((error, USAGE)),
    };
    ExitCode::from(outcome.unwrap_or_else(|(error, code)| {
        anstream::eprintln!("{BAD}error:{BAD:#} {}", explained(&error));
        code
    }))
}

/// Returns the chosen tests, and all other objects.
fn read(args: &TestArgs) -> anyhow::Result<(Vec<Case>, Vec<Manifest>)> {
    let (mut cases, mut setup) = (Vec::new(), Vec::new());
    for manifest in manifests::read(&args.paths)? {
        match TestKind::of(&manifest.object) {
            Some(kind) => cases.push(Case { kind, manifest }),
            None => setup.push(manifest),
        }
    }
    ensure!(
        !cases.is_empty(),
        "these files have no IntegrationTest and no LoadTest"
    );
    cases.retain(|Case { manifest, .. }| {
        let labels = manifest
            .object
            .pointer("/metadata/labels")
            .unwrap_or(&Value::Null);
        (args.filter.iter()).all(|text| manifest.name().contains(text))
            && (args.selector.iter()).all(|(key, value)| labels[key] == **value)
    });
    ensure!(!cases.is_empty(), "no test matches --filter and --selector");
    Ok((cases, setup))
}

/// Runs tests in one place.
enum Runner {
    Sandbox(Sandbox),
    Cluster(Client),
}

/// Runs the tests, and returns the exit code.
fn run(args: &TestArgs, cases: &[Case], setup: Vec<Manifest>) -> anyhow::Result<u8> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let outcomes = runtime.block_on(async {
        let runner = match args.on {
            Place::Virtual | Place::Embedded => Runner::Sandbox(Sandbox::new(args, cases, setup)?),
            Place::Cluster => {
                let client = servers::cluster_client(args.kubeconfig.as_deref()).await?;
                manifests::apply(&client, setup).await?;
                Runner::Cluster(client)
            }
        };
        run_all(args, cases, &runner).await
    })?;
    if let Some(file) = &args.junit {
        report::write_junit(file, &outcomes)?;
    }
    if let Some(file) = &args.json {
        let text = serde_json::to_string_pretty(&outcomes)?;
        std::fs::write(file, text).with_context(|| format!("cannot write {}", file.display()))?;
    }
    report::print_summary(&outcomes);
    let worst = outcomes.iter().map(|outcome| outcome.verdict).max();
    Ok(worst.unwrap_or(Verdict::Inconclusive).exit_code())
}

async fn run_all(args: &TestArgs, cases: &[Case], runner: &Runner) -> anyhow::Result<Vec<Outcome>> {
    let limits = Limits {
        timeout: Duration::from_secs(args.timeout.into()),
        cancel: CancellationToken::new(),
    };
    cancel_at_signal(limits.cancel.clone())?;
    let no_more = limits.cancel.child_token();
    let parallel = args.parallel.or_else(|| match runner {
        Runner::Sandbox(_) => std::thread::available_parallelism().ok(),
        Runner::Cluster(_) => None,
    });
    let repeat = match args.repeat {
        None if args.until_failure => usize::MAX,
        repeat => repeat.map_or(1, NonZeroUsize::get),
    };
    let seed = args.seed.map_or_else(super::simulate::seed, Ok)?;
    let turns = (0..repeat as u64).flat_map(|round| cases.iter().map(move |case| (round, case)));
    let outcomes =
        stream::iter(turns.take_while(|_| !no_more.is_cancelled())).map(async |(round, case)| {
            let (since, seed) = (Instant::now(), seed.wrapping_add(round));
            let status = match runner {
                Runner::Sandbox(sandbox) => sandbox.run(case, seed, &limits).await,
                Runner::Cluster(client) => case.run_on_cluster(client, args.keep, &limits).await,
            };
            let seed = (args.on == Place::Virtual).then_some(seed);
            let outcome = Outcome::new(case, status, since.elapsed(), seed);
            if outcome.verdict > Verdict::Skipped && (args.fail_fast || args.until_failure) {
                no_more.cancel();
            }
            outcome.print();
            outcome
        });
    let outcomes = outcomes.buffer_unordered(parallel.map_or(1, NonZeroUsize::get));
    Ok(outcomes.collect().await)
}

/// Cancels the running tests at the first signal, so that they clean up. A second signal ends the program.
fn cancel_at_signal(cancel: CancellationToken) -> anyhow::Result<()> {
    let mut signals = StopSignals::listen()?;
    tokio::spawn(async move {
        signals.next().await;
        anstream::eprintln!("cancelling the tests; a second signal stops at once");
        cancel.cancel();
        signals.next().await;
        std::process::exit(Verdict::Inconclusive.exit_code().into());
    });
    Ok(())
}
