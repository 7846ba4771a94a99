//! Reports what happens to a Configurator.

use configurator_resource::{RolloutStatus, StageStatus};
use kube::ResourceExt as _;

use super::Reconciler;
use crate::telemetry::events::{HostEvent, Subject};
use crate::telemetry::observer::Notice;
use crate::telemetry::report::reason::Reason;

impl Reconciler {
    /// Publishes an Event for a stage that needs a person.
    pub(super) fn announce_stage(&self, rollout: &RolloutStatus) {
        let reason = match rollout.stage {
            StageStatus::Held => Reason::RolloutHeld,
            StageStatus::Halted => Reason::RolloutHalted,
            StageStatus::Rehearsing | StageStatus::Canary | StageStatus::Promoted => return,
        };
        let resource = self.desired.borrow().clone();
        tracing::warn!(configurator = %resource.key(), "{}", rollout.message);
        self.publish_warning(&resource, reason.name(), rollout.message.clone());
    }

    /// Sends a notice to the observer. The steps of a rollout also get a log line and an Event.
    pub(super) fn announce(&self, notice: &Notice) {
        let resource = self.desired.borrow().clone();
        let key = resource.key();
        let subject = || Subject::configurator(&key, &resource.uid().unwrap_or_default());
        // The action contains the digest, so that each module gets its own Event.
        let event = match notice {
            Notice::CanaryStarted { digest, percent } => {
                self.series.module_changed("canary_started");
                tracing::info!(configurator = %key, digest, percent, "a canary started");
                let message = format!(
                    "new runs of {} use {digest}",
                    configurator_core::canary::share_of(*percent)
                );
                let action = format!("Start canary {digest}");
                HostEvent::normal(subject(), "CanaryStarted", action, message)
            }
            Notice::Swapped { before, digest } => {
                self.series.module_changed("swapped");
                tracing::info!(configurator = %key, before, digest, "the module was swapped");
                let message = format!("new runs use {digest} instead of {before}");
                let action = format!("Swap to {digest}");
                HostEvent::normal(subject(), "ModuleSwapped", action, message)
            }
            Notice::RolledBack { message, .. } => {
                self.series.module_changed("rolled_back");
                tracing::warn!(configurator = %key, "{message}");
                HostEvent::warning(subject(), "ModuleRolledBack", message.clone())
            }
            _ => return self.host.outputs.observer.on_notice(&key, notice),
        };
        self.host.outputs.publisher.publish(event);
        self.host.outputs.observer.on_notice(&key, notice);
    }
}
