//! Extends the policy `DoNotTerminate` of a set to the cleanup of its owner.

use configurator_core::fault::{Fault, FaultKind};
use configurator_core::graph::deletion::TerminationPolicy;
use configurator_core::plan::{Plan, PlannedStep};
use configurator_core::run::RunMember;

use super::SetRun;
use crate::sets::owner::inventory_owner;
use crate::sets::policy::policy_of;
use crate::telemetry::cleanup_events::{CLEANUP_WAITS, cleanup_waits};
use crate::telemetry::events::{HostEvent, Subject};

fn protects(policy: &str, owner: &RunMember) -> bool {
    policy_of(policy, &owner.object.to_value()) == TerminationPolicy::DoNotTerminate
}

impl SetRun<'_> {
    /// Returns whether a set that waits holds this plan of the cleanup, and says so. A namespace that is being deleted takes no Event.
    pub(crate) fn holds(&self, plan: &Plan) -> bool {
        let (sets, configurator) = (self.context.sets, self.context.run.configurator());
        let Some(owner) = self.context.run.members().first() else {
            return false;
        };
        let namespace = &owner.key.namespace;
        if !plan.steps.iter().any(PlannedStep::is_effect) {
            return false;
        }
        if (sets.last_policy(&owner.uid)).is_some_and(|policy| protects(&policy, owner)) {
            match sets.surroundings.terminating_uid(namespace) {
                None => self.report_protection(owner),
                Some(uid) => {
                    let object = (&*configurator.watch.kind, &owner.key);
                    let cause = "its termination policy is DoNotTerminate, until you change that";
                    let message = cleanup_waits(&configurator.key, object, cause);
                    let subject = Subject::namespace(namespace, uid);
                    (self.events).emit(HostEvent::warning(subject, CLEANUP_WAITS, message));
                }
            }
        }
        true
    }

    /// Returns whether a cleanup may run although its set has met this fault. A namespace that is being deleted may have taken the Roles.
    /// The host reads the inventory under its own identity.
    pub(super) async fn may_clean_up_despite(&self, fault: &Fault, owner: &RunMember) -> bool {
        let (run, sets) = (self.context.run, self.context.sets);
        let namespace = run.configurator().scope_of(&owner.key);
        if fault.kind != FaultKind::ResourcePermission
            || !sets.surroundings.is_terminating(namespace)
        {
            return false;
        }
        let set = self.storage.load(&inventory_owner(run, owner)).await;
        set.is_ok_and(|set| !protects(&set.stored.termination_policy, owner))
    }

    pub(super) fn report_protection(&self, owner: &RunMember) {
        self.events.emit(HostEvent::warning(
            self.events.subject(owner),
            "SetKept",
            "the object is being deleted, but its termination policy is DoNotTerminate. The object and its members remain. \
             To delete them, change the policy".to_owned(),
        ));
    }
}
