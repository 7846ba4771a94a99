//! The completed Jobs of an inventory.
//!
//! Each page lists them in an annotation, because an earlier release could not verify the seal of a `spec` with another field.

use std::collections::BTreeMap;

use configurator_resource::object_set::ObjectSet;
use kube::core::ObjectMeta;

const ANNOTATION: &str = "configurator.dev/completed";
/// The substitute for a digest under a lost state key. It stands for the next entry that the host sees.
pub(super) const UNKNOWN: &str = "unknown";

/// The digest of the entry that each Job has completed, by the nonce of the member.
#[derive(Debug, Clone, Default)]
pub(crate) struct Completions {
    digests: BTreeMap<String, String>,
    /// True if they have changed since the host last wrote the inventory.
    pub(crate) is_unsaved: bool,
}

impl Completions {
    /// Returns whether a member has completed any entry.
    pub(crate) fn has(&self, nonce: &str) -> bool {
        self.digests.contains_key(nonce)
    }

    /// Keeps the Jobs of a page completed under a new state key, which changes all digests.
    pub(super) fn forget_digests(page: &mut ObjectSet) {
        let mut completions = Self::default();
        completions.read(&page.metadata);
        completions
            .digests
            .values_mut()
            .for_each(|digest| UNKNOWN.clone_into(digest));
        completions.write(page);
    }

    /// Returns whether a member has completed the entry with this digest, which replaces an unknown one.
    pub(crate) fn confirm(&mut self, nonce: &str, digest: &str) -> bool {
        if self.contains(nonce, UNKNOWN) {
            self.set(nonce, Some(digest));
        }
        self.contains(nonce, digest)
    }

    /// Returns whether a member has completed the entry with this digest.
    pub(crate) fn contains(&self, nonce: &str, digest: &str) -> bool {
        self.digests
            .get(nonce)
            .is_some_and(|completed| completed == digest)
    }

    /// Records or removes a completion, and returns whether that is a change.
    pub(crate) fn set(&mut self, nonce: &str, digest: Option<&str>) -> bool {
        let before = match digest {
            Some(digest) => self.digests.insert(nonce.to_owned(), digest.to_owned()),
            None => self.digests.remove(nonce),
        };
        let has_changed = before.as_deref() != digest;
        self.is_unsaved |= has_changed;
        has_changed
    }

    pub(super) fn read(&mut self, page: &ObjectMeta) {
        let pairs = text_of(page)
            .split(' ')
            .filter_map(|pair| pair.split_once(':'));
        self.digests
            .extend(pairs.map(|(nonce, digest)| (nonce.to_owned(), digest.to_owned())));
    }

    /// Adds the completions of a page's members to that page.
    pub(super) fn write(&self, page: &mut ObjectSet) {
        let completed = page
            .spec
            .members
            .iter()
            .filter_map(|member| self.digests.get_key_value(&member.nonce));
        let pairs = Vec::from_iter(completed.map(|(nonce, digest)| format!("{nonce}:{digest}")));
        if !pairs.is_empty() {
            page.metadata
                .annotations
                .get_or_insert_default()
                .insert(ANNOTATION.to_owned(), pairs.join(" "));
        }
    }
}

/// Returns the completions of a page in their stored form.
pub(super) fn text_of(page: &ObjectMeta) -> &str {
    let annotations = page.annotations.as_ref();
    annotations
        .and_then(|all| all.get(ANNOTATION))
        .map_or("", String::as_str)
}
