//! Turns the requests of an output into a plan, and interprets their results.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

pub use self::readiness::readiness_read_of;
use crate::authorization::{AuthorizationError, AuthorizedOperation, Caller, authorize};
use crate::backoff::RetryPolicy;
use crate::capability::Capabilities;
use crate::ceiling::Ceiling;
use crate::digest::digest_of;
use crate::endpoint::Endpoint;
use crate::fault::{Fault, FaultKind, Reaction};
use crate::field_manager;
use crate::graph::order::{Node, Order, OrderError};
use crate::parking::Server;
use crate::request::{ExecuteStrategy, ObjectRef, OnError, Operation, Request, Requests, SinkName};
use crate::result::{RequestResult, ResultEntry};
use crate::text::quoted;
use crate::time::Timestamp;

pub mod attempt;
mod dispatch;
mod readiness;

/// The requests to execute. Steps and results are in request order.
#[derive(Debug, Clone, PartialEq)]
pub struct Plan {
    /// True if the first uncaught failure stops the remaining steps.
    pub is_serial: bool,
    /// The dependency order of the steps. It is set only with the strategy `graph`.
    pub order: Option<Order>,
    /// One step for each request.
    pub steps: Vec<PlannedStep>,
}

/// The plan for one request.
#[derive(Debug, Clone, PartialEq)]
pub struct PlannedStep {
    /// The request.
    pub request: Request,
    /// The error handling of the request, with all defaults applied.
    pub on_error: OnError,
    /// The action to take.
    pub action: PlannedAction,
}

/// The action to take for one request.
#[derive(Debug, Clone, PartialEq)]
pub enum PlannedAction {
    /// Send this operation.
    Send(Box<AuthorizedOperation>),
    /// Reuse this result. The same request succeeded in an earlier attempt.
    Keep(RequestResult),
    /// Check whether the object is ready now. The request succeeded earlier, but its object was not ready. Only the strategy `graph` uses
    /// this action.
    Await(Box<AwaitedStep>),
    /// Fail with this fault, because the rules do not allow the request.
    Refuse(Fault),
}

/// A step that has succeeded and waits for its object to become ready.
#[derive(Debug, Clone, PartialEq)]
pub struct AwaitedStep {
    /// The operation that the host sent. The host sends it again if the object no longer exists.
    pub sent: AuthorizedOperation,
    /// The result of the operation.
    pub result: RequestResult,
    /// A hash of the object's status at the time of the write, if known. For an object without `status.observedGeneration`, this status
    /// does not count as evidence of readiness.
    pub written_status: Option<u64>,
}

impl PlannedStep {
    /// Returns whether this step sends a mutating request.
    #[must_use]
    pub fn is_effect(&self) -> bool {
        matches!(self.action, PlannedAction::Send(_)) && self.request.operation.is_mutating()
    }

    fn writes(&self) -> bool {
        let request = &self.request;
        !crate::effect::only_reads(&request.operation)
            && !crate::rounds::is_read(request)
            && crate::metric::report_of(request).is_none()
    }

    /// Returns whether this is a write whose failure only its `group-by` catches. The next handler sees that failure, but has not taken it on.
    pub(crate) fn is_caught_by_group(&self) -> bool {
        self.on_error == OnError::CatchError
            && self.request.on_error.is_none()
            && !self.request.is_declarative
            && self.writes()
    }
}

impl Plan {
    /// Returns whether a request may change something.
    pub(crate) fn writes(&self) -> bool {
        (self.steps.iter())
            .any(|step| !matches!(step.action, PlannedAction::Refuse(_)) && step.writes())
    }
}

/// The context for planning requests.
#[derive(Debug, Clone, Copy)]
pub struct PlanRules<'a> {
    /// The Configurator's namespace and name.
    pub configurator: &'a ObjectRef,
    /// The Configurator's capabilities.
    pub capabilities: &'a Capabilities,
    /// The upper bound that policies place on the capabilities.
    pub ceiling: &'a Ceiling,
    /// The namespace of the first object of the run.
    pub namespace: &'a str,
    /// The entry that the requests belong to.
    pub entry: EntryId<'a>,
}

