use std::collections::BTreeMap;

use expect_test::{Expect, expect};
use proptest::prelude::*;

use super::*;
use crate::configurator::{BatchOptions, DeletionDetection, SetOptions};
use crate::content::ContentDigest;
use crate::document::Document;
use crate::fault::FaultKind;
use crate::fixtures::{at, configurator, content, failure, key, set_options};
use crate::run::{Departed, Finish, MAX_POLL_INTERVAL, Pause, RunEnd, RunOutcome};

mod pace;
mod renewal;
mod requeue;

/// A test harness with a queue, its clock, and its runs in progress.
struct Harness {
    queue: Queue<()>,
    now: Timestamp,
    in_flight: BTreeMap<Ticket, Vec<Member>>,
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
        let observed = Observed {
            key: key(name),
            uid: uid.into(),
            version: Some(number),
            content: content(number),
            object: Document::empty_object(),
            deleting_since: None,
            appeared: None,
        };
        let actions = self.queue.observe(observed, self.now);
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

    /// Fails the first run of each object, which makes the objects suspects.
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
            |members: &Vec<Member>| members.iter().any(|member| member.key == key(name));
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
                    attempts: tries,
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
                        tries.failures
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
                    format!("give up {uid} after {failures}: {}", failure.fault.kind)
                }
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

