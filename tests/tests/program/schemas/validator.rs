//! A JSON Schema validator for exactly the keywords that `configurator schema` prints.

use regex::Regex;
use serde_json::Value;

/// Returns the errors of a document, each with its path.
pub fn errors(schema: &Value, document: &Value) -> Vec<String> {
    Validator { root: schema }.check(schema, document, "")
}

/// Panics if the schema or a subschema has an unsupported keyword or a dangling reference.
pub fn assert_supported(root: &Value, schema: &Value) {
    if schema.is_boolean() {
        return;
    }
    Validator { root }.check(schema, &Value::Null, "");
    for (keyword, argument) in schema.as_object().unwrap() {
        let subschemas: Vec<&Value> = match keyword.as_str() {
            "properties" | "definitions" => argument.as_object().unwrap().values().collect(),
            "allOf" | "anyOf" | "oneOf" => list(argument).iter().collect(),
            "items" | "additionalProperties" => vec![argument],
            _ => Vec::new(),
        };
        for subschema in subschemas {
            assert_supported(root, subschema);
        }
    }
}

struct Validator<'a> {
    root: &'a Value,
}

impl Validator<'_> {
    fn check(&self, schema: &Value, value: &Value, path: &str) -> Vec<String> {
        let mut errors = Vec::new();
        if let Some(is_allowed) = schema.as_bool() {
            errors.extend((!is_allowed).then(|| format!("{path}: unknown field")));
            return errors;
        }
        for (keyword, argument) in schema.as_object().unwrap() {
            match keyword.as_str() {
                "$ref" => {
                    let pointer = argument.as_str().unwrap().strip_prefix('#').unwrap();
                    errors.extend(self.check(self.root.pointer(pointer).unwrap(), value, path));
                }
                "allOf" => {
                    for part in list(argument) {
                        errors.extend(self.check(part, value, path));
                    }
                }
                "items" => {
                    for (index, item) in list(value).iter().enumerate() {
                        errors.extend(self.check(argument, item, &format!("{path}/{index}")));
                    }
                }
                // The loop below checks the fields.
                "properties" | "additionalProperties" => {}
                _ if self.satisfies(keyword, argument, value) => {}
                "anyOf" | "oneOf" => errors.push(format!("{path}: violates {keyword}")),
                _ => errors.push(format!("{path}: violates {keyword} {argument}")),
            }
        }
        for (name, field) in value.as_object().into_iter().flatten() {
            let declared = schema["properties"].get(name);
            if let Some(subschema) = declared.or_else(|| schema.get("additionalProperties")) {
                errors.extend(self.check(subschema, field, &format!("{path}/{name}")));
            }
        }
        errors
    }

    fn satisfies(&self, keyword: &str, argument: &Value, value: &Value) -> bool {
        let matching = || {
            let is_match = |schema: &&Value| self.check(schema, value, "").is_empty();
            list(argument).iter().filter(is_match).count()
        };
        let bound = || argument.as_f64().unwrap();
        let limit = || usize::try_from(argument.as_u64().unwrap()).unwrap();
        let length = value.as_str().map(|text| text.chars().count());
        let (items, fields) = (value.as_array(), value.as_object());
        match keyword {
            "$schema" | "title" | "description" | "default" | "definitions" | "format"
            | "writeOnly" => true,
            "type" if argument.is_string() => has_type(value, argument),
            "type" => list(argument).iter().any(|name| has_type(value, name)),
            "const" => value == argument,
            "enum" => list(argument).contains(value),
            "anyOf" => matching() > 0,
            "oneOf" => matching() == 1,
            "required" => fields.is_none_or(|fields| {
                let mut names = list(argument).iter();
                names.all(|name| fields.contains_key(name.as_str().unwrap()))
            }),
            "pattern" => {
                let pattern = Regex::new(argument.as_str().unwrap()).unwrap();
                value.as_str().is_none_or(|text| pattern.is_match(text))
            }
            "minimum" => value.as_f64().is_none_or(|number| number >= bound()),
            "maximum" => value.as_f64().is_none_or(|number| number <= bound()),
            "minLength" => length.is_none_or(|length| length >= limit()),
            "maxLength" => length.is_none_or(|length| length <= limit()),
            "minItems" => items.is_none_or(|items| items.len() >= limit()),
            "maxItems" => items.is_none_or(|items| items.len() <= limit()),
            "maxProperties" => fields.is_none_or(|fields| fields.len() <= limit()),
            _ => panic!("unsupported keyword {keyword}"),
        }
    }
}

/// Returns the items of an array, and an empty slice for any other value.
fn list(value: &Value) -> &[Value] {
    value.as_array().map(Vec::as_slice).unwrap_or_default()
}

fn has_type(value: &Value, name: &Value) -> bool {
    match name.as_str().unwrap() {
        "null" => value.is_null(),
        "boolean" => value.is_boolean(),
        "integer" => value.is_i64() || value.is_u64(),
        "number" => value.is_number(),
        "string" => value.is_string(),
        "array" => value.is_array(),
        "object" => value.is_object(),
        other => panic!("unsupported type {other}"),
    }
}
