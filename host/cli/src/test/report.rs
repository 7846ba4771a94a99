//! Reports test outcomes on the terminal, as JUnit and as JSON.

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::Context as _;
use configurator_cluster::objects::text;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::case::Case;
use super::options::Options;
use super::sandbox::{Requests, TestRunResult};
use crate::errors::explain;
use crate::escape::Escaped;
use crate::junit::{self, NonSuccessKind, TestCaseStatus};
use crate::style::{BAD, FAINT, GOOD, WAITING};

/// The verdict of a test, in order of increasing severity. The most severe verdict determines the exit code.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Verdict {
    Passed,
    Skipped,
    Inconclusive,
    Error,
    Failed,
}

impl Verdict {
    pub const fn exit_code(self) -> u8 {
        match self {
            Self::Passed | Self::Skipped => 0,
            Self::Failed => 1,
            Self::Error => 3,
            Self::Inconclusive => 4,
        }
    }
}

/// The outcome of one run of a test.
#[derive(Serialize)]
pub struct Outcome {
    pub name: String,
    pub kind: &'static str,
    pub file: PathBuf,
    pub verdict: Verdict,
    pub message: String,
    /// The wall-clock duration of the test.
    pub seconds: f64,
    /// The seed, if the test ran in virtual time.
    pub seed: Option<u64>,
    /// The folder with the recordings of the test.
    pub recording: Option<PathBuf>,
    /// The last status of the test, or null if the test could not run.
    pub status: Value,
    #[serde(skip)]
    pub requests: Requests,
}

impl fmt::Display for Outcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (style, mark) = match self.verdict {
            Verdict::Passed => (GOOD, "✓"),
            Verdict::Skipped => (FAINT, "-"),
            Verdict::Inconclusive => (WAITING, "?"),
            Verdict::Error => (BAD, "!"),
            Verdict::Failed => (BAD, "✗"),
        };
        let (name, elapsed) = (Escaped(&self.name), Duration::from_secs_f64(self.seconds));
        write!(
            f,
            "{style}{mark}{style:#} {name} {FAINT}{elapsed:.1?}{FAINT:#}"
        )?;
        let mut lines = self.details().into_iter().chain(self.measurements());
        lines.try_for_each(|line| write!(f, "\n  {line}"))
    }
}

impl Outcome {
    pub fn new(
        case: &Case,
        result: anyhow::Result<TestRunResult>,
        elapsed: Duration,
        seed: Option<u64>,
    ) -> Self {
        let TestRunResult {
            status,
            requests,
            recording,
        } = result.unwrap_or_else(|error| TestRunResult::new(Err(error)));
        let (message, mut status) = match status {
            Ok(status) => (text(&status, "/message").to_owned(), status),
            Err(error) => (explain(&error), Value::Null),
        };
        if let Value::Object(fields) = &mut status {
            fields.remove("memento");
        }
        let verdict = status
            .get("verdict")
            .and_then(|v| Verdict::deserialize(v).ok());
        Self {
            name: case.manifest.name().to_owned(),
            kind: case.kind.kind,
            file: case.manifest.file.clone(),
            verdict: verdict.unwrap_or(Verdict::Error),
            message,
            seconds: elapsed.as_secs_f64(),
            seed,
            recording,
            status,
            requests,
        }
    }

    /// Returns the verdict that determines the exit code. An exceeded threshold counts as inconclusive.
    fn severity(&self) -> Verdict {
        match text(&self.status, "/reason") {
            "ThresholdExceeded" => Verdict::Inconclusive,
            _ => self.verdict,
        }
    }

    /// Returns the main measurements of a load test.
    fn measurements(&self) -> Option<String> {
        let number = |pointer: &str| self.status.get("measurements")?.pointer(pointer)?.as_f64();
        let [p50, p99, max] =
            ["p50", "p99", "max"].map(|rank| number(&format!("/latencyMillis/{rank}")));
        Some(format!(
            "{} samples, latency p50 {} ms, p99 {} ms, max {} ms",
            number("/samples")?,
            p50?,
            p99?,
            max?
        ))
    }

