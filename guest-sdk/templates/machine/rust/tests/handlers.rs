//! The tests call a handler like any function.

use configurator_sdk::{Cause, Input, Outcome, Signal};
use my_module::HANDLERS;

#[test]
fn a_myobject_waits_for_its_approval() {
    let output = HANDLERS.call("approve", &Input::builder().build()).unwrap();
    assert!(matches!(output.outcome, Outcome::Wait(_)));
}

#[test]
fn an_approval_completes_the_step() {
    let mut input = Input::builder().build();
    input.context.cause = Cause::Signal(Signal {
        name: "approved".into(),
        data: None,
    });
    let output = HANDLERS.call("approve", &input).unwrap();
    assert!(matches!(output.outcome, Outcome::Done));
}
