//! Detects requests that would write members of a [desired set](crate::desired).

use std::collections::HashMap;

use serde_json::Value;

use super::check::{self, Defaults};
use super::{Content, DesiredEntry, DesiredSet};
use crate::graph::member::MemberKey;
use crate::graph::object;
use crate::layers;
use crate::request::{ConfigRequest, KubernetesRequest, Operation, Request};

/// Rejects requests that write a member of the set in the same output, because the request and the set would undo each other's changes. A
/// request may write a subresource such as `status`. A request that uses another API version of the member's kind still targets the member.
///
/// # Errors
/// Fails on the first entry whose member a request writes, and names both the entry and the request.
pub fn check_writes(
    set: &DesiredSet,
    requests: &[Request],
    defaults: Defaults<'_>,
) -> Result<(), String> {
    let written: HashMap<MemberKey, &str> = requests
        .iter()
        .flat_map(|request| {
            let keys = written_by(&request.operation, defaults);
            keys.into_iter().map(|key| (key, request.name.as_str()))
        })
        .collect();
    if written.is_empty() {
        return Ok(());
    }
    for entry in &set.entries {
        for member in members_of(entry, defaults) {
            if let Some(request) = written.get(&member) {
                return Err(format!(
                    "request {request:?} writes {member}, the member of the entry {:?} of the set: remove the request or the entry",
                    entry.name
                ));
            }
        }
    }
    Ok(())
}

/// Returns the possible member keys of an entry. An object without a namespace has two keys, because its kind may or may not be
/// namespaced. The result is empty for an invalid entry, which the set's own check reports.
fn members_of(entry: &DesiredEntry, defaults: Defaults<'_>) -> Vec<MemberKey> {
    let in_store = match &entry.content {
        Content::Kubernetes(document) => return objects_of(&document.to_value(), defaults),
        Content::Config(config) => check::config_key(config, defaults),
        Content::Secret(secret) => check::secret_key(secret, defaults),
    };
    in_store.into_iter().collect()
}

fn objects_of(object: &Value, defaults: Defaults<'_>) -> Vec<MemberKey> {
    let Ok(described) = object::describe(object) else {
        return Vec::new();
    };
    let mut with_namespace = described.key.clone();
    if let MemberKey::Kubernetes { namespace, .. } = &mut with_namespace
        && namespace.is_empty()
    {
        defaults.namespace.clone_into(namespace);
    }
    vec![described.key, with_namespace]
}

/// Returns the keys of the potential members that an operation writes.
fn written_by(operation: &Operation, defaults: Defaults<'_>) -> Vec<MemberKey> {
    if !operation.is_mutating() {
        return Vec::new();
    }
    let partition = || {
        let named = operation.partition();
        named.unwrap_or(defaults.partition).to_owned()
    };
    match operation {
        Operation::Kubernetes(KubernetesRequest {
            subresource: Some(_),
            ..
        }) => Vec::new(),
        Operation::Kubernetes(request) => vec![MemberKey::Kubernetes {
            group: request.group.clone(),
            kind: request.kind.clone(),
            namespace: request.namespace.clone(),
            name: request.name.clone(),
        }],
        Operation::Config(ConfigRequest { operations, .. }) => operations
            .iter()
            .filter(|operation| operation.is_mutating())
            .filter_map(|operation| layers::key_of(operation, defaults.namespace).ok())
            .map(|key| MemberKey::Config {
                partition: partition(),
                key,
            })
            .collect(),
        Operation::Secret(request) => vec![MemberKey::Secret {
            partition: partition(),
            name: request.name.clone(),
        }],
        Operation::Http(_) | Operation::Extension(_) | Operation::Exec(_) => Vec::new(),
    }
}

#[cfg(test)]
mod tests;
