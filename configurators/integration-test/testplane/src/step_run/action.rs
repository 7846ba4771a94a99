//! The first stage of a step: its writes, or its HTTP request.

use configurator_sdk::http::Http;
use configurator_sdk::operation::KubernetesVerb;
use serde_json::{Value, json};

use crate::conclusion::{Conclusion, Stall, Verdict};
use crate::context::Context;
use crate::field_path::items;
use crate::resource::Action;
use crate::response::{Problem, Response};
use crate::selector::Selector;
use crate::step::{ExpectedError, HttpCall, Step};

/// The maximum number of objects that a test may own at one time. The status lists these objects.
const MAX_CREATED: usize = 1_000;

/// Performs the action of a step. `written` counts the manifest's objects that the step has written.
pub(super) fn perform(
    id: &str,
    step: &Step,
    written: &mut usize,
    context: &mut Context<'_>,
) -> Result<(), Stall> {
    if let Some(call) = &step.http {
        return send(id, step, call, context);
    }
    let Some(resource) = &step.resource else {
        return Ok(());
    };
    let (objects, action) = (resource.objects(), resource.action);
    let name = |index: usize| format!("{id}/write-{index}");
    while let Some(object) = objects.get(*written)
        && let Some(response) = context.client.response(&name(*written))
    {
        check_response(response, object, action, step.expect_error.as_ref())?;
        *written += 1;
    }
    if *written == objects.len() {
        context.client.forget(id);
        return Ok(());
    }
    // Send all writes that precede the first `Stall` together. One of them may create the CRD that the stalled write needs.
    let mut is_sending = false;
    for (index, object) in objects.iter().enumerate().skip(*written) {
        match write(
            &name(index),
            object,
            action,
            step.expect_error.is_some(),
            context,
        ) {
            Ok(()) => is_sending = true,
            Err(Stall::Pending) => {
                let later = Vec::from_iter(objects.iter().skip(index).map(|o| Selector::of(o)));
                // Read the other objects in the same call.
                let _ = context.objects(&later);
                break;
            }
            Err(_) if is_sending => break,
            Err(stall) => return Err(stall),
        }
    }
    Err(Stall::Pending)
}

fn write(
    name: &str,
    object: &Value,
    action: Action,
    expects_error: bool,
    context: &mut Context<'_>,
) -> Result<(), Stall> {
    let selector = Selector::of(object).relative_to(&context.client.namespace);
    let mut request = context.client.request(&selector, KubernetesVerb::Patch)?;
    let mut body = object.clone();
    match action {
        Action::ApplyOrPatch if !context.client.objects(&selector)?.is_empty() => {
            claim(selector, context)?;
        }
        Action::Apply | Action::ApplyOrPatch | Action::Create => {
            let is_owned_by_test = claim(selector, context)?;
            if is_owned_by_test && request.namespace == context.client.namespace {
                context.add_owner_reference(&mut body);
            }
            match action {
                Action::Apply | Action::ApplyOrPatch => {
                    (request.verb, request.force) = (KubernetesVerb::Apply, Some(true))
                }
                // A repeated call finds the object that the test already created, which counts as success.
                _ => {
                    request.verb = KubernetesVerb::Create;
                    request.precheck_exist = Some(is_owned_by_test && !expects_error);
                }
            }
        }
        Action::Replace => {
            let current = context.client.objects(&selector)?.pop();
            let current =
                current.ok_or_else(|| Stall::unmet(format!("{selector} does not exist")))?;
            for field in ["resourceVersion", "ownerReferences"] {
                if body["metadata"][field].is_null() && !current["metadata"][field].is_null() {
                    body["metadata"][field] = current["metadata"][field].clone();
                }
            }
            request.verb = KubernetesVerb::Replace;
        }
        Action::Patch => {}
        Action::Scale => {
            request.subresource = Some("scale".to_owned());
            body = json!({"spec": {"replicas": object["spec"]["replicas"]}});
        }
        Action::Delete => request.verb = KubernetesVerb::Delete,
    }
    request.resource_body = (action != Action::Delete).then(|| body.to_string());
    context.client.write(name, request);
    Ok(())
}

/// If the object does not exist yet, records that the test creates it. Returns whether the test owns the object.
///
/// The test neither owns nor cleans up an object that existed before.
fn claim(selector: Selector, context: &mut Context<'_>) -> Result<bool, Stall> {
    if context.shared.created.contains(&selector) {
        return Ok(true);
    }
    let uid = &context.test.metadata["uid"];
    let is_owned = |object: &Value| {
        let mut owners = items(object, "/metadata/ownerReferences").iter();
        owners.any(|owner| owner["uid"] == *uid)
    };
    if !context.client.objects(&selector)?.iter().all(is_owned) {
        return Ok(false);
    }
    if context.shared.created.len() >= MAX_CREATED {
        return Err(Stall::invalid(format!(
            "a test may create at most {MAX_CREATED} objects; delete some, or set cleanup.policy"
        )));
    }
    context.shared.created.push(selector);
    Ok(true)
}

/// Checks the response to a write.
fn check_response(
    response: &Response,
    object: &Value,
    action: Action,
    expected: Option<&ExpectedError>,
) -> Result<(), Stall> {
    let subject = Selector::of(object);
    let fail = |reason: &str, message: &str| {
        let conclusion = Conclusion::new(Verdict::Failed, reason, message);
        Err(Stall::Final(conclusion))
    };
    // A missing status means that the host refused the request before it reached the server.
    let is_expected = |expected: &ExpectedError| {
        response.status != 0
            && expected.code.is_none_or(|code| code == response.status)
            && response.text.contains(&expected.message)
    };
    match (response.problem, expected) {
        (None, None) => Ok(()),
        (None, Some(_)) => fail("NotRefused", &format!("the API accepted {subject}")),
        (Some(_), Some(expected)) if is_expected(expected) => Ok(()),
        (Some(Problem::Forbidden), _) => Err(Stall::Refused(response.text.clone())),
        (Some(_), _) if action == Action::Replace && response.status == 409 => {
            Err(Stall::unmet(&response.text))
        }
        (Some(_), _) => fail(&format!("{action:?}Failed"), &response.text),
    }
}

/// Sends the HTTP request of a step. The step's outputs come from `status` and `body` of the response.
fn send(id: &str, step: &Step, call: &HttpCall, context: &mut Context<'_>) -> Result<(), Stall> {
    let mut http = Http::new(&call.method, &call.url);
    for (name, value) in &call.headers {
        http = http.header(name, value);
    }
    if let Some(body) = &call.body {
        http = http.body(body.as_str());
    }
    let response = context.client.http(&format!("{id}/http"), http)?;
    context.client.forget(id);
    let status = response.status;
    if !(200..300).contains(&status) {
        let message = format!("the endpoint responded with the status {status}");
        return Err(Stall::Final(Conclusion::new(
            Verdict::Failed,
            "HttpFailed",
            message,
        )));
    }
    let body = serde_json::from_str(&response.text).unwrap_or(Value::String(response.text));
    match super::set_outputs(step, &json!({"status": status, "body": body}), context) {
        // Fail at once if an output is missing, because waiting would send the request again.
        Err(Stall::Unmet(absent)) => Err(Stall::Final(Conclusion::new(
            Verdict::Failed,
            "HttpFailed",
            absent.message,
        ))),
        outcome => outcome,
    }
}
