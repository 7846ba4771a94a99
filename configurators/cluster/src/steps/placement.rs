//! Assigns the Cluster to Kubernetes contexts, once.

use std::collections::BTreeSet;

use configurator_sdk::{HandlerError, Input, Output};
use serde::Deserialize;
use serde_json::json;
use twox_hash::XxHash3_128;

use crate::api::cluster::Cluster;
use crate::context::{GROUPS, Group};
use crate::refusal::{invalid, run_and_report};

/// The annotation that lists the assigned contexts, separated by commas.
const ANNOTATION: &str = "clusters.configurator.dev/placement";

#[derive(Deserialize)]
struct Parameters {
    #[serde(default)]
    contexts: BTreeSet<String>,
}

/// Fills in an empty placement annotation, and copies the annotation to every Component.
///
/// # Errors
/// Fails if the Cluster is malformed. The outcome is `failed` when the list of contexts to choose from is empty.
pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    run_and_report(input, plan)
}

fn plan(input: &Input, cluster: &Cluster) -> Result<Output, HandlerError> {
    let mut output = Output::new();
    let Some(mut placement) = cluster.metadata.annotations.get(ANNOTATION).cloned() else {
        return Ok(output);
    };
    let mut groups: Vec<Group> = input.arg(GROUPS)?;
    if placement.is_empty() {
        let Parameters { contexts } = input.parameters()?;
        if contexts.is_empty() {
            return Err(invalid(format!(
                "cannot choose contexts for {ANNOTATION}; set the parameter `contexts` of the Configurator"
            )));
        }
        let replicas = groups.iter().filter_map(|group| group.spec.replicas).max();
        placement = choose(contexts, replicas.unwrap_or(1), &cluster.metadata.uid);
        // The host executes requests before it applies the desired set, so it stores the choice before a Component uses it.
        output.push(cluster.patch_metadata(
            "placement",
            &json!({"annotations": {ANNOTATION: placement}}),
        ));
    }
    for component in groups.iter_mut().flat_map(|group| &mut group.components) {
        component
            .annotations
            .insert(ANNOTATION.to_owned(), placement.clone());
    }
    output.pass(GROUPS, &groups)
}

/// Chooses up to `count` contexts by rendezvous hashing. A retry makes the same choice, and different Clusters spread over the contexts.
fn choose(contexts: BTreeSet<String>, count: u32, seed: &str) -> String {
    let mut contexts = Vec::from_iter(contexts);
    contexts
        .sort_by_cached_key(|context| XxHash3_128::oneshot(format!("{seed}/{context}").as_bytes()));
    contexts.truncate(count as usize);
    contexts.sort();
    contexts.join(",")
}
