//! Reduces schemas to what OpenAPI v2 can express, like the conversion of a real server
//! (`apiextensions-apiserver/pkg/controller/openapi/v2/conversion.go`).

use serde_json::{Map, Value};

/// Keywords that OpenAPI v2 lacks.
const UNSUPPORTED: [&str; 5] = ["allOf", "anyOf", "not", "nullable", "oneOf"];

/// Reduces a schema and its subschemas. Nullable values and objects that preserve unknown fields lose their types, because kubectl rejects
/// such values otherwise.
pub(super) fn reduce(schema: &mut Value) {
    let Value::Object(fields) = schema else {
        return;
    };
    let is_null_allowed = is_true(fields, "nullable");
    let is_open = is_true(fields, "x-kubernetes-preserve-unknown-fields");
    for name in UNSUPPORTED {
        fields.remove(name);
    }
    if is_null_allowed || is_open {
        fields.remove("items");
        fields.remove("properties");
    }
    let has_type = |fields: &Map<_, _>, name: &str| fields.get("type") == Some(&Value::from(name));
    if is_null_allowed
        || is_open && has_type(fields, "object")
        || has_type(fields, "array") && !fields.contains_key("items")
    {
        fields.remove("type");
    }
    make_optional(fields);
    if let Some(Value::Object(properties)) = fields.get_mut("properties") {
        properties.values_mut().for_each(reduce);
    }
    for name in ["additionalProperties", "items"] {
        fields.get_mut(name).into_iter().for_each(reduce);
    }
}

/// Removes nullable fields from `required`. Removes the whole list if the values of a map are nullable.
fn make_optional(fields: &mut Map<String, Value>) {
    let Some(Value::Array(mut required)) = fields.remove("required") else {
        return;
    };
    let is_nullable = |schema: Option<&Value>| {
        let fields = schema.and_then(Value::as_object);
        fields.is_some_and(|fields| is_true(fields, "nullable"))
    };
    if is_nullable(fields.get("additionalProperties")) {
        return;
    }
    let properties = fields.get("properties");
    required.retain(|name| {
        let property = properties.and_then(|properties| properties.get(name.as_str()?));
        !is_nullable(property)
    });
    if !required.is_empty() {
        fields.insert("required".to_owned(), required.into());
    }
}

fn is_true(fields: &Map<String, Value>, name: &str) -> bool {
    fields.get(name) == Some(&Value::Bool(true))
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};
    use serde_json::json;

    use super::*;

    fn check(mut schema: Value, expected: &Expect) {
        reduce(&mut schema);
        expected.assert_eq(&schema.to_string());
    }

    #[test]
    fn alternatives_are_dropped_at_every_depth() {
        check(
            json!({"type": "object", "oneOf": [], "properties": {
                "list": {"type": "array", "items": {"type": "string", "anyOf": []}},
                "map": {"type": "object", "additionalProperties": {"not": {}, "type": "integer"}},
                "open": {"type": "object", "additionalProperties": true},
            }}),
            &expect![[
                r#"{"properties":{"list":{"items":{"type":"string"},"type":"array"},"map":{"additionalProperties":{"type":"integer"},"type":"object"},"open":{"additionalProperties":true,"type":"object"}},"type":"object"}"#
            ]],
        );
    }

    #[test]
    fn a_nullable_field_has_no_type_and_is_not_required() {
        check(
            json!({"type": "object", "required": ["a", "b"], "properties": {
                "a": {"type": "object", "nullable": true, "properties": {"c": {"type": "string"}}},
                "b": {"type": "string"},
            }}),
            &expect![[
                r#"{"properties":{"a":{},"b":{"type":"string"}},"required":["b"],"type":"object"}"#
            ]],
        );
        check(
            json!({"type": "object", "required": ["a"], "additionalProperties": {"type": "string", "nullable": true}}),
            &expect![[r#"{"additionalProperties":{},"type":"object"}"#]],
        );
    }

    #[test]
    fn preserving_unknown_fields_drops_properties_and_items() {
        check(
            json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true, "properties": {"a": {"type": "string"}}}),
            &expect![[r#"{"x-kubernetes-preserve-unknown-fields":true}"#]],
        );
        check(
            json!({"type": "array", "x-kubernetes-preserve-unknown-fields": true, "items": {"type": "string"}}),
            &expect![[r#"{"x-kubernetes-preserve-unknown-fields":true}"#]],
        );
    }
}
