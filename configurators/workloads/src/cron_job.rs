//! Creates the Jobs of a CronJob on schedule.

use configurator_sdk::kubernetes::{CRON_JOB, JOB};
use configurator_sdk::{HandlerError, Input, Output};
use croner::Cron;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::api::{Object, Template, after, is_default};
use crate::job::Job;
use crate::reconcile::{Reconcile, items, list_all, read};

/// The annotation that holds a Job's scheduled time.
const SCHEDULED: &str = "batch.kubernetes.io/cronjob-scheduled-timestamp";

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Spec {
    schedule: String,
    time_zone: Option<String>,
    starting_deadline_seconds: Option<i64>,
    concurrency_policy: String,
    suspend: bool,
    job_template: Template,
    successful_jobs_history_limit: usize,
    failed_jobs_history_limit: usize,
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Status {
    #[serde(skip_serializing_if = "is_default")]
    active: Vec<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    last_schedule_time: Option<Timestamp>,
    #[serde(skip_serializing_if = "Option::is_none")]
    last_successful_time: Option<Timestamp>,
}

pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    let Object::<Spec, Status> {
        metadata,
        spec,
        status: old,
    } = input.object()?;
    if let Some(reads) = read(input, [list_all(JOB, &metadata.namespace)]) {
        return Ok(reads);
    }
    let mut reconcile = Reconcile::new(input, CRON_JOB, &metadata)?;
    let mut jobs: Vec<Job> = items(input, JOB)?;
    jobs.retain(|job| job.metadata.is_controlled_by(&metadata));
    jobs.sort_by_key(|job| job.metadata.creation_timestamp);
    let active: Vec<&Job> = jobs
        .iter()
        .filter(|job| job.finished_at().is_none() && scheduled_at(job).is_some())
        .collect();
    // The last schedule time comes from the Jobs that exist, so a host that crashes between two writes skips no Job.
    let status = Status {
        active: active.iter().map(|job| reference(job)).collect(),
        last_schedule_time: jobs
            .iter()
            .filter_map(scheduled_at)
            .max()
            .max(old.last_schedule_time),
        last_successful_time: jobs
            .iter()
            .filter_map(|job| job.status.completion_time)
            .max()
            .max(old.last_successful_time),
    };
    reconcile.set_status(&old, &status);
    for (end, limit) in [
        ("Complete", spec.successful_jobs_history_limit),
        ("Failed", spec.failed_jobs_history_limit),
    ] {
        for job in jobs
            .iter()
            .rev()
            .filter(|job| job.status.conditions.is_true(end))
            .skip(limit)
        {
            reconcile.delete(JOB, &job.metadata);
        }
    }
    if spec.suspend {
        return Ok(reconcile.finish());
    }
    let (due, next) = occurrences(&spec, reconcile.now).map_err(|error| {
        HandlerError::fatal(format!("unsupported schedule {:?}: {error}", spec.schedule))
    })?;
    reconcile.has_reached(next);
    let is_due = due
        > status
            .last_schedule_time
            .unwrap_or(metadata.creation_timestamp)
        && spec
            .starting_deadline_seconds
            .is_none_or(|seconds| reconcile.now <= after(due, seconds));
    if is_due && (active.is_empty() || spec.concurrency_policy != "Forbid") {
        for job in active
            .iter()
            .filter(|_| spec.concurrency_policy == "Replace")
        {
            reconcile.delete(JOB, &job.metadata);
        }
        let job = spec
            .job_template
            .with_annotation(SCHEDULED, due)
            .instantiate(Some(reconcile.reference()));
        reconcile.create(
            JOB,
            &format!("{}-{}", metadata.name, due.as_second() / 60),
            job,
        );
        // Another client may delete the Job before the next reconcile sees it.
        let record = CRON_JOB.patch(metadata.key(), json!({"status": {"lastScheduleTime": due}}));
        reconcile.send("record", record.subresource("status"));
    }
    Ok(reconcile.finish())
}

/// Returns the latest scheduled time up to `now`, and the one after it.
fn occurrences(
    spec: &Spec,
    now: Timestamp,
) -> Result<(Timestamp, Timestamp), Box<dyn std::error::Error>> {
    let cron: Cron = spec.schedule.parse()?;
    let now = now.in_tz(spec.time_zone.as_deref().unwrap_or("UTC"))?;
    Ok((
        cron.find_previous_occurrence(&now, true)?.timestamp(),
        cron.find_next_occurrence(&now, false)?.timestamp(),
    ))
}

fn scheduled_at(job: &Job) -> Option<Timestamp> {
    job.metadata.annotation(SCHEDULED).parse().ok()
}

fn reference(Job { metadata, .. }: &Job) -> Value {
    json!({"apiVersion": "batch/v1", "kind": "Job", "namespace": metadata.namespace, "name": metadata.name, "uid": metadata.uid})
}
