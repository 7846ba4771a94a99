//! Executes a plan with the strategy `graph`.

use configurator_cluster::objects::{hash, text};
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::graph::observation::Health;
use configurator_core::graph::order::Order;
use configurator_core::plan::attempt::{Attempt, AttemptOutcome, StepEnd};
use configurator_core::plan::{AwaitedStep, Plan, PlannedAction, PlannedStep};
use configurator_core::request::{Operation, Readiness};
use configurator_core::result::RequestResult;
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use serde_json::Value;

use super::{Executor, PlanOutcome, SendContext, StepResult};
use crate::effects::readiness::ReadyWhen;

/// The readiness conditions for the objects of a plan, one per step.
#[derive(Default)]
pub(crate) struct ReadyConditions(Vec<Option<ReadyWhen>>);

impl ReadyConditions {
    /// Compiles the conditions of a plan.
    ///
    /// # Errors
    /// Fails if an expression does not compile. The message names the request.
    pub(crate) fn of(plan: &Plan) -> Result<Self, Fault> {
        if plan.order.is_none() {
            return Ok(Self::default());
        }
        let condition = |step: &PlannedStep| {
            let readiness = step.request.ready_when.as_ref();
            let compiled = ReadyWhen::new(readiness.unwrap_or(&Readiness::Observed));
            compiled.map(Some).map_err(|error| {
                let name = &step.request.name;
                let message = format!("the output is invalid: request {name:?}: {error}");
                Fault::new(FaultKind::ResourceGeneric, message)
            })
        };
        let conditions = plan.steps.iter().map(condition);
        conditions.collect::<Result<_, _>>().map(Self)
    }

    fn health(&self, index: usize, object: &Value, is_status_older: bool) -> Health {
        match self.0.get(index) {
            Some(Some(ready_when)) => ready_when.health(object, is_status_older),
            _ => Health::Ready,
        }
    }
}

/// A plan with its dependency order and readiness conditions.
#[derive(Clone, Copy)]
pub(crate) struct GraphPlan<'a> {
    pub(crate) plan: &'a Plan,
    pub(crate) order: &'a Order,
    pub(crate) ready_when: &'a ReadyConditions,
}

/// One step of a graph plan.
#[derive(Clone, Copy)]
struct GraphStep<'a> {
    graph: GraphPlan<'a>,
    index: usize,
    step: &'a PlannedStep,
}

impl GraphStep<'_> {
    /// Returns an operation that reads the object of a result, or `None` if there is nothing to wait for.
    fn read_operation(self, result: &RequestResult) -> Option<Operation> {
        let Self { graph, index, step } = self;
        match step.request.operation.object_name() {
            Some(name) => graph.plan.readiness_read(index, name),
            None => {
                let object = first_object(&result.query_objects);
                graph
                    .plan
                    .readiness_read(index, text(&object, "/metadata/name"))
            }
        }
    }

    fn health(self, object: &Value, is_status_older: bool) -> Health {
        let ready_when = self.graph.ready_when;
        ready_when.health(self.index, object, is_status_older)
    }

    fn deletes_object(self) -> bool {
        self.step.request.operation.deletes_object()
    }
}

impl Executor {
    /// Executes as much of a plan as possible without waiting for an object. Sends each request once its dependencies are ready, up to the
    /// Configurator's concurrency at a time.
    pub(crate) async fn execute_graph(
        &self,
        graph: GraphPlan<'_>,
        sending: SendContext<'_>,
    ) -> PlanOutcome {
        let mut attempt = Attempt::new(&graph.plan.steps, graph.order);
        let mut in_flight = FuturesUnordered::new();
        let mut executed = PlanOutcome::default();
        let mut sent = Vec::new();
        loop {
            while in_flight.len() < sending.max_in_flight()
                && let Some((index, step)) = attempt.next_step()
            {
                let step = GraphStep { graph, index, step };
                in_flight.push(self.execute_step(step, sending));
            }
            let Some(ended) = in_flight.next().await else {
                break;
            };
            let (index, end, settled) = ended;
            if let Some(settled) = settled {
                executed.has_written |= settled.changed;
                executed.own_writes.extend(settled.own_write);
                sent.push((index, settled.result));
            }
            attempt.end(index, end);
        }
        match attempt.finish(self.clock.now()) {
            AttemptOutcome::Finished(results) => executed.results = results,
            AttemptOutcome::Unready(unready) => {
                sent.sort_unstable_by_key(|(index, _)| *index);
                (executed.sent, executed.results) = sent.into_iter().unzip();
                executed.unready = Some(unready);
            }
        }
        executed
    }

