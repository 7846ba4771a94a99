//! Finds two changes in rustdoc JSON that cargo-semver-checks misses: a retyped item, and a lost re-export from another crate.
//!
//! The comparison uses names without their paths, so that items can move between modules.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::rustdoc::{CHILDREN, at, list, name_of};

/// The places in which an item states a type, apart from parameters.
const TYPES: [&str; 6] = [
    "/inner/struct_field",
    "/inner/function/sig/output",
    "/inner/constant/type",
    "/inner/static/type",
    "/inner/assoc_const/type",
    "/inner/type_alias/type",
];

/// Describes each incompatible change between two versions of a crate.
pub fn changes(released: &Value, current: &Value) -> Vec<String> {
    let (released, current) = (Api::of(released), Api::of(current));
    let lost = released.reexports.difference(&current.names);
    let mut changes = Vec::from_iter(lost.map(|name| format!("{name} is no longer exported")));
    for (name, types) in &released.types {
        if current
            .types
            .get(name)
            .is_some_and(|now| !types.is_subset(now))
        {
            changes.push(format!("the type of {name} has changed"));
        }
    }
    changes
}

#[derive(Default)]
struct Api {
    /// The types of the items with each name, such as `Store::open`.
    types: BTreeMap<String, BTreeSet<String>>,
    /// The members of modules, as `module::name`.
    names: BTreeSet<String>,
    /// The members that come from other crates.
    reexports: BTreeSet<String>,
}

impl Api {
    fn of(documentation: &Value) -> Self {
        let mut api = Self::default();
        let index = at(documentation, "/index");
        let items = || {
            index
                .as_object()
                .into_iter()
                .flatten()
                .map(|(_, item)| item)
        };
        let children = items().flat_map(|item| CHILDREN.iter().flat_map(|place| list(item, place)));
        let children = BTreeSet::from_iter(children.map(Value::as_u64));
        for item in items().filter(|item| at(item, "/crate_id") == 0) {
            if !children.contains(&at(item, "/id").as_u64()) {
                api.add_types(index, item, "");
            }
            if at(item, "/inner/module/is_stripped") == false {
                api.add_members(index, item);
            }
        }
        api
    }

    fn add_members(&mut self, index: &Value, module: &Value) {
        for member in list(module, "/inner/module/items").filter_map(|id| index.get(id.to_string()))
        {
            let import = member.pointer("/inner/use");
            let name = format!("{}::{}", name_of(module), name_of(import.unwrap_or(member)));
            if import.is_some_and(|import| index.get(at(import, "/id").to_string()).is_none()) {
                self.reexports.insert(name.clone());
            }
            self.names.insert(name);
        }
    }

    fn add_types(&mut self, index: &Value, item: &Value, parent: &str) {
        // A trait determines the types in its implementations.
        if !at(item, "/inner/impl/trait").is_null() {
            return;
        }
        let name = format!("{parent}::{}", name_of(item));
        let name = name.trim_matches(':');
        let parameters = list(item, "/inner/function/sig/inputs").map(|input| at(input, "/1"));
        let types = parameters.chain(TYPES.iter().filter_map(|place| item.pointer(place)));
        let types = Value::from_iter(types.map(without_paths));
        let signature = format!("{} {types}", at(item, "/inner/function/header/is_async"));
        self.types
            .entry(name.to_owned())
            .or_default()
            .insert(signature);
        for id in CHILDREN.iter().flat_map(|place| list(item, place)) {
            if let Some(child) = index.get(id.to_string()) {
                self.add_types(index, child, name);
            }
        }
    }
}

/// Removes the parts of a type that depend on where its names are defined.
fn without_paths(value: &Value) -> Value {
    match value {
        Value::Array(values) => values.iter().map(without_paths).collect(),
        Value::Object(fields) => {
            let fields = fields
                .iter()
                .map(|(key, value)| match (key.as_str(), value) {
                    ("id", _) => (key, Value::Null),
                    ("path", Value::String(path)) => (key, path.rsplit("::").next().into()),
                    _ => (key, without_paths(value)),
                });
            fields.collect()
        }
        other => other.clone(),
    }
}

#[cfg(test)]
mod tests {
    use anyhow::Result;

    use super::*;
    use crate::compat::rustdoc::of_source as document;

    #[test]
    fn retyping_is_found_while_additions_and_moves_are_allowed() -> Result<()> {
        let released = document(
            "pub use std::time::{Duration, Instant};
            pub struct Options { pub size: u32, pub wait: Duration, private: u8 }
            impl Options { pub fn get(&self) -> Option<u8> { None } }
            pub enum Error { Code(u8) }
            pub trait Sink { fn send(&self, body: &str); }
            pub fn moved(wait: Duration) {}
            pub fn open() {}",
        )?;
        let current = document(
            "pub use std::time::Duration;
            pub struct Options { pub new: u8, pub size: u64, pub wait: Duration, private: u16 }
            impl Options { pub fn get(&self) -> Option<u16> { None } }
            pub enum Error { New, Code(i8) }
            pub trait Sink { fn send(&self, body: String); }
            mod inner { pub fn moved(delay: std::time::Duration) {} pub async fn open() {} }
            pub use inner::{moved, open};",
        )?;
        assert_eq!(
            changes(&released, &current),
            [
                "lib::Instant is no longer exported",
                "the type of Error::Code::0 has changed",
                "the type of Options::get has changed",
                "the type of Options::size has changed",
                "the type of Sink::send has changed",
                "the type of open has changed",
            ]
        );
        Ok(())
    }
}
