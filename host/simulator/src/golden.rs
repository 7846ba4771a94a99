//! Compares an outcome with its golden file. A file lists either `effects` or `runs`, and keeps its form.

use std::path::PathBuf;
use std::sync::LazyLock;
use std::time::Duration;

use configurator_core::time::Timestamp;
use configurator_host::objects::items;
use regex::Regex;
use serde_json::Value;
use similar::TextDiff;

use crate::SimulatorError;
use crate::changes::{Change, changes};
use crate::compat::{Converter, framing::without_framing, golden::without_wording};
use crate::files::malformed;
use crate::outcome::Outcome;
use crate::scenario::Scenario;

/// The maximum size of a golden file, in bytes.
const MAX_GOLDEN: u64 = 1 << 30;
/// The time after which a diff gives up on being minimal.
const DIFF_TIMEOUT: Duration = Duration::from_secs(5);

/// The golden file of a scenario.
pub struct GoldenFile {
    path: PathBuf,
    /// `None` if the file does not exist.
    text: Option<String>,
    /// Null if the file is absent or malformed. Git, editors and formatters change the text, so only this value counts.
    accepted: Value,
    pub(crate) has_runs: bool,
    is_old: bool,
}

impl GoldenFile {
    /// Reads the file, which need not exist.
    ///
    /// # Errors
    /// Fails if the file is unreadable.
    pub fn of(scenario: &Scenario) -> Result<Self, SimulatorError> {
        let path = scenario.golden_file();
        let text = match configurator_files::read(&path, MAX_GOLDEN) {
            Ok(bytes) => Some(
                configurator_yaml::decode(&bytes)
                    .unwrap_or_else(|_| String::from_utf8_lossy(&bytes))
                    .replace("\r\n", "\n"),
            ),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => None,
            Err(source) => {
                return Err(SimulatorError::File {
                    path: path.display().to_string(),
                    source,
                });
            }
        };
        let content = text.as_deref().unwrap_or_default();
        let accepted: Value = configurator_yaml::from_slice(content.as_bytes()).unwrap_or_default();
        Ok(Self {
            // A file with the marks of a merge conflict keeps its form too.
            has_runs: accepted.get("runs").is_some()
                || content.lines().any(|line| line.starts_with("runs:")),
            is_old: Converter::of(scenario).is_old(),
            path,
            text,
            accepted,
        })
    }

    /// Returns whether the file exists.
    #[must_use]
    pub const fn exists(&self) -> bool {
        self.text.is_some()
    }

    /// Returns whether a value in the file contains this text.
    #[must_use]
    pub fn mentions(&self, text: &str) -> bool {
        fn visit(value: &Value, text: &str) -> bool {
            match value {
                Value::String(found) => found.contains(text),
                Value::Array(items) => items.iter().any(|item| visit(item, text)),
                Value::Object(fields) => fields.values().any(|field| visit(field, text)),
                _ => false,
            }
        }
        visit(&self.accepted, text)
    }

    /// Describes the first difference in one line. Returns `None` if the outcome matches, or the file does not exist.
    #[must_use]
    pub fn first_difference(&self, outcome: &Outcome) -> Option<String> {
        let first = self.differences(outcome).into_iter().next()?;
        Some(match self.accepted.is_object() {
            true => first.to_string(),
            false => "the golden file is empty or malformed".to_owned(),
        })
    }

    /// Returns the patch from the file to the outcome, below a heading.
    ///
    /// # Errors
    /// Fails if the simulator cannot serialize the outcome as YAML.
    pub fn diff(&self, outcome: &Outcome) -> Result<String, SimulatorError> {
        let actual = self.render(outcome)?;
        let diff = TextDiff::configure()
            .timeout(DIFF_TIMEOUT)
            .diff_lines(self.text.as_deref().unwrap_or_default(), actual.as_str());
        let path = self.path.display().to_string();
        Ok(format!(
            "the result differs from the golden file:\n{}",
            diff.unified_diff()
                .context_radius(3)
                .header(&path, "what happened")
        ))
    }

    /// Writes the outcome, unless the file already has it. Returns whether the file changed.
    pub(crate) fn accept(&self, outcome: &Outcome) -> Result<bool, SimulatorError> {
        if self.exists() && self.comparable(outcome) == self.accepted {
            return Ok(false);
        }
        configurator_files::write(&self.path, self.render(outcome)?).map_err(|source| {
            SimulatorError::File {
                path: self.path.display().to_string(),
                source,
            }
        })?;
        Ok(true)
    }

