//! The cache's place in the path of a request: directly in front of the Kubernetes sink. A cached read has therefore passed the same
//! checks of capabilities and policies as any other request.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::handler::WatchEvent;
use configurator_core::kubernetes_call::KubernetesCall;
use configurator_core::machine::action::Role;
use configurator_core::request::{Inquiry, KubernetesVerb, ObjectRef, Operation, Request};
use configurator_core::result::SinkResponse;
use configurator_core::run::{Attachment, Run};
use configurator_sinks::kubernetes::Unserved;
use configurator_sinks::response_budget::MAX_RESPONSE_SIZE;
use configurator_sinks::{Scope, Sink};

use super::dependencies::Progress;
use super::fingerprint::Fingerprint;
use super::query::Query;
use super::writes::Write;
use super::{Cache, InFlight, ReadCache, is_refusal};
use crate::cache::unchanged;
use crate::declaration::permissions::cache::WatchUse;
use crate::telemetry::redaction::Redactor;

/// Answers requests from the cache in their [`Scope`], and passes the others to the sink that it wraps.
pub(crate) struct CachingSink<S>(pub(crate) Arc<S>);

/// The use that one request of a handler makes of the cache.
struct Access {
    cache: Arc<Cache>,
    /// The objects for which the host sends the request.
    objects: Vec<ObjectRef>,
    /// True if a change can make the host send the request again. It cannot for a deleted object, or for a node of a machine.
    is_repeatable: bool,
    /// True for the read of a webhook. No later run corrects it, and a client waits for it.
    is_of_webhook: bool,
    redactor: Arc<Redactor>,
    is_answered: AtomicBool,
}

impl ReadCache {
    /// Returns the value of [`Scope::cache`] for a request that always goes to the server.
    pub(crate) fn write_through(&self) -> Option<Attachment> {
        Some(self.0.clone()?)
    }

    /// Returns the value of [`Scope::cache`] for a read of a webhook's handler. It records no dependency.
    pub(crate) fn webhook_access(&self, request: &Request) -> Option<Attachment> {
        let (Some(cache), Operation::Kubernetes(read)) = (&self.0, &request.operation) else {
            return None;
        };
        if cache.stop.is_cancelled() || !(read.cached || cache.parts.configurator.cache.reads) {
            return None;
        }
        Some(Arc::new(Access {
            cache: cache.clone(),
            objects: Vec::new(),
            is_repeatable: false,
            is_of_webhook: true,
            redactor: Arc::default(),
            is_answered: AtomicBool::new(false),
        }))
    }

    /// Returns the value of [`Scope::cache`] for a request of a handler.
    pub(crate) fn access(
        &self,
        request: &Request,
        run: &Run,
        redactor: &Arc<Redactor>,
    ) -> Option<Attachment> {
        let (Some(cache), Operation::Kubernetes(operation)) = (&self.0, &request.operation) else {
            return None;
        };
        let is_write = operation.verb.is_mutating();
        let is_used = run.configurator().cache.is_enabled()
            || if is_write {
                cache.is_active()
            } else {
                operation.cached
            };
        // The group of a CRD contains a dot. The kinds of other groups change only with the server.
        if !is_used || operation.is_discovery() && !operation.group.contains('.') {
            return self.write_through();
        }
        let members = run
            .members()
            .iter()
            .filter(|member| request.of.as_ref().is_none_or(|of| *of == member.key));
        Some(Arc::new(Access {
            cache: cache.clone(),
            is_repeatable: run.role() != Some(Role::Node)
                && members
                    .clone()
                    .any(|member| member.event != WatchEvent::Deleted),
            objects: members.map(|member| member.key.clone()).collect(),
            is_of_webhook: false,
            redactor: redactor.clone(),
            is_answered: AtomicBool::new(false),
        }))
    }
}

/// Returns whether the cache has answered the last attempt of a request. Such an answer says nothing about the server.
pub(crate) fn has_answered(scope: &Scope) -> bool {
    let access = scope
        .cache
        .as_ref()
        .and_then(|attached| attached.downcast_ref::<Access>());
    access.is_some_and(|access| access.is_answered.load(Ordering::Relaxed))
}

