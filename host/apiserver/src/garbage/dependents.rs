//! Deletes or orphans the dependents of an owner.

use std::sync::Arc;

use configurator_schema::managed::{self, Writer};
use serde_json::{Value, json};

use super::{BATCH_SIZE, drop_finalizer, ignore_not_found};
use crate::delete::deletion;
use crate::object::{self, FOREGROUND, ORPHAN, OwnerReference};
use crate::state::Inner;
use crate::status::{Result, Status};
use crate::stored_metadata::has_uid;
use crate::target::{Target, owner_key, target_at};
use crate::write::WriteAction;
use crate::{grace, keys};

/// What happens to a dependent that loses its last owner.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Fate {
    Orphan,
    Background,
    Foreground,
}

/// Returns the next batch of an owner's dependents, starting after a key.
fn dependents(server: &Inner, uid: &str, after: Option<&str>) -> Result<Vec<String>> {
    let prefix = keys::dependents_prefix(uid);
    let after = after.map(|after| keys::dependent(uid, after));
    let mut found = Vec::new();
    server.store.read(|state| {
        state.scan(
            prefix.as_bytes(),
            after.as_deref().map(str::as_bytes),
            &mut |key, _| {
                if let Some(dependent) = std::str::from_utf8(key)
                    .ok()
                    .and_then(|key| key.strip_prefix(&prefix))
                {
                    found.push(dependent.to_owned());
                }
                if found.len() < BATCH_SIZE {
                    std::ops::ControlFlow::Continue(())
                } else {
                    std::ops::ControlFlow::Break(())
                }
            },
        )
    })??;
    Ok(found)
}

/// Deletes the dependents of a deleted owner, unless they have another owner.
pub(super) async fn collect_dependents(server: &Arc<Inner>, uid: &str) -> Result<()> {
    let mut after: Option<String> = None;
    loop {
        let batch = dependents(server, uid, after.as_deref())?;
        let Some(last) = batch.last() else {
            return Ok(());
        };
        after = Some(last.clone());
        for key in &batch {
            let Some(target) = target_at(server, key) else {
                continue;
            };
            remove_owner(server, &target, uid, Fate::Background).await?;
        }
    }
}

/// Removes one owner from an object. If no other owner exists, `fate` may delete the object instead.
async fn remove_owner(server: &Arc<Inner>, target: &Target, uid: &str, fate: Fate) -> Result<()> {
    let now = server.now();
    let registry = server.registry();
    let result = server
        .commit(target, false, |live| {
            let live = live.ok_or_else(|| Status::not_found(&target.resource, &target.name))?;
            let owners = object::owners(&live.value);
            if owners.iter().all(|owner| owner.uid != uid) {
                return Ok(WriteAction::Keep);
            }
            let mut has_other_owner = false;
            for owner in owners.iter().filter(|owner| owner.uid != uid) {
                has_other_owner |= match owner_key(&registry, &target.namespace, owner) {
                    Some(key) => server
                        .store
                        .get(key.as_bytes())?
                        .is_some_and(|stored| has_uid(&stored, &owner.uid)),
                    // The API does not currently serve the kind, so assume that the owner still exists.
                    None => true,
                };
            }
            if fate != Fate::Orphan && !has_other_owner {
                let mut deleted = live.value.clone();
                if fate == Fate::Foreground && !object::is_terminating(&deleted) {
                    let finalizers = object::finalizers(&live.value).chain([FOREGROUND]);
                    object::set_meta(
                        &mut deleted,
                        "finalizers",
                        json!(Vec::from_iter(finalizers)),
                    );
                }
                return Ok(deletion(&target.resource, &deleted, now));
            }
            let mut released = live.value.clone();
            let references = released
                .pointer_mut("/metadata/ownerReferences")
                .and_then(Value::as_array_mut);
            if let Some(references) = references {
                references
                    .retain(|reference| reference.get("uid").and_then(Value::as_str) != Some(uid));
                if references.is_empty() {
                    object::set_meta(&mut released, "ownerReferences", Value::Null);
                }
            }
            // The managers of the removed reference no longer own it.
            if let Some(schema) = target.resource.schema() {
                let api_version = target.resource.api_version();
                let writer = Writer {
                    manager: "kube-controller-manager",
                    api_version: &api_version,
                    subresource: "",
                    now,
                };
                managed::record_update(&schema, Some(&live.value), &mut released, writer);
            }
            Ok(WriteAction::Put(released))
        })
        .await;
    ignore_not_found(result.map(|_| ()))
}

