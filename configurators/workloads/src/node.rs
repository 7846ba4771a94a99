//! The life cycle of a simulated Node.

use configurator_sdk::kubernetes::{NODE, POD};
use configurator_sdk::{HandlerError, Input, Output};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use crate::api::{Condition, Conditions, Node, Object, Taint};
use crate::reconcile::{Reconcile, items, list_where, read};

/// The second octet of the Node network, `10.0.0.0/10`.
const NETWORK: u8 = 0;

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Status {
    conditions: Conditions,
    #[serde(flatten)]
    others: Map<String, Value>,
}

impl Status {
    pub fn address(&self) -> Option<&Value> {
        let mut addresses = self.others.get("addresses")?.as_array()?.iter();
        addresses
            .find(|address| address.get("type").is_some_and(|kind| kind == "InternalIP"))?
            .get("address")
    }
}

/// Makes a new Node ready, and keeps its taints in line with its state. A test may set `Ready` to false later.
pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    let Node::<Status> {
        metadata,
        spec,
        status: old,
    } = input.object()?;
    let mut reconcile = Reconcile::new(input, NODE, &metadata)?;
    let mut status = old.clone();
    if status.conditions.get("Ready").is_none() {
        status.conditions.set(
            Condition::new(
                "Ready",
                true,
                "KubeletReady",
                "kubelet is posting ready status",
            ),
            reconcile.now,
        );
        let capacity = json!({"cpu": "1k", "memory": "1Ti", "pods": "1M"});
        let addresses = json!([{"type": "InternalIP", "address": metadata.address(NETWORK)}, {"type": "Hostname", "address": metadata.name}]);
        for (field, value) in [
            ("addresses", addresses),
            ("allocatable", capacity.clone()),
            ("capacity", capacity),
        ] {
            status.others.entry(field).or_insert(value);
        }
    }
    let mut taints = spec.taints.clone();
    for (key, is_desired) in [
        (Taint::NOT_READY, !status.conditions.is_true("Ready")),
        (Taint::UNSCHEDULABLE, spec.unschedulable),
    ] {
        let taint = Taint::no_schedule(key);
        if !is_desired {
            taints.retain(|other| *other != taint);
        } else if !taints.contains(&taint) {
            taints.push(taint);
        }
    }
    // Only the first write can have a resource version precondition. Write the taints first, because users edit them too.
    if taints != spec.taints {
        reconcile.update(NODE, &metadata, json!({"spec": {"taints": taints}}));
    }
    if status != old {
        reconcile.send(
            "status",
            NODE.patch(metadata.key(), json!({"status": status}))
                .subresource("status"),
        );
    }
    Ok(reconcile.finish())
}

/// Deletes the Pods of a deleted Node.
pub fn delete_pods(input: &Input) -> Result<Output, HandlerError> {
    let node: Object = input.object()?;
    if let Some(reads) = read(
        input,
        [list_where(POD, "", "spec.nodeName", &node.metadata.name)],
    ) {
        return Ok(reads);
    }
    let mut reconcile = Reconcile::new(input, NODE, &node.metadata)?;
    for pod in items::<Object>(input, POD)? {
        reconcile.delete(POD, &pod.metadata);
    }
    Ok(reconcile.finish())
}
