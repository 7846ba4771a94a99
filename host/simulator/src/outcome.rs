//! The outcome of a scenario, and its comparison with the expectations.
//!
//! The *golden file* of a scenario holds its expected outcome.

use std::collections::BTreeMap;
use std::path::Path;

use configurator_host::observer::Notice;
use serde_json::{Map, Value, json};
use similar::TextDiff;

use crate::SimulatorError;
use crate::compat::{Converter, golden::is_equivalent};
use crate::scenario::Scenario;

/// The maximum size of a golden file, in bytes.
const MAX_GOLDEN: u64 = 1 << 30;

/// The outcome of a scenario.
#[derive(Debug, Clone)]
pub struct Outcome {
    /// The runs in start order, each with its objects, its calls and their requests, and its results.
    pub runs: Vec<Value>,
    /// The final state of the objects that handlers wrote, and of the members of sets. It omits the internal fields of the server and the
    /// host.
    pub objects: Vec<Value>,
    /// The status of each `ObjectSet` that exists at the end, without its conditions and causes.
    pub sets: Vec<Value>,
    /// Keys of the config store with their values.
    pub config: BTreeMap<String, String>,
    /// Names of secrets.
    pub secrets: Vec<String>,
    /// The published Events, each as `reason: note`, sorted.
    pub events: Vec<String>,
    /// Objects that failed permanently, with the reason.
    pub failures: BTreeMap<String, String>,
    /// The notices that the host reported for the Configurator.
    pub notices: Vec<Notice>,
    /// The actual object, if any, for each object that the scenario expects.
    pub(super) expected_objects: Vec<Option<Value>>,
    /// One flag for each object that the scenario expects to be absent. True if the object is absent.
    pub(super) expected_absences: Vec<bool>,
}

impl Outcome {
    /// Returns the contents of the golden file.
    ///
    /// # Errors
    /// Fails if the simulator cannot serialize the outcome as YAML.
    pub fn golden(&self) -> Result<String, SimulatorError> {
        let mut golden = Map::new();
        golden.insert("runs".into(), self.runs.clone().into());
        let config: Map<String, Value> = self
            .config
            .iter()
            .map(|(key, value)| (key.clone(), value.as_str().into()))
            .collect();
        let mut end = Map::new();
        end.insert("objects".into(), self.objects.clone().into());
        if !self.sets.is_empty() {
            end.insert("sets".into(), self.sets.clone().into());
        }
        end.insert("config".into(), config.into());
        end.insert("secrets".into(), json!(self.secrets));
        end.insert("events".into(), json!(self.events));
        golden.insert("end".into(), end.into());
        configurator_yaml::to_string(&Value::Object(golden)).map_err(|error| {
            SimulatorError::Malformed {
                path: "the golden file".into(),
                message: error.to_string(),
            }
        })
    }

    /// Returns all unmet expectations and differences from the golden file. An empty list means that the scenario passed.
    ///
    /// # Errors
    /// Fails if the simulator cannot read the golden file.
    pub fn problems(&self, scenario: &Scenario) -> Result<Vec<String>, SimulatorError> {
        let mut problems = self.unmet(scenario);
        let file = scenario.golden_file();
        let path = file.display().to_string();
        match configurator_files::read(&file, MAX_GOLDEN) {
            Ok(accepted) => {
                let actual = self.golden()?;
                let is_reworded =
                    || Converter::of(scenario).is_old() && is_equivalent(&accepted, &actual);
                problems.extend(difference(&path, &accepted, &actual).filter(|_| !is_reworded()));
            }
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
                problems.push(format!("{path} does not exist; create it with --update"));
            }
            Err(source) => return Err(SimulatorError::File { path, source }),
        }
        Ok(problems)
    }

    /// Writes the golden file. Returns whether it changed.
    ///
    /// # Errors
    /// Fails if the simulator cannot write the file.
    pub fn accept(&self, scenario: &Scenario) -> Result<bool, SimulatorError> {
        let file = scenario.golden_file();
        let golden = self.golden()?;
        if configurator_files::read(&file, MAX_GOLDEN)
            .is_ok_and(|accepted| is_same(&accepted, &golden))
        {
            return Ok(false);
        }
        write(&file, &golden)?;
        Ok(true)
    }

    /// Returns the unmet expectations of the scenario.
    #[must_use]
    pub fn unmet(&self, scenario: &Scenario) -> Vec<String> {
        let expect = &scenario.expect;
        let mut unmet = refusals(&self.notices);
        for (expected, found) in expect.objects.iter().zip(&self.expected_objects) {
            match found {
                None => unmet.push(format!(
                    "the object does not exist: {}",
                    kind_and_name(expected)
                )),
                Some(found) => {
                    let mut paths = Vec::new();
                    collect_mismatches(expected, found, &mut String::new(), &mut paths);
                    unmet.extend(
                        paths
                            .into_iter()
                            .map(|path| format!("{}: {path}", kind_and_name(expected))),
                    );
                }
            }
        }
        for (name, is_absent) in expect.absent.iter().zip(&self.expected_absences) {
            if !is_absent {
                unmet.push(format!(
                    "the object still exists: {} {}/{}",
                    name.kind, name.namespace, name.name
                ));
            }
        }
        for (key, expected) in &expect.config {
            match (expected, self.config.get(key)) {
                (None, Some(found)) => unmet.push(format!("the config store has {key}: {found}")),
                (Some(_), None) => unmet.push(format!("the config store has no {key}")),
                (Some(expected), Some(found)) if expected != found => {
                    unmet.push(format!(
                        "the config store has {key}: {found}, not {expected}"
                    ));
                }
                _ => {}
            }
        }
        for name in &expect.secrets {
            if !self.secrets.contains(name) {
                unmet.push(format!("the secret store has no {name}"));
            }
        }
        for reason in &expect.events {
            if !self
                .events
                .iter()
                .any(|event| event.split(':').next() == Some(reason))
            {
                unmet.push(format!("the host published no Event {reason}"));
            }
        }
        for object in &expect.failures {
            if !self.failures.contains_key(object) {
                unmet.push(format!("{object} did not fail permanently"));
            }
        }
        for (object, why) in &self.failures {
            if !expect.failures.contains(object) {
                unmet.push(format!("{object} failed permanently: {why}"));
            }
        }
        unmet
    }
}

