//! Finds out which item of a list a defaulting handler turned into which.
//!
//! `original` is the list in the request, `base` is the same list as the handler's type represents it, and `changed` is the result.

use std::collections::{HashMap, HashSet};
use std::hash::Hash;

use serde_json::Value;

use crate::objects::hash;

/// The fields that identify an item.
const KEYS: [&str; 3] = ["name", "key", "id"];
/// The number of unmatched items up to which each is compared with all others. It keeps the work linear.
const MAX_COMPARED: usize = 64;

/// Returns the index in `base` of each item of `changed`, or `None` for a new item. Fails with the index of an item that has unseen fields,
/// if the handler may have changed it as well as replaced it.
pub(super) fn sources(
    original: &[Value],
    base: &[Value],
    changed: &[Value],
) -> Result<Vec<Option<usize>>, usize> {
    let mut lists = Lists {
        before: base.iter().zip(original).map(Item::new).collect(),
        after: changed.iter().zip(changed).map(Item::new).collect(),
    };
    let mut counts = HashMap::<u64, usize>::new();
    for field in lists.before.iter().flat_map(|item| &item.fields) {
        *counts.entry(*field).or_default() += 1;
    }
    lists.pair_groups(
        |item| Some(item.visible),
        |before, after| before.len() == after,
    );
    lists.pair_groups(
        |item| key(item.visible),
        |before, after| before.len() == 1 && after == 1,
    );
    lists.pair_unique(|old, new| !old.fields.is_empty() && old.fields.is_subset(&new.fields));
    lists.pair_unique(|old, new| {
        old.may_become(new)
            && old
                .fields
                .intersection(&new.fields)
                .any(|field| counts.get(field) == Some(&1))
    });
    lists.pair_in_place(Item::may_become);
    // It does not matter which of several identical items the handler has removed or copied.
    lists.pair_groups(
        |item| Some(item.visible),
        |before, _| before.iter().all(|item| Some(item) == before.first()),
    );
    if let Some(index) = lists.first_ambiguous() {
        return Err(index);
    }
    // This keeps the zero values of the handler's type out of the object.
    lists.pair_in_place(|old, _| !has_unseen(old.whole, old.visible));
    Ok(lists.after.iter().map(|item| item.partner).collect())
}

struct Item<'a> {
    visible: &'a Value,
    whole: &'a Value,
    /// The hashes of the visible fields that are set, each with its path.
    fields: HashSet<u64>,
    /// The index in the other list.
    partner: Option<usize>,
}

impl<'a> Item<'a> {
    fn new((visible, whole): (&'a Value, &'a Value)) -> Self {
        let mut fields = HashSet::new();
        collect_fields(visible, 0, &mut fields);
        Self {
            visible,
            whole,
            fields,
            partner: None,
        }
    }

    /// Returns whether `new` looks like an edit of this item rather than like its replacement.
    fn may_become(&self, new: &Self) -> bool {
        let kept = self.fields.intersection(&new.fields).count();
        let overwritten = self.fields.len() - kept;
        match (key(self.visible), key(new.visible)) {
            (Some(old), Some(new)) if old == new => true,
            (Some(("name", _)), Some(("name", _))) => overwritten == 1 && kept > 0,
            // A handler that cannot see the key cannot create an item.
            (None, None) => overwritten <= kept.max(1) || key(self.whole).is_some(),
            _ => overwritten == 0,
        }
    }
}

struct Lists<'a> {
    before: Vec<Item<'a>>,
    after: Vec<Item<'a>>,
}

impl<'a> Lists<'a> {
    fn pair(&mut self, pairs: impl IntoIterator<Item = (usize, usize)>) {
        for (from, to) in pairs {
            if let (Some(old), Some(new)) = (self.before.get_mut(from), self.after.get_mut(to)) {
                (old.partner, new.partner) = (Some(to), Some(from));
            }
        }
    }

