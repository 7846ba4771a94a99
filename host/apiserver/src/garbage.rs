//! Garbage collection after a deletion: deletes dependents, and the contents of namespaces and CRDs.
//!
//! A deletion writes a cleanup task in the same transaction, so a crash loses none. One background task processes them. A
//! cleanup task is complete when nothing more can be done now. If an object still waits for a finalizer, the task is queued again when that
//! object is deleted.

mod contents;
mod dependents;

use std::sync::{Arc, Weak};
use std::time::Duration;

use serde_json::{Value, json};
use tokio::sync::Notify;

use self::contents::{empty_definition, empty_namespace};
use self::dependents::{collect_dependents, collect_ownerless, release_held};
use crate::delete::deletion;
use crate::state::Inner;
use crate::status::{Result, Status};
use crate::target::{Target, target_at};
use crate::update::settle;
use crate::write::WriteAction;
use crate::{cleanup, keys, namespace_defaults, object};

/// The number of cleanup tasks or objects to read at a time.
const BATCH: usize = 256;

/// The time that the collector waits after a store failure.
const PAUSE: Duration = Duration::from_secs(1);

/// Runs the garbage collector for the lifetime of the server.
pub(crate) async fn run(server: Weak<Inner>, wake: Arc<Notify>) {
    loop {
        wake.notified().await;
        let Some(server) = server.upgrade() else {
            return;
        };
        while let Err(status) = collect(&server).await {
            tracing::warn!("garbage collection: {}", status.message);
            tokio::time::sleep(PAUSE).await;
        }
    }
}

async fn collect(server: &Arc<Inner>) -> Result<()> {
    for (namespace, name) in server.events.excess() {
        let Some(target) = target_at(
            server,
            &keys::object(crate::event::STORAGE, &namespace, &name),
        ) else {
            continue;
        };
        remove(server, &target).await?;
    }
    loop {
        let tasks = server.store.range(keys::CLEANUP_TASKS.as_bytes(), BATCH)?;
        if tasks.is_empty() {
            return Ok(());
        }
        for (key, order) in tasks {
            let task = std::str::from_utf8(&key)
                .unwrap_or_default()
                .strip_prefix(keys::CLEANUP_TASKS)
                .unwrap_or_default()
                .to_owned();
            perform(server, &task).await?;
            cleanup::finish(server, key, order).await?;
        }
    }
}

async fn perform(server: &Arc<Inner>, task: &str) -> Result<()> {
    match task.split_once(' ') {
        Some(("dependents", uid)) => collect_dependents(server, uid).await,
        Some(("held", key)) => release_held(server, key).await,
        Some(("absent", key)) => collect_ownerless(server, key).await,
        Some(("namespace", name)) => empty_namespace(server, name).await,
        Some(("definition", name)) => empty_definition(server, name).await,
        Some(("defaults", namespace)) => namespace_defaults::perform(server, namespace).await,
        _ => Ok(()),
    }
}

/// Deletes an object as a client would, with background propagation.
async fn remove(server: &Arc<Inner>, target: &Target) -> Result<()> {
    let now = server.now();
    let result = server
        .commit(target, false, |live| {
            let live = live.ok_or_else(|| Status::not_found(&target.resource, &target.name))?;
            Ok(deletion(&target.resource, &live.value, now))
        })
        .await;
    ignore_absence(result.map(|_| ()))
}

async fn drop_finalizer(server: &Arc<Inner>, target: &Target, finalizer: &str) -> Result<()> {
    let result = server
        .commit(target, false, |live| {
            let live = live.ok_or_else(|| Status::not_found(&target.resource, &target.name))?;
            let left: Vec<&str> = object::finalizers(&live.value)
                .filter(|one| *one != finalizer)
                .collect();
            if left.len() == object::finalizers(&live.value).count() {
                return Ok(WriteAction::Keep);
            }
            let mut released = live.value.clone();
            object::set_meta(
                &mut released,
                "finalizers",
                if left.is_empty() {
                    Value::Null
                } else {
                    json!(left)
                },
            );
            Ok(settle(&target.resource, released))
        })
        .await;
    ignore_absence(result.map(|_| ()))
}

fn ignore_absence(result: Result<()>) -> Result<()> {
    match result {
        Err(status) if status.code == http::StatusCode::NOT_FOUND => Ok(()),
        other => other,
    }
}
