//! Decides whether failing objects delay a promotion. A timeout or a refusal does not show who caused it, so it never rolls a canary back.

use crate::fault::FaultKind;
use crate::plan::Failure;

/// The way in which an attempt failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Symptom {
    /// The request with this name failed. The name is empty if the handler or the host failed.
    Fault(String, FaultKind),
    /// The run waits while the host retries a part of it, such as a member of its set.
    Retrying,
}

impl Symptom {
    /// Returns the symptom of a failure.
    #[must_use]
    pub fn of(failure: &Failure) -> Self {
        Self::Fault(failure.request_name.clone(), failure.fault.kind)
    }

    /// Returns whether both may be the same failure. The last retry hides the kind of a fault.
    #[must_use]
    pub fn resembles(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Fault(name, kind), Self::Fault(other_name, other_kind)) => {
                let is_hidden = [kind, other_kind].contains(&&FaultKind::RetryExceedLimit);
                name == other_name && (kind == other_kind || is_hidden)
            }
            _ => self == other,
        }
    }
}

/// The objects of one host during a canary, counted by their latest attempts.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct CanaryHealth {
    /// The canary's objects that do not fail.
    pub healthy: u64,
    /// The canary's objects whose first attempt is in progress.
    pub running: u64,
    /// The canary's objects that fail, and were healthy before.
    pub(crate) regressed: u64,
    /// The canary's objects that fail as they did on the stable module.
    pub broken: u64,
    /// The canary's other objects that fail. They are new to this host, or failed in another way before.
    pub(crate) unexplained: u64,
    /// The stable module's objects that do not fail.
    pub(crate) stable_healthy: u64,
    /// The stable module's objects that fail.
    pub(crate) stable_failing: u64,
}

/// The reason why a promotion waits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Hold {
    /// This many objects have failed, are retrying or are parked.
    Failing(u64),
    /// This many first attempts may still fail.
    Running(u64),
}

impl CanaryHealth {
    /// Returns why the promotion must wait, if at most `max_faults` percent of the objects may fail.
    #[must_use]
    pub fn hold(self, max_faults: u8) -> Option<Hold> {
        let failing = self.regressed + self.broken + self.unexplained;
        let total = self.healthy + self.running + failing;
        let excused = if self.healthy > 0 {
            let stable = (self.stable_healthy + self.stable_failing).max(1);
            let expected = 1 + total * self.stable_failing / stable;
            match self.unexplained <= expected {
                true => self.broken + self.unexplained,
                false => self.broken,
            }
        } else {
            // Nothing shows that the canary works. An outage that began before it must not promote it.
            u64::from(self.broken == 1 && self.stable_healthy > 0)
        };
        let suspects = failing - excused;
        let exceeds = |count: u64| count * 100 > u64::from(max_faults) * total;
        if exceeds(suspects) {
            return Some(Hold::Failing(suspects));
        }
        exceeds(suspects + self.running).then_some(Hold::Running(self.running))
    }
}

#[cfg(test)]
mod tests {
    use super::Hold::{Failing, Running};
    use super::*;

    #[test]
    fn only_failures_that_the_canary_may_cause_hold_it() {
        for (case, canary, stable, expected) in [
            ("no objects", [0, 0, 0, 0, 0], [0, 0], None),
            ("all time out", [0, 0, 3, 0, 0], [3, 0], Some(Failing(3))),
            ("some retry", [6, 0, 10, 0, 0], [8, 0], Some(Failing(10))),
            ("some hang", [6, 2, 0, 0, 0], [8, 0], Some(Running(2))),
            ("within maxFaults", [19, 0, 1, 0, 0], [8, 0], None),
            ("broken before", [1, 0, 0, 4, 0], [8, 0], None),
            ("only a broken one", [0, 0, 0, 1, 0], [8, 0], None),
            ("earlier outage", [0, 0, 0, 1, 0], [0, 8], Some(Failing(1))),
            ("one bad new object", [2, 0, 0, 0, 1], [3, 0], None),
            ("restart", [6, 0, 0, 0, 10], [8, 0], Some(Failing(10))),
            ("both fail alike", [6, 0, 0, 0, 3], [6, 3], None),
        ] {
            let [healthy, running, regressed, broken, unexplained] = canary;
            let [stable_healthy, stable_failing] = stable;
            let health = CanaryHealth {
                healthy,
                running,
                regressed,
                broken,
                unexplained,
                stable_healthy,
                stable_failing,
            };
            assert_eq!(health.hold(5), expected, "{case}");
        }
    }
}
