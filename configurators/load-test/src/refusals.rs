//! Retries the checks of a running test that lacks a permission.

use serde::{Deserialize, Serialize};
use testplane::{Clock, Millis, Stall, backoff};

/// The time for the permission to be granted.
const PATIENCE: Millis = 300_000;

/// The current series of consecutive refusals.
#[derive(Default, Serialize, Deserialize)]
pub struct Refusals {
    count: u32,
    deadline: Millis,
    next_attempt: Millis,
}

impl Refusals {
    /// Returns whether the next attempt is due. If not, schedules a call for it.
    pub fn allows_attempt(&self, clock: &mut Clock) -> bool {
        clock.has_reached(self.next_attempt)
    }

    /// Records the outcome of an attempt. A refusal becomes [`Stall::Pending`], unless the refusals have lasted for five minutes.
    pub fn record(&mut self, outcome: Result<(), Stall>, clock: &mut Clock) -> Result<(), Stall> {
        let now = clock.now();
        match outcome {
            Ok(()) => *self = Self::default(),
            Err(Stall::Refused(_)) if self.count == 0 || now < self.deadline => {
                if self.count == 0 {
                    self.deadline = now + PATIENCE;
                }
                self.next_attempt = self.deadline.min(now + backoff(self.count));
                self.count += 1;
                clock.has_reached(self.next_attempt);
                return Err(Stall::Pending);
            }
            Err(_) => {}
        }
        outcome
    }
}
