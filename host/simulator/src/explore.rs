//! Searches for faults that a module does not tolerate.
//!
//! The explorer first runs a scenario unchanged. It then reruns the scenario once for each fault on each request that reaches the sinks, and
//! then with random pairs of faults. Each such rerun is called a world. After each world the host restarts, and the final state must match
//! the state without faults.

mod comparison;
mod injection;
mod report;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use configurator_core::backoff::mix;
use configurator_core::handler::{CallFault, CallLimits, HandlerInput};
use configurator_core::module::RunModule;
use configurator_guest::digest::Digest;
use configurator_guest::log::no_log;
use configurator_guest::module::Module;
use configurator_guest::runtime::GuestRuntime;
use configurator_host::recording::result_as_json;

use self::comparison::{difference, state};
pub use self::report::{Coverage, Entropy, ExplorationReport, Finding, FindingKind};
use crate::SimulatorError;
use crate::faults::SeenRequest;
use crate::play::{End, Played, Unsettled, play_with_faults};
use crate::record::{RecordedCall, Recorder};
use crate::scenario::{InjectedFault, Scenario, Step};

/// The call budget of a world with faults, as a multiple of the calls without faults. [`SPARE_CALLS`] is added to it.
const MANY_CALLS: usize = 20;
const SPARE_CALLS: usize = 200;
/// The call budget of the run without injected faults.
const FIRST_CALLS: usize = 10_000;
/// The offset added to the clock when a call is repeated.
const LATER: Duration = Duration::from_millis(40_271_803);
/// The number of initial occurrences of a request at which faults are injected.
const TIMES: u32 = 2;
/// The maximum number of times that a call is repeated.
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
        scenario,
        chance: exploration.seed,
        max_calls: exploration.max_calls,
        modules: BTreeMap::new(),
        checked: BTreeSet::new(),
        found: BTreeMap::new(),
        entropy: BTreeMap::new(),
        explored: ExplorationReport::default(),
    };
    explorer.explore()?;
    let Explorer {
        mut explored,
        found,
        entropy,
        ..
    } = explorer;
    explored.findings = found.into_values().collect();
    explored.entropy = entropy.into_values().collect();
    Ok(explored)
}

struct Explorer<'a> {
    guest: &'a GuestRuntime,
    scenario: &'a Scenario,
    chance: u64,
    max_calls: usize,
    /// The modules by digest, held here so that they stay compiled between worlds.
    modules: BTreeMap<String, RunModule>,
    /// Fingerprints of the calls that were already repeated. A fingerprint ignores time, seed and run id.
    checked: BTreeSet<Digest>,
    /// The findings, by kind and description.
    found: BTreeMap<(FindingKind, String), Finding>,
    entropy: BTreeMap<String, Entropy>,
    explored: ExplorationReport,
}

/// The outcome of running a world with faults.
enum World {
    /// The world ran to completion and made these requests.
    Played(Vec<SeenRequest>),
    /// The world could not be set up.
    Unplayable,
    /// The call budget was exhausted before the world finished.
    Cut,
}

/// The baseline without faults, against which worlds with faults are compared.
struct Base {
    max_calls: usize,
    is_machine: bool,
    /// True if the scenario deletes an object. A deletion that fails permanently is not retried.
    deletes: bool,
    end: End,
}

