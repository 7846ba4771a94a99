//! Finds the secure random values in the error and the log of a failed call.
//!
//! A failed call returns no Secret from which the run could learn a new password, and its retry draws the same one. A handler can derive
//! any text from its random bytes, so the host repeats the call with other bytes, and treats each difference as a secret.

use std::sync::Arc;

use configurator_core::handler::{CallFault, CallLimits, HandlerOutput, Outcome};
use configurator_core::run::Call;
use configurator_guest::log::{LogLine, LogSink};
use configurator_guest::module::Module;
use configurator_guest::runtime::GuestRuntime;

use super::Driver;
use super::held_log::Lines;
use crate::telemetry::redaction::Source;

/// The key of the repeated call. Nothing uses its output, so the key can be public.
const OTHER_KEY: [u8; 32] = [0; 32];

impl Driver {
    /// Teaches the redactor the random values that a call shows, if it has failed.
    pub(super) async fn learn_drawn(
        &mut self,
        guest: &GuestRuntime,
        (call, module): (&Call, &Arc<Module>),
        limits: CallLimits,
        result: &Result<HandlerOutput, CallFault>,
    ) {
        let Some(error) = error_of(result) else {
            return;
        };
        let live = shown(&error, &self.log_lines.lock());
        let (guest, lines) = (guest.with_fresh_key(OTHER_KEY), Lines::default());
        let log: LogSink = {
            let lines = lines.clone();
            Arc::new(move |line| lines.lock().push(line))
        };
        let limits = CallLimits {
            // An instance that has drawn predictable numbers must not serve a real call.
            instance_calls: 1,
            ..limits
        };
        let mode = &self.context.call_mode;
        let calling = Box::pin(mode.call(&guest, module, &call.handler, &call.input, limits, log));
        let has_reserve = || self.responses.has_reserve();
        let report = (self.slot.call(calling, &self.context.clock, has_reserve)).await;
        let error = error_of(&report.result).unwrap_or_default();
        let repeated = shown(&error, &lines.lock());
        self.learn(vec![Source::Drawn { live, repeated }]).await;
    }
}

fn error_of(result: &Result<HandlerOutput, CallFault>) -> Option<String> {
    match result {
        Ok(output) => match &output.outcome {
            Outcome::Failed(error) => Some(error.message.clone()),
            _ => None,
        },
        Err(CallFault::Handler(error)) => Some(error.message.clone()),
        Err(fault) => Some(fault.to_string()),
    }
}

/// Joins the texts of a call with line breaks.
fn shown(error: &str, log: &[LogLine]) -> String {
    let mut texts = vec![error];
    for line in log {
        texts.push(&line.message);
        texts.extend((line.fields.iter()).flat_map(|(name, value)| [&**name, value]));
    }
    texts.join("\n")
}
