//! Records the calls and outcomes of runs.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use configurator_core::handler::{CallFault, CallLimits, HandlerInput, HandlerOutput};
use configurator_core::module::RunModule;
use configurator_core::plan::Plan;
use configurator_core::request::{ObjectKey, ObjectRef, Operation};
use configurator_core::result::RequestResult;
use configurator_core::run::{Call, Chain, Finish, Pause, Run};
use configurator_core::time::Timestamp;
use configurator_host::internal::redaction::Redactor;
use configurator_host::observer::{Notice, RunEnd, RunObserver};
use parking_lot::Mutex;
use serde_json::{Map, Value, json};
use tokio_util::sync::CancellationToken;

use crate::effects::Effects;
use crate::rules::uses::Uses;
use crate::view;

/// The prefix of the result text of an attempt that waits for objects to change.
const WAITS: &str = "waits for ";

/// An observer that records runs, calls and notices.
#[derive(Default)]
pub(super) struct Recorder {
    seen: Mutex<Observations>,
    /// Present only in an exploration, which needs neither effects nor uses.
    calls: Option<Calls>,
    pub(super) effects: Mutex<Effects>,
    pub(super) uses: Mutex<Uses>,
    /// The warnings about reads that nothing follows.
    pub(super) unfollowed: Mutex<BTreeSet<String>>,
}

/// The recorded calls, which the explorer can repeat.
struct Calls {
    recorded: Mutex<Vec<RecordedCall>>,
    max: usize,
    too_many: CancellationToken,
}

/// A recorded call.
pub(super) struct RecordedCall {
    pub(super) handler: String,
    pub(super) module: RunModule,
    pub(super) input: Arc<HandlerInput>,
    pub(super) limits: CallLimits,
    pub(super) result: Result<HandlerOutput, CallFault>,
}

/// The observations so far, with the runs in start order.
#[derive(Default, Clone)]
pub(super) struct Observations {
    pub(super) runs: Vec<SeenRun>,
    pub(super) objects: BTreeMap<ObjectKey, String>,
    pub(super) notices: Vec<(ObjectRef, Notice)>,
}

/// One run: its calls, and how it ended.
#[derive(Clone)]
pub(super) struct SeenRun {
    id: String,
    is_finished: bool,
    /// The time of the first call.
    pub(super) start: Option<Timestamp>,
    pub(super) view: Map<String, Value>,
}

impl Recorder {
    /// Creates a recorder that also keeps calls, and allows at most `max` of them.
    pub(super) fn with_call_limit(max: usize) -> Self {
        Self {
            calls: Some(Calls {
                recorded: Mutex::default(),
                max,
                too_many: CancellationToken::new(),
            }),
            ..Self::default()
        }
    }

    /// Waits until a call would exceed the limit, and returns the limit.
    pub(super) async fn too_many_calls(&self) -> usize {
        let Some(calls) = &self.calls else {
            return std::future::pending().await;
        };
        calls.too_many.cancelled().await;
        calls.max
    }

    /// Removes and returns the recorded calls.
    pub(super) fn take_calls(&self) -> Vec<RecordedCall> {
        let recorded = self.calls.as_ref().map(|calls| &calls.recorded);
        recorded
            .map(|recorded| std::mem::take(&mut *recorded.lock()))
            .unwrap_or_default()
    }

    pub(super) fn seen(&self) -> Observations {
        self.seen.lock().clone()
    }

    fn with_run(
        &self,
        run: &Run,
        now: Option<Timestamp>,
        update: impl FnOnce(&mut Map<String, Value>) -> bool,
    ) {
        let mut seen = self.seen.lock();
        // In a machine, all entries (handler invocations) in a phase have the same run id, so the run's token, which is unique to each
        // entry, distinguishes them.
        let id = match run.token() {
            Some(token) => format!("{} {token}", run.id()),
            None => run.id().to_owned(),
        };
        let index = seen
            .runs
            .iter()
            .position(|known| known.id == id && !known.is_finished);
        let index = index.unwrap_or_else(|| {
            let objects: Vec<Value> = run
                .members()
                .iter()
                .map(|member| format!("{} {}", member.event.name(), member.key).into())
                .collect();
            let mut view = Map::new();
            view.insert("objects".into(), objects.into());
            if run.chain() == Chain::Deletion {
                view.insert("chain".into(), "deletion".into());
            }
            view.insert("calls".into(), Value::Array(Vec::new()));
            seen.runs.push(SeenRun {
                id,
                is_finished: false,
                start: now,
                view,
            });
            seen.runs.len() - 1
        });
        if let Some(known) = seen.runs.get_mut(index) {
            known.is_finished = update(&mut known.view);
        }
    }
}

/// Returns the view with the values from the secret store redacted.
fn redacted(run: &Run, view: Map<String, Value>) -> Value {
    let mut redactor = Redactor::default();
    redactor.learn(run.secrets());
    redactor.redact_value(Value::Object(view))
}

impl RunObserver for Recorder {
    fn may_call(&self, _: &Run) -> bool {
        let Some(calls) = &self.calls else {
            return true;
        };
        let recorded = calls.recorded.lock();
        let is_allowed = recorded.len() < calls.max;
        if !is_allowed {
            calls.too_many.cancel();
        }
        is_allowed
    }

