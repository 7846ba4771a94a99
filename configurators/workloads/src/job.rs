//! Runs the Pods of a Job until it completes or fails.

mod indexes;
mod status;

use configurator_sdk::kubernetes::{JOB, POD, PropagationPolicy};
use configurator_sdk::{HandlerError, Input, Output};
use jiff::Timestamp;
use serde::Deserialize;

use self::indexes::{INDEX, index_of};
use self::status::Status;
use crate::api::{Condition, Object, Pod, Selector, Template, after, count};
use crate::reconcile::{BURST, Reconcile, list, read};

/// The wait in seconds after the first failure of a Pod. It doubles with each further failure.
const FIRST_BACKOFF: i64 = 10;
const MAX_BACKOFF: i64 = 600;
/// The pairs of conditions that end a Job. The first announces the end. The second follows once all Pods have ended.
const END_CONDITIONS: [(&str, &str); 2] = [
    ("FailureTarget", "Failed"),
    ("SuccessCriteriaMet", "Complete"),
];

pub type Job = Object<Spec, Status>;

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Spec {
    selector: Selector,
    template: Template,
    parallelism: i64,
    completions: Option<i64>,
    completion_mode: String,
    backoff_limit: i64,
    active_deadline_seconds: Option<i64>,
    ttl_seconds_after_finished: Option<i64>,
    suspend: bool,
    managed_by: String,
}

impl Spec {
    fn has_index(&self, index: u32) -> bool {
        Some(i64::from(index)) < self.completions
    }

    fn is_indexed(&self) -> bool {
        self.completion_mode == "Indexed"
    }
}

impl Job {
    /// Returns the time at which the Job completed or failed.
    pub fn finished_at(&self) -> Option<Timestamp> {
        END_CONDITIONS
            .iter()
            .find_map(|(_, end)| self.status.conditions.true_since(end))
    }
}

pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    let job: Job = input.object()?;
    let Job { metadata, spec, .. } = &job;
    let mut reconcile = Reconcile::new(input, JOB, metadata)?;
    if metadata.is_deleting() || !matches!(&*spec.managed_by, "" | "kubernetes.io/job-controller") {
        return Ok(Output::new());
    }
    if let Some(finished) = job.finished_at() {
        expire(&mut reconcile, spec, finished);
        return Ok(reconcile.finish());
    }
    if let Some(reads) = read(input, [list(POD, &metadata.namespace, &spec.selector)]) {
        return Ok(reads);
    }
    let pods = reconcile.claim_pods()?;
    let mut status = job.status.clone();
    status.count_pods(&mut reconcile, spec, &pods);
    status.set_suspended(spec.suspend, reconcile.now);
    match end_condition(&mut reconcile, spec, &status, &pods) {
        None => scale(&mut reconcile, spec, &status, &pods),
        Some(end) => finish(&mut reconcile, spec, &mut status, &pods, end),
    }
    reconcile.set_status(&job.status, &status);
    Ok(reconcile.finish())
}

/// Deletes a finished Job after its time to live.
fn expire(reconcile: &mut Reconcile, spec: &Spec, finished: Timestamp) {
    if spec
        .ttl_seconds_after_finished
        .is_some_and(|ttl| reconcile.has_reached(after(finished, ttl)))
    {
        let job = reconcile.object;
        reconcile.send(
            "expire",
            JOB.delete(job.key())
                .uid(&job.uid)
                .propagation(PropagationPolicy::Foreground),
        );
    }
}

