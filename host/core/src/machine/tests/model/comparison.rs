//! Applies each event to the engine and to the specification, and describes both states.

use super::generator::PHASES;
use super::spec::{Activity, Spec};
use super::*;

/// The engine, the specification, and a snapshot of both from the last write of the state.
pub struct Comparison {
    pub machine: Machine,
    pub harness: Harness,
    pub spec: Spec,
    pub stored: (State, Spec),
    pub commands: usize,
}

/// The state of a node, on which the engine and the specification must agree.
#[derive(PartialEq, Debug)]
struct NodeSummary {
    done: bool,
    failed: bool,
    fatal: bool,
    /// The entry number, the number of failures and the activity of a leaf.
    leaf: Option<(u32, u32, Activity)>,
}

impl Comparison {
    pub fn new(machine: Machine) -> Self {
        Self {
            harness: Harness::new(machine.clone()),
            machine,
            spec: Spec::default(),
            stored: (State::default(), Spec::default()),
            commands: 0,
        }
    }

    /// Applies the event that the three bytes select.
    pub fn apply_event(&mut self, [kind, target, variant]: [u8; 3]) {
        let machine = self.machine.clone();
        let before = self.harness.stored;
        let running: Vec<String> = self.harness.running.keys().cloned().collect();
        let some_running = running
            .get(usize::from(target) % running.len().max(1))
            .cloned();
        self.spec.entered.clear();
        self.spec.transitions = 0;
        self.harness.log.clear();
        let name = ["s0", "s1", APPROVED][usize::from(target % 3)].to_owned();
        let now = self.harness.now;
        match kind % 16 {
            0..=6 if some_running.is_some() => {
                let path = some_running.unwrap();
                let ending = match variant % 16 {
                    0..=5 => Ending::Done(None),
                    6 => Ending::Done(Some("P2".into())),
                    7 => Ending::Again(0),
                    8 => Ending::Again(5),
                    9 => Ending::Wait(None, Some(name), false),
                    10 => Ending::Wait(Some(9), None, true),
                    11 => Ending::Wait(None, None, false),
                    12 => Ending::Failed {
                        is_fatal: variant > 128,
                        is_unknown: false,
                        code: Some(if variant > 192 { "by hand" } else { "fixable" }),
                    },
                    13 | 14 => Ending::Failed {
                        is_fatal: variant > 208,
                        is_unknown: false,
                        code: None,
                    },
                    _ => Ending::Failed {
                        is_fatal: false,
                        is_unknown: variant > 128,
                        code: None,
                    },
                };
                self.spec.ended(&machine, &path, &ending, now);
                self.harness.end(&path, ending.to_end());
            }
            7 if variant % 3 == 0 && some_running.is_some() => {
                let path = some_running.unwrap();
                let token = self.harness.running[&path].token;
                if self.spec.superseded(&machine, &path, now) {
                    self.harness.running.remove(&path);
                }
                self.harness.dispatch(Event::Superseded { token });
            }
            7 if some_running.is_some() => {
                let path = some_running.unwrap();
                let token = self.harness.running[&path].token;
                self.spec.leaves.get_mut(&path).unwrap().is_sent = true;
                self.harness.dispatch(Event::Sending { token });
            }
            8 | 9 => {
                self.harness.now = now.after(Duration::from_secs(u64::from(variant % 16)));
                self.spec.tick(&machine, self.harness.now);
                self.harness.dispatch(Event::Tick);
            }
            10 => {
                // Simulate a crash. The engine and the specification return to the last stored state.
                let (stored, spec) = self.stored.clone();
                self.spec = spec;
                let (memento, _) = Memento::of(&machine, &stored).unwrap();
                self.harness.state = memento.into_state().unwrap();
                assert_eq!(self.harness.state, stored);
                self.spec.entered.clear();
                self.spec.transitions = 0;
                self.harness.running.clear();
                self.harness.checks.clear();
                self.spec.recovered(&machine, now);
                self.harness.dispatch(Event::Recovered);
            }
            11 => {
                let version = variant % 3;
                self.spec.changed(&machine, version);
                self.spec.settle(&machine, now);
                let version = version.to_string();
                let object = object();
                self.harness
                    .dispatch(Event::Changed(ObservedVersion { object, version }));
            }
            12 => {
                let (token, index) = match self.harness.checks.last() {
                    Some(check) => *check,
                    None => return,
                };
                if self.spec.checking == Some(index) {
                    self.check(&machine, variant % 3 == 0, now);
                }
                self.harness.checks.clear();
                let passed = variant % 3 == 0;
                self.harness.dispatch(Event::Checked { token, passed });
            }
            13 | 14 => {
                self.commands += usize::from(target != 7);
                let uid = format!("c{}", self.commands);
                let verb = match variant % 9 {
                    0 => Verb::Cancel,
                    1 | 2 => Verb::Resume(None),
                    3 => Verb::Resume(Some(RecoverFrom::FirstStep)),
                    4 => Verb::Restart,
                    5 => Verb::Signal(Signal { name, data: None }),
                    6 => Verb::Approve,
                    _ => {
                        let phase = match target % 4 {
                            0 => self.spec.unfinished.clone().unwrap_or_default(),
                            _ => self.spec.phase.clone(),
                        };
                        let all = Spec::all(&machine, &phase);
                        let node = all.get(usize::from(target) % all.len().max(1));
                        let node = node.map_or("P0/nothing", |(path, _)| path).to_owned();
                        Verb::Skip {
                            node,
                            reason: "so".into(),
                        }
                    }
                };
                self.spec.command(&machine, &uid, &verb, now);
                self.harness.command(&uid, verb);
            }
            _ => {
                let (is_changed, is_canceled) = (variant % 2 == 0, variant % 16 == 5);
                self.spec.observed(&machine, is_changed, is_canceled, now);
                self.harness.dispatch(Event::Observed {
                    is_changed,
                    is_canceled,
                });
            }
        }
        if self.harness.stored > before {
            self.stored = (self.harness.state.clone(), self.spec.clone());
        }
    }

