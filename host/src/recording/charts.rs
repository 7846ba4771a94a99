//! Recognizes the runs of a chart that a recording cannot reproduce.

use configurator_core::request::SinkName;
use configurator_core::result::RequestResult;
use configurator_core::rounds::READ_PREFIX;

use super::RecordedCall;
use crate::objects::text;
use crate::redaction::results_in;

impl RecordedCall {
    /// Returns whether a chart has received the record of an existing release. The record is one compressed secret, so its placeholder is
    /// meaningless, and so is the output of the repeated call.
    #[doc(hidden)]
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
            && secrets.any(|secret| text(&secret.to_value(), "/name").starts_with("charts/"))
    }
}
