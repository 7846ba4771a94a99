//! Finds out which item of a list a defaulting handler turned into which.
//!
//! `original` is the list in the request, `base` is the same list as the handler's type represents it, and `changed` is the result.

pub(super) mod item;
pub(super) mod moves;

use std::collections::{HashMap, HashSet};
use std::hash::Hash;

use serde_json::Value;

use self::item::{Item, has_unseen, key};

/// The number of unmatched items up to which each is compared with all others. It keeps the work linear.
const MAX_COMPARED: usize = 64;

/// Returns the index in `original` of each item of `base`, because a type may sort a list. Returns `None` if that is uncertain.
pub(super) fn origins(original: &[Value], base: &[Value]) -> Option<Vec<usize>> {
    if original.len() != base.len() {
        return None;
    }
    let mut lists = Lists {
        before: original.iter().zip(original).map(Item::new).collect(),
        after: base.iter().zip(base).map(Item::new).collect(),
    };
    if lists
        .before
        .iter()
        .zip(&lists.after)
        .all(|(whole, seen)| seen.fields.is_subset(&whole.fields))
    {
        return Some((0..base.len()).collect());
    }
    lists.pair_keys();
    lists.pair_unique(
        |whole, seen| seen.fields.is_subset(&whole.fields),
        |_, _| true,
    );
    // The type has filled in or normalized values of the remaining items.
    lists.pair_in_place(|_, _| true, |_| true);
    lists.pair_unique(|_, _| true, |_, _| true);
    lists.after.iter().map(|item| item.partner).collect()
}

/// Returns the index in `base` of each item of `changed`, or `None` for a new item. Fails with the index of an item that has unseen fields,
/// if the handler may have changed it as well as replaced it.
pub(super) fn sources(
    original: &[&Value],
    base: &[Value],
    changed: &[Value],
) -> Result<Vec<Option<usize>>, usize> {
    let mut lists = Lists {
        before: base
            .iter()
            .zip(original.iter().copied())
            .map(Item::new)
            .collect(),
        after: changed.iter().zip(changed).map(Item::new).collect(),
    };
    let marks = unique(lists.before.iter().flat_map(|item| &item.marks));
    let words = unique(lists.before.iter().flat_map(|item| &item.words));
    lists.pair_groups(
        |item| Some(item.visible),
        |before, after| before.len() == after,
    );
    lists.pair_keys();
    lists.pair_unique(
        |old, new| !old.fields.is_empty() && old.fields.is_subset(&new.fields),
        |_, _| true,
    );
    lists.pair_unique(
        |old, new| {
            old.may_become(new)
                && old
                    .marks
                    .intersection(&new.marks)
                    .any(|mark| marks.contains(mark))
        },
        |_, _| true,
    );
    lists.pair_unique(
        |old, new| {
            old.may_become(new)
                && old
                    .words
                    .intersection(&new.words)
                    .any(|word| words.contains(word))
        },
        |old, new| old.words.is_subset(&new.words),
    );
    lists.pair_in_place(Item::may_become, |old| has_unseen(old.whole, old.visible));
    // It does not matter which of several identical items the handler has removed or copied.
    lists.pair_groups(
        |item| Some(item.visible),
        |before, _| before.iter().all(|item| Some(item) == before.first()),
    );
    if let Some(index) = lists.first_ambiguous() {
        return Err(index);
    }
    // This keeps the zero values of the handler's type out of the object.
    lists.pair_in_place(|old, _| !has_unseen(old.whole, old.visible), |_| false);
    Ok(lists.after.iter().map(|item| item.partner).collect())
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

    fn pair_keys(&mut self) {
        self.pair_groups(
            |item| key(item.visible),
            |before, after| before.len() == 1 && after == 1,
        );
    }

    /// Pairs the items that fit each other and no third one, if `accepts` agrees.
    fn pair_unique(
        &mut self,
        fits: impl Fn(&Item<'a>, &Item<'a>) -> bool,
        accepts: impl Fn(&Item<'a>, &Item<'a>) -> bool,
    ) {
        let [before, after] =
            [&self.before, &self.after].map(|list| Vec::from_iter(unpaired(list)));
        if before.len().max(after.len()) > MAX_COMPARED {
            return;
        }
        let pairs = Vec::from_iter(before.iter().filter_map(|(from, old)| {
            let (to, new) = only(after.iter().filter(|(_, new)| fits(old, new)))?;
            only(before.iter().filter(|(_, old)| fits(old, new)))?;
            accepts(old, new).then_some((*from, *to))
        }));
        self.pair(pairs);
    }

    /// Pairs the items between the same neighbors by position, if their number is the same or the handler has appended others. If one of
    /// them `needs_certainty`, no other pairing may be as plausible.
    fn pair_in_place(
        &mut self,
        fits: impl Fn(&Item<'a>, &Item<'a>) -> bool,
        needs_certainty: impl Fn(&Item<'a>) -> bool,
    ) {
        if !self.is_in_order() {
            return;
        }
        let mut pairs = Vec::new();
        let (mut from, mut to) = (0, 0);
        for (before, after) in gaps(&self.before).zip(gaps(&self.after)) {
            let is_appended = before.len() < after.len() && to + after.len() == self.after.len();
            if (before.len() == after.len() || is_appended)
                && before.iter().zip(after).all(|(old, new)| fits(old, new))
                && !(before.iter().any(&needs_certainty) && has_rival(before, after))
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

/// Returns whether two items fit better in each other's place, or an overwritten item may as well be one of those that seem appended.
fn has_rival<'a>(before: &[Item<'a>], after: &[Item<'a>]) -> bool {
    let shared = |old: &Item<'a>, new: &Item<'a>| old.words.intersection(&new.words).count();
    let pairs = Vec::from_iter(
        before
            .iter()
            .zip(after)
            .map(|(old, new)| (old, new, shared(old, new))),
    );
    pairs.iter().enumerate().any(|(index, &(old, new, score))| {
        let mut later = pairs.iter().skip(index + 1).take(MAX_COMPARED);
        let is_swapped = later.any(|&(other_old, other_new, other_score)| {
            shared(old, other_new) + shared(other_old, new) > score + other_score
        });
        let mut appended = after.iter().skip(before.len()).take(MAX_COMPARED);
        let is_shifted = !old.fields.is_subset(&new.fields)
            && appended.any(|other| {
                old.may_become(other)
                    && (shared(old, other) >= score
                        || old
                            .words
                            .intersection(&other.words)
                            .any(|word| !new.words.contains(word)))
            });
        is_swapped || is_shifted
    })
}

/// Returns the hashes that occur once.
fn unique<'a>(hashes: impl Iterator<Item = &'a u64>) -> HashSet<u64> {
    let mut counts = HashMap::<u64, usize>::new();
    for hash in hashes {
        *counts.entry(*hash).or_default() += 1;
    }
    counts.retain(|_, count| *count == 1);
    counts.into_keys().collect()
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

#[cfg(test)]
mod tests;
