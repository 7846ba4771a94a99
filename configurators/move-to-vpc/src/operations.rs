//! Cloud operations, one for each object of a step. The handler starts each operation, polls it until it finishes, and restarts it if it
//! fails.
//!
//! The handler's notes (the data that the host stores between calls) record the progress of each operation, so a restarted host continues
//! where the previous one stopped. Each attempt has its own idempotency key, derived from the run. The handler reuses the key when it
//! repeats an attempt after a lost response. An attempt after a failure gets a new key.

use std::collections::BTreeMap;

use configurator_sdk::{HandlerError, Input, Output};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::cloud::Cloud;
use crate::plan::Plan;

/// The operation to execute for one object.
#[derive(Debug)]
pub struct Job {
    /// The ID of the object. It is also the name of the request.
    pub object: String,
    /// The path of the POST request.
    pub path: String,
    /// The body of the POST request.
    pub body: Value,
}

/// The state that a step keeps between entries. An *entry* is one invocation of the step's handler.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Notes {
    /// The plan, for a step that keeps one in its notes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plan: Option<Plan>,
    /// The progress of each object.
    #[serde(default)]
    objects: BTreeMap<String, Stage>,
}

/// The progress of the operation for one object.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
enum Stage {
    /// The handler must request the operation. The value is the number of failures so far.
    Requested(u32),
    /// The cloud is executing the operation.
    Running(RunningOperation),
    /// The operation has finished with this result.
    Done(Value),
}

#[derive(Debug, Clone, Serialize, Deserialize)]
struct RunningOperation {
    operation: String,
    failures: u32,
    percent: u8,
}

/// The cloud's response to a request that may start an asynchronous operation.
#[derive(Deserialize)]
struct StartResponse {
    operation: Option<String>,
}

/// The status of an operation, as the cloud reports it.
#[derive(Deserialize)]
struct OperationStatus {
    state: String,
    #[serde(default)]
    percent: u8,
    #[serde(default)]
    result: Value,
    #[serde(default)]
    code: String,
    #[serde(default)]
    message: String,
}

/// The outcome of one entry of a step.
pub enum StepOutcome {
    /// The step is still in progress, or has failed. The handler returns this output.
    Pending(Box<Output>),
    /// The step has finished. The output reports the completion to users.
    Done {
        /// The result for each object.
        results: BTreeMap<String, Value>,
        /// The output of the step.
        output: Box<Output>,
    },
}

impl Notes {
    /// Returns the notes of the previous entry, or empty notes in the first entry.
    ///
    /// # Errors
    /// Fails fatally if the notes have an unexpected format.
    pub fn of(input: &Input) -> Result<Notes, HandlerError> {
        Ok(input.notes()?.unwrap_or_default())
    }
}

