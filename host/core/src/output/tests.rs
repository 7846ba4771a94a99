//! Tests that validate the output of a handler.

mod applies;
mod names;
mod requests;
mod sinks;
mod statuses;

use std::collections::BTreeSet;
use std::time::Duration;

use expect_test::{Expect, expect};
use proptest::prelude::*;

use super::*;
use crate::desired::DesiredSet;
use crate::document::Document;
use crate::fixtures::{apply, document, get, key, kubernetes, post, put, secret, with_requests};
use crate::handler::{Event, EventType, HandlerError, Progress, StatusUpdate, Wake};
use crate::request::{
    ConfigAppConf, ConfigBasic, ConfigRequest, ConfigResource, ConfigTwoLayers, ConfigType,
    HttpRequest, Readiness, SecretVerb,
};

use self::statuses::event;

/// Returns the result of checking an output for a run of `ns/a`, with no earlier applies. A batch also contains `ns/b`.
fn check_result(output: &HandlerOutput, is_batch: bool) -> String {
    let members = [key("a"), key("b")];
    let members = if is_batch {
        &members[..]
    } else {
        &members[..1]
    };
    let rules = OutputRules {
        members,
        is_batch,
        max_requests: 10,
        applied: &BTreeMap::new(),
        is_leaf: false,
        is_once: false,
        sets: SetRule::Undeclared,
        partition: "ns",
    };
    match check(output, rules) {
        Ok(()) => "ok".into(),
        Err(fault) => fault.to_string(),
    }
}

#[track_caller]
fn check_one(output: &HandlerOutput, expected: Expect) {
    expected.assert_eq(&check_result(output, false));
}

#[track_caller]
fn check_batch(output: &HandlerOutput, expected: Expect) {
    expected.assert_eq(&check_result(output, true));
}

/// Asserts one line per case, with the name of the case and the result of the check.
#[track_caller]
fn check_table<Label: AsRef<str>>(
    cases: impl IntoIterator<Item = (Label, HandlerOutput)>,
    expected: Expect,
) {
    let lines = cases.into_iter().map(|(description, output)| {
        format!(
            "{}: {}\n",
            description.as_ref(),
            check_result(&output, false)
        )
    });
    expected.assert_eq(&lines.collect::<String>());
}

fn modified(mut request: Request, change: impl FnOnce(&mut Request)) -> Request {
    change(&mut request);
    request
}

/// Returns an output with a request `r` to the config store.
fn to_config(operations: impl Into<Vec<ConfigOperation>>) -> HandlerOutput {
    let config = ConfigRequest {
        is_transaction: true,
        operations: operations.into(),
        partition: None,
    };
    with_requests([Request::new("r", Operation::Config(config))])
}

/// Returns an output with a request `r` to an HTTP endpoint.
fn to_http(method: &str, url: &str) -> HandlerOutput {
    let http = HttpRequest {
        method: method.into(),
        url: url.into(),
        headers: Vec::new(),
        body: None,
    };
    with_requests([Request::new("r", Operation::Http(http))])
}

fn error() -> HandlerError {
    HandlerError {
        message: "no".into(),
        fatal: false,
        retry_after: None,
        code: None,
    }
}

fn basic(verb: ConfigVerb, value: Option<&str>) -> ConfigOperation {
    ConfigOperation::Basic(ConfigBasic {
        verb,
        key: "k".into(),
        value: value.map(Into::into),
    })
}

#[test]
fn an_output_with_requests_to_every_sink_is_valid() {
    let output = HandlerOutput {
        pass_through_args: vec![
            ("a".into(), Document::null()),
            ("b".into(), Document::null()),
        ],
        statuses: vec![StatusUpdate {
            of: None,
            status: document(" {\"phase\": \"x\"}"),
        }],
        events: vec![event(None)],
        data: Some(Document::null()),
        progress: Some(Progress {
            percent: 100,
            message: String::new(),
        }),
        output: Some(Document::null()),
        details: Some(Document::null()),
        ..with_requests([
            get("get"),
            apply("apply"),
            put("put", "1"),
            secret(SecretVerb::Get, "s"),
            post("p"),
        ])
    };
    check_one(&output, expect!["ok"]);
    check_one(&HandlerOutput::default(), expect!["ok"]);
}

