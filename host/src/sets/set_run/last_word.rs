//! Brings the safeguards of a set up to its owner's [last word](configurator_core::desired::last_word), before a deletion.
//!
//! The *safeguards* are the termination policy, the `on-delete` of each member, and the requests of `pre-terminate`.

use configurator_core::desired::last_word::{
    Authority, has_new_generation, has_skipped_generation,
};
use configurator_core::fault::Fault;
use configurator_core::graph::entry::OnDelete;
use configurator_core::graph::member::{Member, MemberKey};
use configurator_core::handler::WatchEvent;
use configurator_core::run::inquiry::Silence;
use configurator_core::run::{RunMember, SetRequest};
use serde_json::{Value, json};

use super::SetRun;
use crate::sets::compile::compile_set;
use crate::sets::context::SetContext;
use crate::sets::digests::Digests;
use crate::sets::faults::invalid;
use crate::sets::inventory::word::Word;
use crate::sets::live::{CompiledSet, LiveSet};
use crate::sets::policy::{policy_of, policy_text, with_last_value};
use crate::sets::pre_terminate::{self, PreTerminator};
use crate::sets::states::State;
use crate::watching::watched::LazyObject;

/// An owner whose handler the host must ask before it deletes anything.
pub(crate) struct Question {
    /// The owner as the handler sees it, without the signs of its deletion.
    pub(crate) owner: RunMember,
    /// True if an outage must hold up the deletion.
    pub(crate) is_needed: bool,
    word: Word,
    /// False if only the handler or its other inputs may have changed. The answer then takes no safeguard away, and is optional.
    has_changed: bool,
}

/// A question, and the set with which the handler has answered it.
pub(crate) struct Reply {
    pub(crate) question: Question,
    pub(crate) set: Result<(std::sync::Arc<SetRequest>, Authority), Silence>,
}

impl SetRun<'_> {
    /// Applies a reply. Then returns the next question, or `None` if the safeguards go by this live owner.
    pub(super) async fn hear_owner(
        &self,
        set: &mut LiveSet,
        (member, live): (&RunMember, &Value),
        reply: Option<Reply>,
    ) -> Result<Option<Question>, Fault> {
        if !set.stored.exists() || set.stored.word == Word::Orphaned {
            return Ok(None);
        }
        if let Some(reply) = reply {
            self.take_reply(set, live, reply).await?;
        }
        let (owner, word) = self.without_deletion(member, live).await?;
        let has_changed = has_changed(set, live, &word);
        if has_changed || !self.context.sets.is_heard(&member.uid) {
            return Ok(Some(Question {
                is_needed: has_changed
                    || (endangered_data(set, live, |_, _| true).iter()).any(MemberKey::is_volume),
                owner,
                word,
                has_changed,
            }));
        }
        set.stored.set_word(word);
        Ok(None)
    }

    async fn take_reply(&self, set: &mut LiveSet, live: &Value, reply: Reply) -> Result<(), Fault> {
        let Question {
            word,
            has_changed,
            owner,
            ..
        } = reply.question;
        let revised = match reply.set {
            Ok((request, authority)) => {
                self.revise(set, live, &request, (authority, has_changed))
                    .await?
            }
            Err(silence) => Err(silence),
        };
        if let (Err(silence), true) = (revised, has_changed) {
            let endangered = endangered_data(set, live, |_, _| true);
            let retained = retain(set, &endangered);
            let retained = retained.map_or(String::new(), |text| format!(", but {text}"));
            self.events.warn(
                "SetOutdated",
                format!("the deletion follows the stored set{retained}. The object has changed since that set, and its handler {silence}"),
            );
        }
        set.stored.set_word(word);
        self.storage.save(set).await?;
        self.context.sets.set_heard(&owner.uid);
        Ok(())
    }

    /// Returns the owner as the handler sees it, and its word.
    async fn without_deletion(
        &self,
        member: &RunMember,
        live: &Value,
    ) -> Result<(RunMember, Word), Fault> {
        let SetContext { run, sets, .. } = self.context;
        let mut alive = live.clone();
        let signs = json!({"deletionTimestamp": null, "deletionGracePeriodSeconds": null});
        json_patch::merge(&mut alive, &json!({"metadata": signs}));
        let alive: LazyObject =
            serde_json::from_str(&alive.to_string()).map_err(|error| invalid(error.to_string()))?;
        let observed =
            (alive.observe(run.configurator(), "")).map_err(|error| invalid(error.to_string()))?;
        let word = Word::of(sets.key.get().await?, &observed.object.to_value());
        let owner = RunMember {
            object: observed.object,
            content: observed.content,
            event: WatchEvent::Modified,
            ..member.clone()
        };
        Ok((owner, word))
    }

    /// Takes the safeguards of a returned set, unless that set is invalid. A member that it omits keeps its own, but a volume
    /// may [gain one](Self::retain_dropped_volumes).
    async fn revise(
        &self,
        set: &mut LiveSet,
        owner: &Value,
        request: &SetRequest,
        (authority, has_changed): (Authority, bool),
    ) -> Result<Result<(), Silence>, Fault> {
        let SetContext {
            run,
            sets,
            redactor,
            ..
        } = self.context;
        let digests = Digests::of(sets.key.get().await?, request);
        let compiled = compile_set(run, &sets.kinds, &set.stored.owner, request, digests).await;
        let requests = &request.set.pre_terminate;
        let checked = compiled
            .and_then(|compiled| pre_terminate::check(run, redactor, requests).map(|()| compiled));
        let compiled = match checked {
            Ok(compiled) => compiled,
            Err(fault) if fault.kind.is_outage() => return Err(fault),
            Err(fault) => return Ok(Err(Silence::Failed(fault.message))),
        };
        let of_members = if has_changed {
            authority
        } else {
            Authority::OnlyProtects
        };
        for entry in compiled.checked.graph.entries() {
            if set.members.get(&entry.key).is_some()
                && let Some(member) = &mut set.members.get_mut(&entry.key).member
            {
                member.facts.on_delete =
                    of_members.on_delete(member.facts.on_delete, entry.on_delete);
            }
        }
        let mut policy = policy_text(request.set.termination_policy.as_ref());
        if run.configurator().has_namespace_sets() {
            policy = with_last_value(policy, owner);
        }
        let stored = &mut set.stored.termination_policy;
        if of_members.takes_policy(policy_of(stored, owner), policy_of(&policy, owner)) {
            *stored = policy;
        }
        let has_all = PreTerminator::new(&self.context)
            .revise(set, requests, (authority, has_changed))
            .await?;
        self.note_skipped_states(set, owner, has_changed);
        self.retain_dropped_volumes(set, owner, Some(&compiled));
        if !has_all {
            self.events.warn(
                "SetOutdated",
                "the deletion keeps the stored requests of `pre-terminate`, because a read of the handler has found nothing; to change them, create what the handler reads, and edit the object again".to_owned(),
            );
        }
        Ok(Ok(()))
    }

    /// Notes an interruption that the stored set shows. The next write of its status would hide it.
    pub(super) fn note_skipped_states(&self, set: &LiveSet, owner: &Value, has_changed: bool) {
        if is_suspended(set)
            || has_changed && has_skipped_generation(owner, recorded_generation(set))
        {
            self.context
                .sets
                .continuity
                .interrupt(&set.stored.owner.uid);
        }
    }

    /// Keeps the data that a new set omits, if the handler may have missed a state of its inputs. That state may have retained it.
    /// Returns whether there is any.
    pub(super) fn retain_dropped_volumes(
        &self,
        set: &mut LiveSet,
        owner: &Value,
        answer: Option<&CompiledSet>,
    ) -> bool {
        let has_gap = !self
            .context
            .sets
            .continuity
            .is_followed(&set.stored.owner.uid);
        let Some(returned) = answer.or(set.desired.as_ref()).filter(|_| has_gap) else {
            return false;
        };
        let dropped = endangered_data(set, owner, |key, member| {
            returned.entry_of(key).is_none() && member.removed_in.is_none()
        });
        if let Some(retained) = retain(set, &dropped) {
            self.events.warn(
                "SetOutdated",
                format!("the host {retained}. The entry is gone, but the handler may have missed an earlier change that was meant to keep the data"),
            );
        }
        !dropped.is_empty()
    }
}

