//! Continues the set that an earlier Configurator with the same name has kept for an object.

use configurator_core::document::Document;
use configurator_core::fault::Fault;
use configurator_core::run::{Chain, Run};

use super::driver::RunContext;
use crate::shards::Permit;

impl RunContext {
    /// Takes the set back. This precedes every handler, which may read the members, fail, or return no set.
    pub(super) async fn take_back_set(
        &self,
        run: &Run,
        permit: Option<&Permit>,
    ) -> Result<(), Fault> {
        let (Some(sets), [owner]) = (&self.sets, run.members()) else {
            return Ok(());
        };
        if run.chain() == Chain::Deletion || !sets.has_kept(&owner.uid).await? {
            return Ok(());
        }
        if let Some(permit) = permit {
            permit.ready(None).await;
        }
        if let Some(finalizer) = &self.finalizer {
            Box::pin(self.place_marked(finalizer, owner, &Document::null())).await?;
        }
        Box::pin(sets.take_back(run, owner, Permit::fences_of(permit))).await
    }
}
