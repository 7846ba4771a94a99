//! Decides the next sizes of a Deployment's ReplicaSets.

use super::{DESIRED_REPLICAS, MAX_REPLICAS, Spec, annotation_number};
use crate::replica_set::ReplicaSet;

pub(super) struct Rollout<'a> {
    pub spec: &'a Spec,
    /// The ReplicaSet with the current template.
    pub new: Option<ReplicaSet>,
    /// The other ReplicaSets, oldest first.
    pub old: Vec<ReplicaSet>,
}

impl Rollout<'_> {
    pub fn sets(&self) -> impl Iterator<Item = &ReplicaSet> {
        self.old.iter().chain(&self.new)
    }

    pub fn sum(&self, field: impl Fn(&ReplicaSet) -> i64) -> i64 {
        self.sets().map(field).sum()
    }

    /// Advances the rollout by one step. `create` returns an empty ReplicaSet with the current template.
    pub fn advance(&mut self, create: impl FnOnce() -> ReplicaSet) {
        let was_scaled = self.sets().any(|set| {
            set.spec.replicas > 0
                && set.metadata.annotations.contains_key(DESIRED_REPLICAS)
                && annotation_number(set, DESIRED_REPLICAS) != self.spec.replicas
        });
        if self.spec.paused || was_scaled {
            self.scale();
        } else if self.spec.strategy.is_rolling() {
            self.roll(create);
        } else if self.old.iter().all(is_empty) {
            resize(
                self.spec,
                self.new.get_or_insert_with(create),
                self.spec.replicas,
            );
        } else {
            for set in &mut self.old {
                resize(self.spec, set, 0);
            }
        }
    }

    /// Grows the new ReplicaSet within `maxSurge`, or else shrinks the old ones within `maxUnavailable`.
    fn roll(&mut self, create: impl FnOnce() -> ReplicaSet) {
        let spec = self.spec;
        let total = self.sum(|set| set.spec.replicas);
        let mut spare = self.sum(available) - spec.min_available();
        let new = self.new.get_or_insert_with(create);
        let size = spec
            .replicas
            .min(new.spec.replicas + (spec.max_replicas() - total).max(0));
        if size != new.spec.replicas || new.metadata.uid.is_empty() {
            return resize(spec, new, size);
        }
        // Delete unavailable old Pods first, because that does not reduce availability.
        let mut removable = total - spec.min_available() - (size - available(new));
        for set in &mut self.old {
            removable -= shrink(spec, set, removable.min(set.spec.replicas - available(set)));
        }
        for set in &mut self.old {
            spare -= shrink(spec, set, spare);
        }
    }

    /// Applies a change of `replicas` without advancing the rollout. ReplicaSets keep their proportions.
    fn scale(&mut self) {
        let spec = self.spec;
        let total = self.sum(|set| set.spec.replicas);
        let mut sets: Vec<_> = self.old.iter_mut().chain(&mut self.new).collect();
        if total > 0 {
            sets.retain(|set| set.spec.replicas > 0);
        }
        if total == 0 || sets.len() == 1 {
            if let Some(set) = sets.pop() {
                resize(spec, set, spec.replicas);
            }
            return;
        }
        let allowed = if spec.replicas > 0 {
            spec.max_replicas()
        } else {
            0
        };
        let mut remaining = allowed - total;
        // Among sets of equal size, the newer one grows first and the older one shrinks first.
        if remaining > 0 {
            sets.reverse();
        }
        sets.sort_by_key(|set| -set.spec.replicas);
        for set in &mut sets {
            let before = Some(annotation_number(set, MAX_REPLICAS))
                .filter(|max| *max > 0)
                .unwrap_or(total);
            let share = (set.spec.replicas * allowed + before / 2) / before;
            let change = (share - set.spec.replicas).clamp(remaining.min(0), remaining.max(0));
            remaining -= change;
            resize(spec, set, set.spec.replicas + change);
        }
        if let Some(largest) = sets.first_mut() {
            resize(spec, largest, (largest.spec.replicas + remaining).max(0));
        }
    }
}

/// Returns whether a ReplicaSet has no Pods and will create none.
pub(super) fn is_empty(set: &ReplicaSet) -> bool {
    set.spec.replicas + set.status.replicas + set.status.terminating_replicas.unwrap_or_default()
        == 0
        && set.status.observed_generation >= set.metadata.generation
}

/// Returns the number of available Pods, excluding those that the ReplicaSet is about to delete.
fn available(set: &ReplicaSet) -> i64 {
    set.status.available_replicas.min(set.spec.replicas)
}

/// Removes up to `max_removed` replicas, and returns the number removed.
fn shrink(spec: &Spec, set: &mut ReplicaSet, max_removed: i64) -> i64 {
    let removed = max_removed.min(set.spec.replicas).max(0);
    if removed > 0 {
        resize(spec, set, set.spec.replicas - removed);
    }
    removed
}

fn resize(spec: &Spec, set: &mut ReplicaSet, replicas: i64) {
    set.spec.replicas = replicas;
    for (key, value) in [
        (DESIRED_REPLICAS, spec.replicas),
        (MAX_REPLICAS, spec.max_replicas()),
    ] {
        set.metadata
            .annotations
            .insert(key.to_owned(), value.to_string());
    }
}
