//! The stages of one rollout: the one that this host has entered, and the status that it proposes while it leads.
//!
//! A host enters a stage only once the API has stored it. The status names all objects of a step, so no edit of the steps takes one back.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use configurator_core::canary::{Cohort, Fraction};
use configurator_core::count::counted;
use configurator_core::rollout::stage::{Goal, Stage};
use configurator_core::rollout::steps::Order;
use configurator_core::time::Timestamp;
use configurator_resource::{
    Configurator, EffectSpec, RehearsalStatus, RolloutSpec, RolloutStatus, StageStatus, StepSpec,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;

/// The most uids in one list of a status.
pub(crate) const MAX_UIDS: usize = 4000;
/// The duration of a last step that the spec does not list. It lets a run follow the first one.
const SETTLING: Duration = Duration::from_secs(5);

pub(crate) struct Stages {
    declared: Arc<Configurator>,
    steps: Vec<StepSpec>,
    /// The status that this host writes while it leads. It may be one stage ahead.
    pub(crate) proposed: RolloutStatus,
    /// The latest status whose stage this host has entered.
    entered: RolloutStatus,
    /// The number and the selector of a step that needs its objects.
    pub(crate) wanted: Option<(usize, LabelSelector)>,
    /// The number of such a step, and the uids of its objects.
    pub(crate) selected: Option<(usize, Vec<String>)>,
}

pub(crate) fn is_same_rollout(one: &RolloutStatus, other: &RolloutStatus) -> bool {
    (&one.revision, &one.from, one.attempt) == (&other.revision, &other.from, other.attempt)
}

pub(super) fn stage_of(status: &RolloutStatus) -> Stage {
    match (status.stage, status.step) {
        (StageStatus::Promoted, _) => Stage::Promoted,
        (StageStatus::Rehearsing, _) | (StageStatus::Held, None) => Stage::Pending,
        (_, step) => Stage::Step(step.unwrap_or(1).into()),
    }
}

/// Adds the objects of another status.
fn widen(status: &mut RolloutStatus, percent: Option<u8>, added: impl IntoIterator<Item = String>) {
    status.percent = status.percent.max(percent);
    status.added.extend(added);
    status.added.sort_unstable();
    status.added.dedup();
}

impl Stages {
    /// `start` names the rollout. `stored` is its status in the API.
    pub(crate) fn new(
        declared: Arc<Configurator>,
        start: RolloutStatus,
        stored: Option<&RolloutStatus>,
    ) -> Self {
        let mut stages = Self {
            steps: declared.spec.module.rollout.steps(),
            declared,
            proposed: RolloutStatus {
                module_digest: start.module_digest.clone(),
                ..stored.unwrap_or(&start).clone()
            },
            entered: start,
            wanted: None,
            selected: None,
        };
        // Every host knows the only step of a plain canary.
        if !stages.spec().is_staged() && stages.is_proposed(Stage::Pending) {
            stages.propose(Stage::Step(1));
            stages.entered = stages.proposed.clone();
        }
        stages
    }

    /// Keeps the progress of an earlier load. Returns false if that was of another rollout.
    pub(crate) fn continue_from(&mut self, earlier: Self) -> bool {
        let is_same = is_same_rollout(&self.proposed, &earlier.proposed);
        if is_same && earlier.stage() >= self.stage() {
            self.entered = earlier.entered;
        }
        if is_same && stage_of(&earlier.proposed) >= stage_of(&self.proposed) {
            self.proposed = earlier.proposed;
        }
        is_same
    }

    pub(crate) fn spec(&self) -> &RolloutSpec {
        &self.declared.spec.module.rollout
    }

    /// Returns the stage that this host has entered.
    pub(crate) fn stage(&self) -> Stage {
        stage_of(&self.entered)
    }

    /// Returns `status.rollout`.
    pub(crate) fn status(&self) -> Option<Box<RolloutStatus>> {
        (self.spec().is_staged() || !self.proposed.added.is_empty())
            .then(|| Box::new(self.proposed.clone()))
    }

    /// Enters the stored stage, unless this host is further.
    pub(crate) fn follow(
        &mut self,
        stored: Option<Box<RolloutStatus>>,
        is_leader: bool,
        now: Timestamp,
    ) {
        if let Some(mut stored) = stored.filter(|stored| stage_of(stored) >= self.stage()) {
            (stored.module_digest).clone_from(&self.proposed.module_digest);
            // A status of 0.5.0 leaves the objects of its step to the spec.
            if let (Stage::Step(number), None) = (stage_of(&stored), stored.percent) {
                self.add_share(&mut stored, number);
            }
            widen(
                &mut stored,
                self.entered.percent,
                self.entered.added.clone(),
            );
            if stage_of(&stored) > stage_of(&self.proposed) || !is_leader {
                self.proposed.clone_from(&stored);
            }
            widen(&mut self.proposed, stored.percent, stored.added.clone());
            self.entered = *stored;
        }
        if let (Stage::Step(_), true) = (stage_of(&self.proposed), is_leader) {
            self.proposed.since.get_or_insert_with(|| now.to_string());
        }
    }

    /// Gives the proposed step all objects of its percentage, which an edit may have raised.
    pub(crate) fn fill(&mut self) {
        let mut proposed = std::mem::take(&mut self.proposed);
        if let Stage::Step(number) = stage_of(&proposed) {
            self.add_share(&mut proposed, number);
        }
        self.proposed = proposed;
    }

    /// Returns the step with this number. An edit may have removed it, which leaves the last one.
    fn step(&self, number: usize) -> Option<&StepSpec> {
        (self.steps.get(number.saturating_sub(1))).or(self.steps.last())
    }

    /// Adds the objects that the percentage of a step takes.
    fn add_share(&self, status: &mut RolloutStatus, number: usize) {
        let Some(step) = self.step(number).filter(|_| self.spec().is_staged()) else {
            return;
        };
        let rehearsal = status.rehearsal.clone().unwrap_or_default();
        let order = Order {
            objects: rehearsal.objects,
            first: &rehearsal.first,
            witnesses: &rehearsal.witnesses,
        };
        let count = (self.steps.iter().take(number)).filter(|it| it.percent.is_some());
        let share = order.share(
            step.percent.unwrap_or(0),
            step.percent.map_or(0, |_| count.count()),
        );
        let named = share.named.into_iter().map(str::to_owned);
        widen(status, Some(share.percent), named);
        status.steps = u8::try_from(self.steps.len()).ok();
    }

    pub(crate) fn is_proposed(&self, stage: Stage) -> bool {
        stage_of(&self.proposed) == stage
    }

    /// Returns whether this host has entered all that it has proposed.
    pub(crate) fn is_current(&self) -> bool {
        let (proposed, entered) = (&self.proposed, &self.entered);
        self.is_proposed(self.stage())
            && (proposed.percent, &proposed.added) == (entered.percent, &entered.added)
    }

    pub(crate) fn propose(&mut self, stage: Stage) {
        let proposed = &mut self.proposed;
        let (name, steps) = (&proposed.revision, self.steps.len());
        (proposed.stage, proposed.step, proposed.message) = match stage {
            Stage::Pending => (
                StageStatus::Rehearsing,
                None,
                format!("the hosts rehearse {name}, and the stable revision keeps running"),
            ),
            Stage::Step(number) => (
                StageStatus::Canary,
                u8::try_from(number).ok(),
                format!("{name} is in step {} of {steps}", number.min(steps)),
            ),
            Stage::Promoted => (
                StageStatus::Promoted,
                None,
                format!("{name} handles all objects"),
            ),
        };
        proposed.held_step = None;
    }

    /// Proposes the stage after the one that this host has entered, unless that waits for an approval or for its objects.
    pub(crate) fn propose_next(&mut self, now: Timestamp) {
        let next = self.stage().next(self.steps.len());
        if let Stage::Step(passed) = self.stage()
            && self.is_deferred()
            && self.approved_step() <= Some(passed)
        {
            self.proposed.held_step = u8::try_from(passed + 1).ok();
            return self.hold(&format!(
                "waits for approval to leave step {passed} of {}, because the handlers may go on later, and the hosts cannot tell when they have finished",
                self.steps.len()
            ));
        }
        if let Stage::Step(number) = next
            && let Some(step) = self.step(number).cloned()
        {
            if step.approval && self.approved_step() < Some(number) {
                self.proposed.held_step = u8::try_from(number).ok();
                let steps = self.steps.len();
                return self.hold(&format!("waits for approval of step {number} of {steps}"));
            }
            if !self.select(number) {
                return;
            }
        }
        if self.stage() == Stage::Pending {
            self.excuse_failures();
        }
        self.propose(next);
        self.fill();
        self.proposed.since = self.proposed.step.map(|_| now.to_string());
    }

    /// Returns whether only a person can tell that the objects of a step have finished their upgrade.
    fn is_deferred(&self) -> bool {
        let mut both = (self.spec().rehearse.iter()).zip(&self.proposed.rehearsal);
        both.any(|(spec, found)| found.deferred > 0 && spec.hold_on.contains(&EffectSpec::Unknown))
    }

    /// Gives the canary another object.
    pub(crate) fn add(&mut self, uid: String) {
        widen(&mut self.proposed, None, [uid]);
        if !self.spec().is_staged() {
            self.entered.added.clone_from(&self.proposed.added);
        }
    }

    /// Adds the objects that the selector of a step chooses. Returns false if the host must list them first.
    pub(crate) fn select(&mut self, number: usize) -> bool {
        let selector = self.step(number).and_then(|step| step.selector.clone());
        let selected = self.selected.take().filter(|(step, _)| *step == number);
        self.wanted = (selector.filter(|_| selected.is_none())).map(|it| (number, it));
        widen(
            &mut self.proposed,
            None,
            selected.into_iter().flat_map(|(_, uids)| uids),
        );
        self.wanted.is_none()
    }

    /// Says that the step waits for an object.
    pub(crate) fn halt(&mut self, reason: &str) {
        let proposed = &mut self.proposed;
        proposed.stage = StageStatus::Halted;
        proposed.message = format!("{}, which has halted with {reason}", proposed.message);
    }

    /// Returns the objects of the step that this host has entered.
    pub(crate) fn cohort(&self) -> Option<Cohort> {
        let (Stage::Step(number), entered) = (self.stage(), &self.entered) else {
            return None;
        };
        let is_staged = self.spec().is_staged();
        let percent = (entered.percent.filter(|_| is_staged)).or(self.step(number)?.percent)?;
        let (name, attempt) = (&entered.revision, entered.attempt.unwrap_or(0));
        let since = entered.since.as_ref().filter(|_| is_staged);
        Some(Cohort {
            fraction: Fraction::new(percent),
            name: format!(
                "{name}/{attempt}/{number}/{percent}+{}",
                entered.added.len()
            )
            .into(),
            added: Arc::new(entered.added.iter().cloned().collect()),
            excused: Arc::new(entered.excused.iter().cloned().collect()),
            since: since.and_then(|since| since.parse().ok()),
            was_at_rest: (entered.rehearsal.as_ref()).is_some_and(|it| it.busy == 0),
        })
    }

    /// Returns what the current step waits for.
    pub(crate) fn goal(&self, is_machine: bool) -> Goal {
        let canary = self.spec().canary.as_ref();
        let listed = canary.filter(|it| it.steps.last() == self.steps.last());
        match (self.spec().is_staged(), is_machine) {
            (false, _) => Goal::Runs,
            _ if self.stage() >= Stage::Step(self.steps.len()) => {
                Goal::Completion(listed.map_or(SETTLING, |canary| canary.duration.into()))
            }
            (true, false) => Goal::Readiness,
            (true, true) => Goal::RunsAndReadiness,
        }
    }

    /// Returns whether a selector has chosen the objects of the current step.
    pub(crate) fn is_chosen(&self) -> bool {
        matches!(self.stage(), Stage::Step(number) if self.step(number).is_some_and(|it| it.selector.is_some()))
    }

    /// Returns a changed object that the status has not named for a step yet.
    pub(crate) fn reserve(&self, cohort: &Cohort) -> Option<&str> {
        let mut witnesses = self.proposed.rehearsal.as_ref()?.witnesses.iter();
        witnesses
            .find(|uid| !cohort.added.contains(*uid))
            .map(String::as_str)
    }

    /// Returns the number of the last approved step, or 0 if the approval names only the upgrade. An approval of deletions or failures also
    /// covers a rehearsal that has found none.
    fn approved_step(&self) -> Option<usize> {
        let approved = self.spec().approved.as_ref()?;
        let rest = approved.strip_prefix(&self.proposed.upgrade())?;
        Some((rest.rsplit_once('/')).map_or(0, |(_, step)| step.parse().unwrap_or(0)))
    }

    /// Takes the objects whose failure is approved out of the tests.
    fn excuse_failures(&mut self) {
        let is_approved = self.approved_step().is_some();
        let Some(rehearsal) = &mut self.proposed.rehearsal else {
            return;
        };
        let failing = BTreeSet::from_iter(std::mem::take(&mut rehearsal.failing));
        if is_approved {
            rehearsal.witnesses.retain(|uid| !failing.contains(uid));
            rehearsal.first.retain(|uid| !failing.contains(uid));
            self.proposed.excused = failing.into_iter().collect();
        }
    }

    /// Returns whether the rehearsal was of another generation. That includes an approval, because the objects may have changed since.
    pub(crate) fn is_rehearsal_outdated(&self) -> bool {
        let rehearsed = (self.proposed.rehearsal.as_ref()).map(|rehearsal| rehearsal.generation);
        rehearsed.is_none() || rehearsed != self.declared.metadata.generation
    }

    /// Starts the rehearsal again, unless the rollout is past it.
    pub(crate) fn forget_rehearsal(&mut self) {
        if self.is_proposed(Stage::Pending) {
            self.proposed.rehearsal = None;
            self.propose(Stage::Pending);
        }
    }

    /// Returns whether the rollout has yet to be rehearsed.
    pub(crate) fn lacks_rehearsal(&self) -> bool {
        self.spec().rehearse.is_some() && self.proposed.rehearsal.is_none()
    }

    /// Proposes what follows from a finished rehearsal, or from a spec without one.
    pub(crate) fn hold_or_proceed(&mut self, now: Timestamp) {
        let (Some(rehearsal), Some(spec)) = (&self.proposed.rehearsal, &self.spec().rehearse)
        else {
            return self.propose_next(now);
        };
        let holds = |effect: EffectSpec| {
            spec.hold_on.contains(&effect)
                || effect == EffectSpec::Restart && spec.hold_on.contains(&EffectSpec::Update)
        };
        if self.approved_step().is_some() || !rehearsal.effects.iter().any(|it| holds(it.effect)) {
            return self.propose_next(now);
        }
        let reason = format!("waits for approval: {}", explanation(rehearsal));
        self.hold(&reason);
    }

    fn hold(&mut self, reason: &str) {
        let (name, key) = (&self.proposed.revision, self.declared.key());
        self.proposed.message = format!(
            "{name} {reason}. To roll it out, run `configurator rollout approve {key} {name}`, or set spec.module.rollout.approved to {}",
            self.proposed.approval()
        );
        self.proposed.stage = StageStatus::Held;
    }
}

/// Returns the summary of a rehearsal, and what a person must know before approving it.
fn explanation(rehearsal: &RehearsalStatus) -> String {
    let mut text = rehearsal.summary();
    if rehearsal.deferred > 0 {
        let objects = counted(rehearsal.deferred, "object");
        text += &format!(
            ". The handlers may go on later for {objects}, so each step will wait for you"
        );
    }
    if rehearsal.denied > 0 {
        let objects = counted(rehearsal.denied, "object");
        text += &format!(
            ". The stable revision lacks a permission that this spec has dropped, and fails for {objects} until then"
        );
    }
    if !rehearsal.failing.is_empty() {
        text += ". If an object needs other values for this revision, approve first and edit it afterwards, because the stable revision would get them";
    }
    text
}
