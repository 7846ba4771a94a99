//! Cancels the long calls that have become obsolete, and reports those that hold others up.

use std::time::Duration;

use configurator_core::time::Timestamp;

use super::Worker;

/// The time between two looks at the calls in progress.
const INTERVAL: Duration = Duration::from_secs(1);
/// The CPU time from which the status names a call, and the time from which it names an object that waits beside such a call.
const REPORTED: Duration = Duration::from_secs(10);
/// The number of objects of each sort that the status names.
const MAX_NAMED: usize = 10;

#[derive(Default)]
pub(super) struct LongCalls {
    due: Option<Timestamp>,
    /// The reason and the message for the status.
    pub(super) trouble: Option<(&'static str, String)>,
}

impl LongCalls {
    /// Looks at the calls until none is in progress.
    pub(super) fn watch(&mut self, now: Timestamp) {
        self.due.get_or_insert(now.after(INTERVAL));
    }

    pub(super) const fn next_deadline(&self) -> Option<Timestamp> {
        self.due
    }
}

fn listed(mut names: Vec<String>) -> String {
    names.sort();
    if names.len() > MAX_NAMED {
        names.truncate(MAX_NAMED);
        names.push("others".to_owned());
    }
    names.join(", ")
}

/// Describes the calls of this Configurator that run long, and its objects that wait.
fn describe(long: Vec<String>, waiting: Vec<String>) -> Option<(&'static str, String)> {
    let seconds = REPORTED.as_secs();
    let waits = (!waiting.is_empty())
        .then(|| format!("{} must wait for a turn or for memory", listed(waiting)));
    if long.is_empty() {
        return Some((
            "CallsWaiting",
            format!("{}, while a call of another Configurator runs long", waits?),
        ));
    }
    let message = format!(
        "a call has used more than {seconds} seconds of CPU time, and still runs: {}",
        listed(long)
    );
    Some((
        "LongCall",
        Vec::from_iter([message].into_iter().chain(waits)).join("; "),
    ))
}

impl Worker {
    pub(super) fn tick_long_calls(&mut self, now: Timestamp) {
        if self.long_calls.due.take_if(|due| *due <= now).is_none() {
            return;
        }
        let is_host_busy = self.parts.context.guest.longest_call() >= REPORTED;
        let (mut long, mut waiting) = (Vec::new(), Vec::new());
        for running in self.runs.running.values() {
            let Some((slot, member)) = running.slot.as_ref().zip(running.members.first()) else {
                continue;
            };
            let Some(call) = slot.calls.oldest() else {
                continue;
            };
            self.long_calls.watch(now);
            let elapsed = now.since(call.started_at);
            if let Some(abort) = &running.abort
                && self.queue.is_obsolete(member, elapsed)
                && slot.calls.cancel()
            {
                tracing::info!(configurator = %self.parts.configurator.key, object = %member.key, "a long call was canceled, because its object has changed or is deleted");
                abort.abort();
            } else if call.meter.cpu_time() >= REPORTED {
                long.push(format!("the handler {:?} for {}", call.handler, member.key));
            } else if is_host_busy && elapsed >= REPORTED {
                waiting.push(member.key.to_string());
            }
        }
        let trouble = describe(long, waiting);
        if self.long_calls.trouble != trouble {
            self.long_calls.trouble = trouble;
            self.reporting.mark_changed();
        }
    }
}