#[async_trait]
impl<S: Sink> Sink for CachingSink<S> {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        let (Some(attached), Some(call)) = (&scope.cache, operation.kubernetes()) else {
            return self.0.execute(operation, scope).await;
        };
        let request = call.request();
        if matches!(request.inquiry(), Some(Inquiry::Log | Inquiry::Review)) {
            return self.0.execute(operation, scope).await;
        }
        let Some(access) = attached.downcast_ref::<Access>() else {
            let cache = attached
                .clone()
                .downcast::<Cache>()
                .ok()
                .filter(|_| request.verb.is_mutating());
            let write = cache
                .as_ref()
                .map(|cache| Write::of_request(cache, request, None));
            let response = self.0.execute(operation, scope).await;
            if let Some(write) = write {
                write.finish_request(request, scope, &response);
            }
            return response;
        };
        let resource = access.cache.state().resources.of(request);
        let query = Arc::new(Query::of(request, resource));
        let (readers, may_answer) = access.plan(call);
        if may_answer || !readers.is_empty() {
            access.watch(&query, scope).await;
        }
        let answer = match request.verb.is_mutating() {
            _ if !may_answer => None,
            true => access.skip(call, &query).map(Ok),
            false => access.read(call, &query, readers),
        };
        access
            .is_answered
            .store(answer.is_some(), Ordering::Relaxed);
        if let Some(answer) = answer {
            access.hide_secrets(&query);
            return answer;
        }
        let unserved = Arc::new(Unserved::default());
        let scope = &Scope {
            cache: Some(unserved.clone()),
            ..scope.clone()
        };
        if request.verb.is_mutating() {
            access.note_write(&query, may_answer);
            let dependency =
                may_answer.then(|| InFlight::new(&access.cache, query.clone(), readers));
            access.hide_secrets(&query);
            let write = Write::of_request(&access.cache, request, dependency);
            let response = self.0.execute(operation, scope).await;
            write.finish_request(request, scope, &response);
            if unserved.is_set() {
                access.await_kind(&query, readers);
            }
            return response;
        }
        let mut dependency = InFlight::new(&access.cache, query.clone(), readers);
        access.hide_secrets(&query);
        let response = self.0.execute(operation, scope).await;
        dependency.result = (!readers.is_empty()).then(|| match &response {
            Ok(response) => Fingerprint::of_response(&query.part, &response.query_objects),
            Err(fault) => match fault.status {
                _ if unserved.is_set() => Fingerprint::UNSERVED,
                Some(404) => Fingerprint::default(),
                Some(status) if is_refusal(status) => Fingerprint::of_refusal(status),
                _ => Fingerprint::FAILED,
            },
        });
        if response.is_ok() {
            access.cache.state().watches.on_served(&query);
        }
        drop(dependency);
        response
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.0.probe().await
    }
}

impl Access {
    /// Returns the objects that depend on a request, and whether the cache may answer it.
    fn plan(&self, call: &KubernetesCall) -> (&[ObjectRef], bool) {
        let (request, configurator) = (call.request(), &self.cache.parts.configurator);
        let watch = WatchUse::of(configurator, request.verb, request.subresource.as_deref());
        let (is_tracked, may_answer) = if request.verb.is_mutating() {
            let may_skip = watch.answers && self.is_repeatable && unchanged::may_skip(call);
            (may_skip, may_skip)
        } else {
            let is_cached = request.cached || configurator.cache.reads && !request.live;
            let is_followed = request
                .follow
                .as_ref()
                .is_none_or(|paths| !paths.is_empty());
            (
                watch.tracks && self.is_repeatable && is_followed,
                watch.answers && is_cached && !request.plural.is_empty(),
            )
        };
        (
            if is_tracked {
                self.objects.as_slice()
            } else {
                &[]
            },
            may_answer,
        )
    }

