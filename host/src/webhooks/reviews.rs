//! Responds to AdmissionReviews and ConversionReviews.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use configurator_cluster::objects::text;
use configurator_core::document::Document;
use http::StatusCode;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::handlers::{AdmissionRequest, Hook, REVIEW_BYTES, WebhookHandlers};
use super::scale;
use super::verdict::{Denial, Verdict};
use crate::effects::call_mode::CallMode;
use crate::telemetry::metrics::ReviewTimer;

/// A failed review. The API server applies the failure policy, and shows the text.
pub(super) type Failure = (StatusCode, String);

pub(super) fn internal(error: impl ToString) -> Failure {
    (StatusCode::INTERNAL_SERVER_ERROR, error.to_string())
}

#[derive(Deserialize)]
struct Review<R> {
    request: R,
}

#[derive(Deserialize)]
struct ConversionRequest {
    uid: String,
    #[serde(rename = "desiredAPIVersion")]
    api_version: String,
    objects: Vec<Document>,
}

fn parse<R: DeserializeOwned>(body: &[u8]) -> Result<R, Failure> {
    let review = serde_json::from_slice::<Review<R>>(body);
    Ok(review
        .map_err(|error| (StatusCode::BAD_REQUEST, format!("invalid review: {error}")))?
        .request)
}

/// Responds to an AdmissionReview. A removed webhook has no handlers, and allows the write.
pub(super) async fn admit(
    handlers: Option<&WebhookHandlers>,
    hook: Hook,
    body: &[u8],
    timer: ReviewTimer,
) -> Result<String, Failure> {
    let request: AdmissionRequest = parse(body)?;
    let verdict = match handlers {
        Some(handlers) => verdict(handlers, hook, &request, body).await?,
        None => Verdict::default(),
    };
    timer.finish(verdict.is_allowed());
    let denial =
        handlers.and_then(|handlers| verdict.denial(&handlers.configurator.watch, &request.name));
    let mut response = match (denial, verdict.object.zip(request.object)) {
        (Some(Denial { message, details }), _) if details.is_some() => {
            json!({"allowed": false, "status": {"code": 422, "reason": "Invalid", "message": message, "details": details}})
        }
        (Some(Denial { message, .. }), _) => {
            json!({"allowed": false, "status": {"code": 403, "reason": "Forbidden", "message": message}})
        }
        (None, Some((changed, original))) => {
            let patch = serde_json::to_vec(&json_patch::diff(&original.to_value(), &changed))
                .map_err(internal)?;
            json!({"allowed": true, "patchType": "JSONPatch", "patch": STANDARD.encode(patch)})
        }
        (None, None) => json!({"allowed": true}),
    };
    json_patch::merge(
        &mut response,
        &json!({"uid": request.uid, "warnings": verdict.warnings}),
    );
    Ok(format!(
        r#"{{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview","response":{response}}}"#
    ))
}

async fn verdict(
    handlers: &WebhookHandlers,
    hook: Hook,
    request: &AdmissionRequest,
    body: &[u8],
) -> Result<Verdict, Failure> {
    if request.sub_resource == "scale" {
        return Box::pin(scale::admit(handlers, hook, request, parse(body)?))
            .await
            .map_err(internal);
    }
    // Any client can choose a field manager, so the user must match too.
    let key = &handlers.configurator.key;
    if (request.is_status_of(key) || request.is_bookkeeping_of(key))
        && let Some(user) = &request.user_info
    {
        let own = Box::pin(handlers.look_up(hook, handlers.reads.username())).await;
        if own.map_err(internal)? == text(&user.to_value(), "/username") {
            return Ok(Verdict::default());
        }
    }
    handlers
        .admit(&CallMode::Parallel, hook, request)
        .await
        .map_err(internal)
}

/// Responds to a ConversionReview, with one call for each object.
pub(super) async fn convert(
    handlers: &WebhookHandlers,
    body: &[u8],
    timer: ReviewTimer,
) -> Result<String, Failure> {
    let request: ConversionRequest = parse(body)?;
    let mut objects = String::new();
    for object in &request.objects {
        let converted = handlers
            .convert(&CallMode::Parallel, object, &request.api_version)
            .await
            .map_err(internal)?;
        if !objects.is_empty() {
            objects.push(',');
        }
        objects.push_str(&converted.to_string());
        if objects.len() > 2 * REVIEW_BYTES {
            return Err(internal(
                "the converted objects are too large; list them in pages",
            ));
        }
        tokio::task::yield_now().await;
    }
    timer.finish(true);
    let uid = Value::from(request.uid);
    let response = format!(
        r#"{{"uid":{uid},"result":{{"status":"Success"}},"convertedObjects":[{objects}]}}"#
    );
    Ok(format!(
        r#"{{"apiVersion":"apiextensions.k8s.io/v1","kind":"ConversionReview","response":{response}}}"#
    ))
}
