//! Handles `pods/x/eviction`, which deletes a Pod unless a PodDisruptionBudget forbids it. The responses match those of kube-apiserver.

use std::sync::Arc;

use http::StatusCode;
use serde_json::{Value, json};

use crate::call::{Call, VerbResponse};
use crate::delete::{Deletion, delete};
use crate::object::{self, SelectableFields, timestamp};
use crate::scale::selector_text;
use crate::state::Inner;
use crate::status::{Result, Status};
use crate::target::Target;
use crate::write::WriteAction;
use crate::{create, labels, read};

/// The retry delay for clients while the status of a budget is out of date.
const RETRY_SECONDS: u32 = 10;

pub(crate) async fn evict(server: &Arc<Inner>, call: &Call, name: &str) -> Result<VerbResponse> {
    let mut deletion = Deletion::of_eviction(call, &call.document()?.0)?;
    let pod = object::parse_stored(&read::get(
        server,
        &call.resource,
        &call.target(name).namespace,
        name,
    )?)?;
    deletion.pin(&call.resource, &pod)?;
    if let Some(budget) = budget_of(server, call, &pod)? {
        // Charge the budget first, so that concurrent evictions cannot exceed it.
        let charged = server.commit(&budget, deletion.dry_run, |live| match live {
            Some(live) => charge(call, &live.value, &pod),
            None => Err(refusal(
                format!("The disruption budget {} is being deleted.", budget.name),
                Some(1),
            )),
        });
        charged.await?;
    }
    delete(server, call, &deletion, &call.target(name)).await?;
    create::created()
}

/// Finds the budget that protects a Pod. Budgets do not protect pending, finished or terminating Pods.
fn budget_of(server: &Inner, call: &Call, pod: &Value) -> Result<Option<Target>> {
    let phase = object::text(pod, "/status/phase");
    if matches!(phase, "Pending" | "Succeeded" | "Failed") || object::is_terminating(pod) {
        return Ok(None);
    }
    let fields = SelectableFields::of(pod, &call.resource);
    let mut budgets = read::list_in_namespace(server, call, "policy/v1", "PodDisruptionBudget")?;
    budgets.retain(|(_, budget)| {
        let selector = budget.pointer("/spec/selector").map(selector_text);
        let requirements = selector.and_then(|text| labels::parse(&text).ok());
        requirements.is_some_and(|all| {
            all.iter()
                .all(|requirement| requirement.matches(|key| fields.label(key)))
        })
    });
    if budgets.len() > 1 {
        return Err(Status::unclassified(
            "This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.",
        ));
    }
    Ok(budgets.pop().map(|(target, _)| target))
}

/// Takes one allowed disruption from a budget.
fn charge(call: &Call, budget: &Value, pod: &Value) -> Result<WriteAction> {
    let number = |pointer: &str| budget.pointer(pointer).and_then(Value::as_i64).unwrap_or(0);
    let (healthy, desired) = (
        number("/status/currentHealthy"),
        number("/status/desiredHealthy"),
    );
    let allows_unready = object::text(budget, "/spec/unhealthyPodEvictionPolicy") == "AlwaysAllow"
        || (desired > 0 && healthy >= desired);
    if allows_unready && !is_ready(pod) {
        return Ok(WriteAction::Keep);
    }
    let name = object::name(budget);
    if number("/status/observedGeneration") < number("/metadata/generation") {
        let cause = format!("The disruption budget {name} is still being processed by the server.");
        return Err(refusal(cause, Some(RETRY_SECONDS)));
    }
    let allowed = number("/status/disruptionsAllowed");
    if allowed <= 0 {
        let cause = format!(
            "The disruption budget {name} needs {desired} healthy pods and has {healthy} currently"
        );
        return Err(refusal(cause, None));
    }
    let mut budget = budget.clone();
    if let Some(status) = budget.get_mut("status") {
        object::set_field(status, "disruptionsAllowed", Some(json!(allowed - 1)));
        object::child_mut(status, "disruptedPods")
            .insert(object::name(pod).to_owned(), json!(timestamp(call.now())));
    }
    Ok(WriteAction::Put(budget))
}

fn is_ready(pod: &Value) -> bool {
    let conditions = pod.pointer("/status/conditions").and_then(Value::as_array);
    conditions.into_iter().flatten().any(|condition| {
        object::text(condition, "/type") == "Ready" && object::text(condition, "/status") == "True"
    })
}

fn refusal(cause: String, retry_after_seconds: Option<u32>) -> Status {
    let mut details = json!({"causes": [{"reason": "DisruptionBudget", "message": cause}]});
    object::set_field(
        &mut details,
        "retryAfterSeconds",
        retry_after_seconds.map(Value::from),
    );
    let message = "Cannot evict pod as it would violate the pod's disruption budget.";
    Status {
        details: Some(details),
        retry_after_seconds,
        ..Status::new(StatusCode::TOO_MANY_REQUESTS, "TooManyRequests", message)
    }
}
