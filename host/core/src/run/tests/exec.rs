//! Tests that a run repeats a command only in an attempt that counts.

use super::*;
use crate::fault::FaultKind::{
    ApiServerUnavailable, HttpUnavailable, OutcomeUnknown, ResourceMutation, ResourcePermission,
};
use crate::request::ExecRequest;

fn exec() -> Request {
    let request = ExecRequest {
        pod: key("db"),
        command: vec!["psql".into()],
        ..ExecRequest::default()
    };
    Request::new("exec", Operation::Exec(request))
}

#[test]
fn the_failures_of_another_request_do_not_repeat_a_command() {
    for (fault, on_error, other, sent, failures) in [
        (
            Some(OutcomeUnknown),
            OnError::CatchError,
            HttpUnavailable,
            1,
            0,
        ),
        (
            Some(OutcomeUnknown),
            OnError::DropError,
            ResourceMutation,
            1,
            2,
        ),
        (
            Some(ResourceMutation),
            OnError::CatchError,
            HttpUnavailable,
            1,
            0,
        ),
        (Some(ResourceMutation), OnError::Fail, HttpUnavailable, 2, 1),
        (
            Some(ApiServerUnavailable),
            OnError::Fail,
            HttpUnavailable,
            2,
            0,
        ),
        (None, OnError::Fail, ResourceMutation, 1, 2),
    ] {
        let request = modified(exec(), |request| request.on_error = Some(on_error));
        let handler = |call: &Call| {
            Ok(match call.handler.as_str() {
                "root" => with_requests([request.clone(), post("other")]),
                _ => empty_output(),
            })
        };
        let mut harness = Harness::new(phases(&["root", "next"]), &["a"], handler)
            .failing(&[("exec", fault.as_slice()), ("other", &[other; 2])]);
        assert_eq!(harness.run_to_end(), Finish::Succeeded);
        assert_eq!(
            (
                harness.text.matches("\n  exec").count(),
                harness.run.failures()
            ),
            (sent, failures),
            "{}",
            harness.text
        );
    }
}

#[test]
fn an_unknown_outcome_fails_a_whole_batch_without_recovery() {
    let handler = |_: &Call| {
        Ok(with_requests([
            post("shared"),
            of(post("own"), "a"),
            exec(),
        ]))
    };
    let mut harness =
        Harness::new(in_batches(configurator()), &["a", "b", "c"], handler).failing(&[
            ("shared", &[ResourcePermission]),
            ("own", &[ResourceMutation]),
            ("exec", &[OutcomeUnknown]),
        ]);
    assert!(
        matches!(harness.run_to_end(), Finish::Failed { failure, .. } if !failure.may_pass()),
        "{}",
        harness.text
    );
    assert_eq!(harness.run.members().len(), 3);
}

#[test]
fn a_command_is_not_a_read_or_declarative_and_has_a_bounded_timeout() {
    let reading = HandlerOutput {
        outcome: Outcome::Again(None),
        reads: vec![modified(exec(), |request| request.name = "read#1".into())],
        ..empty_output()
    };
    let with = |change: fn(&mut Request)| with_requests([modified(exec(), change)]);
    for (output, expected) in [
        (reading, "may change something"),
        (
            with(|request| request.is_declarative = true),
            "cannot be declarative",
        ),
        (
            with(|request| request.timeout = Some(Duration::MAX)),
            "use a Job",
        ),
    ] {
        let finish = Harness::new(configurator(), &["a"], |_| Ok(output.clone())).run_to_end();
        assert!(
            matches!(&finish, Finish::Failed { failure, .. } if failure.fault.message.contains(expected)),
            "{finish:?}"
        );
    }
}
