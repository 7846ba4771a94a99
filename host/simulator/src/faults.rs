//! Scripted faults that are injected in front of the sinks, and scripted HTTP endpoints.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::glob;
use configurator_core::request::{
    KubernetesRequest, KubernetesVerb, Operation, SinkName, api_version,
};
use configurator_core::result::{Answer, HttpResponse};
use configurator_host::mutex::lock;
use configurator_host::objects;
use configurator_host::sinks::{Scope, Sink, Sinks, is_safe};
use kube::api::{Api, ApiResource, DynamicObject, Patch, PatchParams};
use kube::{Client, ResourceExt as _};
use serde_json::json;

use crate::answers::Answers;
use crate::scenario::{HttpAnswer, InjectedAnswer, InjectedFault};

/// The annotation that a simulated concurrent writer changes.
pub(super) const TOUCHED: &str = "simulator.configurator.dev/touched";

/// The remaining faults of a scenario.
pub(super) struct FaultScript {
    faults: Mutex<Vec<InjectedFault>>,
    /// The faults that an exploration adds. They are cleared when the repeat pass starts.
    tried: Mutex<Vec<InjectedFault>>,
    /// The observed requests, in order of first occurrence.
    requests: Mutex<Vec<SeenRequest>>,
    /// True during the repeat pass, when all work is done and nothing should change.
    is_repeated: AtomicBool,
    client: Client,
}

/// A request that reached the sinks, with the properties that a fault can match.
#[derive(Debug, Clone)]
pub(super) struct SeenRequest {
    pub(super) request: String,
    pub(super) object: String,
    pub(super) sink: SinkName,
    /// True if the request can get an empty response.
    pub(super) is_list: bool,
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
        tried: &[InjectedFault],
        client: Client,
    ) -> Arc<Self> {
        Arc::new(Self {
            faults: Mutex::new(faults.to_vec()),
            tried: Mutex::new(tried.to_vec()),
            requests: Mutex::default(),
            is_repeated: AtomicBool::new(false),
            client,
        })
    }

    /// Returns the requests observed so far.
    pub(super) fn requests(&self) -> Vec<SeenRequest> {
        lock(&self.requests).clone()
    }

    /// Starts the repeat pass. From now on, nothing should change and only the scenario's own faults apply.
    pub(super) fn repeat(&self) {
        lock(&self.tried).clear();
        self.is_repeated.store(true, Ordering::Relaxed);
    }

    fn is_repeated(&self) -> bool {
        self.is_repeated.load(Ordering::Relaxed)
    }

    fn see(&self, operation: &AuthorizedOperation, scope: &Scope, has_changed: bool) {
        let (is_list, is_contended) = match operation.operation() {
            Operation::Kubernetes(own) => {
                let is_list = own.verb == KubernetesVerb::List;
                (is_list, !is_list)
            }
            Operation::Config(_) | Operation::Secret(_) => (false, operation.is_mutating()),
            Operation::Http(_) | Operation::Extension(_) => (true, true),
        };
        let mut requests = lock(&self.requests);
        let known = requests
            .iter()
            .position(|known| known.request == scope.request_name && known.object == scope.object);
        let at = known.unwrap_or_else(|| {
            requests.push(SeenRequest {
                request: scope.request_name.clone(),
                object: scope.object.clone(),
                sink: operation.sink(),
                is_list,
                is_contended,
                times: 0,
                has_changed: false,
            });
            requests.len() - 1
        });
        let is_repeated = self.is_repeated();
        if let Some(known) = requests.get_mut(at) {
            known.times += u32::from(!is_repeated);
            known.has_changed |= is_repeated && has_changed;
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
        objects::of(self.client.clone(), &resource, &request.namespace)
    }

    /// Returns the resource version of the object that a request may change.
    async fn version(&self, operation: &AuthorizedOperation) -> Option<String> {
        let Operation::Kubernetes(request) = operation.operation() else {
            return None;
        };
        let found = self.objects(request).get_opt(&request.name).await;
        found.ok().flatten()?.resource_version()
    }

    /// Changes the object as a concurrent writer would, if the object exists.
    async fn touch(&self, request: &KubernetesRequest) {
        let requests = lock(&self.requests).clone();
        let number: u64 = requests.iter().map(|seen| u64::from(seen.times)).sum();
        let change = json!({"metadata": {"annotations": {TOUCHED: number.to_string()}}});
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
        let (mut tried, mut faults) = (lock(&self.tried), lock(&self.faults));
        let all = tried.iter_mut().chain(faults.iter_mut());
        let fitting = all.filter(|fault| {
            glob::matches(&fault.request, &scope.request_name)
                && glob::matches(&fault.object, &scope.object)
                && (fault.attempts.is_empty() || fault.attempts.contains(&scope.attempt))
        });
        // Each fault counts the occurrences of the request independently.
        let mut met = None;
        for fault in fitting {
            if fault.after > 0 {
                fault.after -= 1;
            } else if met.is_none() && fault.times != Some(0) {
                met = Some(fault);
            }
        }
        let fault = met?;
        if let Some(times) = &mut fault.times {
            *times -= 1;
        }
        if let Some(answer) = fault.answer {
            return Some(Injection::Answer(answer));
        }
        let mut injected = Fault::new(fault.kind?, fault.message.clone());
        injected.status = fault.status;
        injected.retry_after = fault.retry_after.map(Into::into);
        Some(Injection::Fault(injected))
    }
}

