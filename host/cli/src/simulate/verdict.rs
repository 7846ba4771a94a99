//! Decides whether a scenario has passed, and explains a failure with its cause first.

use configurator_simulator::Simulator;
use configurator_simulator::diagnosis::{self, FailedCall, GoldenFile, MissingRules, Rejections};
use configurator_simulator::scenario::{Scenario, Step};

use crate::printed::Printed;
use crate::stack_trace::{self, LoggedError};

/// The number of lines of a diff that appear without `--full`.
const DIFF_LINES: usize = 40;
/// The number of unmet expectations that appear without `--full`.
const UNMET_LINES: usize = 10;
/// The number of characters of a line that appear without `--full`.
const LINE_WIDTH: usize = 500;

/// The flags for golden files and failures.
#[derive(clap::Args, Clone, Copy, Default)]
pub(super) struct Mode {
    /// Update the golden files, which hold the expected outcomes.
    #[arg(long)]
    pub(super) update: bool,
    /// Also update the golden file of a scenario in which a handler throws an exception or crashes.
    #[arg(long, requires = "update")]
    accept_exceptions: bool,
    /// Show whole diffs and stack traces, and more of what a handler printed.
    #[arg(long)]
    full: bool,
}

#[derive(Default)]
pub(super) struct Verdict {
    /// The problems, with the cause first. Empty if the scenario has passed.
    pub(super) failures: Vec<String>,
    /// What a passing scenario should still show: new errors and refusals, exceptions of webhooks, and rejected members.
    pub(super) warnings: Vec<String>,
    pub(super) missing: MissingRules,
    /// What a real server can judge too.
    pub(super) sent: super::dry_run::Sent,
    /// True if the golden file was written.
    pub(super) is_changed: bool,
    /// True if nothing but the golden file fails the scenario.
    pub(super) can_update: bool,
}

impl Verdict {
    /// Plays a scenario, and updates its golden file if `mode` allows that.
    pub(super) fn of(
        simulator: &Simulator,
        scenario: &Scenario,
        mode: Mode,
    ) -> anyhow::Result<Self> {
        let golden = GoldenFile::of(scenario)?;
        let printed = Printed::default();
        let (played, logged) =
            stack_trace::capture(printed.clone(), || diagnosis::examine(simulator, scenario));
        let outcome = played.outcome.as_ref();
        let rejections = outcome
            .map(|outcome| Rejections::of(outcome, scenario, &golden))
            .unwrap_or_default();
        let has_rejection = !rejections.failures.is_empty();
        let unmet = outcome.map_or_else(
            |error| vec![error.to_string()],
            |outcome| [rejections.failures, outcome.unmet(scenario)].concat(),
        );
        let difference = outcome
            .ok()
            .and_then(|outcome| golden.first_difference(outcome));
        // No golden file shows these, so they also stop an update that changes nothing.
        let in_webhook = webhook_exception(&logged, scenario, mode);
        let mut verdict = Self::default();
        verdict.warnings.extend(
            mode.unmet(&rejections.warnings)
                .map(|text| format!("warning: {text}")),
        );
        if let Ok(outcome) = outcome {
            let warnings = outcome.warnings.iter();
            verdict
                .warnings
                .extend(warnings.map(|text| format!("warning: {text}")));
            verdict.sent = super::dry_run::Sent {
                objects: outcome.sent.clone(),
                accounts: outcome.accounts.clone(),
            };
        }
        if let Ok(outcome) = outcome
            && unmet.is_empty()
            && golden.exists()
            && difference.is_none()
            && (in_webhook.is_none() || !mode.update)
        {
            verdict.warnings.extend(in_webhook);
            verdict.is_changed = mode.update && outcome.accept(scenario)?;
            return Ok(verdict);
        }

        let error = NewError::worst(&played.failed_calls, &logged, scenario, &golden);
        // The replays log nothing.
        let ((missing, remaining), _) = stack_trace::capture(Printed::default(), || {
            diagnosis::missing_rules(simulator, scenario, &golden, &played)
        });
        let mut causes = Vec::from_iter(error.iter().map(|error| error.describe(mode)));
        causes.extend(in_webhook.clone());
        if played.failed_calls.is_empty() && in_webhook.is_none() && !unmet.is_empty() {
            // The handlers of webhooks run outside of runs.
            causes.extend(logged.first().map(|logged| {
                format!(
                    "the first stack trace: {}{}",
                    logged.message,
                    logged.trace(mode.full)
                )
            }));
        }
        if !missing.is_empty() {
            causes.push(missing.to_string());
        }
        if causes.is_empty() && !has_rejection && scenario.faults.is_empty() {
            let is_new = !unmet.is_empty() || !golden.mentions("AttemptFailed");
            let hidden = outcome.ok().and_then(diagnosis::hidden_failure);
            causes.extend(
                hidden.filter(|_| is_new).map(|note| {
                    mode.bounded(&format!("an attempt has failed: {note}"), usize::MAX)
                }),
            );
        }
        let has_exception = in_webhook.is_some()
            || error
                .as_ref()
                .is_some_and(|error| error.is_exception && !error.is_expected);
        let is_blocked = has_rejection
            || played.is_refused()
            || (has_exception && !mode.accept_exceptions)
            || (!missing.is_empty() && !unmet.is_empty());
        if let Ok(outcome) = outcome
            && mode.update
            && !is_blocked
        {
            verdict.is_changed = outcome.accept(scenario)?;
            if unmet.is_empty() {
                verdict.warnings.extend(causes);
                return Ok(verdict);
            }
        }

        let has_cause = has_rejection
            || played.is_refused()
            || has_exception
            || !missing.is_empty()
            || error.is_some_and(|error| error.is_exception);
        verdict.can_update = !has_cause && unmet.is_empty();
        let mut failures = causes;
        if missing.is_empty() || mode.full {
            failures.extend(mode.unmet(&unmet));
        } else {
            failures.extend(
                mode.unmet(&remaining)
                    .map(|text| format!("after you add the rules, this remains:\n{text}")),
            );
        }
        match (outcome, difference) {
            (Err(_), _) => {}
            _ if played.is_refused() && missing.is_empty() && !mode.full => {}
            _ if mode.update && has_exception && !mode.accept_exceptions => {
                failures.push("the golden file was not written; fix the handler, or pass --accept-exceptions if the scenario tests this".into());
            }
            _ if mode.update && has_rejection => failures.push("the golden file was not written".into()),
            _ if mode.update => {}
            (Ok(outcome), Some(first)) if mode.full || !has_cause => {
                failures.push(format!("the first difference: {first}"));
                failures.push(mode.bounded(&golden.diff(outcome)?, DIFF_LINES));
            }
            (_, Some(_)) => failures.push("the result also differs from the golden file; `configurator simulate --full` shows how".into()),
            _ if verdict.can_update => failures.push(format!("{} does not exist; create it with --update", scenario.golden_file().display())),
            _ if golden.exists() => {}
            _ => failures.push(format!("{} does not exist yet", scenario.golden_file().display())),
        }
        failures.extend(
            printed
                .describe(mode.full)
                .map(|text| mode.bounded(&text, usize::MAX)),
        );
        Ok(Self {
            failures,
            missing,
            ..verdict
        })
    }
}

