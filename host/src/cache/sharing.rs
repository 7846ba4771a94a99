//! Shares informers with other Configurators, and with the worker's own watches.

use std::sync::Arc;
use std::time::Duration;

use configurator_sinks::kubernetes::metadata;
use futures::StreamExt as _;
use kube::Resource as _;
use kube::api::{ApiResource, ListParams};
use kube::runtime::watcher::Event;

use super::query::Query;
use super::{Cache, ReadCache};
use crate::watching::informers::{self, Events, Informer, Listener, Mark, Sharing, Subject};
use crate::watching::watched::LazyObject;

/// The number of objects up to which a kind counts as small.
const FEW_OBJECTS: u32 = 100;
/// The time for which reads wait for the number of objects.
const COUNT_TIMEOUT: Duration = Duration::from_secs(2);

impl ReadCache {
    /// Returns the events of the watch that `open` starts. With `spec.cache`, an informer of the Configurator's account replaces that watch
    /// while it covers the subject.
    pub(crate) fn share(
        &self,
        subject: Subject,
        sharing: Sharing,
        open: impl FnOnce() -> Events<LazyObject>,
    ) -> Events<LazyObject> {
        let Some(cache) = self.0.clone() else {
            return open();
        };
        let (parts, resource) = (&cache.parts, subject.resource.clone());
        let open = || cache.noting_listings(&subject, open());
        if !parts.configurator.cache.is_enabled() {
            return open();
        }
        let subject = Subject {
            account: parts.configurator.service_account.clone(),
            ..subject.clone()
        };
        let events = parts
            .informers
            .share(subject, &parts.client, parts.seed, sharing, open);
        let events = events.inspect(move |event| {
            if let Ok(Event::InitApply(object)) = event {
                let namespace = object.meta().namespace.as_deref().unwrap_or_default();
                cache.note_seen(
                    [&resource.group, &resource.plural],
                    namespace,
                    object.version(),
                );
            }
        });
        events.boxed()
    }
}

impl Cache {
    /// Returns the informer of a scope. Its store answers once it shows `seen` and what the Configurator has [noted](Self::note).
    pub(super) fn open(
        self: &Arc<Self>,
        scope: &Arc<Query>,
        seen: Mark,
    ) -> (Arc<Informer>, Listener) {
        let parts = &self.parts;
        let informer = parts.informers.informer(
            self.subject(scope),
            &parts.client,
            self.budget(),
            &parts.tasks,
            parts.seed,
        );
        let (cache, watched) = (Arc::downgrade(self), scope.clone());
        let listener = informer.listen(move |change| {
            if let Some(cache) = cache.upgrade() {
                cache.on_change(&watched, change);
            }
        });
        informer.catch_up(self.mark(scope).and(seen), &parts.tasks);
        self.has_work.notify_one();
        (informer, listener)
    }

    /// Returns whether the scope has an informer that needs no listing to serve this cache.
    pub(super) fn can_join(&self, scope: &Query) -> bool {
        let informer = self.parts.informers.running(&self.subject(scope));
        informer.is_some_and(|informer| informer.can_show(self.mark(scope)))
    }

    fn subject(&self, scope: &Query) -> Subject {
        let account = self.parts.configurator.service_account.clone();
        let mut all = Subject::new(account, (*scope.resource).clone(), &scope.key.namespace);
        all.metadata_only = scope.metadata_only;
        match scope.is_list() {
            true => Subject {
                label_selector: scope.labels().to_owned(),
                field_selector: scope.fields().to_owned(),
                ..all
            },
            false => all.named(&scope.key.name),
        }
    }

    /// Records a change that an informer must show before this cache joins it. Call this before the views learn of the change. `resource`
    /// holds the group and the plural.
    pub(super) fn note(&self, resource: [&str; 2], namespace: &str, version: Option<u64>) {
        self.parts.informers.history.record(
            &self.parts.configurator.key,
            resource,
            namespace,
            version,
        );
    }

    /// Works like [`note`](Self::note), for a change that another watch has shown.
    pub(super) fn note_seen(&self, resource: [&str; 2], namespace: &str, version: Option<u64>) {
        if !self.corrects_stale_reads() {
            self.note(resource, namespace, version);
        }
    }

    /// Notes each listing, because the deletions that it implies have no version.
    fn noting_listings(
        self: &Arc<Self>,
        subject: &Subject,
        events: Events<LazyObject>,
    ) -> Events<LazyObject> {
        let (
            cache,
            Subject {
                resource,
                namespace,
                ..
            },
        ) = (self.clone(), subject.clone());
        let events = events.inspect(move |event| {
            if let Ok(Event::InitApply(_) | Event::InitDone) = event {
                cache.note_seen([&resource.group, &resource.plural], &namespace, None);
            }
        });
        events.boxed()
    }

    /// Returns whether a late event starts another run, as in a chain with dependencies.
    pub(super) fn corrects_stale_reads(&self) -> bool {
        let configurator = &self.parts.configurator;
        configurator.cache.dependencies && configurator.machine.is_none()
    }

    fn mark(&self, scope: &Query) -> Mark {
        let (history, key) = (&self.parts.informers.history, &self.parts.configurator.key);
        let changes = history.changes(
            key,
            [&scope.resource.group, &scope.resource.plural],
            &scope.key.namespace,
        );
        match self.corrects_stale_reads() {
            true => changes,
            false => changes.and(history.last_stop(key)),
        }
    }

    /// Returns whether a scope is a whole namespace, and would replace the worker's watch if it spanned all namespaces.
    pub(super) fn could_serve_worker(&self, scope: &Query) -> bool {
        let (configurator, resource) = (&self.parts.configurator, &scope.resource);
        let watch = &configurator.watch;
        let is_namespace =
            scope.is_list() && scope.selector.is_none() && !scope.key.namespace.is_empty();
        is_namespace
            && !scope.metadata_only
            && configurator.cache.is_enabled()
            // The worker already lists and watches all namespaces, so the roles allow it.
            && configurator.has_runs()
            && watch.namespaces.is_empty()
            && watch.namespace_selector.is_empty()
            && watch.exclude_namespaces.is_empty()
            && watch.field_selector.is_empty()
            && (&watch.group, &watch.version, &watch.kind) == (&resource.group, &resource.version, &resource.kind)
            // One watch less is no reason to keep further Secrets in memory.
            && resource.kind != "Secret"
    }

    /// Decides once whether a watch of all namespaces costs little more than one of the query's namespace.
    pub(super) async fn weigh_cluster_watch(&self, query: &Query) {
        let is_cheap = async {
            let all = self.count(&query.resource, "").await?;
            Some(
                all <= u64::from(FEW_OBJECTS)
                    || all / 2 <= self.count(&query.resource, &query.key.namespace).await?,
            )
        };
        let decide =
            || async { tokio::time::timeout(COUNT_TIMEOUT, is_cheap).await == Ok(Some(true)) };
        self.is_cluster_watch_cheap.get_or_init(decide).await;
    }

    /// Returns the number of objects, if the first page of a list tells it.
    async fn count(&self, resource: &ApiResource, namespace: &str) -> Option<u64> {
        let api = informers::api::<LazyObject>(
            &metadata::client(self.parts.client.clone()),
            resource,
            namespace,
        );
        let page = api
            .list(&ListParams::default().limit(FEW_OBJECTS))
            .await
            .ok()?;
        let remaining = match page.metadata.continue_.as_deref() {
            None | Some("") => 0,
            Some(_) => u64::try_from(page.metadata.remaining_item_count?).ok()?,
        };
        Some(page.items.len() as u64 + remaining)
    }
}
