//! Human-readable reasons why an entry of a [desired set](crate::desired) is not ready.

use std::borrow::Cow;

use super::Graph;
use super::labels::hook_name;
use super::members::Members;
use super::plan::{EntryState, Plan, SetState};
use super::removal::RemovalState;

/// The maximum number of entry names in a reason. The reason omits the middle of a longer path.
const MAX_NAMES: usize = 6;

impl Plan {
    /// Returns which prunes wait and what holds them, or `None` if none does, or only a confirmation is missing.
    #[must_use]
    pub fn waiting_prunes(&self, graph: &Graph, members: &Members) -> Option<String> {
        let deferred = (self.removals.iter()).filter(|(_, state)| *state == RemovalState::Deferred);
        let mut keys = deferred.map(|(key, _)| key);
        let first = keys.next()?;
        let subject = match keys.count() {
            0 => format!("the prune of {first} waits"),
            others => format!("the prunes of {first} and {others} more wait"),
        };
        let for_canary = || {
            (self.state == SetState::Ready).then(|| {
                format!("{subject} until the canary is promoted or the pipeline completes")
            })
        };
        if graph.prunes_early {
            return for_canary();
        }
        let holder = |is_wanted: fn(&EntryState) -> bool| {
            let mut entries = graph.entries().iter().zip(&self.entries);
            let found = entries
                .find(|(entry, state)| is_wanted(state) && members.holds_prunes(&entry.key, state));
            found.map(|(entry, _)| format!("{subject} for the entry {:?}", entry.name))
        };
        let advice = "if it needs what an old member holds, set spec.sets.pruneEarly";
        let for_pods =
            |workload| format!("{subject} until {workload} has no Pod of an older template");
        // The advice would harm old Pods.
        (members.first_rollout(graph).map(for_pods))
            .or_else(|| {
                let wait = holder(|state| matches!(state, EntryState::Failed(_)))?;
                Some(format!("{wait}; {advice}"))
            })
            .or_else(|| {
                let (workload, drain) = members.first_drain()?;
                Some(format!("{subject} {}", drain.holder.condition(workload)))
            })
            .or_else(|| holder(|state| matches!(state, EntryState::Waiting(_))))
            .or_else(for_canary)
    }

    /// Returns why an entry is not ready, or `None` if it is ready or the index is out of range.
    ///
    /// For a blocked entry, the reason lists the chain of entries up to the one that blocks the rest:
    /// `waits for web → db: 1 of 3 replicas are ready`.
    #[must_use]
    pub fn reason(&self, graph: &Graph, index: usize) -> Option<String> {
        let mut names = Vec::new();
        let mut index = index;
        // A path cannot be longer than the number of entries.
        for _ in 0..=self.entries.len() {
            let reason = match self.entries.get(index)? {
                EntryState::Blocked { by } => {
                    let name = &graph.entries().get(*by)?.name;
                    let name = hook_name(name).map_or(Cow::Borrowed(name.as_str()), Cow::Owned);
                    if names.len() == MAX_NAMES {
                        names.pop();
                        if let Some(last) = names.last_mut() {
                            *last = "…".into();
                        }
                    }
                    names.push(name);
                    index = *by;
                    continue;
                }
                EntryState::Ready if names.is_empty() => return None,
                EntryState::Ready => "it is ready",
                EntryState::Unknown => "the host has not read it yet",
                EntryState::Writing => "it is being written",
                EntryState::Waiting(reason) | EntryState::Failed(reason) => reason,
            };
            return Some(match names.as_slice() {
                [] => reason.to_owned(),
                names => format!("waits for {}: {reason}", names.join(" → ")),
            });
        }
        None
    }
}