/// The endpoint that the object of a request has completed, if the request uses one.
pub(crate) type ResolvedEndpoint = Result<Option<Arc<Endpoint>>, AuthorizationError>;

impl PlanRules<'_> {
    /// Returns a fault if the rules do not allow reading the object of a request.
    fn read_denial(&self, request: &Request, read: &Operation) -> Option<Fault> {
        let read = Request {
            operation: read.clone(),
            ..request.clone()
        };
        let denied = self.authorize(&read, Ok(None)).err()?;
        let fault = denied.into_fault();
        Some(Fault {
            message: format!(
                "cannot check whether its object is ready: {}",
                fault.message
            ),
            ..fault
        })
    }

    /// Authorizes the operation of a request.
    ///
    /// # Errors
    /// Fails like [`authorize`].
    pub(crate) fn authorize(
        &self,
        request: &Request,
        endpoint: ResolvedEndpoint,
    ) -> Result<AuthorizedOperation, AuthorizationError> {
        self.authorize_named(request, self.entry.name(request, None), endpoint)
    }

    fn authorize_named(
        &self,
        request: &Request,
        naming: Naming,
        endpoint: ResolvedEndpoint,
    ) -> Result<AuthorizedOperation, AuthorizationError> {
        let mut operation = Cow::Borrowed(&request.operation);
        if naming.must_be_new
            && let Operation::Kubernetes(create) = operation.to_mut()
        {
            create.precheck_exist = false;
        }
        let caller = Caller {
            field_manager: &field_manager::of_requests(self.configurator),
            namespace: namespace_of(request, self.namespace),
            partition: &self.configurator.namespace,
            effect: &naming.effect,
        };
        let mut capabilities = Cow::Borrowed(self.capabilities);
        if let Some(endpoint) = endpoint? {
            capabilities.to_mut().endpoints = vec![endpoint];
        }
        authorize(&operation, caller, &capabilities, self.ceiling)
    }
}

/// The identity of an entry, which is one invocation of a handler. The identity stays the same across attempts and host restarts.
#[derive(Debug, Clone, Copy)]
pub struct EntryId<'a> {
    /// The run's ID.
    pub run: &'a str,
    /// The phase, or the path of the leaf.
    pub phase: &'a str,
    /// The entry number within the phase or leaf.
    pub number: u32,
}

impl EntryId<'_> {
    /// Returns the identifier for the effect of a request of this entry.
    #[must_use]
    pub fn effect(&self, request: &str) -> String {
        let number = self.number.to_string();
        digest_of([self.run, self.phase, &number, request].map(str::as_bytes))
    }
}

/// The choice of a name for a `create` with `generateName`. The default serves any other request.
#[derive(Default)]
pub(crate) struct Naming {
    /// The text from which the name derives.
    pub effect: String,
    /// True if an existing object of that name is a conflict.
    pub must_be_new: bool,
    /// True if the request asks for another object than an earlier attempt has created.
    pub is_further: bool,
}

/// The source of generated names.
pub(crate) trait Names {
    /// `earlier` is the result of the request in an earlier attempt.
    fn name(&self, request: &Request, earlier: Option<&RequestResult>) -> Naming;
}

impl Names for EntryId<'_> {
    fn name(&self, request: &Request, _: Option<&RequestResult>) -> Naming {
        match &request.operation {
            Operation::Kubernetes(target) if target.name.is_empty() => Naming {
                effect: self.effect(&request.name),
                ..Naming::default()
            },
            _ => Naming::default(),
        }
    }
}

/// An invalid request, which the host cannot send.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InvalidRequest {
    /// The request's name.
    pub name: String,
    /// The reason why the request is invalid.
    pub reason: String,
}

/// Results of mutating requests that succeeded in this entry, by request name.
pub type EarlierSuccesses = BTreeMap<String, (Operation, RequestResult)>;

