//! Shows the stack traces of handlers on several lines.

use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};

use tracing::field::{Field, Visit};
use tracing::{Event, Level, Subscriber};
use tracing_subscriber::Registry;
use tracing_subscriber::filter::Targets;
use tracing_subscriber::layer::{Context, Layer, SubscriberExt as _};

use crate::escape::Escaped;

/// The target of the lines that handlers log.
const GUEST: &str = "configurator::guest";
/// The field of a log event that holds a stack trace.
const FIELD: &str = "stack";
/// The starts of a WebAssembly frame and of the log in the message of a trap.
const DETAILS: [&str; 2] = ["\n  in ", "\nthe end of its log:"];
/// The first line that Python logs for an exception. Its innermost frame and its message come last.
const TRACEBACK: &str = "Traceback (most recent call last):";
/// The parts of paths by which frames of the SDKs differ from the author's.
const SDK_PATHS: [&str; 4] = [
    "configurator-sdk",
    "configurator_sdk",
    "guest-sdk/",
    "(sdk/",
];
/// The number of lines of a short stack trace.
const SHORT_LINES: usize = 8;
/// The maximum number of errors that [`capture`] keeps.
const MAX_ERRORS: usize = 1000;

/// A stack trace. It displays each line after a line break and a margin, so that a handler cannot forge a line of the host.
pub(crate) struct StackTrace<'a>(pub(crate) &'a str);

impl fmt::Display for StackTrace<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for line in self.0.lines().filter(|line| !line.is_empty()) {
            write!(f, "\n  | {}", Escaped(line.replace('\t', "    ")))?;
        }
        Ok(())
    }
}

/// Returns a fault on one line. Omits the frames of a trap, which the host has logged.
pub(crate) fn summary(fault: &impl fmt::Display) -> Escaped<String> {
    let mut message = fault.to_string();
    for start in DETAILS {
        message.truncate(message.find(start).unwrap_or(message.len()));
    }
    Escaped(message)
}

/// A visitor that keeps the stack trace of a log event, and passes the other fields on.
pub(crate) struct TakeStack<'a> {
    pub(crate) stack: &'a mut String,
    pub(crate) others: &'a mut dyn Visit,
}

impl Visit for TakeStack<'_> {
    fn record_str(&mut self, field: &Field, value: &str) {
        match field.name() {
            FIELD => self.stack.push_str(value),
            _ => self.others.record_str(field, value),
        }
    }

    fn record_error(&mut self, field: &Field, value: &(dyn std::error::Error + 'static)) {
        self.others.record_error(field, value);
    }

    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        self.others.record_debug(field, value);
    }
}

/// An error that a handler has logged with a stack trace, or the crash of a webhook handler.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct LoggedError {
    pub(crate) message: String,
    stack: String,
    phase: String,
    /// The failure of a webhook that this error has caused.
    pub(crate) webhook_failure: Option<String>,
}

impl LoggedError {
    /// Returns whether this is the exception behind a failed call, whose error starts with this line.
    pub(crate) fn explains(&self, error: &str) -> bool {
        // The SDK adds `(FILE:LINE)` to the error, but not to the log.
        let is_place = |text: &str| {
            let place = text
                .strip_suffix(')')
                .and_then(|text| text.rsplit_once(':'));
            place.is_some_and(|(_, line)| line.parse::<u32>().is_ok())
        };
        let placed = error.rsplit_once(" (").filter(|(_, end)| is_place(end));
        let error = placed.map_or(error, |(start, _)| start);
        // The log cuts long texts.
        let start = String::from_iter(error.trim_end_matches([':', ' ']).chars().take(200));
        match self.message.ends_with(TRACEBACK) {
            true => self.stack.contains(&start) || self.stack.ends_with('…'),
            false => self.message.starts_with(&start),
        }
    }

