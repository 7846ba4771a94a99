//! Does what must precede the deletion of a member that holds [data](configurator_core::graph::data), or keeps that member.

use configurator_cluster::objects::text;
use configurator_core::desired::last_word::Authority;
use configurator_core::desired::{DesiredEntry, marks};
use configurator_core::fault::Fault;
use configurator_core::graph::data::{self, Holding, LastEntry, Leaving};
use configurator_core::graph::deletion::TerminationPolicy;
use configurator_core::graph::entry::{OnDelete, OnExisting};
use configurator_core::graph::member::MemberKey;
use configurator_core::graph::observation::Presence;

use super::actions::{ActionOutcome, Entry, MemberActions, PreparedAction};
use super::faults::invalid;
use super::inventory::word::Word;
use super::kinds::ServedKind;
use super::live::{CompiledSet, LiveSet};
use super::planning::Goal;
use super::snapshot::ReadSource;
use super::transient::is_transient;
use super::updates::Update;

/// What a set knows about a member that it is about to delete for good.
pub(super) struct Farewell {
    pub(super) leaving: Leaving,
    pub(super) last: LastEntry,
    /// The newest entry, if the set has one.
    pub(super) entry: Option<Entry>,
    /// False if that entry may only add protection.
    pub(super) may_drop: bool,
    is_key: bool,
    /// A member with data that remains in the set of a pruned key.
    user: Option<MemberKey>,
    is_nested: bool,
    is_terminating: bool,
}

impl CompiledSet {
    /// Returns whether an entry describes a key. Any Secret of a chart may have a password that only the release knows.
    pub(super) fn declares_key(&self, key: &MemberKey, entry: &DesiredEntry) -> bool {
        data::is_key(key, entry) || self.is_of_chart && !is_transient(&entry.name)
    }
}

impl LiveSet {
    /// Returns whether a secret may be the only key to some data. In doubt, it is.
    pub(super) fn is_key(&self, key: &MemberKey) -> bool {
        let declared = (self.desired.as_ref())
            .and_then(|desired| Some(desired.declares_key(key, desired.entry_of(key)?.0)));
        let member = (self.members.get(key)).and_then(|known| known.member.as_ref());
        let noted = member.and_then(|member| self.stored.receipts.get(&member.nonce).is_key);
        declared == Some(true) || noted.or(declared).unwrap_or(true)
    }

    /// Returns whether a member is a volume that stays only because it has lost its entry.
    pub(super) fn is_pruned_volume(&self, key: &MemberKey) -> bool {
        let member = self
            .members
            .get(key)
            .and_then(|known| known.member.as_ref());
        key.is_volume()
            && member
                .is_some_and(|it| it.removed_in.is_some() && it.facts.on_delete != OnDelete::Retain)
    }

    /// Returns whether a member is a volume or a key that outlives its deleted owner, unless all members do.
    pub(super) fn leaves_data(&self, key: &MemberKey) -> bool {
        self.stored.is_terminating
            && self.stored.word != Word::Orphaned
            && (key.is_volume() || key.group_kind() == ("", "Secret") && self.is_key(key))
    }

    /// Returns whether an entry or a member holds data, or is a key.
    pub(super) fn has_data(&self) -> bool {
        self.members.iter().any(|(key, _)| match Holding::of(key) {
            Holding::Nothing => false,
            Holding::Secret => self.is_key(key),
            _ => true,
        })
    }

    /// Notes the keys among the members that leave in an attempt.
    pub(super) fn note_leaving_keys(&mut self, goal: Goal<'_>) {
        let has_entry = |key| {
            matches!(goal, Goal::Desired(..))
                && (self.desired.as_ref()).is_some_and(|desired| desired.entry_of(key).is_some())
        };
        let secrets =
            (self.members.inventory()).filter(|(key, _)| Holding::of(key) == Holding::Secret);
        let secrets = secrets.map(|(key, _)| (key.clone(), self.is_key(key) && !has_entry(key)));
        for (key, is_key) in Vec::from_iter(secrets) {
            (self.members).change_standing(&key, |standing| standing.is_key = is_key);
        }
    }

    /// Returns how a member with this digest relates to the newest answer.
    pub(super) fn last_entry(&self, key: &MemberKey, digest: Option<&str>) -> LastEntry {
        let member = (self.members.get(key)).and_then(|known| known.member.as_ref());
        let expects = member.and_then(|it| self.stored.receipts.get(&it.nonce).expects.clone());
        match (self.desired.as_ref()).and_then(|desired| desired.entry_of(key)) {
            Some((entry, _)) if entry.on_existing == OnExisting::CreateOnly => LastEntry::Written,
            Some((_, entry)) if digest == Some(&entry.digest) => LastEntry::Written,
            Some(_) if self.answer.authority == Authority::Replaces => LastEntry::Due,
            Some(_) => LastEntry::Doubtful,
            None if expects.is_some_and(|expects| expects.is_pending) => LastEntry::Doubtful,
            None => LastEntry::Written,
        }
    }

