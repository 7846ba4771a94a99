//! Turns watch events of the watched objects into work for the queue.

use std::sync::Arc;
use std::time::Duration;

use configurator_core::backoff::jittered;
use configurator_core::queue::{Action, ObjectObservation};
use configurator_core::request::{ObjectRef, SinkName};
use configurator_core::time::Timestamp;
use futures::StreamExt as _;
use futures::stream::SelectAll;
use kube::Resource as _;
use kube::api::{Api, ApiResource};
use kube::runtime::watcher::Event;

use super::related::RelatedChanges;
use super::watch_states::WatchStates;
use super::{ObjectStream, RelatedStream, Worker};
use crate::deletion::cleanup::{self, Cleanup, Records};
use crate::deletion::finalizer::finalizer_name;
use crate::machine::inbox::InboxEvent;
use crate::object_watches::{ObjectEvent, OwnWatch, Subject};
use crate::run::driver::PausedWork;
use crate::shards::ConfiguratorClaim;
use crate::tasks::TaskKind;
use crate::watched::LazyObject;

impl Worker {
    /// Lists the objects again and restarts their watches.
    pub(super) async fn list(&mut self) {
        // Read the ledger before the first run needs it, so that the host records nothing twice.
        self.recorded = self.read_recorded().await;
        // Stop the old watches first. Otherwise they still count as watchers, and the worker would subscribe to shared watches.
        self.stop_watching();
        let watch = &self.parts.configurator.watch;
        let selectors = (&*watch.label_selector, &*watch.field_selector);
        self.streams = self.streams(
            &self.parts.context.resource,
            self.parts.is_namespaced,
            selectors,
        );
        self.related = self.related_changes();
        self.watch_states = WatchStates::new(self.watched_namespaces(self.parts.is_namespaced));
    }

    pub(super) fn stop_watching(&mut self) {
        self.streams = SelectAll::new();
        self.related = None;
    }

