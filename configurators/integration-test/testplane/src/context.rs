//! The context of a running test.

use std::collections::BTreeSet;

use configurator_sdk::EventType;
use configurator_sdk::operation::KubernetesVerb;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use crate::client::{Client, digest};
use crate::clock::Clock;
use crate::conclusion::{Conclusion, Stall, Verdict, all, truncate_message};
use crate::fault::Faults;
use crate::field_path::{items, text};
use crate::resource::Action;
use crate::response::{Problem, Timing};
use crate::selector::Selector;
use crate::step::Step;
use crate::test::Test;
use crate::variables::Variables;

/// The state that all phases of a test share.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Shared {
    pub(crate) clock: Clock,
    pub(crate) variables: Variables,
    pub(crate) conditions: Vec<Condition>,
    /// The objects that the test has created and not deleted, oldest first.
    pub(crate) created: Vec<Selector>,
    pub(crate) faults: Faults,
}

/// A condition in the status.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Condition {
    #[serde(rename = "type")]
    kind: String,
    status: String,
    reason: String,
    message: String,
    last_transition_time: String,
}

/// One call of a test: its clock and its client, and the status and Events that it reports.
pub struct Context<'a> {
    pub(crate) test: &'a Test<'a>,
    pub(crate) shared: Shared,
    pub(crate) client: Client<'a>,
    pub(crate) status: Map<String, Value>,
    pub(crate) events: Vec<(EventType, String, String)>,
}

