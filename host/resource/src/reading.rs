//! Reads resources from JSON, with errors that name the field.

use serde::de::{DeserializeOwned, Error as _};
use serde_json::{Error, Value};
use serde_path_to_error::Segment;

/// A field that does not fit its type.
pub(crate) type FieldError = serde_path_to_error::Error<Error>;

/// Reads a resource, or a part of one.
///
/// # Errors
/// Fails at the first field that does not fit its type. The message names the field.
pub fn parse<T: DeserializeOwned>(object: &Value) -> Result<T, Error> {
    serde_path_to_error::deserialize(object).map_err(Error::custom)
}

/// Reads a resource that no API server has seen. A null field counts as absent, as it does there.
pub(crate) fn parse_manifest<T: DeserializeOwned>(mut object: Value) -> Result<T, Error> {
    loop {
        let error = match serde_path_to_error::deserialize(&object) {
            Ok(resource) => return Ok(resource),
            Err(error) => error,
        };
        if remove(&mut object, &path_of(&error)) != Some(Value::Null) {
            return Err(Error::custom(error));
        }
    }
}

/// Returns the path to the innermost field that contains the error. The path never ends with the index of an item.
pub(crate) fn path_of(error: &FieldError) -> Vec<String> {
    let mut segments = Vec::from_iter(error.path());
    while segments
        .pop_if(|last| !matches!(last, Segment::Map { .. }))
        .is_some()
    {}
    let name = |segment: &Segment| match segment {
        Segment::Seq { index } => index.to_string(),
        other => other.to_string(),
    };
    segments.into_iter().map(name).collect()
}

/// Returns the value at a path.
fn at<'a>(object: &'a mut Value, path: &[String]) -> Option<&'a mut Value> {
    path.iter().try_fold(object, |value, name| match value {
        Value::Array(items) => items.get_mut(name.parse::<usize>().ok()?),
        other => other.get_mut(name),
    })
}

/// Removes the field at a path, and returns its value.
pub(crate) fn remove(object: &mut Value, path: &[String]) -> Option<Value> {
    let (name, parent) = path.split_last()?;
    at(object, parent)?.as_object_mut()?.remove(name)
}
