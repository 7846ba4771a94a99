//! Follows the deleted objects whose cleanup may be pending outside the queue: on another host, or until a listing ends.
//!
//! The queue orders the objects of one name that it has itself. [`preconditions`](crate::run::preconditions) orders them with these.

use std::collections::BTreeSet;
use std::sync::Arc;

use configurator_core::request::ObjectRef;
use configurator_core::retry::Attempts;
use configurator_core::run::{Chain, RunMember};
use futures::FutureExt as _;
use futures::future::BoxFuture;
use kube::runtime::watcher::Event;
use parking_lot::Mutex;

use super::Worker;
use crate::run::driver::RunReport;
use crate::run::object_status::is_being_deleted;
use crate::run::preconditions::{Namesakes, Preconditions, Successor};
use crate::shards::Permit;
use crate::watching::watched::LazyObject;

/// The number of deletions after which the worker drops those whose cleanup has ended.
const MAX_DELETIONS: usize = 10_000;

#[derive(Default)]
pub(super) struct Predecessors {
    /// The names and uids. The run of a successor removes those that the ledger no longer has.
    known: Arc<Mutex<BTreeSet<(ObjectRef, String)>>>,
    /// The number of deletions since the last read of the ledger.
    deletions: usize,
    /// The watches whose listing has begun, and has not shown anything yet.
    unread: BTreeSet<String>,
}

impl Predecessors {
    /// Takes the ledger's entries in the namespace `scope`, or in all if it is empty. The listing then removes those that still exist.
    pub(super) fn replace(&mut self, scope: &str, recorded: &[(ObjectRef, String)]) {
        let is_in_scope =
            |(key, _): &(ObjectRef, String)| scope.is_empty() || key.namespace == scope;
        let mut known = self.known.lock();
        known.retain(|object| !is_in_scope(object));
        known.extend(recorded.iter().filter(|found| is_in_scope(found)).cloned());
        self.deletions = 0;
    }

    /// Keeps only the owners that still have an inventory.
    pub(super) fn retain(&self, uids: &BTreeSet<&str>) {
        (self.known.lock()).retain(|(_, uid)| uids.contains(uid.as_str()));
    }

    /// Removes an object that exists, or whose cleanup has ended.
    pub(super) fn remove(&self, key: &ObjectRef, uid: &str) {
        let mut known = self.known.lock();
        if !known.is_empty() {
            known.remove(&(key.clone(), uid.to_owned()));
        }
    }

    fn of(&self, key: &ObjectRef) -> Vec<String> {
        let known = self.known.lock();
        if known.is_empty() {
            return Vec::new();
        }
        let later = known.range((key.clone(), String::new())..);
        let named = later.take_while(|(found, _)| found == key);
        named.map(|(_, uid)| uid.clone()).collect()
    }
}

impl Worker {
    /// Returns whether only the ledger tells of pending cleanups. A finalizer holds the name itself, and so does a Namespace's set.
    pub(super) fn cleans_up_by_ledger(&self) -> bool {
        self.parts.context.ledger.is_some() && self.parts.context.finalizer.is_none()
    }

    fn is_sharded(&self) -> bool {
        (self.parts.claim.as_ref()).is_some_and(|claim| claim.shard_count() > 1)
    }

    fn shares_ledger(&self) -> bool {
        self.cleans_up_by_ledger() && self.is_sharded()
    }

    /// Returns whether another host may run the deletion phases of an owner whose finalizer was removed, for as long as its set exists.
    fn shares_sets(&self) -> bool {
        let configurator = &self.parts.configurator;
        self.parts.context.sets.is_some()
            && configurator.deletion.is_handled()
            && !configurator.has_namespace_sets()
            && self.is_sharded()
    }

    /// Returns true for the first result of a listing if other hosts write the ledger too. Only a read after that result finds every
    /// predecessor that the watch has missed.
    pub(super) fn needs_ledger_before(&mut self, scope: &str, event: &Event<LazyObject>) -> bool {
        if matches!(event, Event::Init) && self.shares_ledger() {
            self.predecessors.unread.insert(scope.to_owned());
            return false;
        }
        self.predecessors.unread.remove(scope)
    }

