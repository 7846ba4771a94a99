//! Plans the Services of the Cluster.

use configurator_sdk::kubernetes::SERVICE;
use configurator_sdk::{DesiredEntry, DesiredSet, HandlerError, Input, Output};
use serde_json::json;

use crate::api::cluster::Cluster;
use crate::api::{GROUP, INSTANCE, manifest};
use crate::context::{GROUPS, Group};
use crate::refusal::{invalid, run_and_report};

/// Plans one Service for each item of `spec.services`. The host prunes the Services that the spec no longer lists.
///
/// # Errors
/// Fails if the Cluster is malformed. The outcome is `failed` when a Service selects an unknown component.
pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    run_and_report(input, plan)
}

fn plan(input: &Input, cluster: &Cluster) -> Result<Output, HandlerError> {
    let groups: Vec<Group> = input.arg(GROUPS)?;
    let mut set = DesiredSet::new();
    for service in &cluster.spec.services {
        let selected = &service.component_selector;
        if !groups.iter().any(|group| group.name == *selected) {
            return Err(invalid(format!(
                "the service {} selects the unknown component {selected:?}; correct its componentSelector",
                service.name
            )));
        }
        let mut spec = service.spec.clone();
        spec.insert(
            "selector".to_owned(),
            json!({INSTANCE: cluster.metadata.name, GROUP: selected}),
        );
        let name = cluster.child(&service.name);
        set.push(DesiredEntry::new(
            format!("Service {name}"),
            manifest(&SERVICE, &name, spec),
        ));
    }
    Ok(Output::new().desired(set))
}
