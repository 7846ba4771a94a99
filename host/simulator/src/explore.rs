//! Searches for faults that a module does not tolerate.
//!
//! The explorer first runs a scenario unchanged. It then reruns the scenario once for each fault on each request that reaches the sinks,
//! and then with random pairs of faults. Each such rerun is called a world. At the end of each world, the host restarts, and the final
//! state must match the state without faults.

mod comparison;
mod injection;
mod report;
mod search;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use configurator_core::backoff::mix;
use configurator_core::handler::{CallFault, CallLimits, HandlerInput};
use configurator_core::module::RunModule;
use configurator_guest::digest::Digest;
use configurator_guest::log::no_log;
use configurator_guest::module::Module;
use configurator_guest::runtime::GuestRuntime;
use configurator_host::internal::recording::result_as_json;

use self::comparison::{difference, state};
pub use self::report::{Coverage, ExplorationReport, Finding, FindingKind, VaryingHandler};
pub use self::search::{FaultSearch, Strategy};
use crate::SimulatorError;
use crate::faults::SeenRequest;
use crate::play::template::Template;
use crate::play::{FinalState, ScenarioResult, SettleError, play_with_faults};
use crate::record::{RecordedCall, Recorder};
use crate::scenario::{InjectedFault, Scenario, Step};

/// The call budget of a world with faults, as a multiple of the calls without faults. The explorer adds [`SPARE_CALLS`] to it.
const CALL_BUDGET_FACTOR: usize = 20;
const SPARE_CALLS: usize = 200;
/// The call budget of the baseline, which has no injected faults.
const BASELINE_CALLS: usize = 10_000;
/// The offset that the explorer adds to the clock when it repeats a call.
const CLOCK_OFFSET: Duration = Duration::from_millis(40_271_803);
/// The number of occurrences of each request that the explorer injects faults into, starting with the first.
const INJECTED_OCCURRENCES: u32 = 2;
/// The maximum number of times that the explorer repeats a call.
const REPEATS: usize = 4;

/// The settings of an exploration.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Exploration {
    /// The seed for choosing pairs of faults. The same seed produces the same findings.
    pub seed: u64,
    /// The maximum number of handler calls, including repeated calls.
    pub max_calls: usize,
}

impl Default for Exploration {
    fn default() -> Self {
        Self {
            seed: 1,
            max_calls: 2_000,
        }
    }
}

pub(super) fn explore(
    guest: &GuestRuntime,
    scenario: &Scenario,
    exploration: &Exploration,
) -> Result<ExplorationReport, SimulatorError> {
    let mut explorer = Explorer {
        guest,
        template: Template::new(scenario),
        max_calls: exploration.max_calls,
        modules: BTreeMap::new(),
        checked: BTreeSet::new(),
        findings: BTreeMap::new(),
        found_in_world: BTreeSet::new(),
        varying_handlers: BTreeMap::new(),
        report: ExplorationReport::default(),
    };
    explorer.explore(exploration.seed)?;
    let Explorer {
        mut report,
        findings,
        varying_handlers,
        ..
    } = explorer;
    report.findings = findings.into_values().collect();
    report.varying_handlers = varying_handlers.into_values().collect();
    Ok(report)
}

struct Explorer<'a> {
    guest: &'a GuestRuntime,
    template: Template<'a>,
    max_calls: usize,
    /// The modules by digest. The explorer holds them so that they stay compiled between worlds.
    modules: BTreeMap<String, RunModule>,
    /// Fingerprints of the calls that the explorer has already repeated. A fingerprint ignores time, seed and run id.
    checked: BTreeSet<Digest>,
    /// The findings, by kind and description.
    findings: BTreeMap<(FindingKind, String), Finding>,
    /// The keys of the findings that the explorer has already recorded in the current world.
    found_in_world: BTreeSet<(FindingKind, String)>,
    varying_handlers: BTreeMap<String, VaryingHandler>,
    report: ExplorationReport,
}

