//! Reasons why a Cluster cannot be reconciled.

use configurator_sdk::{HandlerError, Input, Json, Output};

use crate::api::cluster::Cluster;

/// The Cluster or a definition is invalid. Retrying does not help.
pub fn invalid(message: String) -> HandlerError {
    HandlerError::fatal(message).code("Invalid")
}

/// An object that the Cluster refers to may still appear, so the host retries.
pub fn missing(message: String) -> HandlerError {
    HandlerError::retry(message).code("ReferenceMissing")
}

/// A definition is unavailable. The error is fatal, because a changed definition retries a failed Cluster at once but never shortens a backoff.
pub fn unavailable(message: String) -> HandlerError {
    HandlerError::fatal(message).code("ReferenceUnavailable")
}

/// Runs a step. If it fails, the conditions of the Cluster show the error, and the rest of the status stays.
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
