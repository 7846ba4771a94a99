//! The only place where a worker forgets an object. The core's [`leave`](configurator_core::lifecycle::ObjectRecord::leave) decides what ends.

use std::collections::BTreeMap;
use std::sync::Arc;

use configurator_core::lifecycle::{Circumstances, Ending, Name, Occasion};
use configurator_core::request::ObjectRef;
use configurator_core::run::RunMember;

use super::Worker;
use super::cleanup::Records;
use crate::shards::Permit;

impl Worker {
    /// Ends the record of an object. `permit` belongs to the run whose end has caused this.
    pub(super) fn leave(
        &mut self,
        key: &ObjectRef,
        uid: &str,
        occasion: Occasion,
        permit: Option<&Arc<Permit>>,
    ) {
        let context = self.parts.context.clone();
        let circumstances = Circumstances {
            name: self.user_of(key, uid),
            uses_finalizer: context.finalizer.is_some(),
        };
        let (endings, is_cleaned) = context.objects.open(uid, |record| {
            let is_cleaned = record.set.is_cleaned;
            let (remains, endings) = std::mem::take(record).leave(occasion, circumstances);
            *record = remains;
            (endings, is_cleaned)
        });
        for ending in endings {
            match ending {
                Ending::Failure => self.failures.remove(uid),
                Ending::Set => context.sets.iter().for_each(|sets| sets.forget(uid)),
                Ending::Reads => {
                    context.cache.forget(key);
                    (context.executor).forget_credentials(&self.parts.configurator.key, Some(key));
                    context.writes.loops.clear(key);
                    if let Some(awaited) = self.watches.awaited() {
                        awaited.set_awaited(key, Vec::new());
                    }
                }
                Ending::Undelivered(inbox) if inbox.has_commands() => self.relist_commands(),
                Ending::Undelivered(_) => {}
                Ending::AllRecords(entry) => {
                    self.listing.on_cleaned(uid);
                    self.predecessors.remove(key, uid);
                    if self.holds.contains(key) {
                        // The successor may have waited only for this cleanup.
                        self.listing.request_later(self.now());
                    }
                    let ended = (context.ledger.as_ref().zip(entry))
                        .map(|(ledger, entry)| ledger.end_entry(key, uid, entry));
                    let records = match ended {
                        None if is_cleaned => Records::Stored,
                        ended => Records::All(ended),
                    };
                    self.clean_up(key, uid, records, permit);
                }
                Ending::Untended => {
                    self.predecessors.remove(key, uid);
                    self.clean_up(key, uid, Records::None, permit);
                }
                Ending::StoredState => self.clean_up(key, uid, Records::Stored, permit),
            }
        }
    }

    /// Takes the objects with matching uids out of the queue without a cleanup, and ends their records.
    pub(super) fn release(&mut self, occasion: Occasion, is_released: impl Fn(&str) -> bool) {
        // An object outside the queue has no reads, so it needs no name.
        let recorded = (self.records().uids().into_iter())
            .filter(|uid| is_released(uid))
            .map(|uid| (uid, ObjectRef::default()));
        let queued = (self.queue.all_objects())
            .filter(|(_, uid)| is_released(uid))
            .map(|(key, uid)| (uid.to_owned(), key.clone()));
        let mut released = BTreeMap::from_iter(recorded);
        released.extend(queued);
        let actions = self.queue.release_objects(is_released, self.now());
        for (uid, key) in released {
            self.leave(&key, &uid, occasion, None);
        }
        self.execute(actions);
    }

    /// Gives a run or an inspection a handle to the record of its object.
    pub(super) fn take_handle(&self, member: &RunMember) {
        self.records()
            .open(&member.uid, |record| record.handles.take());
    }

    /// Takes a handle back. If the object has left meanwhile, ends what its run or inspection has kept.
    pub(super) fn give_back(&mut self, key: &ObjectRef, uid: &str, permit: Option<&Arc<Permit>>) {
        let due = self
            .records()
            .update(uid, |record| record.handles.give_back());
        if let Some(occasion) = due.flatten() {
            self.leave(key, uid, occasion, permit);
        }
    }

    fn user_of(&self, key: &ObjectRef, uid: &str) -> Name {
        let mut users = self.queue.uids_of(key).chain(self.running_uid(key));
        if users.any(|user| user != uid) {
            Name::Taken
        } else if self.queue.uids_of(key).next().is_some() {
            Name::Own
        } else {
            Name::Free
        }
    }

    /// Returns the uid or the name of each object that any table has, with the name of the table.
    pub(super) fn traces(&self) -> Vec<(&'static str, String)> {
        let context = &self.parts.context;
        let names = |keys: Vec<ObjectRef>| Vec::from_iter(keys.iter().map(ToString::to_string));
        let sets = context.sets.iter().flat_map(|sets| sets.loaded());
        let failures = self.failures.failed().map(|failed| failed.uid.clone());
        let tables = [
            ("records", context.objects.uids()),
            ("queue", names(self.queue.names().cloned().collect())),
            ("sets", sets.collect()),
            ("failures", failures.collect()),
            ("reads", names(context.cache.readers())),
            ("loops", names(context.writes.loops.suspects())),
            ("awaited", names(self.watches.awaiting().cloned().collect())),
        ];
        let tables = tables.into_iter();
        tables
            .flat_map(|(table, objects)| objects.into_iter().map(move |object| (table, object)))
            .collect()
    }
}
