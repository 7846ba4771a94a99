//! The parts of a call that modules, servers and users wrote, and that can therefore contain secrets.

use std::slice;

use configurator_cluster::objects::text;
use configurator_core::desired::{Content, DesiredEntry, DesiredSet, PipelinePlan};
use configurator_core::document::Document;
use configurator_core::endpoint::secret_fields::SecretFields;
use configurator_core::handler::{
    CallFault, Cause, Context, HandlerInput, HandlerOutput, HandlerState, Outcome, ResourceObject,
    WatchedObject,
};
use configurator_core::request::{
    ConfigAppConf, ConfigBasic, ConfigOperation, ConfigResource, ConfigTwoLayers, HttpRequest,
    Operation, Readiness, Request, SinkName,
};
use configurator_core::result::{HttpResponse, RequestResult, ResultEntry};

use crate::telemetry::redaction::is_container_output;

/// A part of a call.
pub enum Part<'p> {
    /// A document of any kind.
    Document(&'p mut Document),
    /// A response from the secret store.
    SecretResponse(&'p mut Document),
    /// The value of a secret.
    Secret(&'p mut Document),
    /// A Kubernetes Secret, or a patch to one.
    KubernetesSecret(&'p mut Document),
    /// The result of a command, or a log.
    Output(&'p mut Document),
    /// A plain string.
    Text(&'p mut String),
    /// The standard input of a command.
    Stdin(&'p mut Vec<u8>),
    /// An HTTP body.
    Body(&'p mut Vec<u8>),
    /// An HTTP body with secrets at known places.
    SecretBody(SecretFields, &'p mut Vec<u8>),
    /// A name that a module chose, and later uses for lookups.
    Name(&'p str),
}

/// Returns the parts of a handler's input.
pub fn of_input(input: &mut HandlerInput) -> Vec<Part<'_>> {
    let HandlerInput {
        resource_object,
        request_results,
        pass_through_args,
        last,
        outputs,
        plan,
        context,
    } = input;
    let mut parts = Vec::new();
    let watched: &mut [WatchedObject] = match resource_object {
        ResourceObject::One(object) => slice::from_mut(object),
        ResourceObject::Batch(batch) => batch,
    };
    let objects = watched.iter_mut().map(|watched| &mut watched.object);
    parts.extend(objects.map(Part::Document));
    of_result_entries(request_results, &mut parts);
    for (name, arg) in pass_through_args {
        parts.extend([Part::Name(name), Part::Document(arg)]);
    }
    parts.extend(outputs.iter_mut().map(|(_, output)| Part::Document(output)));
    if let Some(HandlerState {
        error,
        data,
        request_results,
        start_time: _,
        end_time: _,
        done: _,
        failed: _,
        fatal: _,
    }) = last
    {
        parts.extend(error.as_mut().map(|error| Part::Text(&mut error.message)));
        parts.extend(data.as_mut().map(Part::Document));
        of_result_entries(request_results, &mut parts);
    }
    parts.extend(plan.iter_mut().flat_map(of_plan));
    let Context {
        parameters, cause, ..
    } = context;
    parts.push(Part::Document(parameters));
    if let Cause::Signal(signal) = cause {
        parts.extend(signal.data.as_mut().map(Part::Document));
    }
    parts
}

/// Returns the parts of the plan that a step of a pipeline receives.
pub fn of_plan(PipelinePlan { requests, desired }: &mut PipelinePlan) -> Vec<Part<'_>> {
    let mut parts = Vec::new();
    of_requests(&mut requests.resource_requests, &mut parts);
    if let Some(desired) = desired {
        of_set(desired, &mut parts);
    }
    parts
}

/// Returns the parts of the request results in a handler's input.
pub fn of_answers(input: &mut HandlerInput) -> Vec<Part<'_>> {
    let mut parts = Vec::new();
    of_result_entries(&mut input.request_results, &mut parts);
    parts
}

/// Returns the parts of request results.
pub fn of_results(results: &mut [RequestResult]) -> Vec<Part<'_>> {
    let mut parts = Vec::new();
    results
        .iter_mut()
        .for_each(|result| of_result(result, &mut parts));
    parts
}

fn of_result_entries<'p>(entries: &'p mut [(String, ResultEntry)], parts: &mut Vec<Part<'p>>) {
    for (name, entry) in entries {
        parts.push(Part::Name(name));
        let results = match entry {
            ResultEntry::One(result) => slice::from_mut(result),
            ResultEntry::Group(results) => results,
        };
        for result in results {
            of_result(result, parts);
        }
    }
}

fn of_result<'p>(result: &'p mut RequestResult, parts: &mut Vec<Part<'p>>) {
    let RequestResult {
        request_name,
        sink,
        query_objects,
        error,
        http_response,
        is_declarative: _,
        created: _,
        finished: _,
    } = result;
    parts.push(Part::Name(request_name));
    let part: fn(&'p mut Document) -> Part<'p> = match sink {
        SinkName::Secretstore => Part::SecretResponse,
        SinkName::Kubernetes if query_objects.iter().all(is_container_output) => Part::Output,
        SinkName::Kubernetes | SinkName::Configstore | SinkName::Http | SinkName::Extension => {
            Part::Document
        }
    };
    parts.extend(query_objects.iter_mut().map(part));
    parts.extend(error.as_mut().map(|error| Part::Text(&mut error.message)));
    if let Some(HttpResponse {
        status: _,
        headers,
        body,
    }) = http_response
    {
        let body = match SecretFields::of(headers) {
            Some(fields) => Part::SecretBody(fields, body),
            None => Part::Body(body),
        };
        parts.extend(headers.iter_mut().map(|(_, value)| Part::Text(value)));
        parts.push(body);
    }
}

/// Returns the parts of a handler's output or fault.
pub fn of_call_result(result: &mut Result<HandlerOutput, CallFault>) -> Vec<Part<'_>> {
    match result {
        Ok(output) => of_output(output),
        Err(CallFault::Handler(error)) => vec![Part::Text(&mut error.message)],
        Err(
            CallFault::Trap { message }
            | CallFault::Deadline { message, .. }
            | CallFault::Memory { message, .. }
            | CallFault::Stack { message }
            | CallFault::InvalidOutput { message },
        ) => vec![Part::Text(message)],
        Err(
            CallFault::InputTooLarge { .. }
            | CallFault::OutputTooLarge { .. }
            | CallFault::StatusTooLarge { .. }
            | CallFault::UnknownHandler { .. }
            | CallFault::Host { .. },
        ) => Vec::new(),
    }
}

/// Returns the parts of a handler's output.
pub fn of_output(output: &mut HandlerOutput) -> Vec<Part<'_>> {
    let HandlerOutput {
        requests,
        pass_through_args,
        outcome,
        statuses,
        data,
        events,
        progress,
        output,
        details,
        desired,
        reads,
        next: _,
        remove_from_plan: _,
    } = output;
    let mut parts = Vec::new();
    of_requests(&mut requests.resource_requests, &mut parts);
    of_requests(reads, &mut parts);
    if let Some(desired) = desired {
        of_set(desired, &mut parts);
    }
    for (name, arg) in pass_through_args {
        parts.extend([Part::Name(name), Part::Document(arg)]);
    }
    if let Outcome::Failed(error) = outcome {
        parts.push(Part::Text(&mut error.message));
    }
    let statuses = statuses.iter_mut().map(|update| &mut update.status);
    let documents = statuses.chain(data).chain(output).chain(details);
    parts.extend(documents.map(Part::Document));
    for event in events {
        parts.extend([&mut event.reason, &mut event.message].map(Part::Text));
    }
    parts.extend(
        progress
            .as_mut()
            .map(|progress| Part::Text(&mut progress.message)),
    );
    parts
}

fn of_requests<'p>(requests: &'p mut [Request], parts: &mut Vec<Part<'p>>) {
    for request in requests {
        let Request {
            name,
            group_by,
            depends_on,
            ready_when,
            operation,
            ..
        } = request;
        parts.push(Part::Name(name));
        parts.extend(group_by.as_deref().map(Part::Name));
        parts.extend(depends_on.iter().map(|name| Part::Name(name)));
        of_readiness(ready_when, parts);
        of_operation(operation, parts);
    }
}

fn of_readiness<'p>(readiness: &'p mut Option<Readiness>, parts: &mut Vec<Part<'p>>) {
    if let Some(Readiness::Expression(expression)) = readiness {
        parts.push(Part::Text(expression));
    }
}

