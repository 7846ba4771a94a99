//! Assigns the targets of a Backup to new Components.

use std::collections::BTreeMap;

use configurator_sdk::{HandlerError, Input, Output, Request};
use serde::Deserialize;
use serde_json::json;

use crate::api::BACKUP;
use crate::api::backup::Backup;
use crate::api::cluster::Cluster;
use crate::context::{EXISTING, ExistingComponents, GROUPS, Group, is_first_call, read_result};
use crate::phase::Phase;
use crate::refusal::{invalid, missing, run_and_report};

/// The Cluster annotation that holds a JSON object with a [`Source`] for each component or sharding to restore.
const RESTORE_FROM: &str = "clusters.configurator.dev/restore-from-backup";
/// The Component annotation that names the data to restore, as `BACKUP/TARGET`.
const RESTORE_TARGET: &str = "clusters.configurator.dev/restore-target";
/// The Component annotation that names the `BACKUP/TARGET` that the backup tool must load into the running database.
const POST_READY: &str = "clusters.configurator.dev/post-ready-restore";
/// The Component annotation that the backup tool sets when the post-ready restore is complete.
const POST_READY_DONE: &str = "clusters.configurator.dev/post-ready-restore-done";

/// The Backup of one component or sharding.
#[derive(Deserialize)]
#[serde(
    untagged,
    deny_unknown_fields,
    expecting = "expected the name of a Backup, or an object with backup and postReady"
)]
enum Source {
    Name(String),
    #[serde(rename_all = "camelCase")]
    Options {
        backup: String,
        #[serde(default)]
        post_ready: bool,
    },
}

impl Source {
    fn backup(&self) -> &String {
        let (Self::Name(backup) | Self::Options { backup, .. }) = self;
        backup
    }

    fn is_post_ready(&self) -> bool {
        matches!(
            self,
            Self::Options {
                post_ready: true,
                ..
            }
        )
    }
}

/// Gives each new Component one target of its Backup. Removes the restore annotation from the Cluster when all restored Components are
/// running.
///
/// With `postReady`, first asks the backup tool for a restore into the running Cluster, and waits until that restore is complete.
///
/// # Errors
/// Fails if the Cluster is malformed. The outcome is `failed` when a Backup is missing or incomplete, has no targets, or has more targets
/// than there are shards.
pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    run_and_report(input, plan)
}

fn plan(input: &Input, cluster: &Cluster) -> Result<Output, HandlerError> {
    let Some(annotation) = cluster.metadata.annotations.get(RESTORE_FROM) else {
        return Ok(Output::new());
    };
    let sources: BTreeMap<String, Source> = serde_json::from_str(annotation).map_err(|error| {
        invalid(format!(
            "{RESTORE_FROM} must map components to Backups: {error}"
        ))
    })?;
    if is_first_call(input) {
        let get = |backup: &String| BACKUP.get((&cluster.metadata.namespace, backup));
        let reads = sources
            .iter()
            .map(|(name, source)| Request::new(name, get(source.backup())).catch_error());
        return Ok(reads.fold(Output::new(), Output::read));
    }
    let (mut groups, existing): (Vec<Group>, ExistingComponents) =
        (input.arg(GROUPS)?, input.arg(EXISTING)?);
    let is_cluster_ready = groups
        .iter()
        .all(|group| group.first_unready(&existing).is_none());
    let mut is_done = true;
    for (name, source) in &sources {
        let backup = source.backup();
        let Some(group) = groups.iter_mut().find(|group| group.name == *name) else {
            return Err(invalid(format!(
                "{RESTORE_FROM} names the unknown component {name:?}; correct the annotation"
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
            // An existing Component keeps its restore target, so a restore never overwrites data.
            let target = match live {
                Some(live) => live.metadata.annotations.get(RESTORE_TARGET).cloned(),
                None => targets
                    .get(shard)
                    .map(|target| format!("{backup}/{target}")),
            };
            let has =
                |key: &str| live.is_some_and(|live| live.metadata.annotations.contains_key(key));
            if let Some(target) = target {
                let is_pending = source.is_post_ready() && !has(POST_READY_DONE);
                // Keep an existing `POST_READY` annotation even if the restore makes a Component unready.
                if is_pending && (is_cluster_ready && !group.spec.stop || has(POST_READY)) {
                    component
                        .annotations
                        .insert(POST_READY.to_owned(), target.clone());
                }
                component
                    .annotations
                    .insert(RESTORE_TARGET.to_owned(), target);
                is_done &= !is_pending;
            }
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
    let Some(found) = read_result(input, &group.name)?.found()? else {
        return Err(missing(format!(
            "the Backup {name} does not exist in the namespace of the Cluster; correct the annotation {RESTORE_FROM}"
        )));
    };
    let Backup { status, .. } = serde_json::from_str(found)?;
    if status.phase != "Completed" {
        return Err(missing(format!(
            "the Backup {name} is not completed; wait for it, or use another Backup"
        )));
    }
    if status.targets.is_empty() {
        return Err(missing(format!(
            "the Backup {name} has no targets; use another Backup"
        )));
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
