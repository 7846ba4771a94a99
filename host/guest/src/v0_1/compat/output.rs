//! A handler's output.

use wasmtime::component::{ComponentType, Lift, Lower};

use crate::v0_1::bindings::configurator::handler::{desired, requests, types};
use crate::v0_1::wit;

#[derive(ComponentType, Lift)]
#[component(record)]
pub(crate) struct HandlerOutput {
    requests: Requests,
    #[component(name = "pass-through-args")]
    pass_through_args: Vec<(String, String)>,
    outcome: wit::Outcome,
    next: Option<String>,
    statuses: Vec<wit::StatusUpdate>,
    data: Option<String>,
    events: Vec<wit::Event>,
    progress: Option<wit::Progress>,
    output: Option<String>,
    details: Option<String>,
    desired: Option<DesiredSet>,
}

#[derive(ComponentType, Lift, Lower)]
#[component(record)]
pub(crate) struct Requests {
    #[component(name = "execute-strategy")]
    execute_strategy: Option<requests::ExecuteStrategy>,
    #[component(name = "resource-requests")]
    resource_requests: Vec<ResourceRequest>,
    #[component(name = "batch-error-strategy")]
    batch_error_strategy: Option<requests::BatchErrorStrategy>,
}

#[derive(ComponentType, Lift, Lower)]
#[component(record)]
pub(crate) struct ResourceRequest {
    #[component(name = "request-name")]
    request_name: String,
    #[component(name = "is-declarative")]
    is_declarative: bool,
    #[component(name = "group-by")]
    group_by: Option<String>,
    #[component(name = "bootstrap-dep")]
    bootstrap_dep: bool,
    of: Option<types::ObjectRef>,
    #[component(name = "on-error")]
    on_error: Option<requests::OnError>,
    #[component(name = "depends-on")]
    depends_on: Vec<String>,
    #[component(name = "ready-when")]
    ready_when: Option<Readiness>,
    once: bool,
    timeout: Option<u64>,
    operation: Operation,
}

#[derive(ComponentType, Lift, Lower)]
#[component(variant)]
pub(crate) enum Readiness {
    #[component(name = "exists")]
    Exists,
    #[component(name = "observed")]
    Observed,
    #[component(name = "expression")]
    Expression(String),
}

#[derive(ComponentType, Lift, Lower)]
#[component(variant)]
pub(crate) enum Operation {
    #[component(name = "kubernetes")]
    Kubernetes(requests::KubernetesResourceRequest),
    #[component(name = "config-resource")]
    ConfigResource(requests::ConfigResourceRequest),
    #[component(name = "config-app-conf")]
    ConfigAppConf(requests::ConfigAppConfRequest),
    #[component(name = "config-basic")]
    ConfigBasic(requests::ConfigBasicRequest),
    #[component(name = "config-two-layers")]
    ConfigTwoLayers(requests::ConfigTwoLayersRequest),
    #[component(name = "config-transaction")]
    ConfigTransaction(requests::ConfigTransaction),
    #[component(name = "secret")]
    Secret(SecretRequest),
    #[component(name = "http")]
    Http(requests::HttpRequest),
}

#[derive(ComponentType, Lift, Lower)]
#[component(record)]
pub(crate) struct SecretRequest {
    #[component(name = "secret-name")]
    secret_name: String,
    verb: SecretVerb,
    value: Option<String>,
}

#[derive(Clone, Copy, ComponentType, Lift, Lower)]
#[component(enum)]
#[repr(u8)]
#[allow(dead_code, reason = "wasmtime creates the cases from their numbers")]
pub(crate) enum SecretVerb {
    #[component(name = "get")]
    Get,
    #[component(name = "create")]
    Create,
    #[component(name = "delete")]
    Delete,
}

#[derive(ComponentType, Lift)]
#[component(record)]
pub(crate) struct DesiredSet {
    objects: Vec<DesiredObject>,
    #[component(name = "allow-empty")]
    allow_empty: bool,
}

