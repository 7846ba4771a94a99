//! Reports the log lines and the outcome of a handler's call.

use std::sync::{Arc, OnceLock};

use configurator_core::field::text;
use configurator_core::handler::{CallFault, HandlerInput, HandlerOutput, Outcome, ResourceObject};
use configurator_core::request::ObjectRef;
use configurator_guest::log::{LogLevel, LogLine, LogSink};

use crate::telemetry::redaction::Redactor;

/// Returns a sink that redacts the lines of a call, and writes them to the host's log.
pub(crate) fn log_sink(
    configurator: &ObjectRef,
    input: &Arc<HandlerInput>,
    redactor: Arc<Redactor>,
    span: tracing::Span,
) -> LogSink {
    let configurator = configurator.to_string();
    let (input, named) = (input.clone(), OnceLock::new());
    Arc::new(move |line: LogLine| {
        let (phase, run) = (&input.context.phase, &input.context.run_id);
        let object = named.get_or_init(|| name_of(&input.resource_object));
        let _entered = span.enter();
        let fields: Vec<String> = line
            .fields
            .iter()
            .map(|(name, value)| format!("{name}={value}"))
            .collect();
        let message = redactor.pass(line.message).into_inner();
        let fields = redactor.pass(fields.join(" ")).into_inner();
        match line.level {
            LogLevel::Error => {
                // The SDKs log an exception as an error with several lines.
                let (first, stack) = message.split_once('\n').unzip();
                let message = first.unwrap_or(&message);
                tracing::error!(target: "configurator::guest", configurator, object, phase, run, fields, stack, "{message}")
            }
            LogLevel::Warn => {
                tracing::warn!(target: "configurator::guest", configurator, object, phase, run, fields, "{message}")
            }
            LogLevel::Info => {
                tracing::info!(target: "configurator::guest", configurator, object, phase, run, fields, "{message}")
            }
            LogLevel::Debug => {
                tracing::debug!(target: "configurator::guest", configurator, object, phase, run, fields, "{message}")
            }
            LogLevel::Trace => {
                tracing::trace!(target: "configurator::guest", configurator, object, phase, run, fields, "{message}")
            }
        }
    })
}

/// Returns `NAMESPACE/NAME` of a call's object. For a batch, names the first object and counts the others.
fn name_of(objects: &ResourceObject) -> String {
    let all = match objects {
        ResourceObject::One(one) => std::slice::from_ref(one),
        ResourceObject::Batch(all) => all,
    };
    let first = all
        .first()
        .map(|one| one.object.to_value())
        .unwrap_or_default();
    let key = ObjectRef {
        namespace: text(&first, "/metadata/namespace").to_owned(),
        name: text(&first, "/metadata/name").to_owned(),
    };
    match all.len() {
        0 | 1 => key.to_string(),
        count => format!("{key} and {} more", count - 1),
    }
}

/// Logs the stack trace of a call that did not return. The run's fault keeps only the start of this message.
pub(crate) fn log_trap(log: &LogSink, result: &Result<HandlerOutput, CallFault>) {
    if let Err(
        fault @ (CallFault::Trap { .. }
        | CallFault::Deadline { .. }
        | CallFault::Memory { .. }
        | CallFault::Stack { .. }),
    ) = result
    {
        log(LogLine {
            level: LogLevel::Error,
            message: fault.to_string(),
            fields: Vec::new(),
        });
    }
}

/// Returns the label of a result in metrics and traces.
pub(crate) fn outcome_of(result: &Result<HandlerOutput, CallFault>) -> &'static str {
    match result {
        Ok(HandlerOutput {
            outcome: Outcome::Failed(_),
            ..
        })
        | Err(CallFault::Handler(_)) => "error",
        Ok(_) => "ok",
        Err(CallFault::Trap { .. }) => "trap",
        Err(CallFault::Deadline { .. }) => "deadline",
        Err(CallFault::Memory { .. }) => "memory",
        Err(CallFault::Stack { .. }) => "stack",
        Err(CallFault::InputTooLarge { .. }) => "input_too_large",
        Err(CallFault::OutputTooLarge { .. }) => "output_too_large",
        Err(CallFault::StatusTooLarge { .. }) => "status_too_large",
        Err(CallFault::InvalidOutput { .. }) => "invalid_output",
        Err(CallFault::UnknownHandler { .. }) => "unknown_handler",
        Err(CallFault::Host { .. }) => "host",
    }
}
