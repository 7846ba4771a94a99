//! The parts of the entries that the inventory keeps, so that any host can tell whether a member is ready without calling a handler.

use configurator_core::desired::{Content, DesiredEntry};
use configurator_core::graph::data::Holding;
use configurator_core::graph::entry::OnExisting;
use configurator_core::graph::member::MemberKey;
use configurator_core::graph::observation::{Presence, PresentMember};
use configurator_core::graph::plan::{EntryState, Plan, fulfils};
use configurator_core::request::Readiness;
use serde::{Deserialize, Serialize};

use super::live::{Conditions, LiveSet};
use crate::records::seal::StateKey;
use crate::telemetry::redaction::{Reach, Redactor};

/// What the last entry of a member expected of it. It affects the status of the set, the wait of prunes, and whether a member
/// counts as outdated.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Expectation {
    #[serde(skip_serializing_if = "Option::is_none")]
    ready_when: Option<Readiness>,
    #[serde(skip_serializing_if = "Option::is_none")]
    failed_when: Option<String>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    needs_status: bool,
    /// True if the host has yet to write the entry.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_pending: bool,
    /// True if a member outside the namespace of its owner has never been ready.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_unproven: bool,
}

/// Returns the condition under which the member of an entry is ready.
pub(super) fn readiness_of(entry: &DesiredEntry) -> Readiness {
    entry.ready_when.clone().unwrap_or(match entry.content {
        Content::Kubernetes(_) => Readiness::Healthy,
        Content::Config(_) | Content::Secret(_) => Readiness::Exists,
    })
}

impl LiveSet {
    /// Notes the expectation of each entry in the receipt of its member, unless it quotes a secret.
    pub(super) fn record_expectations(&mut self, plan: &Plan, redactor: &Redactor) {
        let Some(desired) = &self.desired else { return };
        for ((entry, key, kind), state) in desired.members().zip(&plan.entries) {
            let Some((known, member)) = self
                .members
                .get(key)
                .and_then(|known| Some((known, known.member.as_ref()?)))
            else {
                continue;
            };
            let is_written = matches!(&known.observation.found, Presence::Present(present) if !self.falls_short(key, present));
            let expression = match &entry.ready_when {
                Some(Readiness::Expression(source)) => Some(source),
                _ => None,
            };
            let is_public = expression
                .into_iter()
                .chain(&entry.failed_when)
                .all(|source| redactor.text(Reach::Statuses, source, "") == *source);
            let before = self.stored.receipts.get(&member.nonce);
            let is_unproven = *state != EntryState::Ready
                && ![&*self.stored.owner.namespace, ""].contains(&key.namespace())
                && (before.expects.as_ref()).is_none_or(|expects| expects.is_unproven);
            let expects = is_public.then(|| Expectation {
                ready_when: Some(readiness_of(entry))
                    .filter(|readiness| *readiness != Readiness::Healthy),
                failed_when: entry.failed_when.clone(),
                needs_status: desired.needs_status(kind),
                is_pending: *state != EntryState::Ready && !is_written,
                is_unproven,
            });
            if before.expects != expects {
                self.stored
                    .receipts
                    .update(&member.nonce, |receipt| receipt.expects = expects);
            }
        }
    }

    /// Notes which secrets are keys. `read` has the entries whose members the handler has read.
    pub(super) fn record_keys(&mut self, read: impl Fn(&str) -> bool) {
        let Some(desired) = &self.desired else { return };
        for (entry, key, _) in
            (desired.members()).filter(|(_, key, _)| Holding::of(key) == Holding::Secret)
        {
            if let Some(member) = (self.members.get(key)).and_then(|known| known.member.as_ref()) {
                let is_key = Some(desired.declares_key(key, entry) || read(&entry.name));
                (self.stored.receipts).update(&member.nonce, |receipt| receipt.is_key = is_key);
            }
        }
    }

    /// Notes the members that were ready, and whose namespace is being deleted. Returns whether that changes anything.
    pub(super) fn note_stranded(&mut self) -> bool {
        let mut has_changed = false;
        let has_prunes = self
            .members
            .inventory()
            .any(|(_, member)| member.removed_in.is_some());
        for (_, key, _) in self.desired.iter().flat_map(|desired| desired.members()) {
            let member = self
                .members
                .get(key)
                .and_then(|known| known.member.as_ref());
            let is_stranded = has_prunes
                && key.namespace() != self.stored.owner.namespace
                && self.surroundings.is_terminating(key.namespace())
                && member.is_some_and(|member| {
                    let receipt = self.stored.receipts.get(&member.nonce);
                    member.uid.is_some()
                        && receipt.expects.as_ref().is_some_and(|it| !it.is_unproven)
                });
            if is_stranded || self.members.standing(key).is_some() {
                has_changed |= (self.members)
                    .change_standing(key, |standing| standing.is_stranded = is_stranded);
            }
        }
        has_changed
    }

    /// Compiles the stored expectations of a set that has no entries in memory.
    pub(super) fn recall_expectations(&mut self, state_key: &StateKey) {
        if self.desired.is_some() || !self.recalled.is_empty() {
            return;
        }
        self.imprint_key = Some(state_key.clone());
        for (key, member) in self.members.inventory() {
            let expects = self
                .stored
                .receipts
                .get(&member.nonce)
                .expects
                .clone()
                .unwrap_or_default();
            let ready_when = expects.ready_when.unwrap_or(Readiness::Healthy);
            if let Ok(conditions) = Conditions::new(&ready_when, expects.failed_when.as_deref()) {
                self.recalled
                    .insert(key.clone(), (conditions, expects.needs_status));
            }
        }
    }

    /// Returns whether an object is not what its entry asks for, because it differs or does not belong to the set.
    pub(super) fn falls_short(&self, key: &MemberKey, present: &PresentMember) -> bool {
        let entry = (self.desired.as_ref()).and_then(|desired| desired.entry_of(key));
        // An unknown entry may be content with any object that no other set has.
        let on_existing = entry.map_or(OnExisting::CreateOnly, |(entry, _)| entry.on_existing);
        let member = (self.members.get(key)).and_then(|known| known.member.as_ref());
        self.desired.is_none() && present.differs || !fulfils((key, on_existing), member, present)
    }
}
