//! The point that every write of a Configurator passes. It makes the write visible to cached reads, and reports it to `own_writes`.
//!
//! This holds with or without a cache. Only inventories and Events bypass it.

use std::sync::Arc;

use configurator_cluster::objects::{items, text};
use configurator_core::document::Document;
use configurator_core::fault::Fault;
use configurator_core::loop_guard::TracedWrite;
use configurator_core::request::{KubernetesRequest, KubernetesVerb, ObjectRef};
use configurator_core::result::SinkResponse;
use configurator_sinks::Scope;
use kube::api::ApiResource;
use serde_json::Value;

use super::dependencies::Progress;
use super::fingerprint::Fingerprint;
use super::monitor::SWEEP_INTERVAL;
use super::query::{Part, Query};
use super::view::KnownChange;
use super::{Cache, InFlight, ReadCache, is_refusal};
use crate::cache::own_writes::{Loops, Writer};
use crate::watching::informers::CachedObject;
use crate::watching::watched::LazyObject;

/// A write in progress. If it is dropped unfinished, its outcome counts as unknown.
pub(crate) struct Write<'a> {
    /// `None` once the write has finished.
    cache: Option<&'a Arc<Cache>>,
    target: Target<'a>,
    /// The dependency on the written part.
    dependency: Option<InFlight<'a>>,
}

#[derive(Clone, Copy)]
enum Target<'a> {
    Object(&'a ApiResource, &'a ObjectRef),
    Request(&'a KubernetesRequest),
}

impl Target<'_> {
    /// Returns the group, the version and the plural.
    fn resource(&self) -> [&str; 3] {
        match self {
            Self::Object(resource, _) => [&resource.group, &resource.version, &resource.plural],
            Self::Request(request) => [&request.group, &request.version, &request.plural],
        }
    }

    fn key(&self) -> ObjectRef {
        match self {
            Self::Object(_, key) => (*key).clone(),
            Self::Request(request) => ObjectRef {
                namespace: request.namespace.clone(),
                name: request.name.clone(),
            },
        }
    }

    fn traced(&self, subresource: &str, body: Option<Value>, response: String) -> TracedWrite {
        let [.., plural] = self.resource();
        TracedWrite {
            target: format!("{plural} {}", self.key()),
            subresource: subresource.to_owned(),
            body,
            response,
        }
    }
}

impl ReadCache {
    /// Returns a cached object, so that the caller can skip a status write. Makes `dependent` run again when the status changes. Returns
    /// `None` without `spec.cache.reads`, and if the object is absent or in doubt.
    pub(crate) async fn peek(
        &self,
        resource: &ApiResource,
        key: &ObjectRef,
        dependent: &ObjectRef,
    ) -> Option<Document> {
        let cache = self.0.as_ref().filter(|cache| cache.skips_statuses())?;
        let query = cache.status_of(resource, key);
        Box::pin(cache.watch(&query)).await;
        let readers = std::slice::from_ref(dependent);
        let Some(objects) = cache.look_up(&query, readers) else {
            // The write that follows supplies the result.
            cache.track(&mut cache.state(), &query, readers, Progress::Ended(None));
            return None;
        };
        objects.first()?.json.clone()
    }

    /// Returns an object if a running watch has it. Unlike [`peek`](Self::peek), starts no watch and makes nothing depend on the object.
    pub(crate) fn glance(&self, resource: &ApiResource, key: &ObjectRef) -> Option<Document> {
        let cache = self.active()?;
        let objects = cache.look_up(&cache.status_of(resource, key), &[])?;
        objects.first()?.json.clone()
    }

    /// Counts a write that the caller has skipped.
    pub(crate) fn count_skipped_write(&self) {
        if let Some(cache) = &self.0 {
            cache.state().metrics.write_skipped();
        }
    }

