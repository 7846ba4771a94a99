//! Retries, suspends, approves and rolls back a Configurator. Only a resend waits for the hosts.

use std::time::Duration;

use configurator_cluster::objects;
use configurator_core::companion::companion_namespace;
use configurator_host::internal::configurator::reconciler::{RESEND_ANNOTATION, RETRY_ANNOTATION};
use configurator_host::internal::rollout::{ROLLBACK_ANNOTATION, ROLLBACK_REVISION_ANNOTATION};
use configurator_host::internal::worker::Resend;
use configurator_resource::{
    Configurator, ConfiguratorStatus, RolloutStatus, StageStatus, kind_of,
};
use k8s_openapi::api::core::v1::Event;
use kube::api::{Api, ListParams, Patch, PatchParams};
use kube::{Client, ResourceExt as _};
use serde_json::{Value, json};

use crate::Error;

/// Asks the hosts to retry all objects that failed permanently.
///
/// # Errors
/// Fails if the Configurator is suspended, or the cluster rejects the change.
pub async fn retry(client: &Client, found: &Configurator) -> Result<(), Error> {
    let now = jiff::Timestamp::now().to_string();
    request(client, found, RETRY_ANNOTATION, now).await
}

/// How long a host may take to answer a resend.
const RESEND_TIMEOUT: Duration = Duration::from_secs(20);

/// Asks the hosts to send one HTTP write of one object once more, and waits until one has started the run.
///
/// # Errors
/// Fails like [`retry`], if the object has no such write, and if no host answers.
pub async fn resend(
    client: &Client,
    found: &Configurator,
    object: String,
    name: String,
) -> Result<(), Error> {
    let resend = Resend {
        object,
        request: name,
        time: jiff::Timestamp::now().to_string(),
    };
    let key = found.key();
    let events = Api::<Event>::namespaced(client.clone(), companion_namespace(&key.namespace));
    let params = ListParams::default().fields(&format!("involvedObject.name={}", key.name));
    // Ask for nothing whose answer this user may not read.
    events.list(&params).await?;
    request(client, found, RESEND_ANNOTATION, json!(resend).to_string()).await?;
    let answering = async {
        loop {
            tokio::time::sleep(Duration::from_millis(250)).await;
            let mut listed = events.list(&params).await.into_iter().flatten();
            if let Some(answer) = listed.find(|it| it.action.as_ref() == Some(&resend.time)) {
                return answer;
            }
        }
    };
    match tokio::time::timeout(RESEND_TIMEOUT, answering).await {
        Ok(answer) if answer.type_.as_deref() == Some("Normal") => Ok(()),
        Ok(answer) => Err(Error::conflict(answer.message.unwrap_or_default())),
        Err(_) => Err(Error::conflict(format!(
            "no host has answered for {}; check that a host runs {key} and watches the object, and look for the Event ResendStarted before you repeat the command",
            resend.object
        ))),
    }
}

async fn request(
    client: &Client,
    found: &Configurator,
    annotation: &str,
    value: String,
) -> Result<(), Error> {
    if found.spec.suspend {
        let key = found.key();
        return Err(Error::conflict(format!(
            "{key} is suspended; run `configurator resume {key}` first"
        )));
    }
    patch(
        client,
        found,
        json!({"metadata": {"annotations": {annotation: value}}}),
    )
    .await
}

/// Asks the hosts to try the declared module again, which they have rolled back.
///
/// # Errors
/// Fails if the hosts have rolled nothing back, or the cluster rejects the change.
pub async fn retry_rollout(client: &Client, found: &Configurator) -> Result<(), Error> {
    let Some(rolled_back) = found
        .status
        .as_ref()
        .and_then(|status| status.rolled_back.as_ref())
    else {
        return Err(Error::conflict(format!(
            "{} has no module that was rolled back",
            found.key()
        )));
    };
    let attempt = rolled_back
        .attempt
        .max(found.spec.module.rollout.attempt)
        .unwrap_or(0)
        .saturating_add(1);
    patch(
        client,
        found,
        json!({"spec": {"module": {"rollout": {"attempt": attempt}}}}),
    )
    .await
}

