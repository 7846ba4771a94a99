//! Searches for faults that break a test.
//!
//! Each attempt is the original test with fault steps prepended. The file that the search writes is therefore exactly the test that failed.

use std::collections::BTreeMap;
use std::fmt;

use anyhow::Context as _;
use configurator_cluster::objects::items;
use configurator_core::request::SinkName;
use configurator_host::internal::testplane::{INTEGRATION_TEST, RequestClass};
use configurator_simulator::explore::{FaultSearch, Strategy};
use futures::{StreamExt as _, future, stream};
use serde_json::{Value, json};

use super::TestArgs;
use super::case::Case;
use super::report::{Outcome, Verdict};
use super::runner::Runner;
use super::sandbox::{Attempt, Requests};
use super::suite::Suite;
use crate::serialized::Serialized;
use crate::style::{BAD, GOOD, WAITING};

/// The number of replays that must fail before the search reports a combination of faults.
const REPLAYS: usize = 3;
/// The maximum number of faults in one attempt.
const MAX_FAULTS: usize = 6;
/// The maximum number of requests of one class that the search tries individually. Requests of a class have the same Configurator,
/// server, verb and resource.
const MAX_OCCURRENCES: u64 = 20;

/// A fault to inject: one effect on one request.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Fault {
    configurator: String,
    target: SinkName,
    verb: String,
    resource: String,
    effect: &'static str,
    /// The number of matching requests before the affected one.
    after: u64,
}

impl Fault {
    fn to_step(&self, number: usize) -> Value {
        let resource = (!self.resource.is_empty()).then_some(("resource", &self.resource));
        let filter = BTreeMap::from_iter([("verb", &self.verb)].into_iter().chain(resource));
        let fault = json!({
            "configurators": [self.configurator], "target": self.target, "match": filter, "do": self.effect, "after": self.after,
        });
        json!({"name": format!("explored-fault-{number}"), "fault": fault})
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            configurator,
            target,
            verb,
            resource,
            effect,
            after,
        } = self;
        let request = format!("{target} {verb} {resource}");
        write!(
            f,
            "{effect} at request {} of {configurator}: {}",
            after + 1,
            request.trim_end()
        )
    }
}

/// Explores each IntegrationTest, and returns the exit code.
pub async fn run(runner: &Runner, suite: &Suite, args: &TestArgs) -> anyhow::Result<u8> {
    let mut worst = None;
    for case in suite
        .cases
        .iter()
        .filter(|case| case.kind.kind == INTEGRATION_TEST.kind)
    {
        worst = worst.max(Some(Search { runner, case }.explore(args).await?));
    }
    Ok(worst
        .context("--explore needs an IntegrationTest")?
        .exit_code())
}

struct Search<'a> {
    runner: &'a Runner,
    case: &'a Case,
}