    /// Returns `None` for a member that holds no data.
    pub(super) fn farewell(
        &self,
        key: &MemberKey,
        policy: TerminationPolicy,
    ) -> Option<Box<Farewell>> {
        let (known, seen) = (self.members.get(key)?, self.seen.get(key));
        let is_key = self.members.standing(key).is_some_and(|it| it.is_key);
        let is_nested = seen.is_some_and(|seen| seen.is_nested_owner);
        if !is_key && !is_nested && !matches!(Holding::of(key), Holding::Claims | Holding::Custom) {
            return None;
        }
        let is_pruned = known.member.as_ref()?.removed_in.is_some();
        let entries = (self.desired.iter()).filter(|_| is_key && !self.stored.is_terminating);
        let mut others = entries.flat_map(|desired| desired.members().map(|(_, key, _)| key));
        Some(Box::new(Farewell {
            user: others.find(|key| Holding::of(key).needs_keys()).cloned(),
            leaving: Leaving { policy, is_pruned },
            last: self.last_entry(key, seen.and_then(|seen| seen.digest.as_deref())),
            entry: Entry::of(self, key),
            may_drop: self.answer.may_drop,
            is_key,
            is_nested,
            is_terminating: matches!(&known.observation.found, Presence::Present(it) if it.is_terminating),
        }))
    }
}

impl MemberActions<'_> {
    /// Returns the outcome that keeps a key, if its data stays.
    pub(super) async fn check_key(
        self,
        key: &MemberKey,
        farewell: Option<&Farewell>,
    ) -> Result<Option<ActionOutcome>, Fault> {
        let Some(farewell) = farewell.filter(|it| it.is_key && !self.is_hurried(key)) else {
            return Ok(None);
        };
        let data = match &farewell.user {
            Some(user) => Some(user.clone()),
            None => self.left_data().await?,
        };
        let Some(data) = data else { return Ok(None) };
        if key.partition().is_some() {
            self.record_left(key).await?;
        }
        let reason = format!("the data of {data} stays, and may need it");
        self.keep(key, &reason).await.map(Some)
    }

    /// Returns the outcome that takes the place of a deletion, or `None` if the host may now delete the object.
    pub(super) async fn bid_farewell(
        self,
        (member, uid): ((&MemberKey, &ServedKind), &str),
        prepared: &PreparedAction,
        farewell: &Farewell,
    ) -> Result<Option<ActionOutcome>, Fault> {
        let key = member.0;
        if farewell.is_key {
            return self.check_key(key, Some(farewell)).await;
        }
        if Holding::of(key) == Holding::Claims {
            return self.settle_claims(member, farewell).await;
        }
        let objection = match (farewell.last, &farewell.entry) {
            (LastEntry::Due, Some(entry)) => {
                match self.write_last(member, uid, prepared, entry).await {
                    Ok(None) => None,
                    Ok(outcome) => return Ok(outcome),
                    Err(fault) if fault.kind.is_outage() || farewell.is_terminating => {
                        return Err(fault);
                    }
                    Err(fault) => Some(format!(
                        "the server refuses its newest entry: {}",
                        fault.message
                    )),
                }
            }
            (LastEntry::Doubtful, _) => Some("it may lack its newest entry".to_owned()),
            _ => None,
        };
        if !farewell.is_nested {
            return Ok(None);
        }
        self.record_left(key).await?;
        match objection {
            Some(reason) => {
                let reason = format!("it has members of its own, and {reason}");
                self.keep(key, &reason).await.map(Some)
            }
            None => Ok(None),
        }
    }

    /// Applies an entry. Returns an outcome if the member has changed meanwhile.
    async fn write_last(
        self,
        member: (&MemberKey, &ServedKind),
        uid: &str,
        prepared: &PreparedAction,
        entry: &Entry,
    ) -> Result<Option<ActionOutcome>, Fault> {
        let update = Update::new(self, member, entry, uid)?;
        match update.run(prepared, false, false).await? {
            ActionOutcome::Observed(Some(written), ReadSource::Write)
            | ActionOutcome::Repaired(written, _) => {
                match marks::digest_of(&written) == Some(&entry.digest)
                    && text(&written, "/metadata/uid") == uid
                {
                    true => Ok(None),
                    false => Err(invalid("admission has undone the write".to_owned())),
                }
            }
            ActionOutcome::Replaceable(fault, _) | ActionOutcome::Rejected(fault) => Err(fault),
            ActionOutcome::Unrepaired(..) => Err(invalid("a field is immutable".to_owned())),
            outcome => Ok(Some(outcome)),
        }
    }

    /// Returns the outcome that makes the set retain a member.
    pub(super) async fn keep(self, key: &MemberKey, reason: &str) -> Result<ActionOutcome, Fault> {
        // The container of the member may go before its release.
        self.record_retained(key).await?;
        Ok(ActionOutcome::Kept(format!(
            "{key} is kept, because {reason}"
        )))
    }

    /// Returns whether Kubernetes deletes a member anyway, with its namespace.
    pub(super) fn is_hurried(self, key: &MemberKey) -> bool {
        self.surroundings.is_terminating(key.namespace())
    }
}
