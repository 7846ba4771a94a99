//! Compares an outcome with its golden file. A file lists either `effects` or `runs`, and keeps its form.

use std::path::PathBuf;
use std::time::Duration;

use configurator_cluster::objects::items;
use configurator_core::time::Timestamp;
use serde_json::Value;
use similar::TextDiff;

use crate::SimulatorError;
use crate::changes::{Change, changes};
use crate::files::malformed;
use crate::framing::without_framing;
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
                    .map_err(|error| malformed(&path, error))?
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
        changes(&self.accepted, &self.comparable(outcome))
    }

    /// Returns the outcome as it would be read from this file.
    fn comparable(&self, outcome: &Outcome) -> Value {
        let text = self.render(outcome).unwrap_or_default();
        if self.text.as_ref() == Some(&text) {
            return self.accepted.clone();
        }
        // The reader turns `1.0` into `1`.
        let actual: Value =
            configurator_yaml::from_slice(text.as_bytes()).unwrap_or_else(|_| text.as_str().into());
        match without_framing(actual.clone()) == without_framing(self.accepted.clone()) {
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

#[cfg(test)]
mod tests {
    use super::*;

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
}
