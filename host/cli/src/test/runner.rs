//! Runs tests in a sandbox or on a cluster, and shows their progress.

use std::collections::HashMap;
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::bail;
use futures::{StreamExt as _, stream};
use indicatif::{MultiProgress, ProgressBar, ProgressStyle};
use kube::Client;
use tokio_util::sync::CancellationToken;

use super::case::{Case, Control};
use super::options::{Environment, Options};
use super::report::{Outcome, Verdict};
use super::sandbox::{Attempt, Recordings, Sandbox, TestRunResult};
use super::suite::Suite;
use crate::signals::StopSignals;
use crate::user_cache;
use crate::{manifests, simulate};

/// The time between two frames of a spinner.
const FRAME: Duration = Duration::from_millis(100);

pub struct Runner {
    target: Target,
    /// The seed of the first round.
    pub seed: u64,
    /// The number of tests that run concurrently.
    pub parallel: usize,
    pub cancel: CancellationToken,
    timeout: Duration,
    allows_faults: bool,
    is_virtual: bool,
    /// The progress display. It draws only on a terminal.
    progress: MultiProgress,
}

enum Target {
    Sandbox(Box<Sandbox>),
    Cluster { client: Client, keep: bool },
}

impl Runner {
    /// Compiles the modules, or applies the setup to the cluster.
    pub async fn start(
        options: &Options,
        suite: &Suite,
        allows_faults: bool,
    ) -> anyhow::Result<Self> {
        let (target, parallel) = match options.on {
            Environment::Virtual | Environment::Embedded => {
                let sandbox = Sandbox::new(options, suite, allows_faults).await?;
                let cores = std::thread::available_parallelism().ok();
                // Run one more test than there are cores. Otherwise a core is idle between the end of one test and the start of the next.
                let parallel = cores.map(|cores| cores.saturating_add(1));
                (Target::Sandbox(Box::new(sandbox)), parallel)
            }
            Environment::Cluster => {
                let client = options.connection.client().await?;
                let namespaces = suite
                    .cases
                    .iter()
                    .filter_map(|case| case.own_namespace.as_ref());
                manifests::apply(&client, namespaces.chain(&suite.setup).cloned().collect())
                    .await?;
                (
                    Target::Cluster {
                        client,
                        keep: options.keep,
                    },
                    None,
                )
            }
        };
        let cancel = CancellationToken::new();
        cancel_on_signal(cancel.clone())?;
        Ok(Self {
            target,
            seed: options.seed.map_or_else(simulate::seed, Ok)?,
            parallel: options.parallel.or(parallel).map_or(1, NonZeroUsize::get),
            cancel,
            timeout: Duration::from_secs(options.timeout.into()),
            allows_faults,
            is_virtual: options.on == Environment::Virtual,
            progress: MultiProgress::new(),
        })
    }

    /// Runs a test once.
    pub async fn run(&self, case: &Case, attempt: Attempt) -> Outcome {
        let (started_at, seed) = (Instant::now(), attempt.seed);
        let control = Control {
            timeout: self.timeout,
            cancel: self.cancel.clone(),
            progress: self.spinner(case.manifest.name()),
        };
        let result = self.execute(case, attempt, &control).await;
        control.progress.finish_and_clear();
        self.progress.remove(&control.progress);
        Outcome::new(
            case,
            result,
            started_at.elapsed(),
            self.is_virtual.then_some(seed),
        )
    }

    async fn execute(
        &self,
        case: &Case,
        attempt: Attempt,
        control: &Control,
    ) -> anyhow::Result<TestRunResult> {
        if case.injects_faults() && !self.allows_faults {
            bail!("the test injects faults; run it with --allow-faults");
        }
        match &self.target {
            Target::Sandbox(sandbox) => sandbox.run(case, attempt, control).await,
            Target::Cluster { client, keep } => Ok(TestRunResult::new(
                case.run_on_cluster(client, *keep, control).await,
            )),
        }
    }

    /// Runs the tests as many times as the options specify, and prints a line for each run.
    pub async fn run_all(&self, cases: &[Case], options: &Options) -> Vec<Outcome> {
        let stop_starting = self.cancel.child_token();
        let repeat = match options.repeat {
            None if options.until_failure => u64::MAX,
            repeat => repeat.map_or(1, |repeat| repeat.get() as u64),
        };
        let mut names = HashMap::new();
        let runs = (0..repeat).flat_map(|round| cases.iter().map(move |case| (round, case)));
        let runs = runs.map(|(round, case)| (round, case, folder_name(case, &mut names)));
        let outcomes = stream::iter(runs.take_while(|_| !stop_starting.is_cancelled())).map(
            async |(round, case, name)| {
                let attempt = Attempt {
                    recordings: recordings(&name, options.record.clone()),
                    ..Attempt::with_seed(self.seed.wrapping_add(round))
                };
                let outcome = self.run(case, attempt).await;
                if outcome.verdict > Verdict::Skipped
                    && (options.fail_fast || options.until_failure)
                {
                    stop_starting.cancel();
                }
                self.print(&outcome.to_string());
                outcome
            },
        );
        outcomes.buffer_unordered(self.parallel).collect().await
    }

    /// Prints lines above the spinners.
    pub fn print(&self, lines: &str) {
        self.progress.suspend(|| out!("{lines}\n"));
    }

    fn spinner(&self, name: &str) -> ProgressBar {
        if self.progress.is_hidden() {
            return ProgressBar::hidden();
        }
        let style = ProgressStyle::with_template("{spinner} {prefix} {elapsed} {wide_msg}");
        let bar = ProgressBar::new_spinner()
            .with_style(style.unwrap_or_else(|_| ProgressStyle::default_spinner()));
        let bar = self.progress.add(bar.with_prefix(name.to_owned()));
        bar.enable_steady_tick(FRAME);
        bar
    }
}

/// Returns a name for the recording of a run. Adds a number for repetitions and for tests of the same name. `used` counts the runs of each
/// name.
fn folder_name(case: &Case, used: &mut HashMap<String, u64>) -> String {
    let names = [case.namespace(), case.manifest.name()]
        .into_iter()
        .filter(|name| !name.is_empty());
    let name = Vec::from_iter(names)
        .join("_")
        .replace(|c: char| !c.is_ascii_alphanumeric() && c != '-', "_");
    let runs = used.entry(name.clone()).or_default();
    *runs += 1;
    match *runs == 1 && !name.is_empty() {
        true => name,
        false => format!("{name}_{runs}"),
    }
}

/// Returns where to record a run: in the given folder, or else in the cache if the run fails.
fn recordings(name: &str, given: Option<PathBuf>) -> Recordings {
    match given {
        Some(folder) => Recordings::Always(folder.join(name)),
        None => user_cache::writable("recordings").map_or(Recordings::Never, |folder| {
            Recordings::OnFailure(folder.join(name))
        }),
    }
}

/// Cancels the running tests on the first signal, so that they can clean up. A second signal exits the program.
fn cancel_on_signal(cancel: CancellationToken) -> anyhow::Result<()> {
    let mut signals = StopSignals::listen()?;
    tokio::spawn(async move {
        signals.next().await;
        errln!("canceling the tests; a second signal stops at once");
        cancel.cancel();
        signals.next().await;
        std::process::exit(Verdict::Inconclusive.exit_code().into());
    });
    Ok(())
}
