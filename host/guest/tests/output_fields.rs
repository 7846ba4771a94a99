//! Tests that the runtime converts every field of an output from the types of the guest.

use expect_test::expect_file;
use serde_json::Value;

use crate::determinism::call;
use crate::fixture::{Guest, input, runtime};

#[test]
fn every_output_field_is_converted() {
    let runtime = runtime();
    let module = runtime
        .load_blocking(Guest::new().returns(everything()).build(), "all")
        .unwrap();
    let output = call(&runtime, &module, &input("{}")).0;
    expect_file!["fixture/everything.txt"].assert_debug_eq(&output);
}

pub fn everything() -> Value {
    serde_json::from_str(include_str!("fixture/everything.json")).unwrap()
}
