//! Human-readable reasons why an entry of a [desired set](crate::desired) is not ready.

use super::Graph;
use super::plan::{EntryState, Plan};

/// The maximum number of entry names in a reason. The reason omits the middle of a longer path.
const MAX_NAMES: usize = 6;

impl Plan {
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
                    let name = graph.entries().get(*by)?.name.as_str();
                    if names.len() == MAX_NAMES {
                        names.pop();
                        if let Some(last) = names.last_mut() {
                            *last = "…";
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
