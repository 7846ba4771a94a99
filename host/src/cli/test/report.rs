//! The outcomes of tests, for a terminal, as JUnit and as JSON.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context as _;
use quick_junit::{NonSuccessKind, Report, TestCase, TestCaseStatus, TestSuite};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::case::Case;
use crate::cli::explained;
use crate::cli::terminal::{BAD, FAINT, GOOD, WAITING};
use crate::objects::text;

/// The judgment of a test. Of several, the last one decides the exit code.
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
    name: String,
    kind: &'static str,
    file: PathBuf,
    pub verdict: Verdict,
    message: String,
    /// The real time that it took.
    seconds: f64,
    /// The seed of virtual time.
    seed: Option<u64>,
    /// Null if the test could not be run.
    status: Value,
}

impl Outcome {
    pub fn new(
        case: &Case,
        status: anyhow::Result<Value>,
        took: Duration,
        seed: Option<u64>,
    ) -> Self {
        let (message, mut status) = match status {
            Ok(status) => (text(&status, "/message").to_owned(), status),
            Err(error) => (explained(&error), Value::Null),
        };
        if let Value::Object(fields) = &mut status {
            fields.remove("memento");
        }
        Self {
            name: case.manifest.name().to_owned(),
            kind: case.kind.kind,
            file: case.manifest.file.clone(),
            verdict: (status
                .get("verdict")
                .and_then(|v| Verdict::deserialize(v).ok()))
            .unwrap_or(Verdict::Error),
            message,
            seconds: took.as_secs_f64(),
            seed,
            status,
        }
    }

    pub fn print(&self) {
        let (style, mark) = match self.verdict {
            Verdict::Passed => (GOOD, "✓"),
            Verdict::Skipped => (FAINT, "-"),
            Verdict::Inconclusive => (WAITING, "?"),
            Verdict::Error => (BAD, "!"),
            Verdict::Failed => (BAD, "✗"),
        };
        let took = Duration::from_secs_f64(self.seconds);
        let mut lines = vec![format!(
            "{style}{mark}{style:#} {} {FAINT}{took:.1?}{FAINT:#}",
            self.name
        )];
        lines.extend(self.details().iter().map(|line| format!("  {line}")));
        anstream::println!("{}", lines.join("\n"));
    }

    /// Returns the message, the diffs of unmet expectations, and the seed. Empty for a test that simply passed.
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
        // A message may quote what a server or a test has written.
        let printable = |line: String| line.replace(char::is_control, " ");
        lines.into_iter().map(printable).collect()
    }

    fn to_junit(&self) -> TestCase {
        let mut status = match self.verdict {
            Verdict::Passed => TestCaseStatus::success(),
            Verdict::Skipped => TestCaseStatus::skipped(),
            Verdict::Failed => TestCaseStatus::non_success(NonSuccessKind::Failure),
            Verdict::Error | Verdict::Inconclusive => {
                TestCaseStatus::non_success(NonSuccessKind::Error)
            }
        };
        status.set_message(self.message.clone());
        status.set_description(self.details().join("\n"));
        let mut case = TestCase::new(self.name.clone(), status);
        case.set_classname(self.kind);
        case.set_time(Duration::from_secs_f64(self.seconds));
        case
    }
}

/// Collects the diffs of several lines from all failed results in a status. The message already has a diff of one line.
fn diffs(status: &Value, lines: &mut Vec<String>) {
    match status {
        Value::Object(result) if result.contains_key("expect") => {
            let diff = status["diff"]
                .as_array()
                .filter(|diff| diff.len() > 1 && status["passed"] == false);
            let diff = diff.into_iter().flatten().filter_map(Value::as_str);
            lines.extend(diff.map(|line| format!("  {line}")));
        }
        Value::Object(fields) => fields.values().for_each(|field| diffs(field, lines)),
        Value::Array(items) => items.iter().for_each(|item| diffs(item, lines)),
        _ => {}
    }
}

pub fn print_summary(outcomes: &[Outcome]) {
    let mut counts = BTreeMap::from([(Verdict::Passed, 0)]);
    for outcome in outcomes {
        *counts.entry(outcome.verdict).or_default() += 1;
    }
    let counts = counts
        .iter()
        .map(|(verdict, count)| format!("{count} {verdict:?}"));
    anstream::println!("{}", Vec::from_iter(counts).join(", ").to_lowercase());
}

/// Writes one suite for each file.
pub fn write_junit(file: &Path, outcomes: &[Outcome]) -> anyhow::Result<()> {
    let mut suites: BTreeMap<&Path, TestSuite> = BTreeMap::new();
    for outcome in outcomes {
        let suite = suites.entry(&outcome.file);
        let suite = suite.or_insert_with(|| TestSuite::new(outcome.file.display().to_string()));
        suite.add_test_case(outcome.to_junit());
    }
    let mut report = Report::new("configurator test");
    report.add_test_suites(suites.into_values());
    let text = report
        .to_string()
        .context("cannot encode the JUnit report")?;
    std::fs::write(file, text).with_context(|| format!("cannot write {}", file.display()))
}
