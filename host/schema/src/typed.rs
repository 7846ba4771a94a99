//! Schema-aware operations on objects: listing, comparing, merging and removing fields.
//!
//! The rules follow the `structured-merge-diff` library of Kubernetes. A leaf is a scalar, an atomic list or map, or an empty container.
//! The operations handle everything else field by field and item by item.

use std::collections::{BTreeMap, HashMap, HashSet, VecDeque};
use std::fmt::Display;

use serde_json::{Map, Value};

use crate::{
    field_set::{Entry, FieldSet, field_step, key_step, value_step},
    schema::{Kind, ListType, Node, any_node},
};

/// The differences between the left and the right object. No field is in two of the sets.
#[derive(Debug, Default)]
pub(crate) struct Comparison {
    pub added: FieldSet,
    pub modified: FieldSet,
    pub removed: FieldSet,
}

/// The differences at one node. They make up a [`Comparison`].
#[derive(Default)]
struct Difference {
    added: Entry,
    modified: Entry,
    removed: Entry,
}

impl Node {
    /// Returns the fields that an apply of `value` would own.
    pub(crate) fn field_set(&self, value: &Value) -> FieldSet {
        let mut set = FieldSet::default();
        if !self.merges(value) {
            return set;
        }
        match value {
            Value::Object(map) => {
                for (name, value) in map {
                    let node = self.child(name);
                    let mut entry = node.field_entry(value);
                    let empty = value.is_null() || value.as_object().is_some_and(Map::is_empty);
                    entry.member |= empty || self.property(name).is_none();
                    set.push(field_step(name), entry);
                }
            }
            Value::Array(items) => {
                let Some(steps) = self.item_steps(items) else {
                    return set;
                };
                for (step, item) in steps.into_iter().zip(items) {
                    let mut entry = self.item().field_entry(item);
                    entry.member = true;
                    set.push(step, entry);
                }
            }
            Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
        }
        set.sort();
        set
    }

    fn field_entry(&self, value: &Value) -> Entry {
        if self.merges(value) && self.has_keys(value) {
            Entry {
                member: false,
                children: self.field_set(value),
            }
        } else {
            Entry::leaf()
        }
    }

    /// Returns how `right` differs from `left`.
    pub(crate) fn compare(&self, left: &Value, right: &Value) -> Comparison {
        let found = self.difference(Some(left), Some(right));
        Comparison {
            added: found.added.children,
            modified: found.modified.children,
            removed: found.removed.children,
        }
    }

    fn difference(&self, left: Option<&Value>, right: Option<&Value>) -> Difference {
        let mut found = Difference::default();
        if left == right {
            return found;
        }
        let empty = |v: Option<&Value>| v.is_none_or(is_null_or_empty);
        let is_granular =
            |v: Option<&Value>| v.is_none_or(|v| v.is_null() || self.merges(v) && self.has_keys(v));
        let same_kind = match (left, right) {
            (Some(l), Some(r)) => l.is_null() || r.is_null() || l.is_object() == r.is_object(),
            _ => true,
        };
        if (empty(left) && empty(right)) || !is_granular(left) || !is_granular(right) || !same_kind
        {
            match (left, right) {
                (None, Some(_)) => found.added.member = true,
                (Some(_), None) => found.removed.member = true,
                _ => found.modified.member = true,
            }
            return found;
        }
        if left.or(right).is_some_and(Value::is_array) || right.is_some_and(Value::is_array) {
            self.compare_items(left, right, &mut found);
        } else {
            self.compare_fields(left, right, &mut found);
        }
        found.added.member |= left.is_none();
        found.removed.member |= right.is_none();
        found.added.children.sort();
        found.modified.children.sort();
        found.removed.children.sort();
        found
    }

    fn compare_fields(&self, left: Option<&Value>, right: Option<&Value>, found: &mut Difference) {
        let left = left.and_then(Value::as_object);
        let right = right.and_then(Value::as_object);
        for (name, l) in left.into_iter().flatten() {
            let r = right.and_then(|m| m.get(name));
            found.push(self.child(name).difference(Some(l), r), || field_step(name));
        }
        for (name, r) in right.into_iter().flatten() {
            if left.is_none_or(|m| !m.contains_key(name)) {
                found.push(self.child(name).difference(None, Some(r)), || {
                    field_step(name)
                });
            }
        }
    }