impl Context<'_> {
    /// Returns the clock of the test.
    pub const fn clock(&mut self) -> &mut Clock {
        &mut self.shared.clock
    }

    /// Returns the variables of the test.
    pub const fn variables(&mut self) -> &mut Variables {
        &mut self.shared.variables
    }

    /// Returns the uid of the test.
    #[must_use]
    pub fn uid(&self) -> &str {
        text(&self.test.metadata, "/uid")
    }

    /// Returns a number that differs between tests, rounds and scopes.
    pub(crate) fn step_digest(&self, scope: &str) -> u64 {
        digest(&(self.uid(), self.shared.variables.get("test.round"), scope))
    }

    /// Returns a step with its variables replaced and its signal expanded. `attempt` names this attempt of the step.
    pub(crate) fn prepare(&self, step: &Step, attempt: &str) -> Result<Step, String> {
        let mut prepared = self.shared.variables.render(step)?;
        prepared.subjects.clone_from(&step.subjects);
        if let Some(signal) = prepared.signal.take() {
            signal.expand(&mut prepared, self.step_digest(attempt), self);
        }
        Ok(prepared)
    }

    /// Returns the selectors of all objects that a step checks.
    #[must_use]
    pub fn subjects_of(&self, step: &Step) -> Vec<Selector> {
        let step = self.prepare(step, "").unwrap_or_default();
        let expected = step
            .expectations
            .selectors()
            .chain(step.ready_condition.selectors());
        expected.chain(step.default_subjects()).collect()
    }

    /// Adds the test to the owners of an object.
    pub(crate) fn add_owner_reference(&self, object: &mut Value) {
        let mut owners = items(object, "/metadata/ownerReferences").to_vec();
        owners.push(json!({
            "apiVersion": self.test.api_version,
            "kind": self.test.kind,
            "name": self.test.metadata["name"],
            "uid": self.uid(),
            "blockOwnerDeletion": true,
        }));
        if let Some(Value::Object(metadata)) = object.get_mut("metadata") {
            metadata.insert("ownerReferences".to_owned(), owners.into());
        }
    }

    /// Applies or deletes an object of a load. The test owns the object, but omits it from `status.createdObjects`.
    /// The host sends all writes of one call in parallel.
    ///
    /// # Errors
    /// Returns [`Stall::Pending`] until the response arrives. Fails if the host or the server refuses the write.
    pub fn write_load(
        &mut self,
        name: &str,
        mut object: Value,
        deletes: bool,
    ) -> Result<Timing, Stall> {
        if let Some(response) = self.client.response(name) {
            let refusal =
                |verdict, reason| Stall::Final(Conclusion::new(verdict, reason, &response.text));
            return match response.problem {
                None => Ok(response.timing),
                Some(Problem::Forbidden) => Err(refusal(Verdict::Error, "Forbidden")),
                Some(_) => Err(refusal(Verdict::Failed, "ApplyFailed")),
            };
        }
        let mut request = (self.client).request(&Selector::of(&object), KubernetesVerb::Delete)?;
        if !deletes {
            self.add_owner_reference(&mut object);
            (request.verb, request.force) = (KubernetesVerb::Apply, Some(true));
            request.resource_body = Some(object.to_string());
        }
        self.client.is_parallel = true;
        self.client.write(name, request);
        Err(Stall::Pending)
    }

    /// Drops the responses whose names start with `scope/`, so that the test can send their requests again.
    pub fn forget(&mut self, scope: &str) {
        self.client.forget(scope);
    }

    /// Sets a field of the status. Null removes it.
    pub fn set_status(&mut self, field: &str, value: impl Serialize) {
        self.status.insert(field.to_owned(), json!(value));
    }

    /// Sets a condition.
    pub fn set_condition(&mut self, kind: &str, holds: bool, reason: &str, message: &str) {
        let mut new = Condition {
            kind: kind.to_owned(),
            status: if holds { "True" } else { "False" }.to_owned(),
            reason: reason.to_owned(),
            message: truncate_message(message),
            last_transition_time: self.shared.clock.timestamp(),
        };
        let conditions = &mut self.shared.conditions;
        let Some(old) = conditions.iter_mut().find(|old| old.kind == kind) else {
            return conditions.push(new);
        };
        if old.status == new.status {
            new.last_transition_time = std::mem::take(&mut old.last_transition_time);
        }
        *old = new;
    }

    /// Publishes a normal Event.
    pub fn event(&mut self, reason: &str, message: &str) {
        let event = (
            EventType::Normal,
            reason.to_owned(),
            truncate_message(message),
        );
        self.events.push(event);
    }

    /// Publishes a warning Event.
    pub fn warning(&mut self, reason: &str, message: &str) {
        let event = (
            EventType::Warning,
            reason.to_owned(),
            truncate_message(message),
        );
        self.events.push(event);
    }

    /// Reports the start of the test.
    pub fn report_start(&mut self) {
        let kind = self.test.kind;
        self.set_status("startTime", self.shared.clock.timestamp());
        self.set_status("observedGeneration", &self.test.metadata["generation"]);
        self.set_condition("Progressing", true, "Running", "");
        self.event(&format!("{kind}Started"), "the test has started");
    }

    /// Reports the end of the test, and returns its terminal phase.
    pub fn report_end(&mut self, conclusion: &Conclusion) -> &'static str {
        let Conclusion {
            verdict,
            reason,
            message,
        } = conclusion;
        let has_succeeded = *verdict <= Verdict::Skipped;
        self.set_status("verdict", verdict);
        self.set_status("reason", reason);
        self.set_status("message", message);
        self.set_status("completionTime", self.shared.clock.timestamp());
        self.set_condition("Progressing", false, reason, "");
        self.set_condition("Complete", true, reason, "");
        self.set_condition("Ready", has_succeeded, reason, message);
        let kind = self.test.kind;
        match (has_succeeded, reason.as_str()) {
            (true, _) => self.event(&format!("{kind}Succeeded"), message),
            (false, "Timeout") if kind == "IntegrationTest" => {
                self.warning("IntegrationTestTimeout", message);
            }
            (false, _) => self.warning(&format!("{kind}Failed"), message),
        }
        if has_succeeded { "Succeeded" } else { "Failed" }
    }

    /// Reports the outcome of the expectations of a test.
    pub fn report_expectations(&mut self, failure: Option<&Conclusion>) {
        match failure {
            None => {
                self.set_condition("ExpectationsMet", true, "Passed", "");
                self.event("ExpectationPassed", "the expectations are met");
            }
            Some(Conclusion { message, .. }) => {
                self.set_condition("ExpectationsMet", false, "Failed", message);
                self.warning("ExpectationFailed", message);
            }
        }
    }

    /// Returns the selectors of the objects that these steps wrote or read. Omits deleted objects, and skips steps that expect an error.
    #[must_use]
    pub fn remaining_subjects(&self, steps: &[Step]) -> Vec<Selector> {
        let accepted = steps.iter().filter(|step| step.expect_error.is_none());
        let resources =
            accepted.filter_map(|step| self.shared.variables.render(step.resource.as_ref()?).ok());
        // The last step that names an object decides whether it remains.
        let (mut remaining, mut seen) = (Vec::new(), BTreeSet::new());
        for resource in resources.rev() {
            for subject in resource.subjects().into_iter().rev() {
                let subject = subject.relative_to(&self.client.namespace);
                if seen.insert(subject.clone()) && resource.action != Action::Delete {
                    remaining.push(subject);
                }
            }
        }
        remaining.reverse();
        remaining
    }

    /// Returns the objects that the selectors match.
    ///
    /// # Errors
    /// Returns [`Stall::Pending`] until the objects arrive, and [`Stall::Refused`] if the test lacks permission to read them.
    pub fn objects(&mut self, selectors: &[Selector]) -> Result<Vec<Value>, Stall> {
        let objects = selectors.iter().map(|one| self.client.objects(one));
        Ok(all(objects)?.concat())
    }
}
