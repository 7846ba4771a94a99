//! Reviews of users and permissions. Every client that reaches the API has full access, and the reviews report that.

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
        _ => {
            json!({"allowed": true, "reason": "the embedded API allows everything to any client that has its token"})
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
