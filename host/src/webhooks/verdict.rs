//! The response of a webhook handler.

use configurator_core::configurator::Watch;
use configurator_core::document::Document;
use configurator_core::handler::{HandlerOutput, Outcome};
use serde::Deserialize;
use serde_json::{Value, json};

use super::handlers::Hook;
use crate::telemetry::redaction::{Redact, Redactor};

/// The limit on the characters of a denial, a warning or a failure.
const MAX_MESSAGE: usize = 4096;
const MAX_WARNINGS: usize = 32;
const MAX_CAUSES: usize = 100;

/// The `output` of a handler.
#[derive(Clone, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Verdict {
    denied: Option<String>,
    causes: Vec<Cause>,
    /// A failure after a denial. The host reports it, and still refuses the write.
    pub(super) error: Option<String>,
    pub(super) warnings: Vec<String>,
    pub(super) object: Option<Value>,
    /// The object as the handler's type represents it, before any change.
    pub(super) base: Option<Value>,
}

/// An invalid field.
#[derive(Clone, Deserialize)]
#[serde(deny_unknown_fields)]
struct Cause {
    field: String,
    message: String,
}

/// The refusal of a write.
pub(super) struct Denial {
    pub(super) message: String,
    /// The `details` of the Status, if the handler has named fields.
    pub(super) details: Option<Value>,
}

impl Verdict {
    pub(super) fn is_allowed(&self) -> bool {
        self.denied.is_none() && self.causes.is_empty()
    }

    /// Returns the denial for the object with this name. With causes, it has the form of the API server's own validation.
    pub(super) fn denial(&self, Watch { group, kind, .. }: &Watch, name: &str) -> Option<Denial> {
        if self.causes.is_empty() {
            return self.denied.clone().map(|message| Denial {
                message,
                details: None,
            });
        }
        // kubectl shows only the causes, each after its field. The kind stands for the whole object.
        let fields = self
            .causes
            .iter()
            .map(|cause| (cause.field.as_str(), &cause.message));
        let all = fields.chain(self.denied.iter().map(|message| (kind.as_str(), message)));
        let lines = Vec::from_iter(
            all.clone()
                .map(|(field, message)| format!("{field}: {message}")),
        );
        let summary = match lines.as_slice() {
            [line] => line.clone(),
            lines => format!("[{}]", lines.join(", ")),
        };
        let causes = all.map(|(field, message)| json!({"reason": "FieldValueInvalid", "field": field, "message": message}));
        let dot = if group.is_empty() { "" } else { "." };
        Some(Denial {
            message: format!("{kind}{dot}{group} {name:?} is invalid: {summary}"),
            details: Some(
                json!({"group": group, "kind": kind, "name": name, "causes": Vec::from_iter(causes)}),
            ),
        })
    }
}

/// A verdict, or the reason why the handler gave none.
pub(super) type Response = Result<Verdict, String>;

impl Redact for Response {
    fn redact(&mut self, redactor: &Redactor) {
        texts(self)
            .into_iter()
            .for_each(|text| text.redact(redactor));
    }
}

/// Returns the texts that the client or the log shows.
pub(super) fn texts(response: &mut Response) -> Vec<&mut String> {
    match response {
        Ok(Verdict {
            denied,
            causes,
            error,
            warnings,
            object: _,
            base: _,
        }) => {
            let causes = causes
                .iter_mut()
                .flat_map(|Cause { field, message }| [field, message]);
            warnings
                .iter_mut()
                .chain(denied)
                .chain(error)
                .chain(causes)
                .collect()
        }
        Err(error) => vec![error],
    }
}

pub(super) fn shortened(mut response: Response) -> Response {
    for text in texts(&mut response) {
        *text = text.chars().take(MAX_MESSAGE).collect();
    }
    response
}

pub(super) fn verdict_of(hook: Hook, mut output: HandlerOutput) -> Result<Verdict, String> {
    if let Outcome::Failed(error) = output.outcome {
        return Err(error.message);
    }
    let document = output.output.take();
    let mut empty = HandlerOutput::default();
    empty.requests.execute_strategy = output.requests.execute_strategy;
    empty.requests.batch_error_strategy = output.requests.batch_error_strategy;
    if output != empty {
        return Err("a webhook handler may only set `output`; move its requests, sets, statuses and events to a phase".to_owned());
    }
    read(hook, document)
}

/// Returns the response to a failed read. `output` is that of the suspended call, whose denial stands.
pub(super) fn after_failed_read(hook: Hook, output: Option<Document>, error: String) -> Response {
    match read(hook, output) {
        Ok(verdict) if !verdict.is_allowed() => Ok(Verdict {
            error: Some(error),
            ..verdict
        }),
        _ => Err(error),
    }
}

fn read(hook: Hook, document: Option<Document>) -> Response {
    let verdict = document
        .map(|document| document.read::<Verdict>())
        .transpose();
    let mut verdict = verdict
        .map_err(|error| format!("invalid `output`: {error}"))?
        .unwrap_or_default();
    if verdict.is_allowed()
        && let Some(error) = verdict.error
    {
        return Err(error);
    }
    verdict.warnings.truncate(MAX_WARNINGS);
    verdict.causes.truncate(MAX_CAUSES);
    if hook == Hook::Validate && verdict.object.is_some() {
        return Err(
            "a validating handler cannot change the object; use spec.webhooks.default".to_owned(),
        );
    }
    Ok(verdict)
}
