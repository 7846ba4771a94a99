//! Finds the credentials that a server may show only once, in its answer to a write. No name of a field tells them from ids.

use std::collections::BTreeSet;

use configurator_core::effect::only_reads;
use configurator_core::handler::HandlerOutput;
use configurator_core::result::RequestResult;
use serde_json::Value;

use crate::telemetry::redaction::{is_container_output, random_looking};

/// The headers that describe a body or a connection.
const PLAIN_HEADERS: [&str; 5] = ["content-type", "date", "etag", "server", "via"];

/// Returns what looks like a credential in the answers to the HTTP writes and the commands of an output.
pub(super) fn credentials(output: &HandlerOutput, results: &[RequestResult]) -> BTreeSet<String> {
    let requests = output.requests.resource_requests.iter();
    let writes = requests.filter(|request| !only_reads(&request.operation));
    let writes = BTreeSet::from_iter(writes.map(|request| &request.name));
    let mut found = BTreeSet::new();
    for result in (results.iter()).filter(|result| writes.contains(&result.request_name)) {
        if let Some(response) = &result.http_response {
            if let Ok(body) = str::from_utf8(&response.body) {
                collect(&body.into(), &mut found);
            }
            let headers = response.headers.iter();
            for (_, value) in headers.filter(|(name, _)| !PLAIN_HEADERS.contains(&&**name)) {
                collect(&value.as_str().into(), &mut found);
            }
        }
        for streams in (result.query_objects.iter()).filter(|it| is_container_output(it)) {
            let stdout = streams.to_value().get_mut("stdout").map(Value::take);
            collect(&stdout.unwrap_or_default(), &mut found);
        }
    }
    found
}

fn collect(value: &Value, found: &mut BTreeSet<String>) {
    match value {
        Value::String(text) => match super::placeholder::parse_embedded_json(text) {
            Some(inner) => collect(&inner, found),
            None => found.extend(random_looking(text).map(str::to_owned)),
        },
        Value::Array(items) => items.iter().for_each(|item| collect(item, found)),
        Value::Object(fields) => fields.values().for_each(|field| collect(field, found)),
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}
