//! Tests of Commands.

use expect_test::expect;

use super::*;
use crate::document::Document;

fn at_second_step() -> Harness {
    let mut harness = Harness::started(single_phase(serial(
        "",
        vec![leaf("a"), leaf("b"), leaf("c")],
    )));
    harness.done("Work/a");
    harness.take_log();
    harness
}

#[test]
fn a_command_acts_once() {
    let mut harness = at_second_step();
    harness.command("c1", Verb::Cancel);
    check(
        &mut harness,
        expect![[r#"
        abandon Work/b
        persist
        CommandDone { uid: "c1" }
        PhaseEntered { from: "Work", to: "Stopped" }
    "#]],
    );
    harness.command("c2", Verb::Resume(None));
    check(
        &mut harness,
        expect![[r#"
        persist
        CommandDone { uid: "c2" }
        PhaseEntered { from: "Stopped", to: "Work" }
        enter Work/b 1/1 Retry
    "#]],
    );
    harness.command("c1", Verb::Cancel);
    check(&mut harness, expect![[""]]);
}

#[test]
fn a_phase_can_be_restarted() {
    let mut harness = at_second_step();
    harness.command("c1", Verb::Restart);
    check(
        &mut harness,
        expect![[r#"
        abandon Work/b
        persist
        CommandDone { uid: "c1" }
        PhaseEntered { from: "Work", to: "Work" }
        StepStarted { path: "Work/a" }
        enter Work/a 1/1 Entered
    "#]],
    );
    harness.fail_permanently("Work/a");
    harness.take_log();
    harness.command("c2", Verb::Restart);
    check(
        &mut harness,
        expect![[r#"
        persist
        CommandDone { uid: "c2" }
        PhaseEntered { from: "Stopped", to: "Work" }
        StepStarted { path: "Work/a" }
        enter Work/a 1/1 Entered
    "#]],
    );
    for path in ["Work/a", "Work/b", "Work/c"] {
        harness.done(path);
    }
    assert_eq!(harness.state.phase, "Done");
    harness.take_log();
    harness.command("c3", Verb::Restart);
    check(
        &mut harness,
        expect![[r#"
        persist
        CommandDone { uid: "c3" }
        PhaseEntered { from: "Done", to: "Work" }
        StepStarted { path: "Work/a" }
        enter Work/a 1/1 Entered
    "#]],
    );
}

#[test]
fn a_node_can_be_skipped() {
    let mut harness = at_second_step();
    harness.command("c1", skip("Work/b"));
    check(
        &mut harness,
        expect![[r#"
            abandon Work/b
            persist
            CommandDone { uid: "c1" }
            StepEnded { path: "Work/b", error: None, elapsed: 0ns }
            StepStarted { path: "Work/c" }
            enter Work/c 1/1 Entered
        "#]],
    );
    assert_eq!(
        harness.node("Work/b").skipped.unwrap(),
        "by hand; skipped by ann"
    );
    for (number, path) in ["Work/a", "Work/nothing", "Elsewhere/a"].iter().enumerate() {
        harness.command(&format!("d{number}"), skip(path));
    }
    check(
        &mut harness,
        expect![[r#"
            persist
            CommandRefused { uid: "d0", reason: "\"Work/a\" is done" }
            persist
            CommandRefused { uid: "d1", reason: "there is no node \"Work/nothing\"" }
            persist
            CommandRefused { uid: "d2", reason: "\"Elsewhere/a\" is not in the current phase or in an interrupted phase" }
        "#]],
    );
    harness.fail_permanently("Work/c");
    harness.command("c2", skip("Work/c"));
    harness.take_log();
    harness.command("c3", Verb::Resume(None));
    check(
        &mut harness,
        expect![[r#"
        persist
        CommandDone { uid: "c3" }
        PhaseEntered { from: "Stopped", to: "Work" }
        PhaseEntered { from: "Work", to: "Done" }
    "#]],
    );
}

#[test]
fn a_skipped_leaf_passes_on_its_input_arguments() {
    let mut harness = Harness::started(machine(vec![
        active("A", Some(leaf("")), "B", ""),
        active("B", Some(parallel("", vec![leaf("p"), leaf("q")])), "C", ""),
        active("C", Some(leaf("")), "", ""),
    ]));
    let args = vec![("arg".to_owned(), Document::null())];
    let output = LeafOutput {
        args: args.clone(),
        ..LeafOutput::default()
    };
    harness.end("A", EntryResult::Output(Box::new(output)));
    harness.command("c1", skip("B/p"));
    harness.command("c2", skip("B/q"));
    assert_eq!(harness.running["C"].args, args);
}

#[test]
fn a_cancellation_mark_cancels_the_phase_only_once() {
    let mut harness = at_second_step();
    let marked = |is_changed| Event::Observed {
        is_changed,
        is_canceled: true,
    };
    harness.dispatch(marked(true));
    check(
        &mut harness,
        expect![[r#"
        abandon Work/b
        persist
        PhaseEntered { from: "Work", to: "Stopped" }
    "#]],
    );
    harness.command("c1", Verb::Resume(None));
    harness.dispatch(marked(false));
    assert_eq!(harness.state.phase, "Work");
    harness.observe();
    harness.dispatch(marked(true));
    assert_eq!(harness.state.phase, "Stopped");

    let mut harness = Harness::new(single_phase(leaf("")));
    harness.dispatch(marked(true));
    check(
        &mut harness,
        expect![[r#"
        persist
        PhaseEntered { from: "", to: "Work" }
        PhaseEntered { from: "Work", to: "Stopped" }
    "#]],
    );
}

#[test]
fn a_refused_command_cancels_nothing() {
    let once = NodeKind::Leaf {
        handler: "once".into(),
        once: true,
    };
    let children = vec![Node::new("once", once), leaf("a"), leaf("b")];
    let mut harness = Harness::started(single_phase(parallel("", children)));
    let token = harness.running["Work/once"].token;
    harness.dispatch(Event::Sending { token });
    harness.end("Work/a", wait_for("go"));
    harness.take_log();
    harness.command("c1", Verb::Restart);
    harness.command("c2", skip("Work"));
    check(
        &mut harness,
        expect![[r#"
            persist
            CommandRefused { uid: "c1", reason: "requests that may be sent only once are in flight" }
            persist
            CommandRefused { uid: "c2", reason: "requests that may be sent only once are in flight" }
        "#]],
    );
}

#[test]
fn commands_that_do_not_fit_the_state_are_refused() {
    let mut harness = Harness::started(machine(vec![
        active("Work", Some(leaf("")), "", ""),
        terminal("Done"),
    ]));
    harness.take_log();
    harness.command("c1", Verb::Resume(None));
    harness.fail_permanently("Work");
    harness.command("c2", Verb::Cancel);
    check(
        &mut harness,
        expect![[r#"
            persist
            CommandRefused { uid: "c1", reason: "the phase \"Work\" is in progress" }
            persist
            StepEnded { path: "Work", error: Some("oh no"), elapsed: 0ns }
            persist
            CommandRefused { uid: "c2", reason: "nothing is in progress" }
        "#]],
    );
    // No phase follows, so the object stays in this one until a person resumes it.
    harness.command("c3", Verb::Resume(None));
    harness.done("Work");
    harness.command("c4", Verb::Resume(None));
    check(
        &mut harness,
        expect![[r#"
            persist
            CommandDone { uid: "c3" }
            PhaseEntered { from: "Work", to: "Work" }
            enter Work 1/1 Retry
            persist
            StepEnded { path: "Work", error: None, elapsed: 0ns }
            persist
            CommandRefused { uid: "c4", reason: "no phase was interrupted" }
        "#]],
    );
}

#[test]
fn a_canceled_node_has_an_end_time_until_it_resumes() {
    let stops: [fn(&mut Harness); 3] = [
        |harness| harness.command("c1", Verb::Cancel),
        |harness| harness.fail_permanently("Work/a"),
        |harness| harness.command("c1", skip("Work/outer")),
    ];
    for stop in stops {
        let outer = serial("outer", vec![serial("inner", vec![leaf("b")])]);
        let tree = parallel("", vec![leaf("a"), outer]);
        let work = active("Work", Some(tree), "", "");
        let mut harness = Harness::started(machine(vec![work]));
        harness.advance(5);
        stop(&mut harness);
        let stopped_at = Some(harness.now);
        harness.advance(5);
        let ends = |harness: &Harness| {
            ["Work/outer/inner", "Work/outer/inner/b"].map(|path| harness.node(path).end_time)
        };
        assert_eq!(ends(&harness), [stopped_at; 2]);
        if harness.state.is_halted {
            harness.command("c2", Verb::Resume(None));
            assert_eq!(ends(&harness), [None; 2]);
        }
    }
}