/// Returns the rollout that waits for its approval, unless the spec has changed since.
#[must_use]
pub fn held_rollout(found: &Configurator) -> Option<&RolloutStatus> {
    let status = (found.status.as_ref())
        .filter(|status| status.observed_generation == found.metadata.generation)?;
    status
        .rollout
        .as_deref()
        .filter(|rollout| rollout.stage == StageStatus::Held)
}

/// Lets a revision proceed, and returns the approval. The default is the one that waits for its approval.
///
/// # Errors
/// Fails if the Configurator has no rehearsal or canary, if another revision or none waits, or if the cluster rejects the change.
pub async fn approve(
    client: &Client,
    found: &Configurator,
    revision: Option<&str>,
) -> Result<String, Error> {
    let (key, held) = (found.key(), held_rollout(found));
    let rollout = &found.spec.module.rollout;
    let approval = match (revision, held) {
        _ if rollout.rehearse.is_none() && rollout.canary.is_none() => Err(format!(
            "{key} has neither a rehearsal nor a canary in spec.module.rollout, so nothing needs an approval"
        )),
        (Some(named), Some(held)) if named != held.revision && named != held.approval() => {
            Err(format!(
                "{key} waits with {}, not with {named}; check it with `configurator status {key}`",
                held.revision
            ))
        }
        (_, Some(held)) => Ok(held.approval()),
        (Some(named), None) if named.contains("..") => Ok(named.to_owned()),
        (_, None) => Err(format!(
            "no revision of {key} waits after a rehearsal; if `configurator status {key}` asks for an approval, run the command that it shows"
        )),
    };
    let approval = approval.map_err(Error::conflict)?;
    patch(
        client,
        found,
        json!({"spec": {"module": {"rollout": {"approved": approval}}}}),
    )
    .await?;
    Ok(approval)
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
    let (target, revision) = rollback_target(found, to)?;
    // An approval would let the revision start again without a hold when the pin goes.
    let module = match found.spec.module.rollout.approved {
        Some(_) => json!({"digest": target, "rollout": {"approved": null}}),
        None => json!({"digest": target}),
    };
    let pinned = json!({
        "metadata": {
            "resourceVersion": found.resource_version(),
            "annotations": {ROLLBACK_ANNOTATION: target, ROLLBACK_REVISION_ANNOTATION: revision},
        },
        "spec": {"module": module},
    });
    patch(client, found, pinned).await?;
    Ok(target)
}

/// Returns the digest to pin, and with a rehearsal its revision.
pub(crate) fn rollback_target(
    found: &Configurator,
    to: Option<&str>,
) -> Result<(String, Option<String>), Error> {
    let name = found.key();
    let default = found.status.as_ref().and_then(|status| {
        let is_staged = (status.rollout.as_ref())
            .is_some_and(|rollout| rollout.stage != StageStatus::Promoted)
            || status.revision.is_some() && status.rolled_back.is_some();
        match is_staged || status.canary.is_some() || is_ahead_of_stable(found, status) {
            true => Some((status.module_digest.clone()?, status.revision.clone())),
            false => Some((
                status.previous_module_digest.clone()?,
                status.previous_revision.clone(),
            )),
        }
    });
    // The revision before a pinned one is the one that a person has abandoned.
    let pin = (found.spec.module.digest.as_ref())
        .filter(|pin| found.annotations().get(ROLLBACK_ANNOTATION) == Some(pin));
    if let (None, Some(pin), Some(_)) = (to, pin, &found.spec.module.rollout.rehearse) {
        return Err(Error::conflict(format!(
            "{name} is already pinned to {pin}"
        )));
    }
    let Some((target, revision)) = to.map(|digest| (digest.to_owned(), None)).or(default) else {
        return Err(Error::conflict(format!(
            "{name} has no previous module; pass --to with a digest from `configurator inspect`"
        )));
    };
    // The digest alone is not enough. A pinned module may still be a canary. The host may also have rejected it because it knows no stable
    // module. A rollback applies the module to all objects.
    let is_already_requested = found.annotations().get(ROLLBACK_ANNOTATION) == Some(&target)
        && found.annotations().get(ROLLBACK_REVISION_ANNOTATION) == revision.as_ref();
    if is_already_requested && found.spec.module.digest.as_ref() == Some(&target) {
        return Err(Error::conflict(format!(
            "{name} is already pinned to {target}"
        )));
    }
    Ok((target, revision))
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