#[derive(ComponentType, Lift)]
#[component(record)]
pub(crate) struct DesiredObject {
    name: String,
    object: String,
    #[component(name = "depends-on")]
    depends_on: Vec<String>,
    #[component(name = "ready-when")]
    ready_when: Option<Readiness>,
    retain: bool,
}

impl From<HandlerOutput> for wit::HandlerOutput {
    fn from(output: HandlerOutput) -> Self {
        Self {
            requests: output.requests.into(),
            pass_through_args: output.pass_through_args,
            outcome: output.outcome,
            next: output.next,
            statuses: output.statuses,
            data: output.data,
            events: output.events,
            progress: output.progress,
            output: output.output,
            details: output.details,
            desired: output.desired.map(Into::into),
            remove_from_plan: Vec::new(),
            reads: Vec::new(),
        }
    }
}

impl From<Requests> for requests::Requests {
    fn from(all: Requests) -> Self {
        Self {
            execute_strategy: all.execute_strategy,
            resource_requests: all.resource_requests.into_iter().map(Into::into).collect(),
            batch_error_strategy: all.batch_error_strategy,
        }
    }
}

impl From<ResourceRequest> for requests::ResourceRequest {
    fn from(request: ResourceRequest) -> Self {
        Self {
            request_name: request.request_name,
            is_declarative: request.is_declarative,
            group_by: request.group_by,
            bootstrap_dep: request.bootstrap_dep,
            of: request.of,
            on_error: request.on_error,
            depends_on: request.depends_on,
            ready_when: request.ready_when.map(Into::into),
            once: request.once,
            timeout: request.timeout,
            partition: None,
            operation: request.operation.into(),
        }
    }
}

impl From<Readiness> for requests::Readiness {
    fn from(readiness: Readiness) -> Self {
        match readiness {
            Readiness::Exists => Self::Exists,
            Readiness::Observed => Self::Observed,
            Readiness::Expression(text) => Self::Expression(text),
        }
    }
}

impl From<Operation> for requests::Operation {
    fn from(operation: Operation) -> Self {
        match operation {
            Operation::Kubernetes(request) => Self::Kubernetes(request),
            Operation::ConfigResource(request) => Self::ConfigResource(request),
            Operation::ConfigAppConf(request) => Self::ConfigAppConf(request),
            Operation::ConfigBasic(request) => Self::ConfigBasic(request),
            Operation::ConfigTwoLayers(request) => Self::ConfigTwoLayers(request),
            Operation::ConfigTransaction(request) => Self::ConfigTransaction(request),
            Operation::Secret(request) => Self::Secret(request.into()),
            Operation::Http(request) => Self::Http(request),
        }
    }
}

impl From<SecretRequest> for requests::SecretRequest {
    fn from(request: SecretRequest) -> Self {
        Self {
            secret_name: request.secret_name,
            verb: match request.verb {
                SecretVerb::Get => requests::SecretVerb::Get,
                SecretVerb::Create => requests::SecretVerb::Create,
                SecretVerb::Delete => requests::SecretVerb::Delete,
            },
            value: request.value,
            version: None,
        }
    }
}

impl From<DesiredSet> for desired::DesiredSet {
    fn from(set: DesiredSet) -> Self {
        Self {
            entries: set.objects.into_iter().map(Into::into).collect(),
            allow_empty: set.allow_empty,
            termination_policy: None,
            orders: None,
            pre_terminate: Vec::new(),
        }
    }
}

impl From<DesiredObject> for desired::DesiredEntry {
    fn from(entry: DesiredObject) -> Self {
        Self {
            name: entry.name,
            content: desired::Content::Kubernetes(entry.object),
            depends_on: entry.depends_on,
            ready_when: entry.ready_when.map(Into::into),
            failed_when: None,
            timeout: None,
            on_existing: None,
            on_conflict: None,
            on_immutable: None,
            ignored_paths: Vec::new(),
            on_delete: entry.retain.then_some(desired::OnDelete::Retain),
        }
    }
}