    fn after_call(&self, run: &Run, call: &Call, result: &Result<HandlerOutput, CallFault>) {
        if let Some(calls) = &self.calls {
            let mut recorded = calls.recorded.lock();
            recorded.push(RecordedCall {
                handler: call.handler.clone(),
                module: run.called_module().clone(),
                input: call.input.clone(),
                limits: run.configurator().limits,
                result: result.clone(),
            });
        } else {
            if !run.is_inquiry() {
                self.effects.lock().after_call(run, call, result);
            }
            if let Ok(output) = result {
                self.uses.lock().record(run, output);
                self.unfollowed.lock().extend(run.unfollowed_read(output));
            }
        }
        // The output of an inquiry has no effect, so a golden file omits it.
        if run.is_inquiry() {
            return;
        }
        let context = &call.input.context;
        let mut view = Map::new();
        view.insert("phase".into(), context.phase.as_str().into());
        if run.token().is_some() {
            view.insert("node".into(), context.node.as_str().into());
            view.insert("entry".into(), context.entry.into());
            view.insert("cause".into(), view::cause(&context.cause));
        }
        if let Some(step) = run.pipeline_step() {
            view.insert("step".into(), step.name.as_str().into());
            if let Some(module) = &step.module {
                view.insert("module".into(), module.as_str().into());
            }
        }
        view.insert("attempt".into(), context.attempt.into());
        match result {
            Ok(output) => {
                view.insert(
                    "requests".into(),
                    view::requests(run, &output.requests).into(),
                );
                if let Some(set) = &output.desired {
                    view.insert("desired".into(), view::desired(run, set));
                }
                if !output.pass_through_args.is_empty() {
                    let args: Map<String, Value> = output
                        .pass_through_args
                        .iter()
                        .map(|(name, arg)| (name.clone(), arg.to_value()))
                        .collect();
                    view.insert("passes".into(), args.into());
                }
                view::add_pipeline_edits(run, output, &mut view);
                view::add_output_fields(output, &mut view);
                let statuses: Vec<Value> = output
                    .statuses
                    .iter()
                    .map(|status| status.status.to_value())
                    .collect();
                if !statuses.is_empty() {
                    view.insert("statuses".into(), statuses.into());
                }
                let events: Vec<Value> = output
                    .events
                    .iter()
                    .map(|event| json!({ &event.reason: event.message }))
                    .collect();
                if !events.is_empty() {
                    view.insert("events".into(), events.into());
                }
                let mut seen = self.seen.lock();
                for request in &output.requests.resource_requests {
                    if let Operation::Kubernetes(kubernetes) = &request.operation
                        && kubernetes.is_mutating()
                    {
                        seen.objects
                            .insert(kubernetes.object_key(), kubernetes.kind.clone());
                    }
                }
            }
            Err(fault) => {
                let text = fault.to_string();
                let first = text.lines().next().unwrap_or_default();
                view.insert("fault".into(), first.into());
            }
        }
        let view = redacted(run, view);
        self.with_run(run, Some(context.now), |run| {
            if let Some(calls) = run.get_mut("calls").and_then(Value::as_array_mut) {
                calls.push(view);
            }
            false
        });
    }

    fn after_requests(&self, run: &Run, _: &str, plan: &Plan, results: &[RequestResult]) {
        if self.calls.is_none() && !run.is_inquiry() {
            self.effects.lock().after_requests(run, plan, results);
        }
    }

    fn on_run_end(&self, run: &Run, end: &RunEnd) {
        self.effects.lock().on_run_end(run, end);
        let (text, is_finished) = match end {
            RunEnd::Finished(Finish::Succeeded | Finish::Idle { .. }) => {
                ("succeeded".to_owned(), true)
            }
            RunEnd::Finished(Finish::Restart { failure, .. }) => {
                (format!("restarted: {}", failure.fault), true)
            }
            RunEnd::Finished(Finish::Failed { failure, failures }) => (
                format!(
                    "failed permanently at attempt {failures}: {}",
                    failure.fault
                ),
                true,
            ),
            RunEnd::Finished(Finish::Split { failure }) => {
                (format!("split: {}", failure.fault), true)
            }
            RunEnd::Paused(Pause::Resend { failure, .. }) => {
                (format!("resent: {}", failure.fault), false)
            }
            RunEnd::Paused(Pause::Members { .. }) => {
                ("waits for members of its set".to_owned(), false)
            }
            RunEnd::Paused(Pause::Unready { reason, .. }) => (format!("waits for {reason}"), false),
            RunEnd::Paused(Pause::Park { failure, .. }) => {
                let sink = match &failure.server {
                    Some(server) => format!(" for the {} sink", server.sink.name()),
                    None => String::new(),
                };
                (format!("parked{sink}: {}", failure.fault), false)
            }
        };
        let first = text.lines().next().unwrap_or_default().to_owned();
        self.with_run(run, None, |run| {
            let ends = run
                .entry("ends")
                .or_insert_with(|| Value::Array(Vec::new()));
            if let Some(ends) = ends.as_array_mut() {
                // The number of polls is not handler behavior, so the next result replaces a recorded wait.
                let last = ends.last().and_then(Value::as_str);
                if last.is_some_and(|last| last.starts_with(WAITS)) {
                    ends.pop();
                }
                ends.push(first.into());
            }
            is_finished
        });
    }

    fn on_notice(&self, configurator: &ObjectRef, notice: &Notice) {
        self.seen
            .lock()
            .notices
            .push((configurator.clone(), notice.clone()));
    }
}
