//! Decisions about canaries. A canary is a new module that handles a fraction of the objects before it handles all of them.

pub mod health;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use sha2::{Digest as _, Sha256};

use crate::fault::Reaction;
use crate::plan::Failure;
use crate::queue::CanaryObjects;
use crate::run::{DepartedMember, Finish};
use crate::time::Timestamp;

/// A fraction of the objects, chosen by their uids. It contains the same objects every time and on every host.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Fraction {
    percent: u8,
}

impl Fraction {
    /// Creates a fraction with this percentage, capped at 100.
    #[must_use]
    pub fn new(percent: u8) -> Self {
        Self {
            percent: percent.min(100),
        }
    }

    /// Returns the percentage of objects in the fraction.
    #[must_use]
    pub const fn percent(self) -> u8 {
        self.percent
    }

    /// Returns the larger of the two fractions. It contains all objects of the smaller one.
    #[must_use]
    pub const fn larger(self, other: Self) -> Self {
        if self.percent < other.percent {
            other
        } else {
            self
        }
    }

    /// Returns whether the object with this uid is in the fraction. A larger fraction has all objects of a smaller one.
    #[must_use]
    pub fn contains(self, uid: &str) -> bool {
        position(uid).0 < u64::from(self.percent)
    }
}

/// Returns the place of an object in the order in which a growing canary takes the objects. The first part is below 100.
pub(crate) fn position(uid: &str) -> (u64, u64) {
    let digest = Sha256::digest(uid.as_bytes());
    let number = digest
        .iter()
        .take(8)
        .fold(0_u64, |number, byte| (number << 8) | u64::from(*byte));
    (number % 100, number / 100)
}

/// The objects that a canary handles: a fraction, and those that the hosts have added to it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Cohort {
    /// The fraction.
    pub fraction: Fraction,
    /// The uids of the further objects.
    pub added: Arc<BTreeSet<String>>,
    /// The uids of the objects whose failure a person has approved. The canary handles them, but they say nothing about it.
    pub excused: Arc<BTreeSet<String>>,
    /// A text that tells reports about this canary and these objects from earlier ones.
    pub name: Arc<str>,
    /// The start of the step, if the rollout has stages.
    pub since: Option<Timestamp>,
    /// True if a rehearsal has found every object at rest.
    pub was_at_rest: bool,
}

impl Cohort {
    /// Returns whether the canary handles the object with this uid.
    #[must_use]
    pub fn contains(&self, uid: &str) -> bool {
        self.added.contains(uid) || self.excused.contains(uid) || self.fraction.contains(uid)
    }
}

/// Names the objects of a canary for people. A step that selects by labels has no percentage.
#[must_use]
pub fn share_of(percent: u8) -> String {
    match percent {
        0 => "selected objects".to_owned(),
        _ => format!("{percent} % of the objects"),
    }
}

impl From<Fraction> for Cohort {
    fn from(fraction: Fraction) -> Self {
        Self {
            fraction,
            added: Arc::default(),
            excused: Arc::default(),
            name: Arc::default(),
            since: None,
            was_at_rest: false,
        }
    }
}

/// The criteria for promoting or rolling back a canary.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CanaryPolicy {
    /// The objects that the canary handles.
    pub fraction: Fraction,
    /// The shortest time before a promotion.
    pub duration: Duration,
    /// The minimum number of finished runs before a promotion. If the fraction has fewer objects, one run per object is enough.
    pub min_runs: u32,
    /// The maximum allowed percentage of faulty runs.
    pub max_faults: u8,
}

/// The finished runs of a canary.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct RunCounts {
    /// The number of finished runs. For a machine, each finished handler entry counts as a run.
    pub runs: u32,
    /// The number of faulty runs.
    pub faults: u32,
}

/// The progress of a canary on one host, or on all hosts that share the objects.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct CanaryProgress {
    /// The counts of the canary's finished runs.
    pub counts: RunCounts,
    /// The objects that the canary handles, or `None` until all of them are known.
    pub objects: Option<CanaryObjects>,
}

/// The decision about a canary.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CanaryDecision {
    /// The canary continues.
    Wait,
    /// The canary becomes the module for all objects.
    Promote,
    /// The canary stops handling objects.
    RollBack,
}

impl RunCounts {
    /// Counts a finished run, including the failures of objects that left it early. A run does not count if it failed for a reason outside
    /// the module, such as a conflict, a missing object, an unavailable server, or a failure of the host.
    pub fn record(&mut self, finish: &Finish, departed: &[DepartedMember]) {
        let failure = match finish {
            Finish::Succeeded | Finish::Idle { .. } => None,
            Finish::Restart { failure, .. }
            | Finish::Failed { failure, .. }
            | Finish::Split { failure } => Some(failure),
        };
        let departed = departed.iter().map(|departed| &departed.failure);
        let is_faulty = departed.chain(failure).any(is_fault);
        if failure.is_some() && !is_faulty {
            return;
        }
        self.runs = self.runs.saturating_add(1);
        self.faults = self.faults.saturating_add(u32::from(is_faulty));
    }
}

