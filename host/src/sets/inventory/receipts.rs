//! What an inventory remembers about the writes of its members.
//!
//! Each page has these *receipts* in an annotation, because an earlier release could not verify the seal of a `spec` with another field.
//! The host rebuilds a lost receipt from the member.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use configurator_core::desired::ownership::OwnedFields;
use configurator_resource::object_set::ObjectSet;
use kube::core::ObjectMeta;
use serde::{Deserialize, Serialize};

const ANNOTATION: &str = "configurator.dev/receipts";
/// The room for the annotations of a page. Kubernetes allows 256 KiB, and other tools need some.
const MAX_ANNOTATIONS_SIZE: usize = 240 << 10;

/// What the host knows about its writes of one member.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Receipt {
    pub(crate) fields: OwnedFields,
    /// The keyed hashes of the [admitted deviations](configurator_core::desired::admission).
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) admitted: BTreeSet<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) completed: Option<CompletedJob>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) failed: Option<crate::sets::failed_jobs::FailedJob>,
    /// The count that the member had when the host deleted it to replace it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) replicas: Option<u64>,
    /// The encrypted Pod template of that replacement, unless it is the entry's.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) template: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) expects: Option<crate::sets::expectations::Expectation>,
    /// The uid that the member had when `Keep` left it. It is empty if a restore may have changed it. A copy of an earlier release lacks it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) kept: Option<String>,
    /// Whether a secret is a [key](configurator_core::graph::data::is_key), or one whose value the handler copies from the member.
    #[serde(rename = "key", skip_serializing_if = "Option::is_none")]
    pub(crate) is_key: Option<bool>,
    /// `None` if the host does not repair the member, or has not seen it match its entry.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) imprint: Option<crate::sets::imprint::Imprint>,
}

/// A Job that has completed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct CompletedJob {
    /// The keyed hash of the entry's object, without the options of the entry.
    pub(crate) object: String,
    /// The uid of the inventory at that time. `None` for a Job that expires.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) inventory: Option<String>,
}

/// The receipts of an inventory, by the nonce of the member.
#[derive(Debug, Clone, Default)]
pub(crate) struct Receipts {
    by_nonce: BTreeMap<String, Arc<Receipt>>,
    /// True if they have changed since the host last wrote the inventory.
    pub(crate) is_unsaved: bool,
}

impl Receipts {
    pub(crate) fn get(&self, nonce: &str) -> Arc<Receipt> {
        self.by_nonce.get(nonce).cloned().unwrap_or_default()
    }

    /// Edits a receipt, and returns whether it has changed.
    pub(crate) fn update(&mut self, nonce: &str, edit: impl FnOnce(&mut Receipt)) -> bool {
        let before = self.get(nonce);
        let mut after = Receipt::clone(&before);
        edit(&mut after);
        let has_changed = after != *before;
        if has_changed {
            self.by_nonce.insert(nonce.to_owned(), after.into());
            self.is_unsaved = true;
        }
        has_changed
    }

    /// Returns the receipts with these nonces.
    pub(super) fn of<'a>(&self, nonces: impl Iterator<Item = &'a str>) -> Self {
        Self {
            by_nonce: nonces
                .map(|nonce| (nonce.to_owned(), self.get(nonce)))
                .collect(),
            is_unsaved: false,
        }
    }

    /// Forgets the receipts of members that have left the inventory.
    pub(super) fn retain<'a>(&mut self, nonces: impl Iterator<Item = &'a str>) {
        self.by_nonce = nonces
            .filter_map(|nonce| self.by_nonce.remove_entry(nonce))
            .collect();
    }

    pub(super) fn read(&mut self, page: &ObjectMeta) {
        let receipts: BTreeMap<String, Receipt> =
            serde_json::from_str(text_of(page)).unwrap_or_default();
        self.by_nonce.extend(
            receipts
                .into_iter()
                .map(|(nonce, receipt)| (nonce, receipt.into())),
        );
    }

    /// Adds the receipts of a page's members to that page. Shortens the largest ones until they fit.
    pub(super) fn write(&self, page: &mut ObjectSet) {
        let found = page
            .spec
            .members
            .iter()
            .filter_map(|member| self.by_nonce.get_key_value(&member.nonce));
        let mut receipts =
            BTreeMap::from_iter(found.map(|(nonce, receipt)| (nonce, Receipt::clone(receipt))));
        if receipts.is_empty() {
            return;
        }
        let annotations = page.metadata.annotations.get_or_insert_default();
        let room = MAX_ANNOTATIONS_SIZE.saturating_sub(annotations.values().map(String::len).sum());
        let mut limit = room;
        while limit > 0 {
            let text = serde_json::to_string(&receipts).unwrap_or_default();
            if text.len() <= room {
                annotations.insert(ANNOTATION.to_owned(), text);
                return;
            }
            limit /= 2;
            let is_large = |receipt: &Receipt| {
                serde_json::to_string(receipt).is_ok_and(|text| text.len() > limit)
            };
            for receipt in receipts.values_mut().filter(|receipt| is_large(receipt)) {
                receipt.imprint = None;
                if is_large(receipt) {
                    receipt.expects = None;
                }
                if is_large(receipt) {
                    receipt.fields = OwnedFields::Any;
                }
                if is_large(receipt) {
                    receipt.admitted.clear();
                    receipt.template = None;
                }
            }
        }
    }
}

/// Returns the receipts of a page in their stored form.
pub(super) fn text_of(page: &ObjectMeta) -> &str {
    let annotations = page.annotations.as_ref();
    annotations
        .and_then(|all| all.get(ANNOTATION))
        .map_or("", String::as_str)
}

#[cfg(test)]
mod tests {
    use configurator_resource::object_set::SetOwner;
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn only_the_largest_lists_give_way_on_a_full_page() {
        let mut receipts = Receipts::default();
        let members = ["small", "large"]
            .map(|name| json!({"name": name, "entry": name, "nonce": name, "wave": 0}));
        let spec = json!({"owner": SetOwner::default(), "configurator": {"name": "", "uid": ""}, "members": members, "version": 1, "sequence": 1, "seal": "", "terminationPolicy": ""});
        let mut page = ObjectSet::new("page", from_value(spec).unwrap());
        for (nonce, count) in [("small", 50), ("large", 70_000)] {
            receipts.update(nonce, |receipt| {
                receipt.fields = OwnedFields::Listed(vec![[1; 3]; count])
            });
        }
        receipts.write(&mut page);
        let mut read = Receipts::default();
        read.read(&page.metadata);
        assert_eq!(read.get("small"), receipts.get("small"));
        assert_eq!(read.get("large").fields, OwnedFields::Any);
    }
}
