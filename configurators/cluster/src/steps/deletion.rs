//! Declares the termination policy, and deletes Backups if the policy is `WipeOut`.

use configurator_sdk::{DesiredSet, HandlerError, Input, Json, Output, Request, WatchEvent};

use crate::api::backup::Backup;
use crate::api::cluster::{Cluster, ClusterStatus};
use crate::api::{BACKUP, CLUSTER_UID};
use crate::context::{is_first_call, read_result};
use crate::phase::Phase;

const BLOCKED: &str = "the termination policy blocks the deletion; the members keep running, but the host no longer updates or restores \
                       them; change spec.terminationPolicy to finish the deletion";

/// Tells the host where the termination policy is. For a deleted Cluster, sets the phase. With the policy `WipeOut`, also deletes the
/// Backups, which are not members of the desired set.
///
/// # Errors
/// Fails if the input is malformed.
pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    let cluster: Cluster = input.object()?;
    if cluster.metadata.deletion_timestamp.is_none() {
        return Ok(match input.event() {
            // The Configurator no longer selects the Cluster.
            WatchEvent::Deleted => Output::new(),
            _ => Output::new()
                .desired(DesiredSet::new().termination_policy_at(".spec.terminationPolicy")),
        });
    }
    let output = match cluster.spec.termination_policy.as_str() {
        _ if is_suspended_or_abandoned(&cluster) => return Ok(Output::new()),
        "Delete" => Output::new(),
        "WipeOut" if is_first_call(input) => {
            // Select by uid, because an earlier Cluster of the same name may have left Backups.
            let selector = format!("{CLUSTER_UID}={}", cluster.metadata.uid);
            let backups = BACKUP.list(&cluster.metadata.namespace).labels(selector);
            return Ok(Output::new().read(Request::new("backups", backups)));
        }
        "WipeOut" => {
            let backups: Vec<Backup> = read_result(input, "backups")?.objects()?;
            Output::new().with_requests(backups.iter().filter_map(deletion_request))
        }
        _ => {
            let status = ClusterStatus {
                conditions: cluster.deleting_conditions("DeletionBlocked", BLOCKED),
                ..cluster.status
            };
            return Ok(Output::new().status(Json::of(&status)?));
        }
    };
    let status = ClusterStatus {
        phase: Some(Phase::Deleting),
        conditions: cluster.deleting_conditions("Deleting", ""),
        ..cluster.status
    };
    Ok(output.status(Json::of(&status)?))
}

/// Returns the request that deletes a Backup, if its policy is `Delete`. The request requires the resource version that the step read, so a
/// later change to `Retain` prevents the deletion.
fn deletion_request(backup: &Backup) -> Option<Request> {
    let metadata = &backup.metadata;
    let delete = BACKUP
        .delete((&metadata.namespace, &metadata.name))
        .uid(&metadata.uid)
        .resource_version(&metadata.resource_version);
    (backup.spec.deletion_policy == "Delete").then(|| Request::new(&metadata.name, delete))
}

/// Returns whether an annotation suspends or abandons the set. The host then deletes no members, so this step deletes no Backups.
fn is_suspended_or_abandoned(cluster: &Cluster) -> bool {
    let annotation = |name: &str| cluster.metadata.annotations.get(name);
    annotation("configurator.dev/abandon-set").is_some()
        || annotation("configurator.dev/suspend-set").is_some_and(|value| value == "true")
}
