//! Decides whether a command may have started. Nodes and container runtimes report that only in the text of their errors.

use configurator_cluster::faults::{StatusBody, classify, classify_error, precedes_sending};
use configurator_cluster::objects::describe_error;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::ExecRequest;
use http::response::Parts;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Status;

/// The number of characters of a server's error that a fault shows.
const MAX_REASON: usize = 1000;

/// Parts of the errors for a request that cannot work as it is.
const WRONG_REQUEST: [&str; 4] = [
    "a container name must be specified",
    "is not valid for pod",
    "executable file",
    "container process: exec: ",
];

/// Parts of the errors for an unreachable node or container runtime.
const UNREACHABLE: [&str; 3] = ["dial tcp", "dial unix", "error dialing backend"];

/// Parts of the other errors for a node or a container that cannot start a command now.
const NOT_STARTED: [&str; 8] = [
    "tls: failed to verify",
    "unable to upgrade connection",
    "container is in CONTAINER_",
    "container is not created or running",
    "failed to load task",
    "failed to create exec",
    "failed to start exec",
    "OCI runtime exec failed",
];

pub(super) fn unknown(request: &ExecRequest, reason: &str) -> Fault {
    Fault::new(
        FaultKind::OutcomeUnknown,
        format!(
            "{request}: {reason}; the command may have run or may still run, so check its effect"
        ),
    )
}

/// Classifies a handshake without a usable response.
pub(super) fn of_error(request: &ExecRequest, error: &kube::Error) -> Fault {
    match precedes_sending(error) {
        true => classify_error(&request.to_string(), error),
        false => unknown(request, &without_arguments(request, &describe_error(error))),
    }
}

/// Classifies a response other than 101. The API server relays the errors of nodes, so no 5xx means that it is unavailable itself.
pub(super) fn of_refusal(request: &ExecRequest, head: &Parts, body: &[u8]) -> Fault {
    let status = serde_json::from_slice::<StatusBody>(body).ok();
    let reason = match &status {
        Some(status) => status.describe(head.status),
        None => format!("{} {}", head.status, String::from_utf8_lossy(body)),
    };
    let mut reason = without_arguments(request, &reason);
    let ordinary = status.map(|status| classify("", true, head.status, &head.headers, &status));
    let code = head.status.as_u16();
    // A WebSocket server answers an unknown protocol with an empty 403.
    let lacks_protocol =
        code < 400 || code == 403 && body.is_empty() || reason.contains("Upgrade request required");
    let kind = match (code, kind_before_start(&reason), &ordinary) {
        _ if lacks_protocol => {
            reason +=
                "; each proxy must pass WebSockets, and `stdin` needs Kubernetes 1.30 or later";
            FaultKind::UnsupportedResourceOperation
        }
        (_, Some(kind), _) => kind,
        // A gateway may have lost the response.
        (408 | 502 | 504.., ..) | (503, _, None) => return unknown(request, &reason),
        (400..500, _, Some(ordinary)) => ordinary.kind,
        (403, ..) => FaultKind::ResourcePermission,
        _ => FaultKind::ResourceMutation,
    };
    not_started(request, kind, &reason)
        .with_status(code)
        .with_retry_after(ordinary.and_then(|fault| fault.retry_after))
}

/// Reads the last message of a command.
pub(super) fn exit_code(
    request: &ExecRequest,
    status: Status,
    has_output: bool,
) -> Result<i32, Fault> {
    if status.status.as_deref() == Some("Success") {
        return Ok(0);
    }
    let causes = status.details.and_then(|details| details.causes);
    let cause = causes
        .into_iter()
        .flatten()
        .find(|cause| cause.reason.as_deref() == Some("ExitCode"));
    if let Some(code) = cause
        .and_then(|cause| cause.message?.parse().ok())
        .filter(|code| *code != 0)
    {
        return Ok(code);
    }
    let reason = without_arguments(
        request,
        status
            .message
            .as_deref()
            .unwrap_or("the server reported no exit code"),
    );
    Err(match kind_before_start(&reason) {
        Some(kind) if !has_output => not_started(request, kind, &reason),
        _ => unknown(request, &reason),
    })
}

fn not_started(request: &ExecRequest, kind: FaultKind, reason: &str) -> Fault {
    Fault::new(
        kind,
        format!("{request}: the command did not start: {reason}"),
    )
}

pub(super) fn is_unreachable(reason: &str) -> bool {
    UNREACHABLE.iter().any(|part| reason.contains(part))
}

fn kind_before_start(reason: &str) -> Option<FaultKind> {
    let has_any = |parts: &[&str]| parts.iter().any(|part| reason.contains(part));
    match has_any(&WRONG_REQUEST) {
        true => Some(FaultKind::ResourceGeneric),
        false => {
            (is_unreachable(reason) || has_any(&NOT_STARTED)).then_some(FaultKind::ResourceMutation)
        }
    }
}

/// Removes the query of the URL from a server's error, and cuts the error where it starts to quote the arguments.
fn without_arguments(request: &ExecRequest, error: &str) -> String {
    let words = error
        .split_whitespace()
        .map(|word| match word.split_once("command=") {
            Some((url, _)) => format!("{url}…"),
            None => word.to_owned(),
        });
    let error = Vec::from_iter(words).join(" ");
    // Servers quote and escape in different ways, so this compares only the first letters.
    let first = request
        .command
        .iter()
        .skip(1)
        .find_map(|argument| first_letters(argument));
    let mut ends = error
        .match_indices(request.program())
        .map(|(start, program)| start + program.len());
    let end = ends.find(|end| {
        let rest = error.get(*end..).unwrap_or_default();
        first.is_some()
            && rest.starts_with([' ', '"', '\'', ',', '\\'])
            && first_letters(rest) == first
    });
    let shown = format!(
        "{:.MAX_REASON$}",
        end.and_then(|end| error.get(..end)).unwrap_or(&error)
    );
    match shown.len() < error.len() {
        true => shown + "…",
        false => shown,
    }
}

fn first_letters(text: &str) -> Option<&str> {
    text.split(|character: char| !character.is_alphanumeric())
        .find(|part| !part.is_empty())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(configurator_tiers::cases(100, 5_000)))]

        #[test]
        fn a_failure_after_output_has_an_unknown_outcome_and_shows_no_argument(
            before in "(dial tcp|executable file|psql|[ é\"',:]|a{300}){0,12}",
            quote in prop::sample::select(vec!["psql hunter2", r#"["psql","hunter2"]"#, "/exec?command=psql&command=hunter2"]),
        ) {
            let request = ExecRequest { command: vec!["psql".into(), "hunter2".into()], ..ExecRequest::default() };
            let status = Status { message: Some(format!("{before} {quote}")), ..Status::default() };
            let fault = exit_code(&request, status, true).unwrap_err();
            prop_assert_eq!(fault.kind, FaultKind::OutcomeUnknown);
            prop_assert!(!fault.message.contains("hunter2"), "{}", fault.message);
        }
    }
}
