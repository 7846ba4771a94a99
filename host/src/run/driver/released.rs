//! Ends the cleanup of a deleted object whose finalizer another client has removed.
//!
//! Only a read can tell, because a watch shows the same event for an object that is gone and for one that no longer matches.

use configurator_core::fault::{Fault, FaultKind, Reaction};
use configurator_core::run::{Chain, Finish, RunMember, host_failure};

use super::Driver;
use crate::run::steps::Performer as _;

impl Driver {
    /// Returns whether this is a cleanup that someone may have given up.
    pub(super) fn may_be_released(&self) -> bool {
        self.run.chain() == Chain::Deletion
            && !self.run.configurator().has_namespace_sets()
            && self.context.finalizer.as_ref().is_some_and(|finalizer| {
                self.run
                    .members()
                    .iter()
                    .any(|member| finalizer.is_doubted(&member.uid))
            })
    }

    /// Returns how the run ends without its phases, or `None` if all its objects still need them.
    pub(super) async fn finish_if_released(&self) -> Result<Option<Finish>, Fault> {
        for member in self.run.members() {
            if !self.is_released(member).await? {
                continue;
            }
            if self.run.members().len() > 1 {
                let fault = Fault::new(FaultKind::NotSent, "an object of the batch was released");
                let failure = host_failure(fault, Reaction::Restart);
                return Ok(Some(Finish::Split { failure }));
            }
            if let Some(set_run) = self.set_run() {
                set_run.discard_remains(member).await?;
            }
            tracing::info!(configurator = %self.run.configurator().key, object = %member.key, "no finalizer holds the deleted object; the host gives up its cleanup");
            return Ok(Some(Finish::Succeeded));
        }
        Ok(None)
    }

    async fn is_released(&self, RunMember { key, uid, .. }: &RunMember) -> Result<bool, Fault> {
        let finalizer = self.context.finalizer.as_ref();
        let Some(finalizer) = finalizer.filter(|finalizer| finalizer.is_doubted(uid)) else {
            return Ok(false);
        };
        let object = self.context.read_watched(key, uid).await?;
        if object.is_some_and(|object| !finalizer.has_let_go(&object.metadata)) {
            return Ok(false);
        }
        match &self.context.sets {
            // The inventory has a finalizer of its own.
            Some(sets) => Ok(!sets.has_inventory(key, uid).await?),
            None => Ok(true),
        }
    }
}