    /// Executes one step. Also returns the result of its request, if the step sent the request.
    async fn execute_step(
        &self,
        step: GraphStep<'_>,
        sending: SendContext<'_>,
    ) -> (usize, StepEnd, Option<StepResult>) {
        let index = step.index;
        match &step.step.action {
            PlannedAction::Keep(result) => {
                let end = match result.error {
                    None => StepEnd::Ready,
                    Some(_) => StepEnd::Failed,
                };
                (index, end(result.clone()), None)
            }
            PlannedAction::Await(awaited) => {
                let end = self.check_readiness(step, awaited, sending).await;
                (index, end, None)
            }
            PlannedAction::Send(_) | PlannedAction::Refuse(_) => {
                let settled = self.step(index, step.step, sending).await;
                let end = end_of(step, &settled, sending);
                (index, end, Some(settled))
            }
        }
    }

    /// Checks whether the object of a step is ready.
    async fn check_readiness(
        &self,
        step: GraphStep<'_>,
        awaited: &AwaitedStep,
        sending: SendContext<'_>,
    ) -> StepEnd {
        let result = awaited.result.clone();
        let Some(read) = step.read_operation(&result) else {
            return StepEnd::Ready(result);
        };
        let read = sending.run.with_operation(step.step, read);
        let RequestResult {
            query_objects,
            error,
            ..
        } = self.step(step.index, &read, sending).await.result;
        let is_deletion = step.deletes_object();
        match error {
            Some(fault) if fault.kind == FaultKind::ResourceNotFound => match is_deletion {
                true => StepEnd::Ready(result),
                false => StepEnd::Absent("its object is gone".to_owned()),
            },
            Some(fault) => failed(result, fault),
            None => {
                let object = first_object(&query_objects);
                if is_deletion {
                    // An object that is not being deleted is a new object with the same name.
                    return match text(&object, "/metadata/deletionTimestamp") {
                        "" => StepEnd::Ready(result),
                        _ => being_deleted(result),
                    };
                }
                let waited = self.clock.now().since(result.created);
                let is_recent = waited < configurator_core::graph::health::STATUS_GRACE;
                let is_status_older =
                    is_recent && awaited.written_status == Some(hash(object.get("status")));
                let health = step.health(&object, is_status_older);
                let result = RequestResult {
                    query_objects,
                    ..result
                };
                end_by_health(health, result, awaited.written_status)
            }
        }
    }
}

/// Returns how a step ends, given the result of its request.
fn end_of(step: GraphStep<'_>, settled: &StepResult, sending: SendContext<'_>) -> StepEnd {
    let request = &step.step.request;
    let result = settled.result.clone();
    if let Some(fault) = &result.error {
        let is_awaited = request.ready_when.is_some() && !request.operation.is_mutating();
        return match fault.kind {
            FaultKind::ResourceNotFound if is_awaited => {
                StepEnd::Absent("its object does not exist".to_owned())
            }
            _ => StepEnd::Failed(result),
        };
    }
    let Some(read) = step.read_operation(&result) else {
        return StepEnd::Ready(result);
    };
    // Without permission to read the object, the response contains only its identity.
    if let PlannedAction::Refuse(fault) = sending.run.with_operation(step.step, read).action {
        return failed(result, fault);
    }
    if step.deletes_object() {
        return being_deleted(result);
    }
    let object = first_object(&result.query_objects);
    let written_status = settled.changed.then(|| hash(object.get("status")));
    let health = step.health(&object, written_status.is_some());
    end_by_health(health, result, written_status)
}

fn end_by_health(health: Health, result: RequestResult, written_status: Option<u64>) -> StepEnd {
    match health {
        Health::Ready => StepEnd::Ready(result),
        Health::Waiting(reason) => StepEnd::Unready {
            result,
            written_status,
            reason,
        },
        Health::Failed(reason) => {
            let message = format!("its object has failed: {reason}");
            failed(result, Fault::new(FaultKind::ResourceGeneric, message))
        }
    }
}

fn being_deleted(result: RequestResult) -> StepEnd {
    StepEnd::Unready {
        result,
        written_status: None,
        reason: "its object is being deleted".to_owned(),
    }
}

fn failed(result: RequestResult, fault: Fault) -> StepEnd {
    StepEnd::Failed(RequestResult {
        error: Some(fault),
        ..result
    })
}

fn first_object(objects: &[Document]) -> Value {
    let object = objects.first();
    object.map(|object| object.to_value()).unwrap_or_default()
}
