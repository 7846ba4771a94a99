//! Sends the requests to outside servers and containers that a handler has declared as reads.

use std::sync::Arc;

use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::backoff::RetryPolicy;
use configurator_core::fault::Fault;
use configurator_core::request::Operation;
use configurator_core::result::SinkResponse;
use configurator_sinks::{Scope, Sink};
use configurator_tasks::clock::SharedClock;
use tokio::sync::Mutex;

use super::Journal;
use crate::effects::declarative::DeclarativeRequests;
use crate::effects::endpoints::pacing::Sender;

/// The answers that the plans of one object share, so that both revisions get the same, and a server sees each read once.
pub(crate) type Answers = Arc<Mutex<Vec<(Operation, Result<SinkResponse, Fault>)>>>;

pub(crate) struct OutsideSink {
    /// The sink of real runs. `None` if the plan may send nothing.
    pub(crate) real: Option<Arc<dyn Sink>>,
    /// The sink for all other requests.
    pub(crate) dry: Arc<dyn Sink>,
    pub(crate) answers: Answers,
    pub(crate) journal: Arc<Journal>,
    /// The host's own, for the rate limits of the endpoints.
    pub(crate) declarative: DeclarativeRequests,
    pub(crate) clock: SharedClock,
    pub(crate) retry: RetryPolicy,
}

#[async_trait]
impl Sink for OutsideSink {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        let asked = operation.operation();
        if !operation.only_reads() {
            return self.dry.execute(operation, scope).await;
        }
        let Some(real) = &self.real else {
            self.journal.note(format!(
                "{operation} only reads; a plan of your own files sends it with --send-reads"
            ));
            return self.dry.execute(operation, scope).await;
        };
        let mut answers = self.answers.lock().await;
        if let Some((_, answer)) = answers.iter().find(|(known, _)| known == asked) {
            return answer.clone();
        }
        let pacer = self.declarative.pacer();
        pacer.admit(operation, Sender::Once).await?;
        let answer = real.execute(operation, scope).await;
        if let Ok(response) = &answer {
            pacer.record(operation, response, &*self.clock, &self.retry);
        }
        answers.push((asked.clone(), answer.clone()));
        answer
    }

    async fn probe(&self) -> Result<(), Fault> {
        Ok(())
    }
}
