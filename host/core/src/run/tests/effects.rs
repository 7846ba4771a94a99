//! Tests of the statuses, Events and secrets that a run collects.

use super::*;

#[test]
fn statuses_and_events_count_only_after_their_phase_succeeds() {
    let handler = |call: &Call| {
        let label = format!("{}{}", call.handler, call.input.context.attempt);
        Ok(HandlerOutput {
            statuses: vec![status(&format!("{{\"at\": {label:?}}}"))],
            events: vec![event(&label)],
            ..with_requests([put(&call.handler, "1")])
        })
    };
    let mut harness = Harness::new(configurator(), &["a"], handler).failing(&[
        ("root", &[FaultKind::ResourceMutation]),
        (
            "write",
            &[
                FaultKind::ConfigstoreUnavailable,
                FaultKind::ResourceConflict,
            ],
        ),
    ]);
    let mut events = Vec::new();
    while harness.advance().is_none() {
        events.extend(harness.events());
    }
    assert_eq!(events, ["root2"]);
    assert_eq!(harness.statuses(), [r#"{"at": "root2"}"#]);
    assert!(harness.statuses().is_empty(), "statuses are taken once");
}

#[test]
fn statuses_are_collected_in_phase_order() {
    let handler = |call: &Call| {
        let text = format!("{{\"at\": {:?}}}", call.handler);
        Ok(HandlerOutput {
            statuses: vec![status(&text), status("{}")],
            ..empty_output()
        })
    };
    let mut harness = Harness::new(configurator(), &["a"], handler);
    harness.run_to_end();
    assert_eq!(
        harness.statuses(),
        [r#"{"at": "root"}"#, "{}", r#"{"at": "write"}"#, "{}"]
    );
}

#[test]
fn the_effects_of_a_failing_handler_are_kept() {
    for fatal in [false, true] {
        let mut harness = Harness::new(configurator(), &["a"], |_| {
            Ok(HandlerOutput {
                outcome: Outcome::Failed(handler_error(fatal, None)),
                statuses: vec![status("{}")],
                events: vec![event("NoNode")],
                ..empty_output()
            })
        });
        let finish = harness.run_to_end();
        assert_eq!(matches!(finish, Finish::Failed { .. }), fatal, "{finish:?}");
        assert_eq!((harness.statuses().len(), harness.events().len()), (1, 1));
    }
}

#[test]
fn a_trap_has_no_effects() {
    let mut harness = Harness::new(configurator(), &["a"], |call| match call.handler.as_str() {
        "root" => Ok(HandlerOutput {
            events: vec![event("Seen")],
            ..empty_output()
        }),
        _ => Err(CallFault::Trap {
            message: "unreachable".into(),
        }),
    });
    harness.run_to_end();
    assert_eq!(harness.events(), ["Seen"]);
}

#[test]
fn each_secret_store_response_is_remembered_once() {
    let caught = |request| modified(request, |it| it.on_error = Some(OnError::CatchError));
    let handler = |call: &Call| {
        Ok(match call.handler.as_str() {
            "root" => with_requests([
                secret(SecretVerb::Get, "read"),
                secret(SecretVerb::Create, "made"),
                caught(secret(SecretVerb::Get, "absent")),
                get("config-map"),
                put("away", "1"),
            ]),
            _ => with_requests([secret(SecretVerb::Get, "late")]),
        })
    };
    let mut harness = Harness::new(configurator(), &["a"], handler).failing(&[
        ("away", &[FaultKind::ConfigstoreUnavailable; 20]),
        ("absent", &[FaultKind::ResourceNotFound; 21]),
    ]);
    assert_eq!(harness.run_to_end(), Finish::Succeeded);
    let secrets: Vec<&str> = harness.run.secrets().iter().map(Document::as_str).collect();
    assert_eq!(
        secrets,
        [r#"{"of":"read"}"#, r#"{"of":"made"}"#, r#"{"of":"late"}"#]
    );
}

#[test]
fn secrets_are_remembered_even_if_the_run_fails() {
    let handler = |_: &Call| {
        Ok(with_requests([
            secret(SecretVerb::Get, "read"),
            put("bad", "1"),
        ]))
    };
    let mut harness = Harness::new(configurator(), &["a"], handler)
        .failing(&[("bad", &[FaultKind::ResourcePermission])]);
    harness.run_to_end();
    assert_eq!(harness.run.secrets().len(), 1);
}
