//! Executes a plan, which holds the requests of a handler. Sends the requests to the sinks and collects the results.
//!
//! A *sink* is the part of the host that executes requests.

use std::collections::BTreeMap;
use std::pin::{Pin, pin};
use std::sync::Arc;

use configurator_core::authorization::AuthorizedOperation;
use configurator_core::effect::{self, Findings, Repetition};
use configurator_core::fault::Fault;
use configurator_core::plan::{self, Plan, PlannedAction, PlannedStep};
use configurator_core::request::{ObjectRef, OnError, Operation};
use configurator_core::result::{RequestResult, SinkResponse};
use configurator_core::run::{Run, RunMember, UnreadyPlan};
use configurator_guest::owner::owner_of;
use configurator_sinks::configstore::Companion;
use configurator_sinks::exchange::Exchange;
use configurator_sinks::response_budget::{ResponseReservation, RunResponses};
use configurator_sinks::{Scope, Sinks};
use configurator_tasks::clock::SharedClock;
use futures::StreamExt;
use parking_lot::Mutex;
use serde::Deserialize;
use tokio_util::sync::CancellationToken;
use tracing::Instrument as _;

use self::declarative::{deleted_owner, may_refuse};
pub(crate) use self::graph::{GraphPlan, ReadyConditions};
use crate::cache::ReadCache;
use crate::effects::declarative::{DeclarativeRequests, status};
use crate::effects::endpoints::pacing::Admission;
use crate::effects::idempotency::renewals::{Fallback, Renewals};
use crate::effects::open_call::OpenCall;
use crate::effects::slow_servers::{SlowServers, Turns};
use crate::effects::suspect_requests::{self, SuspectRequests};
use crate::shards::Permit;
use crate::telemetry::metrics::Metrics;
use crate::telemetry::redaction::Redactor;

mod declarative;
mod endpoints;
mod exec;
mod graph;
mod outside;
mod preview;
mod warnings;

/// The `Idempotency-Key` of each HTTP request that gets one, by the request's name.
pub(crate) type IdempotencyKeys = BTreeMap<String, String>;

/// The context in which the host sends the requests of a plan.
#[derive(Clone, Copy)]
pub(crate) struct SendContext<'a> {
    /// The run that sends the requests.
    pub(crate) run: &'a Run,
    /// The idempotency keys of the plan's HTTP requests.
    pub(crate) keys: &'a IdempotencyKeys,
    /// The writes that are new only because an earlier one has changed.
    pub(crate) renewals: Option<&'a Renewals>,
    /// The turns at slow servers that the plan holds.
    pub(crate) turns: &'a Turns,
    /// Receives what the requests show beyond their results.
    pub(crate) findings: &'a Mutex<Findings>,
    /// Accounts for the memory of the responses.
    pub(crate) responses: &'a RunResponses,
    /// Redacts the secrets of the run.
    pub(crate) redactor: &'a Arc<Redactor>,
    /// The permit that admits mutating requests, if sharding is enabled.
    pub(crate) permit: Option<&'a Permit>,
    /// The limit on requests that all suspects of the Configurator share. Set only for the run of a suspect, which is an object that may
    /// slow down others.
    pub(crate) suspects: Option<&'a SuspectRequests>,
    /// True to yield to other tasks between requests, because an in-process store can serve many requests without yielding. A simulation
    /// does not yield, so that the order of its requests is reproducible.
    pub(crate) yields: bool,
    /// The call that may wait for the results. Yielding would end it.
    pub(crate) open_call: Option<&'a OpenCall>,
    /// Whether this attempt has passed the rate limit of an endpoint. `None` for a preview, which sends nothing to endpoints.
    pub(crate) admission: Option<&'a Admission>,
    /// True for a leaf whose object is being deleted. The run's event does not show a deletion that began during the turn.
    pub(crate) is_deleting_machine: bool,
    /// True if no handler will see the responses, so that a read fails by its status too.
    pub(crate) is_unseen: bool,
}