#[test]
fn a_change_during_a_run_causes_one_more_run_with_the_newest_version() {
    Harness::listed(configurator())
        .observe("a", 1)
        .check(expect![[r#"
            start Phases a:Added after 0 failures
        "#]])
        .observe("a", 2)
        .observe("a", 3)
        .check(expect![""])
        .succeed("a")
        .check(expect![[r#"
            start Phases a:Modified after 0 failures
        "#]])
        .succeed("a")
        .observe("a", 3)
        .check(expect![""]);
}

#[test]
fn runs_start_in_order_within_the_concurrency_limit() {
    Harness::listed(configurator())
        .observe("a", 1)
        .observe("b", 1)
        .observe("c", 1)
        .observe("d", 1)
        .check(expect![[r#"
            start Phases a:Added after 0 failures
            start Phases b:Added after 0 failures
        "#]])
        .succeed("b")
        .check(expect![[r#"
            start Phases c:Added after 0 failures
        "#]]);
}

#[test]
fn a_restart_waits_unless_the_object_changes() {
    Harness::listed(configurator())
        .observe("a", 1)
        .end("a", restart(1))
        .wait(999)
        .wait(1)
        .check(expect![[r#"
            start Phases a:Added after 0 failures
            start Phases a:Added after 1 failures
        "#]])
        .end("a", restart(2))
        .observe("a", 2)
        .check(expect![[r#"
            start Phases a:Added after 0 failures
        "#]]);
}

#[test]
fn a_failed_object_runs_again_at_its_next_change() {
    let fail = || Finish::Failed {
        failure: failure(FaultKind::ResourcePermission),
        failures: 1,
    };
    Harness::listed(configurator())
        .observe("a", 1)
        .end("a", fail())
        .wait(3_600_000)
        .observe("a", 1)
        .check(expect![[r#"
            start Phases a:Added after 0 failures
            give up a-uid after 1: ResourcePermission
        "#]])
        .observe("a", 2)
        .succeed("a")
        .check(expect![[r#"
            start Phases a:Modified after 0 failures
            recover ns/a
        "#]]);
}

#[test]
fn a_deletion_waits_for_the_run_and_has_phases_of_its_own() {
    Harness::listed(configurator())
        .observe("a", 1)
        .gone("a")
        .check(expect![[r#"
            start Phases a:Added after 0 failures
        "#]])
        .succeed("a")
        .succeed("a")
        .check(expect![[r#"
            start Deletion a:Deleted after 0 failures
            forget a-uid
        "#]]);
}

#[test]
fn a_new_uid_under_an_old_name_is_a_deletion_then_an_addition() {
    Harness::listed(configurator())
        .observe("a", 1)
        .succeed("a")
        .observe_with_uid("a", "other", 1)
        .succeed("a")
        .check(expect![[r#"
            start Phases a:Added after 0 failures
            start Deletion a:Deleted after 0 failures
            forget a-uid
            start Phases a:Added after 0 failures
        "#]]);
}

#[test]
fn a_recorded_object_missing_from_the_listing_counts_as_deleted() {
    let mut harness = Harness::new(configurator());
    harness.queue.list("");
    harness.observe("a", 1);
    let recorded = vec![
        (key("a"), "a-uid".to_owned()),
        (key("b"), "b-uid".to_owned()),
    ];
    let actions = harness.queue.listed("", recorded, true, harness.now);
    harness.record(actions).check(expect![[r#"
        start Phases a:Added after 0 failures
        start Deletion b:Deleted after 0 failures
    "#]]);
    harness.succeed("b").succeed("a").check(expect![[r#"
        forget b-uid
        bootstrapped, 0 failed
    "#]]);
}

#[test]
fn a_relist_detects_missed_deletions() {
    let mut harness = Harness::listed(configurator());
    harness
        .observe("a", 1)
        .observe("b", 1)
        .succeed("a")
        .succeed("b");
    harness.queue.list("");
    harness.observe("a", 1);
    harness.text.clear();
    let actions = harness.queue.listed("", Vec::new(), true, harness.now);
    harness.record(actions).check(expect![[r#"
        start Deletion b:Deleted after 0 failures
    "#]]);
}

#[test]
fn without_deletion_phases_a_deletion_is_forgotten_at_once() {
    let mut plain = configurator();
    plain.deletion.phases.clear();
    Harness::listed(plain)
        .observe("a", 1)
        .succeed("a")
        .gone("a")
        .check(expect![[r#"
        start Phases a:Added after 0 failures
        forget a-uid
    "#]]);
}

#[test]
fn a_deletion_runs_the_phases_if_deleted_is_a_watched_event() {
    let mut plain = configurator();
    plain.deletion.phases.clear();
    plain.watch.events.push(WatchEvent::Deleted);
    Harness::listed(plain)
        .observe("a", 1)
        .succeed("a")
        .gone("a")
        .succeed("a")
        .check(expect![[r#"
        start Phases a:Added after 0 failures
        start Phases a:Deleted after 0 failures
        forget a-uid
    "#]]);
}

#[test]
fn a_finalizer_holds_the_object_and_is_released_when_overdue() {
    let mut with_finalizer = configurator();
    with_finalizer.deletion.detection = DeletionDetection::Finalizer;
    with_finalizer.suspend = true;
    let deleting = |harness: &mut Harness| {
        let observed = Observed {
            key: key("a"),
            uid: "a-uid".into(),
            version: Some(2),
            content: content(2),
            object: Document::empty_object(),
            deleting_since: Some(harness.now),
            appeared: None,
        };
        let actions = harness.queue.observe(observed, harness.now);
        harness.record(actions);
    };
    let mut harness = Harness::listed(with_finalizer.clone());
    deleting(harness.observe("a", 1));
    harness.succeed("a").gone("a").check(expect![[r#"
        start Deletion a:Deleted after 0 failures
        forget a-uid
        forget a-uid
    "#]]);
    let mut harness = Harness::listed(with_finalizer.clone());
    deleting(harness.observe("a", 1));
    harness
        .end("a", restart(1))
        .wait(600_000)
        .check(expect![[r#"
        start Deletion a:Deleted after 0 failures
        release a-uid
    "#]]);
    // With sets, the object waits for its members, however long they take.
    with_finalizer.sets = Some(Box::new(set_options()));
    let mut harness = Harness::listed(with_finalizer);
    deleting(harness.observe("a", 1));
    harness
        .end("a", restart(1))
        .wait(600_000)
        .check(expect![[r#"
        start Deletion a:Deleted after 0 failures
        start Deletion a:Deleted after 1 failures
    "#]]);
}

#[test]
fn events_that_are_not_named_start_no_run() {
    let mut added_only = configurator();
    added_only.watch.events = vec![WatchEvent::Added];
    Harness::listed(added_only)
        .observe("a", 1)
        .succeed("a")
        .observe("a", 2)
        .check(expect![[r#"
        start Phases a:Added after 0 failures
    "#]]);
    let mut modified_only = configurator();
    modified_only.watch.events = vec![WatchEvent::Modified];
    Harness::listed(modified_only)
        .observe("a", 1)
        .observe("a", 2)
        .check(expect![[r#"
        start Phases a:Modified after 0 failures
    "#]]);
}

#[test]
fn batches_fill_by_size_and_by_delay() {
    let mut batched = configurator();
    batched.batch = Some(BatchOptions {
        max_size: 2,
        max_delay: Duration::from_millis(200),
    });
    Harness::listed(batched)
        .observe("a", 1)
        .observe("b", 1)
        .observe("c", 1)
        .check(expect![[r#"
            start Phases a:Added b:Added after 0 failures
        "#]])
        .wait(199)
        .check(expect![""])
        .wait(1)
        .check(expect![[r#"
            start Phases c:Added after 0 failures
        "#]]);
}

#[test]
fn a_batch_that_fails_is_halved_until_the_culprit_is_alone() {
    let mut batched = configurator();
    batched.concurrency = 1;
    batched.batch = Some(BatchOptions {
        max_size: 4,
        max_delay: Duration::from_millis(200),
    });
    let split = || Finish::Split {
        failure: failure(FaultKind::ResourceGeneric),
    };
    let mut harness = Harness::listed(batched);
    harness
        .observe("a", 1)
        .observe("b", 1)
        .observe("c", 1)
        .observe("d", 1);
    harness
        .end("a", split())
        .end("a", split())
        .succeed("a")
        .end("b", restart(1))
        .succeed("c");
    harness.check(expect![[r#"
        start Phases a:Added b:Added c:Added d:Added after 0 failures
        start Phases a:Added b:Added after 0 failures
        start Phases a:Added after 0 failures
        start Phases b:Added after 0 failures
        start Phases c:Added d:Added after 0 failures
    "#]]);
    harness.wait(1000).check(expect![[r#"
        start Phases b:Added after 1 failures
    "#]]);
}

#[test]
fn an_object_is_not_entered_from_a_copy_older_than_the_last_own_write() {
    let mut harness = Harness::listed(configurator());
    harness.observe("a", 1).observe("a", 2).check(expect![[r#"
        start Phases a:Added after 0 failures
    "#]]);
    let ticket = harness.ticket_of("a");
    let outcome = RunOutcome {
        own_writes: vec![(key("a"), 5)],
        ..harness.finished(ticket, Finish::Succeeded)
    };
    let actions = harness.queue.end(ticket, outcome, harness.now);
    harness
        .record(actions)
        .observe("a", 4)
        .check(expect![""])
        .observe("a", 5)
        .check(expect![[r#"
        start Phases a:Modified after 0 failures
    "#]]);
}

#[test]
fn the_wait_for_an_own_write_times_out() {
    let mut harness = Harness::listed(configurator());
    harness.observe("a", 1).observe("a", 2);
    let ticket = harness.ticket_of("a");
    let outcome = RunOutcome {
        own_writes: vec![(key("a"), 5)],
        ..harness.finished(ticket, Finish::Succeeded)
    };
    let actions = harness.queue.end(ticket, outcome, harness.now);
    harness.record(actions);
    harness.text.clear();
    harness.wait(30_000).check(expect![[r#"
        start Phases a:Modified after 0 failures
    "#]]);
}

#[test]
fn a_resync_comes_once_in_its_period() {
    let mut resyncing = configurator();
    resyncing.watch.resync_period = Some(Duration::from_secs(100));
    let mut harness = Harness::listed(resyncing);
    harness
        .observe("a", 1)
        .succeed("a")
        .wait(49_000)
        .wait(51_000)
        .succeed("a")
        .check(expect![[r#"
        start Phases a:Added after 0 failures
        start Phases a:Resync after 0 failures
    "#]]);
}

#[test]
fn no_run_starts_while_suspended() {
    let mut suspended = configurator();
    suspended.suspend = true;
    Harness::listed(suspended)
        .observe("a", 1)
        .gone("a")
        .check(expect![""]);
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

#[test]
fn members_that_change_all_the_time_call_the_handler_once_a_second() {
    let mut harness = Harness::listed(configurator());
    harness.observe("a", 1).succeed("a").check(expect![[r#"
        start Phases a:Added after 0 failures
    "#]]);
    for _ in 0..19 {
        change_members(&mut harness, "a");
        harness.wait(100);
        if harness.queue.is_running(&key("a")) {
            harness.succeed("a");
        }
    }
    harness.check(expect![[r#"
        start Phases a:Resync after 0 failures
    "#]]);
    // A change of the object itself is not held back.
    change_members(&mut harness, "a");
    harness.observe("a", 2).check(expect![[r#"
        start Phases a:Modified after 0 failures
    "#]]);
}

#[test]
fn a_run_that_waits_for_members_resumes_on_a_change_or_at_its_deadline() {
    let mut harness = Harness::listed(configurator());
    harness.observe("a", 1);
    await_members(&mut harness, "a", None);
    assert!(harness.queue.is_settled());
    // The recovery of a server does not affect this run.
    set_unavailable(&mut harness, &[SinkName::Configstore]);
    set_unavailable(&mut harness, &[]);
    harness.wait(3_600_000);
    change_members(&mut harness, "a");
    assert!(!harness.queue.is_settled());
    // The run has already resumed, so this changes nothing.
    change_members(&mut harness, "a");
    await_members(&mut harness, "a", Some(Duration::from_secs(60)));
    assert!(!harness.queue.is_settled());
    harness.wait(60_000);
    harness.succeed("a");
    // The set was ready, and is not any more.
    change_members(&mut harness, "a");
    harness.check(expect![[r#"
        start Phases a:Added after 0 failures
        resume
        resume
        start Phases a:Resync after 0 failures
    "#]]);
}

#[test]
fn a_change_of_the_object_ends_the_wait_for_its_members() {
    let mut harness = Harness::listed(configurator());
    harness.observe("a", 1);
    await_members(&mut harness, "a", None);
    harness.observe("a", 2);
    harness.check(expect![[r#"
        start Phases a:Added after 0 failures
        start Phases a:Modified after 0 failures
    "#]]);
}

#[test]
fn a_run_with_a_stalled_poll_is_settled_and_keeps_polling() {
    let mut harness = Harness::listed(configurator());
    harness.observe("a", 1);
    let read = |harness: &mut Harness, after| {
        let reason = "it is not ready".to_owned();
        pause(harness, "a", Pause::Unready { after, reason });
    };
    read(&mut harness, MAX_POLL_INTERVAL / 2);
    assert!(!harness.queue.is_settled() && !harness.queue.has_stalled_poll());
    harness.wait(15_000);
    read(&mut harness, MAX_POLL_INTERVAL);
    assert!(harness.queue.is_settled() && harness.queue.has_stalled_poll());
    // Changes to members do not affect this run.
    change_members(&mut harness, "a");
    harness.wait(30_000);
    assert!(!harness.queue.is_settled() && !harness.queue.has_stalled_poll());
    read(&mut harness, MAX_POLL_INTERVAL);
    harness.observe("a", 2);
    harness.check(expect![[r#"
        start Phases a:Added after 0 failures
        resume
        resume
        start Phases a:Modified after 0 failures
    "#]]);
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
    let servers = servers.map(|server| (server, Unavailable::Down)).collect();
    let actions = harness.queue.set_unavailable(servers, harness.now);
    harness.record(actions);
}

fn delayed_text(harness: &Harness) -> String {
    let delayed = harness.queue.delayed(50);
    let lines = delayed.iter().map(|delayed| {
        let Delayed {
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

#[test]
fn a_refused_run_resumes_after_its_backoff_and_blocks_no_other_run() {
    let mut harness = Harness::listed(configurator());
    harness.observe("a", 1);
    park_at_store(&mut harness, "a");
    expect![[r#"
        ns/a a-uid: 1 refusals, at 0: ConfigstoreUnavailable
    "#]]
    .assert_eq(&delayed_text(&harness));
    assert_eq!(harness.queue.counts().delayed, 1);
    harness.observe("b", 1).wait(999).wait(1).check(expect![[r#"
        start Phases a:Added after 0 failures
        start Phases b:Added after 0 failures
        resume
    "#]]);
    assert_eq!(
        harness.queue.counts().delayed,
        1,
        "the object counts as delayed until a run succeeds"
    );
    harness.succeed("a");
    expect![[""]].assert_eq(&delayed_text(&harness));
    assert_eq!(harness.queue.counts().delayed, 0);
}

#[test]
fn an_unavailable_server_holds_all_runs_of_a_queue_that_relies_on_it() {
    let mut harness = Harness::listed(configurator());
    set_unavailable(
        &mut harness,
        &[SinkName::Configstore, SinkName::Secretstore],
    );
    harness.observe("a", 1).check(expect![[r#"
        start Phases a:Added after 0 failures
    "#]]);
    park_at_store(&mut harness, "a");
    harness.observe("b", 1).wait(60_000).check(expect![[""]]);
    set_unavailable(&mut harness, &[SinkName::Secretstore]);
    harness.wait(1000).check(expect![[r#"
        start Phases b:Added after 0 failures
        resume
    "#]]);
}

#[test]
fn a_server_that_refuses_holds_only_the_runs_that_it_refused() {
    let mut harness = Harness::listed(configurator());
    harness.observe("a", 1);
    park_at_store(&mut harness, "a");
    harness.text.clear();
    let refusing = (Server::main(SinkName::Configstore), Unavailable::Refusing);
    let actions = harness
        .queue
        .set_unavailable([refusing].into(), harness.now);
    harness
        .record(actions)
        .observe("b", 1)
        .wait(60_000)
        .check(expect![[r#"
        start Phases b:Added after 0 failures
    "#]]);
    set_unavailable(&mut harness, &[]);
    harness.wait(1000).check(expect![[r#"
        resume
    "#]]);
}

#[test]
fn an_object_whose_run_failed_shares_no_batch_with_others_until_one_succeeds() {
    let mut declared = configurator();
    declared.batch = Some(BatchOptions {
        max_size: 2,
        max_delay: Duration::ZERO,
    });
    let mut harness = Harness::listed(declared);
    let failure = failure(FaultKind::ResourceGeneric);
    harness.observe("bad", 1).wait(0).end(
        "bad",
        Finish::Failed {
            failure,
            failures: 1,
        },
    );
    harness.text.clear();
    harness
        .observe("bad", 2)
        .observe("good", 1)
        .wait(0)
        .check(expect![[r#"
            start Phases bad:Modified after 0 failures
            start Phases good:Added after 0 failures
        "#]]);
    harness.succeed("bad").succeed("good");
    harness.text.clear();
    harness
        .observe("bad", 3)
        .observe("good", 2)
        .wait(0)
        .check(expect![[r#"
            start Phases bad:Modified good:Modified after 0 failures
        "#]]);
}

#[test]
fn suspects_hold_half_of_the_slots_and_alternate_with_others() {
    let mut declared = configurator();
    declared.concurrency = 4;
    let mut harness = Harness::listed(declared);
    harness.make_suspects(&["bad-1", "bad-2", "bad-3"]);
    harness
        .observe("bad-1", 2)
        .observe("bad-2", 2)
        .observe("bad-3", 2)
        .check(expect![[r#"
            start Phases bad-1:Modified after 0 failures
            start Phases bad-2:Modified after 0 failures
        "#]]);
    harness
        .observe("good-1", 1)
        .observe("good-2", 1)
        .observe("good-3", 1)
        .check(expect![[r#"
            start Phases good-1:Added after 0 failures
            start Phases good-2:Added after 0 failures
        "#]]);
    // The third suspect waits for another suspect's slot, although a slot is free.
    harness
        .succeed("good-1")
        .succeed("good-2")
        .check(expect![[r#"
        start Phases good-3:Added after 0 failures
    "#]]);
    harness.succeed("bad-1").check(expect![[r#"
        recover ns/bad-1
        start Phases bad-3:Modified after 0 failures
    "#]]);
}

#[test]
fn suspects_leave_one_slot_free_for_other_objects() {
    let mut declared = configurator();
    declared.concurrency = 3;
    let mut harness = Harness::listed(declared);
    harness.make_suspects(&["bad-1", "bad-2", "bad-3"]);
    // No other object has started a run for a long time.
    harness
        .wait(10_000)
        .observe("bad-1", 2)
        .observe("bad-2", 2)
        .observe("bad-3", 2)
        .check(expect![[r#"
            start Phases bad-1:Modified after 0 failures
            start Phases bad-2:Modified after 0 failures
        "#]]);
    harness.observe("good", 1).check(expect![[r#"
        start Phases good:Added after 0 failures
    "#]]);
}

#[test]
fn an_object_with_frequent_runs_yields_to_others() {
    let mut declared = configurator();
    declared.concurrency = 1;
    let mut harness = Harness::listed(declared);
    for number in 1..3 {
        harness.observe("busy", number).succeed("busy");
    }
    harness
        .observe("first", 1)
        .observe("busy", 3)
        .observe("second", 1);
    harness.text.clear();
    harness.succeed("first").succeed("busy").succeed("second");
    // After a while without other objects, the suspect may use all slots.
    harness.wait(10_000).observe("busy", 4).check(expect![[r#"
        start Phases busy:Modified after 0 failures
        start Phases second:Added after 0 failures
        start Phases busy:Modified after 0 failures
    "#]]);
}

#[test]
fn objects_with_slow_runs_get_only_half_of_the_slots() {
    let check = |lends: bool, expected: Expect| {
        let mut declared = configurator();
        declared.concurrency = 2;
        let mut harness = Harness::listed(declared);
        let slow = ["slow-1", "slow-2"];
        for name in slow {
            harness.observe(name, 1);
            let ticket = harness.ticket_of(name);
            if lends {
                let lent = harness.queue.lend(ticket, harness.now);
                harness.record(lent);
            }
        }
        harness.wait(3_000).succeed("slow-1").succeed("slow-2");
        harness.wait(5_000).text.clear();
        for name in slow {
            harness.observe(name, 2);
        }
        harness.check(expected);
    };
    check(
        false,
        expect![[r#"
            start Phases slow-1:Modified after 0 failures
        "#]],
    );
    check(
        true,
        expect![[r#"
            start Phases slow-1:Modified after 0 failures
            start Phases slow-2:Modified after 0 failures
        "#]],
    );
}

#[test]
fn with_one_slot_suspects_and_others_alternate() {
    let mut declared = configurator();
    declared.concurrency = 1;
    let mut harness = Harness::listed(declared);
    let failure = failure(FaultKind::ResourceGeneric);
    let failed = || Finish::Failed {
        failure: failure.clone(),
        failures: 1,
    };
    harness.observe("bad", 1).end("bad", failed());
    harness.text.clear();
    for number in 1..4 {
        harness.observe(&format!("good-{number}"), 1);
    }
    harness
        .observe("bad", 2)
        .succeed("good-1")
        .end("bad", failed());
    harness
        .observe("bad", 3)
        .succeed("good-2")
        .end("bad", failed());
    harness.succeed("good-3").check(expect![[r#"
        start Phases good-1:Added after 0 failures
        start Phases bad:Modified after 0 failures
        give up bad-uid after 1: ResourceGeneric
        start Phases good-2:Added after 0 failures
        start Phases bad:Modified after 0 failures
        give up bad-uid after 1: ResourceGeneric
        start Phases good-3:Added after 0 failures
    "#]]);
}

/// Returns a harness with one slot, which the first of three objects has lent, and the ticket of its run.
fn harness_with_a_lent_slot(first: &str) -> (Harness, Ticket) {
    let mut declared = configurator();
    declared.concurrency = 1;
    let mut harness = Harness::listed(declared);
    harness
        .observe(first, 1)
        .observe("next", 1)
        .observe("last", 1);
    let ticket = harness.ticket_of(first);
    let lent = harness.queue.lend(ticket, harness.now);
    harness.record(lent);
    (harness, ticket)
}

#[test]
fn another_run_borrows_the_slot_of_a_run_whose_handler_computes() {
    let (mut harness, slow) = harness_with_a_lent_slot("slow");
    let reclaimed = harness.queue.reclaim(slow, harness.now);
    harness.record(reclaimed);
    harness.succeed("next").succeed("slow").check(expect![[r#"
        start Phases slow:Added after 0 failures
        start Phases next:Added after 0 failures
        continue slow
        start Phases last:Added after 0 failures
    "#]]);
}

#[test]
fn a_run_that_takes_its_slot_back_delays_the_next() {
    let (mut harness, reads) = harness_with_a_lent_slot("reads");
    let taken_back = harness.queue.take_back(reads, harness.now);
    harness.record(taken_back);
    harness.succeed("next").check(expect![[r#"
        start Phases reads:Added after 0 failures
        start Phases next:Added after 0 failures
    "#]]);
    harness.succeed("reads").check(expect![[r#"
        start Phases last:Added after 0 failures
    "#]]);
}

#[test]
fn a_run_continues_immediately_if_its_slot_was_not_lent() {
    let mut declared = configurator();
    declared.concurrency = 1;
    let mut harness = Harness::listed(declared);
    harness.observe("one", 1);
    let ticket = harness.ticket_of("one");
    let reclaimed = harness.queue.reclaim(ticket, harness.now);
    harness.record(reclaimed).check(expect![[r#"
        start Phases one:Added after 0 failures
        continue one
    "#]]);
}

#[test]
fn refusals_before_an_outage_do_not_make_objects_suspects() {
    let mut declared = configurator();
    declared.concurrency = 2;
    let mut harness = Harness::listed(declared);
    for name in ["a", "b"] {
        harness.observe(name, 1);
        park_at_store(&mut harness, name);
    }
    set_unavailable(&mut harness, &[SinkName::Configstore]);
    harness.wait(120_000);
    set_unavailable(&mut harness, &[]);
    harness.text.clear();
    harness.wait(1000).check(expect![[r#"
        resume
        resume
    "#]]);
}

#[test]
fn the_end_of_an_outage_does_not_shorten_a_backoff() {
    let mut harness = Harness::listed(configurator());
    harness.observe("a", 1);
    park_at_store(&mut harness, "a");
    set_unavailable(&mut harness, &[SinkName::Configstore]);
    set_unavailable(&mut harness, &[]);
    harness.text.clear();
    harness.wait(999).check(expect![[""]]);
    harness.wait(1).check(expect![[r#"
        resume
    "#]]);
}

#[test]
fn a_change_ends_the_wait_of_a_refused_run() {
    let mut harness = Harness::listed(configurator());
    harness.observe("a", 1);
    park_at_store(&mut harness, "a");
    harness.text.clear();
    harness.observe("a", 2).check(expect![[r#"
        start Phases a:Modified after 0 failures
    "#]]);
    expect![[""]].assert_eq(&delayed_text(&harness));
}

#[test]
fn retry_after_outlasts_a_change_and_a_deletion() {
    let refused = |harness: &mut Harness| {
        harness.observe("a", 1);
        let mut failure = failure(FaultKind::ApiServerUnavailable);
        failure.fault.retry_after = Some(Duration::from_secs(1));
        park(harness, "a", failure);
        harness.text.clear();
    };
    let mut harness = Harness::listed(configurator());
    refused(&mut harness);
    harness.observe("a", 2).wait(999).check(expect![[""]]);
    harness.wait(1).check(expect![[r#"
        start Phases a:Modified after 0 failures
    "#]]);
    let mut harness = Harness::listed(configurator());
    refused(&mut harness);
    harness.gone("a").wait(999).check(expect![[""]]);
    harness.wait(1).check(expect![[r#"
        start Deletion a:Deleted after 0 failures
    "#]]);
}

#[test]
fn a_refused_member_leaves_its_batch_and_consumes_no_attempt() {
    let mut declared = configurator();
    declared.batch = Some(BatchOptions {
        max_size: 2,
        max_delay: Duration::ZERO,
    });
    let mut harness = Harness::listed(declared);
    harness.observe("a", 1).observe("b", 1);
    for refusals in 1..=3 {
        let ticket = harness.ticket_of("a");
        let mut outcome = harness.finished(ticket, Finish::Succeeded);
        let position = outcome
            .members
            .iter()
            .position(|member| member.key == key("a"));
        let member = outcome.members.remove(position.unwrap());
        outcome.departed.push(Departed {
            member,
            failure: failure(FaultKind::ApiServerUnavailable),
        });
        let actions = harness.queue.end(ticket, outcome, harness.now);
        harness.record(actions).wait(10_000);
        assert_eq!(harness.queue.delayed(50)[0].refusals, refusals);
    }
    harness.check(expect![[r#"
        start Phases a:Added b:Added after 0 failures
        start Phases a:Added after 0 failures
        start Phases a:Added after 0 failures
        start Phases a:Added after 0 failures
    "#]]);
}

#[test]
fn readiness_waits_for_the_initial_objects_and_counts_the_failed_ones() {
    let mut harness = Harness::new(configurator());
    harness.queue.list("");
    harness.observe("a", 1).observe("b", 1);
    let actions = harness.queue.listed("", Vec::new(), true, harness.now);
    harness.record(actions);
    harness.text.clear();
    harness.succeed("a").observe("c", 1);
    harness.text.clear();
    let fail = Finish::Failed {
        failure: failure(FaultKind::ResourcePermission),
        failures: 1,
    };
    harness.end("b", fail).check(expect![[r#"
        give up b-uid after 1: ResourcePermission
        bootstrapped, 1 failed
    "#]]);
}

#[derive(Debug, Clone)]
enum Event {
    Observe(u8, u64),
    Gone(u8),
    End(u8, u8),
    Wait(u64),
}

fn any_event() -> impl Strategy<Value = Event> {
    prop_oneof![
        4 => (0..4u8, 0..3u64).prop_map(|(name, number)| Event::Observe(name, number)),
        1 => (0..4u8).prop_map(Event::Gone),
        4 => (0..8u8, 0..4u8).prop_map(|(index, variant)| Event::End(index, variant)),
        1 => (0..5000u64).prop_map(Event::Wait),
    ]
}

fn finish_for(variant: u8, is_batch: bool) -> Finish {
    match variant {
        0 | 1 => Finish::Succeeded,
        2 if is_batch => Finish::Split {
            failure: failure(FaultKind::ResourceGeneric),
        },
        2 => restart(1),
        _ => Finish::Failed {
            failure: failure(FaultKind::ResourcePermission),
            failures: 1,
        },
    }
}

fn check_invariants(harness: &Harness) {
    assert!(
        harness.in_flight.len() <= 2,
        "more runs than the concurrency allows"
    );
    let mut seen = BTreeSet::new();
    for member in harness.in_flight.values().flatten() {
        assert!(
            seen.insert(member.key.clone()),
            "{} is in two runs at once",
            member.key
        );
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(512))]

    /// No object is ever in two runs at once. Once the queue is quiet, every existing object has passed its phases in its newest version,
    /// and every deleted object has passed the deletion phases.
    #[test]
    fn every_object_ends_in_its_newest_version(
        events in prop::collection::vec(any_event(), 0..60),
        batched: bool,
    ) {
        let mut declared = configurator();
        if batched {
            declared.batch = Some(BatchOptions { max_size: 3, max_delay: Duration::from_millis(200) });
        }
        let mut harness = Harness::listed(declared);
        let mut exists: BTreeMap<u8, (u64, u64)> = BTreeMap::new();
        let mut last_uid = 0;
        let mut done: BTreeMap<String, ContentDigest> = BTreeMap::new();
        let mut deleted: BTreeSet<String> = BTreeSet::new();
        let mut all: BTreeSet<String> = BTreeSet::new();
        let settle = |harness: &mut Harness, ticket: Ticket, finish: Finish, done: &mut BTreeMap<String, ContentDigest>, deleted: &mut BTreeSet<String>| {
            if finish == Finish::Succeeded {
                for member in &harness.in_flight[&ticket] {
                    if member.event == WatchEvent::Deleted {
                        deleted.insert(member.uid.clone());
                    } else {
                        done.insert(member.uid.clone(), member.content);
                    }
                }
            }
            let outcome = harness.finished(ticket, finish);
            let actions = harness.queue.end(ticket, outcome, harness.now);
            harness.record(actions);
        };
        for event in events {
            match event {
                Event::Observe(name, number) => {
                    let (uid, _) = *exists.entry(name).or_insert_with(|| { last_uid += 1; (last_uid, 0) });
                    exists.insert(name, (uid, number));
                    all.insert(uid.to_string());
                    harness.observe_with_uid(&name.to_string(), &uid.to_string(), number);
                }
                Event::Gone(name) => {
                    if let Some((uid, _)) = exists.remove(&name) {
                        let actions = harness.queue.gone(&key(&name.to_string()), &uid.to_string(), harness.now);
                        harness.record(actions);
                    }
                }
                Event::End(index, variant) => {
                    let ticket = harness.in_flight.keys().nth(usize::from(index)).copied();
                    if let Some(ticket) = ticket {
                        let is_batch = harness.in_flight[&ticket].len() > 1;
                        settle(&mut harness, ticket, finish_for(variant, is_batch), &mut done, &mut deleted);
                    }
                }
                Event::Wait(millis) => { harness.wait(millis); }
            }
            check_invariants(&harness);
        }
        // From here on, every run succeeds. Change each object once more, so that permanently failed objects run again.
        for (name, (uid, number)) in &mut exists {
            *number += 100;
            harness.observe_with_uid(&name.to_string(), &uid.to_string(), *number);
        }
        let failed_deletions = harness.text.lines().filter(|line| line.starts_with("give up")).count();
        for _ in 0..1000 {
            while let Some(ticket) = harness.in_flight.keys().next().copied() {
                settle(&mut harness, ticket, Finish::Succeeded, &mut done, &mut deleted);
                check_invariants(&harness);
            }
            match harness.queue.next_deadline() {
                Some(next) => {
                    let wait = next.since(harness.now);
                    harness.wait(u64::try_from(wait.as_millis()).unwrap());
                }
                None => break,
            }
        }
        prop_assert!(harness.queue.is_settled());
        for (uid, number) in exists.values() {
            prop_assert_eq!(done.get(&uid.to_string()), Some(&content(*number)));
        }
        let existing: BTreeSet<String> = exists.values().map(|(uid, _)| uid.to_string()).collect();
        let missing = all.difference(&existing).filter(|uid| !deleted.contains(*uid)).count();
        prop_assert!(missing <= failed_deletions, "{missing} deletions were not handled");
    }
}
