//! Executes the requests of a handler, with all that must be stored before and after them.

use std::pin::pin;

use configurator_core::effect::Findings;
use configurator_core::fault::{Fault, FaultKind, Reaction};
use configurator_core::plan::{Failure, Plan, PlannedAction, PlannedStep};
use configurator_core::request::{KubernetesVerb, Operation};
use configurator_core::run::{Chain, RunEnd, RunTrigger, Step, host_failure};
use parking_lot::Mutex;
use tokio::sync::oneshot;

use super::Driver;
use crate::effects::call_mode::CallMode;
use crate::effects::executor::{
    Executor, GraphPlan, IdempotencyKeys, PlanOutcome, ReadyConditions, SendContext,
};
use crate::effects::idempotency::{KeyedPlan, uses_up_answers};
use crate::effects::slow_servers::{SLOW, Turns};
use crate::run::sending::{self, Sending};
use crate::shards::Permit;
use crate::telemetry::redaction::Source;

impl Driver {
    pub(super) async fn execute(&mut self, plan: &Plan) -> Step {
        let context = self.context.clone();
        let ready_when = match ReadyConditions::of(plan) {
            Ok(ready_when) => ready_when,
            Err(fault) => return self.run.refuse_output(fault),
        };
        let (turns, refused) = match plan.steps.iter().any(sends_http) {
            false => (Turns::default(), None),
            true => match Box::pin(self.await_servers(plan)).await {
                Ok(awaited) => awaited,
                Err(failure) => return self.run.on_host_failure(failure),
            },
        };
        let plan = refused.as_ref().unwrap_or(plan);
        let keyed = match self.prepare(plan).await {
            Ok(keyed) => keyed,
            Err(fault) => {
                let reaction = fault.kind.reaction();
                return self.run.on_host_failure(host_failure(fault, reaction));
            }
        };
        let plan = keyed.plan.as_ref().unwrap_or(plan);
        let permission = match self.run.is_once(plan) {
            true => self.request_send_permission(plan, &keyed.keys).await,
            false => Ok(()),
        };
        let findings = Mutex::new(Findings {
            is_redacted: keyed.is_redacted,
            replayed: keyed.replayed.clone(),
            ..Findings::default()
        });
        let interruption = (self.machine.as_ref()).map(|leaf| leaf.interruption.clone());
        let interruption = interruption.filter(|_| keyed.writes());
        interruption.iter().for_each(|leaf| leaf.begin_write());
        let mut executed = match permission {
            Ok(()) => {
                self.send(plan, &ready_when, (&keyed, &turns), &findings)
                    .await
            }
            Err(_) => PlanOutcome::default(),
        };
        drop(turns);
        let (findings, fences) = (
            findings.into_inner(),
            Permit::fences_of(self.permit.as_deref()),
        );
        let outcomes = (&executed.results[..], &findings);
        (context
            .effects
            .settle(&keyed, outcomes, &mut self.effects, fences))
        .await;
        if let Some(leaf) = interruption {
            leaf.end_write().await;
        }
        if let Err(failure) = permission {
            return Step::Finish(self.run.restart(failure));
        }
        (self.effects.draws).note_results(self.run.phase(), &executed.results, &findings);
        self.run.note(findings);
        let requests = plan.steps.iter().map(|step| &step.request);
        self.learn(Source::of_exchange(requests, &executed.results))
            .await;
        self.redactor.errors(&mut executed.results);

        self.own_writes.extend(executed.own_writes);
        self.has_written |= executed.has_written;
        if let Some(unready) = executed.unready {
            return self.pause_until_ready(plan, *unready, &executed.sent, &executed.results);
        }
        self.holds_readiness |= (plan.steps.iter().zip(&executed.results))
            .any(|(step, result)| step.request.bootstrap_dep && result.error.is_some());
        (context.observer).after_requests(&self.run, self.run.phase(), plan, &executed.results);
        if let Some(recording) = &mut self.recording {
            recording.results(&executed.results);
        }
        self.run.on_results(executed.results, context.clock.now())
    }

