//! Deletes the members of a deleted owner.
//!
//! A *set* consists of the objects, keys and secrets (its *members*) that should exist for one watched object (its *owner*).

use std::sync::Arc;
use std::time::Duration;

use configurator_cluster::objects::text;
use configurator_core::desired::marks;
use configurator_core::fault::{Fault, Reaction};
use configurator_core::graph::deletion::TerminationPolicy;
use configurator_core::graph::member::MemberKey;
use configurator_core::request::ObjectRef;
use configurator_core::run::{RunMember, SetOutcome};
use serde_json::Value;

use super::SetRun;
use super::last_word::{Question, Reply};
use crate::sets::abandonment::{self, Abandonment};
use crate::sets::actions::MemberActions;
use crate::sets::context::SetContext;
use crate::sets::faults::failed;
use crate::sets::inventory::word::Word;
use crate::sets::leftovers;
use crate::sets::live::LiveSet;
use crate::sets::namespaces::outlive_namespace;
use crate::sets::outcome::AttemptEnd;
use crate::sets::owner::inventory_owner;
use crate::sets::planning::{Goal, HoldReason};
use crate::sets::policy::policy_of;
use crate::sets::pre_terminate::{POLL_INTERVAL, PreTerminate, PreTerminator, Preparation};
use crate::sets::registry::{Inbox, TakenSet};
use crate::sets::states::State;
use crate::sets::status;
use crate::sets::turn::Attempt;
use crate::telemetry::metrics::MemberCounts;

/// The interval at which the host retries the cleanup after an owner that is gone.
const CLEANUP_INTERVAL: Duration = Duration::from_secs(20);

/// How far a deletion has come.
pub(crate) enum Deleting {
    /// No more progress is possible for now.
    Ended(SetOutcome),
    /// The caller must ask the handler, and pass its reply.
    Asks(Box<Question>),
}

/// The moment at which a deletion turns to its set.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Moment {
    /// The set only hears the handler, and waits under `DoNotTerminate`. A cleanup may remove what the handler reads.
    BeforeCleanup,
    /// The members go.
    AfterCleanup,
}

impl From<SetOutcome> for Deleting {
    fn from(outcome: SetOutcome) -> Self {
        Self::Ended(outcome)
    }
}

