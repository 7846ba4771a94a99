//! Tests of runs that enter a machine's leaf.
//!
//! A *leaf* is a handler node in a machine's phase. An *entry* is one invocation of that handler, including all attempts.

use super::*;
use crate::handler::HandlerState;
use crate::machine::action::Entry;
use crate::machine::event::EntryResult;

pub(super) fn entry() -> Entry {
    Entry {
        token: 7,
        role: Role::Node,
        path: "InFlight/attach".into(),
        visit: 3,
        handler: "attach-enis".into(),
        entry: 2,
        attempt: 4,
        cause: Cause::Timer,
        last: Some(HandlerState {
            data: Some(document("1")),
            ..HandlerState::default()
        }),
        outputs: vec![("clone".into(), document("2"))],
        args: vec![("enis".into(), document("3"))],
        parameters: vec![document(r#"{"a":1,"b":2}"#), document(r#"{"b":3}"#)],
        once: false,
        deadline: None,
    }
}

fn leaf<'a>(
    entry: Entry,
    handler: impl FnMut(&Call) -> Result<HandlerOutput, CallFault> + 'a,
) -> Harness<'a> {
    let start = start(
        Configurator {
            parameters: document(r#"{"b":0,"c":0}"#),
            ..configurator()
        },
        &["a"],
    );
    let results = vec![("eni".into(), ResultEntry::One(result_for(&get("eni"))))];
    Harness::at_step(
        Run::enter_leaf(&origin_of(&start), start, "InFlight", entry, results, at(0)),
        handler,
    )
}

/// Asserts the log of the run and the result of the entry.
#[track_caller]
fn check(harness: &mut Harness<'_>, expected: Expect) {
    harness.run_to_end();
    let (end, results) = harness.run.take_entry_result().unwrap();
    let names: Vec<&str> = results.iter().map(|(name, _)| name.as_str()).collect();
    let end = match end {
        EntryResult::Output(output) => format!("{:?} {:?}", output.outcome, output.data),
        EntryResult::Failed(failure) => format!("{failure:?}"),
    };
    expected.assert_eq(&format!("{}{end}\nresults {names:?}\n", harness.text));
}

#[test]
fn a_leaf_receives_its_input_from_the_machine() {
    let mut harness = leaf(entry(), |_| Ok(HandlerOutput::default()));
    check(
        &mut harness,
        expect![[r#"
        attach-enis again (attempt 4) enis=3 eni:ok
        succeeded
        Done None
        results []
    "#]],
    );
    let input = &harness.calls[0].input;
    assert_eq!(input.last, entry().last);
    assert_eq!(input.outputs, entry().outputs);
    assert_eq!(input.pass_through_args, entry().args);
    let context = &input.context;
    assert_eq!(context.phase, "InFlight");
    assert_eq!(context.node, "InFlight/attach");
    assert_eq!((context.entry, context.attempt), (2, 4));
    assert_eq!(context.cause, Cause::Timer);
    assert_eq!(context.parameters.as_str(), r#"{"a":1,"b":3,"c":0}"#);
    // The id is the same for every entry until the phase restarts.
    let id = |visit| {
        let entry = Entry { visit, ..entry() };
        leaf(entry, |_| Ok(HandlerOutput::default()))
            .run
            .id()
            .to_owned()
    };
    assert_eq!(id(3), context.run_id);
    assert_ne!(id(4), context.run_id);
}

#[test]
fn a_leaf_may_request_another_entry() {
    let mut harness = leaf(entry(), |_| {
        Ok(HandlerOutput {
            outcome: Outcome::Again(Some(Duration::from_secs(5))),
            next: Some("Elsewhere".into()),
            data: Some(document("4")),
            ..with_requests([get("node"), put("value", "1")])
        })
    });
    check(
        &mut harness,
        expect![[r#"
        attach-enis again (attempt 4) enis=3 eni:ok
          node
          value
        succeeded
        Again(Some(4s)) Some(4)
        results ["node", "value"]
    "#]],
    );
}

#[test]
fn a_failure_ends_the_entry_and_an_outage_pauses_it() {
    for kind in [
        FaultKind::ResourceMutation,
        FaultKind::ResourceConflict,
        FaultKind::ResourcePermission,
        FaultKind::OutcomeUnknown,
    ] {
        let mut harness = leaf(entry(), |_| Ok(with_requests([put("value", "1")])))
            .failing(&[("value", &[kind])]);
        harness.run_to_end();
        let Some((EntryResult::Failed(failure), _)) = harness.run.take_entry_result() else {
            panic!("{kind} must fail the entry");
        };
        let is_fatal = kind.reaction() == Reaction::Fail;
        assert_eq!(failure.is_fatal, is_fatal, "{kind}");
        assert_eq!(failure.is_unknown, kind == FaultKind::OutcomeUnknown);
    }
    let mut harness = leaf(entry(), |_| Ok(with_requests([put("value", "1")])))
        .failing(&[("value", &[FaultKind::ConfigstoreUnavailable])]);
    check(
        &mut harness,
        expect![[r#"
            attach-enis again (attempt 4) enis=3 eni:ok
              value: ConfigstoreUnavailable
            park at configstore for 798 ms, value: ConfigstoreUnavailable
            attach-enis again (attempt 4) enis=3 eni:ok
              value
            succeeded
            Done None
            results ["value"]
        "#]],
    );
}

#[test]
fn an_error_of_the_handler_keeps_its_code() {
    let error = || HandlerError {
        message: "the interface is busy".into(),
        fatal: false,
        retry_after: Some(Duration::from_secs(9)),
        code: Some("ENI_BUSY".into()),
    };
    let mut harness = leaf(entry(), |_| Err(CallFault::Handler(error())));
    check(
        &mut harness,
        expect![[r#"
        attach-enis again (attempt 4) enis=3 eni:ok
          the handler returned an error: the interface is busy
        failed, 4 failed, the handler: ResourceGeneric
        LeafFailure { error: NodeError { message: "the interface is busy", code: Some("ENI_BUSY") }, is_fatal: false, is_unknown: false, retry_after: Some(9s) }
        results ["eni"]
    "#]],
    );
    // The outcome `failed` also keeps the handler's data.
    let mut harness = leaf(entry(), |_| {
        Ok(HandlerOutput {
            outcome: Outcome::Failed(error()),
            data: Some(document("5")),
            ..HandlerOutput::default()
        })
    });
    check(
        &mut harness,
        expect![[r#"
        attach-enis again (attempt 4) enis=3 eni:ok
        failed, 4 failed, the handler: ResourceGeneric
        Failed(HandlerError { message: "the interface is busy", fatal: false, retry_after: Some(9s), code: Some("ENI_BUSY") }) Some(5)
        results ["eni"]
    "#]],
    );
}

#[test]
fn an_entry_that_cannot_pause_fails_and_may_be_retried() {
    let mut harness = leaf(entry(), |_| Ok(with_requests([put("value", "1")])));
    let before: u64 = harness
        .run
        .results
        .iter()
        .map(|(_, entry)| entry.size())
        .sum();
    assert_eq!(harness.run.size_of_responses(), before);
    assert!(before > 0);
    let fault = Fault::new(FaultKind::ConfigstoreUnavailable, "away");
    let pause = Pause::Park {
        after: Duration::from_secs(3),
        failure: host_failure(fault, Reaction::Park),
        attempts: harness.run.attempts(),
    };
    let finish = harness.run.finish_without_pausing(pause);
    assert!(matches!(finish, Finish::Failed { failures: 4, .. }));
    let Some((EntryResult::Failed(failure), _)) = harness.run.take_entry_result() else {
        panic!("the entry must fail");
    };
    expect![[r#"
        LeafFailure { error: NodeError { message: "ConfigstoreUnavailable: away", code: None }, is_fatal: false, is_unknown: false, retry_after: Some(3s) }"#]]
    .assert_eq(&format!("{failure:?}"));
}

#[test]
fn a_request_with_once_is_refused_unless_its_node_has_once() {
    for once in [false, true] {
        let mut request = get("a");
        request.once = true;
        let mut harness = leaf(Entry { once, ..entry() }, |_| {
            Ok(with_requests([request.clone()]))
        });
        harness.run_to_end();
        let (end, _) = harness.run.take_entry_result().unwrap();
        assert_eq!(
            matches!(end, EntryResult::Output(_)),
            once,
            "{}",
            harness.text
        );
    }
}
