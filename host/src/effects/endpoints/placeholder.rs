//! Keeps the placeholder of a credential from being written back, where it would replace real data.

use std::sync::LazyLock;

use configurator_core::desired::Content;
use configurator_core::effect::{REDACTED, is_repeatable, is_safe};
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::handler::HandlerOutput;
use configurator_core::metric;
use configurator_core::request::{Operation, Request};
use memchr::memmem;
use serde::Serialize;

use super::escapes::{Escaping, MAX_DEPTH};
use crate::telemetry::redaction::base64_encodings;

/// The placeholder, verbatim and in base64. Another letter case is a server's own text.
static SPELLINGS: LazyLock<Vec<String>> = LazyLock::new(|| {
    [
        vec![REDACTED.to_owned()],
        base64_encodings(REDACTED.as_bytes()),
    ]
    .concat()
});

/// Checks the output of a run that has received a redacted answer.
///
/// # Errors
/// Fails if a write carries the placeholder. Statuses, Events, metrics and logs may.
pub(crate) fn check(output: &HandlerOutput) -> Result<(), Fault> {
    let last = output.desired.iter().flat_map(|set| &set.pre_terminate);
    let mut requests = output.requests.resource_requests.iter().chain(last);
    let mut entries = output.desired.iter().flat_map(|set| &set.entries);
    let request = (requests.find(|request| writes_placeholder(request)))
        .map(|request| format!("the request {:?}", request.name));
    let Some(place) = request.or_else(|| {
        let entry = entries.find(|entry| match &entry.content {
            Content::Kubernetes(object) => is_in(object.as_str().as_bytes(), MAX_DEPTH),
            content => is_in_json(content),
        });
        entry.map(|entry| format!("the entry {:?}", entry.name))
    }) else {
        return Ok(());
    };
    let message = format!(
        "{place} would write {REDACTED}, which the host has put in place of an endpoint's credential in a response; leave that field out, or give the endpoint a credential that the data does not contain"
    );
    Err(Fault::new(FaultKind::ResourceGeneric, message))
}

fn writes_placeholder(request: &Request) -> bool {
    let is_in_bytes =
        |bytes: &Option<Vec<u8>>| bytes.as_ref().is_some_and(|bytes| is_in(bytes, MAX_DEPTH));
    match &request.operation {
        Operation::Http(http) => {
            !(is_safe(&http.method) && is_repeatable(&request.operation))
                && (is_in_bytes(&http.body) || is_in_json(&(&http.url, &http.headers)))
        }
        Operation::Exec(exec) => is_in_bytes(&exec.stdin) || is_in_json(&exec.command),
        Operation::Kubernetes(kubernetes)
            if kubernetes.subresource.as_deref() == Some("status")
                || kubernetes.kind == "Event" =>
        {
            false
        }
        _ if metric::report_of(request).is_some() => false,
        operation => operation.is_mutating() && is_in_json(operation),
    }
}

fn is_in_json(value: &impl Serialize) -> bool {
    serde_json::to_vec(value).is_ok_and(|text| is_in(&text, MAX_DEPTH))
}

fn is_in(text: &[u8], depth: usize) -> bool {
    let is_in_decoded = |escaping: Escaping| {
        (escaping.decode(text)).is_some_and(|decoded| is_in(&decoded.text, depth - 1))
    };
    (SPELLINGS.iter()).any(|spelling| memmem::find(text, spelling.as_bytes()).is_some())
        || depth > 0 && Escaping::ALL.into_iter().any(is_in_decoded)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_placeholder_is_found_in_its_encodings_but_not_in_another_case() {
        for (text, expected) in [
            (r#"{"secret": "[redacted]"}"#, true),
            ("secret=%5Bredacted%5D", true),
            (r"\u005bredacted\u005d", true),
            ("dXNlcjpbcmVkYWN0ZWRd", true),
            ("[REDACTED]", false),
            ("redacted", false),
        ] {
            assert_eq!(is_in(text.as_bytes(), MAX_DEPTH), expected, "{text}");
        }
    }
}
