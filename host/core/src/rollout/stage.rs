//! The stages of a rollout, and the decision to leave one.

use std::time::Duration;

use super::rehearsal::HORIZON;
use crate::canary::{CanaryDecision, CanaryPolicy, CanaryProgress};
use crate::time::Timestamp;

/// How far a new revision has come. A rollout never returns to an earlier stage.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stage {
    /// It handles no object. The hosts rehearse it, or wait for its approval.
    Pending,
    /// It handles the objects of the step with this number. The first is 1.
    Step(usize),
    /// It handles all objects, and they have passed.
    Promoted,
}

impl Stage {
    /// Returns the next stage of a rollout with this many steps.
    #[must_use]
    pub const fn next(self, steps: usize) -> Self {
        match self {
            Self::Pending if steps > 0 => Self::Step(1),
            Self::Step(number) if number < steps => Self::Step(number + 1),
            Self::Pending | Self::Step(_) | Self::Promoted => Self::Promoted,
        }
    }
}

/// An object that the canary does not handle, and could.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Spare {
    /// The object's uid.
    pub uid: String,
    /// False if it fails on the stable revision.
    pub is_fit: bool,
}

/// Whether the upgrade of an object that is ready for now may still go on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Rest {
    /// It is complete.
    Reached,
    /// Its handler asks for another run, or its machine is in an active phase, and that may always be so.
    Doubtful,
    /// Its machine has yet to finish its phase.
    Pending,
}

impl Rest {
    /// Judges an object whose work goes on after a delay. `awaits_phases` is true for a machine that usually is at rest.
    #[must_use]
    pub fn of(goes_on_after: Option<Duration>, awaits_phases: bool) -> Self {
        match goes_on_after {
            Some(_) if awaits_phases => Self::Pending,
            Some(delay) if delay <= HORIZON => Self::Doubtful,
            _ => Self::Reached,
        }
    }
}

/// The objects of a canary on one host, or on all.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Census {
    /// The objects that do not fail on the stable revision.
    pub fit: u32,
    /// The objects that the canary handles because the status names them.
    pub named: u32,
    /// The objects that are not ready on the canary, and were not broken before.
    pub unready: u32,
    /// One of those, and what it waits for.
    pub example: Option<String>,
    /// The objects whose rest is [doubtful](Rest::Doubtful).
    pub recurring: u32,
    /// The best object to add. A host names one only while none of its own is fit.
    pub spare: Option<Spare>,
}

impl Census {
    /// Adds the census of another host.
    #[must_use]
    pub fn merge(self, other: Self) -> Self {
        Self {
            fit: self.fit.saturating_add(other.fit),
            named: self.named.saturating_add(other.named),
            unready: self.unready.saturating_add(other.unready),
            recurring: self.recurring.saturating_add(other.recurring),
            example: self.example.or(other.example),
            spare: (self.spare.into_iter().chain(other.spare)).min_by_key(|spare| !spare.is_fit),
        }
    }
}

/// What all hosts know about a canary, or about its current step.
#[derive(Debug, Clone, Copy)]
pub struct Evidence<'a> {
    /// The runs.
    pub progress: CanaryProgress,
    /// The objects.
    pub census: &'a Census,
    /// True if a host delays the promotion, or has not reported.
    pub is_held: bool,
    /// The uid of another object that the rehearsal has found changed.
    pub reserve: Option<&'a str>,
    /// What the step waits for.
    pub goal: Goal,
    /// True if a person has chosen the objects of the step, so that the hosts add none.
    pub is_chosen: bool,
}

/// What a canary must reach, beyond its duration and one success.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Goal {
    /// Enough runs. This is the canary without steps or a rehearsal.
    Runs,
    /// The readiness of all its objects.
    Readiness,
    /// Both, because an idle machine is ready without having called a handler.
    RunsAndReadiness,
    /// The readiness of all objects, after at least this time. This is the last step, in which nobody moves back.
    Completion(Duration),
}

/// What follows from the [`Evidence`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Verdict {
    /// The canary continues.
    Wait,
    /// The canary continues, but its time has passed, and an object is not ready.
    Halt,
    /// The canary also handles the object with this uid, because none of its own can show that it works.
    Add(String),
    /// The rollout enters its next stage.
    Pass,
    /// The canary has too many faults.
    RollBack,
}

