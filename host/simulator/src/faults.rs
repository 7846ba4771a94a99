//! Scripted faults that the simulator injects in front of the sinks, and scripted HTTP endpoints. A *sink* is the part of the host that
//! executes requests.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use async_trait::async_trait;
use configurator_cluster::objects;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::glob;
use configurator_core::request::{
    KubernetesRequest, KubernetesVerb, Operation, SinkName, api_version,
};
use configurator_core::result::{HttpResponse, SinkResponse};
use configurator_host::internal::testplane::Trigger;
use configurator_sinks::{Scope, Sink, Sinks, is_safe};
use kube::api::{Api, ApiResource, DynamicObject, Patch, PatchParams};
use kube::{Client, ResourceExt as _};
use parking_lot::Mutex;
use serde_json::json;

use crate::endless::EndlessFaults;
use crate::members::SentMembers;
use crate::responses::ScriptedResponses;
use crate::scenario::{InjectedFault, InjectedResponse, ScriptedHttpResponse};

/// The annotation that a simulated concurrent writer changes.
pub(super) const TOUCHED_ANNOTATION: &str = "simulator.configurator.dev/touched";

/// The number of requests that the message about an unused fault lists.
const MAX_NAMED: usize = 10;

/// The remaining faults of a scenario.
pub(super) struct FaultScript {
    faults: Mutex<Vec<Trigger<InjectedFault>>>,
    /// The faults that an exploration adds. The script clears them when the [repeat pass](Self::start_repeat_pass) starts.
    exploration_faults: Mutex<Vec<Trigger<InjectedFault>>>,
    /// The observed requests, in order of first occurrence.
    requests: Mutex<Vec<SeenRequest>>,
    /// True during the repeat pass, when all work is done and nothing should change.
    is_repeat_pass: AtomicBool,
    pub(super) endless: EndlessFaults,
    /// The members that the API has accepted.
    pub(super) members: SentMembers,
    client: Client,
}

/// A request that reached the sinks, with the properties that a fault can match.
#[derive(Debug, Clone)]
pub(super) struct SeenRequest {
    pub(super) request: String,
    pub(super) object: String,
    pub(super) sink: SinkName,
    /// True if the request can get an empty response.
    pub(super) can_be_empty: bool,
    /// True if a concurrent writer can interfere with the request.
    pub(super) is_contended: bool,
    /// The number of times that the request occurred before the repeat pass.
    pub(super) times: u32,
    /// True if the request changed something during the repeat pass.
    pub(super) has_changed: bool,
}

impl FaultScript {
    pub(super) fn new(
        faults: &[InjectedFault],
        exploration_faults: &[InjectedFault],
        endless: EndlessFaults,
        client: Client,
    ) -> Arc<Self> {
        let trigger = |fault: &InjectedFault| Trigger::new(fault.clone(), fault.after, fault.times);
        Arc::new(Self {
            faults: Mutex::new(faults.iter().map(trigger).collect()),
            exploration_faults: Mutex::new(exploration_faults.iter().map(trigger).collect()),
            requests: Mutex::default(),
            is_repeat_pass: AtomicBool::new(false),
            endless,
            members: SentMembers::default(),
            client,
        })
    }

    /// Returns the requests observed so far.
    pub(super) fn requests(&self) -> Vec<SeenRequest> {
        self.requests.lock().clone()
    }

    /// Describes each fault that has affected no request.
    pub(super) fn unused(&self) -> Vec<String> {
        let names = BTreeSet::from_iter(self.requests().into_iter().map(|seen| seen.request));
        let names = Vec::from_iter(names.iter().take(MAX_NAMED).map(|name| format!("{name:?}")));
        let sent = match names.is_empty() {
            true => "the host sent none".to_owned(),
            false => format!("the requests include {}", names.join(", ")),
        };
        let all = self.faults.lock();
        let unused = all
            .iter()
            .enumerate()
            .filter(|(_, fault)| fault.hits() == 0);
        Vec::from_iter(unused.map(|(index, fault)| {
            format!(
                "faults[{index}] for {:?} affected no request; {sent}",
                fault.rule.request
            )
        }))
    }

    /// Starts the repeat pass, in which a restarted host processes the objects again. From now on, nothing should change and only the
    /// scenario's own faults apply.
    pub(super) fn start_repeat_pass(&self) {
        self.exploration_faults.lock().clear();
        self.is_repeat_pass.store(true, Ordering::Relaxed);
    }