impl Plan {
    /// Plans each request. Refuses a request that the capabilities or the host's ceiling do not allow. Reuses the result of a request that
    /// succeeded in an earlier attempt with the same name and body.
    ///
    /// # Errors
    /// Fails if a request is invalid regardless of the rules. The error has the request's name and the reason.
    pub fn of(
        requests: Requests,
        successes: &EarlierSuccesses,
        rules: PlanRules<'_>,
    ) -> Result<Self, InvalidRequest> {
        Self::with_names(requests, successes, rules, &rules.entry, &mut |_| Ok(None))
    }

    /// Works like [`of`](Self::of), with these generated names and the endpoints of objects.
    pub(crate) fn with_names(
        requests: Requests,
        successes: &EarlierSuccesses,
        rules: PlanRules<'_>,
        names: &dyn Names,
        endpoint_of: &mut dyn FnMut(&Request) -> ResolvedEndpoint,
    ) -> Result<Self, InvalidRequest> {
        let batch = requests.batch_error_strategy;
        let is_serial = requests.execute_strategy == ExecuteStrategy::Serial;
        let order = match requests.execute_strategy {
            ExecuteStrategy::Graph => Some(order_of(&requests.resource_requests)?),
            ExecuteStrategy::Serial | ExecuteStrategy::Parallel => None,
        };
        let step = |(index, request): (usize, Request)| {
            let success = successes.get(&request.name);
            let naming = names.name(&request, success.map(|(_, result)| result));
            let success = success.filter(|_| !naming.is_further);
            let authorized = rules.authorize_named(&request, naming, endpoint_of(&request));
            let order = order.as_ref();
            let awaited = order.and_then(|order| {
                // Use a placeholder if the object has no name yet. The host names it later.
                let name = request.operation.object_name().unwrap_or("name");
                readiness_read_of(&request, name, !order.dependents(index).is_empty())
            });
            let unreadable = awaited
                .as_ref()
                .and_then(|read| rules.read_denial(&request, read));
            let action = match (authorized, success) {
                (Err(AuthorizationError::Invalid(reason)), _) => {
                    let name = request.name;
                    return Err(InvalidRequest { name, reason });
                }
                (Err(AuthorizationError::Forbidden(fault)), _) => PlannedAction::Refuse(fault),
                (Ok(authorized), Some((operation, result))) if *operation == request.operation => {
                    match awaited {
                        None => PlannedAction::Keep(result.clone()),
                        Some(_) => PlannedAction::Await(Box::new(AwaitedStep {
                            sent: authorized,
                            result: result.clone(),
                            written_status: None,
                        })),
                    }
                }
                (Ok(authorized), _) => match unreadable {
                    None => PlannedAction::Send(Box::new(authorized)),
                    Some(fault) => PlannedAction::Refuse(fault),
                },
            };
            Ok(PlannedStep {
                on_error: request.effective_on_error(batch),
                request,
                action,
            })
        };
        let steps = requests.resource_requests.into_iter().enumerate().map(step);
        Ok(Self {
            is_serial,
            steps: steps.collect::<Result<_, _>>()?,
            order,
        })
    }

    /// Returns the read that checks whether the host may send the dependents of a successful step. `name` is the name of the step's object.
    /// Returns `None` if the host may send the dependents at once.
    #[must_use]
    pub fn readiness_read(&self, index: usize, name: &str) -> Option<Operation> {
        let request = &self.steps.get(index)?.request;
        let dependents = self.order.as_ref()?.dependents(index);
        readiness_read_of(request, name, !dependents.is_empty())
    }

    /// Returns the waves (groups of steps that the host executes together) as indexes into [`steps`](Self::steps). The steps that the
    /// host's readiness depends on come first, then the rest. The strategy applies within and across waves. The result omits empty waves.
    #[must_use]
    pub fn waves(&self) -> Vec<Vec<usize>> {
        let (first, rest): (Vec<_>, Vec<_>) = self
            .steps
            .iter()
            .enumerate()
            .map(|(index, step)| (index, step.request.bootstrap_dep))
            .partition(|(_, bootstrap)| *bootstrap);
        [first, rest]
            .into_iter()
            .filter(|wave| !wave.is_empty())
            .map(|wave| wave.into_iter().map(|(index, _)| index).collect())
            .collect()
    }