#[test]
fn messages_stay_short_for_long_module_output() {
    let long = "x".repeat(100_000);
    let arg = || (long.clone(), Document::null());
    for output in [
        with_requests([get(&long)]),
        with_requests([modified(get("a"), |request| {
            request.group_by = Some(long.clone())
        })]),
        HandlerOutput {
            pass_through_args: vec![arg(), arg()],
            ..HandlerOutput::default()
        },
        to_http(&format!("a{long}"), "https://a.example"),
        to_http("GET", &long),
        with_requests(
            [
                apply("a"),
                modified(apply("a"), |request| request.name = "b".into()),
            ]
            .map(|request| {
                modified(request, |request| {
                    if let Operation::Kubernetes(kubernetes) = &mut request.operation {
                        kubernetes.name.clone_from(&long);
                    }
                })
            }),
        ),
        to_config([ConfigOperation::Basic(ConfigBasic {
            verb: ConfigVerb::Get,
            key: long.clone(),
            value: None,
        })]),
    ] {
        let message = check_result(&output, false);
        assert_ne!(message, "ok");
        assert!(
            message.len() < 1000,
            "{} bytes: {message:.200}",
            message.len()
        );
    }
}

#[test]
fn a_chain_handler_may_only_end_with_done_or_with_failed_and_no_requests() {
    let with_outcome = |outcome| HandlerOutput {
        outcome,
        ..HandlerOutput::default()
    };
    check_table(
        [
            ("done", with_outcome(Outcome::Done)),
            ("failed", with_outcome(Outcome::Failed(error()))),
            (
                "failed with requests",
                HandlerOutput {
                    outcome: Outcome::Failed(error()),
                    ..with_requests([get("a")])
                },
            ),
            ("again", with_outcome(Outcome::Again(None))),
            (
                "again later",
                with_outcome(Outcome::Again(Some(Duration::from_secs(1)))),
            ),
            ("wait", with_outcome(Outcome::Wait(Wake::default()))),
            ("stop", with_outcome(Outcome::Stop)),
            (
                "next",
                HandlerOutput {
                    next: Some("write".into()),
                    ..HandlerOutput::default()
                },
            ),
            (
                "desired",
                HandlerOutput {
                    desired: Some(DesiredSet::default()),
                    ..HandlerOutput::default()
                },
            ),
            (
                "a removal from a plan",
                HandlerOutput {
                    remove_from_plan: vec!["a".into()],
                    ..HandlerOutput::default()
                },
            ),
            (
                "a read",
                HandlerOutput {
                    reads: vec![get("a")],
                    ..HandlerOutput::default()
                },
            ),
        ],
        expect![[r#"
            done: ok
            failed: ok
            failed with requests: ResourceGeneric: the output is invalid: an output with the outcome `failed` must not have requests
            again: UnsupportedResourceOperation: unsupported output: the outcome `again` is valid only in the nodes of a machine, or with a delay in a chain
            again later: UnsupportedResourceOperation: unsupported output: the outcome `again` is valid only in the nodes of a machine
            wait: UnsupportedResourceOperation: unsupported output: the outcome `wait` is valid only in the nodes of a machine
            stop: UnsupportedResourceOperation: unsupported output: the outcome `stop` is not valid outside a pipeline
            next: UnsupportedResourceOperation: unsupported output: `next` is valid only in the nodes of a machine
            desired: UnsupportedResourceOperation: unsupported output: `desired` needs `spec.sets`, which the Configurator does not have
            a removal from a plan: UnsupportedResourceOperation: unsupported output: `remove-from-plan` and `reads` are not valid outside a pipeline
            a read: UnsupportedResourceOperation: unsupported output: `remove-from-plan` and `reads` are not valid outside a pipeline
        "#]],
    );
}

#[test]
fn once_and_graph_options_are_rejected_where_they_do_not_apply() {
    check_table(
        [
            (
                "once",
                with_requests([modified(put("a", "1"), |request| request.once = true)]),
            ),
            (
                "depends-on",
                with_requests([modified(get("a"), |request| {
                    request.depends_on = vec!["b".into()]
                })]),
            ),
            (
                "ready-when",
                with_requests([modified(get("a"), |request| {
                    request.ready_when = Some(Readiness::Exists)
                })]),
            ),
        ],
        expect![[r#"
            once: UnsupportedResourceOperation: request "a": unsupported output: `once` needs a node of a machine that has `once: true`
            depends-on: ResourceGeneric: the output is invalid: request "a": `depends-on` and `ready-when` are valid with the strategy `graph` only
            ready-when: ResourceGeneric: the output is invalid: request "a": `depends-on` and `ready-when` are valid with the strategy `graph` only
        "#]],
    );
}
