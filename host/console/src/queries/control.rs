//! Retries, suspends and rolls back a Configurator. No function waits for the hosts.

use configurator_host::configurator::reconciler::RETRY_ANNOTATION;
use configurator_host::objects;
use configurator_host::resource::{Configurator, ConfiguratorStatus, kind_of};
use configurator_host::rollout::canary::ROLLBACK_ANNOTATION;
use kube::api::{Patch, PatchParams};
use kube::{Client, ResourceExt as _};
use serde_json::{Value, json};

use crate::Error;

/// Asks the hosts to retry all objects that failed permanently.
///
/// # Errors
/// Fails if the Configurator is suspended, or the cluster rejects the change.
pub async fn retry(client: &Client, found: &Configurator) -> Result<(), Error> {
    if found.spec.suspend {
        let key = found.key();
        return Err(Error::conflict(format!(
            "{key} is suspended; run `configurator resume {key}` first"
        )));
    }
    let now = jiff::Timestamp::now().to_string();
    patch(
        client,
        found,
        json!({"metadata": {"annotations": {RETRY_ANNOTATION: now}}}),
    )
    .await
}

/// Sets `spec.suspend`.
///
/// # Errors
/// Fails if the cluster rejects the change.
pub async fn set_suspended(
    client: &Client,
    found: &Configurator,
    suspend: bool,
) -> Result<(), Error> {
    patch(client, found, json!({"spec": {"suspend": suspend}})).await
}

/// Pins the Configurator to a module, and returns its digest. The default is the previous module, or the stable one during a canary and
/// after a failed edit of source code.
///
/// # Errors
/// Fails if no such module is known, if it is already pinned, or if the cluster rejects the change.
pub async fn roll_back(
    client: &Client,
    found: &Configurator,
    to: Option<&str>,
) -> Result<String, Error> {
    let target = rollback_target(found, to)?;
    let pinned = json!({
        "metadata": {
            "resourceVersion": found.resource_version(),
            "annotations": {ROLLBACK_ANNOTATION: target},
        },
        "spec": {"module": {"digest": target}},
    });
    patch(client, found, pinned).await?;
    Ok(target)
}

pub(crate) fn rollback_target(found: &Configurator, to: Option<&str>) -> Result<String, Error> {
    let name = found.key();
    let default = found.status.as_ref().and_then(|status| {
        match status.canary.is_some() || is_ahead_of_stable(found, status) {
            true => status.module_digest.as_deref(),
            false => status.previous_module_digest.as_deref(),
        }
    });
    let Some(target) = to.or(default).map(str::to_owned) else {
        return Err(Error::conflict(format!(
            "{name} has no previous module; pass --to with a digest from `configurator inspect`"
        )));
    };
    // The digest alone is not enough. A pinned module may still be a canary. The host may also have rejected it because it knows no stable
    // module. A rollback applies the module to all objects.
    let is_already_requested = found.annotations().get(ROLLBACK_ANNOTATION) == Some(&target);
    if is_already_requested && found.spec.module.digest.as_ref() == Some(&target) {
        return Err(Error::conflict(format!(
            "{name} is already pinned to {target}"
        )));
    }
    Ok(target)
}

/// Returns whether the declared source code has failed to replace the stable module. The previous module is then two edits back.
fn is_ahead_of_stable(found: &Configurator, status: &ConfiguratorStatus) -> bool {
    let module = &found.spec.module;
    let mut conditions = status.conditions.iter();
    module.source.is_some()
        && module.digest != status.module_digest
        && conditions
            .any(|condition| condition.type_ == "ModuleLoaded" && condition.status == "False")
}

/// Sends a JSON merge patch.
///
/// # Errors
/// Fails if the cluster rejects the change.
pub async fn patch(client: &Client, found: &Configurator, change: Value) -> Result<(), Error> {
    let key = found.key();
    let api = objects::api_for(client.clone(), &kind_of(&key), &key.namespace);
    api.patch(&key.name, &PatchParams::default(), &Patch::Merge(change))
        .await?;
    Ok(())
}
