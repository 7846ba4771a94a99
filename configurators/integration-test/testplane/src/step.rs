//! The spec of a step.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::expectation::Expectations;
use crate::fault::FaultSpec;
use crate::field_path::FieldPath;
use crate::resource::Resource;
use crate::selector::Selector;
use crate::signal::Signal;

/// The default timeout of a step, in seconds.
const DEFAULT_TIMEOUT: u32 = 600;

/// One step of a test. It performs its action, waits for its objects to converge, and then checks `readyCondition` and `expectations`.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Step {
    /// The name in the status and in variables.
    pub name: String,
    /// The objects that the step writes or reads.
    pub resource: Option<Resource>,
    /// An HTTP request in place of a resource.
    pub http: Option<HttpCall>,
    /// A Command in place of a resource.
    pub signal: Option<Signal>,
    /// A fault that starts before the action, and lasts at most until the steps of the round have finished.
    pub fault: Option<FaultSpec>,
    /// The refusal that each write must get.
    pub expect_error: Option<ExpectedError>,
    /// The pause after the action.
    pub wait_seconds: u32,
    /// True if the step does not wait for the objects that it has written. A deletion always waits.
    pub skip_convergence: bool,
    /// The precondition of the expectations.
    pub ready_condition: Expectations,
    /// The expectations.
    pub expectations: Expectations,
    /// The paths of the fields that become variables, by name.
    pub outputs: BTreeMap<String, String>,
    /// The timeout for all stages of one attempt, in seconds. Default: 600.
    pub timeout_seconds: Option<u32>,
    /// The number of further attempts after a failure.
    pub retries: u32,
    /// The objects that the expectations check. If empty, they check the objects of `resource`.
    #[serde(skip)]
    pub subjects: Vec<Selector>,
}

/// An HTTP request. Any status but 2xx fails the step.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct HttpCall {
    pub(crate) method: String,
    pub(crate) url: String,
    #[serde(default)]
    pub(crate) headers: BTreeMap<String, String>,
    pub(crate) body: Option<String>,
}

/// A refusal by the API server.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ExpectedError {
    pub(crate) code: Option<u16>,
    /// A part of the message.
    pub(crate) message: String,
}

impl Step {
    /// Returns the timeout of one attempt, in seconds.
    pub(crate) fn timeout(&self) -> u32 {
        self.timeout_seconds.unwrap_or(DEFAULT_TIMEOUT)
    }

    /// Returns the objects that the step's expectations check by default.
    pub(crate) fn default_subjects(&self) -> Vec<Selector> {
        match &self.resource {
            Some(resource) if self.subjects.is_empty() => resource.subjects(),
            _ => self.subjects.clone(),
        }
    }

    /// Checks the rules that the schema of the CustomResourceDefinition cannot express.
    ///
    /// # Errors
    /// Describes the first error.
    pub fn check(&self) -> Result<(), String> {
        let has_manifest = (self.resource.as_ref()).is_some_and(|r| r.manifest.is_some());
        let actions = [
            self.resource.is_some(),
            self.http.is_some(),
            self.signal.is_some(),
        ];
        if actions.iter().filter(|is_given| **is_given).count() > 1 {
            return Err(
                "the step has several actions; set only one of resource, http and signal"
                    .to_owned(),
            );
        }
        if self.expect_error.is_some() && !has_manifest {
            return Err("expectError needs a manifest".to_owned());
        }
        let acts =
            has_manifest || self.http.is_some() || self.signal.is_some() || self.fault.is_some();
        let is_idle = self.wait_seconds == 0 && self.outputs.is_empty();
        if !acts && is_idle && self.ready_condition.is_empty() && self.expectations.is_empty() {
            return Err("the step is empty; add an action, a wait or an expectation".to_owned());
        }
        let holds = [&self.ready_condition, &self.expectations].map(|one| one.holds_seconds);
        let waits = holds
            .into_iter()
            .fold(self.wait_seconds, u32::saturating_add);
        if waits > self.timeout() {
            return Err(format!(
                "the step waits for {waits} s, but its timeout is {} s; raise timeoutSeconds",
                self.timeout()
            ));
        }
        self.resource.iter().try_for_each(Resource::check)?;
        self.signal.iter().try_for_each(Signal::check)?;
        for path in self.outputs.values() {
            FieldPath::try_from(path.clone())?;
        }
        self.ready_condition.check()?;
        self.expectations.check()
    }
}
