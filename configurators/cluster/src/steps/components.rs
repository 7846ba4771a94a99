//! Plans the Components, and the order in which the host provisions, updates and terminates them.

use configurator_sdk::{DesiredEntry, DesiredSet, HandlerError, Input, Orders, Output, Readiness};
use serde_json::json;

use crate::api::cluster::Cluster;
use crate::api::definition::{Definitions, Topology};
use crate::api::{COMPONENT, GROUP};
use crate::context::{DEFINITIONS, GROUPS, Group, PlannedComponent};
use crate::phase::Phase;
use crate::refusal::{invalid, run_and_report};

/// Plans every Component. The host creates, updates and prunes them, and skips those that are up to date.
///
/// # Errors
/// Fails if the Cluster is malformed. The outcome is `failed` when an order of the topology names an unknown component.
pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    run_and_report(input, plan)
}

fn plan(input: &Input, _: &Cluster) -> Result<Output, HandlerError> {
    let groups: Vec<Group> = input.arg(GROUPS)?;
    let mut set = DesiredSet::new();
    for group in &groups {
        set = set.with_entries(group.components.iter().map(|one| entry(group, one)));
    }
    if let Some(Topology { orders, .. }) = input.arg::<Definitions>(DEFINITIONS)?.topology {
        let order = |stages: &[String]| {
            stages
                .iter()
                .map(|stage| entries_of(stage, &groups))
                .collect::<Result<_, _>>()
        };
        set.orders = Some(Orders {
            provision: order(&orders.provision)?,
            update: order(&orders.update)?,
            terminate: order(&orders.terminate)?,
        });
    }
    Ok(Output::new().desired(set))
}

fn entry(group: &Group, component: &PlannedComponent) -> DesiredEntry {
    let object = json!({
        "apiVersion": COMPONENT.api_version(),
        "kind": COMPONENT.kind,
        "metadata": {"name": component.name, "labels": {GROUP: group.name}, "annotations": component.annotations},
        "spec": group.spec,
    });
    let mut entry = DesiredEntry::new(component.entry(), object)
        .ready_when(Readiness::Expression(phase_expression(group.spec.goal())))
        .failed_when(phase_expression(Phase::Failed));
    entry.depends_on.clone_from(&group.depends_on);
    entry
}

/// Returns a CEL expression that is true while the current generation of a Component is in this phase.
fn phase_expression(phase: Phase) -> String {
    format!(
        "object.status.observedGeneration == object.metadata.generation && object.status.phase == '{phase:?}'"
    )
}

/// Returns the entries of all Components in one stage of an order.
fn entries_of(stage: &str, groups: &[Group]) -> Result<Vec<String>, HandlerError> {
    let mut entries = Vec::new();
    for name in stage.split(',').map(str::trim) {
        let Some(group) = groups.iter().find(|group| group.name == name) else {
            return Err(invalid(format!(
                "an order of the topology names the unknown component {name:?}; correct the ClusterDefinition"
            )));
        };
        entries.extend(group.components.iter().map(PlannedComponent::entry));
    }
    Ok(entries)
}