impl SendContext<'_> {
    /// Returns the maximum number of requests in flight: the Configurator's concurrency, or fewer for a suspect.
    fn max_in_flight(&self) -> usize {
        let concurrency = self.run.configurator().concurrency.max(1);
        self.suspects
            .map_or(concurrency, SuspectRequests::max_in_flight)
    }
}

/// Executes plans.
#[derive(Clone)]
pub struct Executor {
    sinks: Sinks,
    clock: SharedClock,
    declarative: DeclarativeRequests,
    metrics: Arc<Metrics>,
    /// Publishes the warnings of servers.
    publisher: Option<crate::telemetry::events::RunPublisher>,
    cache: ReadCache,
    exec_slots: exec::ExecSlots,
    endpoints: Option<Arc<crate::effects::endpoints::EndpointSink>>,
    slow_servers: SlowServers,
    /// Signals that the Configurator's worker waits for its runs to end.
    stop: CancellationToken,
}

/// The outcome of executing a plan.
#[derive(Debug, Default)]
pub struct PlanOutcome {
    /// One result per step, in order. If requests remain, it holds one result per entry of [`sent`](Self::sent) instead.
    pub results: Vec<RequestResult>,
    /// The indexes of the steps that the executor sent. Set only if requests remain.
    pub sent: Vec<usize>,
    /// The requests that remain because they wait for objects. Set only for the strategy `graph`.
    pub unready: Option<Box<UnreadyPlan>>,
    /// True if a request changed anything on a server.
    pub has_written: bool,
    /// The objects of the watched kind that the requests wrote, with their new version.
    pub own_writes: Vec<(ObjectRef, u64)>,
}

struct StepResult {
    result: RequestResult,
    changed: bool,
    own_write: Option<(ObjectRef, u64)>,
}

impl StepResult {
    /// Returns the result of a step that sent nothing.
    const fn unchanged(result: RequestResult) -> Self {
        Self {
            result,
            changed: false,
            own_write: None,
        }
    }
}

impl Executor {
    /// Creates an executor for these sinks.
    #[must_use]
    pub fn new(
        sinks: Sinks,
        clock: SharedClock,
        declarative: DeclarativeRequests,
        metrics: Arc<Metrics>,
    ) -> Self {
        Self {
            sinks,
            clock,
            declarative,
            metrics,
            publisher: None,
            cache: ReadCache::default(),
            exec_slots: exec::ExecSlots::default(),
            endpoints: None,
            slow_servers: SlowServers::default(),
            stop: CancellationToken::new(),
        }
    }

    /// Returns an executor for the Configurator that has this cache.
    pub(crate) fn with_cache(&self, cache: ReadCache) -> Self {
        Self {
            cache,
            slow_servers: SlowServers::default(),
            stop: CancellationToken::new(),
            ..self.clone()
        }
    }

    /// Shortens the waits for slow servers, because the Configurator's worker ends.
    pub(crate) fn stop(&self) {
        self.stop.cancel();
    }

    pub(crate) const fn slow_servers(&self) -> &SlowServers {
        &self.slow_servers
    }

    pub(crate) const fn cache(&self) -> &ReadCache {
        &self.cache
    }

    /// Returns the sinks.
    #[must_use]
    pub fn sinks(&self) -> &Sinks {
        &self.sinks
    }

