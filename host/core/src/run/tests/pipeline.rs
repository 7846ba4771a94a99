//! Tests of phases and leaves that are pipelines.
//!
//! A *pipeline* is a sequence of handlers (steps) that edit one plan before the host executes it. A leaf is a node of a machine that calls
//! a handler or a pipeline.

use super::sets::{set_of, with_sets};
use super::*;
use crate::desired::Termination;
use crate::graph::entry::Orders;
use crate::handler::Wake;
use crate::machine::event::EntryResult;
use crate::machine::tree::{Node, NodeKind};
use crate::pipeline::{MAX_READ_ROUNDS, PipelineStep};

/// A pipeline of the steps `a`, `b` and `c`.
fn pipeline() -> HandlerRef {
    let step = |name: &str| PipelineStep {
        module: None,
        name: name.into(),
        handler: name.into(),
        parameters: Some(document(&format!(r#"{{"step":"{name}"}}"#))),
    };
    HandlerRef::Pipeline(["a", "b", "c"].map(step).to_vec())
}

fn configurator_with_pipeline() -> Configurator {
    let mut configurator = with_sets();
    configurator.phases[0].handler = pipeline();
    configurator
}

/// Returns a handler that produces these outputs in turn, and empty outputs after them.
fn script(outputs: Vec<HandlerOutput>) -> impl FnMut(&Call) -> Result<HandlerOutput, CallFault> {
    let mut outputs = outputs.into_iter();
    move |_| Ok(outputs.next().unwrap_or_default())
}

fn harness(outputs: impl Into<Vec<HandlerOutput>>) -> Harness<'static> {
    Harness::new(configurator_with_pipeline(), &["a"], script(outputs.into()))
}

fn with_outcome(outcome: Outcome) -> HandlerOutput {
    HandlerOutput {
        outcome,
        ..empty_output()
    }
}

fn output_with_requeue(seconds: u64) -> HandlerOutput {
    with_outcome(Outcome::Again(Some(Duration::from_secs(seconds))))
}

fn reads(request: Request) -> HandlerOutput {
    HandlerOutput {
        reads: vec![request],
        ..with_outcome(Outcome::Again(None))
    }
}

fn output_with_set(name: &str) -> HandlerOutput {
    HandlerOutput {
        desired: set_of(name),
        ..empty_output()
    }
}

fn output_with_removal(name: &str) -> HandlerOutput {
    HandlerOutput {
        remove_from_plan: vec![name.into()],
        ..empty_output()
    }
}

/// Drives the run until it asks the host to reconcile a set.
fn run_until_reconcile(harness: &mut Harness<'_>) -> Arc<SetRequest> {
    loop {
        assert_eq!(harness.advance(), None);
        if let Some(Step::Reconcile(request)) = &harness.step {
            return request.clone();
        }
    }
}

/// Checks that the run fails permanently without a write.
#[track_caller]
fn check_refused(harness: &mut Harness<'_>, expected: Expect) {
    let Finish::Failed { failure, .. } = harness.run_to_end() else {
        panic!("{}", harness.text)
    };
    expected.assert_eq(&failure.fault.message);
    assert!(harness.done.is_empty() && !harness.text.contains("set of"));
}

#[test]
fn steps_edit_one_plan_that_is_executed_at_the_end() {
    let first = with_requests([put("x", "1"), put("y", "1"), put("z", "1"), put("web", "1")]);
    let second = HandlerOutput {
        desired: set_of("web"),
        ..with_requests([put("x", "2")])
    };
    let mut harness = harness([first, second, output_with_removal("y")]);
    harness.check(expect![[r#"
        a (attempt 1)
        b (attempt 1)
        c (attempt 1)
          x
          z
        set of web: ready
        write (attempt 1) x:ok z:ok
        succeeded
    "#]]);
    let plan = harness.calls[2].input.plan.clone().unwrap();
    assert_eq!(
        plan.requests.resource_requests,
        [put("x", "2"), put("y", "1"), put("z", "1")]
    );
    assert_eq!(plan.desired, set_of("web"));
    assert_eq!(harness.calls[3].input.plan, None);
}

#[test]
fn a_later_set_keeps_the_settings_that_it_omits() {
    let order = vec![vec!["db".to_owned()]];
    let (mut first, mut second) = (output_with_set("db"), output_with_set("web"));
    let policy = Some(Termination::Path(".spec.policy".into()));
    let set = first.desired.as_mut().unwrap();
    set.termination_policy.clone_from(&policy);
    set.orders
        .get_or_insert_default()
        .provision
        .clone_from(&order);
    let set = second.desired.as_mut().unwrap();
    set.orders.get_or_insert_default().update.clone_from(&order);
    let request = run_until_reconcile(&mut harness([first, second]));
    assert_eq!(request.set.termination_policy, policy);
    let orders = Orders {
        provision: order.clone(),
        update: order,
        terminate: Vec::new(),
    };
    assert_eq!(request.set.orders, Some(orders));
}

#[test]
fn arguments_reach_all_later_steps_and_the_next_phase() {
    let passes = |name: &str, value| HandlerOutput {
        pass_through_args: vec![(name.into(), document(value))],
        ..empty_output()
    };
    harness([passes("m", "1"), passes("n", "2"), passes("m", "3")]).check(expect![[r#"
        a (attempt 1)
        b (attempt 1) m=1
        c (attempt 1) m=1 n=2
        write (attempt 1) m=3 n=2
        succeeded
    "#]]);
}

#[test]
fn read_results_and_private_data_reach_only_the_same_step() {
    let with_data = HandlerOutput {
        data: Some(document("7")),
        ..reads(get("x"))
    };
    let mut harness = harness([with_data, reads(get("y"))]);
    harness.run_to_end();
    let line = |call: &Call| {
        let (context, last) = (
            &call.input.context,
            call.input.last.clone().unwrap_or_default(),
        );
        let results: Vec<_> = last.request_results.iter().map(|(name, _)| name).collect();
        let data = last.data.unwrap_or_else(Document::null);
        format!(
            "{} {} {:?} {} {results:?} {data}\n",
            context.node, context.entry, context.cause, context.parameters
        )
    };
    expect![[r#"
        root/a 1 Entered {"step":"a"} [] null
        root/a 2 Again {"step":"a"} ["x"] 7
        root/a 3 Again {"step":"a"} ["y"] 7
        root/b 1 Entered {"step":"b"} [] null
        root/c 1 Entered {"step":"c"} [] null
        write 1 Entered {} [] null
    "#]]
    .assert_eq(&harness.calls.iter().map(line).collect::<String>());
}

#[test]
fn a_secret_that_a_step_reads_is_known_for_redaction() {
    let mut harness = harness([reads(secret(SecretVerb::Get, "key"))]);
    let response = vec![document(r#"{"value":"hunter22"}"#)];
    harness
        .sinks
        .responses
        .insert("key".into(), response.clone());
    harness.run_to_end();
    assert_eq!(harness.run.secrets(), response);
}

#[test]
fn an_outage_during_a_read_restarts_the_pipeline_with_an_empty_plan() {
    let read = reads(secret(SecretVerb::Get, "key"));
    harness([with_requests([put("stale", "1")]), read])
        .failing(&[("key", &[FaultKind::SecretstoreUnavailable])])
        .check(expect![[r#"
            a (attempt 1)
            b (attempt 1)
              key: SecretstoreUnavailable
            park at secretstore for 752 ms, key: SecretstoreUnavailable
            a (attempt 1)
            b (attempt 1)
            c (attempt 1)
            write (attempt 1)
            succeeded
        "#]]);
}

#[test]
fn a_resend_keeps_successes_and_forgets_the_set_of_the_failed_attempt() {
    let both = || with_requests([put("x", "1"), put("y", "1")]);
    harness([both(), output_with_set("stale"), empty_output(), both()])
        .failing(&[("y", &[FaultKind::ConfigstoreUnavailable])])
        .check(expect![[r#"
            a (attempt 1)
            b (attempt 1)
            c (attempt 1)
              x
              y: ConfigstoreUnavailable
            park at configstore for 752 ms, y: ConfigstoreUnavailable
            a (attempt 1)
            b (attempt 1)
            c (attempt 1)
              keep x
              y
            write (attempt 1) x:ok y:ok
            succeeded
        "#]]);
}

#[test]
fn an_early_stop_keeps_the_plan_and_a_delayed_requeue() {
    let first = HandlerOutput {
        desired: set_of("web"),
        ..output_with_requeue(30)
    };
    let mut harness = harness([first, with_outcome(Outcome::Stop)]);
    let request = run_until_reconcile(&mut harness);
    assert!(request.is_partial && request.set.allow_empty);
    harness.check(expect![[r#"
        a (attempt 1)
        b (attempt 1)
        set of web: ready
        write (attempt 1)
        succeeded
    "#]]);
    assert_eq!(harness.run.requeue_at(), Some(at(30_000)));
}

#[test]
fn a_stop_in_the_last_step_does_not_make_the_set_partial() {
    let mut harness = harness([
        output_with_set("web"),
        empty_output(),
        with_outcome(Outcome::Stop),
    ]);
    assert!(!run_until_reconcile(&mut harness).is_partial);
}

#[test]
fn the_shortest_requeue_delay_wins_and_is_at_least_a_second() {
    // The pipeline ends after three seconds. A delay counts from the time that the handlers saw.
    for (shortest, due) in [(5, 5_000), (0, 4_000)] {
        let mut harness = harness([
            output_with_requeue(30),
            output_with_requeue(shortest),
            output_with_requeue(60),
        ]);
        assert_eq!(harness.run_to_end(), Finish::Succeeded);
        assert_eq!(harness.run.requeue_at(), Some(at(due)));
    }
}

#[test]
fn a_failed_step_discards_the_plan_and_publishes_only_its_own_status() {
    let first = HandlerOutput {
        statuses: vec![status(r#"{"a":1}"#)],
        desired: set_of("web"),
        ..with_requests([put("x", "1")])
    };
    let second = HandlerOutput {
        statuses: vec![status(r#"{"b":1}"#)],
        ..with_outcome(Outcome::Failed(handler_error(true, None)))
    };
    let mut harness = harness([first, second]);
    check_refused(&mut harness, expect![[r#"step "b": no node yet"#]]);
    assert_eq!(harness.statuses(), [r#"{"b":1}"#]);
}

#[test]
fn invalid_edits_fail_before_any_write() {
    let second = |output| harness([with_requests([put("x", "1")]), output]);
    check_refused(
        &mut second(output_with_removal("absent")),
        expect![[
            r#"step "b": the output is invalid: `remove-from-plan` names "absent", but the plan has no such request or entry"#
        ]],
    );
    check_refused(
        &mut second(with_requests([put("x", "1"), put("x", "2")])),
        expect![[r#"step "b": the output is invalid: two requests or entries are named "x""#]],
    );
    check_refused(
        &mut second(reads(apply("write"))),
        expect![[
            r#"step "b": the output is invalid: the read "write" may change something; return it in `requests`"#
        ]],
    );
    check_refused(
        &mut second(reads(post("call"))),
        expect![[
            r#"step "b": the output is invalid: the read "call" may change something; return it in `requests`"#
        ]],
    );
    let done = HandlerOutput {
        outcome: Outcome::Done,
        ..reads(get("y"))
    };
    check_refused(
        &mut second(done),
        expect![[
            r#"step "b": the output is invalid: `reads` need the outcome `again`, without a delay"#
        ]],
    );
    check_refused(
        &mut second(with_outcome(Outcome::Wait(Wake::default()))),
        expect!["unsupported output: the outcome `wait` is valid only in the nodes of a machine"],
    );
}

#[test]
fn reads_need_capabilities() {
    let mut configurator = configurator_with_pipeline();
    configurator.capabilities.kubernetes.clear();
    let mut harness = Harness::new(configurator, &["a"], script(vec![reads(get("x"))]));
    check_refused(
        &mut harness,
        expect![[
            r#"step "a": spec.capabilities has no rule that allows kubernetes: {apiGroups: [""], resources: [configmaps], namespaces: [ns], names: [x], verbs: [get]}"#
        ]],
    );
}

#[test]
fn rounds_of_reads_are_limited() {
    let rounds = |count: u32| harness(vec![reads(get("x")); count as usize]);
    assert_eq!(rounds(MAX_READ_ROUNDS).run_to_end(), Finish::Succeeded);
    check_refused(
        &mut rounds(MAX_READ_ROUNDS + 1),
        expect![[
            r#"step "a": the output is invalid: a step may return `reads` at most 16 times; return several reads in one call"#
        ]],
    );
}

#[test]
fn limits_hold_for_the_sum_of_all_steps() {
    let mut configurator = configurator_with_pipeline();
    configurator.max_requests = 1;
    configurator.limits.output_size = 1500;
    let limited = |outputs| Harness::new(configurator.clone(), &["a"], script(outputs));
    check_refused(
        &mut limited(vec![
            with_requests([put("x", "1")]),
            with_requests([put("y", "1")]),
        ]),
        expect!["the output is invalid: 2 requests; limits.requests allows 1"],
    );
    let verbose = HandlerOutput {
        events: vec![event(&"x".repeat(1000))],
        ..empty_output()
    };
    check_refused(
        &mut limited(vec![verbose; 2]),
        expect![[
            r#"step "b": the output is invalid: the merged output of the pipeline has 2393 bytes; limits.outputSize allows 1500"#
        ]],
    );
    let padded = ["x", "y"].map(|name| {
        let mut output = output_with_set(name);
        output.desired.as_mut().unwrap().entries[0].failed_when = Some(" ".repeat(500));
        output
    });
    check_refused(
        &mut limited(padded.to_vec()),
        expect![[
            r#"step "b": the output is invalid: the merged output of the pipeline has 1911 bytes; limits.outputSize allows 1500"#
        ]],
    );
}

#[test]
fn a_leaf_ends_with_the_merged_outcome() {
    let mut entry = leaf::entry();
    entry.handler = pipeline();
    let wake = Wake {
        signals: vec!["approve".into()],
        ..Wake::default()
    };
    let outputs = vec![
        with_outcome(Outcome::Wait(wake.clone())),
        output_with_requeue(30),
        with_outcome(Outcome::Stop),
    ];
    let start = start(configurator(), &["a"]);
    let entered = Run::enter_leaf(
        &origin_of(&start),
        start,
        "InFlight",
        entry,
        Vec::new(),
        at(0),
    );
    let mut harness = Harness::at_step(entered, script(outputs));
    harness.run_to_end();
    let Some((EntryResult::Output(output), _)) = harness.run.take_entry_result() else {
        panic!("{}", harness.text)
    };
    // The three handlers have used three of the 30 seconds.
    let after = Some(Duration::from_secs(27));
    assert_eq!(output.outcome, Outcome::Wait(Wake { after, ..wake }));
}

#[test]
fn a_stored_tree_keeps_its_pipeline() {
    let node = Node::new(
        "build",
        NodeKind::Leaf {
            handler: pipeline(),
            once: false,
        },
    );
    let (digest, stored) = node.stored().unwrap();
    assert_eq!(Node::restored(&digest, stored.as_str()), Some(node));
}