    /// Pairs the items with the same `identity` in their order. `accepts` gets their originals, and their number after the change.
    fn pair_groups<K: Hash + Eq>(
        &mut self,
        identity: impl Fn(&Item<'a>) -> Option<K>,
        accepts: impl Fn(&[&Value], usize) -> bool,
    ) {
        let mut groups = HashMap::<Option<K>, (Vec<_>, Vec<_>)>::new();
        for (index, item) in unpaired(&self.before) {
            groups
                .entry(identity(item))
                .or_default()
                .0
                .push((index, item.whole));
        }
        for (index, item) in unpaired(&self.after) {
            groups.entry(identity(item)).or_default().1.push(index);
        }
        groups.remove(&None);
        for (before, after) in groups.into_values() {
            let (before, originals): (Vec<_>, Vec<_>) = before.into_iter().unzip();
            if accepts(&originals, after.len()) {
                self.pair(before.into_iter().zip(after));
            }
        }
    }

    /// Pairs the items that fit each other and no third one.
    fn pair_unique(&mut self, fits: impl Fn(&Item<'a>, &Item<'a>) -> bool) {
        let [before, after] =
            [&self.before, &self.after].map(|list| Vec::from_iter(unpaired(list)));
        if before.len().max(after.len()) > MAX_COMPARED {
            return;
        }
        let pairs = Vec::from_iter(before.iter().filter_map(|(from, old)| {
            let (to, new) = only(after.iter().filter(|(_, new)| fits(old, new)))?;
            only(before.iter().filter(|(_, old)| fits(old, new)))?;
            Some((*from, *to))
        }));
        self.pair(pairs);
    }

    /// Pairs the items between the same neighbors by position, if their number is the same or the handler has appended others.
    fn pair_in_place(&mut self, fits: impl Fn(&Item<'a>, &Item<'a>) -> bool) {
        if !self.is_in_order() {
            return;
        }
        let mut pairs = Vec::new();
        let (mut from, mut to) = (0, 0);
        for (before, after) in gaps(&self.before).zip(gaps(&self.after)) {
            let is_appended = before.len() < after.len() && to + after.len() == self.after.len();
            if (before.len() == after.len() || is_appended)
                && before.iter().zip(after).all(|(old, new)| fits(old, new))
            {
                pairs.extend((from..from + before.len()).zip(to..));
            }
            from += before.len() + 1;
            to += after.len() + 1;
        }
        self.pair(pairs);
    }

    fn is_in_order(&self) -> bool {
        self.after
            .iter()
            .filter_map(|item| item.partner)
            .is_sorted()
    }

    /// Returns the first item with unseen fields that seems removed, but may be one of those that seem new. An item with another key in
    /// another place counts as new.
    fn first_ambiguous(&self) -> Option<usize> {
        let new_keys: HashSet<_> = unpaired(&self.after)
            .map(|(_, item)| key(item.visible))
            .collect();
        if new_keys.is_empty() {
            return None;
        }
        let is_comparable = self.is_in_order() && !new_keys.contains(&None);
        let mut start = 0;
        for (before, after) in gaps(&self.before).zip(gaps(&self.after)) {
            for (index, item) in (start..).zip(before) {
                let key = key(item.visible);
                let is_removed =
                    is_comparable && after.is_empty() && key.is_some() && !new_keys.contains(&key);
                if !is_removed && has_unseen(item.whole, item.visible) {
                    return Some(index);
                }
            }
            start += before.len() + 1;
        }
        None
    }
}

fn unpaired<'l, 'a>(list: &'l [Item<'a>]) -> impl Iterator<Item = (usize, &'l Item<'a>)> {
    list.iter()
        .enumerate()
        .filter(|(_, item)| item.partner.is_none())
}

/// Returns the items before, between and after the paired ones.
fn gaps<'l, 'a>(list: &'l [Item<'a>]) -> impl Iterator<Item = &'l [Item<'a>]> {
    list.split(|item| item.partner.is_some())
}

fn only<T>(mut all: impl Iterator<Item = T>) -> Option<T> {
    all.next().filter(|_| all.next().is_none())
}

fn key(item: &Value) -> Option<(&'static str, &Value)> {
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

fn collect_fields(value: &Value, path: u64, fields: &mut HashSet<u64>) {
    match value {
        Value::Object(object) => {
            for (name, value) in object {
                collect_fields(value, hash((path, name)), fields);
            }
        }
        Value::Array(items) => {
            for item in items {
                collect_fields(item, path, fields);
            }
        }
        _ => fields.extend((!is_zero(value)).then(|| hash((path, value)))),
    }
}

fn has_unseen(whole: &Value, visible: &Value) -> bool {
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

#[cfg(test)]
mod tests;