    /// Executes a plan that has no dependency order. For other plans, see [`execute_graph`](Self::execute_graph).
    ///
    /// A plan runs in successive groups of requests, called *waves*. The requests of each wave run concurrently, up to the Configurator's
    /// concurrency, or one at a time if the plan is serial. After an uncaught failure, the executor skips the rest of a serial plan and all
    /// later waves. Each request waits until memory is available for its response.
    pub(crate) async fn execute(&self, plan: &Plan, sending: SendContext<'_>) -> PlanOutcome {
        let mut settled: Vec<(usize, StepResult)> = Vec::with_capacity(plan.steps.len());
        let mut culprit: Option<String> = None;
        for wave in plan.waves() {
            let steps: Vec<(usize, &PlannedStep)> = wave
                .into_iter()
                .filter_map(|index| Some((index, plan.steps.get(index)?)))
                .collect();
            if plan.is_serial || steps.len() == 1 || culprit.is_some() {
                for (index, step) in steps {
                    let result = match &culprit {
                        Some(culprit) => self.not_sent(step, culprit),
                        None => self.step(index, step, sending).await,
                    };
                    record_first_failure(&mut culprit, step, &result);
                    settled.push((index, result));
                }
                continue;
            }
            let mut in_flight = Vec::with_capacity(steps.len());
            for (index, step) in &steps {
                in_flight.push(self.indexed_step(*index, step, sending));
            }
            let mut concurrent =
                futures::stream::iter(in_flight).buffer_unordered(sending.max_in_flight());
            while let Some((index, result)) = concurrent.next().await {
                if let Some(step) = plan.steps.get(index) {
                    record_first_failure(&mut culprit, step, &result);
                }
                settled.push((index, result));
            }
        }
        settled.sort_unstable_by_key(|(index, _)| *index);
        let mut executed = PlanOutcome::default();
        for (_, step) in settled {
            executed.has_written |= step.changed;
            executed.own_writes.extend(step.own_write);
            executed.results.push(step.result);
        }
        executed
    }

    async fn indexed_step(
        &self,
        index: usize,
        step: &PlannedStep,
        sending: SendContext<'_>,
    ) -> (usize, StepResult) {
        (index, self.step(index, step, sending).await)
    }

