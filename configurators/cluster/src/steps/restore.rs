//! Assigns the targets of a Backup to new Components.

use std::collections::BTreeMap;

use configurator_sdk::{HandlerError, Input, Output, Request};
use serde_json::json;

use crate::api::BACKUP;
use crate::api::backup::Backup;
use crate::api::cluster::Cluster;
use crate::context::{EXISTING, Existing, GROUPS, Group, answer, is_first_call};
use crate::phase::Phase;
use crate::refusal::{invalid, missing, reported};

/// On a Cluster: a JSON object with the name of a Backup for each component or sharding to restore.
const RESTORE_FROM: &str = "clusters.configurator.dev/restore-from-backup";
/// On a Component: `BACKUP/TARGET`.
const RESTORE_TARGET: &str = "clusters.configurator.dev/restore-target";

/// Gives each new Component one target of its Backup. Removes the annotation from the Cluster when all restored Components are running.
///
/// # Errors
/// When the Cluster cannot be parsed. The outcome is `failed` when a Backup is missing or incomplete, or has more targets than there are shards.
pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    reported(input, plan)
}

fn plan(input: &Input, cluster: &Cluster) -> Result<Output, HandlerError> {
    let Some(annotation) = cluster.metadata.annotations.get(RESTORE_FROM) else {
        return Ok(Output::new());
    };
    let sources: BTreeMap<String, String> = serde_json::from_str(annotation).map_err(|error| {
        invalid(format!(
            "{RESTORE_FROM} must map components to names of Backups: {error}"
        ))
    })?;
    if is_first_call(input) {
        let get = |backup: &String| BACKUP.get((&cluster.metadata.namespace, backup));
        let reads = sources
            .iter()
            .map(|(name, backup)| Request::new(name, get(backup)).catch_error());
        return Ok(reads.fold(Output::new(), Output::read));
    }
    let (mut groups, existing): (Vec<Group>, Existing) = (input.arg(GROUPS)?, input.arg(EXISTING)?);
    let mut is_done = true;
    for (name, backup) in &sources {
        let Some(group) = groups.iter_mut().find(|group| group.name == *name) else {
            return Err(invalid(format!(
                "{RESTORE_FROM} names the unknown component {name:?}"
            )));
        };
        let has_new = group
            .components
            .iter()
            .any(|one| !existing.contains_key(&one.name));
        let targets = if has_new {
            targets(input, group, backup)?
        } else {
            Vec::new()
        };
        for (shard, component) in group.components.iter_mut().enumerate() {
            let live = existing.get(&component.name);
            // An existing Component keeps its source, so a restore never overwrites data.
            let source = match live {
                Some(live) => live.metadata.annotations.get(RESTORE_TARGET).cloned(),
                None => targets
                    .get(shard)
                    .map(|target| format!("{backup}/{target}")),
            };
            component
                .annotations
                .extend(source.map(|source| (RESTORE_TARGET.to_owned(), source)));
            is_done &= live.is_some_and(|live| live.status.phase == Some(Phase::Running));
        }
    }
    let cleanup = cluster.patch_metadata("restored", &json!({"annotations": {RESTORE_FROM: null}}));
    Output::new()
        .with_requests(is_done.then_some(cleanup))
        .pass(GROUPS, &groups)
}

/// Returns the targets of a group's Backup, in the order of the shards.
fn targets(input: &Input, group: &Group, name: &str) -> Result<Vec<String>, HandlerError> {
    let Some(found) = answer(input, &group.name)?.found()? else {
        return Err(missing(format!(
            "the Backup {name} does not exist in the namespace of the Cluster"
        )));
    };
    let Backup { status, .. } = serde_json::from_str(found)?;
    if status.phase != "Completed" || status.targets.is_empty() {
        return Err(missing(format!("the Backup {name} is not completed")));
    }
    let (targets, shards) = (status.targets.len(), group.components.len());
    if targets > shards {
        return Err(invalid(format!(
            "the Backup {name} has {targets} targets, but {} has {shards} shards; add shards",
            group.name
        )));
    }
    Ok(status.targets)
}
