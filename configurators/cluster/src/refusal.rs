//! The errors with which a step refuses a Cluster.

use configurator_sdk::{HandlerError, Input, Json, Output};

use crate::api::cluster::Cluster;

/// Returns a fatal error for an invalid Cluster or definition.
pub fn invalid(message: String) -> HandlerError {
    HandlerError::fatal(message).code("Invalid")
}

/// Returns an error for a missing object that the Cluster refers to. The object may still appear, so the host retries.
pub fn missing(message: String) -> HandlerError {
    HandlerError::retry(message).code("ReferenceMissing")
}

/// Returns an error for an unavailable definition.
///
/// The error is fatal so that the Cluster recovers sooner. When a definition changes, the host retries a failed Cluster immediately. A
/// Cluster with a retryable error must wait for the end of its backoff.
pub fn unavailable(message: String) -> HandlerError {
    HandlerError::fatal(message).code("ReferenceUnavailable")
}

/// Runs a step. If it fails, the conditions of the Cluster show the error, and the rest of the status stays unchanged.
pub fn run_and_report(
    input: &Input,
    step: fn(&Input, &Cluster) -> Result<Output, HandlerError>,
) -> Result<Output, HandlerError> {
    let mut cluster: Cluster = input.object()?;
    step(input, &cluster).or_else(|error| {
        let reason = error.code.as_deref().unwrap_or("Error");
        cluster.status.conditions = cluster.refused_conditions(reason, &error.message);
        Ok(Output::new()
            .status(Json::of(&cluster.status)?)
            .failed(error))
    })
}
