//! Converts the schema of a CustomResourceDefinition to a tree of schema nodes, and enforces the rules of structural schemas.

use std::collections::HashMap;
use std::sync::Arc;

use regex::Regex;
use serde_json::{Map, Value, json};

mod checks;
mod junctors;
mod merging;

use checks::is_trivial;
use junctors::Junctors;

use crate::{
    FieldError, Schema, builtin,
    cel::Rule,
    prune::UnknownFields,
    schema::{Kind, Node},
};

/// The maximum nesting depth of a schema.
const DEPTH_MAX: usize = 100;

/// Reads a schema. Sorts errors by their text, as an API server reports them.
pub(crate) fn read(schema: &Value) -> Result<Schema, Vec<FieldError>> {
    let mut reader = Reader {
        errors: Vec::new(),
        uncorrelatable: None,
        patterns: HashMap::new(),
    };
    let mut root = reader.node(schema, "", Level::Root, 0);
    if reader.errors.is_empty() {
        for (name, node) in [
            ("apiVersion", string_node()),
            ("kind", string_node()),
            ("metadata", builtin::object_meta()),
        ] {
            match root
                .properties
                .binary_search_by(|(n, _)| n.as_ref().cmp(name))
            {
                Ok(index) => {
                    if let Some((_, declared)) = root.properties.get_mut(index)
                        && name == "metadata"
                    {
                        *declared = Arc::new(with_checks(&node, declared));
                    }
                }
                Err(index) => root.properties.insert(index, (name.into(), node)),
            }
        }
        root.kind = Kind::Object;
        reader.rules(schema, &mut root, "", true);
    }
    if reader.errors.is_empty() {
        return Ok(Schema {
            root: Arc::new(root),
            builtin: false,
        });
    }
    reader.errors.sort_by_key(ToString::to_string);
    Err(reader.errors)
}

fn string_node() -> Arc<Node> {
    Arc::new(Node::new(Kind::String))
}

