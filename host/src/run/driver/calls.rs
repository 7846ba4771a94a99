//! Calls the handlers of a run.

use std::pin::pin;
use std::sync::Arc;

use configurator_core::fault::Fault;
use configurator_core::handler::CallLimits;
use configurator_core::rounds::is_suspension;
use configurator_core::run::{Call, Step, host_failure};
use configurator_guest::log::no_log;
use configurator_guest::module::Module;
use configurator_guest::origin;
use configurator_guest::runtime::{GuestRuntime, Invocation};
use configurator_guest::shares::CallMeter;
use tracing::Instrument as _;

use super::Driver;
use super::held_log::HeldLog;
use crate::effects::call_mode::CallMode;
use crate::effects::endpoints::placeholder;
use crate::records::random_keys::{self, RunKey};
use crate::run::current_call::CallInProgress;
use crate::telemetry::call_report::{log_sink, log_trap};
use crate::telemetry::redaction::Source;

impl Driver {
    pub(super) async fn call(&mut self, call: Call) -> Step {
        let context = self.context.clone();
        if !context.observer.may_call(&self.run) {
            std::future::pending::<()>().await;
        }
        let uids = self.run.members().iter().map(|member| member.uid.as_str());
        let limits = CallLimits {
            is_low_priority: self.slot.is_suspect(),
            ..self.run.configurator().limits.with_objects(uids)
        };
        let module = context.rollout.module_for(self.run.called_module());
        let is_salted = module.imports_secure_random()
            && random_keys::is_fresh(self.run.configurator(), &module);
        let mut call = self.with_origin(call, &module);
        if is_salted {
            self.salt(&mut call, &module);
        }
        let call = &call;
        let keyed = match self.keyed_guest(call, &module, limits).await {
            Ok(keyed) => keyed,
            Err(fault) => {
                let reaction = fault.kind.reaction();
                return self.run.on_host_failure(host_failure(fault, reaction));
            }
        };
        let guest = keyed.as_ref().unwrap_or(&context.guest);
        let (paused, span) = self
            .open_call
            .take_if(|paused| paused.is_continued_by(guest, &module, &call.handler, &call.input))
            .unzip();
        let span = span.unwrap_or_else(|| span_of(call));
        let sink_of = |driver: &Self| {
            log_sink(
                &driver.run.configurator().key,
                &call.input,
                driver.redactor.clone(),
                span.clone(),
            )
        };
        if paused.is_none() {
            // A new call logs the lines of a suspended one again.
            self.log_lines.lock().clear();
            self.suspended_log = None;
        }
        let meter = match paused {
            Some(_) => self.meter.clone(),
            None if is_salted => Arc::new(CallMeter::salted(self.salts.clone())),
            None => Arc::default(),
        };
        self.meter = meter.clone();
        let mut held_log = self.suspended_log.take().unwrap_or_else(|| {
            let unfinished = keyed.is_some().then(|| meter.clone());
            HeldLog::new(self.log_lines.clone(), sink_of(self), unfinished)
        });
        if !self.redactor.is_empty() {
            // The call may log a secret among its new answers, and the run may be dropped meanwhile.
            held_log.set_target(sink_of(self));
        }
        context.observer.before_call(&self.run, call, &module);
        let listed = CallInProgress {
            handler: call.handler.clone(),
            started_at: context.clock.now(),
            meter: meter.clone(),
        };
        let first = self
            .run
            .members()
            .first()
            .filter(|_| self.run.configurator().key.namespace.is_empty());
        let namespace = first.map_or("", |member| &member.key.namespace);
        let calling = async {
            let input = call.input.clone();
            let progress = match paused {
                Some(paused) => paused.resume(input).await,
                None => {
                    if let CallMode::Charged(calls) = &context.call_mode {
                        calls.charge(call, &limits, &context.clock).await;
                    }
                    let call = Invocation::new(
                        guest,
                        &module,
                        &call.handler,
                        input,
                        limits,
                        held_log.sink(),
                    );
                    context
                        .call_mode
                        .start(call.in_namespace(namespace).metered(meter))
                        .await
                }
            };
            self.open_call.keep(progress, &span).result
        };
        let has_reserve = || self.responses.has_reserve();
        let mut result = self
            .slot
            .call(
                pin!(
                    self.slot
                        .calls()
                        .during(listed, pin!(calling.instrument(span.clone())))
                ),
                &context.clock,
                has_reserve,
            )
            .await;
        match &result {
            Ok(output) => self.learn(Source::of_output(&call.input, output)).await,
            Err(_) => log_trap(&held_log.sink(), &result),
        }
        if keyed.is_some() && self.meter.has_drawn() {
            Box::pin(self.learn_drawn(guest, (call, &module), limits, &result)).await;
        }
        if !self.redactor.is_empty() {
            // The call may have logged a secret that it returns.
            held_log.set_target(sink_of(self));
            let length = held_log.longest_line();
            self.with_redactor(length, move |redactor| redactor.prepare(length))
                .await;
        }
        match &result {
            Ok(output) if is_suspension(output) => self.suspended_log = held_log.unless_empty(),
            _ => held_log.finish(),
        }
        if self
            .recording
            .take_if(|recording| recording.is_full())
            .is_some()
        {
            tracing::warn!(
                "a run is not recorded: it has too many calls; use fewer steps or rounds of reads"
            );
        }
        if let Some(recording) = &mut self.recording {
            let digest = self.run.step_module().map(|module| module.digest());
            recording.add_call(&call.handler, &module, digest, &call.input, &result);
            if keyed.is_some() {
                recording.mark_keyed();
            }
        }
        if let Ok(output) = &mut result {
            context.observer.alter_output(&self.run, call, output);
        }
        if !self.redactor.is_empty() {
            result = Box::pin(self.redact_result(result)).await;
        }
        context.observer.after_call(&self.run, call, &result);
        if let (None, Ok(output)) = (context.unfollowed.get(), &result)
            && let Some(warning) = self.run.unfollowed_read(output)
        {
            context.unfollowed.get_or_init(|| warning);
        }
        if let Ok(output) = &result
            && self.run.has_redacted_answer()
            && let Err(fault) = placeholder::check(output)
        {
            return self.run.refuse_output(fault);
        }
        if let Ok(output) = &result
            && let Err(fault) = self.check_draws(output).await
        {
            let reaction = fault.kind.reaction();
            return self.run.on_host_failure(host_failure(fault, reaction));
        }
        self.run.on_call(result, context.clock.now())
    }