    fn check(&mut self, machine: &Machine, passed: bool, now: Timestamp) {
        let index = self.spec.checking.take().unwrap();
        let PhaseKind::Stable(checks) = &machine.phase(&self.spec.phase).unwrap().kind else {
            panic!("only stable phases are checked");
        };
        if !passed {
            self.spec.checking = Some(index + 1).filter(|next| *next < checks.len());
        } else if self.spec.enter(machine, &checks[index].to, now) {
            self.spec.settle(machine, now);
        }
    }

    /// Renders the machine with one line per node.
    pub fn shape(&self) -> String {
        let mut text = String::new();
        for phase in &self.machine.phases {
            if let PhaseKind::Active {
                on_done, on_error, ..
            } = &phase.kind
            {
                writeln!(text, "{} {on_done:?} {on_error:?}", phase.name).unwrap();
            }
            for (path, node) in Spec::all(&self.machine, &phase.name) {
                let kind = match &node.kind {
                    NodeKind::Leaf { once, .. } => format!("leaf, once {once}"),
                    NodeKind::Serial(_) => "serial".to_owned(),
                    NodeKind::Parallel(_) => "parallel".to_owned(),
                    NodeKind::Flow(flow) => {
                        format!("flow {:?} {:?}", flow.recover_from, flow.when_unfinished)
                    }
                };
                writeln!(text, "  {path}: {kind} {:?} {:?}", node.retry, node.timeout).unwrap();
            }
        }
        text
    }