/// Returns whether an owner with this word differs from the one that the safeguards go by.
pub(super) fn has_changed(set: &LiveSet, owner: &Value, word: &Word) -> bool {
    match &set.stored.word {
        Word::Unknown => is_suspended(set) || has_new_generation(owner, recorded_generation(set)),
        stored => stored != word,
    }
}

/// A suspended set reports generations whose entries it has not recorded.
fn is_suspended(set: &LiveSet) -> bool {
    set.stored.status().and_then(State::of) == Some(State::Suspended)
}

fn recorded_generation(set: &LiveSet) -> Option<i64> {
    set.stored.status().map(|status| status.owner_generation)
}

/// Returns the members that hold data and that the host would delete, among those that are leaving. These are the volumes, and the
/// secrets that leave with a volume, because its data may need a password or a key.
fn endangered_data(
    set: &LiveSet,
    owner: &Value,
    is_leaving: impl Fn(&MemberKey, &Member) -> bool,
) -> Vec<MemberKey> {
    let policy = policy_of(&set.stored.termination_policy, owner);
    let leaving = || (set.members.inventory()).filter(|(key, member)| is_leaving(key, member));
    if !leaving().any(|(key, _)| key.is_volume()) {
        return Vec::new();
    }
    let is_secret = |key: &MemberKey| {
        matches!(key, MemberKey::Secret { .. }) || key.group_kind() == ("", "Secret")
    };
    let endangered = leaving().filter(|(key, member)| {
        (key.is_volume() || is_secret(key)) && !set.members.retains(key, member, policy)
    });
    endangered.map(|(key, _)| key.clone()).collect()
}

/// Retains these members, and says so. Returns `None` if there are none.
fn retain(set: &mut LiveSet, keys: &[MemberKey]) -> Option<String> {
    for key in keys {
        if let Some(member) = &mut set.members.get_mut(key).member {
            member.facts.on_delete = OnDelete::Retain;
        }
    }
    Some(match keys.split_first()? {
        (key, []) => format!("retains {key}; delete it if you do not need it"),
        (key, others) => format!(
            "retains {key} and {} more members; delete them if you do not need them",
            others.len()
        ),
    })
}
