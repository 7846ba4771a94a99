//! Converts generated definitions to schema nodes.

use std::{
    collections::HashMap,
    sync::{Arc, Mutex, OnceLock, PoisonError},
};

use serde_json::{Map, Value, json};

use super::lists::{self, MergeRule};
use crate::schema::{Kind, ListType, Node, PatchStrategy};

const REFERENCE_PREFIX: &str = "#/components/schemas/";
const QUANTITY: &str = "io.k8s.apimachinery.pkg.api.resource.Quantity";

/// Returns whether a definition holds arbitrary JSON or is recursive. The contents of such a definition are not checked here.
fn is_opaque(definition: &str) -> bool {
    let name = definition.rsplit('.').next().unwrap_or(definition);
    matches!(name, "JSON" | "RawExtension" | "FieldsV1" | "Patch")
        || name.starts_with("JSONSchemaProps")
}

/// Returns the node of a definition. Each node is built once and shared by all kinds that use it.
pub(super) fn node(definition: &str, definitions: &Map<String, Value>) -> Arc<Node> {
    static NODES: OnceLock<Mutex<HashMap<String, Arc<Node>>>> = OnceLock::new();
    let nodes = NODES.get_or_init(Mutex::default);
    if let Some(node) = nodes
        .lock()
        .unwrap_or_else(PoisonError::into_inner)
        .get(definition)
    {
        return node.clone();
    }
    // Build without holding the lock, because a definition is built from other definitions. At worst, a node is built twice.
    let node = Arc::new(match definitions.get(definition) {
        _ if is_opaque(definition) => Node::new(Kind::Any),
        _ if definition == QUANTITY => Node::new(Kind::Quantity),
        Some(schema) => object(definition, schema, definitions),
        None => Node::new(Kind::Any),
    });
    nodes
        .lock()
        .unwrap_or_else(PoisonError::into_inner)
        .entry(definition.to_owned())
        .or_insert(node)
        .clone()
}

fn object(definition: &str, schema: &Value, definitions: &Map<String, Value>) -> Node {
    let mut node = inline_node(schema, definitions);
    let mut parts = definition.rsplit('.');
    if let (Some(name), Some(package)) = (parts.next(), parts.next()) {
        node.go_name = Some(format!("{package}.{name}").into());
    }
    node.omitted_if_zero = omitted_if_zero(definition);
    node.atomic_map |= lists::is_atomic(definition);
    let rules = lists::rules(definition);
    for (name, field) in &mut node.properties {
        if let Some(default) = lists::key_default(definition, name) {
            let mut with_default = Node::new(field.kind);
            with_default.default = Some(Box::new(Value::from(default)));
            *field = Arc::new(with_default);
        }
        if let Some((_, rule)) = rules.iter().find(|(n, _)| *n == name.as_ref()) {
            *field = Arc::new(with_merge_rule(field, *rule));
        }
    }
    node
}

fn omitted_if_zero(definition: &str) -> Box<[&'static str]> {
    let mut lines = include_str!("omitted.txt")
        .lines()
        .filter_map(|line| line.split_once(' '));
    lines
        .find(|(name, _)| {
            definition
                .strip_suffix(name)
                .is_some_and(|package| package.ends_with('.'))
        })
        .map(|(_, fields)| fields.split(' ').collect())
        .unwrap_or_default()
}

/// Returns a copy of the field with its merge rule. Only lists and maps have rules, so the child nodes are shared.
fn with_merge_rule(field: &Node, rule: MergeRule) -> Node {
    let mut node = Node::new(field.kind);
    node.preserve_unknown = field.preserve_unknown;
    node.properties = field.properties.clone();
    node.additional = field.additional.clone();
    node.items = field.items.clone();
    node.go_name = field.go_name.clone();
    node.go_format = field.go_format.clone();
    node.omitted_if_zero = field.omitted_if_zero.clone();
    node.atomic_map = field.atomic_map;
    let keys = |names: &[&str]| ListType::Map(names.iter().map(|n| Box::from(*n)).collect());
    match rule {
        MergeRule::Keys(names) => node.list = keys(names),
        MergeRule::Merged(names, key) => {
            node.list = keys(names);
            node.patch = PatchStrategy {
                merge_key: Some(key),
                ..PatchStrategy::default()
            };
        }
        MergeRule::MergedRetain(key) => {
            node.list = keys(&[key]);
            node.patch = PatchStrategy {
                merge_key: Some(key),
                retain_keys: true,
                ..PatchStrategy::default()
            };
        }
        MergeRule::PatchOnly(key) => node.patch.merge_key = Some(key),
        MergeRule::Set => node.list = ListType::Set,
        MergeRule::MergedSet => {
            node.list = ListType::Set;
            node.patch.merge_key = Some("");
        }
        MergeRule::AtomicMap => node.atomic_map = true,
        MergeRule::RetainKeys => node.patch.retain_keys = true,
        MergeRule::Replace => node.patch.replace = true,
    }
    node
}

