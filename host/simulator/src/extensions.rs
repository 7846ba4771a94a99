//! Extensions that respond as scripted in a scenario.

use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::glob;
use configurator_core::request::{Operation, SinkName};
use configurator_core::result::SinkResponse;
use configurator_sinks::{Scope, Sink, misrouted};

use crate::responses::ScriptedResponses;
use crate::scenario::ScriptedExtensionResponse;

/// The extensions of a scenario.
#[derive(Clone)]
pub(super) struct ScriptedExtensions {
    responses: ScriptedResponses<ScriptedExtensionResponse>,
}

impl ScriptedExtensions {
    pub(super) fn new(responses: &[ScriptedExtensionResponse]) -> Self {
        Self {
            responses: ScriptedResponses::new(responses, |response| response.times),
        }
    }

    pub(super) fn unused(&self) -> Vec<String> {
        self.responses.unused("extensions")
    }
}

#[async_trait]
impl Sink for ScriptedExtensions {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        _: &Scope,
    ) -> Result<SinkResponse, Fault> {
        let generic = |message: String| Fault::new(FaultKind::ResourceGeneric, message);
        let Operation::Extension(request) = operation.operation() else {
            return Err(misrouted(operation, SinkName::Extension));
        };
        let matches = |response: &ScriptedExtensionResponse| {
            response.extension == request.extension
                && glob::matches(&response.verb, &request.verb)
                && glob::matches(&response.target, &request.target)
        };
        let response = (self.responses.next(matches)).ok_or_else(|| {
            generic(format!(
                "the scenario has no response for {operation}; add one under `extensions`"
            ))
        })?;
        let objects = response.objects.iter().map(Document::of);
        Ok(SinkResponse {
            query_objects: objects
                .collect::<Result<_, _>>()
                .map_err(|error| generic(error.to_string()))?,
            changed: true,
            http_response: None,
        })
    }

    async fn probe(&self) -> Result<(), Fault> {
        Ok(())
    }
}
