//! The extensions that control how lists and maps merge: `x-kubernetes-list-type`, its map keys, and `x-kubernetes-map-type`.

use serde_json::{Map, Value};

use super::{Reader, join};
use crate::{
    FieldError,
    schema::{Kind, ListType, Node},
};

impl Reader {
    pub(super) fn merging(&mut self, map: &Map<String, Value>, node: &mut Node, path: &str) {
        let keys: Vec<&str> = map
            .get("x-kubernetes-list-map-keys")
            .and_then(Value::as_array)
            .into_iter()
            .flatten()
            .filter_map(Value::as_str)
            .collect();
        let keys_path = join(path, "x-kubernetes-list-map-keys");
        let list_type = map.get("x-kubernetes-list-type").and_then(Value::as_str);
        if let Some(name) = list_type {
            let type_path = join(path, "x-kubernetes-list-type");
            if node.kind != Kind::Array {
                self.invalid(
                    join(path, "type"),
                    &node.kind.name().into(),
                    "must be array if x-kubernetes-list-type is specified",
                );
            }
            match name {
                "atomic" => {}
                "set" => {
                    node.list = ListType::Set;
                    let items = map.get("items");
                    let item = |name: &str| items.and_then(|items| items.get(name));
                    if item("type") == Some(&"object".into())
                        && item("x-kubernetes-map-type") != Some(&"atomic".into())
                    {
                        self.invalid(
                            join(path, "items.x-kubernetes-map-type"),
                            item("x-kubernetes-map-type").unwrap_or(&Value::Null),
                            "must be atomic as item of a list with x-kubernetes-list-type=set",
                        );
                    }
                }
                "map" => self.map_keys(&keys, node, path),
                other => self.errors.push(FieldError::not_supported(
                    type_path,
                    &other.into(),
                    ["atomic", "set", "map"],
                )),
            }
        }
        if !keys.is_empty() && list_type != Some("map") {
            self.errors.push(FieldError::required(
                join(path, "x-kubernetes-list-type"),
                "must be map if x-kubernetes-list-map-keys is non-empty",
            ));
        }
        if keys.is_empty() && list_type == Some("map") {
            self.errors.push(FieldError::required(
                keys_path,
                "must not be empty if x-kubernetes-list-type is map",
            ));
        }
        match map.get("x-kubernetes-map-type").and_then(Value::as_str) {
            None | Some("granular") => {}
            Some("atomic") => node.atomic_map = true,
            Some(other) => {
                self.errors.push(FieldError::not_supported(
                    join(path, "x-kubernetes-map-type"),
                    &other.into(),
                    ["atomic", "granular"],
                ));
            }
        }
    }

    fn map_keys(&mut self, keys: &[&str], node: &mut Node, path: &str) {
        let keys_path = join(path, "x-kubernetes-list-map-keys");
        let keys_value = Value::from(keys.to_vec());
        let Some(items) = node.items.clone() else {
            return;
        };
        if items.kind != Kind::Object {
            self.invalid(
                join(path, "items.type"),
                &items.kind.name().into(),
                "must be object if parent array's x-kubernetes-list-type is map",
            );
            return;
        }
        let required = items
            .checks
            .as_ref()
            .map(|c| c.required.as_slice())
            .unwrap_or_default();
        for key in keys {
            let Some(property) = items.property(key) else {
                self.invalid(
                    keys_path.clone(),
                    &keys_value,
                    "entries must all be names of item properties",
                );
                continue;
            };
            let property_path = join(path, &format!("items.properties[{key}]"));
            if matches!(property.kind, Kind::Object | Kind::Array) {
                self.invalid(
                    join(&property_path, "type"),
                    &property.kind.name().into(),
                    "must be a scalar type if parent array's x-kubernetes-list-type is map",
                );
            }
            if property.default.is_none() && !required.iter().any(|r| r.as_ref() == *key) {
                self.errors.push(FieldError::required(
                    join(&property_path, "default"),
                    "this property is in x-kubernetes-list-map-keys, so it must have a default or be a required property",
                ));
            }
            if property.nullable {
                self.errors.push(FieldError::forbidden(
                    join(&property_path, "nullable"),
                    "this property is in x-kubernetes-list-map-keys, so it cannot be nullable",
                ));
            }
        }
        let mut sorted: Vec<Box<str>> = keys.iter().map(|k| Box::from(*k)).collect();
        sorted.sort();
        if sorted.windows(2).any(|w| matches!(w, [a, b] if a == b)) {
            self.invalid(keys_path, &keys_value, "must not contain duplicate entries");
        }
        node.list = ListType::Map(sorted.into());
    }
}
