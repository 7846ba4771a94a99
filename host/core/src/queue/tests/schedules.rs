//! Tests of runs at the ticks of a schedule.

use super::*;
use crate::queue::schedule::Calendar;

#[derive(Debug)]
struct EveryMinute;

impl Calendar for EveryMinute {
    fn next_after(&self, now: Timestamp) -> Option<Timestamp> {
        Some(Timestamp::from_millis(
            (now.as_millis() / 60_000 + 1) * 60_000,
        ))
    }
}

/// Returns a harness in which the first run of `a` is in progress.
fn started() -> Harness {
    let mut harness = Harness::listed(configurator());
    harness.queue.follow_calendar(Arc::new(EveryMinute), at(0));
    harness.observe("a", 1);
    harness
}

/// Returns the `scheduled_at` of each run in progress, from which its idempotency keys derive.
fn running(harness: &Harness) -> Vec<Option<Timestamp>> {
    let members = harness.in_flight.values().flatten();
    members.map(|member| member.scheduled_at).collect()
}

#[test]
fn each_tick_starts_one_run_with_new_keys() {
    let mut harness = started();
    for due in [60_000, 120_000] {
        assert!(running(harness.succeed("a").wait(59_999)).is_empty());
        assert_eq!(running(harness.wait(1)), [Some(at(due))]);
        assert_eq!(harness.queue.cause(&key("a")), RunCause::Schedule);
    }
}

#[test]
fn ticks_during_a_backoff_cause_one_run_after_the_retry() {
    let mut harness = started();
    let restart = Finish::Restart {
        after: Duration::from_secs(130),
        failure: failure(FaultKind::ResourceConflict),
        attempts: Attempts::default(),
    };
    assert!(running(harness.end("a", restart).wait(60_000).wait(60_000)).is_empty());
    assert_eq!(running(harness.wait(10_000)), [None]);
    assert_eq!(running(harness.succeed("a")), [Some(at(120_000))]);
    assert!(running(harness.succeed("a")).is_empty());
}

#[test]
fn a_jump_of_the_clock_causes_one_run() {
    let mut harness = started();
    harness.succeed("a").now = at(630_000);
    let actions = harness.queue.tick(harness.now);
    assert!(running(harness.record(actions).succeed("a")).is_empty());
    assert_eq!(harness.queue.next_deadline(), Some(at(660_000)));
}

#[test]
fn a_tick_replaces_a_run_that_waits_for_members() {
    let mut harness = started();
    await_members(&mut harness, "a", None);
    assert_eq!(running(harness.wait(60_000)), [Some(at(60_000))]);
}