    /// Starts a write that does not pass through the sink. The status that it returns starts no run of `dependent`.
    pub(crate) fn begin_write<'a>(
        &'a self,
        resource: &'a ApiResource,
        key: &'a ObjectRef,
        dependent: Option<&'a ObjectRef>,
    ) -> Write<'a> {
        let dependency = self.active().zip(dependent).and_then(|(cache, dependent)| {
            let query = cache.status_of(resource, key);
            let has_peeked = cache.state().dependencies.contains(dependent, &query);
            has_peeked.then(|| InFlight::new(cache, query, std::slice::from_ref(dependent)))
        });
        Write {
            cache: self.0.as_ref(),
            target: Target::Object(resource, key),
            dependency,
        }
    }

    /// Records that another watch has shown this version of an object, so that the run which the event starts reads nothing older.
    /// `resource` holds the group, the version and the plural.
    pub(crate) fn observe(&self, resource: [&str; 3], object: &kube::api::ObjectMeta) {
        let Some(cache) = self
            .0
            .as_ref()
            .filter(|cache| !cache.corrects_stale_reads())
        else {
            return;
        };
        let version = object
            .resource_version
            .as_deref()
            .and_then(|version| version.parse().ok());
        let [group, _, plural] = resource;
        cache.note(
            [group, plural],
            object.namespace.as_deref().unwrap_or_default(),
            version,
        );
        if let Some(version) = version.filter(|_| cache.is_active()) {
            let key = ObjectRef {
                namespace: object.namespace.clone().unwrap_or_default(),
                name: object.name.clone().unwrap_or_default(),
            };
            cache.record(resource, &key, || KnownChange::Observed(version));
        }
    }

    /// Returns the Configurator's loop detector. A preview has none.
    pub(crate) fn loops(&self) -> Option<&Loops> {
        Some(&self.0.as_ref()?.parts.writes.loops)
    }

    /// Works like [`observe`](Self::observe), for an object that a machine waits for.
    pub(crate) fn observe_awaited(
        &self,
        seen: &configurator_core::machine::state::ObservedVersion,
    ) {
        if let Some(cache) = &self.0 {
            let object = &seen.object;
            cache.note(
                [&object.group, &object.plural],
                &object.namespace,
                seen.version.parse().ok(),
            );
        }
        if let Some(cache) = self.active() {
            let object = seen.object.clone();
            let key = ObjectRef {
                namespace: object.namespace,
                name: object.name,
            };
            cache.record(
                [&object.group, &object.version, &object.plural],
                &key,
                || {
                    seen.version
                        .parse()
                        .map_or(KnownChange::Absent, KnownChange::Observed)
                },
            );
        }
    }
}

impl Cache {
    fn status_of(self: &Arc<Self>, resource: &ApiResource, key: &ObjectRef) -> Arc<Query> {
        let resource = self.state().resources.share(resource);
        Arc::new(Query {
            resource,
            key: key.clone(),
            selector: None,
            part: Part::Status,
            metadata_only: false,
        })
    }

    /// Returns the cached result of a query, and makes `readers` depend on it.
    pub(super) fn look_up(
        self: &Arc<Self>,
        query: &Arc<Query>,
        readers: &[ObjectRef],
    ) -> Option<Vec<Arc<CachedObject>>> {
        // The event of any later change waits for this lock, and so finds the dependency.
        let mut state = self.state();
        let objects = state.watches.answer(query)?.objects;
        if !readers.is_empty() {
            self.track(
                &mut state,
                query,
                readers,
                Progress::Cached(Fingerprint::of_cached(&query.part, &objects)),
            );
        }
        Some(objects)
    }

    /// Passes a change to the views that span its object. Computes and returns the change only if there is such a view.
    pub(super) fn record(
        self: &Arc<Self>,
        [group, version, plural]: [&str; 3],
        key: &ObjectRef,
        change: impl Fn() -> KnownChange,
    ) -> Option<KnownChange> {
        let (mut state, now) = (self.state(), self.parts.clock.now());
        let mut known = None;
        for view in state.watches.views() {
            let watched = &view.scope.resource;
            if view.scope.spans(key) && watched.plural == plural && watched.group == group {
                view.record(key, known.get_or_insert_with(&change), version, now);
            }
        }
        if known.is_some() && state.sweep_at > now.after(SWEEP_INTERVAL) {
            state.sweep_at = now.after(SWEEP_INTERVAL);
            self.has_work.notify_one();
        }
        known
    }
}

impl<'a> Write<'a> {
    pub(super) const fn of_request(
        cache: &'a Arc<Cache>,
        request: &'a KubernetesRequest,
        dependency: Option<InFlight<'a>>,
    ) -> Self {
        Self {
            cache: Some(cache),
            target: Target::Request(request),
            dependency,
        }
    }

    /// Finishes the apply of a status or a state for the object `owner`, with the whole object that the server returned.
    pub(crate) fn finish(
        mut self,
        owner: &ObjectRef,
        body: &Value,
        result: Result<&Value, &kube::Error>,
    ) {
        let object = match result {
            Ok(object) => object,
            Err(error) => return self.fail(error),
        };
        self.report_version(Writer::Statuses, || {
            text(object, "/metadata/resourceVersion").parse().ok()
        });
        if let Some(cache) = self.cache {
            cache.parts.writes.loops.on_write(owner, || {
                self.target
                    .traced("status", Some(body.clone()), object.to_string())
            });
        }
        self.record(|| {
            Document::of(object).map_or(KnownChange::Unknown, |object| written(&object, false))
        });
    }

    /// Finishes with the resource version that the server returned.
    pub(crate) fn finish_at(mut self, version: &str) {
        self.report_version(Writer::Requests, || version.parse().ok());
        self.record_at(version);
    }

    fn record_at(&mut self, version: &str) {
        self.record(|| {
            version
                .parse()
                .map_or(KnownChange::Unversioned, KnownChange::WrittenAt)
        });
    }

