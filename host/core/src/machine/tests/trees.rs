//! Tests of which leaves a [machine](crate::machine) enters, and of the effects of their results.

use expect_test::expect;
use serde_json::json;

use super::*;
use crate::document::Document;
use crate::fixtures::document;
use crate::machine::apply::awaited;
use crate::machine::memento::Memento;
use crate::machine::state::ObservedVersion;
use crate::request::ObjectKey;

#[test]
fn the_children_of_a_serial_node_run_one_after_another() {
    let mut harness = Harness::started(single_phase(serial("", vec![leaf("a"), leaf("b")])));
    check(
        &mut harness,
        expect![[r#"
        PhaseEntered { from: "", to: "Work" }
        StepStarted { path: "Work/a" }
        enter Work/a 1/1 Entered
    "#]],
    );
    harness.done("Work/a");
    check(
        &mut harness,
        expect![[r#"
            persist
            StepEnded { path: "Work/a", error: None, elapsed: 0ns }
            StepStarted { path: "Work/b" }
            enter Work/b 1/1 Entered
        "#]],
    );
    harness.done("Work/b");
    check(
        &mut harness,
        expect![[r#"
            persist
            StepEnded { path: "Work/b", error: None, elapsed: 0ns }
            PhaseEntered { from: "Work", to: "Done" }
        "#]],
    );
}

#[test]
fn a_non_fatal_failure_is_retried_while_concurrent_leaves_continue() {
    let tree = parallel(
        "",
        vec![
            leaf("a"),
            serial("s", vec![leaf("b"), leaf("c")]),
            leaf("d"),
        ],
    );
    let mut harness = Harness::started(single_phase(tree));
    harness.done("Work/d");
    harness.take_log();
    harness.fail("Work/s/b");
    check(
        &mut harness,
        expect![[r#"
        persist
        StepFailed { path: "Work/s/b", error: "oh no", failures: 1 }
    "#]],
    );
    assert!(harness.node("Work").failed);
    assert!(!harness.node("Work").fatal);
    harness.advance(59);
    check(&mut harness, expect![[""]]);
    harness.advance(1);
    check(
        &mut harness,
        expect![[r#"
        enter Work/s/b 1/2 Retry
    "#]],
    );
    harness.done("Work/s/b");
    harness.done("Work/a");
    harness.done("Work/s/c");
    assert_eq!(harness.state.phase, "Done");
}

#[test]
fn a_change_of_the_object_ends_a_backoff() {
    let mut harness = Harness::started(single_phase(leaf("")));
    harness.fail("Work");
    harness.observe();
    harness.take_log();
    harness.change();
    check(
        &mut harness,
        expect![[r#"
        enter Work 1/2 Retry
    "#]],
    );
}

#[test]
fn the_outcomes_again_and_wait_start_a_new_entry_and_a_failure_starts_a_new_attempt() {
    let mut harness = Harness::started(single_phase(leaf("")));
    harness.end("Work", again(10));
    harness.advance(10);
    harness.fail("Work");
    harness.advance(60);
    harness.fail("Work");
    harness.advance(60);
    harness.end("Work", wait_for("go"));
    harness.command("c1", Verb::Signal(signal("go")));
    check(
        &mut harness,
        expect![[r#"
        PhaseEntered { from: "", to: "Work" }
        StepStarted { path: "Work" }
        enter Work 1/1 Entered
        persist
        enter Work 2/1 Again
        persist
        StepFailed { path: "Work", error: "oh no", failures: 1 }
        enter Work 2/2 Retry
        persist
        StepFailed { path: "Work", error: "oh no", failures: 2 }
        enter Work 2/3 Retry
        persist
        persist
        CommandDone { uid: "c1" }
        enter Work 3/1 Signal(Signal { name: "go", data: None })
    "#]],
    );
}

#[test]
fn an_approval_counts_only_while_a_leaf_waits_for_it() {
    let mut harness = Harness::started(single_phase(leaf("")));
    harness.take_log();
    harness.command("c1", Verb::Approve);
    harness.end("Work", wait_for(APPROVED));
    harness.command("c2", Verb::Approve);
    check(
        &mut harness,
        expect![[r#"
            persist
            CommandRefused { uid: "c1", reason: "nothing waits for an approval" }
            persist
            persist
            CommandDone { uid: "c2" }
            enter Work 2/1 Signal(Signal { name: "approved", data: Some({"by":"ann","verified":true}) })
        "#]],
    );
}

#[test]
fn a_signal_that_comes_early_is_kept() {
    let mut harness = Harness::started(single_phase(leaf("")));
    harness.command("c1", Verb::Signal(signal("stop")));
    harness.command("c2", Verb::Signal(signal("go")));
    harness.take_log();
    harness.end("Work", wait_for("go"));
    check(
        &mut harness,
        expect![[r#"
        persist
        enter Work 2/1 Signal(Signal { name: "go", data: None })
    "#]],
    );
    assert_eq!(harness.state.signals, [signal("stop")]);
}

#[test]
fn a_waiting_leaf_sees_each_object_version_once_regardless_of_the_declaration() {
    let object = ObjectKey {
        group: String::new(),
        version: "v1".into(),
        plural: "pods".into(),
        namespace: "shop".into(),
        name: "web".into(),
    };
    let wait = || {
        ended_with(Outcome::Wait(Wake {
            objects: vec![object.clone()],
            ..Wake::default()
        }))
    };
    let changed = |version: &str| {
        Event::Changed(ObservedVersion {
            object: object.clone(),
            version: version.to_owned(),
        })
    };
    let mut harness = Harness::started(single_phase(serial("", vec![leaf("a")])));
    harness.end("Work/a", wait());
    let seen_versions = |harness: &Harness| -> Vec<Option<String>> {
        let objects = awaited(&harness.machine, &harness.state);
        let versions = objects.into_iter().map(|(_, seen)| seen.map(str::to_owned));
        versions.collect()
    };
    assert_eq!(seen_versions(&harness), [None]);
    harness.dispatch(changed("1"));
    harness.end("Work/a", wait());
    assert_eq!(seen_versions(&harness), [Some("1".to_owned())]);
    harness.take_log();
    harness.dispatch(changed("1"));
    check(&mut harness, expect![[""]]);

    // The declaration now has a new step before the leaf, so the leaf runs later. The machine immediately stores the change that woke the
    // leaf.
    harness.machine = single_phase(serial("", vec![leaf("before"), leaf("a")]));
    harness.dispatch(changed("2"));
    check(
        &mut harness,
        expect![[r#"
        persist
        StepStarted { path: "Work/before" }
        enter Work/before 1/1 Entered
    "#]],
    );
    assert_eq!(seen_versions(&harness), []);

    harness.done("Work/before");
    harness.end("Work/a", wait());
    harness.machine = single_phase(serial("", vec![leaf("other")]));
    assert_eq!(
        seen_versions(&harness),
        [],
        "the leaf is no longer declared"
    );
}

#[test]
fn a_node_that_times_out_fails_permanently() {
    let limited = Node {
        timeout: Some(Duration::from_secs(100)),
        ..serial("s", vec![leaf("a"), leaf("b")])
    };
    let mut harness = Harness::started(single_phase(parallel("", vec![limited, leaf("c")])));
    harness.end("Work/s/a", again(30));
    harness.advance(30);
    harness.take_log();
    harness.advance(70);
    check(
        &mut harness,
        expect![[r#"
        abandon Work/s/a
        abandon Work/c
        persist
        PhaseEntered { from: "Work", to: "Stopped" }
    "#]],
    );
    assert_eq!(harness.state.phase, "Stopped");
    assert!(!harness.node("Work/s/a").failed);
}

#[test]
fn a_handler_may_name_the_next_phase() {
    let mut harness = Harness::started(single_phase(parallel("", vec![leaf("a"), leaf("b")])));
    harness.take_log();
    let next = |name: &str| {
        EntryResult::Output(Box::new(LeafOutput {
            next: Some(name.into()),
            ..LeafOutput::default()
        }))
    };
    harness.end("Work/a", next("Done"));
    check(
        &mut harness,
        expect![[r#"
            abandon Work/b
            persist
            StepEnded { path: "Work/a", error: None, elapsed: 0ns }
            PhaseEntered { from: "Work", to: "Done" }
        "#]],
    );

    let mut harness = Harness::started(single_phase(leaf("")));
    harness.take_log();
    harness.end("Work", next("Nowhere"));
    check(
        &mut harness,
        expect![[r#"
            persist
            StepEnded { path: "Work", error: Some("`next` names \"Nowhere\", which is not a declared phase"), elapsed: 0ns }
            PhaseEntered { from: "Work", to: "Stopped" }
        "#]],
    );
}

#[test]
fn outputs_arguments_and_parameters_are_passed_on() {
    let output_of = |output: &str, arg: &str| {
        EntryResult::Output(Box::new(LeafOutput {
            output: Some(document(output)),
            args: vec![("arg".into(), document(arg))],
            ..LeafOutput::default()
        }))
    };
    let last = Node {
        parameters: Some(document("2")),
        ..leaf("d")
    };
    let inner = parallel("p", vec![leaf("b"), leaf("c")]);
    let inner = Node {
        parameters: Some(document("1")),
        ..flow_node(flow("f", vec![leaf("a"), inner, last]))
    };
    let tree = serial("", vec![leaf("before"), inner, leaf("after")]);
    let mut harness = Harness::started(single_phase(tree));
    let mut seen = String::new();
    for (path, output, arg) in [
        ("Work/before", "10", "11"),
        ("Work/f/a", "20", "21"),
        ("Work/f/p/b", "30", "31"),
        ("Work/f/p/c", "40", "41"),
        ("Work/f/d", "50", "51"),
        ("Work/after", "60", "61"),
    ] {
        let entry = harness.running.get(path).unwrap();
        let format_pairs = |pairs: &[(String, Document)]| {
            let pair = |(name, value): &(String, Document)| format!("{name}={}", value.as_str());
            pairs.iter().map(pair).collect::<Vec<_>>().join(" ")
        };
        let parameters: Vec<_> = entry.parameters.iter().map(Document::as_str).collect();
        writeln!(
            seen,
            "{path}: outputs [{}] args [{}] parameters {parameters:?}",
            format_pairs(&entry.outputs),
            format_pairs(&entry.args)
        )
        .unwrap();
        harness.end(path, output_of(output, arg));
    }
    expect![[r#"
        Work/before: outputs [] args [] parameters []
        Work/f/a: outputs [] args [arg=11] parameters ["1"]
        Work/f/p/b: outputs [a=20] args [arg=21] parameters ["1"]
        Work/f/p/c: outputs [a=20] args [arg=21] parameters ["1"]
        Work/f/d: outputs [a=20 p/b=30 p/c=40] args [arg=41] parameters ["1", "2"]
        Work/after: outputs [Work/before=10 Work/f/a=20 Work/f/p/b=30 Work/f/p/c=40 Work/f/d=50] args [arg=51] parameters []
    "#]].assert_eq(&seen);
}

#[test]
fn entries_in_progress_at_a_crash_are_entered_again() {
    let tree = serial(
        "",
        vec![leaf("a"), parallel("p", vec![leaf("b"), leaf("c")])],
    );
    let mut harness = Harness::started(single_phase(tree));
    harness.done("Work/a");
    harness.end("Work/p/b", again(10));
    harness.take_log();
    harness.crash();
    check(
        &mut harness,
        expect![[r#"
        enter Work/p/c 1/1 Recovered
    "#]],
    );
    harness.advance(10);
    check(
        &mut harness,
        expect![[r#"
        enter Work/p/b 2/1 Again
    "#]],
    );
}

#[test]
fn the_stored_state_is_human_readable() {
    let mut harness = Harness::started(single_phase(serial(
        "",
        vec![leaf("a"), parallel("p", vec![leaf("b"), leaf("c")])],
    )));
    harness.end(
        "Work/a",
        EntryResult::Output(Box::new(LeafOutput {
            data: Some(document(
                r#"{ "float": 1.0, "large": 12345678901234567890 }"#,
            )),
            output: Some(document("null")),
            ..LeafOutput::default()
        })),
    );
    harness.fail("Work/p/b");
    let (memento, _) = Memento::of(&harness.machine, &harness.state).unwrap();
    let started = "1970-01-01T00:00:00.000Z";
    let failed = || json!({"done": false, "startTime": started, "failed": true, "error": "oh no"});
    let mut nodes = json!({"Work": failed()});
    nodes["Work"]["visit"] = 1.into();
    nodes["Work"]["state"] = json!({
        "a": {"done": true, "startTime": started, "endTime": started},
        "p": failed(),
    });
    nodes["Work"]["state"]["p"]["state"] =
        json!({"b": failed(), "c": {"done": false, "startTime": started}});
    assert_eq!(memento.nodes, nodes);
    expect![[r#"{"machine":{"visit":1,"token":3},"leaves":{"Work/a":{"entry":1,"data":{ "float": 1.0, "large": 12345678901234567890 },"output":null},"Work/p/b":{"turn":{"due":{"at":"1970-01-01T00:01:00.000Z","cause":"retry"}},"entry":1,"failures":1},"Work/p/c":{"turn":{"running":{"token":2}},"entry":1}}}"#]].assert_eq(memento.engine.as_str());
    assert_eq!(memento.into_state().unwrap(), harness.state);
}

#[test]
fn a_once_request_is_recorded_before_sending_and_its_outcome_is_unknown_after_a_crash() {
    let once = Node::new(
        "once",
        NodeKind::Leaf {
            handler: "bind".into(),
            once: true,
        },
    );
    let mut harness = Harness::started(single_phase(serial("", vec![once, leaf("b")])));
    let token = harness.running["Work/once"].token;
    assert!(harness.running["Work/once"].once);
    harness.crash();
    // The entry sent nothing before the crash, so the machine enters the leaf again.
    check(
        &mut harness,
        expect![[r#"
        PhaseEntered { from: "", to: "Work" }
        StepStarted { path: "Work/once" }
        enter Work/once 1/1 Entered
        enter Work/once 1/1 Recovered
    "#]],
    );
    let stale = token;
    harness.dispatch(Event::Sending { token: stale });
    check(&mut harness, expect![[""]]);
    let token = harness.running["Work/once"].token;
    harness.dispatch(Event::Sending { token });
    check(
        &mut harness,
        expect![[r#"
        persist
    "#]],
    );
    // A Command can no longer cancel the entry.
    harness.command("c1", Verb::Cancel);
    check(
        &mut harness,
        expect![[r#"
        persist
        CommandDone { uid: "c1" }
    "#]],
    );
    harness.crash();
    check(
        &mut harness,
        expect![[r#"
        persist
        OutcomeUnknown { path: "Work/once" }
        PhaseEntered { from: "Work", to: "Stopped" }
    "#]],
    );
    assert!(harness.node("Work/once").leaf.is_unknown);
    assert_eq!(harness.state.phase, "Stopped");
    harness.command("c2", skip("Work/once"));
    harness.command("c3", Verb::Resume(None));
    check(
        &mut harness,
        expect![[r#"
            persist
            CommandDone { uid: "c2" }
            StepEnded { path: "Work/once", error: None, elapsed: 0ns }
            persist
            CommandDone { uid: "c3" }
            PhaseEntered { from: "Stopped", to: "Work" }
            StepStarted { path: "Work/b" }
            enter Work/b 1/1 Entered
        "#]],
    );
}

#[test]
fn an_object_in_a_phase_that_does_not_exist_is_left_alone() {
    let mut harness = Harness::new(single_phase(leaf("")));
    harness.state.phase = "Elsewhere".into();
    harness.change();
    harness.dispatch(Event::Tick);
    check(
        &mut harness,
        expect![[r#"
        UnknownPhase { phase: "Elsewhere" }
    "#]],
    );
}

#[test]
fn a_cycle_of_phases_without_work_halts_the_machine() {
    let mut harness = Harness::started(machine(vec![
        active("A", None, "B", "B"),
        active("B", None, "A", "A"),
    ]));
    check(
        &mut harness,
        expect![[r#"
        persist
        PhaseEntered { from: "", to: "A" }
        PhaseEntered { from: "A", to: "B" }
        PhaseEntered { from: "B", to: "A" }
        PhaseLoop { phase: "B" }
    "#]],
    );
}

fn signal(name: &str) -> crate::handler::Signal {
    crate::handler::Signal {
        name: name.into(),
        data: None,
    }
}

#[test]
fn leaves_in_different_parallel_branches_are_concurrent() {
    let inner = parallel("p", vec![leaf("c"), leaf("d")]);
    let first = serial("s", vec![leaf("a"), inner]);
    let tree = parallel("Work", vec![first, leaf("b")]);
    let concurrent = |path| tree.concurrent_leaves(path).join(" ");
    assert_eq!(concurrent("Work/s/a"), "Work/b");
    assert_eq!(concurrent("Work/s/p/c"), "Work/s/p/d Work/b");
    assert_eq!(concurrent("Work/b"), "Work/s/a Work/s/p/c Work/s/p/d");
}

#[test]
fn a_superseded_entry_restarts_with_the_same_number() {
    let mut harness = Harness::started(single_phase(leaf("a")));
    harness.take_log();
    let token = harness.running.remove("Work").unwrap().token;
    harness.dispatch(Event::Superseded { token });
    check(
        &mut harness,
        expect![[r#"
        enter Work 1/1 Recovered
    "#]],
    );
    // The new entry has its own token, so the machine ignores events of the dropped entry.
    harness.dispatch(Event::Superseded { token });
    check(&mut harness, expect![[""]]);
}
