//! The objects without which an object cannot do its work. They include more than those that it waits for.

use std::collections::{BTreeSet, HashMap};

use serde_json::Value;

use super::{Dependencies, Index, deletion, pod_spec};
use crate::object::Object;

/// Returns the dependencies, definition, Namespace and claims of each object. A workload also needs its role bindings and Services.
pub(crate) fn of(objects: &[Object], dependencies: &Dependencies) -> Vec<BTreeSet<usize>> {
    let nodes = deletion::nodes_of(objects, dependencies);
    let mut needs = Vec::from_iter(nodes.into_iter().map(|node| node.needed));
    let index = Index::of(objects);
    let mut accounts: HashMap<(&str, &str), Vec<usize>> = HashMap::new();
    for (namespace, workloads) in &index.workloads {
        for (position, workload) in workloads {
            let account = text(workload.pod_spec, "serviceAccountName").unwrap_or("default");
            accounts
                .entry((namespace, account))
                .or_default()
                .push(*position);
        }
    }
    for (position, object) in objects.iter().enumerate() {
        let users = match &*object.kind {
            "Service" => index.with_backends(position),
            "RoleBinding" | "ClusterRoleBinding" => pod_spec::items(&object.content, "/subjects")
                .filter(|subject| text(subject, "kind") == Some("ServiceAccount"))
                .filter_map(|subject| {
                    accounts.get(&(
                        text(subject, "namespace").unwrap_or(&object.namespace),
                        text(subject, "name")?,
                    ))
                })
                .flatten()
                .copied()
                .collect(),
            _ => continue,
        };
        for user in users {
            if let Some(needs) = needs.get_mut(user) {
                needs.insert(position);
            }
        }
    }
    needs
}

fn text<'a>(value: &'a Value, field: &str) -> Option<&'a str> {
    value.get(field)?.as_str().filter(|text| !text.is_empty())
}
