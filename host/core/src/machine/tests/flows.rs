//! Tests of flows: thresholds, recovery, history, and starting a flow while another is unfinished.

use expect_test::expect;

use super::*;
use crate::machine::phase::{ErrorCode, Remedy};

/// Creates a machine for a cluster that one flow installs and another modifies.
fn cluster(install: Flow, modify: Flow) -> Machine {
    machine(vec![
        active(
            "Creating",
            Some(flow_node(install)),
            "Running",
            "Interrupted",
        ),
        active(
            "Modifying",
            Some(flow_node(modify)),
            "Running",
            "Interrupted",
        ),
        stable("Running", &[("changed", "Modifying")]),
        stable("Interrupted", &[("changed", "Modifying")]),
    ])
}

fn install() -> Flow {
    flow(
        "install",
        ["storage", "rw-pod", "ro-pods"]
            .into_iter()
            .map(|name| with_retry(leaf(name), Some(2), Some(10)))
            .collect(),
    )
}

fn interrupted(install: Flow, modify: Flow) -> Harness {
    let mut harness = Harness::started(cluster(install, modify));
    harness.done("Creating/storage");
    harness.fail("Creating/rw-pod");
    harness.advance(10);
    harness.fail("Creating/rw-pod");
    assert_eq!(harness.state.phase, "Interrupted");
    harness
}

