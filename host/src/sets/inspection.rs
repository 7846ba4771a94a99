//! Inspects a set that no handler currently maintains. Reads the members and reports external changes to them.
//!
//! A *set* consists of the objects, keys and secrets (its *members*) that should exist for one watched object (its *owner*).

use std::collections::{BTreeSet, HashMap};

use configurator_core::fault::{Fault, FaultKind};
use configurator_core::graph::deletion::TerminationPolicy;
use configurator_core::graph::member::{Member, MemberKey};
use configurator_core::graph::observation::{Health, Presence};
use configurator_core::graph::plan::Action;
use configurator_core::plan::Failure;
use configurator_core::run::RunMember;
use futures::{StreamExt as _, stream};

use super::actions::{ActionOutcome, PreparedAction};
use super::findings::{Finding, Unattended, Verdict, state_of};
use super::live::LiveSet;
use super::reconcile::SetRun;
use super::registry::TakenSet;
use super::states::{MemberState, State};
use super::turn::{Goal, HoldReason};
use super::{permissions, status};
use crate::resource::Cause;
use crate::resource::object_set::{MemberStatus, ObjectSetStatus};
use crate::telemetry::events::HostEvent;
use crate::telemetry::metrics::MemberCounts;

/// The number of times that one inspection starts over because members have changed meanwhile.
const MAX_ROUNDS: usize = 8;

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

impl SetRun<'_> {
    /// Brings the status of the owner's set up to date, if the owner has a set. Writes no member.
    ///
    /// # Errors
    /// Fails if the host cannot read the inventory or write the status of the set.
    pub(crate) async fn inspect(self, why: Unattended) -> Result<(), Failure> {
        let inspected = self.try_inspect(why).await;
        inspected.map_err(|fault| self.failure(fault))
    }

    async fn try_inspect(self, why: Unattended) -> Result<(), Fault> {
        let Some(owner) = self.run.members().first() else {
            return Ok(());
        };
        if !self.sets.is_inspectable(&owner.key, &owner.uid).await? {
            return Ok(());
        }
        for _ in 0..MAX_ROUNDS {
            let TakenSet { live, inbox, .. } = self.sets.take(&owner.key, &owner.uid);
            let mut set = match live {
                Some(live) => live,
                None => self.load(&self.owner_of(owner)).await?,
            };
            let redactor = set.redactor.as_ref().unwrap_or(self.redactor).clone();
            let redacting = SetRun {
                redactor: &redactor,
                ..self
            };
            redacting.update_status(&mut set, owner, why).await?;
            set.forget_failures();
            if !self.sets.put(set, &inbox, self.clock.now()) {
                break;
            }
        }
        Ok(())
    }

    async fn update_status(
        self,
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
            return self.publish(set, before, counts).await;
        }
        set.recall_expectations(self.sets.key.get().await?);
        set.retry_unserved_kinds();
        let mut unreadable = self.read_unknown(set).await?;
        if self.end_futile_waits(set).await? {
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
            self.report_drift(set, owner, survey.drifted);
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
            self.save_with(set, Some(&status)).await?;
        }
        let counts = counts(status.ready, &states);
        self.publish(set, status, counts).await?;
        // No watch reports the end of an outage, so the caller must retry.
        unreadable
            .into_values()
            .find(|fault| fault.kind.is_outage())
            .map_or(Ok(()), Err)
    }

    /// Watches the members, and reads those whose state is unknown.
    async fn read_unknown(self, set: &mut LiveSet) -> Result<Unreadable, Fault> {
        if !set.is_watched {
            match permissions::check_watches(self.run, &set.members, &self.sets.kinds).await {
                Ok(()) => self.watch(set).await?,
                Err(fault) => {
                    return Ok(set
                        .members
                        .inventory()
                        .map(|(key, _)| (key.clone(), fault.clone()))
                        .collect());
                }
            }
        }
        let unknown = set.members.iter().filter(|(_, known)| {
            known.member.is_some() && known.observation.found == Presence::Unknown
        });
        // A read does not depend on the goal.
        let goal = Goal::Empty(TerminationPolicy::DoNotTerminate, None);
        let reads =
            Vec::from_iter(unknown.filter_map(|(key, _)| {
                PreparedAction::new(&Action::Observe(key.clone()), set, goal)
            }));
        let reads = stream::iter(reads).map(|read| async move {
            (
                read.key.clone(),
                self.watching_actions().perform(read, async {}).await,
            )
        });
        let mut reads = reads.buffer_unordered(self.run.configurator().concurrency);
        let mut unreadable = Unreadable::new();
        while let Some((key, outcome)) = reads.next().await {
            match outcome {
                Err(fault) if fault.kind == FaultKind::ApiServerUnavailable => return Err(fault),
                Err(fault) | Ok((_, ActionOutcome::Rejected(fault))) => {
                    drop(unreadable.insert(key, fault))
                }
                Ok((_, outcome)) => self.on_action_outcome(set, &key, outcome),
            }
        }
        Ok(unreadable)
    }

    /// Publishes an Event for each member that another client changed or deleted, once per drift.
    fn report_drift(self, set: &mut LiveSet, owner: &RunMember, drifted: BTreeSet<MemberKey>) {
        for key in drifted.difference(&set.drifted) {
            let found = set.members.get(key).map(|known| &known.observation.found);
            let verb = match found {
                Some(Presence::Present(present)) if !present.is_terminating => "changed",
                _ => "deleted",
            };
            self.publisher.emit(self.redactor.pass(HostEvent {
                action: key.to_string(),
                ..HostEvent::warning(
                    self.subject(owner),
                    "Drifted",
                    format!("{key} was {verb} externally; the host does not repair it, because the object's current phase has no upkeep handler"),
                )
            }));
        }
        set.drifted = drifted;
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
            if is_replaced && !has_entries || set.needs_write(key, present) {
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
        _ if member.uid.is_none() => Finding::Pending,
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
