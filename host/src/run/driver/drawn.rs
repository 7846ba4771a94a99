//! Finds the values that a call has derived from secure random numbers.
//!
//! The call may fail before it returns a new password in a Secret, or a server may refuse that password and quote it. The retry then draws
//! and stores the same one. A handler can derive any text from its random bytes, so the host repeats the call with other bytes, and treats
//! each difference as a secret.

use std::sync::Arc;

use configurator_core::effect::may_write;
use configurator_core::fault::Fault;
use configurator_core::handler::{CallFault, CallLimits, HandlerOutput, Outcome};
use configurator_core::rounds::is_suspension;
use configurator_core::run::Call;
use configurator_guest::log::{LogLine, LogSink};
use configurator_guest::module::Module;
use configurator_guest::runtime::GuestRuntime;
use serde_json::Value;

use super::Driver;
use super::held_log::Lines;
use crate::recording::result_as_json;
use crate::shards::Permit;
use crate::telemetry::redaction::Source;
use crate::telemetry::redaction::parse_embedded_json;

/// The most repetitions of a call whose error does not recur.
const MAX_REPETITIONS: u8 = 8;

impl Driver {
    /// Teaches the redactor the random values in the result and the log of a call.
    pub(super) async fn learn_drawn(
        &mut self,
        guest: &GuestRuntime,
        (call, module): (&Call, &Arc<Module>),
        limits: CallLimits,
        result: &Result<HandlerOutput, CallFault>,
    ) {
        // A call that only asks for reads shows nothing yet.
        if result
            .as_ref()
            .is_ok_and(|output| is_suspension(output) && !output.reads.is_empty())
        {
            return;
        }
        let live = Texts::of(result, &self.log_lines.lock());
        let mut public = live.names;
        // An error that depends on the numbers is readable only beside another error.
        for key in 0..MAX_REPETITIONS {
            // Nothing uses the output, so the key can be public.
            let guest = guest.with_fresh_key([key; 32]);
            let (repeated, log) = self.repeat(&guest, (call, module), limits).await;
            public += &Texts::of(&repeated, &log).values;
            if let Ok(output) = result
                && !has_raised(result)
                && may_write(&self.run.configurator().capabilities)
            {
                let other = repeated.as_ref().unwrap_or(output);
                (self.effects.draws).note_output(self.run.phase(), output, other);
            }
            if has_raised(&repeated) || !has_raised(result) {
                break;
            }
        }
        let live = live.values;
        self.learn(vec![Source::Drawn { live, public }]).await;
    }

    /// Refuses an output that would store another password than an earlier attempt has sent.
    pub(super) async fn check_draws(&mut self, output: &HandlerOutput) -> Result<(), Fault> {
        let is_last = !is_suspension(output) && !self.run.has_phases_left();
        if !self.effects.draws.stores_unsent(is_last) {
            return Ok(());
        }
        let (effects, fences) = (
            &self.context.effects,
            Permit::fences_of(self.permit.as_deref()),
        );
        Box::pin(effects.check_draws(&self.run, is_last, &self.effects, fences)).await
    }

    /// Notes which of the drawn values that this attempt has sent are stored.
    pub(super) async fn end_draws(&mut self) {
        let context = &self.context;
        if let (true, Some(sets), [owner]) =
            (self.has_reconciled, &context.sets, self.run.members())
            && sets.peek(&owner.uid, |set| set.has_its_secrets()) == Some(true)
        {
            self.effects.draws.note_members();
        }
        let fences = Permit::fences_of(self.permit.as_deref());
        context.effects.end_draws(&mut self.effects, fences).await;
    }

    /// Makes a call that has no effect, and returns its result and its log.
    async fn repeat(
        &self,
        guest: &GuestRuntime,
        (call, module): (&Call, &Arc<Module>),
        limits: CallLimits,
    ) -> (Result<HandlerOutput, CallFault>, Vec<LogLine>) {
        let lines = Lines::default();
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
        let calling = Box::pin(mode.call(guest, module, &call.handler, &call.input, limits, log));
        let has_reserve = || self.responses.has_reserve();
        let report = (self.slot.call(calling, &self.context.clock, has_reserve)).await;
        (report.result, std::mem::take(&mut lines.lock()))
    }
}

/// Returns whether the handler itself has reported an error.
const fn has_raised(result: &Result<HandlerOutput, CallFault>) -> bool {
    match result {
        Ok(output) => matches!(output.outcome, Outcome::Failed(_)),
        Err(fault) => matches!(fault, CallFault::Handler(_)),
    }
}

/// The texts of a call, each of which ends a line.
#[derive(Default)]
struct Texts {
    values: String,
    /// The names of Kubernetes objects. They are public even if they are random, and messages need them.
    names: String,
}

impl Texts {
    fn of(result: &Result<HandlerOutput, CallFault>, log: &[LogLine]) -> Self {
        let mut texts = Self::default();
        texts.add_value("", &result_as_json(result));
        for line in log {
            texts.add(&line.message);
            for (name, value) in &line.fields {
                texts.add(name);
                texts.add(value);
            }
        }
        texts
    }

    /// Adds the value of a field with this key.
    fn add_value(&mut self, key: &str, value: &Value) {
        match value {
            Value::String(text) => {
                self.add(text);
                // An HTTP body escapes its values.
                if let Some(inner) = parse_embedded_json(text) {
                    self.add_value("", &inner);
                }
            }
            Value::Number(number) => self.add(&number.to_string()),
            Value::Array(items) => items.iter().for_each(|item| self.add_value("", item)),
            Value::Object(fields) => {
                // A request has the `plural` of its object.
                if (key == "metadata" || fields.contains_key("plural"))
                    && let Some(Value::String(name)) = fields.get("name")
                {
                    self.names.extend([name, "\n"]);
                }
                for (key, field) in fields {
                    self.add(key);
                    self.add_value(key, field);
                }
            }
            Value::Null | Value::Bool(_) => {}
        }
    }

    fn add(&mut self, text: &str) {
        self.values.extend([text, "\n"]);
    }
}