/// Returns the `metadata` node with the schema's constraints on `name` and `generateName`.
fn with_checks(meta: &Node, declared: &Arc<Node>) -> Node {
    let mut node = Node::new(Kind::Object);
    node.properties = meta.properties.clone();
    for (name, field) in &mut node.properties {
        if let Some(constrained) = declared.property(name) {
            *field = constrained.clone();
        }
    }
    node
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Level {
    Root,
    Item,
    Field,
}

struct Reader {
    errors: Vec<FieldError>,
    /// The enclosing list, if an update cannot match its new contents with the old ones.
    uncorrelatable: Option<String>,
    /// The compiled patterns, by their source. Generated schemas repeat a few patterns hundreds of times.
    patterns: HashMap<String, Result<Regex, regex::Error>>,
}

impl Reader {
    fn node(&mut self, schema: &Value, path: &str, level: Level, depth: usize) -> Node {
        if depth > DEPTH_MAX {
            self.errors.push(FieldError::invalid(
                path,
                &Value::from(""),
                format!("nests deeper than {DEPTH_MAX} levels"),
            ));
            return Node::new(Kind::Any);
        }
        let Value::Object(map) = schema else {
            self.errors
                .push(FieldError::type_invalid(path, schema, "must be an object"));
            return Node::new(Kind::Any);
        };
        let path_of = |name: &str| join(path, name);
        let flag = |name: &str| map.get(name).and_then(Value::as_bool).unwrap_or(false);
        let int_or_string = flag("x-kubernetes-int-or-string");
        let preserve = flag("x-kubernetes-preserve-unknown-fields");
        let embedded = flag("x-kubernetes-embedded-resource");
        let mut node = Node::new(self.kind(map, path, level));
        node.nullable = flag("nullable");
        node.preserve_unknown |= preserve;
        node.embedded = embedded;
        if map
            .get("x-kubernetes-preserve-unknown-fields")
            .is_some_and(|v| *v == Value::Bool(false))
        {
            self.invalid(
                path_of("x-kubernetes-preserve-unknown-fields"),
                &Value::Bool(false),
                "must be true or undefined",
            );
        }
        if int_or_string && preserve {
            self.invalid(
                path_of("x-kubernetes-preserve-unknown-fields"),
                &Value::Bool(true),
                "must be false if x-kubernetes-int-or-string is true",
            );
        }
        if int_or_string && embedded {
            self.invalid(
                path_of("x-kubernetes-embedded-resource"),
                &Value::Bool(true),
                "must be false if x-kubernetes-int-or-string is true",
            );
        }
        if embedded && node.kind != Kind::Object {
            self.errors.push(FieldError::required(
                path_of("type"),
                "must be object if x-kubernetes-embedded-resource is true",
            ));
        }
        for forbidden in [
            "$ref",
            "definitions",
            "dependencies",
            "patternProperties",
            "additionalItems",
            "id",
        ] {
            if map.get(forbidden).is_some_and(|v| !v.is_null()) {
                self.errors.push(FieldError::forbidden(
                    path_of(forbidden),
                    &format!("{forbidden} is not supported"),
                ));
            }
        }
        self.children(map, &mut node, path, level, depth);
        self.merging(map, &mut node, path);
        let both_types =
            |any_of: &Value| *any_of == json!([{"type": "integer"}, {"type": "string"}]);
        let junctors = Junctors {
            skip_any_of: int_or_string || map.get("anyOf").is_some_and(both_types),
            is_at_root: level == Level::Root,
        };
        let checks = self.checks(map, path, &junctors, depth, &node);
        node.checks = (!is_trivial(&checks)).then(|| Box::new(checks));
        if level != Level::Root {
            self.rules(schema, &mut node, path, false);
        }
        if embedded {
            // An embedded resource always has `apiVersion`, `kind` and `metadata`, even if the schema does not declare them.
            for (name, header) in [
                ("apiVersion", string_node()),
                ("kind", string_node()),
                ("metadata", builtin::object_meta()),
            ] {
                // A plain `metadata: {type: object}` keeps all fields of metadata too.
                node.properties.retain(|(declared, field)| {
                    **declared != *name
                        || field.kind != Kind::Object
                        || !field.properties.is_empty()
                        || field.has_rules
                        || field.default.is_some()
                });
                if let Err(index) = node
                    .properties
                    .binary_search_by(|(n, _)| n.as_ref().cmp(name))
                {
                    node.properties.insert(index, (name.into(), header));
                }
            }
        }
        if let Some(default) = map.get("default").filter(|d| !d.is_null() || node.nullable) {
            self.default(default, &mut node, path, level);
        }
        node.has_rules = !node.rules.is_empty()
            || node.properties.iter().any(|(_, n)| n.has_rules)
            || [&node.items, &node.additional]
                .into_iter()
                .flatten()
                .any(|n| n.has_rules);
        node
    }

    fn kind(&mut self, map: &Map<String, Value>, path: &str, level: Level) -> Kind {
        let name = map.get("type").and_then(Value::as_str).unwrap_or_default();
        let flag = |name: &str| map.get(name).and_then(Value::as_bool).unwrap_or(false);
        let type_path = join(path, "type");
        let kind = match name {
            "" | "integer" | "string" if flag("x-kubernetes-int-or-string") => {
                return Kind::IntOrString;
            }
            "" if flag("x-kubernetes-preserve-unknown-fields") => Kind::Any,
            "" => {
                let detail = match level {
                    Level::Root => "must not be empty at the root",
                    Level::Item => "must not be empty for specified array items",
                    Level::Field => "must not be empty for specified object fields",
                };
                self.errors.push(FieldError::required(type_path, detail));
                return Kind::Any;
            }
            "object" => Kind::Object,
            "array" => Kind::Array,
            "string" => Kind::String,
            "integer" => Kind::Integer,
            "number" => Kind::Number,
            "boolean" => Kind::Boolean,
            other => {
                let known = ["array", "boolean", "integer", "number", "object", "string"];
                self.errors
                    .push(FieldError::not_supported(type_path, &other.into(), known));
                return Kind::Any;
            }
        };
        if level == Level::Root && kind != Kind::Object && !name.is_empty() {
            self.invalid(type_path, &name.into(), "must be object at the root");
        }
        kind
    }

    fn children(
        &mut self,
        map: &Map<String, Value>,
        node: &mut Node,
        path: &str,
        level: Level,
        depth: usize,
    ) {
        let outer = self.uncorrelatable.clone();
        let keyword = |name: &str| map.get(name).and_then(Value::as_str);
        if self.uncorrelatable.is_none()
            && node.kind == Kind::Array
            && keyword("x-kubernetes-list-type") != Some("map")
        {
            self.uncorrelatable = Some(path.to_owned());
        }
        if let Some(properties) = map.get("properties").and_then(Value::as_object) {
            for (name, schema) in properties {
                let child_path = join(path, &format!("properties[{name}]"));
                if level == Level::Root && name == "metadata" {
                    self.metadata(schema, &child_path);
                }
                node.properties.push((
                    name.as_str().into(),
                    Arc::new(self.node(schema, &child_path, Level::Field, depth + 1)),
                ));
            }
            node.properties.sort_by(|a, b| a.0.cmp(&b.0));
        }
        match map.get("additionalProperties") {
            None | Some(Value::Null) => {}
            Some(_) if level == Level::Root => {
                self.errors.push(FieldError::forbidden(
                    join(path, "additionalProperties"),
                    "must not be used at the root",
                ));
            }
            Some(Value::Bool(true)) => {
                node.additional = Some(Arc::new(Node {
                    nullable: true,
                    ..Node::new(Kind::Any)
                }))
            }
            Some(_) if !node.properties.is_empty() => self.errors.push(FieldError::forbidden(
                join(path, "additionalProperties"),
                "additionalProperties and properties are mutual exclusive",
            )),
            // The checks refuse every field, so pruning must keep them.
            Some(Value::Bool(false)) => node.preserve_unknown = true,
            Some(schema) => {
                let child_path = join(path, "additionalProperties");
                node.additional = Some(Arc::new(self.node(
                    schema,
                    &child_path,
                    Level::Field,
                    depth + 1,
                )));
            }
        }
        match map.get("items") {
            Some(Value::Array(_)) => self.errors.push(FieldError::forbidden(
                join(path, "items"),
                "items must be a schema object and not an array",
            )),
            Some(schema) if !schema.is_null() => {
                let mut item = self.node(schema, &join(path, "items"), Level::Item, depth + 1);
                item.preserve_unknown |= node.preserve_unknown;
                node.items = Some(Arc::new(item));
            }
            _ if node.kind == Kind::Array => self.errors.push(FieldError::required(
                join(path, "items"),
                "must be specified",
            )),
            _ => {}
        }
        self.uncorrelatable = outer;
    }

    /// Checks the schema of the root `metadata`, which may restrict only `name` and `generateName`.
    fn metadata(&mut self, schema: &Value, path: &str) {
        let names_only = schema
            .get("properties")
            .and_then(Value::as_object)
            .is_none_or(|p| p.keys().all(|k| k == "name" || k == "generateName"));
        let known = schema.as_object().is_none_or(|m| {
            m.keys()
                .all(|k| matches!(k.as_str(), "type" | "properties" | "description"))
        });
        if !names_only || !known {
            self.errors.push(FieldError::forbidden(
                path,
                "must not specify anything other than name and generateName, but metadata is implicitly specified",
            ));
        }
    }

    fn rules(&mut self, schema: &Value, node: &mut Node, path: &str, root: bool) {
        let entries = schema
            .get("x-kubernetes-validations")
            .and_then(Value::as_array)
            .map(Vec::as_slice)
            .unwrap_or_default();
        if entries.is_empty() || !self.errors.is_empty() {
            return;
        }
        let mut rules = Vec::new();
        for (i, entry) in entries.iter().enumerate() {
            match Rule::compile(entry, node, root) {
                Ok(rule) => {
                    if rule.is_transition()
                        && let Some(ancestor) = &self.uncorrelatable
                    {
                        let detail = format!(
                            "oldSelf cannot be used on the uncorrelatable portion of the schema within {ancestor}"
                        );
                        let rule_path = join(path, &format!("x-kubernetes-validations[{i}].rule"));
                        self.errors.push(FieldError::invalid(
                            rule_path,
                            entry.get("rule").unwrap_or(&Value::Null),
                            detail,
                        ));
                    }
                    rules.push(rule);
                }
                Err(errors) => {
                    let rule_path = join(path, &format!("x-kubernetes-validations[{i}]"));
                    self.errors
                        .extend(errors.into_iter().map(|e| e.with_prefix(&rule_path)));
                }
            }
        }
        node.has_rules =
            node.has_rules || !rules.is_empty() || node.properties.iter().any(|(_, n)| n.has_rules);
        node.rules = rules;
    }

    /// Checks that a default is valid for its node and has no unknown fields.
    fn default(&mut self, default: &Value, node: &mut Node, path: &str, level: Level) {
        let default_path = join(path, "default");
        if level == Level::Root {
            self.errors.push(FieldError::forbidden(
                default_path,
                "must not be set at the root",
            ));
            return;
        }
        let mut value = default.clone();
        let mut unknown = UnknownFields::default();
        node.prune(&mut value, &mut String::new(), &mut unknown);
        if !unknown.paths.is_empty() {
            self.invalid(default_path, default, "must not have unknown fields");
            return;
        }
        node.default_children(&mut value, false);
        let mut errors = crate::validate::value_at(node, &value, &default_path);
        for error in &mut errors {
            // Validation treats a default as a standalone value, which has no path.
            error.message = error
                .message
                .replace(&format!("{default_path} in body"), " in body");
        }
        if errors.is_empty() {
            node.default = Some(Box::new(value));
        } else {
            self.errors.extend(errors);
        }
    }

    fn invalid(&mut self, path: String, value: &Value, detail: &str) {
        self.errors.push(FieldError::invalid(path, value, detail));
    }
}

fn join(path: &str, name: &str) -> String {
    crate::field_error::join_path(path, name)
}