    pub(crate) fn differences(&self, outcome: &Outcome) -> Vec<Change> {
        if !self.exists() {
            return Vec::new();
        }
        let actual = self.comparable(outcome);
        if self.is_old
            && self.has_runs
            && let (Some(accepted), Some(actual)) = (
                without_wording(self.accepted.clone()),
                without_wording(actual.clone()),
            )
        {
            return changes(&accepted, &actual);
        }
        changes(&self.accepted, &actual)
    }

    /// Returns the outcome as it would be read from this file.
    fn comparable(&self, outcome: &Outcome) -> Value {
        let text = self.render(outcome).unwrap_or_default();
        if self.text.as_ref() == Some(&text) {
            return self.accepted.clone();
        }
        // The reader turns `1.0` into `1`.
        let actual =
            configurator_yaml::from_slice(text.as_bytes()).unwrap_or_else(|_| text.as_str().into());
        let actual = as_released(&self.accepted, actual);
        let accepted = without_framing(self.accepted.clone());
        match as_released(&accepted, without_framing(actual.clone())) == accepted {
            true => self.accepted.clone(),
            false => actual,
        }
    }

    fn render(&self, outcome: &Outcome) -> Result<String, SimulatorError> {
        let document = match self.has_runs {
            true => outcome.with_runs(in_accepted_order(
                items(&self.accepted, "/runs"),
                &outcome.runs,
                &outcome.run_starts,
            )),
            false => outcome.with_effects(),
        };
        configurator_yaml::to_string(&document).map_err(|error| malformed(&self.path, error))
    }
}

/// Sorts runs as in the golden file, as far as their order is an accident: among runs of different objects that start at one instant, it
/// depends on how often the host's tasks yield.
fn in_accepted_order(
    accepted: &[Value],
    runs: &[Value],
    starts: &[Option<Timestamp>],
) -> Vec<Value> {
    fn objects(run: &Value) -> impl Iterator<Item = &str> {
        items(run, "/objects")
            .iter()
            .filter_map(|object| Some(object.as_str()?.split_once(' ')?.1))
    }
    let mut runs = runs.to_vec();
    for (index, (wanted, start)) in accepted.iter().zip(starts).enumerate() {
        let simultaneous = runs
            .iter()
            .zip(starts)
            .skip(index)
            .take_while(|(_, other)| *other == start);
        let mut simultaneous = simultaneous.map(|(run, _)| run).enumerate();
        let next = simultaneous.find(|(_, run)| {
            objects(run).any(|object| objects(wanted).any(|other| other == object))
        });
        if let Some((offset, run)) = next
            && run.get("objects") == wanted.get("objects")
            && let Some(passed) = runs.get_mut(index..=index + offset)
        {
            passed.rotate_right(1);
        }
    }
    runs
}

/// Removes from an outcome what the golden files of earlier releases lack, if that brings it closer to the accepted one.
fn as_released(accepted: &Value, mut actual: Value) -> Value {
    let without_times = |outcome: &mut Value| {
        outcome
            .pointer_mut("/end/objects")
            .into_iter()
            .for_each(remove_cancellation_times)
    };
    for remove in [without_times, remove_reach_advice, remove_later_causes] {
        let mut reduced = actual.clone();
        remove(&mut reduced);
        if changes(accepted, &reduced).len() < changes(accepted, &actual).len() {
            actual = reduced;
        }
    }
    actual
}

/// Removes the advice from refusals of requests to other namespaces, which the golden files of release 0.1.0 lack.
fn remove_reach_advice(value: &mut Value) {
    const ADVICE: &str = "; only a ClusterConfigurator can have a rule that reaches outside ";
    edit_texts(value, &|text| {
        while let Some((before, after)) = text.split_once(ADVICE) {
            let is_in_namespace = |c: char| c.is_ascii_alphanumeric() || c == '-';
            *text = [before, after.trim_start_matches(is_in_namespace)].concat();
        }
    });
}

