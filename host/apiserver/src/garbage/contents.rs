//! Deletes the contents of a terminating namespace or CRD.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde_json::{Value, json};

use super::{BATCH_SIZE, drop_finalizer, ignore_not_found, remove};
use crate::object::{self, timestamp};
use crate::resource::Resource;
use crate::state::Inner;
use crate::status::{Result, Status};
use crate::target::{Target, target_at};
use crate::update::put_or_finish;
use crate::write::WriteAction;
use crate::{crd, keys};

/// Deletes the contents of a terminating namespace, then the namespace itself.
pub(super) async fn empty_namespace(server: &Arc<Inner>, name: &str) -> Result<()> {
    let Some(namespace) = target_at(server, &keys::object("/namespaces", "", name)) else {
        return Ok(());
    };
    let has_conditions = match server.live(&namespace)? {
        Some(live) if object::is_terminating(&live.value) => {
            live.value.pointer("/status/conditions").is_some()
        }
        _ => return Ok(()),
    };
    let registry = server.registry();
    let storages: BTreeSet<Arc<str>> = registry
        .all()
        .filter(|resource| resource.namespaced && !resource.review)
        .map(|resource| Arc::clone(&resource.storage))
        .collect();
    let mut remaining = RemainingObjects::default();
    // As in a cluster, everything else stays until the Pods are gone.
    delete_all(
        server,
        &keys::namespace_prefix("/pods", name),
        &mut remaining,
    )
    .await?;
    if remaining.objects.is_empty() {
        for storage in storages {
            delete_all(
                server,
                &keys::namespace_prefix(&storage, name),
                &mut remaining,
            )
            .await?;
        }
    }
    if !remaining.objects.is_empty() {
        // The deletion of each remaining object queues this task again.
        return report_remaining_content(server, &namespace, &remaining).await;
    }
    if has_conditions {
        // Another finalizer may keep the namespace, so its conditions must show that the content is gone.
        report_remaining_content(server, &namespace, &remaining).await?;
    }
    let result = server
        .commit(&namespace, false, |live| {
            let live = live.ok_or_else(|| Status::not_found(&namespace.resource, name))?;
            let mut emptied = live.value.clone();
            let finalizers = emptied
                .pointer("/spec/finalizers")
                .and_then(Value::as_array)
                .cloned()
                .unwrap_or_default();
            let others: Vec<Value> = finalizers
                .into_iter()
                .filter(|finalizer| *finalizer != json!("kubernetes"))
                .collect();
            let spec = object::child_mut(&mut emptied, "spec");
            if others.is_empty() {
                spec.remove("finalizers");
            } else {
                spec.insert("finalizers".to_owned(), json!(others));
            }
            if emptied == live.value {
                return Ok(WriteAction::Keep);
            }
            Ok(put_or_finish(&namespace.resource, emptied))
        })
        .await;
    ignore_not_found(result.map(|_| ()))
}

/// Counts of the objects that still wait for their finalizers.
#[derive(Default)]
struct RemainingObjects {
    /// The number of objects, by resource.
    objects: BTreeMap<String, usize>,
    /// The number of objects, by finalizer.
    finalizers: BTreeMap<String, usize>,
}

impl RemainingObjects {
    fn add(&mut self, resource: &Resource, object: &Value) {
        let name = format!("{}.{}", resource.plural, resource.group);
        *self.objects.entry(name).or_default() += 1;
        for finalizer in object::finalizers(object) {
            *self.finalizers.entry(finalizer.to_owned()).or_default() += 1;
        }
    }
}

