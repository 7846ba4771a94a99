//! Tests of endpoints that the objects of a run complete.

use super::*;
use crate::endpoint::{Endpoint, FieldPath, ObjectFields};

/// Starts a run in which the object `NAME` has the URL `https://NAME.example`, and passes it an output.
fn step_after(
    mut configurator: Configurator,
    names: &[&str],
    event: WatchEvent,
    output: HandlerOutput,
) -> (Run, Step) {
    let rules = &mut configurator.capabilities;
    rules.http[0].hosts = vec!["a.example".into(), "b.example".into()];
    rules.http[0].methods = vec!["GET".into()];
    rules.endpoints = vec![Arc::new(Endpoint {
        name: "db".into(),
        from_object: Some(ObjectFields {
            url: FieldPath::parse(".url").ok(),
            ..ObjectFields::default()
        }),
        ..Endpoint::default()
    })];
    let mut start = start(configurator, names);
    for member in &mut start.members {
        member.object = document(&format!(
            r#"{{"url": "https://{}.example"}}"#,
            member.key.name
        ));
        member.event = event;
    }
    let (mut run, _) = Run::start(start, at(0));
    let step = run.on_call(Ok(output), at(0));
    (run, step)
}

fn request(name: &str, method: &str) -> Request {
    modified(post(name), |request| {
        if let Operation::Http(http) = &mut request.operation {
            (http.method, http.url) = (method.into(), "endpoint://db/users".into());
        }
    })
}

fn unavailable(request: &Request) -> RequestResult {
    plan::failed(
        request,
        Fault::new(FaultKind::HttpUnavailable, "no Secret"),
        at(0),
    )
}

#[test]
fn each_object_of_a_batch_has_its_own_endpoint_and_waits_alone() {
    let reads = ["a", "b"].map(|name| of(request(&format!("read#{name}"), "GET"), name));
    let output = HandlerOutput {
        outcome: Outcome::Again(None),
        reads: reads.to_vec(),
        ..empty_output()
    };
    let (mut run, step) = step_after(
        in_batches(configurator()),
        &["a", "b"],
        WatchEvent::Added,
        output,
    );
    let Step::Execute(plan) = step else {
        panic!("{step:?}")
    };
    let urls = plan.steps.iter().map(|step| match &step.action {
        PlannedAction::Send(sent) => &*sent.endpoint().unwrap().url,
        other => panic!("{other:?}"),
    });
    assert_eq!(
        Vec::from_iter(urls),
        ["https://a.example/users", "https://b.example/users"]
    );
    let step = run.on_results(vec![unavailable(&reads[0]), result_for(&reads[1])], at(0));
    assert!(
        matches!(step, Step::Finish(Finish::Split { .. })),
        "{step:?}"
    );
}

#[test]
fn only_the_mistakes_of_a_handler_count_against_its_module() {
    for (configurator, name, method, message, expected) in [
        (configurator(), "a b", "GET", "field .url", false),
        (configurator(), "c", "GET", "hosts: [c.example]", false),
        (configurator(), "a", "PUT", "methods: [PUT]", true),
        (in_batches(configurator()), "a", "GET", "in `of`", true),
    ] {
        let (_, step) = step_after(
            configurator,
            &[name],
            WatchEvent::Added,
            with_requests([request("r", method)]),
        );
        let Step::Finish(Finish::Failed { failure, .. }) = step else {
            panic!("{step:?}")
        };
        assert!(failure.fault.message.contains(message), "{failure:?}");
        assert_eq!(failure.is_caused_by_module, expected, "{failure:?}");
    }
}

#[test]
fn the_wait_of_an_object_that_no_longer_exists_consumes_attempts() {
    for (event, failures) in [(WatchEvent::Added, 0), (WatchEvent::Deleted, 1)] {
        let (mut run, _) = step_after(
            configurator(),
            &["a"],
            event,
            with_requests([request("r", "GET")]),
        );
        run.on_results(vec![unavailable(&request("r", "GET"))], at(0));
        assert_eq!(run.failures(), failures);
    }
}
