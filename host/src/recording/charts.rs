//! Recognizes the runs of a chart that a recording cannot reproduce, or must not hold.

use configurator_cluster::objects::text;
use configurator_core::document::Document;
use configurator_core::handler::HandlerOutput;
use configurator_core::request::{Operation, SinkName};
use configurator_core::result::RequestResult;
use configurator_core::rounds::READ_PREFIX;

use super::RecordedCall;
use crate::telemetry::redaction::results_in;

/// The prefix of the names of releases' records in the secret store.
const RECORDS: &str = "charts/";

/// The facts that tell whether the host knows the secrets in a chart's run. Only the record of the release lists them.
#[derive(Default)]
pub(super) struct ReleaseSecrets {
    needs_record: bool,
    has_record: bool,
    /// True if the run has read an object that the recorder keeps as it is, and into which a template may have put a secret.
    has_live_object: bool,
}

impl ReleaseSecrets {
    pub(super) fn observe(
        &mut self,
        handler: &str,
        output: &HandlerOutput,
        results: &[RequestResult],
    ) {
        if handler != "release" {
            return;
        }
        self.needs_record |= output.reads.iter().any(|read| {
            matches!(&read.operation, Operation::Secret(secret) if secret.name.starts_with(RECORDS))
        });
        for result in results {
            let mut objects = result.query_objects.iter().map(Document::to_value);
            match result.sink {
                SinkName::Secretstore => self.has_record |= !result.query_objects.is_empty(),
                _ => {
                    self.has_live_object |= objects.any(|object| {
                        !text(&object, "/metadata/uid").is_empty()
                            && text(&object, "/kind") != "Secret"
                    })
                }
            }
        }
    }

    /// Returns true, for example, after an adoption that has failed.
    pub(super) const fn are_unknown(&self) -> bool {
        self.needs_record && !self.has_record && self.has_live_object
    }
}

impl RecordedCall {
    /// Returns whether a chart has received the record of an existing release. The record is one compressed secret, so its placeholder is
    /// meaningless, and so is the output of the repeated call.
    #[must_use]
    pub fn lacks_release_record(&self) -> bool {
        let rounds = self.input.last.iter();
        let mut results = rounds.flat_map(|last| results_in(&last.request_results));
        results.any(|result| self.is_release_record(result))
    }

    /// Returns whether a result of this call holds the record of an existing release.
    pub(super) fn is_release_record(&self, result: &RequestResult) -> bool {
        let mut secrets = result.query_objects.iter();
        matches!(&*self.handler, "release" | "uninstall")
            && result.sink == SinkName::Secretstore
            && result.request_name.starts_with(READ_PREFIX)
            && secrets.any(|secret| text(&secret.to_value(), "/name").starts_with(RECORDS))
    }
}
