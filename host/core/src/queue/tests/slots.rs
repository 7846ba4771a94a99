//! Tests of how suspects and other objects share the slots for runs.
//!
//! A *suspect* is an object that may slow down others, such as one whose last run failed. A *slot* is the capacity for one run in progress.

use super::*;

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
    declared.retry.max_resync_delay = std::time::Duration::ZERO;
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
    // After a quiet period, the next run of the busy object starts at once.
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
        permanently fail bad-uid after 1: ResourceGeneric
        start Phases good-2:Added after 0 failures
        start Phases bad:Modified after 0 failures
        permanently fail bad-uid after 1: ResourceGeneric
        start Phases good-3:Added after 0 failures
    "#]]);
}

/// Returns a harness with one slot and three objects, and the ticket of the first run. That run has lent the slot.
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
fn a_run_that_takes_its_slot_back_delays_the_next_run() {
    let (mut harness, reads) = harness_with_a_lent_slot("reads");
    let taken_back = harness.queue.force_reclaim(reads, harness.now);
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
