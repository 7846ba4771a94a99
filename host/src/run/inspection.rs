//! Inspects the set of an object without calling a handler.

use std::sync::Arc;

use configurator_core::document::Document;
use configurator_core::plan::Failure;
use configurator_core::run::{Run, RunStart};
use configurator_guest::owner::owner_of;
use configurator_sinks::response_budget::PausedResponses;

use super::driver::RunContext;
use crate::sets::Unattended;
use crate::shards::Permit;
use crate::telemetry::redaction::{Redactor, Source};

impl RunContext {
    /// Brings the status of an object's set up to date. No run may use the set meanwhile.
    pub(crate) async fn inspect_set(
        &self,
        start: RunStart,
        secrets: &[Document],
        permit: Option<&Permit>,
        why: Unattended,
    ) -> Result<(), Failure> {
        let (run, _) = Run::start(start, self.clock.now());
        let responses = self.responses.resume(PausedResponses::default());
        let known = run
            .secrets()
            .iter()
            .chain(secrets)
            .cloned()
            .map(Source::Known)
            .collect();
        let jobs = (&self.background, owner_of(&run.configurator().limits));
        let (redactor, _) = Arc::new(Redactor::default()).with(jobs, known).await;
        if let Err(fault) = self.take_back_set(&run, permit).await {
            return Err(redactor
                .pass(Failure::of_request("desired", fault))
                .into_inner());
        }
        match self.set_run(&run, &responses, permit, &redactor) {
            Some(set_run) => set_run
                .inspect(why)
                .await
                .map_err(|failure| redactor.pass(failure).into_inner()),
            None => Ok(()),
        }
    }
}
