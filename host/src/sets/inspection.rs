//! Inspects a set that no handler currently maintains. Reads the members and reports external changes to them.
//!
//! A *set* consists of the objects, keys and secrets (its *members*) that should exist for one watched object (its *owner*).

use std::collections::BTreeSet;

use configurator_core::desired::check::CheckedSet;
use configurator_core::fault::Fault;
use configurator_core::graph::member::MemberKey;
use configurator_core::graph::observation::Presence;
use configurator_core::graph::plan::{Action, Pruning};
use configurator_core::plan::Failure;

use super::live::LiveSet;
use super::policy::policy_of;
use super::reconcile::{SetRun, change_of};
use super::registry::TakenSet;
use super::turn::{Goal, HoldReason};
use crate::events::HostEvent;

impl SetRun<'_> {
    /// Inspects the set of an owner whose phase has no upkeep (no handler that maintains the set). Does nothing if the host does not have
    /// the set in memory.
    ///
    /// # Errors
    /// Fails if the host cannot read the members or write the status of the set.
    pub(crate) async fn inspect(self) -> Result<(), Failure> {
        let inspected = self.try_inspect().await;
        inspected.map_err(|fault| self.failure(fault))
    }

    async fn try_inspect(self) -> Result<(), Fault> {
        let Some(owner) = self.run.members().first() else {
            return Ok(());
        };
        let object = owner.object.to_value();
        while self.sets.is_loaded_and_free(&owner.uid) {
            let TakenSet { live, inbox, .. } = self.sets.take(&owner.key, &owner.uid);
            let Some(mut set) = live else { break };
            let desired = set.desired.as_ref();
            if let Some((checked, change)) =
                desired.map(|desired| (desired.checked.clone(), change_of(desired)))
            {
                let policy = policy_of(&set.stored.termination_policy, &object);
                let goal = Goal::Desired(policy, Pruning::Suspended, &checked, &change);
                let hold = HoldReason::of(&object).unwrap_or(HoldReason::Unmanaged);
                self.execute_actions(&mut set, &inbox, goal, Some(hold))
                    .await?;
            }
            if !self.sets.put(set, &inbox, self.clock.now()) {
                break;
            }
        }
        Ok(())
    }

    /// Publishes an Event for each member that another client changed or deleted, once per drift. Returns whether any member has drifted.
    pub(super) fn report_drift(
        self,
        set: &mut LiveSet,
        checked: &CheckedSet,
        withheld: &[Action],
    ) -> bool {
        let entries = checked.graph.entries();
        let drifted = withheld.iter().filter_map(|action| match action {
            Action::Apply { entry, .. } => entries.get(*entry).map(|entry| entry.key.clone()),
            _ => None,
        });
        let drifted: BTreeSet<MemberKey> = drifted.collect();
        for key in drifted.difference(&set.drifted) {
            let found = set.members.get(key).map(|known| &known.observation.found);
            let verb = match found {
                Some(Presence::Absent) => "deleted",
                _ => "changed",
            };
            if let Some(owner) = self.run.members().first() {
                self.publisher.emit(self.redactor.pass(HostEvent {
                    action: key.to_string(),
                    ..HostEvent::warning(
                        self.subject(owner),
                        "Drifted",
                        format!("{key} was {verb} externally; the host does not repair it, because the object's current phase has no upkeep handler"),
                    )
                }));
            }
        }
        set.drifted = drifted;
        !set.drifted.is_empty()
    }
}
