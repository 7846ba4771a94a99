//! Drives a queue by hand. The harness logs the actions of the queue, and each test ends the runs.

mod batches;
mod deletions;
mod laws;
mod members;
mod origins;
mod rate_limiter;
mod refusals;
mod requeue;
mod rollouts;
mod runs;
mod schedules;
mod slots;
mod throttling;

use std::collections::BTreeMap;

use expect_test::{Expect, expect};
use proptest::prelude::*;

use super::*;
use crate::configurator::{BatchOptions, DeletionDetection, SetOptions};
use crate::content::ContentDigest;
use crate::document::Document;
use crate::fault::FaultKind;
use crate::fixtures::{at, configurator, content, failure, key, set_options};
use crate::run::{DepartedMember, Finish, MAX_POLL_INTERVAL, Pause, RunEnd, RunOutcome};

/// A test harness with a queue, its clock, and its runs in progress.
struct Harness {
    queue: Queue<()>,
    now: Timestamp,
    in_flight: BTreeMap<Ticket, Vec<RunMember>>,
    text: String,
}

impl Harness {
    fn new(configurator: Configurator) -> Self {
        let queue = Queue::new(Arc::new(configurator), 7);
        Self {
            queue,
            now: at(0),
            in_flight: BTreeMap::new(),
            text: String::new(),
        }
    }

    fn listed(configurator: Configurator) -> Self {
        let mut harness = Self::new(configurator);
        harness.queue.list("");
        let actions = harness.queue.listed("", Vec::new(), true, harness.now);
        harness.record(actions);
        harness.text.clear();
        harness
    }

    fn observe(&mut self, name: &str, number: u64) -> &mut Self {
        self.observe_with_uid(name, &format!("{name}-uid"), number)
    }

    fn observe_with_uid(&mut self, name: &str, uid: &str, number: u64) -> &mut Self {
        let observed = ObjectObservation {
            key: key(name),
            uid: uid.into(),
            version: Some(number),
            content: content(number),
            object: Document::empty_object(),
            deleting_since: None,
            appeared_at: None,
        };
        let actions = self.queue.observe(observed, None, self.now);
        self.record(actions)
    }

    fn gone(&mut self, name: &str) -> &mut Self {
        let actions = self
            .queue
            .gone(&key(name), &format!("{name}-uid"), self.now);
        self.record(actions)
    }

    fn end(&mut self, name: &str, finish: Finish) -> &mut Self {
        let ticket = self.ticket_of(name);
        let outcome = self.finished(ticket, finish);
        let actions = self.queue.end(ticket, outcome, self.now);
        self.record(actions)
    }

    fn succeed(&mut self, name: &str) -> &mut Self {
        self.end(name, Finish::Succeeded)
    }

    /// Fails the first run of each object, which makes the objects suspects (objects that may delay others).
    fn make_suspects(&mut self, names: &[&str]) -> &mut Self {
        for name in names {
            let failed = Finish::Failed {
                failure: failure(FaultKind::ResourceGeneric),
                failures: 1,
            };
            self.observe(name, 1).end(name, failed);
        }
        self.text.clear();
        self
    }

    fn finished(&mut self, ticket: Ticket, finish: Finish) -> RunOutcome<()> {
        let members = self.in_flight.remove(&ticket).unwrap();
        RunOutcome::new(RunEnd::Finished(finish), (), members)
    }

    fn ticket_of(&self, name: &str) -> Ticket {
        let contains_object =
            |members: &Vec<RunMember>| members.iter().any(|member| member.key == key(name));
        *self
            .in_flight
            .iter()
            .find(|(_, members)| contains_object(members))
            .expect("a run of this object")
            .0
    }

    fn wait(&mut self, millis: u64) -> &mut Self {
        self.now = self.now.after(Duration::from_millis(millis));
        let actions = self.queue.tick(self.now);
        self.record(actions)
    }

