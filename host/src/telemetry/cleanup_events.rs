//! The Events about cleanups that do not run.

use configurator_core::request::ObjectRef;

/// The reason of the Event about a cleanup that the host has given up.
pub(crate) const CLEANUP_SKIPPED: &str = "CleanupSkipped";

/// The reason of the Event about a cleanup that holds up the deletion of its namespace.
pub(crate) const CLEANUP_WAITS: &str = "CleanupWaits";

/// Returns the message of that Event.
pub(crate) fn cleanup_waits(
    configurator: &ObjectRef,
    (kind, object): (&str, &ObjectRef),
    cause: &str,
) -> String {
    let ObjectRef { namespace, name } = configurator;
    format!(
        "the cleanup of the {kind} {object} may leave data on a server outside the namespace, and cannot run: {cause}. Do its work yourself, then run `configurator release {namespace}/{name} --object {object}`"
    )
}