fn of_set<'p>(set: &'p mut DesiredSet, parts: &mut Vec<Part<'p>>) {
    let DesiredSet {
        entries,
        pre_terminate,
        allow_empty: _,
        termination_policy: _,
        orders: _,
    } = set;
    for entry in entries {
        let DesiredEntry {
            name,
            content,
            depends_on,
            ready_when,
            failed_when,
            ..
        } = entry;
        parts.push(Part::Name(name));
        parts.extend(depends_on.iter().map(|name| Part::Name(name)));
        of_readiness(ready_when, parts);
        parts.extend(failed_when.as_mut().map(Part::Text));
        of_content(content, parts);
    }
    of_requests(pre_terminate, parts);
}

fn of_content<'p>(content: &'p mut Content, parts: &mut Vec<Part<'p>>) {
    match content {
        Content::Kubernetes(object) => {
            let part = match is_secret(object) {
                true => Part::KubernetesSecret,
                false => Part::Document,
            };
            parts.push(part(object));
        }
        Content::Config(config) => {
            parts.extend(config.partition.as_mut().map(Part::Text));
            of_config(&mut config.write, parts);
        }
        Content::Secret(secret) => {
            parts.push(Part::Text(&mut secret.name));
            parts.extend(secret.partition.as_mut().map(Part::Text));
            parts.extend(secret.value.as_mut().map(Part::Secret));
        }
    }
}