/// Returns whether the module caused a failure. This is the case if its handler failed, or sent a request that can never succeed.
fn is_fault(failure: &Failure) -> bool {
    failure.is_caused_by_module
        && (failure.request_name.is_empty() || failure.reaction == Reaction::Fail)
}

impl CanaryProgress {
    /// Adds the progress on another host.
    #[must_use]
    pub fn merge(self, other: Self) -> Self {
        let objects = self.objects.zip(other.objects);
        Self {
            counts: RunCounts {
                runs: self.counts.runs.saturating_add(other.counts.runs),
                faults: self.counts.faults.saturating_add(other.counts.faults),
            },
            objects: objects.map(|(own, other)| CanaryObjects {
                total: own.total.saturating_add(other.total),
                awaited: own.awaited.saturating_add(other.awaited),
            }),
        }
    }
}

impl CanaryPolicy {
    /// Decides whether to promote or roll back a canary that started at `started_at`.
    ///
    /// If the fraction has fewer objects than `min_runs`, one run per object is enough. An empty fraction needs no runs. The host rolls a
    /// canary back early if it would exceed `max_faults` even without further faults in its first `min_runs` runs.
    #[must_use]
    pub fn decide(
        &self,
        progress: CanaryProgress,
        started_at: Timestamp,
        now: Timestamp,
    ) -> CanaryDecision {
        let RunCounts { runs, faults } = progress.counts;
        let is_finished = now >= started_at.after(self.duration) && self.has_enough_runs(progress);
        let total_runs = if is_finished {
            runs
        } else {
            runs.max(self.min_runs)
        };
        if u64::from(faults) * 100 > u64::from(self.max_faults) * u64::from(total_runs) {
            return CanaryDecision::RollBack;
        }
        if is_finished {
            return CanaryDecision::Promote;
        }
        CanaryDecision::Wait
    }

