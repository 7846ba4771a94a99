//! Tests of statuses and Events, and of the objects that they name.

use super::*;

pub fn event(of: Option<ObjectRef>) -> Event {
    Event {
        of,
        event_type: EventType::Normal,
        reason: "Seen".into(),
        message: String::new(),
    }
}

fn output_with(statuses: &[Option<ObjectRef>], events: &[Option<ObjectRef>]) -> HandlerOutput {
    let status = |of: &Option<ObjectRef>| StatusUpdate {
        of: of.clone(),
        status: Document::empty_object(),
    };
    HandlerOutput {
        statuses: statuses.iter().map(status).collect(),
        events: events.iter().cloned().map(event).collect(),
        ..HandlerOutput::default()
    }
}

#[test]
fn the_of_field_must_name_an_object_of_the_run() {
    let request_for =
        |name: &str| with_requests([modified(get("r"), |request| request.of = Some(key(name)))]);
    check_table(
        [
            ("a request for the object", request_for("a")),
            ("a request for another object", request_for("b")),
            (
                "a status for the object",
                output_with(&[Some(key("a"))], &[]),
            ),
            (
                "a status for another object",
                output_with(&[Some(key("b"))], &[]),
            ),
            (
                "an event for another object",
                output_with(&[], &[Some(key("b"))]),
            ),
        ],
        expect![[r#"
            a request for the object: ok
            a request for another object: ResourceGeneric: request "r": the output is invalid: names ns/b in `of`, which is not in this run
            a status for the object: ok
            a status for another object: ResourceGeneric: the output is invalid: a status names ns/b in `of`, which is not in this run
            an event for another object: ResourceGeneric: the output is invalid: an event names ns/b in `of`, which is not in this run
        "#]],
    );
}

#[test]
fn in_a_batch_a_status_and_an_event_name_their_object() {
    let request_for =
        |name: &str| with_requests([modified(get("r"), |request| request.of = Some(key(name)))]);
    check_batch(&request_for("b"), expect!["ok"]);
    check_batch(
        &request_for("c"),
        expect![[
            r#"ResourceGeneric: request "r": the output is invalid: names ns/c in `of`, which is not in this run"#
        ]],
    );
    check_batch(&with_requests([get("r")]), expect!["ok"]);
    check_batch(
        &output_with(&[Some(key("a")), Some(key("b"))], &[Some(key("b"))]),
        expect!["ok"],
    );
    check_batch(
        &output_with(&[Some(key("a")), None], &[]),
        expect![
            "ResourceGeneric: the output is invalid: a status of a batch must name its object in `of`"
        ],
    );
    check_batch(
        &output_with(&[], &[None]),
        expect![
            "ResourceGeneric: the output is invalid: an event of a batch must name its object in `of`"
        ],
    );
    check_batch(
        &output_with(&[Some(key("c"))], &[]),
        expect![
            "ResourceGeneric: the output is invalid: a status names ns/c in `of`, which is not in this run"
        ],
    );
}

#[test]
fn a_status_must_be_a_json_object() {
    let cases = ["{}", "\n{\"a\": 1}", "[]", "null", "\"{\""].map(|text| {
        let status = StatusUpdate {
            of: None,
            status: document(text),
        };
        (
            format!("{text:?}"),
            HandlerOutput {
                statuses: vec![status],
                ..HandlerOutput::default()
            },
        )
    });
    check_table(
        cases,
        expect![[r#"
        "{}": ok
        "\n{\"a\": 1}": ok
        "[]": ResourceGeneric: the output is invalid: a status must be a JSON object
        "null": ResourceGeneric: the output is invalid: a status must be a JSON object
        "\"{\"": ResourceGeneric: the output is invalid: a status must be a JSON object
    "#]],
    );
}