    async fn watch(&self, query: &Query, scope: &Scope) {
        if self.is_of_webhook {
            return self.cache.start_watch(query);
        }
        let watching = self.cache.watch(query);
        match scope.timeout {
            Some(timeout) => tokio::time::timeout(timeout / 2, watching)
                .await
                .unwrap_or_default(),
            None => watching.await,
        }
    }

    /// Answers a read as the server would, or returns `None`.
    fn read(
        &self,
        call: &KubernetesCall,
        query: &Arc<Query>,
        readers: &[ObjectRef],
    ) -> Option<Result<SinkResponse, Fault>> {
        let configurator = &self.cache.parts.configurator;
        let mut state = self.cache.state();
        let answer = state.watches.answer(query).and_then(|answer| {
            let is_missing = !query.is_list() && answer.objects.is_empty();
            let shows_absence = is_missing || query.is_list();
            // A machine can store what it has read, and delete much later. It therefore gets no unconfirmed absence.
            let mut rules = configurator.capabilities.kubernetes.iter();
            let may_prune_later = configurator.machine.is_some()
                && (configurator.sets.is_some()
                    || rules.any(|rule| rule.verbs.contains(&KubernetesVerb::Delete)));
            let response = SinkResponse {
                query_objects: answer
                    .objects
                    .iter()
                    .filter_map(|object| object.json.clone())
                    .collect(),
                ..SinkResponse::default()
            };
            if shows_absence && may_prune_later
                || is_missing && (self.is_of_webhook || !configurator.cache.is_enabled())
                || response.size() > MAX_RESPONSE_SIZE as u64
            {
                return None;
            }
            if shows_absence && configurator.machine.is_none() {
                state
                    .absences
                    .record_read(&self.objects, query, &answer.objects);
            }
            let result = Fingerprint::of_cached(&query.part, &answer.objects);
            self.cache
                .track(&mut state, query, readers, Progress::Cached(result));
            Some(if is_missing {
                Err(not_found(call, query))
            } else {
                Ok(response)
            })
        });
        state.metrics.read(answer.is_some());
        answer
    }

    /// Returns the response to a write that would change nothing.
    fn skip(&self, call: &KubernetesCall, query: &Arc<Query>) -> Option<SinkResponse> {
        let object = self
            .cache
            .look_up(query, &self.objects)?
            .first()?
            .json
            .clone()?;
        if !unchanged::changes_nothing(call, &self.cache.parts.configurator.key, object.as_str()) {
            return None;
        }
        self.cache.state().metrics.write_skipped();
        Some(SinkResponse {
            query_objects: vec![object],
            ..SinkResponse::default()
        })
    }

    fn note_write(&self, target: &Query, is_tracked: bool) {
        let mut state = self.cache.state();
        for object in &self.objects {
            state.absences.record_write(object, target);
            if !is_tracked {
                state.dependencies.release_target(object, target);
            }
        }
    }

    /// Makes the writers of an unserved target run again when the server serves it.
    fn await_kind(&self, target: &Arc<Query>, writers: &[ObjectRef]) {
        let mut state = self.cache.state();
        // A poll of the target is a list, which gets the same answer as the watch.
        if state.watches.is_unserved(target) {
            self.cache.track(
                &mut state,
                target,
                writers,
                Progress::Cached(Fingerprint::UNSERVED),
            );
        }
    }

    /// Keeps a secret in the name or the selectors of a dependency out of the log and the trigger.
    fn hide_secrets(&self, query: &Query) {
        let has_secret = |text: &str| self.redactor.redact(text) != text;
        if !self.redactor.is_empty()
            && [query.to_string().as_str(), query.labels(), query.fields()]
                .into_iter()
                .any(has_secret)
        {
            let redacted = self.redactor.redact(&query.to_string());
            self.cache.state().dependencies.describe(query, &redacted);
        }
    }
}

fn not_found(call: &KubernetesCall, query: &Query) -> Fault {
    let message = format!(
        "{call}: {} {:?} not found (NotFound)",
        query.widened(""),
        query.key.name
    );
    Fault::new(FaultKind::ResourceNotFound, message).with_status(404)
}