    /// Returns the observable state of the engine, and the expected state.
    pub fn observe(&self) -> (String, String) {
        let state = &self.harness.state;
        let spec = &self.spec;
        let mut engine = format!(
            "phase {} halted {} unfinished {:?} then {:?} signals {:?} checking {:?}\n",
            state.phase,
            state.is_halted,
            state.unfinished,
            state.after_unfinished,
            state
                .signals
                .iter()
                .map(|signal| &signal.name)
                .collect::<Vec<_>>(),
            state.checking.map(|(_, index)| index),
        );
        let mut expected = format!(
            "phase {} halted {} unfinished {:?} then {:?} signals {:?} checking {:?}\n",
            spec.phase,
            spec.halted,
            spec.unfinished,
            spec.deferred_phase,
            spec.signals,
            spec.checking,
        );
        for phase in PHASES {
            for (path, node) in Spec::all(&self.machine, phase) {
                let found = state.node(&path).cloned().unwrap_or_default();
                // Only a leaf has an entry number, a failure count and an activity.
                let leaf = node.is_leaf().then(|| spec.leaf(&path));
                let actual = NodeSummary {
                    done: found.done,
                    failed: found.failed,
                    fatal: found.fatal,
                    leaf: node
                        .is_leaf()
                        .then(|| (found.leaf.entry, found.leaf.failures, activity_of(&found))),
                };
                let specified = NodeSummary {
                    done: spec.done(node, &path),
                    failed: spec.failed(node, &path),
                    fatal: spec.fatal(node, &path),
                    leaf: leaf.map(|leaf| (leaf.entry, leaf.failures, leaf.activity)),
                };
                // Formatting every node would dominate the time of the test.
                if actual != specified {
                    engine += &format!("{path} {actual:?}\n");
                    expected += &format!("{path} {specified:?}\n");
                }
            }
        }
        for (path, entry) in &self.harness.running {
            if entry.handler == "fix".into() {
                engine += &format!("{path} is being remedied\n");
            }
        }
        for (path, leaf) in &spec.leaves {
            if leaf.activity == Activity::Running && leaf.remedy.is_some() {
                expected += &format!("{path} is being remedied\n");
            }
        }
        let entered = |line: &&str| line.starts_with("enter ");
        for line in self.harness.log.lines().filter(entered) {
            engine += line;
            engine.push('\n');
        }
        for (position, (path, entry, attempt, cause)) in spec.entered.iter().enumerate() {
            // An entry that the same event canceled never started.
            let is_last = spec
                .entered
                .iter()
                .skip(position + 1)
                .all(|other| other.0 != *path);
            if !is_last || spec.leaf(path).activity != Activity::Running {
                continue;
            }
            expected += &format!("enter {path} {entry}/{attempt} {}\n", cause_text(cause));
        }
        (engine, expected)
    }
}

/// Returns the lines that only one of the two texts has.
pub fn difference(engine: &str, expected: &str) -> String {
    let only = |text: &str, other: &str, source: &str| {
        let lines = text
            .lines()
            .filter(|line| !other.lines().any(|known| known == *line));
        lines
            .map(|line| format!("{source}: {line}\n"))
            .collect::<String>()
    };
    only(engine, expected, "the engine") + &only(expected, engine, "the specification")
}

fn activity_of(node: &NodeState) -> Activity {
    use crate::machine::state::LeafStatus;
    match node.leaf.status.clone() {
        LeafStatus::Idle => Activity::Idle,
        LeafStatus::Ready(cause) => Activity::Ready(cause_name(&cause)),
        LeafStatus::Running { .. } => Activity::Running,
        LeafStatus::Due { at, cause } => Activity::Due(at, cause_name(&cause)),
        LeafStatus::Waiting {
            until,
            signals,
            objects,
        } => Activity::Waiting(until, signals, !objects.is_empty()),
    }
}

fn cause_name(cause: &Cause) -> &'static str {
    match cause {
        Cause::Entered => "entered",
        Cause::Retry => "retry",
        Cause::Again => "again",
        Cause::Timer => "timer",
        Cause::Signal(_) => "signal",
        Cause::Changed(_) => "changed",
        Cause::Recovered => "recovered",
    }
}

fn cause_text(cause: &str) -> String {
    let cause = match cause {
        "entered" => Cause::Entered,
        "retry" => Cause::Retry,
        "again" => Cause::Again,
        "timer" => Cause::Timer,
        "changed" => Cause::Changed(object()),
        "recovered" => Cause::Recovered,
        signal if signal.ends_with(APPROVAL) => Cause::Signal(Signal {
            name: APPROVED.into(),
            data: Some(Document::of(&json!({"by": "ann", "verified": true})).unwrap()),
        }),
        signal => Cause::Signal(Signal {
            name: signal.trim_start_matches("signal ").into(),
            data: None,
        }),
    };
    format!("{cause:?}")
}
