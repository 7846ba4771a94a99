//! The traits by which the host recognizes an item of a list.

use std::collections::HashSet;

use configurator_cluster::objects::hash;
use serde_json::Value;

/// The fields that identify an item.
const KEYS: [&str; 3] = ["name", "key", "id"];

pub(super) struct Item<'a> {
    pub(super) visible: &'a Value,
    pub(super) whole: &'a Value,
    /// The hashes of the visible fields that are set, each with its path.
    pub(super) fields: HashSet<u64>,
    /// Those of `fields` that can identify the item, because they are not constants.
    pub(super) marks: HashSet<u64>,
    /// Like `fields`, but with each word of a text on its own and in lower case.
    pub(super) words: HashSet<u64>,
    /// The index in the other list.
    pub(super) partner: Option<usize>,
}

impl<'a> Item<'a> {
    pub(super) fn new((visible, whole): (&'a Value, &'a Value)) -> Self {
        let mut item = Self {
            visible,
            whole,
            fields: HashSet::new(),
            marks: HashSet::new(),
            words: HashSet::new(),
            partner: None,
        };
        item.collect(visible, 0);
        item
    }

    fn collect(&mut self, value: &Value, path: u64) {
        match value {
            Value::Object(object) => {
                for (name, value) in object {
                    self.collect(value, hash((path, name)));
                }
            }
            Value::Array(items) => {
                for item in items {
                    self.collect(item, path);
                }
            }
            _ if is_zero(value) => {}
            _ => {
                let field = hash((path, value));
                self.fields.insert(field);
                self.marks.extend((!is_constant(value)).then_some(field));
                match value.as_str() {
                    Some(text) => self
                        .words
                        .extend(words(text).map(|word| hash((path, word)))),
                    None => self.words.extend([field]),
                }
            }
        }
    }

    /// Returns whether `new` looks like an edit of this item rather than like its replacement.
    pub(super) fn may_become(&self, new: &Self) -> bool {
        let kept = self.fields.intersection(&new.fields).count();
        let overwritten = self.fields.len() - kept;
        match (key(self.visible), key(new.visible)) {
            (Some(old), Some(new)) if old == new => true,
            (Some(("name", from)), Some(("name", to))) => {
                overwritten == 1
                    && kept > 0
                    && (!self.marks.is_disjoint(&new.marks) || are_alike(from, to))
            }
            // A handler that cannot see the key cannot create an item.
            (None, None) => overwritten <= kept.max(1) || key(self.whole).is_some(),
            _ => overwritten == 0,
        }
    }
}

pub(in crate::webhooks) fn key(item: &Value) -> Option<(&'static str, &Value)> {
    KEYS.into_iter()
        .find_map(|name| Some((name, item.get(name).filter(|value| !is_zero(value))?)))
}

/// Returns whether a type may have written this value for an absent field.
fn is_zero(value: &Value) -> bool {
    value.is_null()
        || value.as_bool() == Some(false)
        || value.as_i64() == Some(0)
        || value.as_str() == Some("")
}

/// Returns whether a value is a flag, or looks like one of an enumeration, such as `Always` or `TCP`.
fn is_constant(value: &Value) -> bool {
    value.is_boolean()
        || value.as_str().is_some_and(|text| {
            text.starts_with(char::is_uppercase) && text.chars().all(char::is_alphabetic)
        })
}

fn words(text: &str) -> impl Iterator<Item = String> {
    text.split(|character: char| !character.is_alphanumeric())
        .filter(|word| !word.is_empty())
        .map(str::to_lowercase)
}

/// Returns whether one name has all words of the other.
fn are_alike(one: &Value, other: &Value) -> bool {
    let [one, other] =
        [one, other].map(|name| words(name.as_str().unwrap_or_default()).collect::<HashSet<_>>());
    one.is_subset(&other) || other.is_subset(&one)
}

pub(in crate::webhooks) fn has_unseen(whole: &Value, visible: &Value) -> bool {
    let is_unseen = |whole: &Value, visible: Option<&Value>| {
        visible.map_or(!whole.is_null(), |visible| has_unseen(whole, visible))
    };
    match whole {
        Value::Object(fields) => fields
            .iter()
            .any(|(name, value)| is_unseen(value, visible.get(name))),
        Value::Array(items) => items
            .iter()
            .enumerate()
            .any(|(index, item)| is_unseen(item, visible.get(index))),
        _ => false,
    }
}
