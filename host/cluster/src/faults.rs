//! Classifies Kubernetes API errors, both for handler requests and for the host's own writes.

use std::time::Duration;

use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::{KubernetesRequest, KubernetesVerb, PatchType};
use http::{HeaderMap, StatusCode, header};
use kube::runtime::watcher;
use serde::Deserialize;

use crate::messages;

/// Returns the HTTP status with which a server ended or refused a watch, or `None` if the server did not respond.
pub fn watch_status(error: &watcher::Error) -> Option<u16> {
    use watcher::Error::{InitialListFailed, WatchError, WatchStartFailed};
    match error {
        InitialListFailed(kube::Error::Api(status))
        | WatchStartFailed(kube::Error::Api(status)) => Some(status.code),
        WatchError(status) => Some(status.code),
        _ => None,
    }
}

/// The error details from a server's `Status` response.
#[derive(Debug, Default, Deserialize)]
pub struct StatusBody {
    #[serde(default)]
    pub(crate) message: String,
    /// The machine-readable reason, such as `AlreadyExists`. It is empty if the server sent none.
    #[serde(default)]
    pub reason: String,
    details: Option<StatusBodyDetails>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase")]
struct StatusBodyDetails {
    retry_after_seconds: Option<u64>,
    #[serde(default)]
    name: String,
    #[serde(default)]
    kind: String,
    #[serde(default)]
    causes: Vec<StatusBodyCause>,
}

#[derive(Debug, Default, Deserialize)]
struct StatusBodyCause {
    #[serde(default)]
    reason: String,
    #[serde(default)]
    field: String,
    #[serde(default)]
    message: String,
}

impl StatusBody {
    /// Returns the fields of a custom object that the server has refused because they were null.
    #[must_use]
    pub fn refused_nulls(&self) -> Vec<String> {
        let causes = self.details.iter().flat_map(|details| &details.causes);
        let nulls = causes.filter(|cause| configurator_core::nulls::is_about_null(&cause.message));
        nulls.map(|cause| cause.field.clone()).collect()
    }

    /// Copies the details of a `Status` that kube has decoded.
    pub fn of(status: &kube::core::Status) -> Self {
        Self {
            message: status.message.clone(),
            reason: status.reason.clone(),
            details: status.details.as_ref().map(|details| StatusBodyDetails {
                name: details.name.clone(),
                kind: details.kind.clone(),
                retry_after_seconds: (details.retry_after_seconds > 0)
                    .then(|| details.retry_after_seconds.into()),
                causes: details
                    .causes
                    .iter()
                    .map(|cause| StatusBodyCause {
                        reason: cause.reason.clone(),
                        field: cause.field.clone(),
                        message: cause.message.clone(),
                    })
                    .collect(),
            }),
        }
    }

    /// Returns whether the server refused the request before it read the object, because a permission is missing or the namespace is being
    /// deleted. The message then reveals nothing about the object's content.
    pub fn was_refused_before_reading(&self) -> bool {
        self.message.contains(" is forbidden: User \"") || self.is_terminating()
    }

    /// Returns whether a 404 with this body is about an object. Otherwise the server does not serve the path, and the object may exist.
    pub fn names_object(&self) -> bool {
        let has_name = self
            .details
            .as_ref()
            .is_some_and(|details| !details.name.is_empty());
        let is_about_path = self
            .message
            .starts_with("the server could not find the requested resource");
        !self.is_from_webhook() && (has_name || self.reason == "NotFound" && !is_about_path)
    }

    /// Returns whether the error is about the object with this resource and name.
    pub fn is_about(&self, resource: &str, name: &str) -> bool {
        let details = self.details.as_ref();
        details.is_some_and(|details| details.kind == resource && details.name == name)
    }

    /// Returns whether a webhook chose the code and the reason. Only the start of the message comes from the server.
    pub(crate) fn is_from_webhook(&self) -> bool {
        self.message.starts_with("admission webhook \"")
    }

    /// Returns the plural of the resource that the error is about, or an empty text.
    pub(crate) fn resource(&self) -> &str {
        self.details.as_ref().map_or("", |details| &details.kind)
    }

    fn is_terminating(&self) -> bool {
        self.details.as_ref().is_some_and(|details| {
            details
                .causes
                .iter()
                .any(|cause| cause.reason == "NamespaceTerminating")
        })
    }