impl Evidence<'_> {
    /// Returns whether objects exist, and none has succeeded on the canary.
    #[must_use]
    pub fn lacks_success(&self) -> bool {
        let CanaryProgress { counts, objects } = self.progress;
        let has_objects =
            objects.is_some_and(|objects| objects.total > 0) || self.census.spare.is_some();
        // The run of a deleted object does not show that its set would have become ready.
        let is_empty = self.goal != Goal::Runs && objects.is_some_and(|objects| objects.total == 0);
        has_objects && (is_empty || counts.runs <= counts.faults)
    }

    /// Returns whether all objects of the step are known to be ready, so that an edit may give it further ones.
    #[must_use]
    pub fn is_sound(&self) -> bool {
        self.census.unready == 0 && self.progress.objects.is_some_and(|it| it.awaited == 0)
    }

    /// Returns whether a step that started at `started_at` still waits for the next runs of objects that may never rest.
    #[must_use]
    pub fn follows_requeues(&self, started_at: Timestamp, now: Timestamp) -> bool {
        self.goal != Goal::Runs && self.census.recurring > 0 && now < started_at.after(HORIZON)
    }

    /// Decides about a canary or a step that started at `started_at`.
    #[must_use]
    pub fn verdict(&self, policy: &CanaryPolicy, started_at: Timestamp, now: Timestamp) -> Verdict {
        let by_runs = policy.decide(self.progress, started_at, now);
        let is_over = now >= started_at.after(policy.duration);
        let goes_on = self.follows_requeues(started_at, now);
        if let Goal::Completion(minimum) = self.goal {
            let is_settled = self.progress.objects.is_some() && now >= started_at.after(minimum);
            return match self.census.unready {
                0 if is_settled && !goes_on => Verdict::Pass,
                1.. if is_over || by_runs == CanaryDecision::RollBack => Verdict::Halt,
                _ => Verdict::Wait,
            };
        }
        if by_runs == CanaryDecision::RollBack {
            return Verdict::RollBack;
        }
        if let Some(uid) = self.missing_object().filter(|_| !self.is_chosen) {
            return Verdict::Add(uid.to_owned());
        }
        let has_runs = self.goal == Goal::Readiness || by_runs == CanaryDecision::Promote;
        let is_unready = self.goal != Goal::Runs && self.census.unready > 0;
        let is_hopeless = self.is_chosen && self.progress.objects.is_some() && self.lacks_success();
        match (is_over, is_unready || is_hopeless && self.census.fit == 0) {
            (true, true) => Verdict::Halt,
            (true, false) if goes_on => Verdict::Wait,
            (true, false) if has_runs && !self.is_held && !self.lacks_success() => Verdict::Pass,
            _ => Verdict::Wait,
        }
    }

    /// Returns the uid of another object, if none of the canary's own can show that it works.
    fn missing_object(&self) -> Option<&str> {
        let objects = self.progress.objects?;
        let spare = (self.census.spare.as_ref()).filter(|spare| {
            self.lacks_success() && self.census.fit == 0 && (spare.is_fit || objects.total == 0)
        });
        (self.reserve.filter(|_| self.census.named == 0)).or(spare.map(|spare| &*spare.uid))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::canary::{Fraction, RunCounts};
    use crate::queue::CanaryObjects;

    fn verdict(goal: Goal, [total, awaited, runs, faults]: [u32; 4], census: &Census) -> Verdict {
        let policy = CanaryPolicy {
            fraction: Fraction::new(10),
            duration: Duration::ZERO,
            min_runs: 20,
            max_faults: 5,
        };
        let progress = CanaryProgress {
            counts: RunCounts { runs, faults },
            objects: Some(CanaryObjects { total, awaited }),
        };
        let evidence = Evidence {
            progress,
            census,
            is_held: false,
            reserve: None,
            goal,
            is_chosen: false,
        };
        evidence.verdict(&policy, Timestamp::default(), Timestamp::default())
    }

    #[test]
    fn a_promotion_needs_a_success_if_any_object_exists() {
        let spare = |is_fit| Census {
            spare: Some(Spare {
                uid: "a".into(),
                is_fit,
            }),
            ..Census::default()
        };
        let fit = Census {
            fit: 1,
            ..Census::default()
        };
        for goal in [Goal::Runs, Goal::Readiness, Goal::RunsAndReadiness] {
            for (counts, census, expected) in [
                ([0, 0, 0, 0], &Census::default(), Verdict::Pass),
                ([0, 0, 0, 0], &spare(true), Verdict::Add("a".into())),
                ([0, 0, 0, 0], &spare(false), Verdict::Add("a".into())),
                ([1, 0, 0, 0], &spare(true), Verdict::Add("a".into())),
                ([1, 0, 0, 0], &spare(false), Verdict::Wait),
                ([1, 0, 1, 0], &spare(true), Verdict::Pass),
                ([1, 0, 0, 0], &fit, Verdict::Wait),
                ([1, 0, 1, 0], &fit, Verdict::Pass),
                ([1, 0, 1, 1], &fit, Verdict::RollBack),
            ] {
                assert_eq!(
                    verdict(goal, counts, census),
                    expected,
                    "{goal:?} {counts:?} {census:?}"
                );
            }
        }
    }

    #[test]
    fn a_step_waits_for_every_set_and_the_last_one_only_halts() {
        let unready = Census {
            fit: 30,
            unready: 1,
            ..Census::default()
        };
        assert_eq!(verdict(Goal::Runs, [30, 1, 29, 0], &unready), Verdict::Pass);
        assert_eq!(
            verdict(Goal::Readiness, [30, 1, 29, 0], &unready),
            Verdict::Halt
        );
        let last = Goal::Completion(Duration::ZERO);
        assert_eq!(verdict(last, [30, 0, 30, 9], &unready), Verdict::Halt);
        assert_eq!(
            verdict(last, [30, 0, 30, 9], &Census::default()),
            Verdict::Pass
        );
    }

    #[test]
    fn the_last_step_leads_to_the_promotion() {
        let stages = std::iter::successors(Some(Stage::Pending), |stage| Some(stage.next(2)));
        assert!(stages.take(4).eq([
            Stage::Pending,
            Stage::Step(1),
            Stage::Step(2),
            Stage::Promoted
        ]));
        assert_eq!(Stage::Pending.next(0), Stage::Promoted);
        assert_eq!(Stage::Step(3).next(1), Stage::Promoted);
    }
}
