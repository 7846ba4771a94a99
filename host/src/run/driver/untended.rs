//! Keeps the cleanup of an object for its deletion, if the object has only left the watch.
//!
//! A watch shows the same event for an object that is gone and for one that no longer matches, so only a read can tell.

use configurator_core::fault::{Fault, FaultKind, Reaction};
use configurator_core::lifecycle::CleanupState;
use configurator_core::run::{Finish, RunMember, Step, host_failure};
use serde_json::json;

use super::Driver;
use crate::run::object_status::is_being_deleted;
use crate::run::preconditions::follows_edit;
use crate::watching::watched::LazyObject;

impl Driver {
    pub(super) fn set_cleanup_state(&self, state: impl Fn(CleanupState) -> CleanupState) {
        for member in self.run.members() {
            (self.context.objects)
                .update(&member.uid, |record| record.cleanup = state(record.cleanup));
        }
    }

    /// Returns the step that takes the place of the first one of a cleanup, if any.
    pub(super) async fn check_deletion(&mut self) -> Result<Option<Step>, Fault> {
        self.set_cleanup_state(|state| match state {
            CleanupState::Untended => CleanupState::Open,
            state => state,
        });
        for member in self.run.members().to_vec() {
            if !self.may_be_untended(&member) {
                continue;
            }
            let Some(live) = self.context.read_watched(&member.key, &member.uid).await? else {
                continue;
            };
            let is_alive = live.metadata.deletion_timestamp.is_none();
            if !is_alive && !member.is_stub() {
                continue;
            }
            if self.run.members().len() > 1 {
                let fault = Fault::new(
                    FaultKind::NotSent,
                    "an object of the batch has left the watch",
                );
                let failure = host_failure(fault, Reaction::Restart);
                return Ok(Some(Step::Finish(Finish::Split { failure })));
            }
            if is_alive {
                self.set_cleanup_state(|_| CleanupState::Untended);
                // No handler runs, so there is nothing to replay.
                self.recording = None;
                return Ok(Some(self.run.skip_phases()));
            }
            let unreadable = |error: String| Fault::new(FaultKind::ResourceGeneric, error);
            let live: LazyObject = serde_json::from_str(&json!(live).to_string())
                .map_err(|error| unreadable(error.to_string()))?;
            let observed = (live.observe(self.run.configurator(), ""))
                .map_err(|error| unreadable(error.to_string()))?;
            return Ok(Some(
                self.run
                    .start_with(observed.object, self.context.clock.now()),
            ));
        }
        Ok(None)
    }

    /// With a ledger, an object that stops matching gets its cleanup, unless an edit of the Configurator may be the cause.
    fn may_be_untended(&self, member: &RunMember) -> bool {
        let may_follow_edit = follows_edit(self.run.configurator(), member);
        (self.context.finalizer.is_some() || may_follow_edit) && !is_being_deleted(member)
    }
}
