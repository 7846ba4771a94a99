//! Brings the safeguards of a set up to its owner's [last word](configurator_core::desired::last_word), before a deletion.
//!
//! The *safeguards* are the termination policy, the `on-delete` of each member, and the requests of `pre-terminate`.

use std::collections::BTreeSet;

use configurator_core::desired::last_word::{Authority, has_new_generation};
use configurator_core::fault::Fault;
use configurator_core::graph::data::{Holding, LastEntry};
use configurator_core::graph::deletion::TerminationPolicy;
use configurator_core::graph::entry::OnDelete;
use configurator_core::graph::member::MemberKey;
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
use crate::sets::live::{LiveSet, Trust};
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
    /// The set, and the names of the reads that have found nothing.
    pub(crate) set: Result<(std::sync::Arc<SetRequest>, BTreeSet<String>), Silence>,
}

impl SetRun<'_> {
    /// Applies a reply. Then returns the next question, or `None` if the safeguards go by this live owner.
    pub(super) async fn hear_owner(
        &self,
        set: &mut LiveSet,
        (member, live): (&RunMember, &Value),
        reply: Option<Reply>,
    ) -> Result<Option<Question>, Fault> {
        if !set.stored.exists() {
            return Ok(None);
        }
        if set.stored.word == Word::Orphaned {
            return self.hear_policy(set, (member, live), reply).await;
        }
        if let Some(reply) = reply {
            self.take_reply(set, live, reply).await?;
        }
        let (owner, word) = self.without_deletion(member, live).await?;
        let has_changed = has_changed(set, live, &word);
        if has_changed || !self.context.sets.is_heard(&member.uid) {
            return Ok(Some(Question {
                is_needed: has_changed || endangered_data(set, live).iter().any(is_storage),
                owner,
                word,
                has_changed,
            }));
        }
        set.stored.set_word(word);
        Ok(None)
    }

    /// After `--cascade=orphan`, all members stay. An answer then only tells whether `DoNotTerminate` still holds the deletion.
    async fn hear_policy(
        &self,
        set: &mut LiveSet,
        (member, live): (&RunMember, &Value),
        reply: Option<Reply>,
    ) -> Result<Option<Question>, Fault> {
        if policy_of(&set.stored.termination_policy, live) != TerminationPolicy::DoNotTerminate {
            return Ok(None);
        }
        let Some(reply) = reply else {
            let (owner, word) = self.without_deletion(member, live).await?;
            return Ok(Some(Question {
                owner,
                word,
                has_changed: true,
                is_needed: true,
            }));
        };
        if let Ok((request, missed)) = &reply.set {
            let key = self.context.sets.key.get().await?;
            set.answer.missed = set.stored.notes.first_new(key, missed).cloned();
            if set.answer.missed.is_none() && !request.is_partial {
                set.stored.termination_policy =
                    policy_text(request.set.termination_policy.as_ref());
                self.storage.save(set).await?;
            }
        }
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
            Ok((request, missed)) => {
                self.revise(set, live, (&request, &missed), has_changed)
                    .await?
            }
            Err(silence) => Err(silence),
        };
        if let (Err(silence), true) = (revised, has_changed) {
            let mut endangered = endangered_data(set, live);
            endangered.retain(|key| Holding::of(key) != Holding::Claims);
            let retained = retain(set, &endangered);
            set.doubt_entries();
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

    /// Takes the safeguards of a returned set, unless that set is invalid. A member that it omits keeps its own, but its data
    /// stays, as in a prune.
    async fn revise(
        &self,
        set: &mut LiveSet,
        owner: &Value,
        (request, missed): (&SetRequest, &BTreeSet<String>),
        has_changed: bool,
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
        let missed = set.stored.notes.first_new(sets.key.get().await?, missed);
        let authority = match missed.is_some() || request.is_partial {
            true => Authority::OnlyProtects,
            false => Authority::Replaces,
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
        let stores = set.members.inventory().filter(|(key, _)| is_storage(key));
        for key in Vec::from_iter(stores.map(|(key, _)| key.clone())) {
            let (version, has_entry) = (set.stored.version, compiled.entry_of(&key).is_some());
            if let Some(member) = &mut set.members.get_mut(&key).member {
                member.removed_in = match has_entry {
                    true => member
                        .removed_in
                        .filter(|_| of_members == Authority::OnlyProtects),
                    false => member.removed_in.or(Some(version)),
                };
            }
        }
        set.set_desired(compiled);
        set.answer = Trust {
            authority,
            may_drop: has_changed,
            missed: missed.cloned(),
        };
        set.note_unwritten_entries();
        if let (false, Some(read)) = (has_all, missed) {
            let message = format!(
                "the deletion keeps the stored requests of `pre-terminate`, because {}",
                weakened_by(read)
            );
            self.events.warn("SetOutdated", message);
        }
        Ok(Ok(()))
    }
}

impl LiveSet {
    /// Notes the members that may lack their newest entry, because the next host may get no answer.
    fn note_unwritten_entries(&mut self) {
        let unwritten = self.members.inventory().filter(|(key, _)| {
            let digest = self.seen.get(*key).and_then(|seen| seen.digest.as_deref());
            self.last_entry(key, digest) != LastEntry::Written
        });
        self.doubt(Vec::from_iter(unwritten.map(|(_, it)| it.nonce.clone())));
    }

    /// Notes that the owner has changed, and that no handler has said what this means for the members.
    fn doubt_entries(&mut self) {
        self.desired = None;
        let all = self.members.inventory();
        self.doubt(Vec::from_iter(all.map(|(_, it)| it.nonce.clone())));
    }

    fn doubt(&mut self, nonces: Vec<String>) {
        for nonce in nonces {
            (self.stored.receipts).update(&nonce, |receipt| {
                receipt.expects.get_or_insert_default().is_pending = true;
            });
        }
    }
}

/// Says why an answer could only add protection.
pub(in crate::sets) fn weakened_by(read: &str) -> String {
    let read = read
        .strip_prefix(configurator_core::rounds::READ_PREFIX)
        .unwrap_or(read);
    format!(
        "the handler's read {read:?} has found nothing, so its answer removes no safeguard; create what it reads, and edit the object again"
    )
}

fn is_storage(key: &MemberKey) -> bool {
    matches!(Holding::of(key), Holding::Volume | Holding::Claims)
}

/// Returns whether an owner with this word differs from the one that the safeguards go by.
fn has_changed(set: &LiveSet, owner: &Value, word: &Word) -> bool {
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

/// Returns the volumes and StatefulSets that the host would delete. If the set has volumes, also returns its secrets, because the data may
/// need a password or a key.
fn endangered_data(set: &LiveSet, owner: &Value) -> Vec<MemberKey> {
    let policy = policy_of(&set.stored.termination_policy, owner);
    let has_volumes = set.members.inventory().any(|(key, _)| key.is_volume());
    let endangered = set.members.inventory().filter(|(key, member)| {
        (is_storage(key) || has_volumes && Holding::of(key) == Holding::Secret)
            && !set.members.retains(key, member, policy)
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
        (key, []) => format!("retains {key}"),
        (key, others) => format!("retains {key} and {} more members", others.len()),
    })
}
