//! Reviews of users and permissions. Every client that reaches the API has full access, and reviews of the caller report that. The API
//! evaluates no roles, so it approves nothing for anyone else.

use configurator_schema::FieldError;
use http::{HeaderMap, StatusCode};
use serde_json::{Value, json};

use crate::call::{Call, VerbResponse};
use crate::media::Form;
use crate::object;
use crate::status::{Result, Status};

pub(crate) fn create(call: &Call, headers: &HeaderMap) -> Result<VerbResponse> {
    let resource = &call.resource;
    if call.output.form == Form::Table {
        let message = "only the following media types are accepted: application/json, application/yaml, application/vnd.kubernetes.protobuf";
        return Err(Status::new(
            StatusCode::NOT_ACCEPTABLE,
            "NotAcceptable",
            message,
        ));
    }
    let (mut review, _) = call.document()?;
    let kind = review
        .get("kind")
        .and_then(Value::as_str)
        .unwrap_or(&resource.kind);
    if kind != resource.kind {
        return Err(Status::bad_request(format!(
            "{kind} cannot be handled as a {}",
            resource.kind
        )));
    }
    let status = match resource.kind.as_str() {
        "SelfSubjectReview" => json!({"userInfo": user(headers)}),
        "TokenReview" => {
            json!({"user": {}, "error": "the embedded API issues no tokens that it could review"})
        }
        "SelfSubjectRulesReview" => json!({
            "resourceRules": [{"verbs": ["*"], "apiGroups": ["*"], "resources": ["*"]}],
            "nonResourceRules": [{"verbs": ["*"], "nonResourceURLs": ["*"]}],
            "incomplete": false,
        }),
        "SelfSubjectAccessReview" => {
            json!({"allowed": true, "reason": "the embedded API allows everything to any client that has its token"})
        }
        _ => {
            check_access_review(call, &review)?;
            let reason = "the embedded API evaluates no roles";
            json!({"allowed": false, "reason": reason, "evaluationError": reason})
        }
    };
    object::set_field(&mut review, "kind", Some(json!(resource.kind)));
    object::set_field(
        &mut review,
        "apiVersion",
        Some(json!(resource.api_version())),
    );
    object::metadata_mut(&mut review);
    object::set_field(&mut review, "status", Some(status));
    Ok(VerbResponse {
        code: StatusCode::CREATED,
        ..VerbResponse::value(&review)?
    })
}

/// Refuses the reviews of another user's access that kube-apiserver refuses.
fn check_access_review(call: &Call, review: &Value) -> Result<()> {
    let has = |pointer| object::at(review, pointer).is_some_and(|value| !value.is_null());
    let text = |pointer| object::text(review, pointer);
    let namespace = call.path.namespace.as_deref();
    let (field, detail) = if !object::name(review).is_empty() {
        ("metadata.name", "must be empty")
    } else if has("/spec/resourceAttributes") == has("/spec/nonResourceAttributes") {
        (
            "spec.resourceAttributes",
            "exactly one of nonResourceAttributes or resourceAttributes must be specified",
        )
    } else if text("/spec/user").is_empty() && review.pointer("/spec/groups/0").is_none() {
        (
            "spec.user",
            "at least one of user or group must be specified",
        )
    } else if namespace.is_some_and(|own| own != text("/spec/resourceAttributes/namespace")) {
        (
            "spec.resourceAttributes.namespace",
            "must match metadata.namespace",
        )
    } else {
        return Ok(());
    };
    let value = object::at(review, &format!("/{}", field.replace('.', "/")));
    let error = FieldError::invalid(field, value.unwrap_or(&Value::Null), detail);
    Err(Status::invalid(&call.resource, "", &[error]))
}

/// Returns the user info of the caller, or of the user that the caller impersonates.
fn user(headers: &HeaderMap) -> Value {
    const AUTHENTICATED: &str = "system:authenticated";
    let text = |value: &http::HeaderValue| value.to_str().map(str::to_owned).ok();
    let Some(user) = headers.get("impersonate-user").and_then(text) else {
        return json!({"username": "kubernetes-admin", "groups": ["system:masters", AUTHENTICATED]});
    };
    let given = headers.get_all("impersonate-group").iter();
    let mut groups: Vec<String> = given.filter_map(text).collect();
    let account = user.strip_prefix("system:serviceaccount:");
    if let Some((namespace, _)) = account.and_then(|account| account.split_once(':'))
        && groups.is_empty()
    {
        groups.push("system:serviceaccounts".to_owned());
        groups.push(format!("system:serviceaccounts:{namespace}"));
    }
    groups.push(AUTHENTICATED.to_owned());
    json!({"username": user, "groups": groups})
}
