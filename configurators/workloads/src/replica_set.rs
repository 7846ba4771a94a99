//! Maintains the desired number of Pods for a ReplicaSet or a ReplicationController.

use std::time::Duration;

use configurator_sdk::kubernetes::{POD, REPLICA_SET, REPLICATION_CONTROLLER, Resource};
use configurator_sdk::{HandlerError, Input, Output};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::api::{Condition, Conditions, Object, Pod, Selector, Template, count, is_default};
use crate::reconcile::{BURST, Reconcile, items, list, list_all, read};

/// The condition of a ReplicaSet or Deployment that cannot create Pods.
pub const FAILURE: &str = "ReplicaFailure";
/// The group of the requests that create Pods.
const CREATIONS: &str = "creations";
/// The wait after the API has refused a Pod.
const RETRY_DELAY: Duration = Duration::from_secs(5);

pub type ReplicaSet = Object<Spec, Status>;

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Spec {
    pub replicas: i64,
    pub min_ready_seconds: i64,
    pub selector: Selector,
    pub template: Template,
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Status {
    pub observed_generation: i64,
    pub replicas: i64,
    #[serde(skip_serializing_if = "is_default")]
    fully_labeled_replicas: i64,
    #[serde(skip_serializing_if = "is_default")]
    pub ready_replicas: i64,
    #[serde(skip_serializing_if = "is_default")]
    pub available_replicas: i64,
    /// The number of Pods that are being deleted. `None` for a ReplicationController.
    #[serde(skip_serializing_if = "is_default")]
    pub terminating_replicas: Option<i64>,
    #[serde(skip_serializing_if = "is_default")]
    pub conditions: Conditions,
}

/// Parses a ReplicaSet or a ReplicationController as a ReplicaSet. The two kinds differ in the form of the selector.
fn parse(input: &Input) -> Result<(Resource, ReplicaSet), HandlerError> {
    #[derive(Deserialize)]
    struct TypeMeta {
        kind: String,
    }
    if input.object::<TypeMeta>()?.kind == REPLICA_SET.kind {
        return Ok((REPLICA_SET, input.object()?));
    }
    let mut object: Value = input.object()?;
    if let Some(selector) = object.pointer_mut("/spec/selector") {
        *selector = json!({"matchLabels": selector});
    }
    Ok((
        REPLICATION_CONTROLLER,
        serde_json::from_str(&object.to_string())?,
    ))
}

/// Creates and deletes Pods, and passes the status to [`report`].
pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    let (
        resource,
        ReplicaSet {
            metadata,
            spec,
            status,
        },
    ) = parse(input)?;
    if let Some(reads) = read(input, [list(POD, &metadata.namespace, &spec.selector)]) {
        return Ok(reads);
    }
    let pods: Vec<Pod> = items(input, POD)?;
    // A missing Pod may have lost its labels. Its owner must then release it. Only a list of the whole namespace finds such a Pod.
    let controlled = count(
        pods.iter()
            .filter(|pod| pod.metadata.is_controlled_by(&metadata)),
    );
    let is_new = status.observed_generation == 0;
    if controlled < spec.replicas && !is_new && input.notes()? != Some(true) {
        return Ok(Output::new()
            .data(json!(true))
            .read(list_all(POD, &metadata.namespace)));
    }
    let mut reconcile = Reconcile::new(input, resource, &metadata)?;
    let (mut pods, strays): (Vec<_>, Vec<_>) = pods
        .into_iter()
        .partition(|pod| spec.selector.matches(&pod.metadata.labels));
    for stray in strays
        .iter()
        .filter(|pod| pod.metadata.is_controlled_by(&metadata))
    {
        let mut owners = stray.metadata.owner_references.clone();
        owners.retain(|owner| owner.uid != metadata.uid);
        reconcile.update(
            POD,
            &stray.metadata,
            json!({"metadata": {"ownerReferences": owners}}),
        );
    }
    pods.retain(|pod| !pod.has_finished() && reconcile.claim(POD, &pod.metadata));
    let terminating_replicas = count(pods.extract_if(.., |pod| !pod.is_active()));
    let all_labels = Selector::from(spec.template.metadata.labels.clone());
    let status = Status {
        observed_generation: metadata.generation,
        replicas: count(&pods),
        fully_labeled_replicas: count(
            pods.iter()
                .filter(|pod| all_labels.matches(&pod.metadata.labels)),
        ),
        ready_replicas: count(pods.iter().filter(|pod| pod.is_ready())),
        available_replicas: reconcile.count_available(&pods, spec.min_ready_seconds),
        terminating_replicas: (resource.kind == REPLICA_SET.kind).then_some(terminating_replicas),
        ..status
    };
    if !metadata.is_deleting() {
        // After a failure, create only one Pod to test whether the cause is gone.
        let burst = if status.conditions.is_true(FAILURE) {
            1
        } else {
            BURST
        };
        for _ in 0..(spec.replicas - status.replicas).min(burst) {
            reconcile.push(
                reconcile
                    .new_pod(&metadata.name, &spec.template)
                    .group_by(CREATIONS)
                    .catch_error(),
            );
        }
        // If a client has just deleted the owner, a reconcile of its stale copy would recreate the removed Pods.
        if status.replicas < spec.replicas {
            reconcile.require_unchanged();
        }
        pods.sort_by_cached_key(Pod::deletion_rank);
        for (pod, _) in pods
            .iter()
            .zip(0..(status.replicas - spec.replicas).min(BURST))
        {
            reconcile.delete(POD, &pod.metadata);
        }
    }
    reconcile.finish().pass("status", &status)
}

