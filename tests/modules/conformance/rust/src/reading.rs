//! Handlers that read input other than the object.

use configurator_sdk::{
    Cause, HandlerError, Input, Output, RequestResult, ResultEntry, WatchEvent,
};
use serde_json::{Map, Value, json};

use crate::parameter;

/// Returns a JSON summary of a result.
fn summarize(result: &RequestResult) -> Result<Value, HandlerError> {
    let objects: Vec<Value> = result.objects().unwrap_or_default();
    let error = result.error.as_ref().map(|error| {
        json!({
            "kind": kind(error.kind),
            "message": error.message,
            "retryable": error.retryable,
            "status": error.status,
        })
    });
    let response = result.http_response.as_ref().map(|response| {
        json!({
            "status": response.status,
            "type": response.header("Content-Type"),
            "body": String::from_utf8_lossy(&response.body),
        })
    });
    Ok(json!({
        "name": result.request_name,
        "declarative": result.is_declarative,
        "objects": objects,
        "error": error,
        "response": response,
        "created": result.created_timestamp,
        "finished": result.finished_timestamp,
    }))
}

/// Returns the kind as the contract spells it.
fn kind(kind: configurator_sdk::ErrorKind) -> &'static str {
    use configurator_sdk::ErrorKind as Kind;
    match kind {
        Kind::RetryExceedLimit => "retry-exceed-limit",
        Kind::ResourceGeneric => "resource-generic",
        Kind::ResourceNotFound => "resource-not-found",
        Kind::ResourceConflict => "resource-conflict",
        Kind::ResourceMutation => "resource-mutation",
        Kind::ResourcePermission => "resource-permission",
        Kind::UnsupportedResourceOperation => "unsupported-resource-operation",
        Kind::ApiServerUnavailable => "api-server-unavailable",
        Kind::ConfigstoreUnavailable => "configstore-unavailable",
        Kind::SecretstoreUnavailable => "secretstore-unavailable",
        Kind::HttpUnavailable => "http-unavailable",
        Kind::ExtensionUnavailable => "extension-unavailable",
        Kind::OutcomeUnknown => "outcome-unknown",
        Kind::NotSent => "not-sent",
    }
}

/// Reports each result in order. Also reports whether the request `wanted` found its target, and whether a result named `absent` exists.
pub fn results(input: &Input) -> Result<Output, HandlerError> {
    let mut summaries = Vec::new();
    for (_, entry) in &input.request_results {
        match entry {
            ResultEntry::One(result) => summaries.push(summarize(result)?),
            ResultEntry::Group(group) => {
                for result in group {
                    summaries.push(summarize(result)?);
                }
            }
        }
    }
    let found = input.result("wanted")?.found()?.is_some();
    let absent = input.result_opt("absent").is_some();
    Output::new()
        .pass("all", &summaries)?
        .pass("found", &found)?
        .pass("absent", &absent)
}

pub fn groups(input: &Input) -> Result<Output, HandlerError> {
    let names = |group: &[RequestResult]| -> Vec<String> {
        group
            .iter()
            .map(|result| result.request_name.clone())
            .collect()
    };
    let pods = input.group("pods")?;
    let failed = pods.iter().filter(|result| result.error.is_some()).count();
    Output::new()
        .pass("pods", &names(pods))?
        .pass("failed", &failed)?
        .pass("none", &names(input.group_opt("none")))
}

/// Reads the result `asked`, the group `asked`, or the object's watch event, depending on the parameter `read`.
pub fn reads(input: &Input) -> Result<Output, HandlerError> {
    let names = |group: &[RequestResult]| -> Vec<String> {
        group
            .iter()
            .map(|result| result.request_name.clone())
            .collect()
    };
    let read: Value = match parameter(input, "read")?.as_str() {
        "succeeded" => {
            input.result("asked")?.succeeded()?;
            true.into()
        }
        "object" => input.result("asked")?.object()?,
        "objects" => input.result("asked")?.objects::<Value>()?.into(),
        "json" => input.result("asked")?.response()?.json()?,
        "group" => names(input.group("asked")?).into(),
        "answers" => names(input.answers("asked")).into(),
        _ => match input.event() {
            WatchEvent::Added => "added",
            WatchEvent::Modified => "modified",
            WatchEvent::Deleted => "deleted",
            WatchEvent::Resync => "resync",
        }
        .into(),
    };
    Output::new().pass("read", &read)
}

/// Reads and increments one argument, and passes on another unchanged.
pub fn arguments(input: &Input) -> Result<Output, HandlerError> {
    let count: u64 = input.arg("count")?;
    let raw = input.arg_json("raw").unwrap_or("null");
    Output::new()
        .pass("count", &(count + 1))
        .map(|output| output.pass_json("raw", raw))
}

pub fn context(input: &Input) -> Result<Output, HandlerError> {
    let context = &input.context;
    let (cause, detail) = match &context.cause {
        Cause::Entered => ("entered", Value::Null),
        Cause::Retry => ("retry", Value::Null),
        Cause::Again => ("again", Value::Null),
        Cause::Timer => ("timer", Value::Null),
        Cause::Recovered => ("recovered", Value::Null),
        Cause::Signal(signal) => {
            let data = signal.data.as_deref().unwrap_or("null");
            let data: Value = serde_json::from_str(data)?;
            ("signal", json!({"name": signal.name, "data": data}))
        }
        Cause::Changed(key) => (
            "changed",
            json!([key.group, key.version, key.plural, key.namespace, key.name]),
        ),
    };
    let parameters: Value = input.parameters()?;
    Ok(Output::new().data(json!({
        "configurator": context.configurator,
        "phase": context.phase,
        "node": context.node,
        "entry": context.entry,
        "attempt": context.attempt,
        "cause": cause,
        "detail": detail,
        "now": context.now,
        "seed": context.seed.to_string(),
        "runId": context.run_id,
        "parameters": parameters,
    })))
}

/// Increments the counter in the data that the handler's previous invocation stored. Reports the last failure, the response to `ask`, and
/// the output of the step named by the parameter `step`.
pub fn state(input: &Input) -> Result<Output, HandlerError> {
    let notes: Option<Value> = input.notes()?;
    let count = notes.as_ref().and_then(|notes| notes["count"].as_u64());
    let mut details = Map::new();
    if let Some(last) = &input.last {
        details.insert("failed".into(), last.failed.into());
        details.insert("fatal".into(), last.fatal.into());
        let message = last.error.as_ref().map(|error| error.message.clone());
        details.insert("error".into(), message.into());
    }
    let response: Option<Value> = match input.answer("ask") {
        Some(response) => Some(response.object()?),
        None => None,
    };
    let step: Value = input.output_of(&parameter(input, "step")?)?;
    Ok(Output::new()
        .data(json!({"count": count.unwrap_or_default() + 1}))
        .output(json!({"answer": response, "step": step}))
        .details(Value::Object(details))
        .progress(50, "half")
        .again())
}
