//! Keeps a handler from overwriting an object that it has not seen.
//!
//! A handler reads a member by the name of its entry, and only the handler's output says which object a new or renamed entry has. So the
//! host checks each returned set against the reads that found nothing or another object, before that output has an effect. If such an entry
//! has an object after all, the run starts again, and its reads use the entries of the discarded set.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::Deserialize;

use super::set::SetProgress;
use super::{Effects, Run, SetRequest, Step};
use crate::desired::{Content, DesiredEntry};
use crate::graph::entry::OnExisting;
use crate::graph::member::MemberKey;
use crate::output::invalid;
use crate::time::Timestamp;

/// The number of times that a run starts again. Each time reveals one more entry in a chain of entries that depend on members.
const MAX_RESTARTS: u8 = 8;

/// The object of each entry, and what the entry does if that object belongs to no set.
pub type Targets = BTreeMap<String, (MemberKey, OnExisting)>;

/// What the reads of members have shown to the handlers of a run.
#[derive(Debug, Clone, Default)]
pub struct MemberReads {
    /// The object that a handler has got for each entry that it has read.
    pub got: BTreeMap<String, Option<MemberKey>>,
    /// True if the owner had an inventory at that time.
    pub has_inventory: bool,
    /// The entries of the discarded set, once the run has started again.
    pub targets: Option<Arc<Targets>>,
    /// True if the host has yet to check the returned set.
    pub(super) is_due: bool,
    restarts: u8,
    /// True once the run has sent a write.
    pub(super) has_written: bool,
}

/// The fields that tell the objects of one entry apart.
#[derive(Deserialize)]
struct Identity {
    kind: String,
    metadata: Place,
}

#[derive(Deserialize)]
struct Place {
    namespace: Option<String>,
    name: String,
}

impl MemberReads {
    /// Returns whether a handler has read the member of an entry, and has not got the object that the entry now describes.
    #[must_use]
    pub fn lacks(&self, entry: &DesiredEntry) -> bool {
        let (Some(got), Content::Kubernetes(object)) = (self.got.get(&entry.name), &entry.content)
        else {
            return false;
        };
        got.as_ref().is_none_or(|key| {
            object.read().is_ok_and(|Identity { kind, metadata }| {
                (&*kind, &*metadata.name) != (key.group_kind().1, key.name())
                    || metadata
                        .namespace
                        .is_some_and(|it| !it.is_empty() && it != key.namespace())
            })
        })
    }
}

impl Run {
    /// Returns what the reads of members have shown so far.
    #[must_use]
    pub const fn member_reads(&self) -> &MemberReads {
        &self.member_reads
    }

    /// Notes the object that the read of each of these entries has found.
    pub fn note_member_reads(
        &mut self,
        found: Vec<(String, Option<MemberKey>)>,
        has_inventory: bool,
    ) {
        self.member_reads.has_inventory |= has_inventory;
        self.member_reads.got.extend(found);
    }

    /// Returns a set that a handler has just returned, if the host must check it before the next step.
    pub fn take_unchecked_set(&mut self) -> Option<Arc<SetRequest>> {
        let is_due = std::mem::take(&mut self.member_reads.is_due);
        let request = self.returned_set().filter(|_| is_due)?;
        let mut entries = request.set.entries.iter();
        (entries.any(|entry| self.member_reads.lacks(entry))).then(|| request.clone())
    }

    /// Discards the output with the set, because the handler has not got the object of an entry, which exists.
    pub fn on_missed_member(
        &mut self,
        (entry, key): (&str, &MemberKey),
        targets: Targets,
        now: Timestamp,
    ) -> Step {
        (self.set, self.plan) = (SetProgress::None, None);
        self.pending = Effects::default();
        let reads = &mut self.member_reads;
        if reads.has_written || reads.restarts >= MAX_RESTARTS {
            let obstacle = match reads.has_written {
                true => "the run has already sent a write",
                false => "the handler keeps naming other objects",
            };
            return self.refuse_output(invalid(format!(
                "entry {entry:?}: {key} exists, but the handler's read of the member has not shown it, and {obstacle}; read the object with `get` instead of `member`"
            )));
        }
        reads.targets = Some(Arc::new(targets));
        reads.restarts += 1;
        reads.got.clear();
        self.effects = Effects::default();
        self.missed_reads.clear();
        (self.taken_statuses, self.requeue_at) = (0, None);
        self.writes.clear();
        self.reads = super::names::Reads::default();
        self.successes.clear();
        match &mut self.leaf {
            Some(leaf) => leaf.output = None,
            None => (self.results, self.args) = (Vec::new(), Vec::new()),
        }
        self.move_to(0, now);
        self.enter()
    }
}
