//! Waits for manual approval.

use configurator_sdk::{Cause, HandlerError, Input, Output, Wake};
use serde_json::json;

use crate::resource::MoveToVpc;

/// The signal that `configurator approve` sends.
pub const APPROVED: &str = "approved";

/// Waits until a person approves the move. Completes immediately if the move needs no approval.
///
/// # Errors
/// Fails fatally if the object lacks a field.
pub fn pause(input: &Input) -> Result<Output, HandlerError> {
    let spec = MoveToVpc::of(input)?.spec;
    let is_approved =
        matches!(&input.context.cause, Cause::Signal(signal) if signal.name == APPROVED);
    if is_approved || !spec.manually_confirm {
        return Ok(Output::new()
            .status(json!({"confirmed": is_approved}))
            .progress(100, "approved"));
    }
    let wake = Wake {
        after: None,
        signals: vec![APPROVED.to_owned()],
        objects: Vec::new(),
    };
    Ok(Output::new().progress(0, "waiting for approval").wait(wake))
}
