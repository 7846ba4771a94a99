//! The [rounds](crate::rounds) of an admission webhook's handler. It may read Kubernetes and the stores, and nothing retries a failure.

use crate::ceiling::Ceiling;
use crate::configurator::Configurator;
use crate::fault::FaultKind;
use crate::handler::HandlerOutput;
use crate::output::{self, AppliedObjects, OutputRules, SetRule};
use crate::plan::{EarlierSuccesses, EntryId, Plan, PlanRules, PlannedStep};
use crate::request::{ObjectRef, OnError, Requests};
use crate::result::{RequestResult, ResultEntry};
use crate::text::quoted;

/// Checks and authorizes the requests of a suspended call for `object`. The first `round` is 1.
///
/// # Errors
/// Fails if a request is invalid or could have an effect, or if the handler has used up its rounds.
pub fn plan(
    configurator: &Configurator,
    ceiling: &Ceiling,
    object: &ObjectRef,
    round: usize,
    suspension: HandlerOutput,
) -> Result<Plan, String> {
    // An access review goes through `send`, but changes nothing. HTTP requests and extensions count as mutating.
    let mut reads = suspension.reads;
    reads.extend(suspension.requests.resource_requests);
    if let Some(effect) = reads.iter().find(|read| read.operation.is_mutating()) {
        return Err(format!(
            "a webhook handler may only read Kubernetes and the stores; move the request {} to a phase",
            quoted(&effect.name)
        ));
    }
    if round > configurator.max_rounds {
        return Err(format!(
            "it needs more than {} rounds of reads; read several objects together, or raise limits.rounds",
            configurator.max_rounds
        ));
    }
    let rules = OutputRules {
        members: std::slice::from_ref(object),
        is_batch: false,
        max_requests: configurator.max_requests,
        applied: &AppliedObjects::new(),
        is_leaf: false,
        is_once: false,
        sets: SetRule::Undeclared,
        partition: &configurator.key.namespace,
    };
    output::check_reads(&reads, rules).map_err(|fault| fault.message)?;
    let scoped = configurator.capabilities_of(std::slice::from_ref(object));
    let rules = PlanRules {
        configurator: &configurator.key,
        capabilities: scoped.as_ref().unwrap_or(&configurator.capabilities),
        ceiling,
        namespace: &object.namespace,
        entry: EntryId {
            run: "",
            phase: "",
            number: 0,
        },
    };
    let requests = Requests {
        resource_requests: reads,
        ..Requests::default()
    };
    Plan::of(requests, &EarlierSuccesses::new(), rules)
        .map_err(|invalid| output::invalid_request(invalid).message)
}

/// Returns the answer that the handler receives for a read. Absence is an answer.
///
/// # Errors
/// Fails for any other fault that the handler does not catch.
pub fn answer(step: &PlannedStep, result: RequestResult) -> Result<(String, ResultEntry), String> {
    let name = &step.request.name;
    if let Some(fault) = &result.error
        && !(fault.kind == FaultKind::ResourceNotFound && step.request.on_error.is_none())
        && (step.on_error == OnError::DropError || crate::plan::is_uncaught(step, &result))
    {
        return Err(format!("the read {} failed: {fault}", quoted(name)));
    }
    Ok((name.clone(), ResultEntry::One(result)))
}
