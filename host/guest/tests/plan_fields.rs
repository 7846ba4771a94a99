//! Every field of a plan passes through the guest unchanged.

use configurator_core::desired::PipelinePlan;
use configurator_core::document::Document;
use configurator_core::handler::{Cause, HandlerInput, Signal};
use configurator_core::result::{HttpResponse, RequestResult, ResultEntry};
use configurator_core::{fault, handler as core, request as req};

use crate::determinism::call;
use crate::fixture::{Guest, input, runtime};
use crate::output_fields::everything;

#[test]
fn every_plan_field_round_trips_through_the_guest() {
    let runtime = runtime();
    let returning = Guest::new().returns(everything()).build();
    let module = runtime.load_blocking(&returning, "all").unwrap();
    let output = call(&runtime, &module, &input("{}")).0;
    let plan = PipelinePlan {
        requests: output.requests,
        desired: output.desired,
    };
    // The guest returns the plan and the arguments that it received.
    let echo = Guest::new().body(
        "(memory.copy (i32.add (local.get $result) (i32.const REQUESTS_OUT))
           (i32.add (local.get $input) (i32.const REQUESTS_IN)) (i32.const REQUESTS_SIZE))
         (memory.copy (i32.add (local.get $result) (i32.const SET_OUT))
           (i32.add (local.get $input) (i32.const SET_IN)) (i32.const SET_SIZE))
         (i64.store (i32.add (local.get $result) (i32.const ARGS_OUT))
           (i64.load (i32.add (local.get $input) (i32.const ARGS_IN))))",
    );
    let module = runtime.load_blocking(echo.build(), "echo").unwrap();
    let input = full_input(plan);
    let output = call(&runtime, &module, &input).0;
    let returned = PipelinePlan {
        requests: output.requests,
        desired: output.desired,
    };
    // A guest receives a missing `cached` as `false`, so the read that it returns goes to the server.
    let mut expected = input.plan.clone().unwrap();
    for request in &mut expected.requests.resource_requests {
        if let req::Operation::Kubernetes(request) = &mut request.operation {
            request.live = !request.cached && !request.verb.is_mutating();
        }
    }
    assert_eq!(returned, expected);
    assert_eq!(output.pass_through_args, input.pass_through_args);
}

fn full_input(plan: PipelinePlan) -> HandlerInput {
    let document = || Document::parse("{\"a\": 1}").unwrap();
    let result = RequestResult {
        request_name: "r".into(),
        sink: req::SinkName::Http,
        is_declarative: false,
        query_objects: vec![document(), document()],
        created: input("{}").context.now,
        finished: None,
        error: Some(fault::Fault::new(fault::FaultKind::NotSent, "m").with_status(409)),
        http_response: Some(HttpResponse {
            status: 200,
            headers: vec![("a".into(), "b".into())],
            body: vec![0, 255],
        }),
    };
    let mut full = HandlerInput::clone(&input("{}"));
    full.request_results = vec![
        ("one".into(), ResultEntry::One(result.clone())),
        (
            "group".into(),
            ResultEntry::Group(vec![result.clone(), result.clone()]),
        ),
    ];
    full.pass_through_args = vec![("a".into(), document())];
    full.outputs = vec![("o".into(), document())];
    full.plan = Some(plan);
    full.last = Some(core::HandlerState {
        error: Some(core::HandlerError {
            message: "m".into(),
            fatal: true,
            retry_after: None,
            code: Some("C".into()),
        }),
        data: Some(document()),
        request_results: vec![("one".into(), ResultEntry::One(result))],
        ..core::HandlerState::default()
    });
    full.context.cause = Cause::Signal(Signal {
        name: "s".into(),
        data: Some(document()),
    });
    full
}