    async fn step(&self, index: usize, step: &PlannedStep, sending: SendContext<'_>) -> StepResult {
        let SendContext {
            run,
            keys,
            responses,
            redactor,
            permit,
            suspects,
            yields,
            open_call,
            ..
        } = sending;
        let request = &step.request;
        let created = self.clock.now();
        let settled = |response: Result<SinkResponse, Fault>| {
            let changed = response.as_ref().is_ok_and(|response| response.changed);
            let (response, error) = match response {
                Ok(response) => (response, None),
                Err(fault) => (SinkResponse::default(), Some(fault)),
            };
            let own_write = if changed {
                own_write(&request.operation, &response, run)
            } else {
                None
            };
            let result = RequestResult {
                request_name: request.name.clone(),
                sink: request.operation.sink(),
                is_declarative: request.is_declarative,
                query_objects: response.query_objects,
                created,
                finished: (!request.is_declarative || error.is_some()).then(|| self.clock.now()),
                error,
                http_response: response.http_response,
            };
            StepResult {
                result,
                changed,
                own_write,
            }
        };
        let fallback = (sending.renewals)
            .and_then(|all| all.fallback(&request.name, &sending.findings.lock()));
        let old_key = match fallback {
            Some(Fallback::Answer(result)) => return StepResult::unchanged((**result).clone()),
            Some(Fallback::Key(key)) => key.as_ref(),
            None => None,
        };
        let scope = || {
            let scope = scope(step, run, keys);
            Scope {
                warnings: self.warning_handler(run, owner(step, run), redactor),
                cache: self.cache.access(request, run, redactor),
                idempotency_key: old_key.cloned().unwrap_or(scope.idempotency_key),
                ..scope
            }
        };
        let submit = |operation: &AuthorizedOperation, first_fault| {
            self.submit(step, operation, scope(), sending, first_fault)
                .map(|()| SinkResponse::default())
        };
        match &step.action {
            PlannedAction::Keep(result) => StepResult::unchanged(result.clone()),
            PlannedAction::Await(awaited) => StepResult::unchanged(awaited.result.clone()),
            PlannedAction::Refuse(fault) => {
                self.metrics
                    .request(request.operation.sink(), Some(fault.kind));
                settled(Err(fault.clone()))
            }
            PlannedAction::Send(operation)
                if request.is_declarative
                    && (operation.endpoint().is_none()
                        || deleted_owner(step, sending).is_none()) =>
            {
                settled(submit(operation, None))
            }
            PlannedAction::Send(operation) => {
                let sink = request.operation.sink();
                let span = tracing::info_span!(
                    target: "configurator_host::executor",
                    "request",
                    name = redactor.pass(request.name.clone()).as_str(),
                    sink = sink.name(),
                    operation = %redactor.display(&request.operation),
                    fault = tracing::field::Empty,
                );
                if operation.endpoint().is_some()
                    && let Err(fault) = Box::pin(self.admit(step, operation, sending)).await
                {
                    self.metrics.request(sink, Some(fault.kind));
                    return settled(match request.is_declarative && !may_refuse(step, run) {
                        true => submit(operation, Some(fault)),
                        false => Err(fault),
                    });
                }
                let mut scope = scope();
                if let Operation::Http(_) = request.operation {
                    scope.exchange = Exchange::observed();
                    scope.exchange.set_left(Some(false));
                }
                let suspect_permit = match suspects {
                    Some(suspects) => suspects.acquire(index, sink, responses).await,
                    None => None,
                };
                let started_at = self.clock.now();
                let request_future = async {
                    scope.reservation = responses.start_response().await?;
                    if let Some(permit) = permit
                        && request.operation.is_mutating()
                    {
                        let timeout = scope.timeout;
                        permit.admit(&mut scope).await;
                        if matches!(request.operation, Operation::Exec(_))
                            || Repetition::of_http_write(step).is_some()
                        {
                            // A timeout stops neither a command nor a server, so a shorter one would not protect the shard's next holder.
                            scope.timeout = timeout;
                        }
                    }
                    scope.exchange.set_left(None);
                    let response = self.sinks.get(sink).execute(operation, &scope).await?;
                    scope.exchange.set_left(Some(true));
                    self.declarative.pacer().record(
                        operation,
                        &response,
                        &*self.clock,
                        &run.configurator().retry,
                    );
                    let response = operation.redact(response);
                    scope.reservation.keep(&response).await?;
                    Ok::<SinkResponse, Fault>(response)
                };
                let (response, has_waited) = {
                    let future = pin!(request_future.instrument(span.clone()));
                    match &request.operation {
                        Operation::Exec(exec) => {
                            let mut command = Box::pin(self.exec_slots.run(exec, sending, future));
                            noting_waits(command.as_mut()).await
                        }
                        Operation::Http(_) => {
                            let mut exchange =
                                Box::pin(self.exchange(step, operation, sending, future));
                            noting_waits(exchange.as_mut()).await
                        }
                        _ => noting_waits(future).await,
                    }
                };
                let refusal = (response.as_ref().ok()).and_then(|response| {
                    let http = response.http_response.as_ref()?;
                    let is_judged = !effect::only_reads(&request.operation) || sending.is_unseen;
                    (is_judged && !request.is_declarative).then(|| {
                        effect::status::fault_of(&request.operation, http, self.clock.now())
                    })?
                });
                if let Operation::Http(_) = request.operation {
                    let ended = (&response, refusal.as_ref());
                    Box::pin(self.review(step, (operation, &scope), ended, sending)).await;
                }
                let response = response
                    .map_err(|fault| effect::retryable_if_repeatable(&request.operation, fault));
                let fault = response.as_ref().err().or(refusal.as_ref());
                if let Some(fault) = fault {
                    span.record("fault", fault.kind.name());
                }
                (self.metrics).request_sent(sink, fault, self.clock.now().since(started_at));
                if yields && !has_waited && !open_call.is_some_and(OpenCall::keeps_thread) {
                    tokio::task::yield_now().await;
                }
                let mut settled = settled(match response {
                    response if !request.is_declarative => response,
                    Err(fault) => {
                        let is_final = Repetition::of_step(step) == Some(Repetition::Never)
                            && sending.findings.lock().lost.contains(&request.name);
                        submit(
                            operation,
                            Some(super::declarative::without_resend(fault, is_final)),
                        )
                    }
                    Ok(response) => {
                        match status::check(&request.operation, &response, self.clock.now()) {
                            Ok(()) => Ok(SinkResponse::default()),
                            Err(fault) if fault.retry_after.is_some() && may_refuse(step, run) => {
                                Err(fault)
                            }
                            Err(fault) => submit(operation, Some(fault)),
                        }
                    }
                });
                // A handler that catches the fault also gets the response.
                settled.result.error = settled.result.error.or(refusal);
                if suspect_permit.is_some() {
                    // Release the memory of an unreadable response before pausing.
                    drop(scope);
                    let elapsed = self.clock.now().since(started_at);
                    suspect_requests::pause(&*self.clock, elapsed).await;
                }
                settled
            }
        }
    }

