//! Inspects a set that no handler currently maintains. Reads the members and reports external changes to them.
//!
//! A *set* consists of the objects, keys and secrets (its *members*) that should exist for one watched object (its *owner*).
//!
//! An inspection calls no handler, writes no member, and never overlaps with a run that uses the set.

use std::collections::{BTreeSet, HashMap};

use configurator_core::fault::{Fault, FaultKind};
use configurator_core::graph::deletion::TerminationPolicy;
use configurator_core::graph::member::{Member, MemberKey};
use configurator_core::graph::observation::{Health, Presence};
use configurator_core::graph::plan::Action;
use configurator_core::graph::standing::Rollout;
use configurator_core::run::{Run, RunMember};
use configurator_resource::Cause;
use configurator_resource::object_set::{MemberStatus, ObjectSetStatus};
use configurator_tasks::clock::SharedClock;
use futures::{StreamExt as _, stream};

use super::actions::{ActionOutcome, MemberActions, PreparedAction};
use super::context::SetContext;
use super::drift_events::DriftEvents;
use super::findings::{Finding, Unattended, Verdict, state_of};
use super::live::LiveSet;
use super::planning::{Goal, HoldReason};
use super::recorder::OutcomeRecorder;
use super::registry::Sets;
use super::states::{MemberState, State};
use super::storage::SetStorage;
use super::subscription::watch_members;
use super::waits::Waits;
use super::{permissions, status};
use crate::telemetry::metrics::MemberCounts;

/// The members that the host cannot read or watch.
type Unreadable = HashMap<MemberKey, Fault>;

/// The verdicts on the members of a set.
#[derive(Default)]
struct Survey {
    ready: usize,
    unready: Vec<MemberStatus>,
    causes: HashMap<String, Cause>,
    drifted: BTreeSet<MemberKey>,
}

/// The part of a run that compares the members with the stored status.
pub(super) struct Inspector<'a> {
    run: &'a Run,
    sets: &'a Sets,
    clock: &'a SharedClock,
    storage: SetStorage<'a>,
    actions: MemberActions<'a>,
    drift: DriftEvents<'a>,
    waits: Waits<'a>,
    recorder: OutcomeRecorder<'a>,
}

impl<'a> Inspector<'a> {
    pub(super) fn new(context: &SetContext<'a>) -> Self {
        Self {
            run: context.run,
            sets: context.sets,
            clock: context.clock,
            storage: SetStorage::new(context),
            actions: MemberActions::new(context).watching(context.sets),
            drift: DriftEvents::new(context),
            waits: Waits::new(context),
            recorder: OutcomeRecorder::new(context),
        }
    }

    /// Reads the members whose state is unknown, and publishes the status.
    pub(super) async fn update_status(
        &self,
        set: &mut LiveSet,
        owner: &RunMember,
        why: Unattended,
    ) -> Result<(), Fault> {
        let before = set.stored.status().cloned().unwrap_or_default();
        if let Some(State::Deleting | State::Kept) = State::of(&before) {
            let counts = MemberCounts {
                deleting: before.objects,
                ..MemberCounts::default()
            };
            return self.storage.publish(set, before, counts).await;
        }
        set.recall_expectations(self.sets.key.get().await?);
        set.retry_unserved_kinds();
        let mut unreadable = self.read_unknown(set).await?;
        if self.waits.end_futile(set).await? {
            unreadable = self.read_unknown(set).await?;
        }
        let survey = Survey::of(set, &unreadable, &before);
        let states = Vec::from_iter(
            survey
                .unready
                .iter()
                .map(|member| MemberState::parse(&member.state).unwrap_or(MemberState::Unknown)),
        );
        let state = state_of(State::of(&before), &states, !survey.drifted.is_empty(), why);
        let request = (state == State::Unconfirmed).then(|| before.waiting_for.clone());
        let mut status = status::status(state, survey.ready, &set.members, survey.unready, request);
        if HoldReason::of(&owner.object.to_value()).is_some() {
            status::mark_suspended(&mut status);
        } else if why == Unattended::NoUpkeep {
            self.drift.report_drift(set, owner, survey.drifted);
        }
        status::add_causes(&mut status, &survey.causes);
        status::complete(
            &mut status,
            &set.stored.owner,
            before.owner_generation,
            None,
            Some(&before),
            self.clock.now(),
        );
        // Only a run changes the revision, and the conditions after `Ready`.
        status.revision = before.revision;
        status
            .conditions
            .extend(before.conditions.iter().skip(1).cloned());
        set.completed.take_if(|_| status != before);
        if set.stored.completions.is_unsaved || set.stored.receipts.is_unsaved {
            self.storage.save_with(set, Some(&status)).await?;
        }
        let counts = counts(status.ready, &states);
        self.storage.publish(set, status, counts).await?;
        // No watch reports the end of an outage, so the caller must retry.
        unreadable
            .into_values()
            .find(|fault| fault.kind.is_outage())
            .map_or(Ok(()), Err)
    }

