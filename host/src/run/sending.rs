//! The message with which an entry asks its machine for permission to send at-most-once requests.

use configurator_core::plan::{Plan, PlannedStep};
use tokio::sync::oneshot;

use crate::effects::executor::IdempotencyKeys;
use crate::telemetry::redaction::{Redacted, Redactor};

/// The number of requests that a state describes.
const MAX_REQUESTS: usize = 10;
/// The length of a description, in characters.
const MAX_LENGTH: usize = 400;

pub(crate) struct Sending {
    /// The token of the entry.
    pub token: u64,
    /// The result of [`describe`].
    pub requests: Redacted<Vec<String>>,
    /// The entry sends the requests when the reply arrives. If the channel closes, the entry sends nothing.
    pub grant: oneshot::Sender<()>,
}

/// Describes each effect by its name, its target and its idempotency key, without its payload.
pub(super) fn describe(
    plan: &Plan,
    keys: &IdempotencyKeys,
    redactor: &Redactor,
) -> Redacted<Vec<String>> {
    let line = |PlannedStep { request, .. }: &PlannedStep| {
        let key = keys
            .get(&request.name)
            .map(|key| format!(", Idempotency-Key: {key}"));
        format!(
            "{}: {}{}",
            request.name,
            request.operation,
            key.unwrap_or_default()
        )
    };
    let mut effects = plan.steps.iter().filter(|step| step.is_effect());
    let mut lines = Vec::from_iter(effects.by_ref().take(MAX_REQUESTS).map(line));
    if let more @ 1.. = effects.count() {
        lines.push(format!("and {more} more"));
    }
    redactor.pass(lines).map(|lines| {
        lines
            .iter()
            .map(|line| line.chars().take(MAX_LENGTH).collect())
            .collect()
    })
}
