//! The earlier [desired sets](crate::desired) of an owner, which an undo restores.

use std::collections::BTreeSet;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::DesiredSet;
use crate::digest::digest_of;
use crate::graph::entry::OnExisting;

/// The maximum number of requests that a revision lists.
pub const MAX_REQUESTS: usize = 20;

/// The limits of a history.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct UndoOptions {
    /// The maximum number of revisions before the latest one.
    pub keep: usize,
    /// The maximum total size of all revisions, in bytes of JSON.
    pub max_bytes: usize,
}

/// A request to undo, written as `FROM` or `FROM:TO`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Undo {
    /// The revision to undo. The host ignores the request unless this is the latest revision.
    pub from: u64,
    /// The revision to restore. Defaults to the newest earlier revision.
    pub to: Option<u64>,
}

impl Undo {
    /// Parses the value of the annotation, without its token. Returns `None` if it is malformed.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let (from, to) = match text.split_once(':') {
            Some((from, to)) => (from, Some(to.parse().ok()?)),
            None => (text, None),
        };
        Some(Self {
            from: from.parse().ok()?,
            to,
        })
    }
}

impl fmt::Display for Undo {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.from)?;
        self.to.map_or(Ok(()), |to| write!(f, ":{to}"))
    }
}

/// A set that a handler returned, with the context of its run.
#[derive(Debug, Clone, Copy)]
pub struct ReturnedSet<'a> {
    /// The set, or `None` if it is incomplete because a pipeline stopped early.
    pub set: Option<&'a DesiredSet>,
    /// The mutating requests that the run has sent.
    pub requests: &'a BTreeSet<String>,
    /// The texts in the set that the run redacts.
    pub secrets: &'a BTreeSet<String>,
    /// A digest of the owner's content, the parameters and the modules. A [hold](History) ends when this digest changes.
    pub inputs: &'a str,
    /// The undo request from the owner's annotation. The caller must authenticate it.
    pub undo: Option<Undo>,
}

/// The revisions of one set, numbered from 1. If a revision never became ready, the history drops it when the next revision arrives.
///
/// An undo starts a *hold*, during which an earlier revision replaces the set that the handler returns.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct History {
    earlier: Vec<SetRevision>,
    latest: SetRevision,
    hold: Option<Hold>,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
struct SetRevision {
    number: u64,
    digest: String,
    /// The set. `None` if it exceeded the size limit.
    set: Option<DesiredSet>,
    was_ready: bool,
    /// The requests that the host has sent since the previous revision in the history.
    requests: BTreeSet<String>,
    /// The secrets in the set. The revision stores them because a later run may no longer know them.
    secrets: BTreeSet<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Hold {
    revision: u64,
    inputs: String,
}

impl History {
    /// Returns the number of the latest revision, or 0 if the history is empty.
    #[must_use]
    pub const fn latest(&self) -> u64 {
        self.latest.number
    }

    /// Returns the digest of the latest revision's set.
    #[must_use]
    pub fn latest_digest(&self) -> &str {
        &self.latest.digest
    }

    /// Returns the numbers of the revisions that an undo can restore, oldest first.
    #[must_use]
    pub fn restorable(&self) -> Vec<u64> {
        self.earlier
            .iter()
            .map(|revision| revision.number)
            .collect()
    }

    /// Returns the revision that replaces the handler's set. The history stores only its entries and orders.
    #[must_use]
    pub fn held(&self) -> Option<(u64, &DesiredSet)> {
        let revision = self.find(Some(self.hold.as_ref()?.revision))?;
        Some((revision.number, revision.set.as_ref()?))
    }

    /// Returns the secrets in all revisions.
    pub fn secrets(&self) -> impl Iterator<Item = &String> {
        self.earlier
            .iter()
            .chain([&self.latest])
            .flat_map(|revision| &revision.secrets)
    }

    /// Starts, continues or ends a hold. Without a hold, adds a revision if the set has changed.
    pub fn advance(&mut self, returned: ReturnedSet<'_>, options: UndoOptions) {
        // An annotation can outlive its history. Skip its revision number, so that it cannot match a revision of the new history.
        if let Some(stale) = returned.undo.filter(|_| self.latest.number == 0) {
            self.latest.number = stale.from.min(u32::MAX.into());
        }
        let next = returned
            .set
            .map(|set| SetRevision::new(set, returned, options));
        let is_unchanged = match &self.hold {
            Some(hold) => hold.inputs == returned.inputs,
            None => next
                .as_ref()
                .is_none_or(|next| next.digest == self.latest.digest),
        };
        let undo = returned
            .undo
            .filter(|undo| is_unchanged && undo.from == self.latest.number);
        if let Some(target) = undo.and_then(|undo| self.find(undo.to)) {
            self.hold = Some(Hold {
                revision: target.number,
                inputs: returned.inputs.to_owned(),
            });
            return;
        }
        // The restored set becomes a revision of its own. This also invalidates the annotation permanently.
        if let Some(restored) = self
            .hold
            .take()
            .and_then(|hold| self.find(Some(hold.revision)))
        {
            self.push(SetRevision {
                requests: BTreeSet::new(),
                ..restored.clone()
            });
        }
        if let Some(next) = next.filter(|next| next.digest != self.latest.digest) {
            self.push(next);
        }
        while !self.earlier.is_empty()
            && (self.earlier.len() > options.keep || json(self).len() > options.max_bytes)
        {
            self.earlier.remove(0);
        }
    }