    /// Takes over the objects of gained shards, and releases the objects of lost shards.
    pub(super) async fn sync_shards(&mut self, claim: &ConfiguratorClaim) {
        let held = claim.held();
        let before = std::mem::replace(&mut self.held_shards, held.clone());
        if before.difference(&held).next().is_some() {
            let is_released = |uid: &str| !held.contains(&claim.shard_of(uid));
            if let Some(ledger) = &self.parts.context.ledger {
                ledger.release_objects(is_released);
            }
            if let Some(finalizer) = &self.parts.context.finalizer {
                finalizer.forget_objects(is_released);
            }
            if let Some(sets) = &self.parts.context.sets {
                sets.release_owners(is_released);
            }
            self.failures.retain(|failed| !is_released(&failed.uid));
            self.pending.retain(|uid| !is_released(uid));
            self.recorded.retain(|(_, uid)| !is_released(uid));
            let now = self.now();
            let actions = self.queue.release_objects(is_released, now);
            self.parts.context.retrying.retain(|uid| !is_released(uid));
            self.parts
                .context
                .own_fields
                .retain(|key| self.queue.known(key).is_some());
            self.execute(actions).await;
        }
        if held.is_empty() {
            self.stop_watching();
            self.watch_states = WatchStates::default();
        } else if held.difference(&before).next().is_some() {
            // The worker keeps nothing about another host's objects, so it must list again after gaining a shard.
            self.list().await;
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
            let events = self.streams(&related.resource, related.is_namespaced, ("", ""));
            let clock = self.parts.context.clock.clone();
            let configurator = self.parts.configurator.clone();
            let events = events.map(|(_, event)| event).filter(move |event| {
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

    pub(super) async fn on_related(&mut self, changes: RelatedChanges) {
        match changes {
            Ok(affected) => {
                let actions = self.queue.on_related(affected, self.now());
                self.execute(actions).await;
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
    ) -> SelectAll<ObjectStream> {
        let mut streams = SelectAll::new();
        for namespace in self.watched_namespaces(is_namespaced) {
            let own_watch = self.own_watch(resource, &namespace, selectors);
            let events = self
                .parts
                .object_watches
                .watch(own_watch, &self.parts.tasks);
            streams.push(events.map(move |event| (namespace.clone(), event)).boxed());
        }
        streams
    }

    /// Describes the watch of a kind in one namespace.
    pub(super) fn own_watch(
        &self,
        resource: &ApiResource,
        namespace: &str,
        (labels, fields): (&str, &str),
    ) -> OwnWatch {
        let client = self.parts.context.client.clone();
        let api: Api<LazyObject> = if namespace.is_empty() {
            Api::all_with(client, resource)
        } else {
            Api::namespaced_with(client, namespace, resource)
        };
        let subject = Subject {
            account: self.parts.configurator.service_account.clone(),
            api_version: resource.api_version.clone(),
            plural: resource.plural.clone(),
            namespace: namespace.to_owned(),
            label_selector: labels.to_owned(),
            field_selector: fields.to_owned(),
        };
        OwnWatch {
            subject: Arc::new(subject),
            api,
            seed: self.parts.seed,
        }
    }

    pub(super) async fn on_event(&mut self, scope: &str, event: ObjectEvent) {
        let event = match event {
            // `Init` only announces an attempt to list, so it does not clear the error.
            Ok(Event::Init) => Event::Init,
            Ok(event) => {
                self.watch_states.on_success(scope);
                event
            }
            Err(error) => {
                tracing::warn!(
                    configurator = %self.parts.configurator.key,
                    error,
                    "the watch failed; the host retries"
                );
                self.watch_states.on_error(scope, error, self.now());
                return;
            }
        };
        if let Event::InitApply(object) | Event::Apply(object) | Event::Delete(object) = &event
            && (self.excludes(object) || self.is_predecessor(scope, object).await)
        {
            return;
        }
        let now = self.now();
        if let Event::Apply(object) | Event::Delete(object) = &event
            && self.watch_states.was_omitted(object.uid())
            && (matches!(event, Event::Delete(_)) || object.is_deleting())
        {
            // The queue may not know the object, and then ignores this event.
            self.watch_states.schedule_relist(now);
        }
        let mut observed_key = None;
        let mut is_listing_complete = false;
        let actions = match event {
            Event::Init => {
                self.queue.list(scope);
                Vec::new()
            }
            Event::InitApply(object) => {
                observed_key = Some(object.key());
                // If hosts share the objects, another host may have handled this object before.
                let is_known_new = self.is_listed && self.parts.claim.is_none();
                self.observe(object, is_known_new.then_some(now))
            }
            Event::Apply(object) => {
                observed_key = Some(object.key());
                self.observe(object, Some(now))
            }
            Event::Delete(object) => {
                if let Some(inbox) = self.inboxes.get(&object.key()) {
                    inbox.put(InboxEvent::Deleted);
                }
                self.queue.gone(&object.key(), object.uid(), now)
            }
            Event::InitDone => match Box::pin(self.complete_listing(scope)).await {
                Ok(actions) => {
                    is_listing_complete = true;
                    actions
                }
                Err(error) => return self.on_unconfirmed(scope, error),
            },
        };
        self.execute(actions).await;
        if let Some(key) = &observed_key {
            self.restore_own_fields(key).await;
        }
        if self.is_listed && self.watch_states.are_listed() {
            if !std::mem::replace(&mut self.has_swept, true) {
                self.sweep().await;
            }
            if let Some(key) = observed_key {
                self.deliver(&key).await;
            }
            if is_listing_complete {
                self.deliver_all().await;
            }
        }
    }

    /// Removes the stored records of objects that were deleted while no host was running.
    pub(super) async fn sweep(&mut self) {
        let stored = match cleanup::stored_objects(&self.parts.context).await {
            Ok(stored) => stored,
            Err(fault) => {
                return tracing::warn!(%fault, "cannot list the objects that have stored data; the host cleans up after deleted objects at its next start");
            }
        };
        let existing = self.queue.uids();
        let gone: Vec<(ObjectRef, String)> = stored
            .into_iter()
            .filter(|(_, uid)| self.is_responsible_for(uid) && !existing.contains(uid.as_str()))
            .collect();
        if gone.is_empty() {
            return;
        }
        let cleanups = self.cleanups();
        let (claim, stop) = (self.parts.claim.clone(), self.stop.clone());
        let queueing = async move {
            for (key, uid) in gone {
                let Ok(permit) = ConfiguratorClaim::permit(claim.as_ref(), &uid) else {
                    continue;
                };
                let cleanup = Box::new(Cleanup {
                    key,
                    uid,
                    records: Records::Stored,
                    permit: permit.map(Arc::new),
                });
                tokio::select! {
                    biased;
                    () = stop.cancelled() => return,
                    _ = cleanups.send(cleanup) => {}
                }
            }
        };
        self.parts.tasks.spawn(TaskKind::Publisher, queueing);
    }

    /// Records an observed object. `appeared_at` is the time when the object appeared. It applies only if the queue does not know the
    /// object yet.
    pub(super) fn observe(
        &mut self,
        object: LazyObject,
        appeared_at: Option<Timestamp>,
    ) -> Vec<Action<PausedWork>> {
        if !self.is_responsible_for(object.uid()) || self.is_torn_down(&object) {
            let now = self.now();
            return self.queue.record_replaced(&object.key(), object.uid(), now);
        }
        let finalizer = finalizer_name(&self.parts.configurator.key);
        let context = &self.parts.context;
        match &context.finalizer {
            Some(tracker) if object.has_finalizer(&finalizer) => {
                tracker.record_placed(object.uid(), object.version())
            }
            Some(tracker) => tracker.record_missing(object.uid()),
            None => {}
        }
        if let Some(sets) = &context.sets
            && object.is_deleting()
            && object.has_finalizer(crate::watched::ORPHAN)
        {
            sets.set_orphaning(object.uid(), true);
        }
        context.own_fields.observe(&object.key(), &object);
        let is_canceled = object.is_cancelled();
        match object.observe(&self.parts.configurator, &finalizer) {
            Ok(observed) => {
                let now = self.now();
                if let Some(inbox) = self.inboxes.get(&observed.key) {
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
                self.queue.observe(observed, now)
            }
            Err(error) => {
                tracing::warn!(configurator = %self.parts.configurator.key, %error, "the host skips an object");
                Vec::new()
            }
        }
    }

    /// Returns the previously handled objects, which may since have been deleted or deselected. Retries until the read succeeds, because
    /// the worker cannot detect missing objects without this list.
    pub(super) async fn read_recorded(&mut self) -> Vec<(ObjectRef, String)> {
        let context = self.parts.context.clone();
        let mut failures = 0;
        loop {
            let read = match (&context.ledger, &context.finalizer) {
                (Some(ledger), _) => ledger.read().await,
                (None, Some(finalizer)) => finalizer.list_holders().await,
                (None, None) => Ok(Vec::new()),
            };
            match read {
                Ok(mut recorded) => {
                    self.ledger_error = None;
                    recorded.retain(|(_, uid)| self.is_responsible_for(uid));
                    return recorded;
                }
                Err(fault) => {
                    failures += 1;
                    let sink = fault.kind.sink().unwrap_or(SinkName::Kubernetes);
                    self.ledger_error = Some((sink, fault.message.clone()));
                    self.report();
                    tracing::warn!(configurator = %self.parts.configurator.key, %fault, "the ledger cannot be read; the host retries");
                    let wait = jittered(
                        Duration::from_secs(1 << failures.min(3)),
                        self.parts.seed ^ failures,
                    );
                    tokio::select! {
                        biased;
                        () = self.stop.cancelled() => return Vec::new(),
                        () = context.clock.sleep(wait) => {}
                    }
                }
            }
        }
    }
}
