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
pub(super) fn started() -> Harness {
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

#[test]
fn a_tick_during_a_run_does_not_wait_for_its_members() {
    let mut harness = started();
    await_members(harness.wait(60_000), "a", None);
    assert_eq!(running(&harness), [Some(at(60_000))]);
}

#[test]
fn only_the_last_tick_is_missed_and_only_within_the_deadline() {
    let mut configurator = configurator();
    configurator
        .watch
        .schedule
        .get_or_insert_default()
        .starting_deadline = Some(Duration::from_secs(30));
    let mut queue = Harness::new(configurator).queue;
    queue.follow_calendar(Arc::new(EveryMinute), at(190_000));
    let missed = |created, handled: Option<i64>, now| {
        queue
            .past_ticks(at(created), handled.map(at), at(now))
            .missed
    };
    assert_eq!(missed(0, Some(60_000), 190_000), Some(at(180_000)));
    assert_eq!(missed(0, Some(180_000), 190_000), None);
    assert_eq!(missed(181_000, Some(0), 190_000), None);
    assert_eq!(missed(0, None, 190_000), None);
    assert_eq!(missed(0, Some(0), 211_000), None);
}