    /// Returns whether enough runs have finished for a promotion. Does not check whether `duration` has elapsed.
    #[must_use]
    pub fn has_enough_runs(&self, progress: CanaryProgress) -> bool {
        let has_settled = progress.objects.is_some_and(|objects| objects.awaited == 0);
        progress.counts.runs >= self.min_runs || has_settled
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::fault::{Fault, FaultKind};
    use crate::fixtures::{failure, member};
    use crate::retry::exhausted;
    use crate::run::host_failure;

    const POLICY: CanaryPolicy = CanaryPolicy {
        fraction: Fraction { percent: 10 },
        duration: Duration::from_secs(60),
        min_runs: 20,
        max_faults: 5,
    };

    /// Returns the decision for a canary whose fraction has many objects that have not run yet.
    fn decision(runs: u32, faults: u32, seconds: u64) -> CanaryDecision {
        decision_with(runs, faults, seconds, Some((1000, 1000)))
    }

    fn decision_with(
        runs: u32,
        faults: u32,
        seconds: u64,
        objects: Option<(u32, u32)>,
    ) -> CanaryDecision {
        let started_at = Timestamp::default();
        let now = started_at.after(Duration::from_secs(seconds));
        let progress = CanaryProgress {
            counts: RunCounts { runs, faults },
            objects: objects.map(|(total, awaited)| CanaryObjects { total, awaited }),
        };
        POLICY.decide(progress, started_at, now)
    }

    #[test]
    fn a_canary_is_promoted_after_enough_runs_and_time() {
        assert_eq!(decision(20, 0, 59), CanaryDecision::Wait);
        assert_eq!(decision(19, 0, 60), CanaryDecision::Wait);
        assert_eq!(decision(20, 0, 60), CanaryDecision::Promote);
        assert_eq!(decision(20, 1, 60), CanaryDecision::Promote);
    }

    #[test]
    fn a_canary_is_rolled_back_once_it_is_certain_to_exceed_max_faults() {
        assert_eq!(decision(1, 1, 0), CanaryDecision::Wait);
        assert_eq!(decision(2, 2, 0), CanaryDecision::RollBack);
        assert_eq!(decision(100, 5, 0), CanaryDecision::Wait);
        assert_eq!(decision(100, 6, 0), CanaryDecision::RollBack);
    }

    #[test]
    fn a_canary_with_few_objects_needs_one_run_of_each() {
        assert_eq!(decision_with(2, 0, 60, Some((3, 1))), CanaryDecision::Wait);
        assert_eq!(decision_with(3, 0, 59, Some((3, 0))), CanaryDecision::Wait);
        assert_eq!(
            decision_with(3, 0, 60, Some((3, 0))),
            CanaryDecision::Promote
        );
        // The host does not promote a faulty canary, even if the canary has few objects.
        assert_eq!(decision_with(1, 1, 59, Some((1, 0))), CanaryDecision::Wait);
        assert_eq!(
            decision_with(1, 1, 60, Some((1, 0))),
            CanaryDecision::RollBack
        );
        assert_eq!(decision_with(3, 0, 60, None), CanaryDecision::Wait);
    }

    #[test]
    fn a_canary_without_objects_is_promoted_after_the_duration() {
        assert_eq!(decision_with(0, 0, 59, Some((0, 0))), CanaryDecision::Wait);
        assert_eq!(
            decision_with(0, 0, 60, Some((0, 0))),
            CanaryDecision::Promote
        );
    }

    #[test]
    fn the_progress_of_hosts_adds_up() {
        let progress = |runs, awaited: Option<u32>| CanaryProgress {
            counts: RunCounts { runs, faults: 1 },
            objects: awaited.map(|awaited| CanaryObjects { total: 5, awaited }),
        };
        let both = progress(2, Some(1)).merge(progress(3, Some(2)));
        let counts = RunCounts { runs: 5, faults: 2 };
        let objects = CanaryObjects {
            total: 10,
            awaited: 3,
        };
        assert_eq!((both.counts, both.objects), (counts, Some(objects)));
        assert_eq!(both.merge(progress(0, None)).objects, None);
    }

    #[test]
    fn without_min_runs_the_first_fault_rolls_back() {
        let policy = CanaryPolicy {
            min_runs: 0,
            max_faults: 0,
            ..POLICY
        };
        let now = Timestamp::default().after(POLICY.duration);
        let decision = |runs, faults| {
            let progress = CanaryProgress {
                counts: RunCounts { runs, faults },
                objects: None,
            };
            policy.decide(progress, Timestamp::default(), now)
        };
        assert_eq!(decision(0, 0), CanaryDecision::Promote);
        assert_eq!(decision(1, 1), CanaryDecision::RollBack);
    }

    fn failed(failure: Failure) -> Finish {
        Finish::Failed {
            failure,
            failures: 1,
        }
    }

    #[test]
    fn failures_outside_the_module_do_not_count() {
        let mut runs = RunCounts::default();
        for kind in [
            FaultKind::ResourceConflict,
            FaultKind::ResourceNotFound,
            FaultKind::ApiServerUnavailable,
        ] {
            runs.record(&failed(failure(kind)), &[]);
            // The failure does not count after the last attempt either.
            runs.record(&failed(exhausted(failure(kind), 5)), &[]);
        }
        for kind in [
            FaultKind::ResourceConflict,
            FaultKind::ResourceGeneric,
            FaultKind::NotSent,
        ] {
            let host_caused = host_failure(Fault::new(kind, "no"), kind.reaction());
            runs.record(&failed(host_caused.clone()), &[]);
            runs.record(&failed(exhausted(host_caused, 5)), &[]);
        }
        assert_eq!(runs, RunCounts::default());

        runs.record(&failed(failure(FaultKind::ResourcePermission)), &[]);
        // The server may have caused this failure, unless it repeats in every attempt.
        runs.record(&failed(failure(FaultKind::ResourceMutation)), &[]);
        let again = exhausted(failure(FaultKind::ResourceMutation), 5);
        runs.record(&failed(again), &[]);
        runs.record(&Finish::Succeeded, &[]);
        assert_eq!(runs, RunCounts { runs: 3, faults: 2 });
    }

    #[test]
    fn a_batch_that_lost_an_object_because_of_the_module_is_faulty() {
        let departed = |kind| DepartedMember {
            member: member("a"),
            failure: failure(kind),
        };
        let mut runs = RunCounts::default();
        let conflict = departed(FaultKind::ResourceConflict);
        runs.record(&Finish::Succeeded, std::slice::from_ref(&conflict));
        assert_eq!(runs, RunCounts { runs: 1, faults: 0 });
        let refused = departed(FaultKind::ResourcePermission);
        runs.record(&Finish::Succeeded, &[conflict, refused]);
        assert_eq!(runs, RunCounts { runs: 2, faults: 1 });
    }

    #[test]
    fn a_fraction_has_about_its_percentage_of_the_objects() {
        let uids: Vec<String> = (0..10_000).map(|n| format!("uid-{n}")).collect();
        for percent in [0, 1, 10, 50, 100] {
            let fraction = Fraction::new(percent);
            let actual = uids.iter().filter(|uid| fraction.contains(uid)).count();
            let expected = usize::from(percent) * 100;
            assert!(actual.abs_diff(expected) < 150, "{actual} of {expected}");
        }
    }

    proptest! {
        #[test]
        fn a_larger_fraction_has_all_objects_of_a_smaller_one(uid: String, percent in 0_u8..100) {
            let (smaller, larger) = (Fraction::new(percent), Fraction::new(percent + 1));
            prop_assert!(!smaller.contains(&uid) || larger.contains(&uid));
            prop_assert!(Fraction::new(100).contains(&uid));
        }
    }
}
