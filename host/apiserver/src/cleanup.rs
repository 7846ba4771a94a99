//! The queue of cleanup tasks. Writes add tasks, and the garbage collector processes them.
//!
//! A task is a kind and an argument, such as `namespace team-a`. The queue is in the store, so it survives a restart.

use bytes::Bytes;
use configurator_store::{Read, StoreError, Transaction, WriteError};
use serde_json::Value;

use crate::object::{self, FOREGROUND, ORPHAN};
use crate::resource::Resource;
use crate::state::Inner;
use crate::status::{Result, Status};
use crate::target::Target;
use crate::{crd, keys};

/// The name of the ServiceAccount that each namespace has by default.
pub(crate) const SERVICE_ACCOUNT: &str = "default";
/// The name of the ConfigMap that each namespace has by default.
pub(crate) const ROOT_CA: &str = "kube-root-ca.crt";

/// Queues a cleanup task. The stored value distinguishes this entry from a later one for the same task.
pub(crate) fn put(tx: &mut Transaction<'_>, task: &str) {
    let revision = tx.revision().to_string();
    tx.put(format!("{}{task}", keys::CLEANUP_TASKS), revision);
}

/// Queues cleanup tasks in a transaction of their own.
pub(crate) async fn enqueue(server: &Inner, tasks: Vec<String>) -> Result<()> {
    let result = server
        .store
        .write(move |tx| {
            for task in &tasks {
                put(tx, task);
            }
            Ok::<_, StoreError>(())
        })
        .await;
    result.map_err(status_of)
}

/// Removes a completed cleanup task, unless the server queued it again in the meantime.
pub(crate) async fn finish(server: &Inner, key: Bytes, revision: Bytes) -> Result<()> {
    let result = server
        .store
        .write(move |tx| {
            if tx.get(&key)?.as_ref() == Some(&revision) {
                tx.delete(key);
            }
            Ok::<_, StoreError>(())
        })
        .await;
    result.map_err(status_of)
}

fn status_of(error: WriteError<StoreError>) -> Status {
    match error {
        WriteError::Refused(error) | WriteError::Store(error) => error.into(),
    }
}

pub(crate) fn dependents_task(uid: &str) -> String {
    format!("dependents {uid}")
}

pub(crate) fn foreground_task(key: &str) -> String {
    format!("held {key}")
}

pub(crate) fn absent_owner_task(key: &str) -> String {
    format!("absent {key}")
}

pub(crate) fn namespace_task(name: &str) -> String {
    format!("namespace {name}")
}

pub(crate) fn definition_task(name: &str) -> String {
    format!("definition {name}")
}

pub(crate) fn defaults_task(namespace: &str) -> String {
    format!("defaults {namespace}")
}

/// Returns the cleanup tasks that follow a write to an object.
pub(crate) fn tasks_for(resource: &Resource, key: &str, object: &Value) -> Vec<String> {
    let mut tasks = Vec::new();
    if !object::is_terminating(object) {
        return tasks;
    }
    if object::finalizers(object).any(|finalizer| finalizer == FOREGROUND || finalizer == ORPHAN) {
        tasks.push(foreground_task(key));
    }
    if resource.is("", "namespaces") {
        tasks.push(namespace_task(object::name(object)));
    }
    if &*resource.storage == crd::STORAGE {
        tasks.push(definition_task(object::name(object)));
    }
    tasks
}

/// Returns the task to queue if a write created a namespace, or changed or deleted one of its default objects.
pub(crate) fn defaults_task_for(target: &Target, is_new: bool, is_removed: bool) -> Option<String> {
    let resource = &target.resource;
    if resource.is("", "namespaces") {
        return (is_new && !is_removed).then(|| defaults_task(&target.name));
    }
    let is_default = resource.is("", "serviceaccounts") && target.name == SERVICE_ACCOUNT
        || resource.is("", "configmaps") && target.name == ROOT_CA;
    (is_default && !is_new).then(|| defaults_task(&target.namespace))
}