    /// Returns a human-readable description of the error.
    pub fn describe(&self, status: StatusCode) -> String {
        let mut text = if self.message.is_empty() {
            status.to_string()
        } else {
            self.message.clone()
        };
        if !self.reason.is_empty() {
            text = format!("{text} ({})", self.reason);
        }
        text
    }
}

/// Returns whether a 422 means that a precondition failed. The server reports a failed JSON Patch test as an error without a field. For
/// other changes, it reports a uid mismatch as a change to an immutable field.
pub fn is_mismatch(request: &KubernetesRequest, status: StatusCode, body: &StatusBody) -> bool {
    let Some(precondition) = &request.precondition else {
        return false;
    };
    let mut fields = body
        .details
        .iter()
        .flat_map(|details| &details.causes)
        .map(|cause| cause.field.as_str())
        .filter(|field| !field.is_empty())
        .peekable();
    let is_json_patch =
        (request.verb, request.patch_type) == (KubernetesVerb::Patch, PatchType::Json);
    status == StatusCode::UNPROCESSABLE_ENTITY
        && match fields.peek() {
            None => is_json_patch,
            Some(_) => precondition.uid.is_some() && fields.any(|field| field == "metadata.uid"),
        }
}

/// The message prefixes of etcd errors and etcd connection errors. A Kubernetes API passes them on in a 500 without a reason. Only the
/// prefix distinguishes them from the API's response to an apply with wrongly typed fields.
const STORAGE_ERROR_PREFIXES: [&str; 3] =
    ["etcdserver: ", "rpc error: ", "context deadline exceeded"];

/// Returns whether a 500 means a temporary server problem, as opposed to a problem with the request.
fn is_overload(body: &StatusBody) -> bool {
    let has_retry_after = body.details.as_ref().is_some_and(|details| {
        details
            .retry_after_seconds
            .is_some_and(|seconds| seconds > 0)
    });
    has_retry_after
        || matches!(
            &*body.reason,
            "ServerTimeout" | "Timeout" | "TooManyRequests"
        )
        || (body.reason.is_empty()
            && STORAGE_ERROR_PREFIXES
                .iter()
                .any(|prefix| body.message.starts_with(prefix)))
}

/// The end of the message with which Kubernetes refuses a new object whose CRD is being deleted.
const TERMINATING_CRD: &str = "create not allowed while custom resource definition is terminating";

/// Returns the fault kind for a response, based on its HTTP status and, where needed, its reason.
///
/// A 401 rejects the host as a whole. Changing an object cannot fix that, and the credential may change at any time. The server therefore
/// counts as unavailable, like an unreachable one.
fn kind_of(status: StatusCode, body: &StatusBody, mutating: bool) -> FaultKind {
    let refused = if mutating {
        FaultKind::ResourceMutation
    } else {
        FaultKind::ResourceGeneric
    };
    match status.as_u16() {
        403 if mutating && body.is_terminating() => FaultKind::ResourceMutation,
        403 if mutating && body.message.ends_with(TERMINATING_CRD) => FaultKind::ResourceMutation,
        401 => FaultKind::ApiServerUnavailable,
        403 => FaultKind::ResourcePermission,
        404 | 409 if body.is_from_webhook() => refused,
        404 => FaultKind::ResourceNotFound,
        405 | 406 | 415 => FaultKind::UnsupportedResourceOperation,
        409 => FaultKind::ResourceConflict,
        408 | 429 | 502 | 503 | 504 => FaultKind::ApiServerUnavailable,
        500 if mutating && !is_overload(body) => FaultKind::ResourceMutation,
        500 => FaultKind::ApiServerUnavailable,
        400..=499 => refused,
        _ => FaultKind::ResourceGeneric,
    }
}

/// Returns the fault for an error response. `subject` names the request in the message, and `mutating` is true for a write.
pub fn classify(
    subject: &str,
    mutating: bool,
    status: StatusCode,
    headers: &HeaderMap,
    body: &StatusBody,
) -> Fault {
    let kind = kind_of(status, body, mutating);
    let retry_after = headers
        .get(header::RETRY_AFTER)
        .and_then(|value| value.to_str().ok()?.parse().ok())
        .or_else(|| {
            body.details
                .as_ref()
                .and_then(|details| details.retry_after_seconds)
        })
        .map(Duration::from_secs);
    Fault::new(kind, format!("{subject}: {}", body.describe(status)))
        .with_status(status.as_u16())
        .with_retry_after(retry_after)
}

/// Returns the fault for a request that got no response.
pub fn classify_error(subject: &str, error: &kube::Error) -> Fault {
    let kind = match error {
        kube::Error::Api(_)
        | kube::Error::Auth(_)
        | kube::Error::HyperError(_)
        | kube::Error::Service(_)
        | kube::Error::ReadEvents(_) => FaultKind::ApiServerUnavailable,
        _ => FaultKind::ResourceGeneric,
    };
    Fault::new(
        kind,
        format!("{subject}: {}", messages::describe_error(error)),
    )
}

/// Returns whether a request certainly had no effect, because the client had no connection or no credential.
pub fn precedes_sending(error: &kube::Error) -> bool {
    let kube::Error::Service(cause) = error else {
        return matches!(error, kube::Error::Auth(_));
    };
    cause.is::<crate::error::AccessError>()
        || cause
            .downcast_ref()
            .is_some_and(hyper_util::client::legacy::Error::is_connect)
}

/// Converts a client error from one of the host's own requests to a fault, with the same classification as for handler requests.
pub fn fault_of(subject: &str, mutating: bool, error: &kube::Error) -> Fault {
    let kube::Error::Api(status) = error else {
        return classify_error(subject, error);
    };
    let code = StatusCode::from_u16(status.code).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    classify(
        subject,
        mutating,
        code,
        &HeaderMap::new(),
        &StatusBody::of(status),
    )
}

/// Returns whether the server refused a change because the object with the given uid was deleted, and possibly recreated under the same
/// name. A server detects this either before storing, as a mismatch (409), or during validation, as a change to an immutable field (422).
#[must_use]
pub fn is_uid_mismatch(status: &kube::core::Status) -> bool {
    match status.code {
        409 => ["UID in precondition", "uid mismatch"]
            .iter()
            .any(|phrase| status.message.contains(phrase)),
        422 => status
            .details
            .iter()
            .flat_map(|details| &details.causes)
            .any(|cause| cause.field == "metadata.uid"),
        _ => false,
    }
}

/// Returns whether a ResourceQuota has refused a request. Only the server's message distinguishes that from a missing permission.
#[must_use]
pub fn exceeds_quota(fault: &Fault) -> bool {
    let reason = fault.message.split_once(" is forbidden: ");
    reason.is_some_and(|(_, reason)| {
        [
            "exceeded quota: ",
            "failed quota: ",
            "insufficient quota ",
            "status unknown for quota: ",
        ]
        .iter()
        .any(|start| reason.starts_with(start))
    })
}

/// Returns whether a server has refused a change to an immutable field. Kubernetes has no status reason for this, so this function inspects
/// the message.
pub fn is_immutable(fault: &Fault) -> bool {
    // A smaller volume claim and a removed storage version of a CRD are left out, because a recreation would destroy data.
    const PHRASES: &[&str] = &[
        // The leading space prevents a match in a field path.
        " immutable",
        "updates to statefulset spec",
        "pod updates may not",
        "node updates may not",
        "updates to parameters are forbidden",
        "updates to provisioner are forbidden",
        "updates to reclaimPolicy are forbidden",
        "updates to driverName are forbidden",
        "may not be changed in an update",
        "may not be updated",
        "may not remove or update",
        "may not add AppArmor",
        "can not be modified",
        "can not be unset",
        "can only be modified in tandem",
        "must be less than or equal to previous value",
        "must not update from",
        "no mutations or deletions",
        "only deletion is allowed",
        "cannot change roleRef",
        "may not change once set",
    ];
    // The name of the object comes first, and may contain any word.
    let message = &*fault.message;
    let causes = message
        .split_once(" is invalid: ")
        .map_or(message, |(_, causes)| causes);
    let unescaped = causes.replace(r"\\", "").replace(r#"\""#, "");
    let mut unquoted = unescaped.split('"').step_by(2);
    fault.status == Some(422)
        && unquoted.any(|text| PHRASES.iter().any(|phrase| text.contains(phrase)))
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;

    #[test]
    fn a_name_or_a_value_does_not_make_a_field_immutable() {
        for (cause, expected) in [
            ("spec.selector: Invalid value: {}: field is immutable", true),
            ("roleRef: Invalid value: {}: cannot change roleRef", true),
            ("spec: Forbidden: pod updates may not change fields", true),
            ("spec.immutable: Required value", false),
            (
                r#"spec.a: Invalid value: "\" is immutable": too long"#,
                false,
            ),
            (r#"spec.a: Invalid value: "\\": field is immutable"#, true),
            (r#"spec.type: Unsupported value: "immutable""#, false),
        ] {
            let message =
                format!(r#"apply widgets immutable: Widget "immutable" is invalid: {cause}"#);
            let fault = Fault {
                status: Some(422),
                ..Fault::new(FaultKind::ResourceMutation, message)
            };
            assert_eq!(is_immutable(&fault), expected, "{cause}");
        }
    }

    #[test]
    fn every_status_has_a_kind() {
        let table: String = [
            400, 401, 403, 404, 405, 408, 409, 410, 413, 415, 418, 422, 429, 500, 502, 503, 504,
            507,
        ]
        .into_iter()
        .map(|code| {
            let status = StatusCode::from_u16(code).unwrap();
            let read = kind_of(status, &StatusBody::default(), false);
            let write = kind_of(status, &StatusBody::default(), true);
            format!("{code}: {read} / {write}\n")
        })
        .collect();
        expect![[r#"
            400: ResourceGeneric / ResourceMutation
            401: ApiServerUnavailable / ApiServerUnavailable
            403: ResourcePermission / ResourcePermission
            404: ResourceNotFound / ResourceNotFound
            405: UnsupportedResourceOperation / UnsupportedResourceOperation
            408: ApiServerUnavailable / ApiServerUnavailable
            409: ResourceConflict / ResourceConflict
            410: ResourceGeneric / ResourceMutation
            413: ResourceGeneric / ResourceMutation
            415: UnsupportedResourceOperation / UnsupportedResourceOperation
            418: ResourceGeneric / ResourceMutation
            422: ResourceGeneric / ResourceMutation
            429: ApiServerUnavailable / ApiServerUnavailable
            500: ApiServerUnavailable / ResourceMutation
            502: ApiServerUnavailable / ApiServerUnavailable
            503: ApiServerUnavailable / ApiServerUnavailable
            504: ApiServerUnavailable / ApiServerUnavailable
            507: ResourceGeneric / ResourceGeneric
        "#]]
        .assert_eq(&table);
    }

    #[test]
    fn a_500_from_an_overloaded_server_counts_as_unavailable() {
        let table: String = [
            r#"{"message": "failed to create typed patch object: .data.a: expected string, got &value.valueUnstructured{Value:1}"}"#,
            r#"{"message": "failed calling webhook", "reason": "InternalError"}"#,
            r#"{"message": "etcdserver: request timed out"}"#,
            r#"{"message": "rpc error: code = Unavailable desc = transport is closing"}"#,
            r#"{"message": "try again", "reason": "ServerTimeout"}"#,
            r#"{"message": "try again", "reason": "InternalError", "details": {"retryAfterSeconds": 1}}"#,
        ]
        .into_iter()
        .map(|text| {
            let body = serde_json::from_str(text).unwrap();
            let kind = kind_of(StatusCode::INTERNAL_SERVER_ERROR, &body, true);
            format!("{kind}: {} ({})\n", body.message, body.reason)
        })
        .collect();
        expect![[r#"
            ResourceMutation: failed to create typed patch object: .data.a: expected string, got &value.valueUnstructured{Value:1} ()
            ResourceMutation: failed calling webhook (InternalError)
            ApiServerUnavailable: etcdserver: request timed out ()
            ApiServerUnavailable: rpc error: code = Unavailable desc = transport is closing ()
            ApiServerUnavailable: try again (ServerTimeout)
            ApiServerUnavailable: try again (InternalError)
        "#]].assert_eq(&table);
    }

    #[test]
    fn a_terminating_crd_does_not_count_as_a_missing_permission() {
        let body = StatusBody {
            message: format!(r#"parts.example "a" is forbidden: {TERMINATING_CRD}"#),
            ..StatusBody::default()
        };
        let kind = kind_of(StatusCode::FORBIDDEN, &body, true);
        assert_eq!(kind, FaultKind::ResourceMutation);
    }

    #[test]
    fn the_retry_after_of_a_server_is_kept() {
        let body: StatusBody =
            serde_json::from_str(r#"{"message":"slow down","reason":"TooManyRequests","details":{"retryAfterSeconds":7}}"#)
                .unwrap();
        let fault = classify(
            "get pods a",
            false,
            StatusCode::TOO_MANY_REQUESTS,
            &HeaderMap::new(),
            &body,
        );
        assert_eq!(fault.retry_after, Some(Duration::from_secs(7)));
        expect!["ApiServerUnavailable: get pods a: slow down (TooManyRequests)"]
            .assert_eq(&fault.to_string());
    }
}