    /// Waits without a slot until the plan's servers can take it. Also returns the plan without the requests that lack a credential, if
    /// they would otherwise get their object a finalizer.
    async fn await_servers(&self, plan: &Plan) -> Result<(Turns, Option<Plan>), Failure> {
        let (executor, run) = (&self.context.executor, &self.run);
        let mut turns = Turns::default();
        if let Some(busy) = executor.slow_servers().busy_for(plan) {
            let waiting = Executor::unless_in_the_way(
                executor.await_turns(busy, run),
                &self.responses,
                self.permit.as_deref(),
            );
            // Only this object waits, because it may have chosen the server.
            turns = (self.slot.wait(waiting, async {}).await).map_err(|fault| Failure {
                server: None,
                ..host_failure(fault, Reaction::Park)
            })?;
        }
        let checking = async {
            if run.is_once(plan) {
                executor.check_endpoints(plan, run, &self.admission).await?;
            }
            Ok(match self.may_place_finalizer() {
                true => executor.refuse_without_credentials(plan, run).await,
                false => None,
            })
        };
        let refused = self.slot.wait(checking, tokio::time::sleep(SLOW)).await?;
        Ok((turns, refused))
    }

    fn may_place_finalizer(&self) -> bool {
        let name = configurator_core::field_manager::finalizer_of(&self.run.configurator().key);
        let (quoted, mut members) = (format!("\"{name}\""), self.run.members().iter());
        self.context.finalizer.is_some()
            && self.run.chain() != Chain::Deletion
            && members.any(|member| !member.object.as_str().contains(&quoted))
    }

    /// Does what must precede the requests: confirms absences, tracks the objects for their deletion, and stores the writes.
    async fn prepare(&mut self, plan: &Plan) -> Result<KeyedPlan, Fault> {
        let context = self.context.clone();
        if context.cache.has_absences(&self.run) && plan.steps.iter().any(deletes_object) {
            Box::pin(context.cache.confirm_absences(&self.run)).await?;
        }
        self.needs_mark |= plan.steps.iter().any(PlannedStep::is_effect);
        self.track_for_deletion(plan).await?;
        self.run_key().await?;
        let fences = Permit::fences_of(self.permit.as_deref());
        let module = context.rollout.module_for(self.run.module());
        let assigning =
            (context.effects).assign_keys(plan, &self.run, &module, &mut self.effects, fences);
        let keyed = assigning.await?;
        for (index, doubt) in &keyed.doubts {
            if let Some(step) = plan.steps.get(*index) {
                (context.executor).warn_about_outcome(
                    step,
                    &self.run,
                    &self.redactor,
                    doubt.explanation(),
                );
            }
        }
        for (index, rest) in &keyed.repeated {
            if let Some(step) = plan.steps.get(*index) {
                (context.executor).report_repetition(step, &self.run, &self.redactor, rest);
            }
        }
        if !keyed.keys.is_empty() {
            self.mark().await;
        }
        Ok(keyed)
    }

    /// Ends the records of a run that has succeeded. Reports each object whose earlier write may still arrive.
    pub(super) async fn end_writes(&mut self, end: &RunEnd) {
        let (context, run) = (&self.context, &self.run);
        let fences = Permit::fences_of(self.permit.as_deref());
        if run.chain() == Chain::Deletion && run.configurator().capabilities.allows_http() {
            for member in run.members() {
                let Some(open) = context.effects.open_write(run, member).await else {
                    continue;
                };
                let message = format!(
                    "{open}; if it takes effect after the cleanup, its data stays on the server"
                );
                context
                    .executor
                    .warn_about_object(run, member, &self.redactor, message);
            }
        }
        // An answer may be the only copy of a credential until its member exists.
        let needs_answers = match (end, &context.sets, run.members()) {
            (RunEnd::Paused(_), Some(sets), [owner]) => {
                sets.peek(&owner.uid, |set| set.has_unwritten_entries()) == Some(true)
            }
            _ => false,
        };
        let needs_answers = needs_answers || !self.store_ticks().await;
        let ending = (context.effects).end_guards(run, needs_answers, &mut self.effects, fences);
        for (member, open) in ending.await {
            let message = format!(
                "the run has succeeded, but {open}; if it arrives late, the server differs until the next run"
            );
            (context.executor).warn_about_object(run, member, &self.redactor, message);
        }
        context.effects.remove_run_key(run, fences).await;
    }

