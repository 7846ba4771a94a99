//! The resources that a CustomResourceDefinition (CRD) defines.

use std::sync::{Arc, OnceLock};

use configurator_schema::table::Table;
use serde_json::{Value, json};

use crate::names::NameRule;
use crate::resource::{CrdVersion, Resource, Rules, ScalePaths, SelectableField};

/// Returns the resources of an established CRD, one for each served version.
pub(crate) fn served_resources(definition: &Value) -> Vec<Arc<Resource>> {
    if !is_condition_true(definition, "Established") {
        return Vec::new();
    }
    let versions = definition
        .pointer("/spec/versions")
        .and_then(Value::as_array);
    let stored = versions
        .into_iter()
        .flatten()
        .find(|version| version.get("storage") == Some(&Value::Bool(true)));
    let stored = stored
        .and_then(|version| version.get("name"))
        .and_then(Value::as_str)
        .unwrap_or_default();
    let group = text(definition, "/spec/group");
    versions
        .into_iter()
        .flatten()
        .filter(|version| version.get("served") == Some(&Value::Bool(true)))
        .filter_map(|version| served_resource(definition, version, &format!("{group}/{stored}")))
        .map(Arc::new)
        .collect()
}

fn served_resource(
    definition: &Value,
    version: &Value,
    stored_api_version: &str,
) -> Option<Resource> {
    let group = text(definition, "/spec/group");
    let plural = text(definition, "/spec/names/plural");
    let name = text(version, "/name");
    let kind = text(definition, "/spec/names/kind");
    let openapi = version
        .pointer("/schema/openAPIV3Schema")
        .cloned()
        .unwrap_or_else(|| json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true}));
    // The server validated the CRD before storing it.
    let table = Table::from_crd(version.get("additionalPrinterColumns")).ok()?;
    let list = |pointer: &str| -> Vec<String> {
        let values = definition.pointer(pointer).and_then(Value::as_array);
        values
            .into_iter()
            .flatten()
            .filter_map(Value::as_str)
            .map(str::to_owned)
            .collect()
    };
    let scale = version
        .pointer("/subresources/scale")
        .map(|scale| ScalePaths {
            spec_replicas: pointer(&text(scale, "/specReplicasPath")),
            status_replicas: pointer(&text(scale, "/statusReplicasPath")),
            selector: scale
                .get("labelSelectorPath")
                .and_then(Value::as_str)
                .map(pointer),
        });
    let fields = version
        .get("selectableFields")
        .and_then(Value::as_array)
        .into_iter()
        .flatten()
        .filter_map(|field| {
            let path = field.get("jsonPath")?.as_str()?;
            Some(SelectableField {
                name: path.trim_start_matches('.').to_owned(),
                pointer: pointer(path),
                default_value: "",
            })
        });
    let deprecated = version.get("deprecated") == Some(&Value::Bool(true));
    Some(Resource {
        list_kind: text(definition, "/spec/names/listKind"),
        singular: text(definition, "/spec/names/singular"),
        short_names: list("/spec/names/shortNames"),
        categories: list("/spec/names/categories"),
        namespaced: text(definition, "/spec/scope") == "Namespaced",
        status: version.pointer("/subresources/status").is_some(),
        scale,
        storage: Arc::from(format!("{group}/{plural}")),
        stored_api_version: stored_api_version.to_owned(),
        rules: Rules {
            generation: true,
            create_on_update: false,
            unconditional_update: false,
            returns_deleted: false,
            names: NameRule::Subdomain,
        },
        review: false,
        fields: fields.collect(),
        custom: Some(CrdVersion {
            compiled: OnceLock::new(),
            openapi: Arc::new(openapi),
            defaults_on_read: version.get("storage") == Some(&Value::Bool(true))
                && definition.pointer("/metadata/generation") != Some(&json!(1)),
            needs_conversion: text(definition, "/spec/conversion/strategy") == "Webhook",
            table: Arc::new(table),
            deprecation: deprecated.then(|| {
                let warning = version.get("deprecationWarning").and_then(Value::as_str);
                warning.map_or_else(
                    || format!("{group}/{name} {kind} is deprecated"),
                    str::to_owned,
                )
            }),
        }),
        table: OnceLock::new(),
        group,
        version: name,
        kind,
        plural,
    })
}

/// Converts a path such as `.spec.replicas` to a JSON pointer.
fn pointer(path: &str) -> String {
    path.split('.')
        .filter(|part| !part.is_empty())
        .map(|part| format!("/{}", part.replace('~', "~0").replace('/', "~1")))
        .collect()
}

pub(crate) fn text(value: &Value, pointer: &str) -> String {
    value
        .pointer(pointer)
        .and_then(Value::as_str)
        .unwrap_or_default()
        .to_owned()
}

pub(crate) fn condition<'a>(definition: &'a Value, kind: &str) -> Option<&'a Value> {
    let conditions = definition
        .pointer("/status/conditions")
        .and_then(Value::as_array)?;
    conditions
        .iter()
        .find(|condition| condition.get("type").and_then(Value::as_str) == Some(kind))
}

pub(crate) fn is_condition_true(definition: &Value, kind: &str) -> bool {
    condition(definition, kind).and_then(|condition| condition.get("status"))
        == Some(&json!("True"))
}
