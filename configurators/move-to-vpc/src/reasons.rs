//! Records in the status why phases failed.

use configurator_sdk::{Cause, HandlerError, Input, Outcome, Output};
use serde_json::json;

use crate::resource::MoveToVpc;

/// Runs a handler and stores its error message in `status.reasons`. Removes the message when a retry of the handler does not fail.
///
/// # Errors
/// Fails fatally if the object lacks a field. An error from the handler becomes a failed output.
pub fn record_reason(
    input: &Input,
    handler: impl Fn(&Input) -> Result<Output, HandlerError>,
) -> Result<Output, HandlerError> {
    let phase = input.context.phase.as_str();
    let output = match handler(input) {
        Ok(output) => output,
        Err(error) => Output::new().failed(error),
    };
    let reason = match &output.outcome {
        Outcome::Failed(error) => Some(error.message.clone()),
        _ => None,
    };
    // Only a retried handler clears the reason. A handler that runs in parallel with the failed one continues, and leaves the reason in
    // place.
    let is_retry = matches!(input.context.cause, Cause::Retry | Cause::Recovered);
    if reason.is_none() && !(is_retry && MoveToVpc::of(input)?.has_reason(phase)) {
        return Ok(output);
    }
    Ok(output.status(json!({"reasons": {phase: reason}})))
}
