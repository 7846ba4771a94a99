//! The keywords that an API server stores in the `openAPIV3Schema` of a CustomResourceDefinition.

use serde_json::Value;

use crate::{FieldError, default::is_zero};

/// Removes unknown keywords, nulls, and the zero values that mean absent.
pub(super) fn canonicalize(schema: &mut Value) {
    match schema {
        Value::Array(schemas) => schemas.iter_mut().for_each(canonicalize),
        Value::Object(keywords) => {
            keywords.retain(|name, value| match (Keyword::of(name), value) {
                (None, _) | (_, Value::Null) => false,
                (Some(Keyword::Text | Keyword::Flag | Keyword::List), value) => !is_zero(value),
                (Some(Keyword::Properties), Value::Object(properties)) => {
                    properties.values_mut().for_each(canonicalize);
                    !properties.is_empty()
                }
                (Some(Keyword::Schemas), value) => {
                    canonicalize(value);
                    !value.as_array().is_some_and(Vec::is_empty)
                }
                _ => true,
            })
        }
        _ => {}
    }
}

/// Returns an error for the first keyword with a value of the wrong type. Its path is relative to the schema.
pub(super) fn type_error(schema: &Value) -> Option<FieldError> {
    let nested = |schema, path: std::fmt::Arguments<'_>| {
        Some(type_error(schema)?.with_prefix(&path.to_string()))
    };
    schema.as_object()?.iter().find_map(|(name, value)| {
        let wrong = |expected| {
            Some(FieldError::type_invalid(
                name,
                value,
                format!("must be of type {expected}"),
            ))
        };
        match (Keyword::of(name)?, value) {
            (Keyword::Text, _) if !value.is_string() => wrong("string"),
            (Keyword::Flag, _) if !value.is_boolean() => wrong("boolean"),
            (Keyword::Number, _) if !value.is_number() => wrong("number"),
            (Keyword::List, _) if !value.is_array() => wrong("array"),
            (Keyword::Properties, Value::Object(all)) => all
                .iter()
                .find_map(|(key, schema)| nested(schema, format_args!("{name}[{key}]"))),
            (Keyword::Properties, _) => wrong("object"),
            (Keyword::Schemas, Value::Array(all)) => all
                .iter()
                .enumerate()
                .find_map(|(index, schema)| nested(schema, format_args!("{name}[{index}]"))),
            (Keyword::Schemas, _) => nested(value, format_args!("{name}")),
            _ => None,
        }
    })
}

/// The type of a keyword's value.
enum Keyword {
    Text,
    Flag,
    Number,
    List,
    /// Schemas by name.
    Properties,
    /// One schema, or a list of them.
    Schemas,
    /// A value that the server stores as it is.
    Verbatim,
}

impl Keyword {
    fn of(name: &str) -> Option<Self> {
        Some(match name {
            "$schema" | "description" | "format" | "id" | "pattern" | "title" | "type" => {
                Self::Text
            }
            "exclusiveMaximum"
            | "exclusiveMinimum"
            | "nullable"
            | "uniqueItems"
            | "x-kubernetes-embedded-resource"
            | "x-kubernetes-int-or-string" => Self::Flag,
            "maxItems" | "maxLength" | "maxProperties" | "maximum" | "minItems" | "minLength"
            | "minProperties" | "minimum" | "multipleOf" => Self::Number,
            "enum" | "required" | "x-kubernetes-list-map-keys" | "x-kubernetes-validations" => {
                Self::List
            }
            "definitions" | "patternProperties" | "properties" => Self::Properties,
            "additionalItems"
            | "additionalProperties"
            | "allOf"
            | "anyOf"
            | "items"
            | "not"
            | "oneOf" => Self::Schemas,
            "$ref"
            | "default"
            | "dependencies"
            | "example"
            | "externalDocs"
            | "x-kubernetes-list-type"
            | "x-kubernetes-map-type"
            | "x-kubernetes-preserve-unknown-fields" => Self::Verbatim,
            _ => return None,
        })
    }
}
