//! Summarizes the status of each component and sharding.

use std::collections::BTreeMap;

use configurator_sdk::{HandlerError, Input, Output};

use crate::api::cluster::{Cluster, GroupStatus};
use crate::api::component::{Component, ComponentSpec};
use crate::context::{EXISTING, ExistingComponents, GROUPS, Group, STATUSES};
use crate::phase::{Phase, of_sharding};

/// Passes on the status of each group, with its resolved definition and version.
///
/// # Errors
/// Fails if the input is malformed.
pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    let cluster: Cluster = input.object()?;
    let (groups, existing): (Vec<Group>, ExistingComponents) =
        (input.arg(GROUPS)?, input.arg(EXISTING)?);
    let statuses: BTreeMap<_, _> = groups
        .iter()
        .map(|group| (&group.name, status_of(group, &cluster, &existing)))
        .collect();
    Output::new().pass(STATUSES, &statuses)
}

fn status_of(group: &Group, cluster: &Cluster, existing: &ExistingComponents) -> GroupStatus {
    let before = cluster.status.components.get(&group.name);
    let mut live = group.components.iter().map(|one| existing.get(&one.name));
    let phases: Vec<_> = live
        .clone()
        .map(|one| phase_of(one?, &group.spec))
        .collect();
    let is_observed = live.all(|one| one.is_some_and(|one| one.has_observed(&group.spec)));
    GroupStatus {
        phase: match phases.as_slice() {
            [only] => *only,
            shards => of_sharding(shards).or(before.and_then(|before| before.phase)),
        },
        observed_generation: match is_observed {
            true => cluster.metadata.generation,
            false => before.map_or(cluster.status.observed_generation, |before| {
                before.observed_generation
            }),
        },
        component_def: group.spec.component_def.clone(),
        service_version: group.spec.service_version.clone(),
    }
}

/// Returns the phase of a Component. A running or stopped Component counts as updating until it has observed its new spec.
fn phase_of(component: &Component, spec: &ComponentSpec) -> Option<Phase> {
    match component.status.phase? {
        Phase::Running | Phase::Stopped if !component.has_observed(spec) => Some(Phase::Updating),
        phase => Some(phase),
    }
}
