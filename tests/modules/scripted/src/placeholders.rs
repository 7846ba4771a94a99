//! Replaces the placeholders in a script with the input of the call.

use std::sync::atomic::{AtomicU32, Ordering};

use configurator_sdk::{
    Cause, ErrorKind, HandlerError, Input, RequestResult, ResultEntry, Trigger,
};
use serde_json::{Value, json};

use crate::name_and_namespace;

/// The number of calls that this instance has served.
static CALLS: AtomicU32 = AtomicU32::new(0);

pub(crate) fn placeholders(input: &Input) -> Result<Vec<(&'static str, String)>, HandlerError> {
    let [name, namespace] = name_and_namespace(input)?;
    let first = input.objects().first();
    let object: Value = first
        .map(|object| object.parse())
        .transpose()?
        .unwrap_or_default();
    let uid = object.pointer("/metadata/uid").and_then(Value::as_str);
    let results = results_as_json(&input.request_results);
    let parameters: Value = input.parameters()?;
    let parameter = parameters.get("parameter").and_then(Value::as_str);
    let (tick, dependency) = match input.trigger() {
        Trigger::Tick { time } => (time, String::new()),
        Trigger::Dependency { object: Some(key) } => (String::new(), key.name),
        _ => Default::default(),
    };
    Ok(vec![
        ("{parameter}", parameter.unwrap_or_default().to_owned()),
        ("{name}", name),
        ("{namespace}", namespace),
        ("{uid}", uid.unwrap_or_default().to_owned()),
        (
            "{event}",
            first
                .map(|object| format!("{:?}", object.event))
                .unwrap_or_default(),
        ),
        ("{run}", input.context.run_id.clone()),
        ("{attempt}", input.context.attempt.to_string()),
        ("{entry}", input.context.entry.to_string()),
        ("{cause}", cause_of(input)),
        ("{trigger}", input.trigger().kind().to_owned()),
        (
            "{triggers}",
            Vec::from_iter(input.triggers().iter().map(Trigger::kind)).join(" "),
        ),
        ("{tick}", tick),
        ("{lastTick}", input.last_tick().unwrap_or_default()),
        ("{dependency}", dependency),
        ("{last}", previous_outcome_json(input)),
        ("{outputs}", format_documents(&input.outputs)),
        ("{args}", format_documents(&input.pass_through_args)),
        ("{results}", results.to_string()),
        (
            "{storableResults}",
            results.to_string().replace("[redacted]", "[hidden]"),
        ),
        ("{now}", input.context.now.to_string()),
        ("{seed}", input.context.seed.to_string()),
        ("{calls}", CALLS.fetch_add(1, Ordering::Relaxed).to_string()),
    ])
}

pub(crate) fn cause_of(input: &Input) -> String {
    match &input.context.cause {
        Cause::Entered => "entered".to_owned(),
        Cause::Retry => "retry".to_owned(),
        Cause::Again => "again".to_owned(),
        Cause::Timer => "timer".to_owned(),
        Cause::Signal(signal) => {
            let data = signal.data.as_ref().map_or("", |data| data.as_str());
            format!("signal {} {data}", signal.name)
        }
        Cause::Changed(key) => format!("changed {}/{}", key.namespace, key.name),
        Cause::Recovered => "recovered".to_owned(),
    }
}

/// Returns the outcome of the handler's previous invocation as JSON text.
fn previous_outcome_json(input: &Input) -> String {
    let last = input.last.as_ref().map(|last| {
        json!({
            "failed": last.failed,
            "data": last.data.as_deref(),
            "results": results_as_json(&last.request_results),
        })
    });
    Value::from(last).to_string()
}

fn format_documents(documents: &[(String, String)]) -> String {
    let texts: Vec<String> = documents
        .iter()
        .map(|(name, document)| format!("{name}={document}"))
        .collect();
    texts.join(" ")
}

fn results_as_json(results: &[(String, ResultEntry)]) -> Value {
    let results = results.iter().flat_map(|(_, entry)| match entry {
        ResultEntry::One(result) => std::slice::from_ref(result),
        ResultEntry::Group(results) => results.as_slice(),
    });
    results.map(result_as_json).collect()
}

/// Returns the JSON form of a result that scripts see.
fn result_as_json(result: &RequestResult) -> Value {
    let response = result.http_response.as_ref();
    json!({
        "name": result.request_name,
        "error": result.error.as_ref().map(|error| kind_name(&error.kind)),
        "objects": result.query_objects,
        "status": response.map(|response| response.status),
        "body": response.map(|response| String::from_utf8_lossy(&response.body).into_owned()),
    })
}

fn kind_name(kind: &ErrorKind) -> String {
    format!("{kind:?}")
        .rsplit("::")
        .next()
        .unwrap_or_default()
        .to_owned()
}

pub(crate) fn substitute(value: Value, placeholders: &[(&str, String)]) -> Value {
    let fill = |text: String| {
        placeholders
            .iter()
            .fold(text, |text, (placeholder, replacement)| {
                text.replace(placeholder, replacement)
            })
    };
    match value {
        Value::String(text) => fill(text).into(),
        Value::Array(items) => items
            .into_iter()
            .map(|item| substitute(item, placeholders))
            .collect(),
        Value::Object(fields) => fields
            .into_iter()
            .map(|(name, field)| (name, substitute(field, placeholders)))
            .collect(),
        other => other,
    }
}
