//! The garbage collector. After a deletion, it deletes dependents, and the contents of namespaces and CRDs.
//!
//! A deletion writes a cleanup task in the same transaction, so a crash loses no task. One background task processes the queue. A
//! cleanup task is complete when the collector can make no more progress on it. If an object still waits for a finalizer, the removal of
//! that object queues the task again.

mod contents;
mod dependents;

use std::sync::{Arc, Weak};
use std::time::Duration;

use serde_json::{Value, json};
use tokio::sync::Notify;

use self::contents::{empty_definition, empty_namespace};
use self::dependents::{collect_dependents, collect_ownerless, finalize_dependents};
use crate::delete::deletion;
use crate::state::Inner;
use crate::status::{Result, Status};
use crate::target::{Target, target_at};
use crate::update::put_or_finish;
use crate::write::WriteAction;
use crate::{cleanup, keys, namespace_defaults, object};

/// The number of cleanup tasks or objects to read at a time.
const BATCH_SIZE: usize = 256;

/// The time that the collector waits after a store failure.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// Runs the garbage collector for the lifetime of the server.
pub(crate) async fn run(server: Weak<Inner>, wake: Arc<Notify>) {
    loop {
        wake.notified().await;
        let Some(server) = server.upgrade() else {
            return;
        };
        while let Err(status) = collect(&server).await {
            tracing::warn!(
                "garbage collection failed and will retry: {}",
                status.message
            );
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }
}

async fn collect(server: &Arc<Inner>) -> Result<()> {
    for (namespace, name) in server.events.take_excess() {
        let Some(target) = target_at(
            server,
            &keys::object(crate::event::STORAGE, &namespace, &name),
        ) else {
            continue;
        };
        remove(server, &target).await?;
    }
    loop {
        let tasks = server
            .store
            .range(keys::CLEANUP_TASKS.as_bytes(), BATCH_SIZE)?;
        if tasks.is_empty() {
            return Ok(());
        }
        for (key, revision) in tasks {
            let task = std::str::from_utf8(&key)
                .unwrap_or_default()
                .strip_prefix(keys::CLEANUP_TASKS)
                .unwrap_or_default()
                .to_owned();
            run_task(server, &task).await?;
            cleanup::finish(server, key, revision).await?;
        }
    }
}

async fn run_task(server: &Arc<Inner>, task: &str) -> Result<()> {
    match task.split_once(' ') {
        Some(("dependents", uid)) => collect_dependents(server, uid).await,
        Some(("held", key)) => finalize_dependents(server, key).await,
        Some(("absent", key)) => collect_ownerless(server, key).await,
        Some(("namespace", name)) => empty_namespace(server, name).await,
        Some(("definition", name)) => empty_definition(server, name).await,
        Some(("defaults", namespace)) => namespace_defaults::ensure_all(server, namespace).await,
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
    ignore_not_found(result.map(|_| ()))
}

async fn drop_finalizer(server: &Arc<Inner>, target: &Target, finalizer: &str) -> Result<()> {
    let result = server
        .commit(target, false, |live| {
            let live = live.ok_or_else(|| Status::not_found(&target.resource, &target.name))?;
            let remaining: Vec<&str> = object::finalizers(&live.value)
                .filter(|name| *name != finalizer)
                .collect();
            if remaining.len() == object::finalizers(&live.value).count() {
                return Ok(WriteAction::Keep);
            }
            let mut released = live.value.clone();
            object::set_meta(
                &mut released,
                "finalizers",
                if remaining.is_empty() {
                    Value::Null
                } else {
                    json!(remaining)
                },
            );
            Ok(put_or_finish(&target.resource, released))
        })
        .await;
    ignore_not_found(result.map(|_| ()))
}

fn ignore_not_found(result: Result<()>) -> Result<()> {
    match result {
        Err(status) if status.code == http::StatusCode::NOT_FOUND => Ok(()),
        other => other,
    }
}