    /// Finishes with an error.
    pub(crate) fn fail(mut self, error: &kube::Error) {
        if matches!(error, kube::Error::Api(status) if is_unapplied(status.code)) {
            self.cache = None;
        }
    }

    pub(super) fn finish_request(
        mut self,
        request: &KubernetesRequest,
        scope: &Scope,
        response: &Result<SinkResponse, Fault>,
    ) {
        if let Ok(response) = response {
            self.report_request(request, scope, response);
        }
        match (
            response
                .as_ref()
                .map(|response| response.query_objects.first()),
            request.subresource.as_deref(),
        ) {
            // The object exists, which the cache may not show yet.
            (Err(fault), None)
                if request.verb == KubernetesVerb::Create && fault.status == Some(409) =>
            {
                self.record(|| KnownChange::Unversioned)
            }
            (Err(fault), _) if fault.status.is_some_and(is_unapplied) => self.cache = None,
            (Err(_), _) => {}
            (Ok(None), _) => self.record(|| KnownChange::Absent),
            (Ok(Some(object)), None | Some("status")) => {
                self.record(|| written(object, request.verb == KubernetesVerb::Delete))
            }
            (Ok(Some(_)), Some("token")) => self.cache = None,
            (Ok(Some(object)), Some(_)) => {
                self.record_at(text(&object.to_value(), "/metadata/resourceVersion"))
            }
        }
    }

    fn report_request(&self, request: &KubernetesRequest, scope: &Scope, response: &SinkResponse) {
        let Some((cache, object)) = self.cache.zip(response.query_objects.first()) else {
            return;
        };
        self.report_version(Writer::Requests, || {
            LazyObject::parse(object.clone())?.version()
        });
        if response.changed {
            let owner = ObjectRef::parse(&scope.object);
            cache.parts.writes.loops.on_write(&owner, || {
                let body = request
                    .body
                    .as_ref()
                    .filter(|_| request.verb != KubernetesVerb::Delete);
                self.target.traced(
                    request.subresource.as_deref().unwrap_or_default(),
                    body.map(Document::to_value),
                    object.as_str().to_owned(),
                )
            });
        }
    }

    /// Reports the target's new version, if it has the watched kind.
    fn report_version(&self, writer: Writer, version: impl FnOnce() -> Option<u64>) {
        let [group, _, plural] = self.target.resource();
        if let Some(cache) = self
            .cache
            .filter(|cache| cache.parts.writes.watches(group, plural))
            && let Some(version) = version()
        {
            cache
                .parts
                .writes
                .record(self.target.key(), writer, version);
        }
    }

    fn record(&mut self, change: impl Fn() -> KnownChange) {
        let Some(cache) = self.cache.take() else {
            return;
        };
        let (resource @ [group, _, plural], key) = (self.target.resource(), self.target.key());
        let change = std::cell::LazyCell::new(change);
        // Without `spec.cache`, joining an informer is too rare to parse each response for it.
        let version = cache
            .parts
            .configurator
            .cache
            .is_enabled()
            .then(|| change.version());
        cache.note([group, plural], &key.namespace, version.flatten());
        if !cache.is_active() {
            return;
        }
        let known = cache.record(resource, &key, || KnownChange::clone(&change));
        if let (Some(dependency), Some(KnownChange::Written(object))) =
            (&mut self.dependency, known)
        {
            dependency.result = Some(Fingerprint::of_cached(&dependency.query.part, &[object]));
        }
    }
}

impl Drop for Write<'_> {
    fn drop(&mut self) {
        self.record(|| KnownChange::Unknown);
    }
}

/// Returns whether an HTTP status shows that a write had no effect.
const fn is_unapplied(status: u16) -> bool {
    is_refusal(status) || matches!(status, 401 | 429)
}

/// Interprets the response to a successful write.
fn written(response: &Document, is_deletion: bool) -> KnownChange {
    if is_deletion || response.as_str().contains("\"deletionTimestamp\"") {
        let object = response.to_value();
        let is_gone = match text(&object, "/metadata/deletionTimestamp") {
            "" => is_deletion,
            _ => {
                let grace = object
                    .pointer("/metadata/deletionGracePeriodSeconds")
                    .and_then(serde_json::Value::as_u64);
                grace == Some(0)
                    && items(&object, "/metadata/finalizers").is_empty()
                    && items(&object, "/spec/finalizers").is_empty()
            }
        };
        if is_gone {
            // A server responds with the last state of the object, or with a `Status`.
            let uids = [
                text(&object, "/metadata/uid"),
                text(&object, "/details/uid"),
            ];
            return uids
                .into_iter()
                .find(|uid| !uid.is_empty())
                .map_or(KnownChange::Unknown, |uid| KnownChange::Deleted(uid.into()));
        }
    }
    CachedObject::parse(response.clone()).map_or(KnownChange::Unknown, |object| {
        KnownChange::Written(Arc::new(object))
    })
}