/// Starts or polls the operations for these jobs.
///
/// # Errors
/// Fails if a request to the cloud failed. Fails fatally if the cloud rejects the access key. A failed operation or an invalid response
/// becomes a failed output.
pub fn execute(
    cloud: &Cloud<'_>,
    mut notes: Notes,
    jobs: &[Job],
) -> Result<StepOutcome, HandlerError> {
    let mut failure = None;
    let mut delay = None;
    for job in jobs {
        let stage = notes
            .objects
            .entry(job.object.clone())
            .or_insert(Stage::Requested(0));
        match cloud.cloud_response(&job.object)? {
            None => {}
            Some(Err(busy)) => delay = delay.max(Some(busy)),
            Some(Ok(response)) => {
                let next = match stage.clone() {
                    Stage::Requested(failures) => response
                        .read()
                        .map(|body| stage_after_start(body, failures)),
                    Stage::Running(running) => response
                        .read()
                        .and_then(|found| stage_after_poll(running, found)),
                    done @ Stage::Done(_) => Ok(done),
                };
                *stage = next.unwrap_or_else(|error| {
                    let failures = stage.failures().saturating_add(1);
                    failure.get_or_insert(error);
                    Stage::Requested(failures)
                });
            }
        }
    }
    let stages: Vec<&Stage> = jobs
        .iter()
        .filter_map(|job| notes.objects.get(&job.object))
        .collect();
    let done = |stage: &&&Stage| matches!(stage, Stage::Done(_));
    let (done, all) = (stages.iter().filter(done).count(), stages.len());
    let percents: usize = stages.iter().map(|stage| stage.percent()).sum();
    let percent = u8::try_from(percents / all.max(1)).unwrap_or(100);
    let with_progress = |output: Output| {
        let objects = jobs.iter().zip(&stages);
        let objects: BTreeMap<_, _> = objects
            .map(|(job, stage)| (&job.object, stage.description()))
            .collect();
        let data = serde_json::to_string(&notes)?;
        Ok::<_, HandlerError>(
            output
                .progress(percent, format!("{done} of {all}"))
                .details(json!({ "objects": objects }))
                .data(data),
        )
    };
    if done == all {
        let results = jobs
            .iter()
            .zip(&stages)
            .filter_map(|(job, stage)| match stage {
                Stage::Done(result) => Some((job.object.clone(), result.clone())),
                _ => None,
            });
        return Ok(StepOutcome::Done {
            results: results.collect(),
            output: with_progress(Output::new())?
                .progress(100, format!("{done} of {all}"))
                .into(),
        });
    }
    if let Some(failure) = failure {
        return Ok(StepOutcome::Pending(
            with_progress(Output::new().failed(failure))?.into(),
        ));
    }
    if let Some(delay) = delay {
        let output = cloud.back_off(delay.max(cloud.poll_interval()));
        return Ok(StepOutcome::Pending(with_progress(output)?.into()));
    }
    if let Some(key_request) = cloud.fetch_key() {
        return Ok(StepOutcome::Pending(with_progress(key_request)?.into()));
    }
    let mut output = cloud.output();
    let mut has_started_any = false;
    for (job, stage) in jobs.iter().zip(&stages) {
        match stage {
            Stage::Requested(failures) => {
                let context = &cloud.input.context;
                let key = format!(
                    "{}/{}/{}/{failures}",
                    context.run_id, context.node, job.object
                );
                output.push(cloud.post(job.object.as_str(), &job.path, &job.body, key)?);
                has_started_any = true;
            }
            Stage::Running(running) => {
                let path = ["/operations/", &running.operation].concat();
                output.push(cloud.get(job.object.as_str(), &path));
            }
            Stage::Done(_) => {}
        }
    }
    output = match has_started_any {
        true => output.again(),
        false => output.again_after(cloud.poll_interval()),
    };
    Ok(StepOutcome::Pending(with_progress(output)?.into()))
}

/// Runs these jobs as a step. When they have finished, sets each instance to this state in the status.
///
/// # Errors
/// Fails like [`execute`].
pub fn step(
    input: &Input,
    plan: &Plan,
    jobs: Vec<Job>,
    state: &str,
) -> Result<Output, HandlerError> {
    match execute(&Cloud::of(input)?, Notes::of(input)?, &jobs)? {
        StepOutcome::Pending(output) => Ok(*output),
        StepOutcome::Done { output, .. } => Ok(output.status(plan.status_with_state(state))),
    }
}

fn stage_after_start(StartResponse { operation }: StartResponse, failures: u32) -> Stage {
    match operation {
        Some(operation) => Stage::Running(RunningOperation {
            operation,
            failures,
            percent: 0,
        }),
        None => Stage::Done(Value::Null),
    }
}

fn stage_after_poll(
    running: RunningOperation,
    found: OperationStatus,
) -> Result<Stage, HandlerError> {
    match found.state.as_str() {
        "SUCCEEDED" => Ok(Stage::Done(found.result)),
        "FAILED" => Err(HandlerError::retry(found.message).code(found.code)),
        _ => Ok(Stage::Running(RunningOperation {
            percent: found.percent,
            ..running
        })),
    }
}

impl Stage {
    fn failures(&self) -> u32 {
        match self {
            Stage::Requested(failures) => *failures,
            Stage::Running(running) => running.failures,
            Stage::Done(_) => 0,
        }
    }

    fn percent(&self) -> usize {
        match self {
            Stage::Requested(_) => 0,
            Stage::Running(running) => usize::from(running.percent.min(100)),
            Stage::Done(_) => 100,
        }
    }

    fn description(&self) -> String {
        match self {
            Stage::Requested(0) => "requested".to_owned(),
            Stage::Requested(failures) => format!("requested again after {failures} failures"),
            Stage::Running(running) => format!("{} %", running.percent),
            Stage::Done(_) => "done".to_owned(),
        }
    }
}
