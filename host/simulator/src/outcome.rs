//! The outcome of a scenario, and its comparison with the expectations.
//!
//! The *golden file* of a scenario holds its expected outcome.

use std::collections::{BTreeMap, BTreeSet};

use configurator_cluster::objects::text;
use configurator_core::request::ObjectRef;
use configurator_core::time::Timestamp;
use configurator_host::observer::Notice;
use serde_json::{Map, Value, json};

use crate::SimulatorError;
use crate::files::malformed;
use crate::golden::GoldenFile;
use crate::matching;
use crate::rejections::{RejectedMember, Rejections};
use crate::scenario::{Expectation, ObjectName, Scenario};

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
    /// The reasons why Configurators do not run.
    pub(super) refusals: Vec<String>,
    /// A message for each command, log and review that the scenario has no response for.
    pub(super) unanswered: Vec<String>,
    /// The parts of the scenario that have had no effect, if they fail it.
    pub(super) ignored: Vec<String>,
    /// Those parts if they do not fail it, and the reads that nothing follows.
    pub warnings: Vec<String>,
    /// The CustomResourceDefinitions of the scenario, and each version of each member.
    pub sent: Vec<Value>,
    /// The ServiceAccounts that exist at the end, as `namespace/name`.
    pub accounts: BTreeSet<String>,
    pub(super) rejected: Vec<RejectedMember>,
    /// The time of the first call of each run.
    pub(super) run_starts: Vec<Option<Timestamp>>,
    /// The effects of handlers after each step.
    pub(super) effects: Value,
    /// What the steps `expect` have missed.
    pub(super) unmet_steps: Vec<String>,
    /// The candidates for each object that the scenario expects.
    pub(super) expected_objects: Vec<Vec<Value>>,
    /// One flag for each object that the scenario expects to be absent. True if the object is absent.
    pub(super) expected_absences: Vec<bool>,
}

impl Outcome {
    /// Returns the contents of a golden file that lists every run.
    ///
    /// # Errors
    /// Fails if the simulator cannot serialize the outcome as YAML.
    pub fn golden(&self) -> Result<String, SimulatorError> {
        configurator_yaml::to_string(&self.with_runs(self.runs.clone()))
            .map_err(|error| malformed("the golden file".as_ref(), error))
    }

    /// Returns the document of a golden file that lists effects. These show the content of objects, so the final state only names them.
    pub(super) fn with_effects(&self) -> Value {
        let mut objects = BTreeMap::<_, BTreeSet<_>>::new();
        for ObjectName {
            kind,
            namespace,
            name,
            ..
        } in self.objects.iter().map(ObjectName::of)
        {
            objects
                .entry(kind)
                .or_default()
                .insert(ObjectRef { namespace, name }.to_string());
        }
        let sets = BTreeSet::from_iter(
            self.sets
                .iter()
                .map(|set| format!("{} is {}", text(set, "/owner"), text(set, "/state"))),
        );
        let events =
            BTreeSet::from_iter(self.events.iter().map(|event| match event.split_once(':') {
                Some(("PhaseEntered", _)) | None => event.as_str(),
                Some((reason, _)) => reason,
            }));
        let rejected = BTreeMap::from_iter(
            self.unreported_rejections()
                .map(|member| (&member.name, &member.reason)),
        );
        let end = [
            ("config", json!(self.config)),
            ("events", json!(events)),
            ("objects", json!(objects)),
            ("rejected", json!(rejected)),
            ("secrets", json!(self.secrets)),
            ("sets", json!(sets)),
        ];
        let end = BTreeMap::from_iter(
            end.into_iter()
                .filter(|(_, part)| *part != json!([]) && *part != json!({})),
        );
        json!({"effects": self.effects, "end": end})
    }

    /// Returns the rejected members whose owners are not in `failures`.
    pub(super) fn unreported_rejections(&self) -> impl Iterator<Item = &RejectedMember> {
        self.rejected
            .iter()
            .filter(|member| !self.failures.contains_key(&member.owner))
    }

    /// Returns the document of a golden file that lists these runs.
    pub(super) fn with_runs(&self, runs: Vec<Value>) -> Value {
        let mut golden = Map::new();
        golden.insert("runs".into(), runs.into());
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
        golden.into()
    }

    /// Returns all unexpected rejections of members, unmet expectations and differences from the golden file. An empty list means that the
    /// scenario passed.
    ///
    /// # Errors
    /// Fails if the simulator cannot read the golden file.
    pub fn problems(&self, scenario: &Scenario) -> Result<Vec<String>, SimulatorError> {
        let golden = GoldenFile::of(scenario)?;
        let mut problems = Rejections::of(self, scenario, &golden).failures;
        problems.extend(self.unmet(scenario));
        if !golden.exists() {
            problems.push(format!(
                "{} does not exist; create it with --update",
                scenario.golden_file().display()
            ));
        } else if !golden.differences(self).is_empty() {
            problems.push(golden.diff(self)?);
        }
        Ok(problems)
    }

    /// Writes the golden file. A new file lists effects, and an existing one keeps its form. Returns whether it changed.
    ///
    /// # Errors
    /// Fails if the simulator cannot write the file.
    pub fn accept(&self, scenario: &Scenario) -> Result<bool, SimulatorError> {
        GoldenFile::of(scenario)?.accept(self)
    }

    /// Returns the unmet expectations of the scenario.
    #[must_use]
    pub fn unmet(&self, scenario: &Scenario) -> Vec<String> {
        let expect = &scenario.expect;
        let mut unmet = [&*self.refusals, &self.unanswered, &self.unmet_steps].concat();
        unmet.extend(self.unmet_of(expect));
        for (object, why) in &self.failures {
            if !expect.failures.contains(object) {
                unmet.push(format!("{object} failed permanently: {why}"));
            }
        }
        // Another failure may be the reason why a part had no effect.
        if unmet.is_empty() {
            unmet.clone_from(&self.ignored);
        }
        unmet
    }

    /// Returns what this state lacks. It must have been collected for the same expectation.
    pub(super) fn unmet_of(&self, expect: &Expectation) -> Vec<String> {
        let objects = expect.objects.iter().zip(&self.expected_objects);
        let mut unmet =
            Vec::from_iter(objects.flat_map(|(expected, found)| matching::unmet(expected, found)));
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
        for name in &expect.rejected {
            if !self.rejected.iter().any(|member| member.name == *name) {
                unmet.push(format!("{name} is not a rejected member"));
            }
        }
        for object in &expect.failures {
            if !self.failures.contains_key(object) {
                unmet.push(format!("{object} did not fail permanently"));
            }
        }
        unmet
    }
}

/// Returns the reasons why the host refused the Configurator, or still waits to run it.
pub(crate) fn refusals<'a>(notices: impl IntoIterator<Item = &'a Notice>) -> Vec<String> {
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