/// Writes the status, with the condition `ReplicaFailure` if the API refused a Pod.
pub fn report(input: &Input) -> Result<Output, HandlerError> {
    let (resource, set) = parse(input)?;
    let mut status: Status = input.arg("status")?;
    let mut reconcile = Reconcile::new(input, resource, &set.metadata)?;
    let error = input
        .group_opt(CREATIONS)
        .iter()
        .find_map(|result| result.error.as_ref());
    match error {
        None => status.conditions.remove(FAILURE),
        // The message names the Pod, so it differs in each attempt.
        Some(_) if status.conditions.is_true(FAILURE) => {}
        Some(error) => status.conditions.set(
            Condition::new(FAILURE, true, "FailedCreate", &error.message),
            reconcile.now,
        ),
    }
    reconcile.set_status(&set.status, &status);
    let output = reconcile.finish();
    Ok(if error.is_some() {
        output.again_after(RETRY_DELAY)
    } else {
        output
    })
}

#[cfg(test)]
mod tests {
    use configurator_sdk::{RequestResult, RequestSink};

    use super::*;

    /// Reconciles a ReplicaSet that has one desired replica and no Pods in its status. Each call of the handler gets the next list of Pods.
    fn check(lists: &[&[Value]], expected: &[&str]) -> Result<(), HandlerError> {
        let set = json!({
            "kind": "ReplicaSet",
            "metadata": {"name": "web", "namespace": "shop", "uid": "1", "resourceVersion": "7"},
            "spec": {"replicas": 1, "selector": {"matchLabels": {"app": "web"}}},
            "status": {"observedGeneration": 1},
        });
        let input = Input::builder().object(set);
        let mut output = handle(&input.clone().build())?;
        for pods in lists {
            let list = RequestResult::answered(POD.plural, RequestSink::Kubernetes, pods.to_vec());
            output = handle(&input.clone().after(&output, [list]).build())?;
        }
        let requests = output.requests.resource_requests.iter();
        let names = Vec::from_iter(requests.map(|request| &request.request_name));
        assert_eq!(names, expected);
        Ok(())
    }

    #[test]
    fn the_owner_is_checked_for_staleness_before_pods_are_created() -> Result<(), HandlerError> {
        check(&[&[], &[]], &["status", "create-0"])
    }

    #[test]
    fn a_pod_that_lost_its_labels_before_it_was_reported_is_released() -> Result<(), HandlerError> {
        let owner = json!({"uid": "1", "controller": true});
        let stray = json!({"metadata": {"name": "web-a", "ownerReferences": [owner]}});
        check(&[&[], &[stray]], &["status", "update-0", "create-1"])
    }
}