impl Explorer<'_> {
    fn explore(&mut self) -> Result<(), SimulatorError> {
        let Some((played, calls)) = self.play(&[], FIRST_CALLS)? else {
            return Ok(());
        };
        let requests = played.requests;
        let end = match played.end {
            Ok(end) => end,
            Err(unsettled) => {
                self.find(FindingKind::Loops, unsettled.to_string(), &[]);
                return Ok(());
            }
        };
        self.judge_writes(&end, &requests, &[]);
        let base = Base {
            max_calls: calls * MANY_CALLS + SPARE_CALLS,
            is_machine: played.is_machine,
            deletes: deletes(&self.scenario.steps),
            end,
        };

        let mut known = BTreeSet::new();
        let mut waiting: VecDeque<InjectedFault> = self.faults_of(&requests, &mut known).into();
        let (mut singles, mut unplayable) = (Vec::new(), 0);
        while let Some(fault) = waiting.pop_front() {
            match self.run_world(&base, std::slice::from_ref(&fault)) {
                World::Played(requests) => {
                    // Requests that a handler makes in response to a fault can fail as well.
                    waiting.extend(self.faults_of(&requests, &mut known));
                    singles.push(fault);
                }
                World::Unplayable => unplayable += 1,
                World::Cut => {
                    waiting.push_front(fault);
                    break;
                }
            }
        }
        self.explored.singles = Coverage {
            worlds: singles.len(),
            of: singles.len() + unplayable + waiting.len(),
        };
        self.pairs(&base, &singles);
        Ok(())
    }

    fn pairs(&mut self, base: &Base, singles: &[InjectedFault]) {
        let all = singles.len() * singles.len().saturating_sub(1) / 2;
        let (mut chosen, mut worlds) = (BTreeSet::new(), 0);
        while chosen.len() < all {
            let (one, other) = (self.below(singles.len()), self.below(singles.len()));
            let pair = (one.min(other), one.max(other));
            if one == other || !chosen.insert(pair) {
                continue;
            }
            let (Some(one), Some(other)) = (singles.get(pair.0), singles.get(pair.1)) else {
                continue;
            };
            match self.run_world(base, &[one.clone(), other.clone()]) {
                World::Played(_) => worlds += 1,
                World::Unplayable => {}
                World::Cut => break,
            }
        }
        self.explored.pairs = Coverage { worlds, of: all };
    }

    const fn calls_left(&self) -> usize {
        self.max_calls.saturating_sub(self.explored.calls)
    }

    fn below(&mut self, end: usize) -> usize {
        self.chance = mix(self.chance);
        usize::try_from(self.chance % end.max(1) as u64).unwrap_or_default()
    }

    /// Returns all new faults that can be injected into these requests. Faults for the first request of each name come first.
    fn faults_of(
        &self,
        requests: &[SeenRequest],
        known: &mut BTreeSet<(String, String, u32)>,
    ) -> Vec<InjectedFault> {
        let mut points = Vec::new();
        for request in requests {
            let same = points
                .iter()
                .filter(|(_, other, _): &&(usize, &SeenRequest, u32)| {
                    other.request == request.request
                })
                .count();
            for after in 0..request.times.min(TIMES) {
                let point = (request.request.clone(), request.object.clone(), after);
                if known.insert(point) {
                    points.push((same, request, after));
                }
            }
        }
        points.sort_by_key(|(same, _, after)| (*same, *after));
        points
            .into_iter()
            .flat_map(|(_, request, after)| injection::faults(request, after))
            .collect()
    }

    /// Runs the scenario with these faults and checks the result.
    fn run_world(&mut self, base: &Base, faults: &[InjectedFault]) -> World {
        let played = match self.play(faults, base.max_calls) {
            Ok(Some((played, _))) => played,
            Ok(None) => return World::Cut,
            Err(error) => {
                self.explored.unplayable.insert(error.to_string());
                return World::Unplayable;
            }
        };
        match &played.end {
            Err(unsettled) => self.find(FindingKind::Loops, unsettled.to_string(), faults),
            Ok(end) => {
                if state(&end.outcome) == state(&base.end.outcome) {
                    self.judge_writes(end, &played.requests, faults);
                }
                self.judge_end(base, end, faults);
            }
        }
        World::Played(played.requests)
    }

    /// Checks that nothing changes after all work is done.
    fn judge_writes(&mut self, end: &End, requests: &[SeenRequest], faults: &[InjectedFault]) {
        if !end.outcome.failures.is_empty() {
            return;
        }
        for request in requests.iter().filter(|request| request.has_changed) {
            let what = format!(
                "request {} changes something each time that the host starts, though nothing else has changed",
                request.request
            );
            self.find(FindingKind::WritesAgain, what, faults);
        }
    }

    /// Checks that a transient fault has no lasting effect.
    fn judge_end(&mut self, base: &Base, end: &End, faults: &[InjectedFault]) {
        let (Some(wanted), Some(found)) = (&base.end.again, &end.again) else {
            return;
        };
        // A machine may legitimately end in a different phase.
        let has_failed_permanently = end.outcome.failures != base.end.outcome.failures;
        if base.is_machine || (has_failed_permanently && base.deletes) {
            return;
        }
        if found.failures != wanted.failures {
            let more = found.failures.keys();
            let more = more.filter(|object| !wanted.failures.contains_key(*object));
            // The scenario's own faults may still be active.
            for object in more.filter(|_| self.scenario.faults.is_empty()) {
                let what = format!(
                    "{object} failed permanently, and still fails after a restart of the host"
                );
                self.find(FindingKind::NeverConverges, what, faults);
            }
            return;
        }
        if let Some(place) = difference(&state(wanted), &state(found)) {
            let what = format!("the final state differs at {place}");
            self.find(FindingKind::NeverConverges, what, faults);
        }
    }

    /// Runs the scenario with these faults and checks its calls. Returns the result and the number of calls, or `None` if the call budget is
    /// exhausted.
    fn play(
        &mut self,
        faults: &[InjectedFault],
        max_calls: usize,
    ) -> Result<Option<(Played, usize)>, SimulatorError> {
        let left = self.calls_left();
        if left == 0 {
            return Ok(None);
        }
        let recorder = Arc::new(Recorder::of_calls(max_calls.min(left)));
        let played = play_with_faults(self.guest, self.scenario, faults, &recorder, true);
        let calls = recorder.take_calls();
        self.explored.calls += calls.len();
        let played = played?;
        for call in &calls {
            self.modules
                .insert(call.module.digest().to_owned(), call.module.clone());
            self.judge_call(call, faults);
        }
        let is_cut = left < max_calls && matches!(played.end, Err(Unsettled::Calls(_)));
        Ok((!is_cut).then_some((played, calls.len())))
    }

    fn judge_call(&mut self, call: &RecordedCall, faults: &[InjectedFault]) {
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
                // The handler was not called.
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
                self.find(kind, format!("handler {handler}: {first}"), faults);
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
            input.context.now = input.context.now.after(LATER);
        };
        // Derive the seed the same way as a host.
        let reseeded = |input: &mut HandlerInput| {
            input.context.seed = mix(input.context.seed) >> 11;
        };
        let same = differs(&|_| {});
        let other = differs(&|input| {
            later(input);
            reseeded(input);
        });
        let entropy = match (&same, other) {
            (None, Some(place)) => Some(Entropy {
                handler: handler.clone(),
                is_of_clock: differs(&later).is_some(),
                is_of_seed: differs(&reseeded).is_some(),
                place,
            }),
            _ => None,
        };
        self.explored.calls += calls;
        if let Some(place) = same {
            let what =
                format!("handler {handler} returns a different output for the same input: {place}");
            self.find(FindingKind::Differs, what, faults);
        }
        if let Some(entropy) = entropy {
            let known = self
                .entropy
                .entry(handler.clone())
                .or_insert_with(|| entropy.clone());
            known.is_of_clock |= entropy.is_of_clock;
            known.is_of_seed |= entropy.is_of_seed;
        }
    }

    fn find(&mut self, kind: FindingKind, what: String, faults: &[InjectedFault]) {
        let found = self.found.entry((kind, what.clone()));
        let finding = found.or_insert_with(|| Finding {
            kind,
            what,
            faults: faults.to_vec(),
            worlds: 0,
        });
        finding.worlds += 1;
    }
}

fn deletes(steps: &[Step]) -> bool {
    steps.iter().any(|step| match step {
        Step::Delete(_) => true,
        Step::Restart { meanwhile } => deletes(meanwhile),
        Step::Apply(_) | Step::Status(_) | Step::Config(_) | Step::Secrets(_) | Step::Wait(_) => {
            false
        }
    })
}

/// Returns a digest of the call that ignores the values that differ in each run.
fn fingerprint(handler: &str, input: &HandlerInput) -> Digest {
    let mut input = input.clone();
    input.context.now = configurator_core::time::Timestamp::default();
    input.context.seed = 0;
    input.context.run_id = String::new();
    let text = serde_json::to_vec(&(handler, input)).unwrap_or_default();
    Digest::of(&text)
}
