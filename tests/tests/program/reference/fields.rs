//! The field references in the documentation are generated from the resource schemas.

use std::fmt::Write as _;

use configurator_resource::definitions;
use serde_json::Value;

use crate::reference::check_generated;

const BEGIN: &str = "<!-- fields: begin -->\n";
const END: &str = "<!-- fields: end -->\n";

/// A heading, the kind, and the object whose fields are listed: `[]` stands for the items of a list, `{}` for the values of a map.
type Section<'a> = (&'a str, &'a str, &'a str);

/// Returns the JSON pointer of an object in the schema.
fn pointer(path: &str) -> String {
    path.split('.')
        .map(|field| format!("/properties/{field}"))
        .collect::<String>()
        .replace("[]", "/items")
        .replace("{}", "/additionalProperties")
}

fn schema_of(kind: &str) -> Value {
    let definitions = definitions();
    let definition = definitions
        .iter()
        .find(|definition| definition["spec"]["names"]["kind"] == kind)
        .unwrap();
    definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"].clone()
}

/// Returns the paths of all objects with named fields in this schema, parents first.
fn object_paths(path: &str, schema: &Value) -> Vec<String> {
    if let Some(fields) = schema["properties"].as_object() {
        let nested = fields
            .iter()
            .flat_map(|(name, field)| object_paths(&format!("{path}.{name}"), field));
        return std::iter::once(path.to_owned()).chain(nested).collect();
    }
    let element = [("items", "[]"), ("additionalProperties", "{}")]
        .into_iter()
        .find(|(keyword, _)| schema[keyword].is_object());
    element.map_or_else(Vec::new, |(keyword, suffix)| {
        object_paths(&format!("{path}{suffix}"), &schema[keyword])
    })
}

fn section((heading, kind, path): &Section<'_>) -> String {
    let schema = schema_of(kind);
    let schema = schema.pointer(&pointer(path)).unwrap();
    let mut text = format!("\n### {heading}\n\n| field | type | default | |\n|---|---|---|---|\n");
    let required = schema["required"].as_array().cloned().unwrap_or_default();
    let fields = schema["properties"].as_object().unwrap();
    for (name, field) in fields {
        let default = match field.get("default") {
            Some(default) => format!("`{default}`").replace('"', ""),
            None if required.iter().any(|required| required == name) => "required".to_owned(),
            None => String::new(),
        };
        let description = field["description"].as_str().unwrap_or_default();
        let description = description.replace('\n', " ").replace('|', "\\|");
        let _ = writeln!(
            text,
            "| `{name}` | {} | {default} | {description} |",
            type_of(field)
        );
    }
    text
}

fn type_of(field: &Value) -> String {
    if let Some(values) = field["enum"].as_array() {
        let values = values.iter().filter_map(Value::as_str);
        let values: Vec<String> = values.map(|value| format!("`{value}`")).collect();
        return values.join(", ");
    }
    let bounds = match (field["minimum"].as_f64(), field["maximum"].as_f64()) {
        (Some(from), Some(to)) if to < f64::from(u32::MAX) => format!(", {from} to {to}"),
        (Some(from), _) if from > 0.0 => format!(", at least {from}"),
        _ => String::new(),
    };
    match field["type"].as_str() {
        Some("array") => format!("list of {}", type_of(&field["items"])),
        Some("object") if field.get("additionalProperties").is_some() => "map".to_owned(),
        Some("boolean") => "true or false".to_owned(),
        Some(name) => format!("{name}{bounds}"),
        None if field["x-kubernetes-int-or-string"] == true => "integer or string".to_owned(),
        None => "any".to_owned(),
    }
}

fn machine_sections() -> String {
    let machine = |heading, path| (heading, "Configurator", path);
    let sections = [
        machine("spec.machine", "spec.machine"),
        machine("spec.machine.state", "spec.machine.state"),
        machine("spec.machine.phases", "spec.machine.phases[]"),
        machine(
            "spec.machine.phases.events",
            "spec.machine.phases[].events[]",
        ),
        machine(
            "A node: spec.machine.phases.serial, spec.machine.phases.parallel",
            "spec.machine.phases[].serial[]",
        ),
        machine("retry", "spec.machine.phases[].retry"),
        machine("spec.machine.errorCodes", "spec.machine.errorCodes{}"),
    ];
    sections.iter().map(section).collect()
}

fn flow_and_command_sections() -> String {
    let command = |heading, path| (heading, "Command", path);
    let sections = [
        (
            "spec.machine.flows of a Configurator",
            "Configurator",
            "spec.machine.flows{}",
        ),
        ("Flow: spec", "Flow", "spec"),
        ("Flow: spec.steps", "Flow", "spec.steps[]"),
        command("Command: spec", "spec"),
        command("Command: spec.configurator", "spec.configurator"),
        command("Command: spec.target", "spec.target"),
        command("Command: spec.signal", "spec.signal"),
        command("Command: spec.skip", "spec.skip"),
        command("Command: status", "status"),
    ];
    sections.iter().map(section).collect()
}

#[test]
fn the_documented_fields_match_their_schemas() {
    let mut generated = String::new();
    for kind in ["Configurator", "ConfiguratorPolicy", "ObjectSet"] {
        let _ = writeln!(generated, "\n## {kind}");
        let schema = schema_of(kind);
        let paths = ["spec", "status"].map(|top| object_paths(top, &schema["properties"][top]));
        for path in paths.concat() {
            // The nodes of a machine nest. Its own sections list each type once.
            if !path.starts_with("spec.machine") {
                generated += &section(&(&format!("{kind} `{path}`"), kind, &path));
            }
        }
    }
    generated += "\n## Machine\n";
    generated += &machine_sections();
    generated += "\n## Flow and Command\n";
    generated += &flow_and_command_sections();
    check_generated("docs/reference/fields.md", [BEGIN, END], &generated);
}