    fn is_repeat_pass(&self) -> bool {
        self.is_repeat_pass.load(Ordering::Relaxed)
    }

    fn record_request(&self, operation: &AuthorizedOperation, scope: &Scope, has_changed: bool) {
        let (can_be_empty, is_contended) = match operation.operation() {
            Operation::Exec(_) => (false, false),
            Operation::Kubernetes(kubernetes) if kubernetes.inquiry().is_some() => (false, false),
            Operation::Kubernetes(kubernetes) => {
                let is_list = kubernetes.verb == KubernetesVerb::List;
                (is_list, !is_list)
            }
            Operation::Config(_) | Operation::Secret(_) => (false, operation.is_mutating()),
            Operation::Http(_) | Operation::Extension(_) => (true, true),
        };
        let mut requests = self.requests.lock();
        let known = requests
            .iter()
            .position(|known| known.request == scope.request_name && known.object == scope.object);
        let index = known.unwrap_or_else(|| {
            requests.push(SeenRequest {
                request: scope.request_name.clone(),
                object: scope.object.clone(),
                sink: operation.sink(),
                can_be_empty,
                is_contended,
                times: 0,
                has_changed: false,
            });
            requests.len() - 1
        });
        let is_repeat_pass = self.is_repeat_pass();
        if let Some(known) = requests.get_mut(index) {
            known.times += u32::from(!is_repeat_pass);
            known.has_changed |= is_repeat_pass && has_changed;
        }
    }

    fn objects(&self, request: &KubernetesRequest) -> Api<DynamicObject> {
        let resource = ApiResource {
            group: request.group.clone(),
            version: request.version.clone(),
            api_version: api_version(&request.group, &request.version),
            kind: request.kind.clone(),
            plural: request.plural.clone(),
        };
        objects::api_for(self.client.clone(), &resource, &request.namespace)
    }

    /// Returns the resource version of the object that a request may change.
    async fn version(&self, operation: &AuthorizedOperation) -> Option<String> {
        let Operation::Kubernetes(request) = operation.operation() else {
            return None;
        };
        if request.inquiry().is_some() {
            return None;
        }
        let found = self.objects(request).get_opt(&request.name).await;
        found.ok().flatten()?.resource_version()
    }

    /// Changes the object as a concurrent writer would, if the object exists.
    async fn touch(&self, request: &KubernetesRequest) {
        let requests = self.requests.lock().clone();
        let number: u64 = requests.iter().map(|seen| u64::from(seen.times)).sum();
        let change = json!({"metadata": {"annotations": {TOUCHED_ANNOTATION: number.to_string()}}});
        // Ignore the error for a missing object.
        let _ = self
            .objects(request)
            .patch(
                &request.name,
                &PatchParams::default(),
                &Patch::Merge(change),
            )
            .await;
    }

    /// Wraps every sink with the fault script.
    pub(super) fn decorate(self: &Arc<Self>, sinks: Sinks) -> Sinks {
        sinks.wrap(|inner| FaultySink {
            inner,
            script: self.clone(),
        })
    }

    fn next(&self, scope: &Scope) -> Option<Injection> {
        let (mut exploration_faults, mut faults) =
            (self.exploration_faults.lock(), self.faults.lock());
        let all = exploration_faults.iter_mut().chain(faults.iter_mut());
        let fault = Trigger::fire(all, |fault| {
            glob::matches(&fault.request, &scope.request_name)
                && glob::matches(&fault.object, &scope.object)
                && (fault.attempts.is_empty() || fault.attempts.contains(&scope.attempt))
        })?;
        self.endless.count(fault, scope);
        if let Some(response) = fault.answer {
            return Some(Injection::Response(response));
        }
        let mut injected = Fault::new(fault.kind?, fault.message.clone());
        injected.status = fault.status;
        injected.retry_after = fault.retry_after.map(Into::into);
        Some(Injection::Fault(injected))
    }
}

enum Injection {
    Fault(Fault),
    Response(InjectedResponse),
}

struct FaultySink {
    inner: Arc<dyn Sink>,
    script: Arc<FaultScript>,
}

