//! Reports the phase and conditions of the Cluster.

use std::collections::BTreeMap;

use configurator_sdk::{HandlerError, Input, Json, Output};

use crate::api::cluster::{Cluster, ClusterStatus, GroupStatus};
use crate::context::{EXISTING, ExistingComponents, GROUPS, Group, STATUSES};
use crate::phase::{Phase, of_cluster};

/// Returns the whole status. `observedGeneration` is the lowest generation that any component has observed.
///
/// # Errors
/// Fails if the input is malformed.
pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    let cluster: Cluster = input.object()?;
    let components: BTreeMap<String, GroupStatus> = input.arg(STATUSES)?;
    let phases: Vec<_> = components.values().map(|status| status.phase).collect();
    let generations = components.values().map(|status| status.observed_generation);
    let observed_generation = generations.min().unwrap_or_default();
    let phase = of_cluster(&phases);
    let (groups, existing): (Vec<Group>, ExistingComponents) =
        (input.arg(GROUPS)?, input.arg(EXISTING)?);
    let conditions = match (
        groups
            .iter()
            .find_map(|group| group.first_unready(&existing)),
        phase,
    ) {
        (Some(name), _) => cluster.accepted_conditions(
            false,
            "ComponentNotReady",
            &waiting_message(&cluster, name),
        ),
        (None, Some(Phase::Stopped)) => cluster.accepted_conditions(false, "Stopped", ""),
        (None, _) => cluster.accepted_conditions(true, "Running", ""),
    };
    let status = ClusterStatus {
        phase: phase.or(cluster.status.phase),
        observed_generation,
        components,
        conditions,
    };
    Ok(Output::new().status(Json::of(&status)?))
}

/// Explains the wait for a Component. The annotation of an undo outlives its hold, so only the ObjectSet knows whether the hold lasts.
fn waiting_message(cluster: &Cluster, component: &str) -> String {
    let hint = match cluster
        .metadata
        .annotations
        .contains_key("configurator.dev/undo")
    {
        true => {
            "; if the ObjectSet has the condition Held, an undo holds it at an earlier revision until you change the spec or remove \
                 the annotation configurator.dev/undo"
        }
        false => "",
    };
    format!("waiting for the Component {component}{hint}")
}