fn inline_node(schema: &Value, definitions: &Map<String, Value>) -> Node {
    let kind = match schema.get("type").and_then(Value::as_str) {
        _ if schema.get("x-kubernetes-int-or-string").is_some() => Kind::IntOrString,
        Some("object") => Kind::Object,
        Some("array") => Kind::Array,
        Some("string") => Kind::String,
        Some("integer") => Kind::Integer,
        Some("number") => Kind::Number,
        Some("boolean") => Kind::Boolean,
        _ => Kind::Any,
    };
    let mut node = Node::new(kind);
    node.go_format = schema.get("format").and_then(Value::as_str).map(Into::into);
    if let Some(properties) = schema.get("properties").and_then(Value::as_object) {
        node.properties = properties
            .iter()
            .map(|(name, s)| (name.as_str().into(), resolve(s, definitions)))
            .collect();
        node.properties.sort_by(|a, b| a.0.cmp(&b.0));
    }
    node.additional = schema
        .get("additionalProperties")
        .filter(|a| a.is_object())
        .map(|s| resolve(s, definitions));
    node.items = schema.get("items").map(|s| resolve(s, definitions));
    node.preserve_unknown |=
        kind == Kind::Object && node.properties.is_empty() && node.additional.is_none();
    node
}

fn resolve(schema: &Value, definitions: &Map<String, Value>) -> Arc<Node> {
    match schema
        .get("$ref")
        .and_then(Value::as_str)
        .and_then(|r| r.strip_prefix(REFERENCE_PREFIX))
    {
        Some(name) => node(name, definitions),
        None => Arc::new(inline_node(schema, definitions)),
    }
}

/// Annotates definitions with the OpenAPI extensions that describe how their lists and maps merge.
pub(super) fn annotate(definitions: &mut Map<String, Value>) {
    for (definition, schema) in definitions {
        if lists::is_atomic(definition) {
            set(schema, "x-kubernetes-map-type", json!("atomic"));
        }
        for (field, rule) in lists::rules(definition) {
            let Some(property) = schema.get_mut("properties").and_then(|p| p.get_mut(*field))
            else {
                continue;
            };
            annotate_property(property, *rule);
        }
    }
}

fn annotate_property(property: &mut Value, rule: MergeRule) {
    let (keys, patch) = match rule {
        MergeRule::Keys(keys) => (Some(keys), None),
        MergeRule::Merged(keys, key) => (Some(keys), Some(("merge", key))),
        MergeRule::MergedRetain(key) => {
            set(property, "x-kubernetes-list-map-keys", json!([key]));
            set(property, "x-kubernetes-list-type", json!("map"));
            (None, Some(("merge,retainKeys", key)))
        }
        MergeRule::PatchOnly(key) => (None, Some(("merge", key))),
        MergeRule::Set => {
            set(property, "x-kubernetes-list-type", json!("set"));
            (None, None)
        }
        MergeRule::MergedSet => {
            set(property, "x-kubernetes-list-type", json!("set"));
            (None, Some(("merge", "")))
        }
        MergeRule::AtomicMap => {
            set(property, "x-kubernetes-map-type", json!("atomic"));
            (None, None)
        }
        MergeRule::RetainKeys => (None, Some(("retainKeys", ""))),
        MergeRule::Replace => (None, Some(("replace", ""))),
    };
    if let Some(keys) = keys {
        set(property, "x-kubernetes-list-map-keys", json!(keys));
        set(property, "x-kubernetes-list-type", json!("map"));
    }
    if let Some((strategy, key)) = patch {
        set(property, "x-kubernetes-patch-strategy", json!(strategy));
        if !key.is_empty() {
            set(property, "x-kubernetes-patch-merge-key", json!(key));
        }
    }
}

fn set(schema: &mut Value, name: &str, value: Value) {
    if let Value::Object(map) = schema {
        map.insert(name.to_owned(), value);
    }
}