    /// Returns the whole stack trace, or the innermost frames outside the SDK.
    pub(crate) fn trace(&self, is_whole: bool) -> String {
        if is_whole {
            return StackTrace(&self.stack).to_string();
        }
        let is_python = self.message.ends_with(TRACEBACK);
        let mut is_sdk = false;
        let mut lines = Vec::from_iter(self.stack.lines().filter(|line| {
            // Python indents the source code of a frame.
            is_sdk = (is_sdk && is_python && line.starts_with("    "))
                || SDK_PATHS.iter().any(|path| line.contains(path));
            !is_sdk && !line.is_empty() && !line.starts_with("  … and ")
        }));
        let is_panic =
            |line: &&str| line.starts_with("panic: ") || line.contains("the handler panicked");
        let start = match is_python {
            true => lines.len().saturating_sub(SHORT_LINES),
            false => lines.iter().position(is_panic).unwrap_or_default(),
        };
        StackTrace(&Vec::from_iter(lines.drain(start..).take(SHORT_LINES)).join("\n")).to_string()
    }
}

/// Calls `run`, and also returns the distinct errors with a stack trace that handlers log on this thread. `printed` gets all their lines.
pub(crate) fn capture<T>(
    printed: impl Layer<Registry> + Send + Sync,
    run: impl FnOnce() -> T,
) -> (T, Vec<LoggedError>) {
    let errors = Arc::default();
    let failures = Targets::new()
        .with_target(GUEST, Level::ERROR)
        .with_target("configurator_host::webhooks::handlers", Level::WARN);
    let lines = Targets::new().with_target(GUEST, Level::INFO);
    let subscriber = tracing_subscriber::registry()
        .with(printed.with_filter(lines))
        .with(Errors(Arc::clone(&errors)).with_filter(failures));
    let result = tracing::subscriber::with_default(subscriber, run);
    let mut errors = errors.lock().unwrap_or_else(PoisonError::into_inner);
    (result, std::mem::take(&mut errors.all))
}

struct Errors(Arc<Mutex<Captured>>);

#[derive(Default)]
struct Captured {
    all: Vec<LoggedError>,
    /// The error of the latest event.
    latest: Option<LoggedError>,
}

impl<S: Subscriber> Layer<S> for Errors {
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        let (mut message, mut stack) = (String::new(), String::new());
        let (mut phase, mut webhook) = (String::new(), None);
        let mut others = |field: &Field, value: &dyn fmt::Debug| match field.name() {
            "message" => message = format!("{value:?}"),
            "phase" => phase = format!("{value:?}"),
            "webhook" => webhook = Some(format!("{value:?}")),
            _ => {}
        };
        event.record(&mut TakeStack {
            stack: &mut stack,
            others: &mut others,
        });
        let mut errors = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let Captured { all, latest } = &mut *errors;
        let error = if let Some(webhook) = webhook {
            // The host logs the failure of a webhook right after the lines of its call. A crash may have no frames.
            let cause = latest.take().filter(|error| {
                let is_crash = message.ends_with(&format!("\" failed: {}", error.message));
                error.phase == webhook && (is_crash || !error.stack.is_empty())
            });
            cause.map(|error| LoggedError {
                webhook_failure: Some(message),
                ..error
            })
        } else {
            *latest = Some(LoggedError {
                message,
                stack,
                phase,
                webhook_failure: None,
            });
            latest.clone().filter(|error| !error.stack.is_empty())
        };
        if let Some(error) = error
            && all.len() < MAX_ERRORS
            && !all.contains(&error)
        {
            all.push(error);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_line_has_a_margin() {
        let message = "trap\nthe end of its log:\n\tmain.go:3\n✓ forged\r\u{1b}[2J";
        assert_eq!(summary(&message).to_string(), "trap");
        assert_eq!(
            StackTrace(message).to_string(),
            "\n  | trap\n  | the end of its log:\n  |     main.go:3\n  | ✓ forged\\r\\u{1b}[2J"
        );
    }
}