    /// Returns the results of all steps, without any I/O, if a refused request fails the phase. In that case the host sends nothing.
    /// Otherwise returns `None`.
    #[must_use]
    pub fn refused(&self, now: Timestamp) -> Option<Vec<RequestResult>> {
        let fails = |step: &PlannedStep| {
            matches!(step.action, PlannedAction::Refuse(_)) && step.on_error == OnError::Fail
        };
        let culprit = self.steps.iter().find(|step| fails(step))?;
        let settle = |step: &PlannedStep| {
            let fault = match &step.action {
                PlannedAction::Refuse(fault) => fault.clone(),
                PlannedAction::Keep(result) => return result.clone(),
                PlannedAction::Await(awaited) => return awaited.result.clone(),
                PlannedAction::Send(_) => not_sent(&culprit.request.name),
            };
            failed(&step.request, fault, now)
        };
        Some(self.steps.iter().map(settle).collect())
    }
}

/// Orders the requests of an output by their `depends-on`.
///
/// # Errors
/// Fails if a request depends on itself, or on a name that is not a request of this output.
pub(crate) fn order_of(requests: &[Request]) -> Result<Order, InvalidRequest> {
    let nodes = requests.iter().map(|request| Node {
        name: &request.name,
        depends_on: &request.depends_on,
    });
    Order::of(nodes).map_err(|error| match error {
        OrderError::Duplicate { name } => InvalidRequest {
            reason: "another request has the same name".to_owned(),
            name,
        },
        OrderError::Unknown { name, dependency } => InvalidRequest {
            reason: format!(
                "`depends-on` names {}, but no request of this output has that name",
                quoted(&dependency)
            ),
            name,
        },
        OrderError::Cycle { path } => {
            let name = path.first().cloned().unwrap_or_default();
            let path = path.iter().chain([&name]).map(|name| format!("{name:?}"));
            let path = path.collect::<Vec<_>>().join(" → ");
            InvalidRequest {
                reason: format!("it depends on itself: {path}"),
                name,
            }
        }
    })
}

/// Returns the default namespace of a request: the namespace of the object in its `of` field, or else the namespace of the run's first
/// object.
#[must_use]
pub fn namespace_of<'a>(request: &'a Request, default_namespace: &'a str) -> &'a str {
    request
        .of
        .as_ref()
        .map_or(default_namespace, |of| of.namespace.as_str())
}

/// Returns the fault for a request that the host did not send because the request `culprit` failed.
#[must_use]
pub fn not_sent(culprit: &str) -> Fault {
    Fault::new(
        FaultKind::NotSent,
        format!("not sent, because the request {culprit:?} failed"),
    )
}

/// Returns the result for a request that failed with `fault` before the host sent it.
#[must_use]
pub fn failed(request: &Request, fault: Fault, now: Timestamp) -> RequestResult {
    RequestResult {
        request_name: request.name.clone(),
        sink: request.operation.sink(),
        is_declarative: request.is_declarative,
        query_objects: Vec::new(),
        created: now,
        finished: Some(now),
        error: Some(fault),
        http_response: None,
    }
}

/// The conclusion that the run draws from a plan's results.
#[derive(Debug, Clone, PartialEq)]
pub struct Conclusion {
    /// The results for the next handler, in request order. Omits the results of the objects in [`object_failures`](Self::object_failures).
    pub entries: Vec<(String, ResultEntry)>,
    /// The most severe failure that does not belong to a single object.
    pub failure: Option<Failure>,
    /// The objects of a batch that have failures of their own, each with its most severe failure.
    pub object_failures: BTreeMap<ObjectRef, Failure>,
    /// True if an object that is not in [`object_failures`](Self::object_failures) has unsent requests. The host must retry such an object.
    pub is_incomplete: bool,
}