/// Returns the condition that announces the end of the Job, if it must end.
fn end_condition(
    reconcile: &mut Reconcile,
    spec: &Spec,
    status: &Status,
    pods: &[Pod],
) -> Option<Condition> {
    if let Some(announced) = END_CONDITIONS
        .iter()
        .find_map(|(kind, _)| status.conditions.get(kind))
    {
        return Some(announced.clone());
    }
    let [(failure, _), (success, _)] = END_CONDITIONS;
    let restarts: i64 = pods
        .iter()
        .filter(|pod| pod.is_active())
        .map(Pod::restarts)
        .sum();
    let deadline = status.start_time.zip(spec.active_deadline_seconds);
    let (kind, reason, message) = if status.failures() > spec.backoff_limit
        || restarts >= spec.backoff_limit.max(1)
    {
        (
            failure,
            "BackoffLimitExceeded",
            "Job has reached the specified backoff limit",
        )
    } else if deadline.is_some_and(|(start, seconds)| reconcile.has_reached(after(start, seconds)))
    {
        (
            failure,
            "DeadlineExceeded",
            "Job was active longer than specified deadline",
        )
    } else if status.successes() >= spec.completions.unwrap_or(1) && status.active == 0 {
        (
            success,
            "CompletionsReached",
            "Reached expected number of succeeded pods",
        )
    } else {
        return None;
    };
    Some(Condition::new(kind, true, reason, message))
}

/// Deletes the active Pods, which count as failed. Ends the Job once the status has counted all Pods.
fn finish(
    reconcile: &mut Reconcile,
    spec: &Spec,
    status: &mut Status,
    pods: &[Pod],
    mut end: Condition,
) {
    if !status.conditions.is_true(&end.kind) {
        status.failed += status.active;
        status.conditions.set(end.clone(), reconcile.now);
    }
    for pod in pods.iter().filter(|pod| pod.is_active()) {
        reconcile.delete(POD, &pod.metadata);
    }
    if status.is_drained()
        && let Some((_, last)) = END_CONDITIONS.iter().find(|(first, _)| *first == end.kind)
    {
        end.kind = (*last).to_owned();
        status.completion_time = (*last == "Complete").then_some(reconcile.now);
        status.conditions.set(end, reconcile.now);
        expire(reconcile, spec, reconcile.now);
    }
}

fn scale(reconcile: &mut Reconcile, spec: &Spec, status: &Status, pods: &[Pod]) {
    let desired = match spec.completions {
        _ if spec.suspend => 0,
        Some(completions) => spec.parallelism.min(completions - status.successes()),
        // In a work queue, the first success means that no work is left for new Pods.
        None if status.successes() > 0 => status.active,
        None => spec.parallelism,
    };
    let mut active: Vec<&Pod> = pods.iter().filter(|pod| pod.is_active()).collect();
    active.sort_by_cached_key(|pod| {
        (
            index_of(pod).is_none_or(|index| spec.has_index(index)),
            pod.deletion_rank(),
        )
    });
    for (pod, _) in active.iter().zip(desired..status.active) {
        reconcile.delete(POD, &pod.metadata);
    }
    if backoff_end(pods).is_some_and(|end| !reconcile.has_reached(end)) {
        return;
    }
    let mut taken = indexes::parse(&status.completed_indexes);
    taken.extend(active.into_iter().filter_map(index_of));
    let free = (0..).filter(|index| !taken.contains(index));
    for (index, _) in free.zip(0..(desired - status.active).min(BURST)) {
        let (mut name, mut template) = (reconcile.object.name.clone(), spec.template.clone());
        if spec.is_indexed() {
            name = format!("{name}-{index}");
            template = template
                .with_label(INDEX, index)
                .with_annotation(INDEX, index)
                .with_field("hostname", &*name);
        }
        reconcile.push(reconcile.new_pod(&name, &template));
    }
}

/// Returns the earliest time at which a new Pod may start. The backoff grows with each failure since the last success.
fn backoff_end(pods: &[Pod]) -> Option<Timestamp> {
    let ends = |phase: &'static str| {
        pods.iter()
            .filter(move |pod| pod.status.phase == phase)
            .map(Pod::finish_time)
    };
    let success = ends("Succeeded").max();
    let failures = ends("Failed").filter(|end| Some(*end) > success);
    let last = failures.clone().max()?;
    Some(after(
        last,
        (FIRST_BACKOFF << (count(failures) - 1).min(6)).min(MAX_BACKOFF),
    ))
}
