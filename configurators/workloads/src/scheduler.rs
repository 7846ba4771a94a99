//! Assigns a batch of Pods to Nodes, round robin. Nodes have unlimited capacity.

use configurator_sdk::kubernetes::{NODE, POD};
use configurator_sdk::{HandlerError, Input, ObjectRef, Operation, Output, Request};
use serde::Deserialize;
use serde_json::json;

use crate::api::{Condition, Conditions, Node, Object, Placement};
use crate::reconcile::{items, list_all, now, read};

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Status {
    conditions: Conditions,
}

pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    if let Some(reads) = read(input, [list_all(NODE, "")]) {
        return Ok(reads);
    }
    let nodes: Vec<Node> = items(input, NODE)?;
    let start = usize::try_from(input.context.seed % nodes.len().max(1) as u64).unwrap_or(0);
    let mut ring = nodes.iter().cycle().skip(start);
    let mut output = Output::new();
    for pod in input.objects() {
        let Object::<Placement, Status> {
            metadata,
            spec,
            status,
        } = pod.parse()?;
        if metadata.is_deleting() || !spec.scheduling_gates.is_empty() {
            continue;
        }
        let operation: Operation = match ring
            .by_ref()
            .take(nodes.len())
            .find(|node| spec.may_start_on(node))
        {
            Some(node) => {
                let binding = json!({"apiVersion": "v1", "kind": "Binding", "target": {"kind": "Node", "name": node.metadata.name}});
                POD.create(metadata.key(), binding)
                    .subresource("binding")
                    .must_not_exist()
                    .into()
            }
            None => {
                let message =
                    "no node matches the node selector, node affinity and tolerations of the pod";
                let mut conditions = status.conditions.clone();
                conditions.set(
                    Condition::new("PodScheduled", false, "Unschedulable", message),
                    now(input)?,
                );
                if conditions == status.conditions {
                    continue;
                }
                let patch = POD.patch(
                    metadata.key(),
                    json!({"status": {"conditions": conditions}}),
                );
                patch
                    .subresource("status")
                    .resource_version(&metadata.resource_version)
                    .into()
            }
        };
        output.push(
            Request::new(&metadata.uid, operation)
                .of(ObjectRef::new(&metadata.namespace, &metadata.name)),
        );
    }
    Ok(output)
}
