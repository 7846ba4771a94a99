//! The facts from which `configurator simulate` explains a failure. This module is not part of the stable API.

use std::collections::BTreeSet;
use std::sync::Arc;

use serde_json::Value;

pub use crate::golden::GoldenFile;
use crate::outcome::Outcome;
use crate::play::template::Template;
use crate::record::Recorder;
pub use crate::rejections::Rejections;
pub use crate::rules::MissingRules;
use crate::rules::search::search;
use crate::rules::uses::Gap;
use crate::scenario::Scenario;
use crate::{Simulator, SimulatorError, play};

/// A played scenario. Its facts also exist if the scenario broke off.
pub struct Examination {
    /// The result of [`Simulator::play`].
    pub outcome: Result<Outcome, SimulatorError>,
    /// The distinct failures of handlers, in order.
    pub failed_calls: Vec<FailedCall>,
    pub(crate) effects: Value,
    pub(crate) gaps: BTreeSet<Gap>,
}

impl Examination {
    /// Returns whether the outcome is that of a Configurator that does not run.
    #[must_use]
    pub fn is_refused(&self) -> bool {
        matches!(&self.outcome, Ok(outcome) if !outcome.refusals.is_empty())
    }
}

/// A call in which the handler failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FailedCall {
    /// The name of the handler.
    pub handler: String,
    /// The first object of the run.
    pub object: String,
    /// The first line of the error.
    pub message: String,
    /// True if the handler returned the error. The SDKs also return an exception in this way.
    pub has_returned: bool,
}

/// Plays a scenario.
#[must_use]
pub fn examine(simulator: &Simulator, scenario: &Scenario) -> Examination {
    examine_with(simulator, &Template::new(scenario), MissingRules::default())
}

/// Returns the note of an Event about a failed attempt, if nothing shows a failure at the end of the scenario.
#[must_use]
pub fn hidden_failure(outcome: &Outcome) -> Option<&str> {
    let mut events = outcome.events.iter();
    let note = events.find_map(|event| event.strip_prefix("AttemptFailed: "));
    note.filter(|_| outcome.failures.is_empty() && outcome.rejected.is_empty())
}

/// Returns all rules that a played scenario lacks, and the expectations that remain unmet with them.
#[must_use]
pub fn missing_rules(
    simulator: &Simulator,
    scenario: &Scenario,
    golden: &GoldenFile,
    played: &Examination,
) -> (MissingRules, Vec<String>) {
    let template = Template::new(scenario);
    search(scenario, golden, played, &|rules| {
        examine_with(simulator, &template, rules)
    })
}

fn examine_with(
    simulator: &Simulator,
    template: &Template<'_>,
    rules: MissingRules,
) -> Examination {
    let recorder = Arc::new(Recorder::default());
    let mut audit = Audit {
        pasted: rules,
        gaps: BTreeSet::new(),
    };
    let outcome = play::play(&simulator.guest, template, &recorder, Some(&mut audit));
    let effects = recorder.effects.lock();
    Examination {
        outcome,
        failed_calls: effects.failed_calls.clone(),
        effects: effects.to_value(),
        gaps: audit.gaps,
    }
}

/// A request to play a scenario with the `pasted` rules, and to report the remaining `gaps`.
pub(crate) struct Audit {
    pub(crate) pasted: MissingRules,
    pub(crate) gaps: BTreeSet<Gap>,
}
