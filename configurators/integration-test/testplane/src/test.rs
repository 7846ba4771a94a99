//! The test object that a call receives.

use serde::Deserialize;
use serde_json::value::RawValue;
use serde_json::{Map, Value};

/// An IntegrationTest or a LoadTest. Its spec and status stay unparsed, because most calls read neither.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Test<'a> {
    pub(crate) api_version: &'a str,
    pub(crate) kind: &'a str,
    pub(crate) metadata: Value,
    #[serde(borrow, default = "null")]
    pub(crate) spec: &'a RawValue,
    #[serde(borrow, default = "null")]
    status: &'a RawValue,
}

impl Test<'_> {
    pub(crate) fn status(&self) -> Value {
        Value::deserialize(self.status).unwrap_or_default()
    }

    pub(crate) fn bindings(&self) -> Map<String, Value> {
        #[derive(Deserialize)]
        struct Spec {
            bindings: Map<String, Value>,
        }
        Spec::deserialize(self.spec)
            .map(|spec| spec.bindings)
            .unwrap_or_default()
    }
}

const fn null<'a>() -> &'a RawValue {
    RawValue::NULL
}
