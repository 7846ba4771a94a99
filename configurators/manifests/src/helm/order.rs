//! Turns Helm's sequence of hooks into dependencies.

use std::collections::BTreeSet;

use super::hook::{Event, Hook, Phase};
use super::is_task;
use crate::dependencies::is_workload;
use crate::object::Object;

/// The number of pairs of a hook and an object beyond which only tasks and workloads keep the order. The host allows a million.
const MAX_PAIRS: usize = 250_000;

/// The order in which Helm installs kinds. Other kinds follow alphabetically.
const KINDS: &str = "PriorityClass Namespace NetworkPolicy ResourceQuota LimitRange PodSecurityPolicy PodDisruptionBudget \
    ServiceAccount Secret ConfigMap StorageClass PersistentVolume PersistentVolumeClaim CustomResourceDefinition ClusterRole \
    ClusterRoleBinding Role RoleBinding Service DaemonSet Pod ReplicationController ReplicaSet Deployment HorizontalPodAutoscaler \
    StatefulSet Job CronJob IngressClass Ingress APIService MutatingWebhookConfiguration ValidatingWebhookConfiguration";

/// A place in the sequence.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Place<'a> {
    /// Ordinary objects that a first hook can need without naming them, such as the definitions in a chart's `crds` folder.
    Foundation,
    Pre(Rank<'a>),
    /// The record of an installation, which thereby proves that the earlier hooks have completed.
    Record,
    Ordinary,
    Post(Rank<'a>),
}

/// The order within a phase.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Rank<'a> {
    weight: i64,
    name: &'a str,
    kind: (usize, &'a str),
    index: usize,
}

impl<'a> Place<'a> {
    pub(super) fn of(index: usize, object: &'a Object, event: Event) -> Self {
        let Some(hook) = Hook::of(object) else {
            return match (&*object.kind, event) {
                ("CustomResourceDefinition", Event::Install)
                | ("PriorityClass" | "RuntimeClass" | "StorageClass" | "PersistentVolume", _) => {
                    Self::Foundation
                }
                _ => Self::Ordinary,
            };
        };
        let position = KINDS.split(' ').position(|kind| kind == object.kind);
        let rank = Rank {
            weight: hook.weight,
            name: &object.name,
            kind: (position.unwrap_or(usize::MAX), &object.kind),
            index,
        };
        match hook.phase(event) {
            Some(Phase::Post) => Self::Post(rank),
            _ => Self::Pre(rank),
        }
    }
}

/// Moves each object up to the earliest place of those that need it, so that the sequence adds no cycle. `None` is outside the sequence.
pub(super) fn advance(places: &mut [Option<Place<'_>>], needs: &[BTreeSet<usize>]) {
    let mut pending = Vec::from_iter(
        places
            .iter()
            .zip(0..)
            .filter_map(|(place, index)| Some(((*place)?, index))),
    );
    // The earliest place comes off the stack first, so no object moves twice.
    pending.sort_unstable_by(|one: &(Place<'_>, usize), other| other.cmp(one));
    while let Some((place, index)) = pending.pop() {
        for &needed in needs.get(index).into_iter().flatten() {
            if let Some(Some(later)) = places.get_mut(needed)
                && *later > place
            {
                *later = place;
                pending.push((place, needed));
            }
        }
    }
}

/// Returns the objects that each object waits for. A chain would not do, because an unchanged entry is ready regardless of its
/// dependencies.
pub(super) fn waits(objects: &[Object], places: &[Option<Place<'_>>]) -> Vec<Vec<usize>> {
    let steps = places
        .iter()
        .flatten()
        .filter(|place| **place != Place::Ordinary);
    let is_large = steps.count().saturating_mul(objects.len()) > MAX_PAIRS;
    // Some claims are bound only when a Pod uses them.
    let awaited = objects
        .iter()
        .zip(places)
        .enumerate()
        .filter(|(_, (object, _))| object.kind != "PersistentVolumeClaim");
    let mut sequence = Vec::from_iter(
        awaited.filter_map(|(index, (object, place))| Some(((*place)?, index, is_task(object)))),
    );
    sequence.sort_unstable();
    let gates = Vec::from_iter(
        sequence
            .iter()
            .copied()
            .filter(|(place, _, is_task)| *is_task || *place == Place::Record),
    );
    let waits = objects.iter().zip(places).map(|(object, place)| {
        let candidates: &[_] = match is_large && !is_task(object) {
            false => &sequence,
            true if is_workload(object) || *place == Some(Place::Record) => &gates,
            true => &[],
        };
        let earlier = candidates
            .iter()
            .take_while(|(other, ..)| Some(*other) < *place);
        earlier.map(|(_, index, _)| *index).collect()
    });
    waits.collect()
}
