//! Performs the steps of a run in a preview.

use std::sync::Arc;

use configurator_core::fault::Fault;
use configurator_core::plan::{Failure, Plan};
use configurator_core::rollout::steps::Trial;
use configurator_core::run::{Call, Finish, Pause, Run, SetOutcome, SetRequest, Step};
use configurator_core::time::Timestamp;
use configurator_guest::module::Module;
use configurator_guest::origin::add_triggers;
use configurator_sinks::response_budget::{PausedResponses, RunResponses};

use super::{Owner, Runner, StopReason};
use crate::effects::call_mode::CallMode;
use crate::effects::executor::{IdempotencyKeys, ReadyConditions, SendContext};
use crate::run::steps::{Next, Performer, read_members};
use crate::sets::{SetContext, SetRun};
use crate::telemetry::redaction::{Redactor, Source};

/// A run on dry-run sinks. It ends where a real run would wait or retry.
pub(super) struct PreviewRun<'a> {
    runner: &'a Runner<'a>,
    run: &'a mut Run,
    owner: &'a Owner,
    responses: RunResponses,
    /// The secrets that the journal knew at the start of the step.
    redactor: Arc<Redactor>,
    yields: bool,
    /// The faults of the latest requests.
    refusals: Vec<Fault>,
}

impl<'a> PreviewRun<'a> {
    pub(super) fn new(runner: &'a Runner<'a>, run: &'a mut Run, owner: &'a Owner) -> Self {
        let budget = &runner.host.requests.response_budget;
        Self {
            runner,
            run,
            owner,
            responses: budget.resume(PausedResponses::default()),
            redactor: Arc::default(),
            yields: matches!(runner.host.handlers.call_mode, CallMode::Parallel),
            refusals: Vec::new(),
        }
    }

    pub(super) fn into_refusals(self) -> Vec<Fault> {
        self.refusals
    }

    fn dry_set_run(&self) -> SetRun<'_> {
        let runner = self.runner;
        SetRun::new(SetContext {
            run: self.run,
            sets: &runner.sets,
            background: &runner.host.handlers.background,
            executor: &runner.executor,
            responses: &self.responses,
            permit: None,
            metrics: &runner.metrics,
            clock: &runner.host.clock,
            publisher: runner.publisher.for_runs(),
            redactor: &self.redactor,
            yields: self.yields,
            client: &runner.client,
            resource: &runner.loaded.resource,
            trial: Trial::Over,
            journal: Some(&runner.journal),
        })
    }
}

impl Performer for PreviewRun<'_> {
    /// The first failure of the run, if any, or the reason why the preview cannot follow the run further.
    type End = Result<Option<Failure>, StopReason>;

    fn run(&mut self) -> &mut Run {
        self.run
    }

    fn now(&self) -> Timestamp {
        self.runner.now()
    }

    fn before_step(&mut self, _: &Step) {
        self.redactor = Arc::new(self.runner.journal.redactor());
    }

    async fn call_handler(&mut self, mut call: Box<Call>) -> Next<Self::End> {
        let runner = self.runner;
        if self
            .run
            .origins()
            .any(|origin| origin.last_tick().is_some())
            && let Some(module) = self.run.called_module().get::<Module>()
        {
            add_triggers(&mut call.input, self.run, &module);
        }
        let result = match runner.call(self.run, &call).await {
            Ok(result) => result,
            Err(reason) => return Next::Break(Err(reason)),
        };
        let mut sources = Source::of_input(&call.input);
        sources.extend(
            result
                .iter()
                .flat_map(|output| Source::of_output(&call.input, output)),
        );
        runner
            .journal
            .learn(|redactor| drop(redactor.learn_from(&sources)));
        Next::Continue(self.run.on_call(result, runner.now()))
    }

    async fn execute_plan(&mut self, plan: &Plan) -> Next<Self::End> {
        let runner = self.runner;
        if let Err(fault) = ReadyConditions::of(plan) {
            return Next::Break(Err(StopReason::failed(fault)));
        }
        let answered = match read_members(self, plan).await {
            Ok(answered) => answered,
            Err(failure) => return Next::Break(Ok(Some(failure))),
        };
        let plan = answered.as_ref().unwrap_or(plan);
        let sending = SendContext {
            run: self.run,
            keys: &IdempotencyKeys::new(),
            renewals: None,
            turns: &crate::effects::slow_servers::Turns::default(),
            findings: &parking_lot::Mutex::default(),
            responses: &self.responses,
            redactor: &self.redactor,
            permit: None,
            suspects: None,
            yields: self.yields,
            open_call: None,
            admission: None,
            is_deleting_machine: false,
            is_unseen: false,
        };
        let mut results = runner
            .executor
            .preview(plan, sending, &runner.journal)
            .await;
        let sources = Source::of_exchange(plan.steps.iter().map(|step| &step.request), &results);
        (runner.journal).learn(|redactor| drop(redactor.learn_from(&sources)));
        runner.journal.redactor().errors(&mut results);
        self.refusals = results
            .iter()
            .filter_map(|result| result.error.clone())
            .collect();
        Next::Continue(self.run.on_results(results, runner.now()))
    }

    async fn reconcile(&mut self, request: &SetRequest) -> SetOutcome {
        let Runner {
            journal,
            kubernetes,
            sets,
            ..
        } = self.runner;
        journal.learn(|redactor| redactor.learn_values(request.set.secret_values()));
        kubernetes
            .visit_definitions(|definition| sets.kinds.assume_served(definition))
            .await;
        self.dry_set_run().reconcile(request, None, false).await
    }

    fn set_run(&self) -> Option<SetRun<'_>> {
        Some(self.dry_set_run())
    }

    fn on_set(&mut self, outcome: SetOutcome) -> Step {
        self.run.on_set(outcome, self.runner.now())
    }

    async fn pause(&mut self, pause: Pause) -> Next<Self::End> {
        Next::Break(match pause {
            Pause::Members { .. } | Pause::Unready { .. } => {
                // A real run publishes the handler's status before it waits.
                self.runner.record_status(self.run, self.owner).await;
                Err(StopReason::Stopped)
            }
            Pause::Resend { failure, .. } | Pause::Park { failure, .. } => Ok(Some(failure)),
        })
    }

    async fn finish(&mut self, finish: Finish) -> Self::End {
        Ok(match finish {
            Finish::Succeeded | Finish::Idle { .. } => {
                let departed = self.run.take_departed().pop();
                departed.map(|departed| departed.failure)
            }
            Finish::Restart { failure, .. }
            | Finish::Failed { failure, .. }
            | Finish::Split { failure } => Some(failure),
        })
    }
}
