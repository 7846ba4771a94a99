//! Tests of straight-line handlers.

use super::*;
use crate::pipeline::PipelineStep;

/// Returns a handler that suspends for each request in turn, and then returns `output`.
fn straight(
    requests: Vec<Request>,
    output: HandlerOutput,
) -> impl FnMut(&Call) -> Result<HandlerOutput, CallFault> {
    move |call| {
        let answers = call
            .input
            .last
            .as_ref()
            .map_or(0, |last| last.request_results.len());
        Ok(requests
            .get(answers)
            .cloned()
            .map_or_else(|| output.clone(), suspension))
    }
}

fn suspension(request: Request) -> HandlerOutput {
    let mut output = HandlerOutput {
        outcome: Outcome::Again(None),
        statuses: vec![status(r#"{"ignored":true}"#)],
        ..empty_output()
    };
    match request.name.starts_with("read#") {
        true => output.reads.push(request),
        false => output.requests.resource_requests.push(request),
    }
    output
}

fn read(name: &str) -> Request {
    modified(get(name), |request| request.name = format!("read#{name}"))
}

fn send(request: Request) -> Request {
    modified(request, |request| request.name.insert_str(0, "send#"))
}

fn harness(configurator: Configurator, requests: impl Into<Vec<Request>>) -> Harness<'static> {
    Harness::new(
        configurator,
        &["a"],
        straight(requests.into(), empty_output()),
    )
}

#[track_caller]
fn check_fails(mut harness: Harness<'_>, expected: &str) {
    let Finish::Failed { failure, .. } = harness.run_to_end() else {
        panic!("{}", harness.text)
    };
    assert!(
        failure.fault.to_string().contains(expected),
        "{}",
        failure.fault
    );
}

#[test]
fn only_the_answers_differ_between_rounds_and_each_phase_starts_without_any() {
    let mut harness = harness(phases(&["root", "next"]), [read("x"), read("y")]);
    assert_eq!(harness.run_to_end(), Finish::Succeeded);
    assert_eq!(harness.calls.len(), 6);
    let mut third = HandlerInput::clone(&harness.calls[2].input);
    let answers = third.last.take().unwrap().request_results;
    assert_eq!(
        Vec::from_iter(answers.iter().map(|(name, _)| name.as_str())),
        ["read#x", "read#y"]
    );
    assert_eq!(third, *harness.calls[0].input);
    assert!(harness.statuses().is_empty());
}

#[test]
fn absence_is_an_answer_and_other_faults_need_catch_error() {
    let failing = |request: Request, kind: FaultKind| {
        harness(phases(&["root"]), [request]).failing(&[("read#x", &[kind])])
    };
    let caught = modified(read("x"), |request| {
        request.on_error = Some(OnError::CatchError)
    });
    for mut harness in [
        failing(read("x"), FaultKind::ResourceNotFound),
        failing(caught, FaultKind::ResourcePermission),
    ] {
        assert_eq!(harness.run_to_end(), Finish::Succeeded);
        assert_eq!(harness.calls.len(), 2);
    }
    check_fails(
        failing(read("x"), FaultKind::ResourcePermission),
        "ResourcePermission",
    );
}

#[test]
fn a_resend_repeats_the_reads_and_keeps_the_writes() {
    let mut harness = harness(phases(&["root"]), [read("x"), send(apply("w")), read("y")])
        .failing(&[("read#y", &[FaultKind::ApiServerUnavailable])]);
    assert_eq!(harness.run_to_end(), Finish::Succeeded, "{}", harness.text);
    let counts =
        ["  read#x", "  send#w", "  keep send#w"].map(|line| harness.text.matches(line).count());
    assert_eq!(counts, [2, 1, 1], "{}", harness.text);
}

#[test]
fn the_setting_bounds_the_rounds() {
    let limited = |max_rounds| {
        harness(
            Configurator {
                max_rounds,
                ..phases(&["root"])
            },
            ["x", "y", "z"].map(read),
        )
    };
    assert_eq!(limited(3).run_to_end(), Finish::Succeeded);
    check_fails(limited(2), "more than 2 rounds");
}

#[test]
fn invalid_rounds_are_refused() {
    let root = || phases(&["root"]);
    check_fails(
        harness(root(), [read("x"), read("x")]),
        "already has an answer",
    );
    check_fails(
        harness(
            root(),
            [modified(post("x"), |request| {
                request.name = "read#x".into()
            })],
        ),
        "may change something",
    );
    check_fails(
        harness(
            root(),
            [modified(read("x"), |request| {
                request.on_error = Some(OnError::DropError)
            })],
        ),
        "needs its own answer",
    );
    check_fails(
        Harness::new(
            root(),
            &["a"],
            straight(vec![send(apply("w"))], with_requests([apply("w")])),
        ),
        "has applied to",
    );
}

#[test]
fn the_steps_of_a_pipeline_may_read_but_not_send() {
    let step = |name: &str| PipelineStep {
        module: None,
        name: name.into(),
        handler: name.into(),
        parameters: None,
    };
    let mut configurator = phases(&["root"]);
    configurator.phases[0].handler = HandlerRef::Pipeline(vec![step("a"), step("b")]);
    let mut reading = harness(configurator.clone(), [read("x")]);
    assert_eq!(reading.run_to_end(), Finish::Succeeded);
    assert_eq!(
        Vec::from_iter(reading.calls.iter().map(|call| call.handler.as_str())),
        ["a", "a", "b", "b"]
    );
    check_fails(
        harness(configurator, [send(apply("w"))]),
        "`send` is not valid in a pipeline",
    );
}

#[test]
fn a_single_handler_requeues_with_a_delay_and_a_cleanup_waits() {
    let again = |after| {
        straight(
            Vec::new(),
            HandlerOutput {
                outcome: Outcome::Again(after),
                ..empty_output()
            },
        )
    };
    let delay = Some(Duration::from_secs(30));
    let mut harness = Harness::new(phases(&["root"]), &["a"], again(delay));
    assert_eq!(harness.run_to_end(), Finish::Succeeded);
    assert_eq!(harness.run.requeue_at(), Some(at(30_000)));
    check_fails(
        Harness::new(phases(&["root"]), &["a"], again(None)),
        "with a delay",
    );

    let mut configurator = phases(&["root"]);
    configurator
        .deletion
        .phases
        .clone_from(&configurator.phases);
    let deletion = RunStart {
        chain: Chain::Deletion,
        ..start(configurator, &["a"])
    };
    let (mut run, _) = Run::start(deletion, at(0));
    for now in [0, 30_000] {
        let output = HandlerOutput {
            outcome: Outcome::Again(delay),
            ..empty_output()
        };
        let step = run.on_call(Ok(output), at(now));
        assert!(
            matches!(step, Step::Pause(Pause::Unready { after, .. }) if Some(after) == delay),
            "{step:?}"
        );
        assert!(matches!(run.resume(), Step::Call(_)));
    }
    assert_eq!(
        run.on_call(Ok(empty_output()), at(60_000)),
        Step::Finish(Finish::Succeeded)
    );
    assert_eq!((run.failures(), run.requeue_at()), (0, None));
}

#[test]
fn a_sample_in_a_round_counts_once_and_fails_nothing() {
    let sample = |(name, target): (&str, &str)| {
        let report = crate::request::ExtensionRequest {
            extension: crate::metric::EXTENSION.into(),
            verb: "remove".into(),
            target: target.into(),
            body: None,
        };
        send(Request::new(name, Operation::Extension(report)))
    };
    let mut harness = harness(phases(&["root"]), [("a", "valid"), ("b", "\n")].map(sample));
    assert_eq!(harness.run_to_end(), Finish::Succeeded, "{}", harness.text);
    let samples = harness.run.take_samples().into_iter();
    assert_eq!(
        Vec::from_iter(samples.map(|sample| sample.violation.is_some())),
        [false, true]
    );
}

#[test]
fn a_related_kind_follows_only_the_objects_of_its_relation() {
    use crate::related::{RelatedKind, Relation};
    for (relation, namespace, name, is_followed) in [
        (Relation::SameName, "ns", "a", true),
        (Relation::SameName, "ns", "other", false),
        (Relation::Any, "ns", "other", true),
        (Relation::Any, "far", "other", false),
    ] {
        let mut configurator = configurator();
        configurator.watch.related.push(RelatedKind {
            group: String::new(),
            version: "v1".into(),
            kind: "ConfigMap".into(),
            label_selector: String::new(),
            relation,
            interval: Duration::ZERO,
        });
        let mut request = read(name);
        if let Operation::Kubernetes(get) = &mut request.operation {
            get.namespace = namespace.into();
        }
        let warning = harness(configurator, [])
            .run
            .unfollowed_read(&suspension(request));
        assert_eq!(
            warning.is_none(),
            is_followed,
            "{relation:?} {namespace}/{name}"
        );
    }
}
