//! Tests of the delay after runs that repeat themselves.

use super::origins::change_dependency;
use super::schedules::started;
use super::*;
use crate::loop_guard::Repeats;

/// Returns a harness in which the run in progress earns a delay of 128 s.
fn looping(mut harness: Harness) -> Harness {
    harness.observe("a", 1);
    harness.queue.on_repeats(
        &key("a"),
        Repeats {
            count: 13,
            holds_changes: false,
            follows_edit: false,
            at: harness.now,
        },
    );
    harness
}

#[test]
fn dependencies_and_members_wait_and_the_loop_ends_when_they_rest() {
    for awaits_members in [false, true] {
        let mut harness = looping(Harness::listed(configurator()));
        match awaits_members {
            true => await_members(&mut harness, "a", None),
            false => change_members(harness.succeed("a"), "a"),
        }
        change_members(&mut harness, "a");
        if !awaits_members {
            change_dependency(&mut harness);
        }
        assert!(harness.wait(127_999).in_flight.is_empty());
        assert!(harness.text.ends_with("loop ns/a: true\n"));
        assert!(
            harness
                .wait(1)
                .succeed("a")
                .wait(30_000)
                .text
                .ends_with("loop ns/a: false\n")
        );
    }
}

#[test]
fn a_tick_an_edit_and_a_deletion_do_not_wait() {
    let events: [fn(&mut Harness) -> &mut Harness; 3] = [
        |harness| harness.wait(60_000),
        |harness| harness.observe("a", 2),
        |harness| harness.gone("a"),
    ];
    for event in events {
        let mut harness = looping(started());
        assert!(change_dependency(harness.succeed("a")).in_flight.is_empty());
        assert_eq!(event(&mut harness).in_flight.len(), 1);
    }
}

#[test]
fn an_object_that_keeps_changing_while_its_runs_rest_has_no_echoes() {
    let mut harness = Harness::listed(configurator());
    for second in 0..300 {
        harness.wait(1000).observe("a", second / 6);
        if !harness.in_flight.is_empty() {
            let ticket = harness.ticket_of("a");
            let outcome = RunOutcome {
                has_written: true,
                ..harness.finished(ticket, Finish::Succeeded)
            };
            let actions = harness.queue.end(ticket, outcome, harness.now);
            harness.record(actions);
        }
    }
    assert_eq!(harness.text.matches("start").count(), 49);
    assert_eq!(harness.text.matches("loop").count(), 2);
}