/// Reports the remaining objects and finalizers in the status of a namespace, as the namespace controller of a cluster does.
async fn report_remaining_content(
    server: &Arc<Inner>,
    namespace: &Target,
    content: &RemainingObjects,
) -> Result<()> {
    let list = |counts: &BTreeMap<String, usize>, verb: &str| {
        let parts: Vec<String> = counts
            .iter()
            .map(|(name, count)| format!("{name} {verb} {count} resource instances"))
            .collect();
        parts.join(", ")
    };
    let remaining = format!(
        "Some resources are remaining: {}",
        list(&content.objects, "has")
    );
    let finalizers = format!(
        "Some content in the namespace has finalizers remaining: {}",
        list(&content.finalizers, "in")
    );
    let conditions = [
        (
            "NamespaceDeletionDiscoveryFailure",
            "False",
            "ResourcesDiscovered",
            "All resources successfully discovered",
        ),
        (
            "NamespaceDeletionGroupVersionParsingFailure",
            "False",
            "ParsedGroupVersions",
            "All legacy kube types successfully parsed",
        ),
        (
            "NamespaceDeletionContentFailure",
            "False",
            "ContentDeleted",
            "All content successfully deleted, may be waiting on finalization",
        ),
        match content.objects.is_empty() {
            true => (
                "NamespaceContentRemaining",
                "False",
                "ContentRemoved",
                "All content successfully removed",
            ),
            false => (
                "NamespaceContentRemaining",
                "True",
                "SomeResourcesRemain",
                remaining.as_str(),
            ),
        },
        match content.finalizers.is_empty() {
            true => (
                "NamespaceFinalizersRemaining",
                "False",
                "ContentHasNoFinalizers",
                "All content-preserving finalizers finished",
            ),
            false => (
                "NamespaceFinalizersRemaining",
                "True",
                "SomeFinalizersRemain",
                finalizers.as_str(),
            ),
        },
    ];
    let now = timestamp(server.now());
    let result = server
        .commit(namespace, false, |live| {
            let live = live
                .ok_or_else(|| Status::not_found(&namespace.resource, &namespace.name))?;
            let updated: Vec<Value> = conditions
                .iter()
                .map(|(kind, status, reason, message)| {
                    let before = live.value.pointer("/status/conditions").and_then(Value::as_array);
                    let transition_time = before
                        .into_iter()
                        .flatten()
                        .find(|old| old.get("type") == Some(&json!(kind)) && old.get("status") == Some(&json!(status)))
                        .and_then(|old| old.get("lastTransitionTime").cloned())
                        .unwrap_or_else(|| json!(now));
                    json!({"type": kind, "status": status, "lastTransitionTime": transition_time, "reason": reason, "message": message})
                })
                .collect();
            let mut object = live.value.clone();
            object::child_mut(&mut object, "status").insert("conditions".to_owned(), json!(updated));
            Ok(if object == live.value { WriteAction::Keep } else { WriteAction::Put(object) })
        })
        .await;
    ignore_not_found(result.map(|_| ()))
}

/// Deletes all objects under a prefix, and counts those that still wait for their finalizers.
async fn delete_all(
    server: &Arc<Inner>,
    prefix: &str,
    remaining: &mut RemainingObjects,
) -> Result<()> {
    let mut after: Option<String> = None;
    loop {
        let mut batch = Vec::new();
        server.store.read(|state| {
            state.scan(
                prefix.as_bytes(),
                after.as_deref().map(str::as_bytes),
                &mut |key, _| {
                    batch.extend(std::str::from_utf8(key).ok().map(str::to_owned));
                    if batch.len() < BATCH_SIZE {
                        std::ops::ControlFlow::Continue(())
                    } else {
                        std::ops::ControlFlow::Break(())
                    }
                },
            )
        })??;
        let Some(last) = batch.last() else {
            return Ok(());
        };
        after = Some(last.clone());
        for key in &batch {
            let Some(target) = target_at(server, key) else {
                continue;
            };
            remove(server, &target).await?;
            if let Some(live) = server.live(&target)? {
                remaining.add(&target.resource, &live.value);
            }
        }
    }
}

/// Deletes the objects of a terminating CRD, then removes its cleanup finalizer.
pub(super) async fn empty_definition(server: &Arc<Inner>, name: &str) -> Result<()> {
    let Some(target) = target_at(server, &keys::object(crd::STORAGE, "", name)) else {
        return Ok(());
    };
    match server.live(&target)? {
        Some(live) if object::is_terminating(&live.value) => {}
        _ => return Ok(()),
    }
    let Some((plural, group)) = name.split_once('.') else {
        return Ok(());
    };
    let storage = format!("{group}/{plural}");
    let mut remaining = RemainingObjects::default();
    delete_all(server, &keys::resource_prefix(&storage), &mut remaining).await?;
    if !remaining.objects.is_empty() {
        return Ok(());
    }
    drop_finalizer(server, &target, crd::CLEANUP_FINALIZER).await?;
    if server.live(&target)?.is_none() {
        server.history.close(&storage);
    }
    Ok(())
}
