//! Keeps one Pod of a DaemonSet on each eligible Node.

use std::collections::BTreeMap;

use configurator_sdk::kubernetes::{DAEMON_SET, NODE, POD};
use configurator_sdk::{HandlerError, Input, Output};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::api::{Node, Object, Placement, Pod, Selector, Strategy, Template, count, is_default};
use crate::history::{CONTROLLER_REVISION, History, REVISION_LABEL};
use crate::reconcile::{Reconcile, items, list, list_all, read};

/// The taints under `node.kubernetes.io/` that every Pod of a DaemonSet tolerates.
const TOLERATED: [(&str, &str); 6] = [
    ("not-ready", "NoExecute"),
    ("unreachable", "NoExecute"),
    ("disk-pressure", "NoSchedule"),
    ("memory-pressure", "NoSchedule"),
    ("pid-pressure", "NoSchedule"),
    ("unschedulable", "NoSchedule"),
];

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Spec {
    selector: Selector,
    template: Template,
    update_strategy: Strategy,
    min_ready_seconds: i64,
    revision_history_limit: usize,
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Status {
    observed_generation: i64,
    desired_number_scheduled: i64,
    current_number_scheduled: i64,
    #[serde(skip_serializing_if = "is_default")]
    updated_number_scheduled: i64,
    number_misscheduled: i64,
    number_ready: i64,
    #[serde(skip_serializing_if = "is_default")]
    number_available: i64,
    #[serde(skip_serializing_if = "is_default")]
    number_unavailable: i64,
}

/// The old and the new Pod on one Node. A Node has both only during a surge.
#[derive(Default)]
struct Slot<'a> {
    old: Option<&'a Pod>,
    new: Option<&'a Pod>,
}

/// The slots, by Node name.
type Slots<'a> = BTreeMap<&'a str, Slot<'a>>;

pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    let Object::<Spec, Status> {
        metadata,
        spec,
        status,
    } = input.object()?;
    let reads =
        [POD, CONTROLLER_REVISION].map(|kind| list(kind, &metadata.namespace, &spec.selector));
    if metadata.is_deleting() {
        return Ok(Output::new());
    }
    if let Some(reads) = read(input, reads.into_iter().chain([list_all(NODE, "")])) {
        return Ok(reads);
    }
    let mut reconcile = Reconcile::new(input, DAEMON_SET, &metadata)?;
    let history = History::record(input, &mut reconcile, &spec.template)?;
    let template = with_tolerations(&spec.template).with_label(REVISION_LABEL, &history.hash);
    let placement = Placement::deserialize(&*template.spec)?;
    let nodes: Vec<Node> = items(input, NODE)?;
    let slots_where = |fits: fn(&Placement, &Node) -> bool| -> Slots {
        let fitting = nodes.iter().filter(|node| fits(&placement, node));
        fitting
            .map(|node| (node.metadata.name.as_str(), Slot::default()))
            .collect()
    };
    let (mut slots, tolerated) = (
        slots_where(Placement::may_start_on),
        slots_where(Placement::may_stay_on),
    );
    let mut pods = reconcile.claim_pods()?;
    pods.sort_by_key(|pod| pod.metadata.creation_timestamp);
    let mut misscheduled = 0;
    for pod in &pods {
        let node = pod.spec.node_name.as_str();
        let is_new = pod.metadata.label(REVISION_LABEL) == history.hash;
        let slot_entry = slots
            .get_mut(node)
            .map(|slot| if is_new { &mut slot.new } else { &mut slot.old });
        match slot_entry {
            Some(slot_entry @ None) if !pod.has_finished() => *slot_entry = Some(pod),
            None if tolerated.contains_key(node) => misscheduled += 1,
            _ => reconcile.delete(POD, &pod.metadata),
        }
    }
    for node in roll(&mut reconcile, &spec, &slots) {
        reconcile.push(reconcile.new_pod(
            &metadata.name,
            &template.clone().with_field("nodeName", node),
        ));
    }
    history.truncate(&mut reconcile, spec.revision_history_limit, &pods, None);
    let scheduled = || slots.values().filter_map(|slot| slot.old.or(slot.new));
    let number_available = reconcile.count_available(scheduled(), spec.min_ready_seconds);
    let new_status = Status {
        observed_generation: metadata.generation,
        desired_number_scheduled: count(&slots),
        current_number_scheduled: count(scheduled()),
        updated_number_scheduled: count(
            slots
                .values()
                .filter(|slot| slot.old.is_none() && slot.new.is_some()),
        ),
        number_misscheduled: misscheduled,
        number_ready: count(scheduled().filter(|pod| pod.is_ready())),
        number_available,
        number_unavailable: count(&slots) - number_available,
    };
    reconcile.set_status(&status, &new_status);
    Ok(reconcile.finish())
}

fn with_tolerations(template: &Template) -> Template {
    let added = TOLERATED.map(|(key, effect)| json!({"key": format!("node.kubernetes.io/{key}"), "operator": "Exists", "effect": effect}));
    let existing = template
        .items("tolerations")
        .filter(|existing| !added.contains(existing));
    let tolerations: Vec<Value> = existing.chain(&added).cloned().collect();
    template.clone().with_field("tolerations", tolerations)
}

/// Deletes outdated Pods within the limits of the strategy, and returns the Nodes that need a new Pod.
fn roll<'a>(reconcile: &mut Reconcile, spec: &Spec, slots: &Slots<'a>) -> Vec<&'a str> {
    let limits = &spec.update_strategy.rolling_update;
    let surge = limits.max_surge.ceil(count(slots));
    let mut budget = if surge > 0 {
        surge
    } else {
        limits.max_unavailable.ceil(count(slots)).max(1)
    };
    let (mut vacant, mut outdated) = (Vec::new(), Vec::new());
    for (node, slot) in slots {
        let is_available = slot
            .new
            .or(slot.old)
            .is_some_and(|pod| reconcile.is_available(pod, spec.min_ready_seconds));
        let is_surging = slot.old.is_some() && slot.new.is_some();
        budget -= i64::from(!is_available && (surge == 0 || is_surging));
        match (slot.old, slot.new) {
            (None, None) => vacant.push(*node),
            (Some(old), Some(_)) if is_available || surge == 0 || !old.is_ready() => {
                reconcile.delete(POD, &old.metadata)
            }
            (Some(old), None) if spec.update_strategy.is_rolling() => {
                outdated.push((*node, old, is_available))
            }
            _ => {}
        }
    }
    for (node, old, is_available) in outdated {
        // Replacing an unavailable Pod does not use up the budget.
        if is_available && budget <= 0 {
            continue;
        }
        budget -= i64::from(is_available);
        match surge {
            0 => reconcile.delete(POD, &old.metadata),
            _ => vacant.push(node),
        }
    }
    vacant
}
