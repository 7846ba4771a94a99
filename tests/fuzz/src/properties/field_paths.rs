//! The two parsers of field paths find the same value, a projection keeps that value, and managed fields survive printing.

use configurator_core::projection::Projection;
use serde_json::Value;

use super::two_parts;
use crate::field_set::FieldSet;
use crate::jsonpath::JsonPath;

/// Checks a line with a path, followed by a JSON object.
pub fn check(input: &[u8]) {
    let Some((path, object)) = two_parts(input) else {
        return;
    };
    let mut object = Value::Object(serde_json::from_str(object).unwrap_or_default());
    if let Ok(fields) = FieldSet::from_value(&object) {
        let again = FieldSet::from_value(&fields.to_value()).unwrap();
        assert_eq!(again.paths().len(), fields.paths().len());
    }
    Projection::default().apply(&mut object);
    let column = JsonPath::parse(path).map(|path| path.first(&object));
    let Ok(projection) = Projection::parse(&[path]) else {
        return;
    };
    let found = projection.first(&object);
    // Only the path of a column has escapes, and ignores the whitespace around it.
    if !path.contains('\\')
        && path.trim() == path
        && let Ok(column) = column
    {
        assert_eq!(column, found);
    }
    let mut copy = object.clone();
    projection.copy(&object, &mut copy);
    assert_eq!(copy, object);
    projection.apply(&mut copy);
    if found.is_some_and(|found| !found.is_null()) {
        assert_eq!(projection.first(&copy), found);
    }
}