    /// Records that all members are ready.
    pub fn mark_ready(&mut self) {
        self.latest.was_ready |= self.hold.is_none();
    }

    /// Describes the effects that restoring the held revision does not reverse.
    #[must_use]
    pub fn irreversible(&self) -> BTreeSet<String> {
        let Some((number, held)) = self.held() else {
            return BTreeSet::new();
        };
        let undone = self
            .earlier
            .iter()
            .chain([&self.latest])
            .filter(|revision| revision.number > number);
        let requests = undone
            .flat_map(|revision| &revision.requests)
            .map(|request| format!("{request} was sent and is not reversed"));
        let held_entries: BTreeSet<&str> = held
            .entries
            .iter()
            .map(|entry| entry.name.as_str())
            .collect();
        let adopted = self
            .latest
            .set
            .iter()
            .flat_map(|set| &set.entries)
            .filter(|entry| {
                entry.on_existing == OnExisting::Adopt
                    && !held_entries.contains(entry.name.as_str())
            })
            .map(|entry| {
                format!(
                    "the entry {:?} may have adopted an object, whose earlier state is unknown",
                    entry.name
                )
            });
        requests.chain(adopted).collect()
    }

    fn find(&self, number: Option<u64>) -> Option<&SetRevision> {
        self.earlier
            .iter()
            .rfind(|revision| number.is_none_or(|number| number == revision.number))
    }

    fn push(&mut self, mut next: SetRevision) {
        next.number = self.latest.number.saturating_add(1);
        let before = std::mem::replace(&mut self.latest, next);
        if before.was_ready && before.set.is_some() {
            self.earlier.push(before);
        } else {
            let remaining = MAX_REQUESTS.saturating_sub(self.latest.requests.len());
            self.latest
                .requests
                .extend(before.requests.into_iter().take(remaining));
        }
    }
}

impl SetRevision {
    fn new(set: &DesiredSet, returned: ReturnedSet<'_>, options: UndoOptions) -> Self {
        let set = DesiredSet {
            termination_policy: None,
            pre_terminate: Vec::new(),
            ..set.clone()
        };
        let text = json(&set);
        // A larger set would evict the earlier revision that an undo needs.
        let fits = text.len() <= options.max_bytes / 2;
        Self {
            digest: digest_of([text.as_bytes()]),
            set: fits.then_some(set),
            requests: returned.requests.clone(),
            secrets: returned.secrets.iter().filter(|_| fits).cloned().collect(),
            ..Self::default()
        }
    }
}

fn json(value: &impl Serialize) -> String {
    serde_json::to_string(value).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};

    use super::*;
    use crate::desired::{Content, DesiredEntry};
    use crate::document::Document;

    /// Applies runs to a history and checks the result. A run is `SET` or `SET@UNDO`. The first letter of the set stands for the inputs. A
    /// set with a `!` never becomes ready.
    fn check(runs: &str, expected: Expect) {
        let mut history = History::default();
        for run in runs.split(' ') {
            let (name, undo) = run.split_once('@').unwrap_or((run, ""));
            let entries = vec![DesiredEntry::new(
                name,
                Content::Kubernetes(Document::empty_object()),
            )];
            let set = DesiredSet {
                entries,
                ..DesiredSet::default()
            };
            let returned = ReturnedSet {
                set: Some(&set),
                requests: &BTreeSet::new(),
                secrets: &BTreeSet::new(),
                inputs: &name[..1],
                undo: Undo::parse(undo),
            };
            history.advance(
                returned,
                UndoOptions {
                    keep: 3,
                    max_bytes: 4000,
                },
            );
            if !name.contains('!') {
                history.mark_ready();
            }
            history = serde_json::from_str(&json(&history)).unwrap();
        }
        let held = history.held().map_or("-", |(_, set)| &set.entries[0].name);
        expected.assert_eq(&format!(
            "{:?} {} {held}",
            history.restorable(),
            history.latest()
        ));
    }

    #[test]
    fn an_undo_restores_the_newest_revision_that_was_ready() {
        check("a a b b@2", expect!["[1] 2 a"]);
        check("a b! c! c!@3", expect!["[1] 3 a"]);
        check("a b c c@3 c@3:1", expect!["[1, 2] 3 a"]);
    }

    #[test]
    fn a_stale_or_malformed_undo_is_ignored() {
        check("a@2 b@2 b@2", expect!["[3] 4 -"]);
        check("a b c@2", expect!["[1, 2] 3 -"]);
        check("a b b@2:7 b@2:x b@yes", expect!["[1] 2 -"]);
    }

    #[test]
    fn a_hold_ends_permanently_when_the_inputs_change() {
        check("a b b@2 b2@2", expect!["[1] 2 a"]);
        check("a b b@2 c@2 b@2", expect!["[2, 3, 4] 5 -"]);
        check("a b b@2 c@2 c@4", expect!["[1, 2, 3] 4 a"]);
    }

    #[test]
    fn the_byte_limit_drops_old_and_oversized_revisions() {
        let (large, huge) = ("l".repeat(1200), "h".repeat(3000));
        check(&format!("a{large} b{large} c{large}"), expect!["[2] 3 -"]);
        check(&format!("a {huge} {huge}@2"), expect!["[1] 2 a"]);
        check(&format!("a {huge} b"), expect!["[1] 3 -"]);
    }
}