/// Describes the first exception or crash of a webhook handler that no `denied` step expects.
fn webhook_exception(logged: &[LoggedError], scenario: &Scenario, mode: Mode) -> Option<String> {
    logged.iter().find_map(|error| {
        let failure = error.webhook_failure.as_ref()?;
        let expects = |step: &Step| match step {
            Step::Denied { message, .. } => failure.contains(message),
            Step::Refused(denial) => denial.message.iter().any(|part| failure.contains(part)),
            _ => false,
        };
        let text = format!(
            "in a webhook, {}{}",
            stack_trace::summary(failure),
            error.trace(mode.full)
        );
        (!scenario.steps.iter().any(expects)).then(|| mode.bounded(&text, usize::MAX))
    })
}

/// A failure of a handler that the golden file does not have.
struct NewError<'a> {
    call: &'a FailedCall,
    logged: Option<&'a LoggedError>,
    /// True for an exception or a crash, as opposed to an error that the handler chose to return.
    is_exception: bool,
    /// True if the scenario expects the object to fail.
    is_expected: bool,
}

impl<'a> NewError<'a> {
    fn worst(
        calls: &'a [FailedCall],
        logged: &'a [LoggedError],
        scenario: &Scenario,
        golden: &GoldenFile,
    ) -> Option<Self> {
        let errors = calls
            .iter()
            .filter(|call| !golden.mentions(&call.message))
            .map(|call| {
                let logged = logged.iter().find(|logged| logged.explains(&call.message));
                Self {
                    call,
                    logged,
                    is_exception: !call.has_returned || logged.is_some(),
                    is_expected: scenario.expect.failures.contains(&call.object),
                }
            });
        errors
            .filter(|error| error.is_exception || !error.is_expected)
            .min_by_key(|error| (!error.is_exception, error.is_expected))
    }

    fn describe(&self, mode: Mode) -> String {
        let FailedCall {
            handler,
            object,
            message,
            ..
        } = self.call;
        let trace = self
            .logged
            .map(|logged| logged.trace(mode.full))
            .unwrap_or_default();
        mode.bounded(
            &format!("the handler {handler:?} failed for {object}: {message}{trace}"),
            usize::MAX,
        )
    }
}

impl Mode {
    fn unmet(self, unmet: &[String]) -> Option<String> {
        let texts = Vec::from_iter(unmet.iter().map(|text| stack_trace::summary(text).0));
        (!texts.is_empty()).then(|| self.bounded(&texts.join("\n"), UNMET_LINES))
    }

    /// Returns the start of a text, and says how to see the rest.
    fn bounded(self, text: &str, max_lines: usize) -> String {
        if self.full {
            return text.to_owned();
        }
        let mut lines = text.lines();
        let cut = |line: &str| match line.char_indices().nth(LINE_WIDTH) {
            Some((end, _)) => format!("{}…", line.split_at(end).0),
            None => line.to_owned(),
        };
        let shown = Vec::from_iter(lines.by_ref().take(max_lines).map(cut)).join("\n");
        match lines.count() {
            0 => shown,
            rest => format!(
                "{shown}\n… and {rest} more; `configurator simulate --full` shows all lines"
            ),
        }
    }
}
