//! Counts the Pods for a ResourceQuota. The API enforces the result.

use std::collections::BTreeMap;

use configurator_sdk::kubernetes::{POD, RESOURCE_QUOTA};
use configurator_sdk::{HandlerError, Input, Output};
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};

use crate::api::{Object, Pod, count};
use crate::reconcile::{Reconcile, items, list_all, read};

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Spec {
    hard: BTreeMap<String, String>,
    scopes: Vec<String>,
    scope_selector: Option<IgnoredAny>,
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Status {
    hard: BTreeMap<String, String>,
    used: BTreeMap<String, String>,
}

pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    let Object::<Spec, Status> {
        metadata,
        spec,
        status,
    } = input.object()?;
    if !spec.scopes.is_empty() || spec.scope_selector.is_some() {
        return Ok(Output::new());
    }
    if let Some(reads) = read(input, [list_all(POD, &metadata.namespace)]) {
        return Ok(reads);
    }
    let pods: Vec<Pod> = items(input, POD)?;
    let counts = [
        ("count/pods", count(&pods)),
        ("pods", count(pods.iter().filter(|pod| !pod.has_finished()))),
    ];
    let limited = counts
        .into_iter()
        .filter(|(name, _)| spec.hard.contains_key(*name));
    let used = limited
        .map(|(name, number)| (name.to_owned(), number.to_string()))
        .collect();
    let mut reconcile = Reconcile::new(input, RESOURCE_QUOTA, &metadata)?;
    reconcile.set_status(
        &status,
        &Status {
            hard: spec.hard,
            used,
        },
    );
    Ok(reconcile.finish())
}