/// An uncaught failure.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Failure {
    /// The name of the failed request. Empty if the handler itself failed.
    pub request_name: String,
    /// The fault that caused the failure.
    pub fault: Fault,
    /// The run's reaction to the failure.
    pub reaction: Reaction,
    /// The server that the run waits for if it [parks](crate::parking).
    pub server: Option<Box<Server>>,
    /// True if the handler failed or requested something impossible. The failure counts against the module once retries stop.
    pub is_caused_by_module: bool,
}

impl Failure {
    /// Creates the failure of the named request.
    #[must_use]
    pub fn of_request(request_name: impl Into<String>, fault: Fault) -> Self {
        Self {
            request_name: request_name.into(),
            reaction: fault.kind.reaction(),
            server: fault.kind.sink().map(Server::main).map(Box::new),
            is_caused_by_module: fault.kind.is_request_error(),
            fault,
        }
    }

    /// Returns whether the cause may end without a change to the object or the module. That is not so for a fatal error or an invalid
    /// output. A request with an unknown outcome must not be repeated at all.
    #[must_use]
    pub(crate) fn may_pass(&self) -> bool {
        match self.fault.kind {
            FaultKind::OutcomeUnknown => false,
            FaultKind::RetryExceedLimit => true,
            _ => {
                self.reaction != Reaction::Fail
                    || !self.request_name.is_empty()
                    || !self.is_caused_by_module
            }
        }
    }

    /// Returns the retry delay that the handler or the server requested. A delay from the handler applies unchanged. The host caps a
    /// server's delay.
    #[must_use]
    pub fn retry_after(&self, policy: &RetryPolicy) -> Option<Duration> {
        let requested = self.fault.retry_after?;
        let is_from_handler = self.request_name.is_empty() && self.is_caused_by_module;
        Some(match is_from_handler {
            true => requested,
            false => requested.min(policy.max_retry_after),
        })
    }

    /// Returns whether the request may have taken effect, and must not be repeated.
    pub(crate) fn is_unknown(&self) -> bool {
        self.fault.kind == FaultKind::OutcomeUnknown
    }

    /// Returns the severity of the failure. From highest to lowest: an unknown outcome, not retryable, waiting for a sink, restart, resend.
    fn rank(&self) -> u8 {
        match self.reaction {
            Reaction::Fail if self.is_unknown() => 4,
            Reaction::Fail => 3,
            Reaction::Park => 2,
            Reaction::Restart => 1,
            Reaction::Resend => 0,
        }
    }
}

/// Interprets the results of a plan. `results` holds one result for each step, in order.
///
/// A request cannot catch the outage of a store, because the store gave no response. The run waits for the store regardless of the
/// request's error handling. In the last phase, a caught failure still counts as a failure, because no later handler can see it. In a
/// batch, a failure belongs to the object that its request names in `of`.
#[must_use]
pub fn conclude(
    plan: &Plan,
    results: Vec<RequestResult>,
    is_last: bool,
    is_batch: bool,
) -> Conclusion {
    let mut failure: Option<Failure> = None;
    let mut object_failures: BTreeMap<ObjectRef, Failure> = BTreeMap::new();
    for (step, result) in plan.steps.iter().zip(&results) {
        let Some(fault) = &result.error else { continue };
        let is_unobserved = step.on_error == OnError::CatchError && is_last;
        let counts = is_uncaught(step, result) || is_unobserved;
        if !counts || fault.kind == FaultKind::NotSent {
            continue;
        }
        let mut found = Failure::of_request(&result.request_name, fault.clone());
        if let Some(server) = &mut found.server {
            **server = match &step.action {
                PlannedAction::Send(authorized) => authorized.server(),
                _ => Server::of(&step.request.operation),
            };
        }
        match &step.request.of {
            Some(of) if is_batch => {
                keep_most_severe(
                    object_failures
                        .entry(of.clone())
                        .or_insert_with(|| found.clone()),
                    found,
                );
            }
            _ => match &mut failure {
                Some(known) => keep_most_severe(known, found),
                None => failure = Some(found),
            },
        }
    }
    if failure.as_ref().is_some_and(Failure::is_unknown) {
        // An object that left the batch would send the request again.
        object_failures.clear();
    }
    // Requests that the host did not send because of a caught failure count as caught too.
    let is_uncaught = failure.is_some() || !object_failures.is_empty();
    let is_incomplete = is_uncaught
        && plan.steps.iter().zip(&results).any(|(step, result)| {
            let is_charged = step
                .request
                .of
                .as_ref()
                .is_some_and(|of| object_failures.contains_key(of));
            !is_charged
                && result
                    .error
                    .as_ref()
                    .is_some_and(|fault| fault.kind == FaultKind::NotSent)
        });
    let entries = entries(plan, results, &object_failures);
    Conclusion {
        entries,
        failure,
        object_failures,
        is_incomplete,
    }
}

