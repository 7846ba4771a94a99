//! Resolves deadlocks between contradictory orders while a [desired set](crate::desired) changes.
//!
//! Each order is acyclic, but two orders together can form a cycle. For example, the creation order puts `a` before `b`, but the update
//! order puts `a` after `b`. If `b` is new and `a` differs, the creation of `b` waits for the update of `a`, which waits for `b`. In that
//! case the creation runs first.

use super::Graph;

/// The wait state of an entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Wait {
    /// The host must create the entry's member.
    Create,
    /// The host must update or recreate the entry's member.
    Update,
    /// The entry is ready.
    Ready,
    /// The entry is not ready, but does not wait for another entry.
    Other,
}

/// Returns the creations that are blocked only by updates that in turn wait for them, directly or indirectly.
pub(super) fn deadlocked_creations(graph: &Graph, waits: &[Wait]) -> Vec<usize> {
    let unready = |index: usize| {
        let order = match waits.get(index) {
            Some(Wait::Create) => graph.provision(),
            _ => graph.update(),
        };
        let is_unready = |index: &usize| waits.get(*index) != Some(&Wait::Ready);
        order.dependencies(index).iter().copied().filter(is_unready)
    };
    let is_waiting = |index: &usize| matches!(waits.get(*index), Some(Wait::Create | Wait::Update));
    let waiting: Vec<usize> = (0..waits.len()).filter(is_waiting).collect();
    if waiting.is_empty() {
        return Vec::new();
    }
    let mut forward: Vec<Vec<usize>> = vec![Vec::new(); waits.len()];
    let mut backward = forward.clone();
    for index in &waiting {
        for dependency in unready(*index) {
            if let (Some(forward), Some(backward)) =
                (forward.get_mut(*index), backward.get_mut(dependency))
            {
                forward.push(dependency);
                backward.push(*index);
            }
        }
    }
    let mut is_remaining: Vec<bool> = (0..waits.len()).map(|index| is_waiting(&index)).collect();
    // Remove the entries that wait for nothing or for a `Wait::Other` entry, and everything that waits for them.
    remove_with_dependents(&mut is_remaining, &backward, |index| {
        let mut dependencies = forward.get(index).into_iter().flatten().peekable();
        dependencies.peek().is_none() || dependencies.any(|index| !is_waiting(index))
    });
    // An entry that nothing waits for may be blocked by a cycle, but is not part of it.
    let mut dependents = vec![0usize; waits.len()];
    for index in waiting
        .iter()
        .filter(|index| is_remaining.get(**index) == Some(&true))
    {
        for dependency in forward.get(*index).into_iter().flatten() {
            if let Some(dependents) = dependents.get_mut(*dependency) {
                *dependents += 1;
            }
        }
    }
    let mut free: Vec<usize> = waiting
        .iter()
        .copied()
        .filter(|index| {
            is_remaining.get(*index) == Some(&true) && dependents.get(*index) == Some(&0)
        })
        .collect();
    while let Some(index) = free.pop() {
        if let Some(is_remaining) = is_remaining.get_mut(index) {
            *is_remaining = false;
        }
        for dependency in forward.get(index).into_iter().flatten() {
            if let Some(dependents) = dependents.get_mut(*dependency) {
                *dependents -= 1;
                if *dependents == 0 {
                    free.push(*dependency);
                }
            }
        }
    }
    let is_creation = |index: &usize| waits.get(*index) == Some(&Wait::Create);
    waiting
        .into_iter()
        .filter(|index| is_remaining.get(*index) == Some(&true) && is_creation(index))
        .filter(|index| !forward.get(*index).into_iter().flatten().any(is_creation))
        .collect()
}

/// Removes the matching entries and, transitively, all entries that wait for a removed entry.
fn remove_with_dependents(
    is_remaining: &mut [bool],
    backward: &[Vec<usize>],
    matches: impl Fn(usize) -> bool,
) {
    let mut removed: Vec<usize> = (is_remaining.iter().enumerate())
        .filter(|(index, is_remaining)| **is_remaining && matches(*index))
        .map(|(index, _)| index)
        .collect();
    while let Some(index) = removed.pop() {
        match is_remaining.get_mut(index) {
            Some(is_remaining) if *is_remaining => *is_remaining = false,
            _ => continue,
        }
        removed.extend(backward.get(index).into_iter().flatten());
    }
}