enum Injection {
    Fault(Fault),
    Answer(InjectedAnswer),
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
    ) -> Result<Answer, Fault> {
        match operation.operation() {
            Operation::Kubernetes(own) if own.verb == KubernetesVerb::Get => {
                let answer = self.inner.execute(operation, scope).await;
                self.script.touch(own).await;
                answer
            }
            Operation::Kubernetes(own) => {
                self.script.touch(own).await;
                self.inner.execute(operation, scope).await
            }
            Operation::Http(_) => Ok(Answer {
                query_objects: Vec::new(),
                http_response: Some(HttpResponse {
                    status: 409,
                    headers: Vec::new(),
                    body: Vec::new(),
                }),
                changed: false,
            }),
            // The concurrent writer sent the same request just before.
            Operation::Config(_) | Operation::Secret(_) | Operation::Extension(_) => {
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
    ) -> Result<Answer, Fault> {
        if configurator_host::workloads::is_controller(&scope.configurator) {
            return self.inner.execute(operation, scope).await;
        }
        let before = match self.script.is_repeated() {
            true => self.script.version(operation).await,
            false => None,
        };
        let answered = match self.script.next(scope) {
            Some(Injection::Fault(fault)) => Err(fault),
            Some(Injection::Answer(InjectedAnswer::Empty)) => {
                let answer = self.inner.execute(operation, scope).await;
                answer.map(|answer| Answer {
                    query_objects: Vec::new(),
                    http_response: answer.http_response.map(|response| HttpResponse {
                        body: Vec::new(),
                        ..response
                    }),
                    changed: answer.changed,
                })
            }
            Some(Injection::Answer(InjectedAnswer::Conflicting)) => {
                self.execute_with_conflict(operation, scope).await
            }
            None => self.inner.execute(operation, scope).await,
        };
        let has_changed = match operation.operation() {
            Operation::Kubernetes(_) if self.script.is_repeated() => {
                before != self.script.version(operation).await
            }
            // These methods are idempotent, and it is unknown whether they change anything.
            Operation::Http(own) if matches!(own.method.as_str(), "PUT" | "DELETE") => false,
            _ => answered.as_ref().is_ok_and(|answer| answer.changed),
        };
        self.script.see(operation, scope, has_changed);
        answered
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.inner.probe().await
    }
}

/// HTTP endpoints that return the remaining scripted responses of the scenario.
#[derive(Clone)]
pub(super) struct ScriptedHttp {
    answers: Answers<HttpAnswer>,
}

impl ScriptedHttp {
    pub(super) fn new(answers: &[HttpAnswer]) -> Self {
        Self {
            answers: Answers::new(answers),
        }
    }
}

#[async_trait]
impl Sink for ScriptedHttp {
    async fn execute(&self, operation: &AuthorizedOperation, _: &Scope) -> Result<Answer, Fault> {
        let Operation::Http(request) = operation.operation() else {
            return Err(Fault::new(
                FaultKind::UnsupportedResourceOperation,
                "not an HTTP request",
            ));
        };
        let fits = |answer: &HttpAnswer| {
            glob::matches(&answer.method, &request.method)
                && glob::matches(&answer.url, &request.url)
        };
        let Some(answer) = self.answers.next(fits) else {
            let message = format!(
                "the scenario has no response for {} {}",
                request.method, request.url
            );
            return Err(Fault::new(FaultKind::ResourceGeneric, message));
        };
        let headers = answer
            .headers
            .iter()
            .map(|(name, value)| (name.to_lowercase(), value.clone()))
            .collect();
        let response = HttpResponse {
            status: answer.status,
            headers,
            body: answer.body.clone().into_bytes(),
        };
        Ok(Answer {
            query_objects: Vec::new(),
            http_response: Some(response),
            changed: !is_safe(&request.method),
        })
    }

    async fn probe(&self) -> Result<(), Fault> {
        Ok(())
    }
}
