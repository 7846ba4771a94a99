//! Schemas that derive from the CustomResourceDefinitions, and their translation from OpenAPI to JSON Schema.

use anyhow::{Context as _, Result};
use configurator_cluster::objects::text;
use configurator_host::internal::testplane::{INTEGRATION_TEST, LOAD_TEST};
use configurator_resource::definitions;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use schemars::Schema;
use schemars::generate::SchemaSettings;
use serde_json::{Value, json};

/// Returns the OpenAPI schema of a manifest of this kind.
pub(super) fn manifest(kind: &str) -> Result<Schema> {
    let definition = definition(kind)?;
    let group = text(&definition, "/spec/group");
    let version = text(&definition, "/spec/versions/0/name");
    let mut schema = subschema(&definition, "")?;
    let settings = SchemaSettings::draft07().with(|settings| settings.inline_subschemas = true);
    let metadata = settings.into_generator().subschema_for::<ObjectMeta>();
    for (name, field) in [
        ("apiVersion", json!({"const": format!("{group}/{version}")})),
        ("kind", json!({"const": kind})),
        ("metadata", metadata.to_value()),
    ] {
        add_field(&mut schema, name, field);
        require(&mut schema, name);
    }
    Ok(schema)
}

/// Returns the OpenAPI schema of a file that contains only the spec of a flow.
pub(super) fn bare_flow() -> Result<Schema> {
    let mut schema = subschema(&definition("Flow")?, "/properties/spec")?;
    require(&mut schema, "flowName");
    Ok(schema)
}

/// Returns the OpenAPI schema of the host's policy file, which has the fields of `spec.capabilities` and the field `modules`.
pub(super) fn host_policy() -> Result<Schema> {
    let spec_field = |kind: &str, name: &str| {
        let pointer = format!("/properties/spec/properties/{name}");
        subschema(&definition(kind)?, &pointer)
    };
    let mut schema = spec_field("Configurator", "capabilities")?;
    let modules = spec_field("ConfiguratorPolicy", "modules")?;
    add_field(&mut schema, "modules", modules.to_value());
    let description = "The upper bound on the capabilities and modules of all Configurators.";
    schema.insert("description".to_owned(), Value::from(description));
    Ok(schema)
}

fn definition(kind: &str) -> Result<Value> {
    let tests = [INTEGRATION_TEST, LOAD_TEST];
    if let Some(test) = tests.into_iter().find(|test| test.kind == kind) {
        return Ok(test.definition()?);
    }
    definitions()
        .into_iter()
        .find(|definition| text(definition, "/spec/names/kind") == kind)
        .with_context(|| format!("the built-in definition of {kind} is missing"))
}

/// Returns the subschema at this JSON pointer in the schema of a definition.
fn subschema(definition: &Value, pointer: &str) -> Result<Schema> {
    let pointer = format!("/spec/versions/0/schema/openAPIV3Schema{pointer}");
    let found = definition.pointer(&pointer).cloned();
    let found = found.with_context(|| format!("a built-in definition lacks {pointer}"))?;
    Ok(Schema::try_from(found)?)
}

fn add_field(schema: &mut Schema, name: &str, field: Value) {
    if let Some(Value::Object(fields)) = schema.get_mut("properties") {
        fields.insert(name.to_owned(), field);
    }
}

fn require(schema: &mut Schema, name: &str) {
    let required = schema.ensure_object().entry("required");
    let name = Value::from(name);
    if let Value::Array(names) = required.or_insert_with(|| json!([]))
        && !names.contains(&name)
    {
        names.push(name);
    }
}

/// Translates the OpenAPI and Kubernetes keywords of one schema, without its subschemas. Rejects the fields that an API server would prune.
/// Drops CEL rules and number formats, which JSON Schema lacks.
pub(super) fn translate(schema: &mut Schema) {
    let Some(keywords) = schema.as_object_mut() else {
        return;
    };
    let mut take_flag = |name: &str| keywords.remove(name) == Some(Value::Bool(true));
    let is_open = take_flag("x-kubernetes-preserve-unknown-fields");
    let is_int_or_string = take_flag("x-kubernetes-int-or-string");
    let is_nullable = take_flag("nullable");
    keywords.retain(|name, value| match name.as_str() {
        "format" => value.as_str() == Some("date-time"),
        other => !other.starts_with("x-kubernetes-"),
    });
    // The alternatives of a `oneOf` in a definition have no type, and list only some of the fields.
    if !is_open && keywords.contains_key("type") && keywords.contains_key("properties") {
        let others = keywords.entry("additionalProperties");
        others.or_insert(Value::Bool(false));
    }
    if is_int_or_string {
        keywords.remove("anyOf");
        keywords.insert("type".to_owned(), json!(["integer", "string"]));
    }
    if is_nullable {
        allow(keywords.get_mut("type"), Value::from("null"));
        allow(keywords.get_mut("enum"), Value::Null);
    }
}

/// Adds an alternative to the value of `type` or `enum`. An absent keyword already allows everything.
fn allow(keyword: Option<&mut Value>, alternative: Value) {
    match keyword {
        Some(Value::Array(all)) if !all.contains(&alternative) => all.push(alternative),
        Some(Value::Array(_)) | None => {}
        Some(only) => *only = Value::Array(vec![only.take(), alternative]),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn openapi_keywords_are_translated() {
        for (openapi, expected) in [
            (
                json!({"type": "string", "enum": ["a"], "nullable": true}),
                json!({"type": ["string", "null"], "enum": ["a", null]}),
            ),
            (
                json!({"x-kubernetes-int-or-string": true, "nullable": true}),
                json!({"type": ["integer", "string", "null"]}),
            ),
            (
                json!({"type": "integer", "format": "int64", "x-kubernetes-validations": []}),
                json!({"type": "integer"}),
            ),
            (
                json!({"type": "object", "properties": {}}),
                json!({"type": "object", "properties": {}, "additionalProperties": false}),
            ),
            (
                json!({"type": "object", "properties": {}, "x-kubernetes-preserve-unknown-fields": true}),
                json!({"type": "object", "properties": {}}),
            ),
        ] {
            let mut schema = Schema::try_from(openapi).unwrap();
            translate(&mut schema);
            assert_eq!(schema.to_value(), expected);
        }
    }
}
