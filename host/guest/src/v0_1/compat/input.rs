//! A handler's input. The contract has no extensions, so their results appear as those of HTTP endpoints.

use wasmtime::component::{ComponentType, Lower};

use super::output::Requests;
use crate::v0_1::bindings::configurator::handler::{requests, types};
use crate::v0_1::wit;

#[derive(ComponentType, Lower)]
#[component(record)]
pub(crate) struct HandlerInput {
    #[component(name = "resource-object")]
    resource_object: wit::ResourceObject,
    #[component(name = "request-results")]
    request_results: Vec<(String, ResultEntry)>,
    #[component(name = "pass-through-args")]
    pass_through_args: Vec<(String, String)>,
    last: Option<HandlerState>,
    outputs: Vec<(String, String)>,
    plan: Option<Requests>,
    context: wit::Context,
}

#[derive(ComponentType, Lower)]
#[component(record)]
pub(crate) struct HandlerState {
    #[component(name = "start-time")]
    start_time: Option<String>,
    #[component(name = "end-time")]
    end_time: Option<String>,
    done: bool,
    failed: bool,
    fatal: bool,
    error: Option<wit::HandlerError>,
    data: Option<String>,
    #[component(name = "request-results")]
    request_results: Vec<(String, ResultEntry)>,
}

#[derive(ComponentType, Lower)]
#[component(variant)]
#[allow(clippy::large_enum_variant, reason = "the contract defines the cases")]
pub(crate) enum ResultEntry {
    #[component(name = "one")]
    One(RequestResult),
    #[component(name = "group")]
    Group(Vec<RequestResult>),
}

#[derive(ComponentType, Lower)]
#[component(record)]
pub(crate) struct RequestResult {
    #[component(name = "request-name")]
    request_name: String,
    #[component(name = "request-sink")]
    request_sink: RequestSink,
    #[component(name = "is-declarative")]
    is_declarative: bool,
    #[component(name = "query-objects")]
    query_objects: Vec<String>,
    #[component(name = "created-timestamp")]
    created_timestamp: String,
    #[component(name = "finished-timestamp")]
    finished_timestamp: Option<String>,
    error: Option<RequestError>,
    #[component(name = "http-response")]
    http_response: Option<requests::HttpResponse>,
}

#[derive(Clone, Copy, ComponentType, Lower)]
#[component(enum)]
#[repr(u8)]
pub(crate) enum RequestSink {
    #[component(name = "kubernetes")]
    Kubernetes,
    #[component(name = "configstore")]
    Configstore,
    #[component(name = "secretstore")]
    Secretstore,
    #[component(name = "http")]
    Http,
}

#[derive(ComponentType, Lower)]
#[component(record)]
pub(crate) struct RequestError {
    kind: ErrorKind,
    message: String,
    retryable: bool,
    status: Option<u16>,
}

#[derive(Clone, Copy, ComponentType, Lower)]
#[component(enum)]
#[repr(u8)]
pub(crate) enum ErrorKind {
    #[component(name = "retry-exceed-limit")]
    RetryExceedLimit,
    #[component(name = "resource-generic")]
    ResourceGeneric,
    #[component(name = "resource-not-found")]
    ResourceNotFound,
    #[component(name = "resource-conflict")]
    ResourceConflict,
    #[component(name = "resource-mutation")]
    ResourceMutation,
    #[component(name = "resource-permission")]
    ResourcePermission,
    #[component(name = "unsupported-resource-operation")]
    UnsupportedResourceOperation,
    #[component(name = "api-server-unavailable")]
    ApiServerUnavailable,
    #[component(name = "configstore-unavailable")]
    ConfigstoreUnavailable,
    #[component(name = "secretstore-unavailable")]
    SecretstoreUnavailable,
    #[component(name = "http-unavailable")]
    HttpUnavailable,
    #[component(name = "outcome-unknown")]
    OutcomeUnknown,
    #[component(name = "not-sent")]
    NotSent,
}

impl From<wit::HandlerInput> for HandlerInput {
    fn from(input: wit::HandlerInput) -> Self {
        Self {
            resource_object: input.resource_object,
            request_results: entries(input.request_results),
            pass_through_args: input.pass_through_args,
            last: input.last.map(Into::into),
            outputs: input.outputs,
            // No host ever passed a plan in this form. In a pipeline, the handler only adds to the plan.
            plan: None,
            context: input.context,
        }
    }
}

impl From<wit::HandlerState> for HandlerState {
    fn from(state: wit::HandlerState) -> Self {
        Self {
            start_time: state.start_time,
            end_time: state.end_time,
            done: state.done,
            failed: state.failed,
            fatal: state.fatal,
            error: state.error,
            data: state.data,
            request_results: entries(state.request_results),
        }
    }
}

fn entries(entries: Vec<(String, wit::ResultEntry)>) -> Vec<(String, ResultEntry)> {
    let convert = |entry| match entry {
        wit::ResultEntry::One(result) => ResultEntry::One(result.into()),
        wit::ResultEntry::Group(results) => {
            ResultEntry::Group(results.into_iter().map(Into::into).collect())
        }
    };
    entries
        .into_iter()
        .map(|(key, entry)| (key, convert(entry)))
        .collect()
}

impl From<requests::RequestResult> for RequestResult {
    fn from(result: requests::RequestResult) -> Self {
        Self {
            request_name: result.request_name,
            request_sink: match result.request_sink {
                types::RequestSink::Kubernetes => RequestSink::Kubernetes,
                types::RequestSink::Configstore => RequestSink::Configstore,
                types::RequestSink::Secretstore => RequestSink::Secretstore,
                types::RequestSink::Http | types::RequestSink::Extension => RequestSink::Http,
            },
            is_declarative: result.is_declarative,
            query_objects: result.query_objects,
            created_timestamp: result.created_timestamp,
            finished_timestamp: result.finished_timestamp,
            error: result.error.map(Into::into),
            http_response: result.http_response,
        }
    }
}

impl From<types::RequestError> for RequestError {
    fn from(error: types::RequestError) -> Self {
        use types::ErrorKind as Current;
        Self {
            kind: match error.kind {
                Current::RetryExceedLimit => ErrorKind::RetryExceedLimit,
                Current::ResourceGeneric => ErrorKind::ResourceGeneric,
                Current::ResourceNotFound => ErrorKind::ResourceNotFound,
                Current::ResourceConflict => ErrorKind::ResourceConflict,
                Current::ResourceMutation => ErrorKind::ResourceMutation,
                Current::ResourcePermission => ErrorKind::ResourcePermission,
                Current::UnsupportedResourceOperation => ErrorKind::UnsupportedResourceOperation,
                Current::ApiServerUnavailable => ErrorKind::ApiServerUnavailable,
                Current::ConfigstoreUnavailable => ErrorKind::ConfigstoreUnavailable,
                Current::SecretstoreUnavailable => ErrorKind::SecretstoreUnavailable,
                Current::HttpUnavailable | Current::ExtensionUnavailable => {
                    ErrorKind::HttpUnavailable
                }
                Current::OutcomeUnknown => ErrorKind::OutcomeUnknown,
                Current::NotSent => ErrorKind::NotSent,
            },
            message: error.message,
            retryable: error.retryable,
            status: error.status,
        }
    }
}