    /// Follows an event of an object of any shard.
    pub(super) fn follow_predecessors(&mut self, event: &Event<LazyObject>) {
        match event {
            Event::Delete(object) if self.shares_ledger() => {
                let deleted = (object.key(), object.uid().to_owned());
                self.predecessors.known.lock().insert(deleted);
                self.predecessors.deletions += 1;
                if self.predecessors.deletions >= MAX_DELETIONS {
                    self.listing.request(self.now());
                }
            }
            Event::Delete(object) if self.shares_sets() => {
                let deleted = (object.key(), object.uid().to_owned());
                self.predecessors.known.lock().insert(deleted);
                self.predecessors.deletions += 1;
                if self.predecessors.deletions >= MAX_DELETIONS {
                    self.predecessors.deletions = 0;
                    self.search_ownerless();
                }
            }
            Event::InitApply(object) | Event::Apply(object) if self.shares_sets() => {
                self.predecessors.remove(&object.key(), object.uid());
            }
            Event::InitApply(object) | Event::Apply(object) if self.cleans_up_by_ledger() => {
                let key = object.key();
                self.predecessors.remove(&key, object.uid());
                // A restored object has spared its predecessor, and is gone again. Only a listing makes that cleanup due.
                let is_overlooked = |uid: &String| {
                    self.is_responsible_for(uid) && self.queue.uids_of(&key).all(|own| own != uid)
                };
                if self.listing.is_complete()
                    && !self.holds.contains(&key)
                    && self.predecessors.of(&key).iter().any(is_overlooked)
                {
                    self.listing.request_later(self.now());
                }
            }
            _ => {}
        }
    }

    /// Lists again after an entry could not be removed from the ledger, because a successor on another host may wait for that.
    pub(super) fn on_entry_left(&mut self) {
        if self.shares_ledger() {
            self.listing.request_later(self.now());
        }
    }

    /// Returns a run that starts only if its preconditions hold.
    pub(super) fn after_preconditions(
        &self,
        members: &[RunMember],
        (chain, attempts): (Chain, Attempts),
        permit: Option<&Arc<Permit>>,
        run: BoxFuture<'static, RunReport>,
    ) -> BoxFuture<'static, RunReport> {
        let context = &self.parts.context;
        let namesakes = members.iter().map(|member| self.namesakes(member, chain));
        let namesakes = Vec::from_iter(namesakes);
        let has_lost_finalizer = |member: &RunMember| {
            chain == Chain::Phases
                && (context.finalizer.as_ref())
                    .is_some_and(|finalizer| finalizer.is_lost(&member.uid))
        };
        let is_cleanup = chain == Chain::Deletion && self.parts.configurator.deletion.is_handled();
        let is_unclaimed = |member: &RunMember| is_cleanup && !context.is_claimed(&member.uid);
        let may_be_deselected = is_cleanup
            && context.machine.is_some()
            && context.finalizer.is_none()
            && !members.iter().all(is_being_deleted);
        let has_stale_managers = |member: &RunMember| context.has_stale_managers(&member.uid);
        let needs_finalizer = chain == Chain::Phases
            && context.finalizer.is_some()
            && self.parts.configurator.deletion.is_handled();
        let is_too_late = needs_finalizer && members.iter().any(is_being_deleted);
        if !may_be_deselected
            && !is_too_late
            && !members.iter().any(is_unclaimed)
            && !members.iter().any(has_stale_managers)
            && namesakes.iter().all(Option::is_none)
            && !members.iter().any(has_lost_finalizer)
        {
            return run;
        }
        let preconditions = Preconditions {
            context: context.clone(),
            configurator: self.parts.configurator.clone(),
            members: members.to_vec(),
            namesakes,
            predecessors: self.predecessors.known.clone(),
            is_cleanup,
            may_be_deselected,
            is_too_late,
            attempts,
            jitter: self.parts.seed,
            permit: permit.cloned(),
        };
        let checked = async move {
            match preconditions.check().await {
                Some(report) => report,
                None => run.await,
            }
        };
        checked.boxed()
    }

    fn namesakes(&self, RunMember { key, uid, .. }: &RunMember, chain: Chain) -> Option<Namesakes> {
        if !(self.cleans_up_by_ledger() || self.shares_sets() && chain == Chain::Phases) {
            return None;
        }
        if chain == Chain::Deletion {
            return match self.uid_of(key) {
                Some(live) if live == uid => None,
                Some(live) => Some(Namesakes::Later(Successor::Known(live.to_owned()))),
                None => (self.shares_ledger()).then_some(Namesakes::Later(Successor::Unknown)),
            };
        }
        let mut earlier = self.predecessors.of(key);
        earlier.retain(|other| other != uid);
        (!earlier.is_empty()).then_some(Namesakes::Earlier(earlier))
    }
}
