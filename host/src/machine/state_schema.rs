//! Checks that the schema of a kind preserves the fields that a machine writes to the status. The API server silently prunes fields that
//! the schema lacks, and a pruned state is lost.

use std::collections::BTreeMap;

use configurator_core::configurator::StateLocation;
use serde::Deserialize;
use serde_json::Value;
use serde_json::value::RawValue;

/// The parts of a CustomResourceDefinition that the check reads.
#[derive(Deserialize)]
pub(crate) struct Definition {
    spec: Spec,
}

#[derive(Deserialize)]
struct Spec {
    versions: Vec<Version>,
}

#[derive(Deserialize)]
struct Version {
    name: String,
    #[serde(default)]
    subresources: Value,
    #[serde(default)]
    schema: Validation,
}

#[derive(Default, Deserialize)]
struct Validation {
    #[serde(default, rename = "openAPIV3Schema")]
    root: Node,
}

/// A node of a schema. Its children stay unparsed, because the check visits only a few of them.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Node {
    #[serde(rename = "type")]
    kind: Option<String>,
    #[serde(rename = "x-kubernetes-preserve-unknown-fields")]
    is_open: bool,
    properties: BTreeMap<String, Box<RawValue>>,
    additional_properties: Option<Box<RawValue>>,
}

/// Checks that a CustomResourceDefinition preserves the fields in which the host stores states.
///
/// # Errors
/// Fails with a message that names what the definition lacks and how to fix it.
pub(crate) fn check(
    definition: &Definition,
    version: &str,
    location: &StateLocation,
) -> Result<(), String> {
    let StateLocation::Status {
        phase,
        state,
        memento,
    } = location
    else {
        return Ok(());
    };
    let found = definition
        .spec
        .versions
        .iter()
        .find(|found| found.name == version);
    let Some(found) = found else {
        return Err(format!("its definition has no version {version}"));
    };
    if found.subresources.get("status").is_none() {
        return Err(format!(
            "its version {version} has no status subresource: add subresources: {{status: {{}}}}"
        ));
    }
    for (path, field_type, form) in [
        (phase, FieldType::Text, "{type: string}"),
        (
            state,
            FieldType::Anything,
            "{type: object, x-kubernetes-preserve-unknown-fields: true}",
        ),
        (memento, FieldType::Text, "{type: string}"),
    ] {
        if !preserves(&found.schema.root, path, field_type) {
            return Err(format!(
                "its schema would not keep .{}: declare it as {form}, or set spec.machine.state.in: ConfigMap",
                path.join(".")
            ));
        }
    }
    Ok(())
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum FieldType {
    Text,
    Anything,
}

fn preserves(node: &Node, path: &[String], field_type: FieldType) -> bool {
    let Some((name, rest)) = path.split_first() else {
        return match field_type {
            FieldType::Text => node.kind.as_deref().is_none_or(|kind| kind == "string"),
            FieldType::Anything => node.is_open,
        };
    };
    let child = node
        .properties
        .get(name)
        .or(node.additional_properties.as_ref());
    // `additionalProperties` may be a boolean, which declares nothing.
    match child.and_then(|child| serde_json::from_str(child.get()).ok()) {
        Some(child) => preserves(&child, rest, field_type),
        None => node.is_open,
    }
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};
    use serde_json::json;

    use super::*;

    #[track_caller]
    fn verify(status: Value, expected: Expect) {
        let definition = json!({"spec": {"versions": [{
            "name": "v1",
            "subresources": {"status": {}},
            "schema": {"openAPIV3Schema": {"type": "object", "properties": {"status": status}}},
        }]}});
        let definition = serde_json::from_str(&definition.to_string()).unwrap();
        let names = |last: &str| vec!["status".to_owned(), last.to_owned()];
        let location = StateLocation::Status {
            phase: names("phase"),
            state: names("state"),
            memento: names("memento"),
        };
        let result = check(&definition, "v1", &location);
        expected.assert_eq(&result.map_or_else(|error| error, |()| "preserved".to_owned()));
    }

    #[test]
    fn the_schema_check_reports_missing_state_fields() {
        let open = || json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true});
        let text = || json!({"type": "string"});
        verify(open(), expect!["preserved"]);
        verify(
            json!({"type": "object", "properties": {"phase": text(), "state": open(), "memento": text()}}),
            expect!["preserved"],
        );
        verify(
            json!({"type": "object", "properties": {"phase": text(), "state": open()}}),
            expect![
                "its schema would not keep .status.memento: declare it as {type: string}, or set spec.machine.state.in: ConfigMap"
            ],
        );
        verify(
            json!({"type": "object", "properties": {"phase": text(), "state": {"type": "object"}, "memento": text()}}),
            expect![
                "its schema would not keep .status.state: declare it as {type: object, x-kubernetes-preserve-unknown-fields: true}, or set spec.machine.state.in: ConfigMap"
            ],
        );
        verify(
            json!({"type": "object", "properties": {"phase": {"type": "integer"}, "state": open(), "memento": text()}}),
            expect![
                "its schema would not keep .status.phase: declare it as {type: string}, or set spec.machine.state.in: ConfigMap"
            ],
        );
        let none = check(
            &serde_json::from_str(r#"{"spec": {"versions": [{"name": "v1"}]}}"#).unwrap(),
            "v1",
            &StateLocation::ConfigStore,
        );
        assert_eq!(none, Ok(()));
    }
}
