//! Human-readable terminal output, with one line per run.

use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};
use std::time::Instant;

use anstyle::Style;
use configurator_core::count::counted;
use configurator_core::fault::FaultKind;
use configurator_core::handler::{CallFault, HandlerOutput, WatchEvent};
use configurator_core::plan::{Plan, PlannedStep};
use configurator_core::request::{ObjectRef, OnError};
use configurator_core::result::RequestResult;
use configurator_core::run::{Call, Finish, Pause, Run};
use configurator_host::observer::{Notice, RunEnd, RunObserver};

use crate::escape::Escaped;
use crate::stack_trace::summary;
use crate::{load_spinner, style};

/// The style for success.
pub const GOOD: Style = style::GOOD.0;
/// The style for failure.
pub const BAD: Style = style::BAD.0;
/// The style for waiting states.
pub const WAITING: Style = style::WAITING.0;
/// The style for secondary information.
pub const FAINT: Style = style::FAINT.0;
/// The style for names.
pub const NAME: Style = style::NAME.0;

/// The maximum number of runs whose phases [`Terminal`] tracks. It prints additional runs without their phases.
const MAX_TRACKED_RUNS: usize = 10_000;

/// Prints one line for each run, with its phases and requests. Shows names only, never contents.
#[derive(Default)]
pub struct Terminal {
    runs: Mutex<HashMap<String, RunProgress>>,
}

struct RunProgress {
    started_at: Instant,
    phases: Vec<String>,
}

impl Terminal {
    fn record(&self, run: &Run, phase: Option<String>) {
        let mut runs = self.runs.lock().unwrap_or_else(PoisonError::into_inner);
        if runs.len() >= MAX_TRACKED_RUNS && !runs.contains_key(run.id()) {
            return;
        }
        let progress = runs
            .entry(run.id().to_owned())
            .or_insert_with(|| RunProgress {
                started_at: Instant::now(),
                phases: Vec::new(),
            });
        progress.phases.extend(phase);
    }
}

impl RunObserver for Terminal {
    fn after_call(&self, run: &Run, call: &Call, result: &Result<HandlerOutput, CallFault>) {
        if result
            .as_ref()
            .is_ok_and(configurator_core::rounds::is_suspension)
        {
            return self.record(run, None);
        }
        if let Some(step) = run.pipeline_step() {
            let reads = matches!(result, Ok(output) if !output.reads.is_empty());
            return self.record(run, (!reads).then(|| step.name.clone()));
        }
        let has_requests =
            matches!(result, Ok(output) if !output.requests.resource_requests.is_empty());
        self.record(
            run,
            (!has_requests).then(|| call.input.context.phase.clone()),
        );
    }

    fn after_requests(&self, run: &Run, phase: &str, plan: &Plan, results: &[RequestResult]) {
        if run.is_reading() {
            return;
        }
        let failed: Vec<String> = results
            .iter()
            .zip(&plan.steps)
            .filter_map(|(result, step)| {
                let kind = result.error.as_ref()?.kind;
                (!is_expected_absence(step, kind))
                    .then(|| format!("{} {kind}", result.request_name))
            })
            .collect();
        let number = plan.steps.len();
        let requests = counted(number, "request");
        let failures = match failed.len() {
            0 => String::new(),
            1..=3 => format!(" ({})", failed.join(", ")),
            more => format!(" ({more} failed)"),
        };
        self.record(run, Some(format!("{phase}: {requests}{failures}")));
    }