    /// Watches the members, and reads those whose state is unknown.
    async fn read_unknown(&self, set: &mut LiveSet) -> Result<Unreadable, Fault> {
        if !set.is_watched {
            match permissions::check_watches(self.run, &set.members, &self.sets.kinds).await {
                Ok(()) => watch_members(self.sets, set).await?,
                Err(fault) => {
                    return Ok(set
                        .members
                        .inventory()
                        .map(|(key, _)| (key.clone(), fault.clone()))
                        .collect());
                }
            }
        }
        let unknown = set.members.iter().filter(|(key, known)| {
            known.member.is_some()
                && set.members.leftover(key).is_none()
                && known.observation.found == Presence::Unknown
        });
        // A read does not depend on the goal.
        let goal = Goal::Empty(TerminationPolicy::DoNotTerminate, None);
        let reads =
            Vec::from_iter(unknown.filter_map(|(key, _)| {
                PreparedAction::new(&Action::Observe(key.clone()), set, goal)
            }));
        let reads = stream::iter(reads).map(|read| async move {
            (read.key.clone(), self.actions.perform(read, async {}).await)
        });
        let mut reads = reads.buffer_unordered(self.run.configurator().concurrency);
        let mut unreadable = Unreadable::new();
        while let Some((key, outcome)) = reads.next().await {
            match outcome {
                Err(fault) if fault.kind == FaultKind::ApiServerUnavailable => return Err(fault),
                Err(fault) | Ok((_, ActionOutcome::Rejected(fault))) => {
                    drop(unreadable.insert(key, fault))
                }
                Ok((_, outcome)) => self.recorder.record(set, &key, outcome),
            }
        }
        Ok(unreadable)
    }
}

impl Survey {
    fn of(set: &LiveSet, unreadable: &Unreadable, before: &ObjectSetStatus) -> Self {
        let mut survey = Self {
            causes: before
                .causes
                .iter()
                .map(|listed| (listed.object.clone(), listed.cause.clone()))
                .collect(),
            ..Self::default()
        };
        // The items that no member claims stay. They are entries that never got a member.
        let mut earlier = before.members.clone();
        let mut members = Vec::from_iter(set.members.inventory());
        members.sort_unstable_by_key(|(key, _)| *key);
        for (key, member) in members {
            let object = key.to_string();
            let listed = earlier
                .extract_if(.., |listed| listed.object == object)
                .next();
            let Some(finding) = unreadable
                .get(key)
                .map(Finding::Unreadable)
                .or_else(|| finding(set, key, member))
            else {
                continue;
            };
            if let Finding::Changed | Finding::Deleted = finding {
                survey.drifted.insert(key.clone());
            }
            let held = match set
                .members
                .standing(key)
                .and_then(|standing| standing.rollout.as_ref())
            {
                Some(Rollout::Held(reason)) => Some(Health::Waiting(reason.clone())),
                Some(Rollout::Open) | None => None,
            };
            let finding = match (finding, &held) {
                (Finding::Checked(Health::Ready), Some(held)) => Finding::Checked(held),
                (finding, _) => finding,
            };
            match finding.verdict(
                listed
                    .as_ref()
                    .and_then(|listed| MemberState::parse(&listed.state)),
            ) {
                Verdict::Ready => survey.ready += 1,
                Verdict::AsBefore => survey.unready.extend(listed),
                Verdict::Unready(state, reason, cause) => {
                    survey.causes.remove(&object);
                    survey
                        .causes
                        .extend(cause.map(|cause| (object.clone(), cause)));
                    survey.unready.push(MemberStatus {
                        object,
                        entry: member.facts.entry.clone(),
                        state: state.name().to_owned(),
                        waits_for: String::new(),
                        reason: status::truncated(&reason),
                    });
                }
            }
        }
        survey.unready.extend(earlier);
        survey
    }
}

/// Returns what the host knows about a member, or `None` if the member has lost its entry and is gone.
fn finding<'a>(set: &'a LiveSet, key: &MemberKey, member: &Member) -> Option<Finding<'a>> {
    let known = set.members.get(key)?;
    let found = &known.observation.found;
    if member.removed_in.is_some() {
        return (*found != Presence::Absent).then_some(Finding::Leaving);
    }
    let receipt = set.stored.receipts.get(&member.nonce);
    let has_entries = set.desired.is_some();
    Some(match found {
        _ if receipt
            .expects
            .as_ref()
            .is_some_and(|expects| expects.is_pending) =>
        {
            Finding::Pending
        }
        Presence::Present(present) if !present.is_terminating => {
            let is_replaced = member.uid.as_ref().is_some_and(|uid| *uid != present.uid);
            if is_replaced && !has_entries || set.falls_short(key, present) {
                Finding::Changed
            } else if has_entries || receipt.expects.is_some() {
                Finding::Checked(&present.health)
            } else {
                Finding::Presumed(&present.health)
            }
        }
        _ if known.is_done || !has_entries && set.stored.completions.has(&member.nonce) => {
            Finding::Checked(&Health::Ready)
        }
        _ if member.uid.is_none() || receipt.failed.is_some() => Finding::Pending,
        _ => Finding::Deleted,
    })
}

fn counts(ready: u32, unready: &[MemberState]) -> MemberCounts {
    let mut counts = MemberCounts {
        ready,
        ..MemberCounts::default()
    };
    for state in unready {
        *match state {
            MemberState::Unknown | MemberState::Writing | MemberState::Waiting => {
                &mut counts.waiting
            }
            MemberState::Blocked => &mut counts.blocked,
            MemberState::Failed => &mut counts.failed,
            MemberState::Deferred | MemberState::Deleting => &mut counts.deleting,
        } += 1;
    }
    counts
}