    fn compare_items(&self, left: Option<&Value>, right: Option<&Value>, found: &mut Difference) {
        let mut pairs: BTreeMap<Box<str>, (Vec<&Value>, Vec<&Value>)> = BTreeMap::new();
        for (step, item) in self.items_with_steps(left) {
            pairs.entry(step).or_default().0.push(item);
        }
        for (step, item) in self.items_with_steps(right) {
            pairs.entry(step).or_default().1.push(item);
        }
        for (step, (ls, rs)) in pairs {
            // Duplicate items have no unique match, so compare them as one leaf.
            let inner = match (ls.as_slice(), rs.as_slice()) {
                (l @ ([] | [_]), r @ ([] | [_])) => self
                    .item()
                    .difference(l.first().copied(), r.first().copied()),
                (l @ ([] | [_]), _) => {
                    let mut inner = l
                        .first()
                        .map(|l| self.item().difference(Some(l), None))
                        .unwrap_or_default();
                    inner.removed.member = false;
                    inner.added.member = true;
                    inner
                }
                (_, r @ ([] | [_])) => {
                    let mut inner = r
                        .first()
                        .map(|r| self.item().difference(None, Some(r)))
                        .unwrap_or_default();
                    inner.added.member = false;
                    inner.removed.member = true;
                    inner
                }
                (l, r) if l != r => Difference {
                    modified: Entry::leaf(),
                    ..Difference::default()
                },
                _ => continue,
            };
            found.push(inner, || step.clone());
        }
    }