impl FaultySink {
    /// Executes a request with interference from a simulated concurrent writer.
    async fn execute_with_conflict(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        match operation.operation() {
            Operation::Kubernetes(request) if request.verb == KubernetesVerb::Get => {
                let response = self.inner.execute(operation, scope).await;
                self.script.touch(request).await;
                response
            }
            Operation::Kubernetes(request) => {
                self.script.touch(request).await;
                self.inner.execute(operation, scope).await
            }
            Operation::Http(_) => Ok(SinkResponse {
                query_objects: Vec::new(),
                http_response: Some(HttpResponse {
                    status: 409,
                    headers: Vec::new(),
                    body: Vec::new(),
                }),
                changed: false,
            }),
            // The concurrent writer sent the same request just before.
            Operation::Config(_)
            | Operation::Secret(_)
            | Operation::Extension(_)
            | Operation::Exec(_) => {
                let _ = self.inner.execute(operation, scope).await;
                self.inner.execute(operation, scope).await
            }
        }
    }
}

#[async_trait]
impl Sink for FaultySink {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        // A webhook reads outside any run. A fault there would only fail a step of the scenario.
        let is_of_webhook = scope.attempt == 0 && scope.request_name.contains('#');
        if is_of_webhook
            || configurator_host::internal::workloads::is_controller(&scope.configurator)
        {
            return self.inner.execute(operation, scope).await;
        }
        let before = match self.script.is_repeat_pass() {
            true => self.script.version(operation).await,
            false => None,
        };
        let result = match self.script.next(scope) {
            Some(Injection::Fault(fault)) => {
                // A scenario's fault replaces the request, unless it says that the outcome is unknown.
                scope
                    .exchange
                    .set_left(Some(fault.kind == FaultKind::OutcomeUnknown));
                Err(fault)
            }
            Some(Injection::Response(InjectedResponse::Empty)) => {
                let response = self.inner.execute(operation, scope).await;
                response.map(|response| SinkResponse {
                    query_objects: Vec::new(),
                    http_response: response.http_response.map(|http| HttpResponse {
                        body: Vec::new(),
                        ..http
                    }),
                    changed: response.changed,
                })
            }
            Some(Injection::Response(InjectedResponse::Conflicting)) => {
                self.execute_with_conflict(operation, scope).await
            }
            None => self.inner.execute(operation, scope).await,
        };
        let has_changed = match operation.operation() {
            Operation::Kubernetes(_) if self.script.is_repeat_pass() => {
                before != self.script.version(operation).await
            }
            // These methods are idempotent, and the simulator cannot tell whether they change anything.
            Operation::Http(http) if matches!(http.method.as_str(), "PUT" | "DELETE") => false,
            // Extensions and commands must be idempotent too, and a scripted response always reports a change.
            Operation::Extension(_) | Operation::Exec(_) => false,
            _ => result.as_ref().is_ok_and(|response| response.changed),
        };
        self.script.record_request(operation, scope, has_changed);
        if result.is_ok() {
            self.script.members.record(operation);
        }
        result
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.inner.probe().await
    }
}

/// HTTP endpoints that return the remaining scripted responses of the scenario.
#[derive(Clone)]
pub(super) struct ScriptedHttp {
    responses: ScriptedResponses<ScriptedHttpResponse>,
}

impl ScriptedHttp {
    pub(super) fn new(responses: &[ScriptedHttpResponse]) -> Self {
        Self {
            responses: ScriptedResponses::new(responses, |response| response.times),
        }
    }

    pub(super) fn unused(&self) -> Vec<String> {
        self.responses.unused("http")
    }
}

#[async_trait]
impl Sink for ScriptedHttp {
    fn needs_credentials(&self) -> bool {
        false
    }

    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        _: &Scope,
    ) -> Result<SinkResponse, Fault> {
        let Operation::Http(request) = operation.operation() else {
            return Err(Fault::new(
                FaultKind::UnsupportedResourceOperation,
                "not an HTTP request",
            ));
        };
        let matches = |response: &ScriptedHttpResponse| {
            glob::matches(&response.method, &request.method)
                && glob::matches(&response.url, &request.url)
        };
        let Some(response) = self.responses.next(matches) else {
            let message = format!(
                "the scenario has no response for {} {}; add one under `http`",
                request.method, request.url
            );
            return Err(Fault::new(FaultKind::ResourceGeneric, message));
        };
        let headers = response
            .headers
            .iter()
            .map(|(name, value)| (name.to_lowercase(), value.clone()))
            .collect();
        let response = HttpResponse {
            status: response.status,
            headers,
            body: response.body.clone().into_bytes(),
        };
        Ok(SinkResponse {
            query_objects: Vec::new(),
            http_response: Some(response),
            changed: !is_safe(&request.method),
        })
    }

    async fn probe(&self) -> Result<(), Fault> {
        Ok(())
    }
}
