//! Compares a member with its entry and its [receipt](super::inventory::receipts), and keeps the receipt current.

use configurator_core::desired::admission::{Deviation, deviations};
use configurator_core::desired::{Content, DesiredEntry, marks, store_mark};
use configurator_core::graph::entry::OnExisting;
use configurator_core::graph::member::MemberKey;
use serde_json::Value;

use super::imprint::Imprint;
use super::inventory::receipts::Receipt;
use super::kinds::ServedKind;
use super::live::{LiveSet, object_of};
use super::snapshot::ReadSource;
use crate::records::seal::StateKey;

/// The length of a keyed hash in a receipt, in characters of Base64.
const HASH_LENGTH: usize = 11;

/// Returns the hash of a text that may contain secrets.
pub(super) fn keyed_hash(key: &StateKey, text: &str) -> String {
    let mut hash = key.seal(&[b"receipt", text.as_bytes()]);
    hash.truncate(HASH_LENGTH);
    hash
}

/// Returns the object of an entry, with the values of the member `live` at the ignored paths.
pub(super) fn desired_object(
    entry: &DesiredEntry,
    kind: Option<&ServedKind>,
    live: &Value,
) -> Value {
    let mut desired = object_of(entry)
        .map(|object| object.to_value())
        .unwrap_or_default();
    super::ignored_paths(entry).copy(live, &mut desired);
    // A server ignores the status in an apply if the kind has the subresource.
    if let Value::Object(fields) = &mut desired
        && kind.is_some_and(|kind| kind.has_status)
    {
        fields.remove("status");
    }
    desired
}

impl Receipt {
    /// Returns whether the response to the last write had this deviation.
    pub(super) fn admits(&self, key: &StateKey, deviation: &Deviation<'_>) -> bool {
        !self.admitted.is_empty()
            && self
                .admitted
                .contains(&keyed_hash(key, &deviation.fingerprint()))
    }
}

impl LiveSet {
    /// Returns whether a member differs from its entry, and updates its receipt. `is_settled` means that this content is known to match.
    pub(super) fn compare(
        &mut self,
        key: &MemberKey,
        object: &Value,
        source: ReadSource,
        is_settled: bool,
    ) -> bool {
        let Some((set, (entry, compiled))) = self
            .desired
            .as_ref()
            .and_then(|set| Some((set, set.entry_of(key)?)))
        else {
            return false;
        };
        // An external change to a generated secret is permanent and does not count as drift.
        let is_generated =
            matches!(&entry.content, Content::Secret(secret) if secret.value.is_none());
        let is_repaired = !is_generated && entry.on_existing != OnExisting::CreateOnly;
        if marks::digest_of(object) != Some(&compiled.digest) {
            if !is_repaired {
                self.edit_receipt(key, |receipt| receipt.imprint = None);
            }
            return true;
        }
        if key.partition().is_some() {
            self.edit_receipt(key, |receipt| {
                receipt.imprint = is_repaired.then(Imprint::default)
            });
            return !is_settled
                && store_mark::is_changed(object)
                && !(is_generated && object.get("version").is_some());
        }
        if is_settled && source == ReadSource::Read {
            return false;
        }
        let Some(member) = self
            .members
            .get(key)
            .and_then(|known| known.member.as_ref())
        else {
            return true;
        };
        let mut desired = desired_object(entry, compiled.kind.as_ref(), object);
        super::job_expiry::remove_ttl(key, &mut desired);
        let found = deviations(&desired, object);
        let mut has_drifted = false;
        self.stored.receipts.update(&member.nonce, |receipt| {
            receipt.fields.add(&desired);
            (receipt.replicas, receipt.template) = (None, None);
            match source {
                ReadSource::Write => {
                    receipt.admitted = found
                        .iter()
                        .map(|deviation| keyed_hash(&set.key, &deviation.fingerprint()))
                        .collect()
                }
                ReadSource::Read => {
                    has_drifted = found
                        .iter()
                        .any(|deviation| !receipt.admits(&set.key, deviation))
                }
            }
            if !has_drifted {
                receipt.imprint = is_repaired.then(|| {
                    Imprint::of(
                        &set.key,
                        desired.clone(),
                        &super::ignored_paths(entry),
                        object,
                    )
                });
            }
        });
        has_drifted
    }

    /// Returns the fields of an entry that the response to its write lacks.
    pub(super) fn dropped_fields(&self, key: &MemberKey, written: &Value) -> Option<Vec<String>> {
        let (entry, compiled) = self.desired.as_ref()?.entry_of(key)?;
        let member = self.members.get(key)?.member.as_ref()?;
        let receipt = self.stored.receipts.get(&member.nonce);
        if receipt.admitted.is_empty() || marks::digest_of(written) != Some(&compiled.digest) {
            return None;
        }
        let mut desired = desired_object(entry, compiled.kind.as_ref(), written);
        super::job_expiry::remove_ttl(key, &mut desired);
        let dropped = deviations(&desired, written).into_iter();
        let dropped = Vec::from_iter(
            dropped
                .filter(Deviation::is_dropped)
                .map(|one| one.pointer()),
        );
        (!dropped.is_empty()).then_some(dropped)
    }

    /// Returns whether the receipt of a member proves a change that a run would repair.
    pub(super) fn differs_from_imprint(&self, key: &MemberKey, object: &Value) -> bool {
        let member = self
            .members
            .get(key)
            .and_then(|known| known.member.as_ref());
        let (Some(member), Some(state_key)) = (member, &self.imprint_key) else {
            return false;
        };
        let receipt = self.stored.receipts.get(&member.nonce);
        receipt
            .imprint
            .as_ref()
            .is_some_and(|imprint| match key.partition() {
                Some(_) => store_mark::is_changed(object),
                None => imprint.differs(state_key, object),
            })
    }

    pub(super) fn edit_receipt(&mut self, key: &MemberKey, edit: impl FnOnce(&mut Receipt)) {
        if let Some(member) = self
            .members
            .get(key)
            .and_then(|known| known.member.as_ref())
        {
            self.stored.receipts.update(&member.nonce, edit);
        }
    }
}