fn write(file: &Path, text: &str) -> Result<(), SimulatorError> {
    configurator_files::write(file, text).map_err(|source| SimulatorError::File {
        path: file.display().to_string(),
        source,
    })
}

/// Returns whether a golden file has the meaning of the actual outcome. Git, editors and formatters change its line ends and its style.
fn is_same(accepted: &[u8], actual: &str) -> bool {
    let read = configurator_yaml::from_slice::<Value>;
    if accepted == actual.as_bytes() {
        return true;
    }
    let (Ok(accepted), Ok(mut actual)) = (read(accepted), read(actual.as_bytes())) else {
        return false;
    };
    if accepted != actual
        && let Some(objects) = actual.pointer_mut("/end/objects")
    {
        remove_cancellation_times(objects);
    }
    if accepted != actual {
        remove_reach_advice(&mut actual);
    }
    accepted == actual
}

/// Returns the reasons why the host refused the Configurator, or still waits to run it.
pub(crate) fn refusals(notices: &[Notice]) -> Vec<String> {
    let mut reasons = Vec::new();
    let mut waiting_message = None;
    for notice in notices {
        match notice {
            Notice::Refused { reason, message } => {
                reasons.push(format!(
                    "the host refused the Configurator: {reason}: {message}"
                ));
            }
            Notice::Waiting { message } => waiting_message = Some(message),
            Notice::Started { .. } => waiting_message = None,
            Notice::Loading { .. }
            | Notice::Swapped { .. }
            | Notice::CanaryStarted { .. }
            | Notice::RolledBack { .. }
            | Notice::Bootstrapped { .. }
            | Notice::Stopped => {}
        }
    }
    if let Some(message) = waiting_message {
        reasons.push(format!("the Configurator does not run: {message}"));
    }
    reasons
}

/// Removes the advice from refusals of requests to other namespaces, which the golden files of release 0.1.0 lack.
fn remove_reach_advice(value: &mut Value) {
    const ADVICE: &str = "; only a ClusterConfigurator can have a rule that reaches outside ";
    match value {
        Value::String(text) => {
            while let Some((before, after)) = text.split_once(ADVICE) {
                let is_in_namespace = |c: char| c.is_ascii_alphanumeric() || c == '-';
                *text = [before, after.trim_start_matches(is_in_namespace)].concat();
            }
        }
        Value::Object(fields) => fields.values_mut().for_each(remove_reach_advice),
        Value::Array(items) => items.iter_mut().for_each(remove_reach_advice),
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

/// Returns the diff between the golden file and the actual outcome, if they differ.
fn difference(path: &str, accepted: &[u8], actual: &str) -> Option<String> {
    (!is_same(accepted, actual)).then(|| {
        let accepted = configurator_yaml::decode(accepted)
            .unwrap_or_else(|_| String::from_utf8_lossy(accepted));
        let accepted = accepted.replace("\r\n", "\n");
        let diff = TextDiff::from_lines(accepted.as_str(), actual);
        let text = diff
            .unified_diff()
            .context_radius(3)
            .header(path, "what happened")
            .to_string();
        format!("the result differs from the golden file:\n{text}")
    })
}

fn kind_and_name(object: &Value) -> String {
    let text = |pointer: &str| {
        object
            .pointer(pointer)
            .and_then(Value::as_str)
            .unwrap_or_default()
    };
    format!(
        "{} {}/{}",
        text("/kind"),
        text("/metadata/namespace"),
        text("/metadata/name")
    )
}

/// Collects the paths at which `found` does not match `expected`. Lists must have the same length.
fn collect_mismatches(expected: &Value, found: &Value, path: &mut String, paths: &mut Vec<String>) {
    match (expected, found) {
        (Value::Object(expected), Value::Object(found)) => {
            for (name, expected) in expected {
                let length = path.len();
                path.push('.');
                path.push_str(name);
                match found.get(name) {
                    Some(found) => collect_mismatches(expected, found, path, paths),
                    None => paths.push(format!("{path} is absent, not {expected}")),
                }
                path.truncate(length);
            }
        }
        (Value::Array(expected), Value::Array(found)) if expected.len() == found.len() => {
            for (index, (expected, found)) in expected.iter().zip(found).enumerate() {
                let length = path.len();
                path.push_str(&format!("[{index}]"));
                collect_mismatches(expected, found, path, paths);
                path.truncate(length);
            }
        }
        (expected, found) if expected == found => {}
        // The reader turns `1.0` into `1`.
        (expected, found) if found.is_f64() && expected.as_f64() == found.as_f64() => {}
        (expected, found) => paths.push(format!("{path} is {found}, not {expected}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_golden_file_may_lack_the_advice_of_a_refusal() {
        let actual = "runs: [no rule; only a ClusterConfigurator can have a rule that reaches outside team-a (twice)]";
        assert!(is_same(b"runs: [no rule (twice)]", actual));
        assert!(!is_same(b"runs: [no rule]", actual));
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
