//! Confirms with the server that the objects which a run did not find in the cache do not exist.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use configurator_cluster::faults::fault_of;
use configurator_cluster::objects::hash;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::ObjectRef;
use configurator_core::run::Run;
use configurator_sinks::kubernetes::DEFAULT_TIMEOUT;

use super::ReadCache;
use super::query::{Query, in_order};
use super::view::KnownChange;
use crate::watching::informers::CachedObject;

/// The unconfirmed absences of the runs in progress, by object.
#[derive(Default)]
pub(super) struct Absences(HashMap<ObjectRef, RunAbsences>);

#[derive(Default)]
struct RunAbsences {
    /// The cached reads that imply an absence, with the objects that they did return.
    reads: HashMap<Arc<Query>, Arc<HashSet<u64>>>,
    /// The objects that the run has written since.
    written: HashSet<u64>,
}

impl Absences {
    pub(super) fn record_read(
        &mut self,
        readers: &[ObjectRef],
        query: &Arc<Query>,
        found: &[Arc<CachedObject>],
    ) {
        let found: Arc<HashSet<u64>> =
            Arc::new(found.iter().map(|object| id(query, &object.key)).collect());
        for reader in readers {
            let reads = &mut self.0.entry(reader.clone()).or_default().reads;
            reads.entry(query.clone()).or_insert_with(|| found.clone());
        }
    }

    pub(super) fn record_write(&mut self, writer: &ObjectRef, target: &Query) {
        if let Some(run) = self.0.get_mut(writer) {
            run.written.insert(id(target, &target.key));
        }
    }

    /// Combines the absences of a batch. An object counts as seen only if every member that made the read saw it.
    fn of_batch<'a>(&self, members: impl Iterator<Item = &'a ObjectRef>) -> RunAbsences {
        let mut all = RunAbsences::default();
        for member in members.filter_map(|key| self.0.get(key)) {
            all.written.extend(&member.written);
            for (query, found) in &member.reads {
                let common = all
                    .reads
                    .entry(query.clone())
                    .or_insert_with(|| found.clone());
                if !Arc::ptr_eq(common, found) {
                    *common = Arc::new(common.intersection(found).copied().collect());
                }
            }
        }
        all
    }

    pub(super) fn clear(&mut self, reader: &ObjectRef) {
        self.0.remove(reader);
    }

    pub(super) fn readers(&self) -> impl Iterator<Item = &ObjectRef> {
        self.0.keys()
    }
}

fn id(query: &Query, key: &ObjectRef) -> u64 {
    hash((&query.resource.group, &query.resource.plural, key))
}

impl ReadCache {
    /// Returns whether a run relies on an absence that only the cache has shown.
    pub(crate) fn has_absences(&self, run: &Run) -> bool {
        self.active().is_some_and(|cache| {
            let state = cache.state();
            run.members()
                .iter()
                .any(|member| state.absences.0.contains_key(&member.key))
        })
    }

    /// Repeats on the server each cached list of a run, and each cached `get` that found nothing.
    ///
    /// # Errors
    /// Fails with a conflict if the server has an object that the run did not see. The next attempt sees it.
    pub(crate) async fn confirm_absences(&self, run: &Run) -> Result<(), Fault> {
        let Some(cache) = self.active() else {
            return Ok(());
        };
        let all = cache
            .state()
            .absences
            .of_batch(run.members().iter().map(|member| &member.key));
        let mut outcome = Ok(());
        for query in &in_order(all.reads.keys()) {
            let Some(found) = all.reads.get(query) else {
                continue;
            };
            let subject = format!("confirming a cached read of {}", query.resource.plural);
            let fetching = query.fetch(&cache.parts.client, |object| {
                let key = object.key();
                if !found.contains(&id(query, &key)) && !all.written.contains(&id(query, &key)) {
                    let version = object.version();
                    cache.record([&query.resource.group, &query.resource.version, &query.resource.plural], &key, || version.map_or(KnownChange::Unknown, KnownChange::Observed));
                    let message = format!("{subject}: the cache did not show {key} yet; the host deletes nothing, and repeats the run");
                    outcome = Err(Fault::new(FaultKind::ResourceConflict, message));
                }
            });
            tokio::time::timeout(DEFAULT_TIMEOUT, fetching)
                .await
                .map_err(|_| {
                    Fault::new(
                        FaultKind::ApiServerUnavailable,
                        format!("{subject}: no response within {DEFAULT_TIMEOUT:?}"),
                    )
                })?
                .map_err(|error| fault_of(&subject, false, &error))?;
        }
        outcome.map(|()| self.forget_absences(run))
    }

    /// Forgets the absences of a run, because they are confirmed or the run has finished.
    pub(crate) fn forget_absences(&self, run: &Run) {
        if let Some(cache) = self.active() {
            let mut state = cache.state();
            for member in run.members() {
                state.absences.clear(&member.key);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use k8s_openapi::api::core::v1::Pod;
    use kube::api::ApiResource;

    use super::*;
    use crate::cache::query::Part;

    #[test]
    fn a_batch_has_not_seen_an_object_that_one_member_missed() {
        let key = |name: &str| ObjectRef {
            namespace: "shop".into(),
            name: name.into(),
        };
        let list = Arc::new(Query {
            resource: Arc::new(ApiResource::erase::<Pod>(&())),
            key: key(""),
            selector: None,
            part: Part::Whole,
            metadata_only: false,
        });
        let mut absences = Absences::default();
        for (member, found) in [("early", vec![1]), ("late", vec![1, 2])] {
            let reads = &mut absences.0.entry(key(member)).or_default().reads;
            reads.insert(list.clone(), Arc::new(HashSet::from_iter(found)));
        }
        for order in [["early", "late"], ["late", "early"]] {
            let all = absences.of_batch(order.map(key).iter());
            assert_eq!(*all.reads[&list], HashSet::from([1]));
        }
    }
}