    fn on_run_end(&self, run: &Run, end: &RunEnd) {
        use crate::style::{BAD, FAINT, GOOD, NAME, WAITING};
        let progress = self
            .runs
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .remove(run.id());
        // The runs of thousands of simulated Pods would hide the runs of the user's Configurators. Failures still reach the log and Events.
        if configurator_host::internal::workloads::is_controller(&run.configurator().key) {
            return;
        }
        let (phases, elapsed) = match progress {
            Some(progress) => (
                // A run that resumes after a pause might not call any handler.
                format!(" {}", progress.phases.join(" → "))
                    .trim_end()
                    .to_owned(),
                format!(" {:.1?}", progress.started_at.elapsed()),
            ),
            None => (String::new(), String::new()),
        };
        let members = run.members();
        let objects = match members {
            [] => "nothing".to_owned(),
            [only] => only.key.to_string(),
            [first, ..] => format!("{} and {} more", first.key, members.len() - 1),
        };
        let event = match members.first().map(|member| member.event) {
            Some(WatchEvent::Resync) => Escaped(run.cause()).to_string(),
            event => event.map_or("", WatchEvent::name).to_owned(),
        };
        let (style, mark, detail) = match end {
            RunEnd::Finished(Finish::Succeeded | Finish::Idle { .. }) => (GOOD, "✓", String::new()),
            RunEnd::Finished(Finish::Restart { after, failure, .. }) => (
                WAITING,
                "↻",
                format!(" {}; retrying in {after:.1?}", summary(&failure.fault)),
            ),
            RunEnd::Finished(Finish::Failed { failure, .. }) => {
                (BAD, "✗", format!(" {}", summary(&failure.fault)))
            }
            RunEnd::Finished(Finish::Split { failure }) => (
                WAITING,
                "÷",
                format!(" {}; batch split in half", summary(&failure.fault)),
            ),
            RunEnd::Paused(Pause::Resend { after, failure, .. }) => (
                WAITING,
                "↻",
                format!(" {}; retrying in {after:.1?}", summary(&failure.fault)),
            ),
            RunEnd::Paused(Pause::Members { .. }) => {
                (WAITING, "…", " waits for members of its set".to_owned())
            }
            RunEnd::Paused(Pause::Unready { reason, .. }) => {
                (WAITING, "…", format!(" waits for {}", Escaped(reason)))
            }
            RunEnd::Paused(Pause::Park { failure, .. }) => {
                let fault = summary(&failure.fault);
                let detail = match &failure.server {
                    Some(server) => format!(" {fault}; waits for the {} sink", server.sink.name()),
                    None => format!(" {fault}; the host retries"),
                };
                (WAITING, "‖", detail)
            }
        };
        let name = &run.configurator().key;
        load_spinner::suspend(|| {
            outln!(
                "{style}{mark}{style:#} {NAME}{name}{NAME:#} {objects} {FAINT}{event}{FAINT:#}{phases}{detail}{FAINT}{elapsed}{FAINT:#}"
            )
        });
    }

    fn on_notice(&self, configurator: &ObjectRef, notice: &Notice) {
        use crate::style::{BAD, FAINT, GOOD, NAME, WAITING};
        if configurator_host::internal::workloads::is_controller(configurator)
            && !matches!(notice, Notice::Refused { .. })
        {
            return;
        }
        let (style, mark, text) = match notice {
            Notice::Loading { module } => (FAINT, "…", format!("loads {module}")),
            Notice::Started { digest } => (GOOD, "▶", format!("runs {digest:.19}…")),
            Notice::Swapped { digest, .. } => (GOOD, "▶", format!("now runs {digest:.19}…")),
            Notice::CanaryStarted { digest, percent } => {
                let text = format!(
                    "runs {digest:.19}… as a canary on {}",
                    configurator_core::canary::share_of(*percent)
                );
                (GOOD, "▶", text)
            }
            Notice::RolledBack { message, .. } => (BAD, "✗", message.clone()),
            Notice::Refused { reason, message } => (BAD, "✗", format!("{reason}: {message}")),
            Notice::Bootstrapped { objects } => {
                let text = match objects {
                    0 => "has no objects yet".to_owned(),
                    1 => "processed 1 object".to_owned(),
                    _ => format!("processed all {objects} objects"),
                };
                (GOOD, "●", text)
            }
            Notice::Waiting { message } => (WAITING, "…", message.clone()),
            Notice::Stopped => (FAINT, "■", "is gone".to_owned()),
        };
        let text = Escaped(text);
        load_spinner::suspend(|| {
            outln!("{style}{mark}{style:#} {NAME}{configurator}{NAME:#} {text}")
        });
        if matches!(notice, Notice::Loading { .. }) {
            load_spinner::add(configurator);
        }
    }

    fn on_load_end(&self, configurator: &ObjectRef) {
        load_spinner::remove(configurator);
    }
}

/// Returns whether a read found nothing, and its handler accepts that as an answer.
fn is_expected_absence(step: &PlannedStep, kind: FaultKind) -> bool {
    kind == FaultKind::ResourceNotFound
        && step.on_error != OnError::Fail
        && !step.request.operation.is_mutating()
}
