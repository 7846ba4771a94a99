//! Retries the checks of a running test that lacks a permission.

use serde::{Deserialize, Serialize};
use testplane::{Clock, Context, Millis, Stall, backoff};

/// The maximum time to wait for a missing permission.
const PERMISSION_TIMEOUT: Millis = 300_000;

/// The refused checks of a test.
#[derive(Default, Serialize, Deserialize)]
pub struct Refusals {
    /// The number of consecutive refusals.
    count: u32,
    /// The instant of the first of the consecutive refusals.
    since: Millis,
    next_attempt: Millis,
    /// The total time without checks. It does not count toward the duration of the test.
    pub unobserved: Millis,
}

impl Refusals {
    /// Returns whether the next attempt is due. If it is not yet due, schedules a call for it.
    pub fn allows_attempt(&self, clock: &mut Clock) -> bool {
        clock.has_reached(self.next_attempt)
    }

    /// Counts the outcome of an attempt. A refusal becomes [`Stall::Pending`], unless refusals have lasted for five minutes.
    pub fn record(
        &mut self,
        outcome: Result<(), Stall>,
        context: &mut Context<'_>,
    ) -> Result<(), Stall> {
        let now = context.clock().now();
        if self.count == 0 {
            self.since = now;
        }
        let deadline = self.since + PERMISSION_TIMEOUT;
        match &outcome {
            Ok(()) if self.count > 0 => {
                self.count = 0;
                self.unobserved += now - self.since;
                context.set_condition("Progressing", true, "Running", "");
            }
            Err(Stall::Refused(message)) if now < deadline => {
                self.next_attempt = deadline.min(now + backoff(self.count));
                self.count += 1;
                context.clock().has_reached(self.next_attempt);
                context.set_condition("Progressing", false, "Forbidden", message);
                return Err(Stall::Pending);
            }
            Ok(()) | Err(_) => {}
        }
        outcome
    }
}
