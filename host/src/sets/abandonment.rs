//! Abandons a set at a user's request. Its members stay in place.
//!
//! A *set* consists of the objects, keys and secrets (its *members*) that should exist for one watched object (its *owner*). The
//! *inventory* is the stored list of a set's members. *Marks* are the labels and annotations that tie an object to its set.

use configurator_core::desired::marks;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::graph::deletion::TerminationPolicy;
use configurator_core::run::RunMember;
use serde_json::Value;

use super::reconcile::SetRun;
use super::registry::TakenSet;
use super::turn::Goal;
use crate::shards::Permit;
use crate::telemetry::events::HostEvent;

/// The maximum length of the reason in an Event, in characters.
const MAX_REASON: usize = 256;

/// Returns the reason in the annotation that abandons the owner's set, or `None` if the annotation is missing or blank.
pub(super) fn reason_of(owner: &Value) -> Option<String> {
    let reason = marks::annotation(owner, marks::ABANDON)?.trim();
    let reason = reason.chars().take(MAX_REASON).collect::<String>();
    Some(reason).filter(|reason| !reason.is_empty())
}

impl SetRun<'_> {
    /// Deletes only the inventory of an owner. Makes one attempt to remove the set's marks from the members. If the inventory is damaged,
    /// the members are unknown and keep their marks.
    pub(super) async fn abandon(self, member: &RunMember, reason: &str) -> Result<(), Fault> {
        let owner = self.owner_of(member);
        let TakenSet { live, inbox, .. } = self.sets.take(&member.key, &member.uid);
        let loaded = match live {
            Some(cached) => Ok(cached),
            None => self.load(&owner).await,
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
                set.members.retain_all();
                set.retry_unserved_kinds();
                let goal = Goal::Empty(TerminationPolicy::Delete, None);
                self.execute_actions(&mut set, &inbox, goal, None).await?;
                match set.members.inventory().count() {
                    0 => "the host removed its marks from the members".to_owned(),
                    number => format!("{number} of its members still have its marks"),
                }
            }
            Err(fault) if fault.kind == FaultKind::ResourceGeneric => {
                "its members still have its marks, because its inventory was damaged".to_owned()
            }
            Err(fault) => return Err(fault),
        };
        if has_history {
            self.delete_history(&member.uid).await?;
        }
        self.wait_for_permit().await;
        let fences = Permit::fences_of(self.permit);
        self.sets.inventories.discard(&owner, fences).await?;
        self.sets.forget(&member.uid);
        self.publisher.emit(self.redactor.pass(HostEvent::warning(
            self.subject(member),
            "SetAbandoned",
            format!("the set is abandoned, and no member was deleted ({reason}): {marks_outcome}"),
        )));
        Ok(())
    }
}
