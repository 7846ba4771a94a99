//! Tests of the events that start a run.

use super::*;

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
        failure: failure(FaultKind::OutcomeUnknown),
        failures: 1,
    };
    Harness::listed(configurator())
        .observe("a", 1)
        .end("a", fail())
        .wait(3_600_000)
        .observe("a", 1)
        .check(expect![[r#"
            start Phases a:Added after 0 failures
            permanently fail a-uid after 1: OutcomeUnknown
        "#]])
        .observe("a", 2)
        .succeed("a")
        .check(expect![[r#"
            start Phases a:Modified after 0 failures
            recover ns/a
        "#]]);
}

#[test]
fn unwatched_events_start_no_run() {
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
fn no_run_starts_until_the_watch_shows_the_last_write_of_the_host() {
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
fn the_timeout_of_an_earlier_write_does_not_end_the_wait_for_a_later_one() {
    fn write(harness: &mut Harness, version: u64) -> &mut Harness {
        let ticket = harness.ticket_of("a");
        let outcome = RunOutcome {
            own_writes: vec![(key("a"), version)],
            ..harness.finished(ticket, Finish::Succeeded)
        };
        let actions = harness.queue.end(ticket, outcome, harness.now);
        harness.record(actions)
    }
    let mut harness = Harness::listed(configurator());
    harness.observe("a", 1).observe("a", 2);
    write(&mut harness, 5).observe("a", 5).wait(29_000);
    harness.text.clear();
    write(&mut harness, 9)
        .observe("a", 8)
        .wait(1_000)
        .check(expect![""])
        .observe("a", 9)
        .check(expect![[r#"
        start Phases a:Modified after 0 failures
    "#]]);
}

#[test]
fn a_new_listing_ends_a_long_wait_for_a_write() {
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
    assert_eq!(std::mem::take(&mut harness.wait(30_000).text), "relist\n");
    // The server was restored from a backup, and never shows the version.
    harness.queue.list("");
    harness.observe("a", 2).check(expect![""]);
    let actions = harness.queue.listed("", Vec::new(), true, harness.now);
    harness.record(actions).check(expect![[r#"
        start Phases a:Modified after 0 failures
    "#]]);
}

#[test]
fn an_object_is_resynced_once_per_period() {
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
        permanently fail b-uid after 1: ResourcePermission
        bootstrapped, 1 failed
    "#]]);
}

#[test]
fn a_retry_and_a_queued_object_also_wait_for_the_last_write() {
    let mut harness = Harness::listed(configurator());
    harness
        .observe("a", 1)
        .observe("b", 1)
        .observe("c", 1)
        .text
        .clear();
    for name in ["a", "c"] {
        harness.queue.on_own_write(&key(name), 5, harness.now);
    }
    harness
        .end("a", restart(1))
        .succeed("b")
        .wait(1000)
        .check(expect![""]);
    assert_eq!(harness.observe("a", 5).observe("c", 5).in_flight.len(), 2);
}