/// Returns whether a document is a Kubernetes Secret.
fn is_secret(object: &Document) -> bool {
    let object = object.to_value();
    text(&object, "/kind") == "Secret" && text(&object, "/apiVersion") == "v1"
}

fn of_config<'p>(operation: &'p mut ConfigOperation, parts: &mut Vec<Part<'p>>) {
    let (location, value) = match operation {
        ConfigOperation::Resource(ConfigResource { name, value, .. }) => {
            ([Some(name), None], value)
        }
        ConfigOperation::AppConf(ConfigAppConf { key, value, .. })
        | ConfigOperation::Basic(ConfigBasic { key, value, .. }) => ([Some(key), None], value),
        ConfigOperation::TwoLayers(ConfigTwoLayers {
            second_path,
            third_path,
            value,
            ..
        }) => ([Some(second_path), Some(third_path)], value),
    };
    parts.extend(location.into_iter().flatten().chain(value).map(Part::Text));
}

fn of_operation<'p>(operation: &'p mut Operation, parts: &mut Vec<Part<'p>>) {
    match operation {
        Operation::Kubernetes(request) => {
            let part: fn(&'p mut Document) -> Part<'p> =
                match (request.group.as_str(), request.plural.as_str()) {
                    ("", "secrets") => Part::KubernetesSecret,
                    _ => Part::Document,
                };
            parts.extend(request.body.as_mut().map(part));
            let selectors = [&mut request.field_selector, &mut request.label_selector];
            parts.extend(selectors.into_iter().flatten().map(Part::Text));
            parts.extend(request.follow.iter_mut().flatten().map(Part::Text));
            parts.extend([&mut request.namespace, &mut request.name].map(Part::Text));
        }
        Operation::Config(request) => {
            parts.extend(request.partition.as_mut().map(Part::Text));
            for operation in &mut request.operations {
                of_config(operation, parts);
            }
        }
        Operation::Secret(request) => {
            parts.push(Part::Text(&mut request.name));
            parts.extend(request.partition.as_mut().map(Part::Text));
            parts.extend(request.value.as_mut().map(Part::Secret));
        }
        Operation::Http(HttpRequest {
            method: _,
            url,
            headers,
            body,
        }) => {
            parts.push(Part::Text(url));
            parts.extend(headers.iter_mut().map(|(_, value)| Part::Text(value)));
            parts.extend(body.as_mut().map(Part::Body));
        }
        Operation::Exec(request) => {
            parts.extend([&mut request.pod.namespace, &mut request.pod.name].map(Part::Text));
            parts.extend(
                request
                    .command
                    .iter_mut()
                    .chain(&mut request.container)
                    .map(Part::Text),
            );
            parts.extend(request.stdin.as_mut().map(Part::Stdin));
        }
        Operation::Extension(request) => {
            parts.push(Part::Text(&mut request.target));
            parts.extend(request.body.as_mut().map(Part::Document));
        }
    }
}
