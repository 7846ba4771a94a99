//! Labels every planned object as part of the Cluster.

use configurator_sdk::{
    Content, DesiredEntry, DesiredSet, HandlerError, Input, OnConflict, Output,
};
use serde_json::{Value, json};

use crate::api::cluster::Cluster;
use crate::api::{CLUSTER_UID, INSTANCE};

/// Replaces each object in the plan with a labeled copy. The labels are only for selectors, because the host records ownership in its
/// inventory (the `ObjectSet`).
///
/// # Errors
/// Fails if the input is malformed.
pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    let cluster: Cluster = input.object()?;
    let planned = input.plan.iter().flat_map(|plan| &plan.desired);
    let mut set = DesiredSet::new();
    for entry in planned.flat_map(|set| &set.entries) {
        let Content::Kubernetes(text) = &entry.content else {
            continue;
        };
        let mut object: Value = serde_json::from_str(text)?;
        if let Some(Value::Object(metadata)) = object.get_mut("metadata")
            && let Value::Object(labels) = metadata.entry("labels").or_insert(json!({}))
        {
            labels.insert(INSTANCE.to_owned(), json!(cluster.metadata.name));
            labels.insert(CLUSTER_UID.to_owned(), json!(cluster.metadata.uid));
        }
        set.push(DesiredEntry {
            content: object.into(),
            // Without force, the set would fail if an object drifted while its entry changed.
            on_conflict: Some(OnConflict::Force),
            ..entry.clone()
        });
    }
    Ok(Output::new().desired(set))
}
