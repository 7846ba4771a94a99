//! Keeps what the handlers of a scenario print, so that a failure can show it.

use std::collections::VecDeque;
use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};

use configurator_core::request::ObjectRef;
use configurator_host::internal::workloads;
use tracing::field::Field;
use tracing::{Event, Subscriber};
use tracing_subscriber::layer::{Context, Layer};

use crate::stack_trace::{StackTrace, TakeStack};

/// The number of lines that are kept, and of those that appear without `--full`.
const KEPT: usize = 1000;
const SHOWN: usize = 20;

/// The last lines that handlers have logged without a stack trace.
#[derive(Clone, Default)]
pub(crate) struct Printed(Arc<Mutex<Lines>>);

#[derive(Default)]
struct Lines {
    last: VecDeque<String>,
    count: usize,
}

impl Printed {
    /// Returns the lines below a heading, or `None` if there are none.
    pub(crate) fn describe(&self, is_whole: bool) -> Option<String> {
        let Lines { last, count } = &*self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let skipped = if is_whole {
            0
        } else {
            last.len().saturating_sub(SHOWN)
        };
        let shown = Vec::from_iter(last.iter().skip(skipped).map(String::as_str));
        let heading = match (shown.len(), *count) {
            (0, _) => return None,
            (shown, count) if shown == count => "the handler printed:".to_owned(),
            (shown, count) => {
                format!("the last {shown} of {count} lines that the handler printed:")
            }
        };
        Some(format!("{heading}{}", StackTrace(&shown.join("\n"))))
    }
}

impl<S: Subscriber> Layer<S> for Printed {
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        let [
            mut configurator,
            mut object,
            mut message,
            mut fields,
            mut stack,
        ] = [const { String::new() }; 5];
        let mut others = |field: &Field, value: &dyn fmt::Debug| {
            let text = format!("{value:?}");
            let unquoted = || text.trim_matches('"').to_owned();
            match field.name() {
                "configurator" => configurator = unquoted(),
                "object" => object = format!("{}: ", unquoted()),
                "fields" => fields = unquoted(),
                "message" => message = text,
                _ => {}
            }
        };
        event.record(&mut TakeStack {
            stack: &mut stack,
            others: &mut others,
        });
        let line = format!("{object}{message} {fields}").trim_end().to_owned();
        let lines = &mut *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        // Each round of a straight-line handler prints its first lines again.
        let is_repeated = lines.last.back() == Some(&line);
        if stack.is_empty()
            && !is_repeated
            && !workloads::is_controller(&ObjectRef::parse(&configurator))
        {
            lines.count += 1;
            lines.last.push_back(line);
            lines.last.drain(..lines.last.len().saturating_sub(KEPT));
        }
    }
}
