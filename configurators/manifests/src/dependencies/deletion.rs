//! The order of deletion.
//!
//! An object can need another one to finish its deletion, although it can be created without it. For example, only an operator removes
//! the finalizers of its custom objects. The set's `terminate` order expresses this without delaying any creation.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use serde_json::Value;

use super::workload::Workload;
use super::{Dependencies, Index, pod_spec};
use crate::object::Object;

/// The maximum number of pairs of objects in adjacent groups. The host stores a dependency for each pair, and refuses more than a million.
const MAX_PAIRS: usize = 100_000;

/// The stages of a deletion, from first to last.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    CustomObjects,
    /// Deleting a definition deletes the objects that others have created, which also need the operator.
    Definitions,
    /// Workloads, and all kinds that have no other stage.
    Workloads,
    PermissionsAndClaims,
    NamespacesAndVolumes,
}

impl Stage {
    fn of_kind(object: &Object) -> Self {
        match (&*object.group, &*object.kind) {
            ("apiextensions.k8s.io", "CustomResourceDefinition") => Self::Definitions,
            ("rbac.authorization.k8s.io", _) | ("", "PersistentVolumeClaim") => {
                Self::PermissionsAndClaims
            }
            ("", "Namespace" | "PersistentVolume") => Self::NamespacesAndVolumes,
            _ => Self::Workloads,
        }
    }
}

/// An object's place in the deletion.
pub(super) struct Node {
    stage: Stage,
    /// The earliest stage of this object and of the objects that it needs, directly or indirectly.
    due: Stage,
    /// The objects that must outlive this one.
    pub(super) needed: BTreeSet<usize>,
}

/// Returns the indexes of all objects, in groups that the host deletes one after another. Dependencies take precedence over stages.
///
/// Returns `None` if the host's default order is sufficient, or if the dependencies have a cycle.
pub(crate) fn order(objects: &[Object], dependencies: &Dependencies) -> Option<Vec<Vec<usize>>> {
    let has_workloads = objects.iter().any(|object| Workload::of(object).is_some());
    let has_stages = objects
        .iter()
        .any(|object| Stage::of_kind(object) != Stage::Workloads);
    if !has_workloads || !has_stages {
        return None;
    }
    let mut nodes = nodes_of(objects, dependencies);
    // In reverse, each node comes after the nodes that it needs.
    for index in sort(&nodes)?.into_iter().flatten().rev() {
        let node = nodes.get(index)?;
        let needed = node.needed.iter().filter_map(|needed| nodes.get(*needed));
        let due = needed.fold(node.stage, |due, needed| due.min(needed.due));
        nodes.get_mut(index)?.due = due;
    }
    sort(&nodes).map(limit_pairs)
}

/// Returns a node for each object. An order also replaces the host's own dependencies on definitions and Namespaces, so the nodes repeat
/// them.
pub(super) fn nodes_of(objects: &[Object], dependencies: &Dependencies) -> Vec<Node> {
    let mut definitions: HashMap<(&str, &str), usize> = HashMap::new();
    let mut namespaces: HashMap<&str, usize> = HashMap::new();
    for (position, object) in objects.iter().enumerate() {
        let text = |pointer| object.content.pointer(pointer).and_then(Value::as_str);
        if is_namespace(object) {
            namespaces.insert(&object.name, position);
        } else if Stage::of_kind(object) == Stage::Definitions
            && let Some(kind) = text("/spec/group").zip(text("/spec/names/kind"))
        {
            definitions.insert(kind, position);
        }
    }
    let index = Index::of(objects);
    let mut nodes = Vec::with_capacity(objects.len());
    for (position, object) in objects.iter().enumerate() {
        let definition = definitions.get(&(&*object.group, &*object.kind)).copied();
        let mut needed = dependencies.of_object(position);
        needed.extend(definition);
        if !is_namespace(object) {
            needed.extend(namespaces.get(&*object.namespace).copied());
        }
        if let Some(workload) = Workload::of(object) {
            for claim in pod_spec::claims(workload.pod_spec) {
                needed.extend(index.find("PersistentVolumeClaim", &object.namespace, claim));
            }
        }
        let stage = match definition {
            Some(_) => Stage::CustomObjects,
            None => Stage::of_kind(object),
        };
        nodes.push(Node {
            stage,
            due: stage,
            needed,
        });
    }
    nodes
}

fn is_namespace(object: &Object) -> bool {
    object.group.is_empty() && object.kind == "Namespace"
}

/// Sorts the nodes into groups. Among the nodes that no remaining node needs, those that are due first form the next group. Returns `None`
/// if the nodes have a cycle.
fn sort(nodes: &[Node]) -> Option<Vec<Vec<usize>>> {
    let mut dependents = vec![0_usize; nodes.len()];
    for needed in nodes.iter().flat_map(|node| &node.needed) {
        *dependents.get_mut(*needed)? += 1;
    }
    let mut free: BTreeMap<(Stage, Stage), Vec<usize>> = BTreeMap::new();
    for (index, node) in nodes.iter().enumerate() {
        if dependents.get(index) == Some(&0) {
            free.entry((node.due, node.stage)).or_default().push(index);
        }
    }
    let mut groups = Vec::new();
    while let Some((_, mut group)) = free.pop_first() {
        for index in &group {
            for &needed in &nodes.get(*index)?.needed {
                let remaining = dependents.get_mut(needed)?;
                *remaining -= 1;
                if *remaining == 0 {
                    let node = nodes.get(needed)?;
                    free.entry((node.due, node.stage)).or_default().push(needed);
                }
            }
        }
        group.sort_unstable();
        groups.push(group);
    }
    dependents.iter().all(|count| *count == 0).then_some(groups)
}

/// If the groups exceed [`MAX_PAIRS`], separates them by groups of one object. That leaves at most two pairs per object.
fn limit_pairs(groups: Vec<Vec<usize>>) -> Vec<Vec<usize>> {
    let adjacent = groups.iter().zip(groups.iter().skip(1));
    let pairs = adjacent.map(|(before, after)| before.len().saturating_mul(after.len()));
    if pairs.fold(0, usize::saturating_add) <= MAX_PAIRS {
        return groups;
    }
    let mut separated: Vec<Vec<usize>> = Vec::new();
    for mut group in groups {
        if group.len() > 1 && separated.last().is_some_and(|last| last.len() > 1) {
            separated.push(vec![group.remove(0)]);
        }
        separated.push(group);
    }
    separated
}