/// Returns whether an object owns a Pod that outlasts its deletion. A Deployment waits for such a Pod through its ReplicaSet.
fn owns_draining_pod(server: &Arc<Inner>, owner: &Target) -> Result<bool> {
    let Some(owner) = server.live(owner)? else {
        return Ok(false);
    };
    let mut after: Option<String> = None;
    loop {
        let mut keys = dependents(server, object::uid(&owner.value), after.as_deref())?;
        for target in keys.iter().filter_map(|key| target_at(server, key)) {
            if server
                .live(&target)?
                .is_some_and(|live| grace::drains(&target.resource, &live.value))
            {
                return Ok(true);
            }
        }
        after = keys.pop();
        if after.is_none() {
            return Ok(false);
        }
    }
}

/// Deletes or orphans the dependents that a terminating object waits for.
pub(super) async fn finalize_dependents(server: &Arc<Inner>, key: &str) -> Result<()> {
    let Some(target) = target_at(server, key) else {
        return Ok(());
    };
    let Some(live) = server.live(&target)? else {
        return Ok(());
    };
    if !object::is_terminating(&live.value) {
        return Ok(());
    }
    let uid = object::uid(&live.value).to_owned();
    let orphans = object::finalizers(&live.value).any(|finalizer| finalizer == ORPHAN);
    let mut after: Option<String> = None;
    let mut blocked = false;
    loop {
        let batch = dependents(server, &uid, after.as_deref())?;
        let Some(last) = batch.last() else { break };
        after = Some(last.clone());
        for key in &batch {
            let Some(dependent) = target_at(server, key) else {
                continue;
            };
            if orphans {
                remove_owner(server, &dependent, &uid, Fate::Orphan).await?;
                continue;
            }
            let fate = match owns_draining_pod(server, &dependent)? {
                true => Fate::Foreground,
                false => Fate::Background,
            };
            remove_owner(server, &dependent, &uid, fate).await?;
            if let Some(remaining) = server.live(&dependent)? {
                blocked |= object::owners(&remaining.value)
                    .iter()
                    .any(|owner| owner.uid == uid && owner.block_owner_deletion);
            }
        }
    }
    if blocked {
        return Ok(());
    }
    let finalizer = if orphans { ORPHAN } else { FOREGROUND };
    drop_finalizer(server, &target, finalizer).await
}

/// Handles an object that a client wrote with nonexistent owners. Treats those owners as deleted.
pub(super) async fn collect_ownerless(server: &Arc<Inner>, key: &str) -> Result<()> {
    let Some(target) = target_at(server, key) else {
        return Ok(());
    };
    let Some(live) = server.live(&target)? else {
        return Ok(());
    };
    for owner in object::owners(&live.value) {
        remove_absent_owner(server, &target, &owner).await?;
    }
    Ok(())
}

async fn remove_absent_owner(
    server: &Arc<Inner>,
    target: &Target,
    owner: &OwnerReference,
) -> Result<()> {
    let registry = server.registry();
    let Some(key) = owner_key(&registry, &target.namespace, owner) else {
        return Ok(());
    };
    if server
        .store
        .get(key.as_bytes())?
        .is_some_and(|stored| has_uid(&stored, &owner.uid))
    {
        return Ok(());
    }
    remove_owner(server, target, &owner.uid, Fate::Background).await
}
