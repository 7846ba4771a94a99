//! Turns the warnings of the API server into Events.

use std::sync::Arc;

use configurator_core::run::{Run, RunMember};
use configurator_sinks::warnings::WarningHandler;

use super::Executor;
use crate::telemetry::events::{HostEvent, Publisher, Subject};
use crate::telemetry::redaction::Redactor;

impl Executor {
    /// Publishes each warning of the API server as an Event about the object of the request.
    pub(crate) fn publish_warnings(self, publisher: Publisher) -> Self {
        Self {
            publisher: Some(publisher.for_runs().clone()),
            ..self
        }
    }

    /// Returns the receiver of the warnings about one request.
    pub(crate) fn warning_handler(
        &self,
        run: &Run,
        object: Option<&RunMember>,
        redactor: &Arc<Redactor>,
    ) -> WarningHandler {
        let (Some(publisher), Some(object)) = (self.publisher.clone(), object.cloned()) else {
            return WarningHandler::default();
        };
        let (configurator, redactor) = (run.configurator().clone(), redactor.clone());
        WarningHandler::new(move |warning| {
            let subject = Subject::watched(&configurator, &object.key, &object.uid);
            let event = HostEvent::warning(subject, "ApiWarning", warning.to_owned());
            publisher.emit(redactor.pass(event).map(HostEvent::distinct));
        })
    }
}