    /// Returns a call whose input has the parts of the run's origin that the module needs.
    fn with_origin(&self, mut call: Call, module: &Module) -> Call {
        origin::add_triggers(&mut call.input, &self.run, module);
        let is_predictable =
            module.imports_secure_random() && !self.context.random_keys.apply_to(module);
        if is_predictable && random_keys::has_run_key(&self.run, module) {
            origin::add_repeats(&mut call.input, &self.run);
        }
        call
    }

    /// Makes the call's next draws depend on what the run has found. Only the input of a call without a key shows that.
    fn salt(&mut self, call: &mut Call, module: &Module) {
        if !self.run.is_suspended() {
            self.salts = Arc::default();
        }
        let mut salts = configurator_tasks::mutex::lock(&self.salts);
        salts.set_current(self.run.findings_digest());
        if !self.context.random_keys.apply_to(module) {
            origin::add_salts(&mut call.input, &salts);
        }
    }

    /// Returns the key of the run's fresh numbers, or `None` if none of its modules gets any.
    pub(super) async fn run_key(&mut self) -> Result<Option<RunKey>, Fault> {
        let (context, run) = (&self.context, &self.run);
        let is_fresh = |module: Arc<Module>| {
            context.random_keys.apply_to(&module) && random_keys::has_run_key(run, &module)
        };
        let main = context.rollout.module_for(run.module());
        let mut steps = run.configurator().modules.values();
        if self.effects.run_key.is_none()
            && (is_fresh(main.clone()) || steps.any(|step| step.get().is_some_and(is_fresh)))
        {
            let own = context.fresh_keys.key_for(run)?;
            Box::pin(
                context
                    .effects
                    .choose_run_key(run, &main, own, &mut self.effects),
            )
            .await?;
        }
        Ok(self.effects.run_key.map(|key| key.used))
    }

    /// Returns the runtime with the key for a call's secure random numbers, or `None` if the call needs no key.
    async fn keyed_guest(
        &mut self,
        call: &Call,
        module: &Arc<Module>,
        limits: CallLimits,
    ) -> Result<Option<GuestRuntime>, Fault> {
        if !self.context.random_keys.apply_to(module) {
            return Ok(None);
        }
        let uid = self.run.members().first().map_or("", |member| &member.uid);
        let origin = self.context.origins.of(uid);
        let identity = random_keys::identity(&origin.configurator, &self.run, call);
        let mut guest = self.context.guest.clone();
        if random_keys::has_run_key(&self.run, module)
            && let Some(key) = self.run_key().await?
        {
            guest = guest.with_fresh_key(key.for_call(&identity));
            if !module.marks_seeding() {
                return Ok(Some(guest));
            }
        }
        let (context, guest, open_call) = (&*self.context, &guest, &*self.open_call);
        let limits = CallLimits {
            instance_calls: 1,
            ..limits
        };
        let result_with = move |key: [u8; 32]| async move {
            open_call.end();
            let (mode, guest) = (&context.call_mode, guest.with_random_key(key));
            let called = mode.call(&guest, module, &call.handler, &call.input, limits, no_log());
            called.await.result
        };
        let choosing = Box::pin(context.random_keys.key_for(&identity, result_with));
        let has_reserve = || self.responses.has_reserve();
        let key = self
            .slot
            .call(choosing, &context.clock, has_reserve)
            .await?;
        Ok(Some(guest.with_random_key(key)))
    }
}

fn span_of(call: &Call) -> tracing::Span {
    tracing::info_span!(
        "call",
        phase = call.input.context.phase,
        handler = call.handler,
        outcome = tracing::field::Empty,
    )
}