/// Removes the causes of simulated Pods that the golden files of release 0.4.0 lack.
fn remove_later_causes(value: &mut Value) {
    static LATER: LazyLock<Option<Regex>> = LazyLock::new(|| {
        let causes = [
            r"Unhealthy: the Pod \S+ has the container \S+ which has not passed its \w+ probe",
            r"it has an older template, and blocks the update: if it does not recover, (resume the Deployment|[^`]*`[^`]*`)",
            r"Terminating: the Pod \S+ has outlasted its grace period; check its finalizers and its Node",
        ];
        Regex::new(&format!("; ({})", causes.join("|"))).ok()
    });
    let Some(later) = &*LATER else { return };
    edit_texts(value, &|text| {
        *text = later
            .replace_all(text, "")
            .replace("the Pod failed;", "the Pod failed: ;");
    });
}

fn edit_texts(value: &mut Value, edit: &impl Fn(&mut String)) {
    match value {
        Value::String(text) => edit(text),
        Value::Object(fields) => fields
            .values_mut()
            .for_each(|field| edit_texts(field, edit)),
        Value::Array(items) => items.iter_mut().for_each(|item| edit_texts(item, edit)),
        _ => {}
    }
}

/// Removes the `endTime` of a machine's canceled nodes, which the golden files of release 0.1.0 lack.
fn remove_cancellation_times(value: &mut Value) {
    match value {
        Value::Object(node) => {
            if node.get("done") == Some(&Value::Bool(false))
                && node.contains_key("startTime")
                && !node.contains_key("fatal")
            {
                node.remove("endTime");
            }
            node.values_mut().for_each(remove_cancellation_times);
        }
        Value::Array(items) => items.iter_mut().for_each(remove_cancellation_times),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_same(accepted: &[u8], actual: &str) -> bool {
        let [accepted, actual] = [accepted, actual.as_bytes()]
            .map(|text| configurator_yaml::from_slice::<Value>(text).unwrap());
        as_released(&accepted, actual) == accepted
    }

    #[test]
    fn only_simultaneous_runs_of_different_objects_change_places() {
        let run = |object| serde_json::json!({"objects": [object]});
        for (first, delay, is_swapped) in [
            ("Resync b", 0, true),
            ("Resync b", 1, false),
            ("Added a", 0, false),
        ] {
            let starts = [0, delay]
                .map(|delay| Some(Timestamp::default().after(Duration::from_secs(delay))));
            let accepted = ["Resync a", first].map(run);
            let sorted = in_accepted_order(&accepted, &[first, "Resync a"].map(run), &starts);
            assert_eq!(sorted == accepted, is_swapped, "{first} {delay}");
        }
    }

    #[test]
    fn a_golden_file_may_lack_the_advice_of_a_refusal() {
        let actual = "runs: [no rule; only a ClusterConfigurator can have a rule that reaches outside team-a (twice)]";
        assert!(is_same(b"runs: [no rule (twice)]", actual));
        assert!(!is_same(b"runs: [no rule]", actual));
    }

    #[test]
    fn a_golden_file_may_lack_only_the_later_causes_of_a_pod() {
        let same = |accepted: &str, actual: &str| {
            is_same(format!("'{accepted}'").as_bytes(), &format!("'{actual}'"))
        };
        let probe = "0 of 1; Unhealthy: the Pod a-0 has the container b, which has not passed its readiness probe";
        let crash =
            "0 of 1; CrashLoopBackOff: the Pod a-0 has the container b, which exits with code 1";
        let remedy = "; it has an older template, and blocks the update: if it does not recover, run `kubectl delete pod --namespace c a-0`";
        assert!(same("0 of 1", probe) && same("0 of 1", &format!("{probe}{remedy}")));
        assert!(same(crash, &format!("{crash}{remedy}")));
        assert!(same("the Pod failed: ; Error", "the Pod failed; Error"));
        assert!(!same("0 of 1", crash) && !same(probe, "0 of 1"));
    }

    #[test]
    fn a_golden_file_may_lack_the_end_time_only_of_a_canceled_node() {
        let golden = |done, end| format!("end: {{objects: [{{{end}done: {done}, startTime: a}}]}}");
        let same = |done, end| is_same(golden(done, end).as_bytes(), &golden(done, "endTime: b, "));
        assert!(same(false, ""));
        assert!(!same(false, "endTime: c, "));
        assert!(!same(true, ""));
    }
}
