//! Tests of handlers that return a set.
//!
//! A *set* lists the Kubernetes objects, keys and secrets (its *members*) that should exist for an object.

use super::*;
use crate::desired::{Content, DesiredEntry, DesiredSet};
use crate::fixtures::set_options;

pub(super) fn with_sets() -> Configurator {
    Configurator {
        sets: Some(Box::new(set_options())),
        ..configurator()
    }
}

pub(super) fn set_of(name: &str) -> Option<DesiredSet> {
    let object =
        document(r#"{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}}"#);
    Some(DesiredSet {
        entries: vec![DesiredEntry::new(name, Content::Kubernetes(object))],
        ..DesiredSet::default()
    })
}

/// A handler that puts a value and returns a set in the phase `root`.
fn root_returns_a_set(call: &Call) -> Result<HandlerOutput, CallFault> {
    Ok(match call.handler.as_str() {
        "root" => HandlerOutput {
            desired: set_of("web"),
            pass_through_args: vec![("n".to_owned(), document("1"))],
            ..with_requests([put("first", "1")])
        },
        _ => HandlerOutput::default(),
    })
}

#[track_caller]
fn check(
    handler: impl FnMut(&Call) -> Result<HandlerOutput, CallFault>,
    outcomes: impl IntoIterator<Item = SetOutcome>,
    expected: Expect,
) {
    let mut harness = Harness::new(with_sets(), &["a"], handler);
    harness.sets.extend(outcomes);
    harness.run_to_end();
    expected.assert_eq(&harness.text);
}

fn waiting(seconds: Option<i64>) -> SetOutcome {
    SetOutcome::Waiting {
        wake_at: seconds.map(|seconds| at(1000 * seconds)),
    }
}

#[test]
fn requests_run_first_and_the_next_phase_starts_when_the_set_is_ready() {
    let result = RequestResult {
        request_name: "web".to_owned(),
        sink: SinkName::Kubernetes,
        is_declarative: false,
        query_objects: Vec::new(),
        created: at(0),
        finished: Some(at(0)),
        error: None,
        http_response: None,
    };
    let ready = SetOutcome::Ready(vec![("web".to_owned(), ResultEntry::One(result))]);
    check(
        root_returns_a_set,
        [waiting(None), waiting(Some(60)), ready],
        expect![[r#"
            root (attempt 1)
              first
            set of web: waiting
            wait for members
            set of web: waiting
            wait for members for 55000 ms
            set of web: ready
            write (attempt 1) n=1 first:ok web:ok
            succeeded
        "#]],
    );
}

#[test]
fn a_failed_set_fails_its_phase() {
    let fault = Fault::new(FaultKind::ResourceGeneric, "web cannot be ready");
    let failure = Failure {
        reaction: Reaction::Fail,
        ..Failure::of_request("web", fault)
    };
    check(
        root_returns_a_set,
        [SetOutcome::Failed(failure)],
        expect![[r#"
            root (attempt 1)
              first
            set of web: web: ResourceGeneric
            failed, 1 failed, web: ResourceGeneric
        "#]],
    );
}

#[test]
fn a_second_set_in_the_same_run_is_refused() {
    let always = |_: &Call| {
        Ok(HandlerOutput {
            desired: set_of("web"),
            ..HandlerOutput::default()
        })
    };
    check(
        always,
        [],
        expect![[r#"
        root (attempt 1)
        set of web: ready
        write (attempt 1)
        failed, 1 failed, the handler: UnsupportedResourceOperation
    "#]],
    );
}

#[test]
fn the_members_of_a_deleted_object_are_deleted_after_the_deletion_phases() {
    let start = RunStart {
        chain: Chain::Deletion,
        ..start(with_sets(), &["a"])
    };
    let mut harness = Harness::of(start, |_| Ok(HandlerOutput::default()));
    harness.sets.extend([waiting(None)]);
    harness.run_to_end();
    expect![[r#"
        cleanup (attempt 1)
        delete members: waiting
        wait for members
        delete members: ready
        succeeded
    "#]]
    .assert_eq(&harness.text);
}