impl Search<'_> {
    async fn explore(&self, args: &TestArgs) -> anyhow::Result<Verdict> {
        let (runner, name, seed) = (self.runner, self.case.manifest.name(), self.runner.seed);
        let baseline = self.run(&[]).await;
        if baseline.verdict != Verdict::Passed {
            runner.print(&baseline.to_string());
            return Ok(baseline.verdict);
        }
        let strategy = Strategy::Sample {
            singles: args.tries.div_ceil(2),
            max_faults: MAX_FAULTS,
        };
        let attempts = FaultSearch::new(candidates(&baseline.requests), strategy, seed);
        let attempts = Vec::from_iter(attempts.take(args.tries));
        let runs =
            stream::iter(&attempts).take_while(|_| future::ready(!runner.cancel.is_cancelled()));
        let mut runs = runs
            .map(async |faults| (faults, self.run(faults).await))
            .buffered(runner.parallel);
        let (mut survived, mut without_verdict) = (0, 0);
        while let Some((faults, outcome)) = runs.next().await {
            if outcome.verdict == Verdict::Failed
                && let Some((faults, outcome)) =
                    self.confirm(self.minimize(faults.clone()).await).await
            {
                self.report(&faults, &outcome, args)?;
                return Ok(Verdict::Failed);
            }
            survived += usize::from(outcome.verdict == Verdict::Passed);
            without_verdict += usize::from(outcome.verdict != Verdict::Passed);
        }
        if survived == 0 || runner.cancel.is_cancelled() {
            let reason = "no verdict: the search was canceled, or no fault affected a request from a Configurator in these files";
            runner.print(&format!("{WAITING}?{WAITING:#} {name}\n  {reason}"));
            return Ok(Verdict::Inconclusive);
        }
        runner.print(&format!(
            "{GOOD}✓{GOOD:#} {name} survives {survived} fault combinations; {without_verdict} more gave no verdict (seed {seed})"
        ));
        Ok(Verdict::Passed)
    }

    /// Returns the test with the steps for these faults prepended.
    fn with_faults(&self, faults: &[Fault]) -> Case {
        let mut case = self.case.clone();
        let original = items(&self.case.manifest.object, "/spec/steps")
            .iter()
            .cloned();
        let steps = faults
            .iter()
            .zip(1..)
            .map(|(fault, number)| fault.to_step(number));
        if let Some(Value::Object(spec)) = case.manifest.object.get_mut("spec") {
            spec.insert("steps".to_owned(), steps.chain(original).collect());
        }
        case
    }

    async fn run(&self, faults: &[Fault]) -> Outcome {
        self.runner
            .run(
                &self.with_faults(faults),
                Attempt::with_seed(self.runner.seed),
            )
            .await
    }

    /// Removes faults until each remaining fault is needed to make the test fail.
    async fn minimize(&self, mut faults: Vec<Fault>) -> Vec<Fault> {
        let mut index = 0;
        while index < faults.len() {
            let mut fewer = faults.clone();
            fewer.remove(index);
            match self.run(&fewer).await.verdict {
                Verdict::Failed => (faults, index) = (fewer, 0),
                _ => index += 1,
            }
        }
        faults
    }

    /// Returns the faults and the last outcome if every replay fails.
    async fn confirm(&self, faults: Vec<Fault>) -> Option<(Vec<Fault>, Outcome)> {
        let mut outcomes = future::join_all([(); REPLAYS].map(|()| self.run(&faults))).await;
        let is_confirmed = outcomes
            .iter()
            .all(|outcome| outcome.verdict == Verdict::Failed);
        Some((faults, outcomes.pop().filter(|_| is_confirmed)?))
    }

    fn report(&self, faults: &[Fault], outcome: &Outcome, args: &TestArgs) -> anyhow::Result<()> {
        let (name, seed) = (self.case.manifest.name(), self.runner.seed);
        let mut test = self.with_faults(faults).manifest.object;
        if let Some(Value::Object(metadata)) = test.get_mut("metadata") {
            let labels = metadata
                .entry("labels")
                .or_insert(json!({}))
                .as_object_mut();
            labels.map(|labels| labels.insert("explored".to_owned(), json!("true")));
        }
        let file = args.output.join(format!("{name}.faults.yaml"));
        let paths = Vec::from_iter(
            args.paths
                .iter()
                .chain([&file])
                .map(|path| path.display().to_string()),
        );
        let command = format!(
            "configurator test {} --selector explored=true --allow-faults --seed {seed}{}",
            paths.join(" "),
            args.options.sandbox_arguments()
        );
        std::fs::create_dir_all(&args.output)
            .and_then(|()| {
                configurator_files::write(
                    &file,
                    Serialized::yaml(&test).map_err(std::io::Error::other)?,
                )
            })
            .with_context(|| format!("cannot write {}", file.display()))?;
        let mut lines = vec![format!(
            "{BAD}✗{BAD:#} {name} fails in {REPLAYS} of {REPLAYS} replays with these faults, and passes if any one of them is removed"
        )];
        lines.extend(faults.iter().map(|fault| format!("  {fault}")));
        lines.push(format!(
            "Failed: {}",
            outcome.message.replace(char::is_control, " ")
        ));
        lines.push(format!("reproduce it with: {command}"));
        self.runner.print(&lines.join("\n  "));
        Ok(())
    }
}

/// Returns every combination of effect and request, starting with the earliest requests of each class.
fn candidates(requests: &Requests) -> Vec<Fault> {
    let mut counts = BTreeMap::new();
    for (
        (
            configurator,
            RequestClass {
                target,
                verb,
                resource,
                ..
            },
        ),
        count,
    ) in requests
    {
        *counts
            .entry((configurator, *target, verb, resource))
            .or_insert(0) += count;
    }
    let mut faults = Vec::new();
    for (&(configurator, target, verb, resource), count) in &counts {
        let effects: &[&str] = match (target, verb.to_lowercase().as_str()) {
            (_, "watch") => &[],
            (SinkName::Kubernetes, "get" | "list") => {
                &["error", "stale-read", "throttle", "timeout"]
            }
            (_, "get") => &["error", "throttle", "timeout"],
            _ => &[
                "lost-answer",
                "restart-host",
                "conflict",
                "error",
                "throttle",
                "timeout",
            ],
        };
        let fault = |effect, after| Fault {
            configurator: configurator.clone(),
            target,
            verb: verb.clone(),
            resource: resource.clone(),
            effect,
            after,
        };
        for after in 0..MAX_OCCURRENCES.min(*count) {
            faults.extend(effects.iter().map(|effect| fault(effect, after)));
        }
        // The watches of a Configurator are already open before the test starts.
        let cut = Fault {
            target: SinkName::Kubernetes,
            verb: "watch".to_owned(),
            resource: String::new(),
            ..fault("watch-cut", 0)
        };
        if !faults.contains(&cut) {
            faults.push(cut);
        }
    }
    faults.sort_by_key(|fault| fault.after);
    faults
}