    /// Returns the message, the diffs of unmet expectations, and the seed. The list is empty if the test passed and was not flaky.
    fn details(&self) -> Vec<String> {
        if self.verdict == Verdict::Passed && self.status.get("flaky") != Some(&Value::Bool(true)) {
            return Vec::new();
        }
        let mut lines = vec![format!("{:?}: {}", self.verdict, self.message)];
        diffs(&self.status, &mut lines);
        let seed = self
            .seed
            .filter(|_| self.verdict != Verdict::Skipped && !self.status.is_null());
        lines.extend(seed.map(|seed| format!("repeat it with --seed {seed}")));
        let recording = self.recording.iter().filter(|_| !self.status.is_null());
        lines.extend(
            recording
                .map(|folder| format!("replay it with: configurator replay {}", folder.display())),
        );
        // A message may quote text from a server or a test, which must not start a line.
        let printable = |line: String| line.replace('\n', " ");
        lines.into_iter().map(printable).collect()
    }

    fn to_junit(&self) -> junit::Entry<'_> {
        let status = match self.verdict {
            Verdict::Passed => TestCaseStatus::success(),
            Verdict::Skipped => TestCaseStatus::skipped(),
            Verdict::Failed => TestCaseStatus::non_success(NonSuccessKind::Failure),
            Verdict::Error | Verdict::Inconclusive => {
                TestCaseStatus::non_success(NonSuccessKind::Error)
            }
        };
        junit::Entry {
            suite: self.file.display().to_string(),
            class: Some(self.kind),
            name: &self.name,
            status,
            message: &self.message,
            details: self.details().join("\n"),
            elapsed: Duration::from_secs_f64(self.seconds),
        }
    }
}

/// Collects the multi-line diffs from all failed results in a status. A single-line diff is already part of the message.
fn diffs(status: &Value, lines: &mut Vec<String>) {
    match status {
        Value::Object(result) if result.contains_key("expect") => {
            let diff = status["diff"]
                .as_array()
                .filter(|diff| diff.len() > 1 && status["passed"] == false);
            let diff = diff.into_iter().flatten().filter_map(Value::as_str);
            lines.extend(diff.map(|line| format!("  {line}")));
        }
        Value::Object(fields) => {
            let nested = fields
                .iter()
                .filter(|(name, _)| !matches!(name.as_str(), "artifacts" | "healthCheckStatus"));
            nested.for_each(|(_, field)| diffs(field, lines));
        }
        Value::Array(items) => items.iter().for_each(|item| diffs(item, lines)),
        _ => {}
    }
}

/// Writes the reports, prints the summary, and returns the exit code.
pub fn finish(outcomes: &[Outcome], options: &Options, is_canceled: bool) -> anyhow::Result<u8> {
    type Encode = fn(&[Outcome]) -> anyhow::Result<String>;
    let reports: [(_, Encode); 3] = [
        (&options.junit, |outcomes| {
            junit::encode("configurator test", outcomes.iter().map(Outcome::to_junit))
        }),
        (&options.json, |outcomes| {
            Ok(serde_json::to_string_pretty(outcomes)?)
        }),
        (&options.html, super::html::report),
    ];
    for (file, encode) in reports {
        if let Some(file) = file {
            configurator_files::write(file, encode(outcomes)?)
                .with_context(|| format!("cannot write {}", file.display()))?;
        }
    }
    outln!("{}", summary(outcomes));
    let worst = outcomes.iter().map(Outcome::severity).max();
    Ok(overall_verdict(worst, is_canceled).exit_code())
}

/// Returns the verdict of a suite. A canceled suite cannot pass, because some tests may not have run.
fn overall_verdict(worst: Option<Verdict>, is_canceled: bool) -> Verdict {
    match worst {
        Some(Verdict::Passed | Verdict::Skipped) if is_canceled => Verdict::Inconclusive,
        worst => worst.unwrap_or(Verdict::Inconclusive),
    }
}

/// Returns the number of tests with each verdict, as in `3 passed, 1 failed`.
pub fn summary(outcomes: &[Outcome]) -> String {
    let mut counts = BTreeMap::from([(Verdict::Passed, 0)]);
    for outcome in outcomes {
        *counts.entry(outcome.verdict).or_default() += 1;
    }
    let counts = counts
        .iter()
        .map(|(verdict, count)| match (verdict, count) {
            (Verdict::Error, 2..) => format!("{count} errors"),
            _ => format!("{count} {verdict:?}"),
        });
    Vec::from_iter(counts).join(", ").to_lowercase()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_canceled_suite_cannot_pass() {
        let code = |worst, is_canceled| overall_verdict(Some(worst), is_canceled).exit_code();
        assert_eq!(code(Verdict::Passed, false), 0);
        assert_eq!(code(Verdict::Passed, true), 4);
        assert_eq!(code(Verdict::Skipped, true), 4);
        assert_eq!(code(Verdict::Failed, true), 1);
    }
}
