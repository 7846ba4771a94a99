//! Tests of runs for objects that have not changed.

use super::*;
use crate::related::AffectedObjects;

/// Runs an object once. The run ends with `end`, and requests a requeue after five seconds.
fn harness_with_requeue(end: RunEnd) -> Harness {
    let mut harness = Harness::listed(configurator());
    let ticket = harness.observe("a", 1).ticket_of("a");
    let outcome = RunOutcome {
        end,
        requeue_at: Some(at(5000)),
        ..harness.finished(ticket, Finish::Succeeded)
    };
    let actions = harness.queue.end(ticket, outcome, harness.now);
    harness.record(actions);
    harness
}

fn is_running(harness: &Harness) -> bool {
    harness.queue.is_running(&key("a"))
}

#[test]
fn a_requeue_starts_a_new_run_even_if_the_last_one_waits_for_members() {
    for end in [
        RunEnd::Finished(Finish::Succeeded),
        RunEnd::Paused(Pause::Members { after: None }),
    ] {
        let mut harness = harness_with_requeue(end);
        assert!(harness.queue.is_settled());
        assert!(!is_running(harness.wait(4999)));
        harness.wait(1).check(expect![[r#"
            start Phases a:Added after 0 failures
            start Phases a:Resync after 0 failures
        "#]]);
    }
}

#[test]
fn a_later_run_cancels_the_requeue() {
    let mut harness = harness_with_requeue(RunEnd::Finished(Finish::Succeeded));
    assert!(!is_running(harness.observe("a", 2).succeed("a").wait(5000)));
}

#[test]
fn a_deleted_object_leaves_no_timer() {
    let mut harness = harness_with_requeue(RunEnd::Finished(Finish::Succeeded));
    assert_eq!(harness.gone("a").queue.next_deadline(), None);
}

#[test]
fn a_requeue_does_not_shorten_a_backoff() {
    let mut harness = harness_with_requeue(RunEnd::Finished(Finish::Restart {
        after: Duration::from_secs(9),
        failure: failure(FaultKind::ResourceConflict),
        attempts: Attempts::default(),
    }));
    assert!(!is_running(harness.wait(8999)));
    assert!(is_running(harness.wait(1)));
}

fn with_reruns() -> Harness {
    let sets = Some(Box::new(SetOptions {
        rerun_on_member_change: true,
        ..set_options()
    }));
    Harness::listed(Configurator {
        sets,
        ..configurator()
    })
}

#[test]
fn rerun_on_member_change_replaces_a_waiting_run_at_most_once_a_second() {
    let mut harness = with_reruns();
    await_members(harness.observe("a", 1), "a", None);
    change_members(&mut harness, "a");
    assert!(!is_running(harness.wait(999)));
    harness.wait(1).check(expect![[r#"
        start Phases a:Added after 0 failures
        start Phases a:Resync after 0 failures
    "#]]);
}

#[test]
fn a_member_change_during_an_outage_starts_a_run_after_the_outage() {
    let mut harness = with_reruns();
    park_at_store(harness.observe("a", 1), "a");
    change_members(&mut harness, "a");
    let paused = harness.queue.paused.iter().next();
    let (ticket, members) = paused
        .map(|(ticket, run)| (*ticket, run.members.clone()))
        .unwrap();
    assert!(is_running(harness.wait(1000)));
    let outcome = RunOutcome::new(RunEnd::Finished(Finish::Succeeded), (), members);
    harness.queue.end(ticket, outcome, harness.now);
    assert!(is_running(&harness));
}

#[test]
fn only_a_failure_that_cannot_pass_cancels_the_requeue() {
    for (kind, runs) in [
        (FaultKind::OutcomeUnknown, false),
        (FaultKind::ResourcePermission, true),
    ] {
        let mut harness = harness_with_requeue(RunEnd::Finished(Finish::Failed {
            failure: failure(kind),
            failures: 1,
        }));
        assert_eq!(is_running(harness.wait(5000)), runs, "{kind:?}");
    }
}

fn change_related(harness: &mut Harness, affected: AffectedObjects) {
    let actions = harness.queue.on_related([affected].into(), harness.now);
    harness.record(actions);
}

#[test]
fn a_related_change_runs_only_the_affected_objects() {
    for (affected, runs) in [
        (AffectedObjects::All, true),
        (AffectedObjects::Namespace(key("a").namespace), true),
        (AffectedObjects::Namespace("a-neighbor".into()), false),
        (AffectedObjects::Object(key("a")), true),
        (AffectedObjects::Object(key("b")), false),
    ] {
        let mut harness = harness_with_requeue(RunEnd::Finished(Finish::Succeeded));
        change_related(&mut harness, affected.clone());
        assert_eq!(is_running(&harness), runs, "{affected:?}");
    }
}

#[test]
fn related_changes_during_a_run_cause_one_more_run() {
    let mut harness = Harness::listed(configurator());
    harness.observe("a", 1);
    change_related(&mut harness, AffectedObjects::All);
    change_related(&mut harness, AffectedObjects::All);
    assert!(is_running(harness.succeed("a")));
    assert!(!is_running(harness.succeed("a")));
}