/// The outcome of running a world with faults.
enum WorldOutcome {
    /// The world ran to completion and made these requests.
    Completed(Vec<SeenRequest>),
    /// The setup of the world failed.
    SetupFailed,
    /// The explorer exhausted its call budget before the world finished.
    OutOfBudget,
}

/// The baseline without faults, against which the explorer compares worlds with faults.
struct Baseline {
    max_calls: usize,
    is_machine: bool,
    /// True if the scenario deletes an object. The host does not retry a deletion that fails permanently.
    deletes: bool,
    end: FinalState,
}

impl Explorer<'_> {
    fn explore(&mut self, seed: u64) -> Result<(), SimulatorError> {
        let Some((played, calls)) = self.play(&[], BASELINE_CALLS)? else {
            return Ok(());
        };
        let requests = played.requests;
        let end = match played.end {
            Ok(end) => end,
            Err(unsettled) => {
                self.add_finding(FindingKind::Loops, unsettled.to_string(), &[]);
                return Ok(());
            }
        };
        self.check_writes(&end, &requests, &[]);
        let baseline = Baseline {
            max_calls: calls * CALL_BUDGET_FACTOR + SPARE_CALLS,
            is_machine: played.is_machine,
            deletes: deletes(&self.template.scenario.steps),
            end,
        };

        let mut known = BTreeSet::new();
        let faults = self.faults_of(&requests, &mut known);
        self.report.singles.total = faults.len();
        let mut attempts = FaultSearch::new(faults, Strategy::Pairs, seed);
        while let Some(faults) = attempts.next() {
            match (self.run_world(&baseline, &faults), faults.len()) {
                (WorldOutcome::Completed(requests), 1) => {
                    // Requests that a handler makes in response to a fault can fail as well.
                    let more = self.faults_of(&requests, &mut known);
                    self.report.singles.worlds += 1;
                    self.report.singles.total += more.len();
                    attempts.add(more);
                }
                (WorldOutcome::Completed(_), _) => self.report.pairs.worlds += 1,
                (WorldOutcome::SetupFailed, 1) => attempts.discard_single(),
                (WorldOutcome::SetupFailed, _) => {}
                (WorldOutcome::OutOfBudget, _) => break,
            }
        }
        self.report.pairs.total = search::pairs_of(self.report.singles.worlds);
        Ok(())
    }

    const fn calls_left(&self) -> usize {
        self.max_calls.saturating_sub(self.report.calls)
    }

    /// Returns all new faults that the explorer can inject into these requests. Faults for the first request of each name come first.
    fn faults_of(
        &self,
        requests: &[SeenRequest],
        known: &mut BTreeSet<(String, String, u32)>,
    ) -> Vec<InjectedFault> {
        let mut points = Vec::new();
        for request in requests {
            let rank = points
                .iter()
                .filter(|(_, other, _): &&(usize, &SeenRequest, u32)| {
                    other.request == request.request
                })
                .count();
            for after in 0..request.times.min(INJECTED_OCCURRENCES) {
                let point = (request.request.clone(), request.object.clone(), after);
                if known.insert(point) {
                    points.push((rank, request, after));
                }
            }
        }
        points.sort_by_key(|(rank, _, after)| (*rank, *after));
        points
            .into_iter()
            .flat_map(|(_, request, after)| injection::faults(request, after))
            .collect()
    }

    /// Runs the scenario with these faults and checks the result.
    fn run_world(&mut self, baseline: &Baseline, faults: &[InjectedFault]) -> WorldOutcome {
        let played = match self.play(faults, baseline.max_calls) {
            Ok(Some((played, _))) => played,
            Ok(None) => return WorldOutcome::OutOfBudget,
            Err(error) => {
                self.report.setup_errors.insert(error.to_string());
                return WorldOutcome::SetupFailed;
            }
        };
        match &played.end {
            Err(unsettled) => self.add_finding(FindingKind::Loops, unsettled.to_string(), faults),
            Ok(end) => {
                if state(&end.outcome) == state(&baseline.end.outcome) {
                    self.check_writes(end, &played.requests, faults);
                }
                self.check_final_state(baseline, end, faults);
            }
        }
        WorldOutcome::Completed(played.requests)
    }

    /// Checks that nothing changes after all work is done.
    fn check_writes(
        &mut self,
        end: &FinalState,
        requests: &[SeenRequest],
        faults: &[InjectedFault],
    ) {
        if !end.outcome.failures.is_empty() {
            return;
        }
        for request in requests.iter().filter(|request| request.has_changed) {
            let description = format!(
                "request {} changes something each time that the host starts, though nothing else has changed",
                request.request
            );
            self.add_finding(FindingKind::NotIdempotent, description, faults);
        }
    }

    /// Checks that a transient fault has no lasting effect.
    fn check_final_state(
        &mut self,
        baseline: &Baseline,
        end: &FinalState,
        faults: &[InjectedFault],
    ) {
        let (Some(expected), Some(actual)) = (&baseline.end.after_restart, &end.after_restart)
        else {
            return;
        };
        // A machine may legitimately end in a different phase.
        let has_failed_permanently = end.outcome.failures != baseline.end.outcome.failures;
        if baseline.is_machine || (has_failed_permanently && baseline.deletes) {
            return;
        }
        if actual.failures != expected.failures {
            let new_failures = actual.failures.keys();
            let new_failures =
                new_failures.filter(|object| !expected.failures.contains_key(*object));
            // The scenario's own faults may still be active.
            for object in new_failures.filter(|_| self.template.scenario.faults.is_empty()) {
                let description = format!(
                    "{object} failed permanently, and still fails after a restart of the host"
                );
                self.add_finding(FindingKind::NeverConverges, description, faults);
            }
            return;
        }
        if let Some(path) = difference(&state(expected), &state(actual)) {
            let description = format!("the final state differs at {path}");
            self.add_finding(FindingKind::NeverConverges, description, faults);
        }
    }

    /// Runs the scenario with these faults and checks its calls. Returns the result and the number of calls, or `None` if the call budget
    /// is exhausted.
    fn play(
        &mut self,
        faults: &[InjectedFault],
        max_calls: usize,
    ) -> Result<Option<(ScenarioResult, usize)>, SimulatorError> {
        let remaining = self.calls_left();
        if remaining == 0 {
            return Ok(None);
        }
        self.found_in_world.clear();
        let recorder = Arc::new(Recorder::with_call_limit(max_calls.min(remaining)));
        let played = play_with_faults(self.guest, &self.template, faults, &recorder, true, None);
        let calls = recorder.take_calls();
        self.report.calls += calls.len();
        let played = played?;
        for call in &calls {
            self.modules
                .insert(call.module.digest().to_owned(), call.module.clone());
            self.check_call(call, faults);
        }
        let is_out_of_budget =
            remaining < max_calls && matches!(played.end, Err(SettleError::CallLimit(_)));
        Ok((!is_out_of_budget).then_some((played, calls.len())))
    }

    fn check_call(&mut self, call: &RecordedCall, faults: &[InjectedFault]) {
        let handler = &call.handler;
        if let Err(fault) = &call.result {
            let kind = match fault {
                CallFault::Handler(_) => None,
                CallFault::Deadline { .. } => Some(FindingKind::Loops),
                CallFault::Trap { .. }
                | CallFault::Memory { .. }
                | CallFault::Stack { .. }
                | CallFault::OutputTooLarge { .. }
                | CallFault::StatusTooLarge { .. }
                | CallFault::InvalidOutput { .. }
                | CallFault::UnknownHandler { .. } => Some(FindingKind::Traps),
                // The host did not call the handler.
                CallFault::InputTooLarge { .. } | CallFault::Host { .. } => return,
            };
            if let Some(kind) = kind {
                let text = match fault {
                    // Omit the elapsed time, which differs in every run.
                    CallFault::Deadline { deadline, .. } => {
                        format!("it exceeded its deadline of {deadline:?}")
                    }
                    fault => fault.to_string(),
                };
                let first = text.lines().next().unwrap_or_default();
                self.add_finding(kind, format!("handler {handler}: {first}"), faults);
                return;
            }
        }
        let Some(module) = call.module.get::<Module>() else {
            return;
        };
        if self.calls_left() < REPEATS || !self.checked.insert(fingerprint(handler, &call.input)) {
            return;
        }
        let limits = CallLimits {
            instance_calls: 1,
            ..call.limits
        };
        let guest = self.guest;
        let mut calls = 0;
        let mut differs = |change: &dyn Fn(&mut HandlerInput)| {
            calls += 1;
            let mut input = HandlerInput::clone(&call.input);
            change(&mut input);
            let report = guest.call_blocking(&module, handler, &input, &limits, no_log());
            if matches!(report.result, Err(CallFault::Deadline { .. })) {
                return None;
            }
            difference(
                &result_as_json(&call.result),
                &result_as_json(&report.result),
            )
        };
        let later = |input: &mut HandlerInput| {
            input.context.now = input.context.now.after(CLOCK_OFFSET);
        };
        // Derive the seed in the same way as a host does.
        let reseeded = |input: &mut HandlerInput| {
            input.context.seed = mix(input.context.seed) >> 11;
        };
        let repeated_difference = differs(&|_| {});
        let varied_difference = differs(&|input| {
            later(input);
            reseeded(input);
        });
        let varying = match (&repeated_difference, varied_difference) {
            (None, Some(path)) => Some(VaryingHandler {
                handler: handler.clone(),
                depends_on_clock: differs(&later).is_some(),
                depends_on_seed: differs(&reseeded).is_some(),
                path,
            }),
            _ => None,
        };
        self.report.calls += calls;
        if let Some(path) = repeated_difference {
            let description =
                format!("handler {handler} returns a different output for the same input: {path}");
            self.add_finding(FindingKind::Nondeterministic, description, faults);
        }
        if let Some(varying) = varying {
            let known = self
                .varying_handlers
                .entry(handler.clone())
                .or_insert_with(|| varying.clone());
            known.depends_on_clock |= varying.depends_on_clock;
            known.depends_on_seed |= varying.depends_on_seed;
        }
    }

    fn add_finding(&mut self, kind: FindingKind, description: String, faults: &[InjectedFault]) {
        let key = (kind, description.clone());
        if !self.found_in_world.insert(key.clone()) {
            return;
        }
        let finding = self.findings.entry(key).or_insert_with(|| Finding {
            kind,
            description,
            faults: faults.to_vec(),
            worlds: 0,
        });
        finding.worlds += 1;
    }
}

fn deletes(steps: &[Step]) -> bool {
    steps.iter().any(|step| match step {
        Step::Delete(_) => true,
        Step::Restart { while_stopped } => deletes(while_stopped),
        Step::Apply(_)
        | Step::Status(_)
        | Step::Scale(_)
        | Step::Denied { .. }
        | Step::Refused(_)
        | Step::Config(_)
        | Step::Secrets(_)
        | Step::Expect(_)
        | Step::Wait(_) => false,
    })
}

/// Returns a digest of the call. The digest ignores the time, seed and run id, which differ in each run.
fn fingerprint(handler: &str, input: &HandlerInput) -> Digest {
    let mut input = input.clone();
    input.context.now = configurator_core::time::Timestamp::default();
    input.context.seed = 0;
    input.context.run_id = String::new();
    let text = serde_json::to_vec(&(handler, input)).unwrap_or_default();
    Digest::of(&text)
}
