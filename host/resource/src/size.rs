//! Sizes in bytes, written as an integer or as a Kubernetes quantity such as `1.5Gi`. A field keeps the text, and the host parses it.

use schemars::{Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Deserializer};

/// The strings that the API accepts.
pub const PATTERN: &str =
    r"^\+?([0-9]+\.?[0-9]*|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][-+]?[0-9]+)?$";
/// [`PATTERN`] in words.
pub const DESCRIPTION: &str = "a number of bytes such as 64Mi";

#[derive(Deserialize)]
#[serde(untagged, expecting = "expected a number of bytes such as 64Mi")]
enum Size {
    Number(serde_json::Number),
    Text(String),
}

impl Size {
    fn into_text(self) -> String {
        match self {
            Self::Number(number) => number.to_string(),
            Self::Text(text) => text,
        }
    }
}

pub(crate) fn required<'de, D: Deserializer<'de>>(input: D) -> Result<String, D::Error> {
    Size::deserialize(input).map(Size::into_text)
}

pub(crate) fn optional<'de, D: Deserializer<'de>>(input: D) -> Result<Option<String>, D::Error> {
    Ok(Option::<Size>::deserialize(input)?.map(Size::into_text))
}

pub(crate) fn required_schema(_: &mut SchemaGenerator) -> Schema {
    json_schema!({"x-kubernetes-int-or-string": true, "pattern": PATTERN})
}

pub(crate) fn optional_schema(_: &mut SchemaGenerator) -> Schema {
    json_schema!({"x-kubernetes-int-or-string": true, "pattern": PATTERN, "nullable": true})
}
