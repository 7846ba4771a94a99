//! Reads the definitions and the existing Components.

use configurator_sdk::{HandlerError, Input, Output, Request};
use serde_json::json;

use crate::api::cluster::Cluster;
use crate::api::component::Component;
use crate::api::definition::{ClusterDefinition, Definition, Definitions, Topology};
use crate::api::{
    CLUSTER_DEFINITION, CLUSTER_UID, COMPONENT, COMPONENT_DEFINITION, COMPONENT_VERSION, INSTANCE,
    SHARDING_DEFINITION,
};
use crate::context::{DEFINITIONS, EXISTING, ExistingComponents, is_first_call, read_result};
use crate::refusal::{invalid, missing, run_and_report};
use crate::resolution::check_available;

/// The annotation that records the default topology that a Cluster received. Without it, a new default would replace the Components of a
/// running Cluster.
const TOPOLOGY: &str = "clusters.configurator.dev/topology";

/// Reads the definitions and the Components together, and passes them to the later steps.
///
/// # Errors
/// Fails if the Cluster is malformed. The outcome is `failed` when the ClusterDefinition is missing or unavailable, or lacks the
/// topology.
pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    run_and_report(input, plan)
}

fn plan(input: &Input, cluster: &Cluster) -> Result<Output, HandlerError> {
    if is_first_call(input) {
        return Ok(read_requests(cluster));
    }
    let definition = cluster.spec.cluster_def.as_deref();
    let definitions = Definitions {
        topology: definition
            .map(|name| topology(input, cluster, name))
            .transpose()?,
        components: read_result(input, COMPONENT_DEFINITION.plural)?.objects()?,
        versions: read_result(input, COMPONENT_VERSION.plural)?.objects()?,
        shardings: read_result(input, SHARDING_DEFINITION.plural)?.objects()?,
    };
    let components: Vec<Component> = read_result(input, COMPONENT.plural)?.objects()?;
    let by_name = |component: Component| (component.metadata.name.clone(), component);
    let existing: ExistingComponents = components.into_iter().map(by_name).collect();
    let mut output = Output::new();
    if let (Some(default), None) = (&definitions.topology, chosen_topology(cluster)) {
        output.push(cluster.patch_metadata(
            "topology",
            &json!({"annotations": {TOPOLOGY: default.name}}),
        ));
    }
    output
        .pass(DEFINITIONS, &definitions)?
        .pass(EXISTING, &existing)
}

fn read_requests(cluster: &Cluster) -> Output {
    // Select by uid too, because an earlier Cluster of the same name may have left Components.
    let selector = format!(
        "{INSTANCE}={},{CLUSTER_UID}={}",
        cluster.metadata.name, cluster.metadata.uid
    );
    let components = COMPONENT.list(&cluster.metadata.namespace).labels(selector);
    let mut output = Output::new().read(Request::new(COMPONENT.plural, components));
    for kind in [
        CLUSTER_DEFINITION,
        COMPONENT_DEFINITION,
        COMPONENT_VERSION,
        SHARDING_DEFINITION,
    ] {
        output = output.read(Request::new(kind.plural, kind.list("")));
    }
    output
}

fn topology(input: &Input, cluster: &Cluster, name: &str) -> Result<Topology, HandlerError> {
    let all: Vec<Definition<ClusterDefinition>> =
        read_result(input, CLUSTER_DEFINITION.plural)?.objects()?;
    let Some(definition) = all.into_iter().find(|one| one.metadata.name == name) else {
        return Err(missing(format!(
            "the ClusterDefinition {name} does not exist; create it, or correct spec.clusterDef"
        )));
    };
    check_available(&CLUSTER_DEFINITION, &definition)?;
    let mut topologies = definition.spec.topologies.into_iter();
    match chosen_topology(cluster) {
        Some(chosen) => topologies
            .find(|topology| topology.name == *chosen)
            .ok_or_else(|| {
                invalid(format!(
                    "the ClusterDefinition {name} has no topology {chosen:?}; add it there, or correct spec.topology"
                ))
            }),
        None => topologies.find(|topology| topology.default).ok_or_else(|| {
            invalid(format!(
                "the ClusterDefinition {name} has no default topology; set spec.topology"
            ))
        }),
    }
}

fn chosen_topology(cluster: &Cluster) -> Option<&String> {
    cluster
        .spec
        .topology
        .as_ref()
        .or(cluster.metadata.annotations.get(TOPOLOGY))
}