/// Returns whether a result is a failure that the request does not catch, regardless of the phase.
pub(crate) fn is_uncaught(step: &PlannedStep, result: &RequestResult) -> bool {
    let Some(fault) = &result.error else {
        return false;
    };
    // An unavailable HTTP endpoint does not count as an outage, so a request may catch that failure.
    fault.kind.is_outage() || step.on_error == OnError::Fail
}

/// Keeps the more severe of two failures. Also keeps the longer retry delay, so that the run waits as long as every server asked.
pub(crate) fn keep_most_severe(known: &mut Failure, found: Failure) {
    let wait = known.fault.retry_after.max(found.fault.retry_after);
    if found.rank() > known.rank() {
        *known = found;
    }
    known.fault.retry_after = wait;
}

fn entries(
    plan: &Plan,
    results: Vec<RequestResult>,
    object_failures: &BTreeMap<ObjectRef, Failure>,
) -> Vec<(String, ResultEntry)> {
    let mut entries: Vec<(String, ResultEntry)> = Vec::new();
    let mut groups: BTreeMap<String, usize> = BTreeMap::new();
    for (step, result) in plan.steps.iter().zip(results) {
        if step
            .request
            .of
            .as_ref()
            .is_some_and(|of| object_failures.contains_key(of))
        {
            continue;
        }
        let is_dropped = result.error.is_some() && step.on_error == OnError::DropError;
        match &step.request.group_by {
            None if is_dropped => {}
            None => entries.push((result.request_name.clone(), ResultEntry::One(result))),
            Some(group) => {
                let index = *groups.entry(group.clone()).or_insert_with(|| {
                    entries.push((group.clone(), ResultEntry::Group(Vec::new())));
                    entries.len() - 1
                });
                if let (false, Some((_, ResultEntry::Group(members)))) =
                    (is_dropped, entries.get_mut(index))
                {
                    members.push(result);
                }
            }
        }
    }
    entries
}

/// Records the successful mutating requests in `successes`, so that a resend skips them. Also records each failed command that may
/// have run.
pub(crate) fn record_successes(
    plan: &Plan,
    results: &[RequestResult],
    successes: &mut EarlierSuccesses,
) {
    for (step, result) in plan.steps.iter().zip(results) {
        let success = match &step.action {
            // Use the original result, because a later read of the object may have failed.
            PlannedAction::Await(awaited) => Some(&awaited.result),
            _ if may_have_run(step, result) => Some(result),
            _ => Some(result).filter(|result| result.error.is_none()),
        };
        if let Some(result) = success.filter(|_| step.request.operation.is_mutating()) {
            successes.insert(
                step.request.name.clone(),
                (step.request.operation.clone(), result.clone()),
            );
        } else if matches!(step.action, PlannedAction::Send(_))
            && step.request.operation.sink() == SinkName::Http
        {
            // The server may now hold what this request has asked for, instead of the earlier one.
            successes.remove(&step.request.name);
        }
    }
}

fn may_have_run(step: &PlannedStep, result: &RequestResult) -> bool {
    matches!(
        (
            &step.request.operation,
            result.error.as_ref().map(|fault| fault.kind)
        ),
        (
            Operation::Exec(_),
            Some(FaultKind::OutcomeUnknown | FaultKind::ResourceMutation)
        )
    )
}

#[cfg(test)]
mod tests;
