//! Awkward strings, numbers and nesting pass through each SDK into a member, a request and a status.

use std::sync::Arc;

use configurator_core::desired::Content;
use configurator_core::document::Document;
use configurator_core::handler::{CallLimits, ResourceObject, WatchEvent, WatchedObject};
use configurator_core::request::Operation;
use proptest::prelude::*;
use proptest::test_runner::{Config, TestRunner};
use serde_json::{Map, Value, json};

use crate::case::Case;

fn text() -> impl Strategy<Value = String> {
    let parts = [
        "",
        "\0",
        "\\ud83d",
        "\"",
        "\u{2028}",
        "\u{fffd}",
        "🚀",
        "\r\n",
        "<&>",
        "null",
        "1e3",
        "__proto__",
        "toJSON",
    ];
    let part = prop_oneof![
        prop::sample::select(parts.to_vec()).prop_map(str::to_owned),
        "(?s).{0,4}"
    ];
    prop::collection::vec(part, 0..3).prop_map(|parts| parts.concat())
}

/// JavaScript parses no larger integers, and writes a whole float as an integer.
fn value() -> impl Strategy<Value = Value> {
    let fraction = prop::num::f64::NORMAL.prop_filter("is whole", |number| number.fract() != 0.0);
    let leaf = prop_oneof![
        prop::option::of(any::<bool>()).prop_map(Value::from),
        (-(1_i64 << 53)..1 << 53).prop_map(Value::from),
        prop_oneof![fraction, 0.1..0.9, Just(1e300)].prop_map(Value::from),
        text().prop_map(Value::from),
    ];
    leaf.prop_recursive(8, 40, 4, |inner| {
        prop_oneof![
            prop::collection::vec(inner.clone(), 0..4).prop_map(Value::from),
            prop::collection::vec((text(), inner), 0..4)
                .prop_map(|fields| Map::from_iter(fields).into()),
        ]
    })
}

fn check(language: &str) {
    let (runtime, module) = crate::load(language);
    let config = Config {
        failure_persistence: None,
        ..Config::with_cases(200)
    };
    let checked = TestRunner::new(config).run(&(value(), text()), |(value, title)| {
        let object = |last: char| {
            let metadata = json!({"namespace": "shop", "name": "texts"});
            json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "value": value, "title": format!("{title}{last}")})
        };
        let mut input = Case::of_seed("", 0).input();
        input.resource_object = ResourceObject::One(WatchedObject {
            object: Document::of(&object('🚀')).unwrap(),
            event: WatchEvent::Added,
        });
        let limits = CallLimits::default();
        let report = runtime.call_blocking(&module, "ecosystem-awkward", &input, &limits, Arc::new(|_| ()));
        let output = report.result.unwrap();
        let (Content::Kubernetes(member), Operation::Kubernetes(request)) = (
            &output.desired.as_ref().unwrap().entries[0].content,
            &output.requests.resource_requests[0].operation,
        ) else {
            panic!("{output:?}");
        };
        for document in [member, request.body.as_ref().unwrap(), &output.statuses[0].status] {
            prop_assert_eq!(document.to_value(), object('\u{fffd}'));
        }
        prop_assert_eq!(&output.events[0].message, &format!("{title}\u{fffd}"));
        Ok(())
    });
    checked.unwrap();
}

#[test]
fn rust() {
    check("rust");
}

#[test]
fn go() {
    check("go");
}

#[test]
fn javascript() {
    check("javascript");
}

#[test]
fn python() {
    check("python");
}