    fn record(&mut self, actions: Vec<Action<()>>) -> &mut Self {
        for action in actions {
            let line = match action {
                Action::Start {
                    ticket,
                    members,
                    chain,
                    attempts,
                    is_suspect: _,
                } => {
                    let names: Vec<String> = members
                        .iter()
                        .map(|member| format!("{}:{}", member.key.name, member.event.name()))
                        .collect();
                    self.in_flight.insert(ticket, members);
                    format!(
                        "start {chain:?} {} after {} failures",
                        names.join(" "),
                        attempts.failures
                    )
                }
                Action::Resume {
                    ticket, members, ..
                } => {
                    self.in_flight.insert(ticket, members);
                    "resume".into()
                }
                Action::Continue { ticket } => {
                    let members = &self.in_flight[&ticket];
                    format!("continue {}", members[0].key.name)
                }
                Action::Forget { uid, .. } => format!("forget {uid}"),
                Action::Release { uid, .. } => format!("release {uid}"),
                Action::FailPermanently {
                    uid,
                    failures,
                    failure,
                    ..
                } => {
                    format!(
                        "permanently fail {uid} after {failures}: {}",
                        failure.fault.kind
                    )
                }
                Action::Relist => "relist".into(),
                Action::Recover { key } => format!("recover {key}"),
                Action::Loop { key, is_looping } => format!("loop {key}: {is_looping}"),
                Action::Bootstrapped { failed } => format!("bootstrapped, {failed} failed"),
            };
            self.text += &line;
            self.text.push('\n');
        }
        self
    }

    #[track_caller]
    fn check(&mut self, expected: Expect) -> &mut Self {
        expected.assert_eq(&std::mem::take(&mut self.text));
        self
    }
}

fn restart(failures: u32) -> Finish {
    Finish::Restart {
        after: Duration::from_secs(1),
        failure: failure(FaultKind::ResourceConflict),
        attempts: Attempts {
            failures,
            refusals: 0,
        },
    }
}

fn park(harness: &mut Harness, name: &str, failure: Failure) {
    let after = Duration::from_secs(1);
    let attempts = Attempts {
        failures: 0,
        refusals: 1,
    };
    pause(
        harness,
        name,
        Pause::Park {
            after,
            failure,
            attempts,
        },
    );
}

/// Parks the object's run because the config store is unavailable.
fn park_at_store(harness: &mut Harness, name: &str) {
    park(harness, name, failure(FaultKind::ConfigstoreUnavailable));
}

fn set_unavailable(harness: &mut Harness, sinks: &[SinkName]) {
    let servers = sinks.iter().map(|sink| Server::main(*sink));
    let servers = servers
        .map(|server| (server, UnavailableReason::Down))
        .collect();
    let actions = harness.queue.set_unavailable(servers, harness.now);
    harness.record(actions);
}

fn delayed_text(harness: &Harness) -> String {
    let delayed = harness.queue.delayed(50);
    let lines = delayed.iter().map(|delayed| {
        let DelayedObject {
            key,
            uid,
            failure,
            refusals,
            at,
        } = delayed;
        let at = at.as_millis();
        format!(
            "{key} {uid}: {refusals} refusals, at {at}: {}\n",
            failure.fault.kind
        )
    });
    lines.collect()
}

fn pause(harness: &mut Harness, name: &str, pause: Pause) {
    let ticket = harness.ticket_of(name);
    let outcome = RunOutcome {
        end: RunEnd::Paused(pause),
        ..harness.finished(ticket, Finish::Succeeded)
    };
    let actions = harness.queue.end(ticket, outcome, harness.now);
    harness.record(actions);
}

fn await_members(harness: &mut Harness, name: &str, after: Option<Duration>) {
    pause(harness, name, Pause::Members { after });
}

fn change_members(harness: &mut Harness, name: &str) {
    let actions = harness.queue.on_members(&key(name), harness.now);
    harness.record(actions);
}
