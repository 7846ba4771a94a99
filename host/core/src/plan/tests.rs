//! Helpers that build plans and describe their actions and conclusions.

mod authorization;
mod failures;
mod laws;
mod order;
mod reuse;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use expect_test::{Expect, expect};
use proptest::prelude::*;

use super::*;
use crate::capability::{ConfigstoreRule, KubernetesRule};
use crate::ceiling::Ceiling;
use crate::fixtures::{apply, at, configurator_key, get, key, post, put, result_for, secret};
use crate::request::{BatchErrorStrategy, ConfigVerb, KubernetesVerb, SecretVerb};

fn modified(mut request: Request, change: impl FnOnce(&mut Request)) -> Request {
    change(&mut request);
    request
}

fn requests(resource_requests: impl Into<Vec<Request>>) -> Requests {
    Requests {
        resource_requests: resource_requests.into(),
        ..Requests::default()
    }
}

/// Returns a plan for a first attempt, under rules that allow everything.
fn unrestricted_plan(requests: Requests) -> Plan {
    let everything = Capabilities::everything();
    planned(requests, &EarlierSuccesses::new(), &everything, &everything)
}

fn planned(
    requests: Requests,
    successes: &EarlierSuccesses,
    capabilities: &Capabilities,
    ceiling: &Capabilities,
) -> Plan {
    let ceiling = &Ceiling::of_host(Arc::new(ceiling.clone()));
    let configurator = configurator_key();
    let rules = PlanRules {
        configurator: &configurator,
        capabilities,
        ceiling,
        namespace: "ns",
        entry: EntryId {
            run: "run",
            phase: "root",
            number: 1,
        },
    };
    Plan::of(requests, successes, rules).expect("the requests can be sent")
}

/// Returns the result of a request that failed at its sink with a fault of this kind.
fn failed_with(request: &Request, kind: FaultKind) -> RequestResult {
    failed(request, Fault::new(kind, "it failed"), at(0))
}

/// Renders the action of each step, one per line.
fn actions(plan: &Plan) -> String {
    let line = |step: &PlannedStep| {
        let action = match &step.action {
            PlannedAction::Send(_) => "send".to_owned(),
            PlannedAction::Keep(result) => format!("keep {:?}", result.query_objects),
            PlannedAction::Await(awaited) => format!("await {:?}", awaited.result.query_objects),
            PlannedAction::Refuse(fault) => format!("refuse, {fault}"),
        };
        format!("{}: {action}\n", step.request.name)
    };
    plan.steps.iter().map(line).collect()
}

/// Renders each result on one line, as `ok` or as its fault.
fn faults(results: &[RequestResult]) -> String {
    let line = |result: &RequestResult| {
        let fault = result
            .error
            .as_ref()
            .map_or_else(|| "ok".to_owned(), ToString::to_string);
        format!("{}: {fault}\n", result.request_name)
    };
    results.iter().map(line).collect()
}

fn failure_text(failure: &Failure) -> String {
    format!(
        "{} {} -> {:?}",
        failure.request_name, failure.fault.kind, failure.reaction
    )
}

/// Renders a conclusion with one result or failure per line.
fn describe(conclusion: &Conclusion) -> String {
    let describe_result = |result: &RequestResult| match &result.error {
        None => result.request_name.clone(),
        Some(fault) => format!("{} ({})", result.request_name, fault.kind),
    };
    let mut text = String::new();
    for (name, entry) in &conclusion.entries {
        text += &match entry {
            ResultEntry::One(result) => format!("{name} = {}\n", describe_result(result)),
            ResultEntry::Group(results) => {
                format!(
                    "{name} = [{}]\n",
                    results
                        .iter()
                        .map(describe_result)
                        .collect::<Vec<_>>()
                        .join(", ")
                )
            }
        };
    }
    if let Some(failure) = &conclusion.failure {
        text += &format!("fails: {}\n", failure_text(failure));
    }
    for (object, failure) in &conclusion.object_failures {
        text += &format!("leaves: {object}, {}\n", failure_text(failure));
    }
    if conclusion.is_incomplete {
        text += "incomplete\n";
    }
    text
}

/// Asserts the conclusion for these requests and their faults, in a phase that is not the last. `None` means success.
#[track_caller]
fn check(is_batch: bool, settled: &[(Request, Option<FaultKind>)], expected: Expect) {
    expected.assert_eq(&describe(&concluded(settled, false, is_batch)));
}

fn concluded(
    settled: &[(Request, Option<FaultKind>)],
    is_last: bool,
    is_batch: bool,
) -> Conclusion {
    let plan = unrestricted_plan(requests(
        settled
            .iter()
            .map(|(request, _)| request.clone())
            .collect::<Vec<_>>(),
    ));
    let results = settled.iter().map(|(request, fault)| match fault {
        None => result_for(request),
        Some(kind) => failed_with(request, *kind),
    });
    conclude(&plan, results.collect(), is_last, is_batch)
}
