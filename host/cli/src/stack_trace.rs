//! Shows the stack traces of handlers on several lines.

use std::fmt;
use std::sync::{Arc, OnceLock};

use tracing::field::{Field, Visit};
use tracing::{Event, Level, Subscriber};
use tracing_subscriber::filter::Targets;
use tracing_subscriber::layer::{Context, Layer, SubscriberExt as _};

use crate::escape::Escaped;

/// The field of a log event that holds a stack trace.
const FIELD: &str = "stack";
/// The start of each WebAssembly frame in the message of a trap.
const FRAME: &str = "\n  in ";

/// A stack trace. It displays each line after a line break and a margin, so that a handler cannot forge a line of the host.
pub(crate) struct StackTrace<'a>(pub(crate) &'a str);

impl fmt::Display for StackTrace<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Frames without a name tell nothing. Go prints its own frames, with files and lines, after them.
        let is_unnamed = |line: &str| line.starts_with("  in ") && line.contains("<wasm function ");
        let mut is_skipped = false;
        for line in self.0.lines().filter(|line| !line.is_empty()) {
            is_skipped = is_unnamed(line) || (is_skipped && line.starts_with("  … and "));
            if !is_skipped {
                write!(f, "\n  | {}", Escaped(line.replace('\t', "    ")))?;
            }
        }
        Ok(())
    }
}

/// Returns a fault on one line. Omits the frames of a trap, which the host has logged.
pub(crate) fn summary(fault: &impl fmt::Display) -> Escaped<String> {
    let mut message = fault.to_string();
    message.truncate(message.find(FRAME).unwrap_or(message.len()));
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

/// Calls `run`, and also returns the first error with a stack trace that a handler logs on this thread.
pub(crate) fn capture<T>(run: impl FnOnce() -> T) -> (T, Option<String>) {
    let first = Arc::new(OnceLock::new());
    let subscriber = tracing_subscriber::registry()
        .with(FirstError(Arc::clone(&first)))
        .with(Targets::new().with_target("configurator::guest", Level::ERROR));
    let result = tracing::subscriber::with_default(subscriber, run);
    (result, first.get().cloned())
}

struct FirstError(Arc<OnceLock<String>>);

impl<S: Subscriber> Layer<S> for FirstError {
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        let (mut message, mut stack) = (String::new(), String::new());
        let mut others = |field: &Field, value: &dyn fmt::Debug| {
            if field.name() == "message" {
                message = format!("{value:?}");
            }
        };
        event.record(&mut TakeStack {
            stack: &mut stack,
            others: &mut others,
        });
        if !stack.is_empty() {
            let text = || format!("the first stack trace: {message}{}", StackTrace(&stack));
            self.0.get_or_init(text);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_line_has_a_margin_and_unnamed_frames_are_omitted() {
        let message = "trap\n  in <unknown>!<wasm function 7>\n  … and 2 more\n\tmain.go:3\n✓ forged\r\u{1b}[2J";
        assert_eq!(summary(&message).to_string(), "trap");
        assert_eq!(
            StackTrace(message).to_string(),
            "\n  | trap\n  |     main.go:3\n  | ✓ forged\\r\\u{1b}[2J"
        );
    }
}
