//! Tests of what makes a run new.

use super::schedules::started;
use super::*;
use crate::run::{RunOrigin, RunTrigger};

fn origin(harness: &Harness) -> RunOrigin {
    assert!(harness.queue.is_running(&key("a")));
    harness.queue.origin(&key("a"))
}

pub(super) fn change_dependency(harness: &mut Harness) -> &mut Harness {
    let actions = harness
        .queue
        .on_dependency(&key("a"), "read".into(), harness.now);
    harness.record(actions)
}

#[test]
fn retries_keep_the_origin_and_other_runs_get_a_new_one() {
    let mut harness = started();
    let first = origin(&harness);
    assert_eq!(
        origin(harness.end("a", restart(1)).wait(1000)).serial,
        first.serial
    );
    let retry = origin(change_dependency(harness.end("a", restart(2))));
    assert_eq!(
        (retry.serial, retry.trigger),
        (first.serial, RunTrigger::Change)
    );
    let second = origin(change_dependency(harness.succeed("a")));
    assert_eq!(
        (&second.trigger, second.repeats),
        (&RunTrigger::Dependency { object: None }, 1)
    );
    await_members(&mut harness, "a", None);
    let third = origin(change_dependency(&mut harness));
    assert!(first.serial < second.serial && second.serial < third.serial);
}

#[test]
fn a_tick_lasts_until_a_run_completes_it_and_its_period_until_the_next_tick() {
    let mut harness = started();
    assert_eq!(origin(&harness).period, None);
    let tick = RunTrigger::Tick { time: at(60_000) };
    assert_eq!(origin(harness.succeed("a").wait(60_000)).trigger, tick);
    assert_eq!(
        origin(harness.end("a", restart(1)).observe("a", 2)).trigger,
        tick
    );
    let later = origin(harness.succeed("a").observe("a", 3));
    assert_eq!(
        (later.trigger, later.period),
        (RunTrigger::Change, Some(at(60_000)))
    );
}

#[test]
fn a_fatal_error_keeps_a_tick_and_a_wait_for_members_ends_it() {
    let mut harness = started();
    let failure = Failure {
        reaction: crate::fault::Reaction::Fail,
        request_name: String::new(),
        is_caused_by_module: true,
        ..failure(FaultKind::ResourceGeneric)
    };
    harness.succeed("a").wait(60_000).end(
        "a",
        Finish::Failed {
            failure,
            failures: 1,
        },
    );
    assert_eq!(
        origin(change_dependency(&mut harness)).trigger,
        RunTrigger::Tick { time: at(60_000) }
    );
    await_members(&mut harness, "a", None);
    assert_eq!(origin(harness.observe("a", 2)).trigger, RunTrigger::Change);
}
