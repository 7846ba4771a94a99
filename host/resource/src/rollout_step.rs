//! A step of a rollout, which a manifest gives as a number or as an object.

use std::borrow::Cow;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Value;

/// The objects that a step adds to those of the earlier ones.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq)]
#[serde(remote = "Self", default, deny_unknown_fields)]
pub struct StepSpec {
    /// The percentage of all objects.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub percent: Option<u8>,
    /// The labels of the objects.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub selector: Option<LabelSelector>,
    /// True if the step starts only after an approval.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub approval: bool,
    /// Why the step is unreadable. The API stores it all the same, so the host refuses it when it checks the declaration.
    #[serde(skip)]
    pub problem: Option<String>,
}

impl From<u8> for StepSpec {
    fn from(percent: u8) -> Self {
        Self {
            percent: Some(percent),
            ..Self::default()
        }
    }
}

impl Serialize for StepSpec {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.percent {
            Some(percent) if *self == percent.into() => serializer.serialize_u8(percent),
            _ => Self::serialize(self, serializer),
        }
    }
}

impl<'de> Deserialize<'de> for StepSpec {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let step = match Value::deserialize(deserializer)? {
            fields @ Value::Object(_) => Self::deserialize(fields),
            percent => u8::deserialize(percent).map(Self::from),
        };
        Ok(step.unwrap_or_else(|error| Self {
            problem: Some(format!(
                "{error}; a step is a percentage such as 10, or an object with `percent` or `selector`"
            )),
            ..Self::default()
        }))
    }
}

impl JsonSchema for StepSpec {
    fn schema_name() -> Cow<'static, str> {
        "StepSpec".into()
    }

    // A schema of Kubernetes cannot say that a value has one of two types.
    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "description": "A percentage, or an object with either `percent` or a label `selector`. With `approval: true`, the step waits for one.",
            "x-kubernetes-preserve-unknown-fields": true,
        })
    }
}
