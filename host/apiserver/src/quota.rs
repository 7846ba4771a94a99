//! Enforces ResourceQuotas on the number of Pods.
//!
//! As in a cluster, the limits come from the status of a quota. So a quota has no effect until a controller has written its status.

use std::sync::Arc;

use configurator_schema::quantity::Quantity;
use http::StatusCode;
use serde_json::{Value, json};

use crate::call::Call;
use crate::state::Inner;
use crate::status::{Result, Status};
use crate::write::WriteAction;
use crate::{object, read};

/// The names under which a quota limits the number of Pods.
const POD_COUNT_NAMES: [&str; 2] = ["count/pods", "pods"];

/// Returns whether a write would create a Pod in a namespace that has quotas.
pub(crate) fn applies_to(server: &Inner, call: &Call, name: &str) -> Result<bool> {
    Ok(call.resource.is("", "pods")
        && server.live(&call.target(name))?.is_none()
        && !read::list_in_namespace(server, call, "v1", "ResourceQuota")?.is_empty())
}

/// Charges a new Pod to the quotas of its namespace.
pub(crate) async fn admit(server: &Arc<Inner>, call: &Call, name: &str) -> Result<()> {
    let quotas = read::list_in_namespace(server, call, "v1", "ResourceQuota")?;
    let active = active_pods(server, call)?;
    // Check all quotas first, to avoid charging one quota for a Pod that another quota rejects.
    for (_, quota) in &quotas {
        charge(call, quota, name, active)?;
    }
    for (target, _) in &quotas {
        let charged = server.commit(target, call.query.dry_run, |live| {
            live.map_or(Ok(WriteAction::Keep), |live| {
                charge(call, &live.value, name, active)
            })
        });
        match charged.await {
            Err(status) if status.code != StatusCode::NOT_FOUND => return Err(status),
            _ => {}
        }
    }
    Ok(())
}

/// Counts the Pods of the namespace that have not finished.
fn active_pods(server: &Inner, call: &Call) -> Result<i64> {
    let pods = read::list_in_namespace(server, call, "v1", "Pod")?;
    let phases = pods
        .iter()
        .map(|(_, pod)| object::text(pod, "/status/phase"));
    let active = phases.filter(|phase| !matches!(*phase, "Succeeded" | "Failed"));
    Ok(i64::try_from(active.count()).unwrap_or(i64::MAX))
}

fn charge(call: &Call, quota: &Value, pod: &str, active: i64) -> Result<WriteAction> {
    let mut charged = quota.clone();
    for count in POD_COUNT_NAMES {
        let number = |pointer: &str| {
            Quantity::from_json(quota.pointer(pointer)?.get(count)?)
                .ok()?
                .as_integer()
        };
        let (Some(hard), Some(used)) = (number("/status/hard"), number("/status/used")) else {
            continue;
        };
        // The controller's count misses a Pod that the server has charged but not yet stored.
        let used = used.max(active);
        if used >= hard {
            let quota = object::name(quota);
            let reason = format!(
                "exceeded quota: {quota}, requested: {count}=1, used: {count}={used}, limited: {count}={hard}"
            );
            return Err(Status::forbidden(&call.resource, pod, &reason));
        }
        if let Some(usage) = charged.pointer_mut("/status/used") {
            object::set_field(usage, count, Some(json!((used + 1).to_string())));
        }
    }
    Ok(if charged == *quota {
        WriteAction::Keep
    } else {
        WriteAction::Put(charged)
    })
}
