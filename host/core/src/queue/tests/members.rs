//! Tests of runs that wait for the members of a set.

use super::*;

#[test]
fn constantly_changing_members_trigger_one_run_per_second() {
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
    // The queue does not delay a change of the object itself.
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
    // The set is no longer ready.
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
