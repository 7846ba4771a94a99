//! Reports how many evictions a PodDisruptionBudget allows.

use std::collections::BTreeMap;

use configurator_sdk::kubernetes::{
    DEPLOYMENT, POD, POD_DISRUPTION_BUDGET, REPLICA_SET, Resource, STATEFUL_SET,
};
use configurator_sdk::{HandlerError, Input, Output};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::api::{
    Condition, Conditions, IntOrString, Metadata, Object, Pod, Selector, after, count, is_default,
};
use crate::reconcile::{Reconcile, items, list, list_all, read};

/// The kinds whose `replicas` determine the expected number of Pods.
const SCALED: [Resource; 3] = [DEPLOYMENT, REPLICA_SET, STATEFUL_SET];
/// The time in seconds after which an evicted Pod that still exists counts as healthy again.
const EVICTION_TIMEOUT: i64 = 120;

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Spec {
    selector: Option<Selector>,
    min_available: IntOrString,
    max_unavailable: Option<IntOrString>,
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Status {
    observed_generation: i64,
    expected_pods: i64,
    desired_healthy: i64,
    current_healthy: i64,
    disruptions_allowed: i64,
    #[serde(skip_serializing_if = "is_default")]
    disrupted_pods: BTreeMap<String, Timestamp>,
    conditions: Conditions,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Scale {
    replicas: i64,
}

pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    let Object::<Spec, Status> {
        metadata,
        spec,
        status: old,
    } = input.object()?;
    let needs_scale =
        spec.max_unavailable.is_some() || matches!(spec.min_available, IntOrString::String(_));
    if let Some(selector) = &spec.selector {
        let owners = SCALED
            .iter()
            .filter(|_| needs_scale)
            .map(|kind| list_all(*kind, &metadata.namespace));
        if let Some(reads) = read(
            input,
            owners.chain([list(POD, &metadata.namespace, selector)]),
        ) {
            return Ok(reads);
        }
    }
    let mut reconcile = Reconcile::new(input, POD_DISRUPTION_BUDGET, &metadata)?;
    let pods: Vec<Pod> = items(input, POD)?;
    let mut status = Status {
        observed_generation: metadata.generation,
        ..old.clone()
    };
    status.disrupted_pods.retain(|name, evicted| {
        let pod = pods
            .iter()
            .find(|pod| pod.metadata.name == *name && pod.is_ready());
        pod.is_some_and(|pod| {
            // A StatefulSet's Pod created at or after the eviction is probably the replacement, which has the same name.
            let is_replacement = pod.metadata.creation_timestamp >= *evicted
                && (pod.metadata.controller()).is_some_and(|owner| owner.kind == STATEFUL_SET.kind);
            let timeout = if is_replacement { 2 } else { EVICTION_TIMEOUT };
            !reconcile.has_reached(after(*evicted, timeout))
        })
    });
    let expected = if needs_scale {
        expected_scale(input, &pods)?
    } else {
        count(&pods)
    };
    status.expected_pods = expected;
    status.desired_healthy = match &spec.max_unavailable {
        Some(unavailable) => (expected - unavailable.ceil(expected)).max(0),
        None => spec.min_available.ceil(expected),
    };
    status.current_healthy =
        count(pods.iter().filter(|pod| pod.is_ready())) - count(&status.disrupted_pods);
    let is_allowed = expected > 0 && status.current_healthy > status.desired_healthy;
    let (allowed, reason) = match is_allowed {
        true => (
            status.current_healthy - status.desired_healthy,
            "SufficientPods",
        ),
        false => (0, "InsufficientPods"),
    };
    status.disruptions_allowed = allowed;
    status.conditions.set(
        Condition::new(
            "DisruptionAllowed",
            is_allowed,
            reason,
            "The number of healthy pods was compared with the budget.",
        ),
        reconcile.now,
    );
    reconcile.set_status(&old, &status);
    Ok(reconcile.finish())
}

/// Sums the `replicas` of the Pods' controllers. A Deployment counts once, in place of its ReplicaSets.
fn expected_scale(input: &Input, pods: &[Pod]) -> Result<i64, HandlerError> {
    let mut owners: Vec<Object<Scale>> = Vec::new();
    for kind in SCALED {
        owners.extend(items(input, kind)?);
    }
    let owner_of = |object: &Metadata| {
        owners
            .iter()
            .find(|owner| object.is_controlled_by(&owner.metadata))
    };
    let controllers = pods.iter().filter_map(|pod| owner_of(&pod.metadata));
    let controllers = controllers.map(|owner| owner_of(&owner.metadata).unwrap_or(owner));
    let scales: BTreeMap<_, _> = controllers
        .map(|owner| (&owner.metadata.uid, owner.spec.replicas))
        .collect();
    Ok(scales.values().sum())
}
