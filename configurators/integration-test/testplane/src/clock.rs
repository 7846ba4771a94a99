//! The clock of a test. It stops during a pause, an outage or a jump of the host's clock.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

/// A duration in milliseconds, or an instant in milliseconds since the start of the test.
pub type Millis = i64;

/// The maximum delay of a call past its expected time. A longer delay indicates an outage.
const TOLERANCE: Millis = 15_000;
/// The time that an outage adds to the clock. Even a test whose calls are all late reaches its deadlines.
const OUTAGE_DURATION: Millis = 1_000;

/// Converts seconds to milliseconds.
#[must_use]
pub fn seconds(seconds: u32) -> Millis {
    Millis::from(seconds) * 1_000
}

/// The clock of one test.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Clock {
    /// The time of the current call, in milliseconds since 1970.
    wall: i64,
    elapsed: Millis,
    /// The wait that the last call requested.
    wait: Millis,
    /// The time that the HTTP requests of the last call may take.
    requests: Millis,
    #[serde(skip)]
    wake_at: Option<Millis>,
}

impl Clock {
    /// Moves to the time of a call without counting the time since the previous call.
    pub(crate) const fn skip_to(&mut self, wall: i64) {
        self.wall = wall;
    }

    /// Advances to the time of a call.
    pub(crate) fn advance_to(&mut self, wall: i64) {
        self.elapsed += match wall - self.wall {
            gap if gap > self.wait + self.requests + TOLERANCE => self.wait + OUTAGE_DURATION,
            gap => gap.max(0),
        };
        self.wall = wall;
    }

    /// Returns the time since the start of the test.
    #[must_use]
    pub const fn now(&self) -> Millis {
        self.elapsed
    }

    /// Returns whether the clock has reached an instant. If the instant is in the future, schedules a call for it.
    pub fn has_reached(&mut self, instant: Millis) -> bool {
        if instant > self.elapsed {
            self.wake_at = Some(self.wake_at.map_or(instant, |other| other.min(instant)));
        }
        instant <= self.elapsed
    }

    /// Extends the tolerated delay of the next call by `timeouts`, because endpoints may be slow.
    pub(crate) const fn expect_requests(&mut self, timeouts: Millis) {
        self.requests = timeouts;
    }

    /// Returns the wait until the earliest scheduled call, and expects the next call then.
    pub(crate) fn plan_wait(&mut self, is_waiting: bool) -> Millis {
        let wake_at = self.wake_at.filter(|_| is_waiting);
        self.wait = wake_at.map_or(0, |instant| instant - self.elapsed);
        self.wait
    }

    /// Returns the current time in RFC 3339.
    #[must_use]
    pub fn timestamp(&self) -> String {
        self.timestamp_of(self.elapsed)
    }

    /// Returns the time of an instant in milliseconds since 1970, assuming no pause between it and now.
    #[must_use]
    pub const fn wall_time(&self, instant: Millis) -> i64 {
        self.wall + instant - self.elapsed
    }

    /// Returns the time of an instant in RFC 3339, assuming no further pause.
    pub(crate) fn timestamp_of(&self, instant: Millis) -> String {
        let second = self.wall_time(instant).div_euclid(1_000);
        let time = Timestamp::from_second(second).unwrap_or(Timestamp::MAX);
        time.to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn check(gap: Millis, counted: Millis) {
        let mut clock = Clock::default();
        clock.has_reached(5_000);
        clock.plan_wait(true);
        clock.advance_to(gap);
        assert_eq!(clock.now(), counted);
    }

    #[test]
    fn an_outage_or_a_jump_of_the_clock_does_not_use_up_deadlines() {
        check(5_000, 5_000);
        check(20_000, 20_000);
        check(3_600_000, 6_000);
        check(-3_600_000, 0);
    }

    #[test]
    fn endpoints_that_hang_until_their_timeouts_do_not_count_as_an_outage() {
        let mut clock = Clock::default();
        clock.expect_requests(30_000);
        clock.advance_to(30_000);
        assert_eq!(clock.now(), 30_000);
    }
}