    fn items_with_steps<'a>(&self, list: Option<&'a Value>) -> Vec<(Box<str>, &'a Value)> {
        let items = list
            .and_then(Value::as_array)
            .map(Vec::as_slice)
            .unwrap_or_default();
        self.item_steps(items)
            .unwrap_or_default()
            .into_iter()
            .zip(items)
            .collect()
    }

    /// Merges `config` over `live`. Every field of `config` wins. Items keep the order of `live` where `config` allows it.
    pub(crate) fn merge(&self, live: Value, config: Value) -> Value {
        if config.is_null() && self.merges(&live) && !is_null_or_empty(&live) {
            return live;
        }
        let is_granular = |v: &Value| self.merges(v) && self.has_keys(v);
        if !is_granular(&live)
            || !is_granular(&config)
            || (is_null_or_empty(&live) && is_null_or_empty(&config))
        {
            return config;
        }
        match (live, config) {
            (Value::Object(mut live), Value::Object(config)) => {
                for (name, value) in config {
                    let merged = match live.remove(&name) {
                        Some(before) => self.child(&name).merge(before, value),
                        None => value,
                    };
                    live.insert(name, merged);
                }
                Value::Object(live)
            }
            (Value::Array(live), Value::Array(config)) => self.merge_items(live, config),
            (_, config) => config,
        }
    }

    fn merge_items(&self, live: Vec<Value>, config: Vec<Value>) -> Value {
        let (Some(left), Some(right)) = (self.item_steps(&live), self.item_steps(&config)) else {
            return Value::Array(config);
        };
        let in_right: HashSet<&str> = right.iter().map(AsRef::as_ref).collect();
        // This map holds the items that are in both lists until the merge places them. Items that occur twice in `live` do not merge.
        let mut shared: HashMap<&str, Option<Value>> = HashMap::new();
        let mut live_items: VecDeque<(&str, Option<Value>)> = VecDeque::with_capacity(live.len());
        for (step, item) in left.iter().zip(live) {
            if !in_right.contains(step.as_ref()) {
                live_items.push_back((step, Some(item)));
                continue;
            }
            live_items.push_back((step, None));
            shared
                .entry(step)
                .and_modify(|slot| *slot = None)
                .or_insert(Some(item));
        }
        let mut shared_order: VecDeque<&str> = right
            .iter()
            .map(AsRef::as_ref)
            .filter(|s| shared.contains_key(s))
            .collect();
        let mut out = Vec::with_capacity(live_items.len().max(config.len()));
        let mut config_items = right.iter().zip(config).peekable();
        let mut done: HashSet<&str> = HashSet::new();
        loop {
            // First emit the items that only `live` has and that precede the next item. Shared items take their position from `config`.
            while let Some((step, live_only)) = live_items.front_mut() {
                if let Some(item) = live_only.take() {
                    out.push(item);
                } else if !done.contains(step)
                    && shared_order.front().is_none_or(|next| next == step)
                    && config_items.peek().is_some()
                {
                    break;
                }
                live_items.pop_front();
            }
            let Some((step, item)) = config_items.next() else {
                break;
            };
            let before = shared.remove(step.as_ref()).flatten();
            out.push(match before {
                Some(before) => self.item().merge(before, item),
                None => item,
            });
            done.insert(step);
            if shared_order
                .front()
                .is_some_and(|next| *next == step.as_ref())
            {
                shared_order.pop_front();
            }
        }
        Value::Array(out)
    }

    /// Returns `value` without the fields in `set`, or `None` if nothing remains. Also removes containers that become empty, unless they
    /// are in `keep`.
    pub(crate) fn without(
        &self,
        value: Value,
        set: &FieldSet,
        keep: Option<&Entry>,
    ) -> Option<Value> {
        if set.is_empty() {
            return Some(value);
        }
        if !self.merges(&value) {
            // Remove an atomic container as a whole.
            return if value.is_object() || value.is_array() {
                None
            } else {
                Some(value)
            };
        }
        let keeps_container = keep.is_some_and(|k| k.member) || is_null_or_empty(&value);
        match value {
            Value::Object(map) => {
                let mut remaining = Map::new();
                for (name, value) in map {
                    let kept = match set.get_field(&name) {
                        Some(entry) if entry.member => None,
                        Some(entry) => {
                            let keep = keep.and_then(|k| k.children.get_field(&name));
                            self.child(&name).without(value, &entry.children, keep)
                        }
                        None => Some(value),
                    };
                    if let Some(value) = kept {
                        remaining.insert(name, value);
                    }
                }
                (keeps_container || !remaining.is_empty()).then_some(Value::Object(remaining))
            }
            Value::Array(items) => {
                let Some(steps) = self.item_steps(&items) else {
                    return Some(Value::Array(items));
                };
                let mut remaining = Vec::with_capacity(items.len());
                for (step, item) in steps.into_iter().zip(items) {
                    match set.get(&step) {
                        Some(entry) if entry.member => {}
                        Some(entry) => {
                            let keep = keep.and_then(|k| k.children.get(&step));
                            remaining.extend(self.item().without(item, &entry.children, keep));
                        }
                        None => remaining.push(item),
                    }
                }
                (keeps_container || !remaining.is_empty()).then_some(Value::Array(remaining))
            }
            scalar => Some(scalar),
        }
    }

    /// Returns `set` together with the declared parent fields of its members.
    pub(crate) fn with_named_parents(&self, set: &FieldSet) -> FieldSet {
        let mut out = FieldSet::default();
        for (step, entry) in set.entries() {
            let name = step.strip_prefix("f:");
            let declared = name.and_then(|n| self.property(n));
            let child = match name {
                Some(name) => self.child(name),
                None => self.item(),
            };
            out.push(
                step.into(),
                Entry {
                    member: entry.member || (declared.is_some() && !entry.children.is_empty()),
                    children: child.with_named_parents(&entry.children),
                },
            );
        }
        out
    }

    /// Checks that `config` is valid for an apply. It must have known fields, correct types, and distinguishable list items.
    pub(crate) fn check_config(&self, config: &Value, path: &dyn Display) -> Result<(), String> {
        if config.is_null() || self.kind == Kind::Any {
            return Ok(());
        }
        let expected = match (self.kind, config) {
            (Kind::Object, Value::Object(map)) => {
                for (name, value) in map {
                    let inner = format_args!("{path}.{name}");
                    match self.field(name) {
                        Some(node) => node.check_config(value, &inner)?,
                        None if self.preserve_unknown => {}
                        None => return Err(format!("{inner}: field not declared in schema")),
                    }
                }
                return Ok(());
            }
            (Kind::Array, Value::Array(items)) => return self.check_items(items, path),
            (Kind::Object, _) => "map",
            (Kind::Array, _) => "list",
            (Kind::String, v) if !v.is_string() => "string",
            (Kind::Boolean, v) if !v.is_boolean() => "boolean",
            (Kind::Integer | Kind::Number, v) if !v.is_number() => "numeric (int or float)",
            (
                Kind::IntOrString | Kind::Quantity,
                Value::Object(_) | Value::Array(_) | Value::Bool(_),
            ) => "int or string",
            _ => return Ok(()),
        };
        Err(format!(
            "{path}: expected {expected}, got {}",
            format_wrong_value(expected, config)
        ))
    }

    fn check_items(&self, items: &[Value], path: &dyn Display) -> Result<(), String> {
        let mut seen = HashSet::new();
        for (index, item) in items.iter().enumerate() {
            let unkeyed = matches!(self.list, ListType::Map(_))
                && item.is_object()
                && self.item_step(item).is_err();
            let key = if self.list == ListType::Atomic || unkeyed {
                // Accept an item without any key here. Validation rejects it later, because each key is required or has a default.
                format!("[{index}]")
            } else {
                let step = self
                    .item_step(item)
                    .map_err(|e| format!("{path}: element {index}: {e}"))?;
                let key = crate::field_set::format_step(&step);
                if !seen.insert(step) {
                    return Err(format!("{path}: duplicate entries for key {key}"));
                }
                key
            };
            self.item()
                .check_config(item, &format_args!("{path}{key}"))?;
        }
        Ok(())
    }

    /// Returns the schema of a field. An unknown field accepts any value.
    pub(crate) fn child(&self, name: &str) -> &Node {
        self.field(name).unwrap_or_else(|| any_node())
    }

    /// Returns the schema of a list item.
    pub(crate) fn item(&self) -> &Node {
        self.items.as_deref().unwrap_or_else(|| any_node())
    }

    /// Returns whether every item of a list has a key. Returns true for a value that is not a list.
    fn has_keys(&self, value: &Value) -> bool {
        value
            .as_array()
            .is_none_or(|items| items.iter().all(|item| self.can_identify(item)))
    }

    fn can_identify(&self, item: &Value) -> bool {
        match &self.list {
            ListType::Atomic => false,
            ListType::Set => !(item.is_object() || item.is_array() || item.is_null()),
            ListType::Map(keys) => {
                item.is_object()
                    && keys
                        .iter()
                        .any(|k| item.get(k.as_ref()).is_some() || self.key_default(k).is_some())
            }
        }
    }

    /// Returns the path step that identifies each item, or `None` if any item cannot be identified.
    fn item_steps(&self, items: &[Value]) -> Option<Vec<Box<str>>> {
        items.iter().map(|item| self.item_step(item).ok()).collect()
    }

    fn item_step(&self, item: &Value) -> Result<Box<str>, String> {
        match &self.list {
            ListType::Atomic => Err("the list is atomic".to_owned()),
            ListType::Set => match item {
                Value::Object(_) => {
                    Err("associative list without keys has an element that's a map type".to_owned())
                }
                Value::Array(_) => {
                    Err("not supported: associative list with lists as elements".to_owned())
                }
                Value::Null => Err(
                    "associative list without keys has an element that's an explicit null"
                        .to_owned(),
                ),
                scalar => Ok(value_step(scalar)),
            },
            ListType::Map(names) => {
                let Value::Object(map) = item else {
                    return Err(
                        "associative list with keys may not have non-map elements".to_owned()
                    );
                };
                let keys: Vec<(&str, &Value)> = names
                    .iter()
                    .filter_map(|name| {
                        Some((
                            name.as_ref(),
                            map.get(name.as_ref()).or_else(|| self.key_default(name))?,
                        ))
                    })
                    .collect();
                if keys.is_empty() {
                    let names: Vec<&str> = names.iter().map(AsRef::as_ref).collect();
                    return Err(format!(
                        "associative list with keys has an element that omits all key fields {names:?} (and doesn't have default values for any key fields)"
                    ));
                }
                Ok(key_step(keys))
            }
        }
    }

    fn key_default(&self, key: &str) -> Option<&Value> {
        self.items.as_ref()?.property(key)?.default.as_deref()
    }
}

