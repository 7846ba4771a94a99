//! The test object that a call receives.

use std::collections::BTreeMap;
use std::fmt;

use serde::de::{IgnoredAny, MapAccess, Visitor};
use serde::{Deserialize, Deserializer as _, Serialize};
use serde_json::value::RawValue;
use serde_json::{Map, Value, json};

/// An IntegrationTest or a LoadTest. Its spec and status stay unparsed, because most calls read neither.
#[derive(Default)]
pub(crate) struct Test<'a> {
    pub(crate) api_version: &'a str,
    pub(crate) kind: &'a str,
    pub(crate) metadata: Value,
    json: &'a str,
}

/// The metadata that a test uses. It omits the annotations, in which `kubectl apply` keeps a copy of the spec.
#[derive(Serialize, Deserialize)]
struct Metadata {
    name: Option<String>,
    namespace: Option<String>,
    uid: Option<String>,
    generation: Option<i64>,
}

impl<'a> Test<'a> {
    /// Reads a test up to its `apiVersion`, `kind` and `metadata`. Even skipping the spec would take time for each of its steps.
    pub(crate) fn read(json: &'a str) -> serde_json::Result<Self> {
        let mut test = Self {
            json,
            ..Self::default()
        };
        let result = serde_json::Deserializer::from_str(json).deserialize_map(&mut test);
        match result {
            // The parser reports the fields that the visitor has left unread.
            Err(_) if test.has_header() => Ok(test),
            result => result.map(|()| test),
        }
    }

    fn has_header(&self) -> bool {
        !self.api_version.is_empty() && !self.kind.is_empty() && !self.metadata.is_null()
    }

    fn field(&self, name: &str) -> &'a RawValue {
        let fields: BTreeMap<String, &RawValue> =
            serde_json::from_str(self.json).unwrap_or_default();
        fields.get(name).copied().unwrap_or(RawValue::NULL)
    }

    pub(crate) fn spec(&self) -> &'a RawValue {
        self.field("spec")
    }

    pub(crate) fn status(&self) -> Value {
        Value::deserialize(self.field("status")).unwrap_or_default()
    }

    pub(crate) fn bindings(&self) -> Map<String, Value> {
        #[derive(Deserialize)]
        struct Spec {
            bindings: Map<String, Value>,
        }
        Spec::deserialize(self.spec())
            .map(|spec| spec.bindings)
            .unwrap_or_default()
    }
}

impl<'a> Visitor<'a> for &mut Test<'a> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a test")
    }

    fn visit_map<A: MapAccess<'a>>(self, mut fields: A) -> Result<(), A::Error> {
        while !self.has_header()
            && let Some(name) = fields.next_key::<&str>()?
        {
            match name {
                "apiVersion" => self.api_version = fields.next_value()?,
                "kind" => self.kind = fields.next_value()?,
                "metadata" => self.metadata = json!(fields.next_value::<Metadata>()?),
                _ => {
                    fields.next_value::<IgnoredAny>()?;
                }
            }
        }
        Ok(())
    }
}
