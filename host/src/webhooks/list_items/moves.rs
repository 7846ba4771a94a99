//! Notices a value that a defaulting handler removes in one place and adds in another, where it lacks its unseen fields.

use std::collections::HashSet;

use serde_json::Value;

use super::item::{Item, has_unseen, key};

#[derive(Default)]
pub(in crate::webhooks) struct Moves<'a> {
    /// The removed objects that have unseen fields, each as the handler saw it and as a whole.
    removed: Vec<(&'a Value, &'a Value)>,
    added: Vec<&'a Value>,
}

impl<'a> Moves<'a> {
    /// Notes a removed field, and the objects in it down to the items of lists.
    pub(in crate::webhooks) fn remove(&mut self, whole: &'a Value, visible: &'a Value) {
        match (whole, visible) {
            (Value::Array(whole), Value::Array(visible)) => {
                let origins =
                    super::origins(whole, visible).unwrap_or_else(|| (0..whole.len()).collect());
                for (whole, visible) in origins
                    .into_iter()
                    .filter_map(|index| whole.get(index))
                    .zip(visible)
                {
                    self.remove_item(whole, visible);
                }
            }
            (_, Value::Object(fields)) => {
                self.remove_item(whole, visible);
                for (name, visible) in fields {
                    self.remove(whole.get(name).unwrap_or(&Value::Null), visible);
                }
            }
            _ => {}
        }
    }

    pub(in crate::webhooks) fn remove_item(&mut self, whole: &'a Value, visible: &'a Value) {
        if has_unseen(whole, visible) {
            self.removed.push((visible, whole));
        }
    }

    pub(in crate::webhooks) fn add(&mut self, value: &'a Value) {
        match value {
            Value::Array(items) => {
                for item in items {
                    self.add(item);
                }
            }
            Value::Object(fields) => {
                self.added.push(value);
                for field in fields.values() {
                    self.add(field);
                }
            }
            _ => {}
        }
    }

    /// Returns the path of the first removed object whose key was added elsewhere. Without a key, all its words count.
    pub(in crate::webhooks) fn first(&self, original: &Value) -> Option<String> {
        if self.removed.is_empty() {
            return None;
        }
        let keys: HashSet<_> = self.added.iter().copied().filter_map(key).collect();
        let words: HashSet<_> = self
            .added
            .iter()
            .flat_map(|&added| Item::new((added, added)).words)
            .collect();
        let mut removed = self.removed.iter().copied().map(Item::new);
        let moved = removed.find(|item| match key(item.visible) {
            Some(key) => keys.contains(&key),
            None => !item.words.is_empty() && item.words.is_subset(&words),
        })?;
        path_to(moved.whole, original)
    }
}

fn path_to(part: &Value, value: &Value) -> Option<String> {
    match value {
        _ if std::ptr::eq(part, value) => Some(String::new()),
        Value::Object(fields) => fields
            .iter()
            .find_map(|(name, field)| path_to(part, field).map(|path| format!("/{name}{path}"))),
        Value::Array(items) => items
            .iter()
            .enumerate()
            .find_map(|(index, item)| path_to(part, item).map(|path| format!("/{index}{path}"))),
        _ => None,
    }
}