/// Formats a value of the wrong type as the Kubernetes API server does.
fn format_wrong_value(expected: &str, value: &Value) -> String {
    match value {
        Value::String(_) if expected.starts_with("numeric") => "string".to_owned(),
        Value::Bool(_) if expected.starts_with("numeric") => "boolean".to_owned(),
        Value::Object(_) | Value::Array(_) if expected.starts_with("numeric") => "map".to_owned(),
        Value::Object(_) if matches!(expected, "list" | "map") => {
            format!("&{{{}}}", crate::field_error::format_go(value))
        }
        scalar => format!(
            "&value.valueUnstructured{{Value:{}}}",
            crate::field_error::format_go_syntax(scalar)
        ),
    }
}

impl Difference {
    fn push(&mut self, inner: Difference, step: impl Fn() -> Box<str>) {
        for (parent, child) in [
            (&mut self.added, inner.added),
            (&mut self.modified, inner.modified),
            (&mut self.removed, inner.removed),
        ] {
            if !child.is_empty() {
                parent.children.push(step(), child);
            }
        }
    }
}

/// Returns whether a value is null or an empty container.
fn is_null_or_empty(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::Array(items) => items.is_empty(),
        Value::Object(map) => map.is_empty(),
        Value::Bool(_) | Value::Number(_) | Value::String(_) => false,
    }
}
