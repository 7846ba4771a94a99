//! JSON text for use in requests.

use std::fmt;

use serde::{Serialize, Serializer};
use serde_json::value::RawValue;

use crate::HandlerError;

/// A JSON document as text.
///
/// Create it from a [`serde_json::Value`], from JSON text, or from any serializable value with [`Json::of`]. This type does not validate
/// text. The host refuses an output that contains invalid JSON, and names the request.
///
/// ```
/// use configurator_sdk::Json;
///
/// assert_eq!(Json::from(serde_json::json!({"a": 1})).as_str(), r#"{"a":1}"#);
/// assert_eq!(Json::from("null").as_str(), "null");
///
/// // Inside a serialized value, the text stays unchanged.
/// let part = Json::from(r#"{ "n": 1E400 }"#);
/// assert_eq!(Json::of(&[part])?.as_str(), r#"[{ "n": 1E400 }]"#);
/// # Ok::<(), configurator_sdk::HandlerError>(())
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Json(String);

impl Json {
    /// Serializes a value.
    ///
    /// # Errors
    /// Fails fatally if JSON cannot represent the value, such as a map whose keys are tuples.
    pub fn of<T: Serialize + ?Sized>(value: &T) -> Result<Json, HandlerError> {
        serde_json::to_string(value).map(Json).map_err(|error| {
            HandlerError::fatal(format!(
                "cannot write {} as JSON: {error}",
                std::any::type_name::<T>()
            ))
        })
    }

    /// Returns the text.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the text without copying it.
    pub fn into_string(self) -> String {
        self.0
    }
}

impl From<String> for Json {
    fn from(text: String) -> Json {
        Json(text)
    }
}

impl From<&str> for Json {
    fn from(text: &str) -> Json {
        Json(text.to_owned())
    }
}

impl From<serde_json::Value> for Json {
    fn from(value: serde_json::Value) -> Json {
        Json(value.to_string())
    }
}

impl From<&serde_json::Value> for Json {
    fn from(value: &serde_json::Value) -> Json {
        Json(value.to_string())
    }
}

/// Writes the text unchanged when serializing to text. Serializing to a [`serde_json::Value`] converts the document and its numbers to that
/// type's representation.
impl Serialize for Json {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let raw: &RawValue = serde_json::from_str(&self.0).map_err(serde::ser::Error::custom)?;
        raw.serialize(serializer)
    }
}

impl fmt::Display for Json {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// Converts an object of any type, so that the SDK can read its fields.
pub(crate) fn to_value(object: &impl Serialize) -> Result<serde_json::Value, HandlerError> {
    read(Json::of(object)?.as_str(), "the object")
}

/// Reads a document of the input.
///
/// `description` names the document in the error.
pub(crate) fn read<'a, T: serde::Deserialize<'a>>(
    text: &'a str,
    description: &str,
) -> Result<T, HandlerError> {
    serde_json::from_str(text).map_err(|error| {
        HandlerError::fatal(format!(
            "cannot read {description} as {}: {error}",
            std::any::type_name::<T>()
        ))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_nested_document_is_written_unchanged() {
        let part = Json::from(r#"{ "b": 0.10, "a": 12345678901234567890123 }"#);
        let outer = Json::of(&std::collections::BTreeMap::from([("part", &part)])).unwrap();
        assert_eq!(outer.as_str(), format!(r#"{{"part":{part}}}"#));
        let error = Json::of(&[Json::from("{")]).unwrap_err();
        assert!(error.fatal, "{error}");
    }
}