impl SetRun<'_> {
    /// Deletes the members of a deleted owner until no more progress is possible for now. Keeps the members of an owner that still exists,
    /// unless its Configurator is being deleted.
    pub(crate) async fn delete_members(&self, moment: Moment, reply: Option<Reply>) -> Deleting {
        let Some(owner) = self.context.run.members().first() else {
            return SetOutcome::Ready(Vec::new()).into();
        };
        match self.try_delete_members(owner, moment, reply).await {
            Ok(deleting) => deleting,
            Err(fault)
                if moment == Moment::BeforeCleanup
                    && Box::pin(self.may_clean_up_despite(&fault, owner)).await =>
            {
                SetOutcome::Ready(Vec::new()).into()
            }
            Err(fault) => self.outcome(Err(fault)).into(),
        }
    }

    async fn try_delete_members(
        &self,
        member: &RunMember,
        moment: Moment,
        reply: Option<Reply>,
    ) -> Result<Deleting, Fault> {
        let SetContext { run, sets, .. } = self.context;
        let live = self.owners.get(member).await?;
        let teardown = run.configurator().teardown();
        let is_alive = live
            .as_ref()
            .is_some_and(|live| live.metadata.deletion_timestamp.is_none());
        let is_early = moment == Moment::BeforeCleanup;
        if is_early && (is_alive || live.is_none()) {
            return Ok(SetOutcome::Ready(Vec::new()).into());
        }
        // A preview may assume the deletion of an owner that still exists.
        if is_alive && teardown.is_none() && self.context.journal.is_none() {
            // The owner still exists, but the Configurator no longer selects it.
            Box::pin(self.report_untended(member)).await?;
            sets.forget(&member.uid);
            return Ok(SetOutcome::Ready(Vec::new()).into());
        }
        if !is_alive
            && live
                .iter()
                .flat_map(|live| &live.metadata.finalizers)
                .flatten()
                .any(|name| name == crate::watching::watched::ORPHAN)
        {
            sets.set_orphaning(&member.uid, true);
        }
        if live.is_none()
            && self.context.journal.is_none()
            && !sets.has_inventory(&member.key, &member.uid).await?
        {
            // The owner had no set, or someone has released both.
            self.discard_remains(member).await?;
            return Ok(SetOutcome::Ready(Vec::new()).into());
        }
        let is_namespace = run.configurator().has_namespace_sets();
        let stand_in = match is_namespace && live.is_none() {
            true => Some(self.owners.stand_in(member).await?),
            false => None,
        };
        // If the owner no longer exists, use its last observed state.
        let object = live.and_then(|live| serde_json::to_value(live).ok());
        let exists = object.is_some();
        let object = object.unwrap_or_else(|| member.object.to_value());
        if let Some(reason) = stand_in
            .iter()
            .chain([&object])
            .find_map(abandonment::reason_of)
        {
            if !is_early {
                Abandonment::new(&self.context)
                    .abandon(member, &reason)
                    .await?;
            }
            return Ok(SetOutcome::Ready(Vec::new()).into());
        }
        if is_alive && teardown.is_some_and(|teardown| teardown.keeps_members) {
            Abandonment::new(&self.context)
                .abandon(member, "its Configurator is being deleted")
                .await?;
            return Ok(SetOutcome::Ready(Vec::new()).into());
        }
        if is_alive
            && teardown.is_some()
            && let Some(outcome) = Box::pin(self.follow_parent(member, &object)).await?
        {
            return Ok(outcome.into());
        }
        let owner = inventory_owner(run, member);
        let TakenSet {
            live,
            mut idle,
            inbox,
        } = sets.take(&member.key, &member.uid);
        let remembered = idle.as_mut().and_then(|idle| idle.inventory.take());
        let mut set = match (live, remembered) {
            (Some(live), _) => live,
            // Nothing watches an inventory, so one that has been idle must not decide a deletion unchecked.
            (None, Some(inventory)) if sets.inventories.is_current(&inventory.0).await? => {
                self.storage.reopen(*inventory)
            }
            (None, _) => self.storage.load(&owner).await?,
        };
        if let Some(idle) = idle {
            sets.restore(*idle, &mut set, self.context.clock.now());
        }
        self.storage.stamp(&mut set).await?;
        set.start_termination();
        set.retry_unserved_kinds();
        if !is_alive
            && set.stored.word != Word::Orphaned
            && (!set.stored.notes.witnessed.is_empty() || set.has_data())
            && sets.inventories.is_orphaned(&owner).await?
        {
            sets.set_orphaning(&member.uid, true);
        }
        self.note_orphaning(member, &mut set).await?;
        if exists
            && let Some(question) =
                Box::pin(self.hear_owner(&mut set, (member, &object), reply)).await?
        {
            // The handler may read the members.
            self.put(set, &inbox, AttemptEnd::Waiting(None));
            return Ok(Deleting::Asks(Box::new(question)));
        }
        let policy = policy_of(&set.stored.termination_policy, &object);
        let is_protected = policy == TerminationPolicy::DoNotTerminate && !is_namespace;
        // No watch shows an edit of such an owner, or that someone has released the set of one that is gone.
        let is_watched = exists
            && sets
                .surroundings
                .is_watched(&run.configurator().key, &object);
        let look_at = (!is_watched).then(|| self.context.clock.now().after(CLEANUP_INTERVAL));
        if is_early && !is_protected {
            self.put(set, &inbox, AttemptEnd::Waiting(None));
            return Ok(SetOutcome::Ready(Vec::new()).into());
        }
        if is_early && set.members.inventory().next().is_none() {
            self.publish_state(&mut set, State::Kept, status::PROTECTED)
                .await?;
            self.put(set, &inbox, AttemptEnd::Waiting(None));
            return Ok(SetOutcome::Waiting { wake_at: look_at }.into());
        }
        let Some(stand_in) = stand_in else {
            let outcome = self
                .terminate(member, (set, &inbox), &object, policy)
                .await?;
            return Ok(Deleting::Ended(match outcome {
                SetOutcome::Waiting { wake_at: None } => SetOutcome::Waiting { wake_at: look_at },
                outcome => outcome,
            }));
        };
        outlive_namespace(&mut set, &stand_in);
        self.storage.save(&mut set).await?;
        let was_suspended = HoldReason::of(&object).is_some()
            || set.stored.status().and_then(State::of) == Some(State::Suspended);
        if was_suspended || policy == TerminationPolicy::DoNotTerminate {
            // Nobody can lift these protections any more.
            Abandonment::new(&self.context).abandon(
                member,
                "its Namespace is gone, and the set was suspended or had the policy DoNotTerminate",
            )
            .await?;
            return Ok(SetOutcome::Ready(Vec::new()).into());
        }
        // Wait instead of failing, so that an annotation on the ObjectSet takes effect soon.
        let retry_at = self.context.clock.now().after(CLEANUP_INTERVAL);
        Ok(Deleting::Ended(
            match self
                .terminate(member, (set, &inbox), &object, policy)
                .await?
            {
                SetOutcome::Failed(failure) => {
                    let name = sets.inventories.name_of(&owner);
                    self.events.warn("CleanupFailed", format!("the Namespace is gone, so annotate the ObjectSet {name} to skip `pre-terminate` or to abandon the set; the host retries: {}", failure.fault));
                    SetOutcome::Waiting {
                        wake_at: Some(retry_at),
                    }
                }
                SetOutcome::Waiting { wake_at } => SetOutcome::Waiting {
                    wake_at: wake_at.or(Some(retry_at)),
                },
                outcome => outcome,
            },
        ))
    }

    /// Leaves a live owner of a deleted Configurator to the set that has it as a member. Returns `None` if no such set has a say.
    async fn follow_parent(
        &self,
        member: &RunMember,
        object: &Value,
    ) -> Result<Option<SetOutcome>, Fault> {
        let configurator = self.context.run.configurator();
        if let Some((namespace, name)) =
            marks::annotation(object, marks::OBJECT_SET).and_then(|it| it.split_once('/'))
        {
            let (namespace, name) = (namespace.to_owned(), name.to_owned());
            let is_reachable = [&*namespace, ""].contains(&&*configurator.key.namespace);
            let parent = match is_reachable {
                true => {
                    (self
                        .context
                        .sets
                        .inventories
                        .get(&ObjectRef { namespace, name }))
                    .await?
                }
                false => None,
            };
            let has_say = parent.is_some_and(|it| {
                it.spec.configurator.uid == configurator.uid && it.spec.owner.uid != member.uid
            });
            let wake_at = Some(self.context.clock.now().after(POLL_INTERVAL));
            return Ok(has_say.then_some(SetOutcome::Waiting { wake_at }));
        }
        let key = MemberKey::Kubernetes {
            group: configurator.watch.group.clone(),
            kind: configurator.watch.kind.clone(),
            namespace: member.key.namespace.clone(),
            name: member.key.name.clone(),
        };
        if !MemberActions::new(&self.context).was_retained(&key).await? {
            return Ok(None);
        }
        let reason = "its Configurator is being deleted, and another set has retained it";
        Abandonment::new(&self.context)
            .abandon(member, reason)
            .await?;
        Ok(Some(SetOutcome::Ready(Vec::new())))
    }

    /// Saves that the members of an owner stay, if its deletion has asked for that. The next host could not find it out.
    async fn note_orphaning(&self, member: &RunMember, set: &mut LiveSet) -> Result<(), Fault> {
        if self.context.sets.is_orphaning(&member.uid) && set.stored.exists() {
            set.members.retain_all();
            set.stored.pre_terminate = PreTerminate::default();
            set.stored.set_word(Word::Orphaned);
            self.storage.save(set).await?;
        }
        Ok(())
    }

    /// Makes the status of a set say that it is no longer current.
    async fn report_untended(&self, member: &RunMember) -> Result<(), Fault> {
        let SetContext { run, sets, .. } = self.context;
        let mut set = match sets.take(&member.key, &member.uid).live {
            Some(live) => live,
            None => self.storage.load(&inventory_owner(run, member)).await?,
        };
        // Only the state remembers the suspension of a Namespace that is gone.
        let state = set.stored.status().and_then(State::of);
        if !set.stored.exists() || matches!(state, Some(State::Untended | State::Suspended)) {
            return Ok(());
        }
        let reason = "the owner no longer matches spec.watch, so nobody updates or repairs the members; they stay until the owner is deleted";
        self.publish_state(&mut set, State::Untended, reason)
            .await?;
        self.events.warn("SetUntended", reason.to_owned());
        Ok(())
    }

    /// Publishes a status that does not depend on the members.
    async fn publish_state(
        &self,
        set: &mut LiveSet,
        state: State,
        reason: &str,
    ) -> Result<(), Fault> {
        let before = set.stored.status().cloned().unwrap_or_default();
        let reason = Some(reason.to_owned());
        let mut status = status::status(state, 0, &set.members, Vec::new(), reason);
        status::complete(
            &mut status,
            &set.stored.owner,
            before.owner_generation,
            None,
            Some(&before),
            self.context.clock.now(),
        );
        status.revision = before.revision;
        (self.storage.publish(set, status, MemberCounts::default())).await
    }

    /// Removes what the host still keeps for a deleted owner that has no inventory.
    pub(crate) async fn discard_remains(&self, member: &RunMember) -> Result<(), Fault> {
        let run = self.context.run;
        if run.configurator().undo().is_some() {
            self.histories.delete(&member.uid).await?;
        }
        self.storage.discard(&inventory_owner(run, member)).await
    }

    /// Sends the requests of `pre-terminate`, and deletes the members and then the inventory.
    async fn terminate(
        &self,
        member: &RunMember,
        (mut set, inbox): (Box<LiveSet>, &Inbox),
        object: &Value,
        policy: TerminationPolicy,
    ) -> Result<SetOutcome, Fault> {
        let hold = HoldReason::of(object);
        let had_members = !set.members.is_empty();
        let mut has_running_job = false;
        let preparation = match hold.is_some() || policy == TerminationPolicy::DoNotTerminate {
            true => Preparation::Done,
            false => {
                let (mut redactor, secrets) = (
                    self.context.redactor.clone(),
                    &set.stored.pre_terminate.secrets,
                );
                Arc::make_mut(&mut redactor).learn_needles(secrets.iter());
                if let Some(journal) = self.context.journal {
                    journal.learn(|redactor| redactor.learn_needles(secrets.iter()));
                }
                let redacting = SetContext {
                    redactor: &redactor,
                    ..self.context
                };
                let terminator = PreTerminator::new(&redacting);
                let preparation = terminator.send(&mut set, object).await?;
                if let Preparation::Done = preparation {
                    Box::pin(leftovers::leave_behind(&self.context, &mut set)).await?;
                    has_running_job =
                        Box::pin(terminator.end_jobs(&set, (policy, self.context.clock.now())))
                            .await?;
                }
                preparation
            }
        };
        let goal = Goal::Empty(policy, preparation.reason());
        let mut outcome = Attempt::new(&self.context)
            .execute(&mut set, inbox, goal, hold)
            .await?;
        match preparation {
            Preparation::Done if !has_running_job || !matches!(outcome, AttemptEnd::Waiting(_)) => {
            }
            Preparation::Done | Preparation::Waiting(_) => {
                outcome = AttemptEnd::Waiting(Some(self.context.clock.now().after(POLL_INTERVAL)))
            }
            Preparation::Failed(failure) => {
                self.put(set, inbox, outcome);
                return Ok(SetOutcome::Failed(failure));
            }
        }
        if policy == TerminationPolicy::DoNotTerminate
            && !set.members.is_empty()
            && !self.context.run.configurator().has_namespace_sets()
        {
            self.report_protection(member);
        }
        if let AttemptEnd::Complete = outcome {
            // Some requests wait until the members are gone.
            if had_members && !set.stored.pre_terminate.next(false).is_empty() {
                return Box::pin(self.terminate(member, (set, inbox), object, policy)).await;
            }
            if set.stored.has_history {
                self.histories.delete(&member.uid).await?;
            }
            if !set.stored.notes.witnessed.is_empty() {
                // This removes the records of the nested owners that have left nothing.
                Box::pin(MemberActions::new(&self.context).left_data()).await?;
            }
            self.storage.delete(&mut set).await?;
            match text(object, "/metadata/deletionTimestamp") {
                "" => self.context.sets.forget(&member.uid),
                _ if self.context.journal.is_some() => self.context.sets.forget(&member.uid),
                _ => self.context.sets.end(&member.uid),
            }
            return Ok(SetOutcome::Ready(Vec::new()));
        }
        Ok(match self.put(set, inbox, outcome) {
            AttemptEnd::Complete => SetOutcome::Ready(Vec::new()),
            AttemptEnd::Waiting(wake_at) => SetOutcome::Waiting { wake_at },
            AttemptEnd::Failed(fault) => failed(fault, Reaction::Restart),
        })
    }
}
