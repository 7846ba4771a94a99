//! Abandons a set at a user's request. Its members stay in place.
//!
//! A *set* consists of the objects, keys and secrets (its *members*) that should exist for one watched object (its *owner*). The
//! *inventory* is the stored list of a set's members. *Marks* are the labels and annotations that tie an object to its set.

use configurator_core::desired::marks;
use configurator_core::fault::Fault;
use configurator_core::graph::deletion::TerminationPolicy;
use configurator_core::run::{Run, RunMember};
use serde_json::Value;

use super::context::SetContext;
use super::events::SetEvents;
use super::inventory::LoadError;
use super::owner::inventory_owner;
use super::planning::Goal;
use super::registry::{Sets, TakenSet};
use super::storage::SetStorage;
use super::turn::Attempt;
use super::undo::Histories;
use crate::telemetry::events::HostEvent;

/// The maximum length of the reason in an Event, in characters.
const MAX_REASON: usize = 256;

/// Returns the reason in the annotation that abandons the owner's set, or `None` if the annotation is missing or blank.
pub(super) fn reason_of(owner: &Value) -> Option<String> {
    let reason = marks::annotation(owner, marks::ABANDON)?.trim();
    let reason = reason.chars().take(MAX_REASON).collect::<String>();
    Some(reason).filter(|reason| !reason.is_empty())
}

/// The end of a set that leaves its members in place.
pub(super) struct Abandonment<'a> {
    run: &'a Run,
    sets: &'a Sets,
    storage: SetStorage<'a>,
    events: SetEvents<'a>,
    histories: Histories<'a>,
    attempt: Attempt<'a>,
}

impl<'a> Abandonment<'a> {
    pub(super) fn new(context: &SetContext<'a>) -> Self {
        Self {
            run: context.run,
            sets: context.sets,
            storage: SetStorage::new(context),
            events: SetEvents::new(context),
            histories: Histories::new(context),
            attempt: Attempt::new(context),
        }
    }

    /// Deletes only the inventory of an owner. Makes one attempt to remove the set's marks from the members. If the inventory is damaged,
    /// the members are unknown and keep their marks.
    pub(super) async fn abandon(&self, member: &RunMember, reason: &str) -> Result<(), Fault> {
        let owner = inventory_owner(self.run, member);
        let teardown = self.run.configurator().teardown();
        let awaits_successor = teardown.is_some_and(|teardown| teardown.awaits_successor)
            && reason_of(&member.object.to_value()).is_none();
        let TakenSet { live, inbox, .. } = self.sets.take(&member.key, &member.uid);
        let loaded = match live {
            Some(cached) => Ok(cached),
            None => self.storage.try_load(&owner).await,
        };
        let has_history = loaded
            .as_ref()
            .map_or(self.run.configurator().undo().is_some(), |set| {
                set.stored.has_history
            });
        let marks_outcome = match loaded {
            Ok(set) if !set.stored.exists() => {
                self.sets.forget(&member.uid);
                return Ok(());
            }
            Ok(mut set) => {
                self.storage.stamp(&mut set).await?;
                if awaits_successor {
                    self.storage.keep(&set).await?;
                    set.has_copy = true;
                }
                set.members.retain_all();
                set.retry_unserved_kinds();
                let goal = Goal::Empty(TerminationPolicy::Delete, None);
                self.attempt.execute(&mut set, &inbox, goal, None).await?;
                match set.members.inventory().count() {
                    0 => "the host removed its marks from the members".to_owned(),
                    number => format!("{number} of its members still have its marks"),
                }
            }
            Err(LoadError::Damaged(_)) => {
                "its members still have its marks, because its inventory was damaged".to_owned()
            }
            Err(LoadError::Request(fault)) => return Err(fault),
        };
        if has_history {
            self.histories.delete(&member.uid).await?;
        }
        self.storage.wait_for_permit().await;
        self.storage.discard(&owner).await?;
        let outlook = match awaits_successor {
            true => "; a Configurator with the same name takes them back",
            false => "",
        };
        self.events.emit(HostEvent::warning(
            self.events.subject(member),
            "SetAbandoned",
            format!("the set is abandoned, and no member was deleted ({reason}): {marks_outcome}{outlook}"),
        ));
        Ok(())
    }
}