    /// Stores the ticks of a run that has succeeded. Returns false if a restart would repeat one.
    async fn store_ticks(&self) -> bool {
        let (records, run) = (self.context.ticks.as_ref(), &self.run);
        let Some(records) = records.filter(|it| it.is_enabled() && uses_up_answers(run)) else {
            return true;
        };
        let fences = Permit::fences_of(self.permit.as_deref());
        for (member, origin) in run.members().iter().zip(Vec::from_iter(run.origins())) {
            if let RunTrigger::Tick { time } = origin.trigger
                && (records.record(&member.key, &member.uid, time, fences).await).is_err()
            {
                return false;
            }
        }
        true
    }

    async fn send(
        &self,
        plan: &Plan,
        ready_when: &ReadyConditions,
        (keyed, turns): (&KeyedPlan, &Turns),
        findings: &Mutex<Findings>,
    ) -> PlanOutcome {
        let context = &self.context;
        let sending = SendContext {
            run: &self.run,
            keys: &keyed.keys,
            renewals: Some(&keyed.renewals),
            turns,
            findings,
            responses: &self.responses,
            redactor: &self.redactor,
            permit: self.permit.as_deref(),
            suspects: self.slot.is_suspect().then_some(&context.suspects),
            yields: matches!(context.call_mode, CallMode::Parallel),
            open_call: Some(&self.open_call),
            admission: Some(&self.admission),
            is_deleting_machine: (self.machine.as_ref()).is_some_and(|leaf| leaf.is_being_deleted),
            is_unseen: false,
        };
        let executing = pin!(async {
            let Some(order) = &plan.order else {
                return context.executor.execute(plan, sending).await;
            };
            let graph = GraphPlan {
                plan,
                order,
                ready_when,
            };
            Box::pin(context.executor.execute_graph(graph, sending)).await
        });
        let large = self.responses.slow();
        if !plan.steps.iter().any(sends_http) {
            return self.slot.send(executing, large).await;
        }
        let slow = async { drop(tokio::time::timeout(SLOW, large).await) };
        self.slot.wait(executing, slow).await
    }

    /// Notifies the machine of at-most-once requests, and waits for its permission to send them.
    async fn request_send_permission(
        &mut self,
        plan: &Plan,
        keys: &IdempotencyKeys,
    ) -> Result<(), Failure> {
        let (grant, permission) = oneshot::channel();
        if let Some((machine, token)) = self.machine.as_ref().zip(self.run.token()) {
            let requests = sending::describe(plan, keys, &self.redactor);
            let sending = Sending {
                token,
                requests,
                grant,
            };
            // If the receiver is gone, the wait for the reply below fails too.
            let _ = machine.gate.send(sending).await;
            if permission.await.is_err() {
                let message =
                    "not sent, because the host could not record the attempt in the state";
                let fault = Fault::new(FaultKind::NotSent, message);
                return Err(host_failure(fault, Reaction::Restart));
            }
        }
        self.run.mark_sending();
        Ok(())
    }
}

fn sends_http(step: &PlannedStep) -> bool {
    matches!(
        (&step.action, &step.request.operation),
        (PlannedAction::Send(_), Operation::Http(_))
    )
}

fn deletes_object(step: &PlannedStep) -> bool {
    matches!(&step.request.operation, Operation::Kubernetes(request) if request.verb == KubernetesVerb::Delete)
}