#[test]
fn a_step_that_reaches_its_threshold_interrupts_the_flow() {
    let mut harness = interrupted(install(), flow("modify", vec![leaf("m")]));
    check(
        &mut harness,
        expect![[r#"
            PhaseEntered { from: "", to: "Creating" }
            FlowStarted { flow: "install" }
            StepStarted { path: "Creating/storage" }
            enter Creating/storage 1/1 Entered
            persist
            StepEnded { path: "Creating/storage", error: None, elapsed: 0ns }
            StepStarted { path: "Creating/rw-pod" }
            enter Creating/rw-pod 1/1 Entered
            persist
            StepFailed { path: "Creating/rw-pod", error: "oh no", failures: 1 }
            enter Creating/rw-pod 1/2 Retry
            persist
            StepEnded { path: "Creating/rw-pod", error: Some("still failing after 2 attempts: oh no"), elapsed: 10s }
            FlowFailed { flow: "install", message: "still failing after 2 attempts: oh no" }
            PhaseEntered { from: "Creating", to: "Interrupted" }
            check 0
        "#]],
    );
    harness.command("c1", Verb::Resume(None));
    check(
        &mut harness,
        expect![[r#"
        persist
        CommandDone { uid: "c1" }
        FlowResumed { flow: "install", from: FailedStep }
        PhaseEntered { from: "Interrupted", to: "Creating" }
        enter Creating/rw-pod 1/1 Retry
    "#]],
    );
    harness.done("Creating/rw-pod");
    harness.done("Creating/ro-pods");
    check(
        &mut harness,
        expect![[r#"
            persist
            StepEnded { path: "Creating/rw-pod", error: None, elapsed: 0ns }
            StepStarted { path: "Creating/ro-pods" }
            enter Creating/ro-pods 1/1 Entered
            persist
            StepEnded { path: "Creating/ro-pods", error: None, elapsed: 0ns }
            FlowCompleted { flow: "install" }
            PhaseEntered { from: "Creating", to: "Running" }
            check 0
        "#]],
    );
    expect![[r#"
        [
            Execution {
                flow: "install",
                phase: "Creating",
                started: Timestamp(
                    0,
                ),
                ended: Timestamp(
                    10000,
                ),
                error: Some(
                    "still failing after 2 attempts: oh no",
                ),
                steps: [
                    StepRecord {
                        path: "storage",
                        started: Some(
                            Timestamp(
                                0,
                            ),
                        ),
                        ended: Some(
                            Timestamp(
                                0,
                            ),
                        ),
                        entries: 1,
                        error: None,
                        is_skipped: false,
                        output: None,
                    },
                    StepRecord {
                        path: "rw-pod",
                        started: Some(
                            Timestamp(
                                0,
                            ),
                        ),
                        ended: Some(
                            Timestamp(
                                10000,
                            ),
                        ),
                        entries: 1,
                        error: Some(
                            "still failing after 2 attempts: oh no",
                        ),
                        is_skipped: false,
                        output: None,
                    },
                    StepRecord {
                        path: "ro-pods",
                        started: None,
                        ended: None,
                        entries: 0,
                        error: None,
                        is_skipped: false,
                        output: None,
                    },
                ],
            },
            Execution {
                flow: "install",
                phase: "Creating",
                started: Timestamp(
                    10000,
                ),
                ended: Timestamp(
                    10000,
                ),
                error: None,
                steps: [
                    StepRecord {
                        path: "storage",
                        started: Some(
                            Timestamp(
                                0,
                            ),
                        ),
                        ended: Some(
                            Timestamp(
                                0,
                            ),
                        ),
                        entries: 1,
                        error: None,
                        is_skipped: false,
                        output: None,
                    },
                    StepRecord {
                        path: "rw-pod",
                        started: Some(
                            Timestamp(
                                10000,
                            ),
                        ),
                        ended: Some(
                            Timestamp(
                                10000,
                            ),
                        ),
                        entries: 1,
                        error: None,
                        is_skipped: false,
                        output: None,
                    },
                    StepRecord {
                        path: "ro-pods",
                        started: Some(
                            Timestamp(
                                10000,
                            ),
                        ),
                        ended: Some(
                            Timestamp(
                                10000,
                            ),
                        ),
                        entries: 1,
                        error: None,
                        is_skipped: false,
                        output: None,
                    },
                ],
            },
        ]
    "#]]
    .assert_debug_eq(&harness.state.history);
}

#[test]
fn a_flow_can_be_recovered_from_its_first_step() {
    let from_first = Flow {
        recover_from: RecoverFrom::FirstStep,
        ..install()
    };
    let mut harness = interrupted(from_first, flow("modify", vec![leaf("m")]));
    harness.take_log();
    harness.command("c1", Verb::Resume(None));
    check(
        &mut harness,
        expect![[r#"
        persist
        CommandDone { uid: "c1" }
        FlowResumed { flow: "install", from: FirstStep }
        PhaseEntered { from: "Interrupted", to: "Creating" }
        StepStarted { path: "Creating/storage" }
        enter Creating/storage 1/1 Entered
    "#]],
    );

    let mut harness = interrupted(install(), flow("modify", vec![leaf("m")]));
    harness.take_log();
    harness.command("c1", Verb::Resume(Some(RecoverFrom::FirstStep)));
    check(
        &mut harness,
        expect![[r#"
        persist
        CommandDone { uid: "c1" }
        FlowResumed { flow: "install", from: FirstStep }
        PhaseEntered { from: "Interrupted", to: "Creating" }
        StepStarted { path: "Creating/storage" }
        enter Creating/storage 1/1 Entered
    "#]],
    );
}

#[test]
fn each_step_stores_the_state_once() {
    let steps: Vec<String> = (0..10).map(|number| format!("s{number}")).collect();
    let ten = flow("ten", steps.iter().map(|name| leaf(name)).collect());
    let mut harness = Harness::started(single_phase(serial("", vec![flow_node(ten)])));
    for step in &steps {
        harness.done(&format!("Work/ten/{step}"));
    }
    assert_eq!(harness.state.phase, "Done");
    assert_eq!(harness.stored, 10);
}

#[test]
fn the_when_unfinished_policy_controls_the_start_of_a_new_flow() {
    for (when_unfinished, expected) in [
        (
            WhenUnfinished::Finish,
            expect![[r#"
                persist
                FlowResumed { flow: "install", from: FailedStep }
                PhaseEntered { from: "Interrupted", to: "Creating" }
                enter Creating/rw-pod 1/1 Retry
                persist
                StepEnded { path: "Creating/rw-pod", error: None, elapsed: 0ns }
                StepStarted { path: "Creating/ro-pods" }
                enter Creating/ro-pods 1/1 Entered
                persist
                StepEnded { path: "Creating/ro-pods", error: None, elapsed: 0ns }
                FlowCompleted { flow: "install" }
                PhaseEntered { from: "Creating", to: "Modifying" }
                FlowStarted { flow: "modify" }
                StepStarted { path: "Modifying/m" }
                enter Modifying/m 1/1 Entered
                persist
                StepEnded { path: "Modifying/m", error: None, elapsed: 0ns }
                FlowCompleted { flow: "modify" }
                PhaseEntered { from: "Modifying", to: "Running" }
                check 0
            "#]],
        ),
        (
            WhenUnfinished::Cancel,
            expect![[r#"
                persist
                PhaseEntered { from: "Interrupted", to: "Modifying" }
                FlowStarted { flow: "modify" }
                StepStarted { path: "Modifying/m" }
                enter Modifying/m 1/1 Entered
                persist
                StepEnded { path: "Modifying/m", error: None, elapsed: 0ns }
                FlowCompleted { flow: "modify" }
                PhaseEntered { from: "Modifying", to: "Running" }
                check 0
            "#]],
        ),
        (
            WhenUnfinished::Refuse,
            expect![[r#"
            FlowRefused { flow: "modify", unfinished: "Creating" }
        "#]],
        ),
    ] {
        let modify = Flow {
            when_unfinished,
            ..flow("modify", vec![leaf("m")])
        };
        let mut harness = interrupted(install(), modify);
        harness.change();
        harness.take_log();
        let (token, _) = harness.checks.pop().unwrap();
        harness.dispatch(Event::Checked {
            token,
            passed: true,
        });
        let mut order = vec!["Creating/rw-pod", "Creating/ro-pods", "Modifying/m"];
        order.retain(|path| {
            let is_running = harness.running.contains_key(*path);
            if is_running {
                harness.done(path);
            }
            is_running
        });
        check(&mut harness, expected);
    }
}

#[test]
fn an_error_code_requests_manual_action_or_runs_a_remedy() {
    let machine = || {
        let mut machine = single_phase(leaf(""));
        machine.error_codes = [
            (
                "ENI_BUSY".to_owned(),
                ErrorCode {
                    guidance: "Detach it by hand.".into(),
                    remedy: Remedy::Manual,
                },
            ),
            (
                "QUOTA".to_owned(),
                ErrorCode {
                    guidance: "Ask for more.".into(),
                    remedy: Remedy::Handler {
                        handler: "raise-quota".into(),
                        attempts: 2,
                    },
                },
            ),
        ]
        .into();
        machine
    };
    let with_code = |code: &str| {
        EntryResult::Failed(LeafFailure {
            error: NodeError {
                message: "no".into(),
                code: Some(code.into()),
            },
            is_fatal: false,
            is_unknown: false,
            retry_after: None,
        })
    };
    let mut harness = Harness::started(machine());
    harness.take_log();
    harness.end("Work", with_code("ENI_BUSY"));
    check(
        &mut harness,
        expect![[r#"
            persist
            ActionNeeded { path: "Work", code: "ENI_BUSY", guidance: "Detach it by hand." }
            StepEnded { path: "Work", error: Some("no"), elapsed: 0ns }
            PhaseEntered { from: "Work", to: "Stopped" }
        "#]],
    );

    let mut harness = Harness::started(machine());
    harness.take_log();
    harness.end("Work", with_code("QUOTA"));
    assert_eq!(harness.running["Work"].handler, "raise-quota".into());
    harness.done("Work");
    assert_eq!(harness.running["Work"].handler, "".into());
    check(
        &mut harness,
        expect![[r#"
        persist
        StepFailed { path: "Work", error: "no", failures: 1 }
        enter Work 1/2 Retry
        persist
        enter Work 1/1 Retry
    "#]],
    );
    harness.end("Work", with_code("QUOTA"));
    harness.fail("Work");
    check(
        &mut harness,
        expect![[r#"
            persist
            StepFailed { path: "Work", error: "no", failures: 1 }
            enter Work 1/2 Retry
            persist
            ActionNeeded { path: "Work", code: "QUOTA", guidance: "Ask for more." }
            StepEnded { path: "Work", error: Some("no; the remedy failed: oh no"), elapsed: 0ns }
            PhaseEntered { from: "Work", to: "Stopped" }
        "#]],
    );
    assert_eq!(harness.state.phase, "Stopped");
}

#[test]
fn a_flow_keeps_the_tree_that_it_started_with() {
    let machine_with = |steps: &[&str]| {
        let steps = steps.iter().map(|name| leaf(name)).collect();
        single_phase(flow_node(flow("install", steps)))
    };
    let mut harness = Harness::started(machine_with(&["a", "b"]));
    harness.done("Work/a");
    let declare = |harness: &mut Harness, steps: &[&str]| {
        let earlier = std::mem::replace(&mut harness.machine, machine_with(steps));
        let digest = harness
            .machine
            .missing_tree("Work", &harness.node("Work"))
            .unwrap()
            .to_owned();
        let (_, stored, tree) = earlier.flow_trees().next().unwrap();
        assert_eq!(stored, digest);
        assert_eq!(Node::restored(&digest, "{}"), None);
        let tree = Node::restored(&digest, tree.as_str()).unwrap();
        harness.machine.register_tree(digest, tree);
        assert_eq!(
            harness.machine.missing_tree("Work", &harness.node("Work")),
            None
        );
    };
    declare(&mut harness, &["a", "c"]);
    harness.take_log();
    // Another host takes over.
    harness.crash();
    harness.fail("Work/b");
    harness.advance(60);
    harness.done("Work/b");
    assert_eq!(harness.state.phase, "Done");
    check(
        &mut harness,
        expect![[r#"
            enter Work/b 1/1 Recovered
            persist
            StepFailed { path: "Work/b", error: "oh no", failures: 1 }
            enter Work/b 1/2 Retry
            persist
            StepEnded { path: "Work/b", error: None, elapsed: 60s }
            FlowCompleted { flow: "install" }
            PhaseEntered { from: "Work", to: "Done" }
        "#]],
    );
    // Both a restarted phase and a resumed phase use the current declaration.
    harness.command("1", Verb::Restart);
    harness.done("Work/a");
    assert!(harness.running.contains_key("Work/c"));
    declare(&mut harness, &["a", "d"]);
    harness.command("2", Verb::Cancel);
    harness.command("3", Verb::Resume(None));
    assert!(harness.running.contains_key("Work/d"));
}
