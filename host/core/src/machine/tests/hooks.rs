//! Tests of the hooks of flows.

use serde_json::{Value, json};

use super::*;
use crate::machine::memento::Memento;
use crate::machine::tree::Hook;

/// Returns a flow with one step and the failure hook `alert`.
fn guarded(name: &str, step: Node) -> Node {
    let alert = Node {
        hook: Some(Hook::Failure),
        timeout: Some(Duration::from_secs(100)),
        ..with_retry(leaf("alert"), Some(2), Some(5))
    };
    flow_node(flow(name, vec![step, alert]))
}

fn alerting() -> Harness {
    let mut harness = Harness::started(single_phase(guarded("install", leaf("a"))));
    harness.fail_permanently("Work/a");
    harness
}

fn facts(harness: &Harness) -> Value {
    let parameters = &harness.running["Work/alert"].parameters;
    parameters.last().unwrap().to_value()["hook"].take()
}

#[test]
fn a_tree_without_hooks_keeps_its_stored_form() {
    let (_, stored) = flow_node(flow("install", vec![leaf("a")]))
        .stored()
        .unwrap();
    assert!(!stored.as_str().contains("hook"));
    let tree = guarded("install", leaf("a"));
    let (digest, stored) = tree.stored().unwrap();
    assert_eq!(Node::restored(&digest, stored.as_str()), Some(tree));
}

#[test]
fn the_hook_runs_once_per_failure_and_not_after_a_success() {
    let mut harness = alerting();
    assert_eq!(
        facts(&harness),
        json!({"type": "onFailure", "flow": "install", "step": "a", "error": "oh no"})
    );
    harness.change();
    harness.done("Work/alert");
    assert_eq!(harness.state.phase, "Stopped");
    assert!(!harness.take_log().contains("abandon"));
    harness.command("c1", Verb::Resume(None));
    harness.fail_permanently("Work/a");
    assert_eq!(harness.running["Work/alert"].entry, 2);
    harness.done("Work/alert");
    harness.command("c2", Verb::Resume(None));
    harness.done("Work/a");
    assert_eq!(harness.state.phase, "Done");
    assert!(harness.running.is_empty());
}

#[test]
fn a_failing_hook_survives_a_crash_and_keeps_the_error_of_the_flow() {
    let mut harness = alerting();
    let (memento, _) = Memento::of(&harness.machine, &harness.state).unwrap();
    harness.state = memento.into_state().unwrap();
    harness.crash();
    harness.fail("Work/alert");
    harness.advance(5);
    harness.fail("Work/alert");
    assert_eq!(harness.state.phase, "Stopped");
    assert_eq!(harness.node("Work").error().unwrap(), "oh no");
}

#[test]
fn a_cancellation_runs_the_innermost_hook_first() {
    let mut harness = Harness::started(single_phase(guarded("outer", guarded("inner", leaf("a")))));
    harness.command("c1", Verb::Cancel);
    assert_eq!(Vec::from_iter(harness.running.keys()), ["Work/inner/alert"]);
    harness.done("Work/inner/alert");
    assert_eq!(facts(&harness)["error"], "canceled by ann");
    harness.done("Work/alert");
    assert_eq!(harness.state.phase, "Stopped");
}

#[test]
fn the_hook_of_a_flow_that_timed_out_has_its_own_timeout() {
    let mut harness = Harness::started(single_phase(Node {
        timeout: Some(Duration::from_secs(10)),
        ..guarded("install", leaf("a"))
    }));
    harness.advance(10);
    assert_eq!(
        harness.running["Work/alert"].deadline,
        Some(Timestamp::from_millis(110_000))
    );
    harness.end("Work/alert", wait_for("never"));
    harness.advance(99);
    assert_eq!(harness.state.phase, "Work");
    harness.advance(1);
    assert_eq!(harness.state.phase, "Stopped");
}

#[test]
fn skipping_the_hook_or_the_last_step_ends_the_phase() {
    for node in ["Work/alert", "Work/a"] {
        let mut harness = alerting();
        harness.command("c1", skip(node));
        assert_eq!(harness.state.phase, "Stopped", "{node}");
        assert!(harness.running.is_empty(), "{node}");
    }
}
