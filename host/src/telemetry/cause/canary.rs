//! Decides which failures count against a canary at once. The retries of a request can outlast the canary.

use configurator_core::fault::Reaction;
use configurator_core::plan::Failure;

/// The text with which Kubernetes rejects an apply that does not fit the schema. Its status is 500, like that of a server's own failure.
const SCHEMA_MISMATCH: &str = "failed to create typed patch object";

/// Returns whether the module caused a failure that is final, or sent content that a server rejects as invalid.
pub(crate) fn is_conclusive(failure: &Failure) -> bool {
    let is_invalid = match failure.fault.status {
        Some(400 | 413 | 422) => true,
        Some(500) => failure.fault.message.contains(SCHEMA_MISMATCH),
        _ => false,
    };
    failure.is_caused_by_module && (is_invalid || failure.reaction == Reaction::Fail)
}

#[cfg(test)]
mod tests {
    use configurator_core::fault::{Fault, FaultKind};
    use configurator_core::run::host_failure;

    use super::*;

    #[test]
    fn invalid_content_counts_against_a_canary_and_an_outage_does_not() {
        for (kind, status, message, expected) in [
            ("ResourceMutation", 400, "", true),
            ("ResourceMutation", 413, "", true),
            ("ResourceMutation", 422, "", true),
            ("ResourceMutation", 500, SCHEMA_MISMATCH, true),
            ("ResourcePermission", 403, "", true),
            ("ResourceMutation", 500, "failed calling webhook", false),
            ("ResourceMutation", 403, "is being terminated", false),
            ("ResourceConflict", 422, "", false),
            ("ResourceNotFound", 404, "", false),
            ("ApiServerUnavailable", 503, "", false),
        ] {
            let fault =
                Fault::new(FaultKind::from_name(kind).unwrap(), message).with_status(status);
            assert!(!is_conclusive(&host_failure(fault.clone(), Reaction::Fail)));
            let failure = Failure::of_request("a", fault);
            assert_eq!(is_conclusive(&failure), expected, "{failure:?}");
        }
    }
}