    fn not_sent(&self, step: &PlannedStep, culprit: &str) -> StepResult {
        StepResult::unchanged(match &step.action {
            PlannedAction::Keep(result) => result.clone(),
            PlannedAction::Await(awaited) => awaited.result.clone(),
            PlannedAction::Send(_) | PlannedAction::Refuse(_) => {
                plan::failed(&step.request, plan::not_sent(culprit), self.clock.now())
            }
        })
    }
}

/// Awaits a future, and also returns whether it has let other tasks run.
async fn noting_waits<F: Future>(mut future: Pin<&mut F>) -> (F::Output, bool) {
    let mut has_waited = false;
    std::future::poll_fn(|context| {
        let polled = future.as_mut().poll(context);
        has_waited |= polled.is_pending();
        polled.map(|output| (output, has_waited))
    })
    .await
}

/// Returns the object on whose behalf the host sends a request. This is the object that the request names, or else the run's first object.
fn owner<'a>(step: &PlannedStep, run: &'a Run) -> Option<&'a RunMember> {
    let members = run.members();
    match &step.request.of {
        Some(key) => members.iter().find(|member| member.key == *key),
        None => members.first(),
    }
}

fn scope(step: &PlannedStep, run: &Run, keys: &IdempotencyKeys) -> Scope {
    Scope {
        idempotency_key: keys.get(&step.request.name).cloned().unwrap_or_default(),
        timeout: outside::timeout_of(step),
        ..scope_for(run, owner(step, run), &step.request.name)
    }
}

/// Returns the scope for a named request that a run sends for one of its objects.
pub(crate) fn scope_for(run: &Run, object: Option<&RunMember>, request_name: &str) -> Scope {
    Scope {
        configurator: run.configurator().key.clone(),
        partition: run.configurator().partition.clone(),
        service_account: run.configurator().service_account.clone(),
        owner: owner_of(&run.configurator().limits),
        request_name: request_name.to_owned(),
        object: object
            .map(|member| member.key.to_string())
            .unwrap_or_default(),
        is_cleanup: run.chain() == configurator_core::run::Chain::Deletion,
        attempt: run.failures().saturating_add(1),
        idempotency_key: String::new(),
        timeout: None,
        fences: Vec::new(),
        companion: Companion::default(),
        warnings: configurator_sinks::warnings::WarningHandler::default(),
        cache: None,
        credentials: None,
        exchange: Exchange::default(),
        reservation: ResponseReservation::default(),
    }
}

fn record_first_failure(culprit: &mut Option<String>, step: &PlannedStep, settled: &StepResult) {
    if culprit.is_none() && settled.result.error.is_some() && step.on_error == OnError::Fail {
        *culprit = Some(step.request.name.clone());
    }
}

/// Returns the new version of a written object of the watched kind, so that the host does not start a run from a stale copy.
fn own_write(
    operation: &Operation,
    response: &SinkResponse,
    run: &Run,
) -> Option<(ObjectRef, u64)> {
    #[derive(Deserialize)]
    struct WrittenObject<'a> {
        kind: Option<&'a str>,
        #[serde(borrow)]
        metadata: WrittenMetadata<'a>,
    }
    #[derive(Deserialize)]
    #[serde(rename_all = "camelCase")]
    struct WrittenMetadata<'a> {
        resource_version: &'a str,
    }
    let Operation::Kubernetes(request) = operation else {
        return None;
    };
    let watch = &run.configurator().watch;
    if request.group != watch.group {
        return None;
    }
    let written: WrittenObject<'_> =
        serde_json::from_str(response.query_objects.first()?.as_str()).ok()?;
    if written.kind? != watch.kind {
        return None;
    }
    let key = ObjectRef {
        namespace: request.namespace.clone(),
        name: request.name.clone(),
    };
    Some((key, written.metadata.resource_version.parse().ok()?))
}
