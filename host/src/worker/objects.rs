//! Turns watch events of the watched objects into work for the queue.

use configurator_core::lifecycle::{CleanupState, Occasion};
use configurator_core::queue::{Action, ObjectObservation};
use configurator_core::time::Timestamp;
use futures::StreamExt as _;
use futures::stream::SelectAll;
use kube::Resource as _;
use kube::api::ApiResource;
use kube::runtime::watcher::Event;

use super::related::RelatedChanges;
use super::{ObjectStream, RelatedStream, Worker};
use crate::cache::own_writes::OwnFields;
use crate::deletion::finalizer::finalizer_name;
use crate::machine::inbox::InboxEvent;
use crate::records::identity::Marks;
use crate::run::driver::PausedWork;
use crate::shards::ConfiguratorClaim;
use crate::watching::informers::{Sharing, Subject, Watch};
use crate::watching::watched::LazyObject;

impl Worker {
    /// Restarts the watches of the objects and of the related kinds.
    pub(super) fn watch_objects(&mut self) {
        // Stop the old watches first. Otherwise they still count as watchers, and the worker would subscribe to shared watches.
        self.watches.stop_objects();
        let sharing = self.take_sharing();
        let watch = &self.parts.configurator.watch;
        let selectors = (&*watch.label_selector, &*watch.field_selector);
        let streams = self.streams(
            &self.parts.context.resource,
            self.parts.is_namespaced,
            selectors,
            sharing,
        );
        let related = self.related_changes();
        self.watches.set_objects(streams, related);
    }

    /// Decides whether the next listing may come from a store. A store may lag, so no worker may have handled a later state of the objects.
    fn take_sharing(&mut self) -> Sharing {
        let parts = &mut self.parts;
        let has_taken_over = parts
            .claim
            .as_ref()
            .is_some_and(ConfiguratorClaim::has_taken_over);
        match std::mem::take(&mut parts.is_new) && !has_taken_over {
            true => Sharing::FromStart(parts.informers.history.last_stop(&parts.configurator.key)),
            false => Sharing::AfterListing,
        }
    }

    /// Takes over the objects of gained shards, and releases the objects of lost shards.
    pub(super) fn sync_shards(&mut self, claim: &ConfiguratorClaim) {
        let held = claim.held();
        let before = std::mem::replace(&mut self.held_shards, held.clone());
        if before.difference(&held).next().is_some() {
            let is_released = |uid: &str| !held.contains(&claim.shard_of(uid));
            self.commands.release(is_released);
            self.release(Occasion::HandOver, is_released);
        }
        if held.is_empty() {
            self.watches.stop_objects();
            self.listing.reset(Vec::new());
        } else if held.difference(&before).next().is_some() {
            if let Some(sets) = &self.parts.context.sets {
                sets.take_over();
            }
            // The worker keeps nothing about another host's objects, so it must list again after gaining a shard.
            self.list();
        }
    }

    /// Returns whether the object is in a namespace that the Configurator excludes or does not select.
    pub(super) fn excludes(&self, object: &LazyObject) -> bool {
        let namespace = object.meta().namespace.as_deref();
        let selected = self.parts.namespaces.as_ref();
        namespace.is_some_and(|namespace| {
            self.parts.configurator.watch.excludes(namespace)
                || selected.is_some_and(|selected| !selected.contains(namespace))
        })
    }

    /// Returns whether a Configurator that is being deleted has finished with the object. Without the finalizer, it has no desired set.
    fn is_torn_down(&self, object: &LazyObject) -> bool {
        let configurator = &self.parts.configurator;
        configurator.teardown().is_some()
            && !configurator.has_namespace_sets()
            && !object.has_finalizer(&finalizer_name(&configurator.key))
    }

    /// Returns whether this host is responsible for the object with this uid.
    pub(super) fn is_responsible_for(&self, uid: &str) -> bool {
        let claim = self.parts.claim.as_ref();
        claim.is_none_or(|claim| self.held_shards.contains(&claim.shard_of(uid)))
    }

    /// Watches the related kinds. Returns `None` if the Configurator has no related kinds.
    fn related_changes(&self) -> Option<RelatedStream> {
        let kinds = self.parts.related.iter().cloned().map(|related| {
            let events = self.streams(
                &related.resource,
                related.is_namespaced,
                (&related.kind.label_selector, ""),
                // Each listing of a related kind runs all objects.
                Sharing::AfterChange,
            );
            let clock = self.parts.context.clock.clone();
            let configurator = self.parts.configurator.clone();
            let writes = self.parts.context.writes.clone();
            let events = events.map(|(_, event)| event).inspect(move |event| {
                if let Ok(Event::Apply(object)) = event {
                    writes.loops.on_event(object, true);
                }
            });
            let events = events.filter(move |event| {
                let namespace = match event {
                    Ok(Event::Apply(object) | Event::Delete(object)) => {
                        object.meta().namespace.as_ref()
                    }
                    _ => None,
                };
                std::future::ready(
                    namespace.is_none_or(|namespace| !configurator.watch.excludes(namespace)),
                )
            });
            related.changes(events, clock).boxed()
        });
        (!self.parts.related.is_empty()).then(|| SelectAll::from_iter(kinds).boxed())
    }

    pub(super) fn on_related(&mut self, changes: RelatedChanges) {
        match changes {
            Ok(affected) => {
                let actions = self.queue.on_related(affected, self.now());
                self.execute(actions);
            }
            Err(error) => tracing::warn!(
                configurator = %self.parts.configurator.key,
                error,
                "the watch of a related kind failed; the host retries"
            ),
        }
    }

