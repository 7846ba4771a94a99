//! A *leftover* is a member that the Configurator has no rule for any more, as after the revert of a commit that added its kind.
//!
//! It stays in the inventory, and keeps its set from being ready. The deletion of its owner leaves it behind.

use std::collections::{BTreeMap, BTreeSet};

use configurator_core::fault::Fault;
use configurator_core::graph::data::Holding;
use configurator_core::graph::member::MemberKey;
use configurator_core::graph::plan::Action;

use super::actions::MemberActions;
use super::context::SetContext;
use super::events::SetEvents;
use super::live::LiveSet;
use super::permissions;

/// The number of members that an Event names.
const MAX_NAMED: usize = 5;

impl LiveSet {
    /// Replaces the leftovers, each of which has its reason.
    pub(super) fn note_leftovers(&mut self, mut leftovers: BTreeMap<MemberKey, String>) {
        let earlier =
            (self.members.inventory()).filter(|(key, _)| self.members.leftover(key).is_some());
        for key in BTreeSet::from_iter(earlier.map(|(key, _)| key).chain(leftovers.keys()).cloned())
        {
            let reason = leftovers.remove(&key);
            if self
                .members
                .change_standing(&key, |standing| standing.leftover = reason)
            {
                // No watch has followed the member meanwhile.
                self.invalidate(&key);
                (self.is_watched, self.completed) = (false, None);
            }
        }
    }
}

/// Drops the leftovers from the set of a deleted owner, and says so.
pub(super) async fn leave_behind(context: &SetContext<'_>, set: &mut LiveSet) -> Result<(), Fault> {
    let leftovers =
        permissions::leftovers(context.run, None, &set.members, &context.sets.kinds).await?;
    set.note_leftovers(BTreeMap::new());
    let mut names = Vec::from_iter(leftovers.keys().take(MAX_NAMED).map(MemberKey::to_string));
    if let Some(more @ 1..) = leftovers.len().checked_sub(MAX_NAMED) {
        names.push(format!("{more} more"));
    }
    for key in leftovers.into_keys() {
        if Holding::of(&key).needs_keys() {
            MemberActions::new(context).record_left(&key).await?;
        }
        set.members.record(Action::Forget(key), String::new);
    }
    if !names.is_empty() {
        SetEvents::new(context).warn(
            "MembersLeft",
            format!("the Configurator has no rule for {}, so the host retains them; delete them if you do not need them", names.join(", ")),
        );
    }
    Ok(())
}