    /// Returns the namespace of each watch that a kind needs. The empty namespace means all namespaces.
    pub(super) fn watched_namespaces(&self, is_namespaced: bool) -> Vec<String> {
        match &self.parts.configurator.watch.namespaces {
            namespaces if is_namespaced && !namespaces.is_empty() => namespaces.clone(),
            _ => vec![String::new()],
        }
    }

    /// Watches a kind in the namespaces of `spec.watch`.
    fn streams(
        &self,
        resource: &ApiResource,
        is_namespaced: bool,
        selectors: (&str, &str),
        sharing: Sharing,
    ) -> SelectAll<ObjectStream> {
        let mut streams = SelectAll::new();
        for namespace in self.watched_namespaces(is_namespaced) {
            let subject = self.subject(resource, &namespace, selectors);
            let parts = &self.parts;
            let events = parts.context.cache.share(subject.clone(), sharing, || {
                parts
                    .informers
                    .subscribe(subject, &parts.context.client, &parts.tasks, parts.seed)
            });
            let (cache, kind) = (parts.context.cache.clone(), resource.clone());
            let events = events.inspect(move |event| {
                if let Ok(Event::Apply(object) | Event::Delete(object)) = event {
                    cache.observe([&kind.group, &kind.version, &kind.plural], object.meta());
                }
            });
            streams.push(events.map(move |event| (namespace.clone(), event)).boxed());
        }
        streams
    }

    /// Describes the watch of a kind in one namespace.
    pub(super) fn own_watch(
        &self,
        resource: &ApiResource,
        namespace: &str,
        selectors: (&str, &str),
    ) -> Watch<LazyObject> {
        self.subject(resource, namespace, selectors).watch(
            &self.parts.context.client,
            &self.parts.informers.revocations,
        )
    }

    fn subject(
        &self,
        resource: &ApiResource,
        namespace: &str,
        (labels, fields): (&str, &str),
    ) -> Subject {
        let account = self.parts.configurator.service_account.clone();
        Subject {
            label_selector: labels.to_owned(),
            field_selector: fields.to_owned(),
            ..Subject::new(account, resource.clone(), namespace)
        }
    }

    /// Records an observed object. `appeared_at` is the time when the object appeared. It applies only if the queue does not know the
    /// object yet.
    pub(super) fn observe(
        &mut self,
        object: LazyObject,
        mut appeared_at: Option<Timestamp>,
    ) -> Vec<Action<PausedWork>> {
        if !self.is_responsible_for(object.uid()) || self.is_torn_down(&object) {
            let now = self.now();
            return self.queue.record_replaced(&object.key(), object.uid(), now);
        }
        let finalizer = finalizer_name(&self.parts.configurator.key);
        let context = &self.parts.context;
        self.record_observation(&object);
        if let Some(record) = context.origins.get(object.uid()) {
            // An appearance would be a new cause for HTTP requests.
            appeared_at = None;
            if let Some(members) = self.watches.members() {
                members.include(record.origin.configurator);
            }
        }
        match &context.finalizer {
            Some(tracker) if object.has_finalizer(&finalizer) => {
                tracker.record_placed(object.uid(), object.version())
            }
            Some(tracker) if !self.parts.configurator.has_namespace_sets() => {
                let is_new_here = self.uid_of(&object.key()) != Some(object.uid());
                let is_marked = (context.restores.as_ref()).is_some_and(|restores| {
                    (object.annotation(&restores.marks.annotation)).starts_with(object.uid())
                });
                let was_claimed =
                    is_new_here && object.annotation(&tracker.claim_mark) == object.uid();
                tracker.record_missing(object.uid(), is_new_here && is_marked || was_claimed);
            }
            _ => {}
        }
        context.writes.loops.on_event(&object, false);
        let ticks = self.past_ticks(&object, appeared_at.is_some());
        let is_canceled = object.is_cancelled();
        match object.observe(&self.parts.configurator, &finalizer) {
            Ok(observed) => {
                let now = self.now();
                if let Some(inbox) = self.inbox_at(&observed.key) {
                    let known = self.queue.known(&observed.key);
                    if observed.deleting_since.is_some() {
                        inbox.put(InboxEvent::Deleted);
                    } else if known.is_some_and(|(_, content)| content != observed.content) {
                        inbox.put(InboxEvent::Observed { is_canceled });
                    }
                }
                let observed = ObjectObservation {
                    appeared_at,
                    ..observed
                };
                self.queue.observe(observed, ticks, now)
            }
            Err(error) => {
                tracing::warn!(configurator = %self.parts.configurator.key, %error, "the host skips an object");
                Vec::new()
            }
        }
    }

    /// Updates the record of an object that this host handles.
    fn record_observation(&self, object: &LazyObject) {
        let context = &self.parts.context;
        let mark = (context.restores.as_ref())
            .and_then(|restores| Marks::digest(object.annotation(&restores.marks.annotation)));
        let is_orphaning = context.sets.is_some()
            && object.is_deleting()
            && object.has_finalizer(crate::watching::watched::ORPHAN);
        let paths = context.writes.managers.paths_in(object);
        // Another version needs another worker, so the first sight suffices.
        let has_stale_managers = self.uid_of(&object.key()) != Some(object.uid())
            && object
                .has_stale_managers(&self.parts.configurator.key, &context.resource.api_version);
        context.objects.open(object.uid(), |record| {
            record.handles.renew();
            record.mark = mark;
            if record.cleanup == CleanupState::Untended {
                record.cleanup = CleanupState::Open;
            }
            record.has_stale_managers |= has_stale_managers;
            record.set.is_orphaning |= is_orphaning;
            if let Some(version) = object.version() {
                OwnFields::observe(&mut record.own_fields, paths, version);
            }
        });
    }
}
