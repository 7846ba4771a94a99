//! Decides when the host creates a deleted Secret or webhook configuration again.
//!
//! An uninstall deletes these objects while the hosts still run, and a host learns of its own end only after its `preStop` hook. A restored
//! configuration would refuse writes forever, and a restored Secret would block the next installation.

use std::time::Duration;

use configurator_core::time::Timestamp;
use kube::api::ObjectMeta;

use super::handlers::Hook;

/// The time within which an uninstall deletes all its objects. Writes pass unchecked meanwhile, so it is short.
const DELETIONS: Duration = Duration::from_secs(5);
/// The time within which an uninstall stops the hosts. They keep serving their certificate meanwhile.
const UNINSTALL: Duration = Duration::from_secs(60);

/// The objects that the host restores.
#[derive(Default)]
pub(super) struct Restoration {
    pub(super) secret: LastSeen,
    mutating: LastSeen,
    validating: LastSeen,
}

/// The last known state of an object.
#[derive(Default)]
pub(super) struct LastSeen {
    metadata: Option<ObjectMeta>,
    deleted_at: Option<Timestamp>,
}

impl Restoration {
    pub(super) const fn configuration(&mut self, hook: Hook) -> &mut LastSeen {
        match hook {
            Hook::Default => &mut self.mutating,
            Hook::Validate | Hook::Convert => &mut self.validating,
        }
    }

    /// Says when the host restores a deleted configuration, or returns `None` if that is due.
    pub(super) fn delay_of(&mut self, hook: Hook, now: Timestamp) -> Option<&'static str> {
        let deleted_for = now.since(self.configuration(hook).deleted_at?);
        match self.secret.may_be_uninstalled(now) {
            true => Some("within a minute; its Secret is gone too, as in an uninstall"),
            false => (deleted_for < DELETIONS).then_some("in a few seconds"),
        }
    }
}

impl LastSeen {
    /// Notes the result of a read. If the object has been deleted, sets `metadata` to that with which the host restores it.
    pub(super) fn observe(&mut self, exists: bool, metadata: &mut ObjectMeta, now: Timestamp) {
        if exists {
            self.deleted_at = None;
            self.metadata = Some(descriptive_metadata(metadata));
        } else if let Some(earlier) = &self.metadata {
            metadata.clone_from(earlier);
            self.deleted_at.get_or_insert(now);
        }
    }

    /// Returns whether the object was deleted so recently that an uninstall may still stop this host.
    pub(super) fn may_be_uninstalled(&self, now: Timestamp) -> bool {
        self.deleted_at.is_some_and(|at| now.since(at) < UNINSTALL)
    }
}

/// Returns the metadata with which the host restores an object. Helm and Argo CD recognize their objects by it.
pub(super) fn descriptive_metadata(stored: &ObjectMeta) -> ObjectMeta {
    ObjectMeta {
        name: stored.name.clone(),
        labels: stored.labels.clone(),
        annotations: stored.annotations.clone(),
        ..ObjectMeta::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_returns_during_an_uninstall_and_all_returns_with_its_labels() {
        let at = |second: i64| Timestamp::from_millis(second * 1000);
        let installed = ObjectMeta {
            labels: Some([("managed-by".to_owned(), "Helm".to_owned())].into()),
            ..ObjectMeta::default()
        };
        let delete = |object: &mut LastSeen| {
            let stored = ObjectMeta {
                uid: Some("1".to_owned()),
                ..installed.clone()
            };
            object.observe(true, &mut stored.clone(), at(0));
            let mut restored = ObjectMeta::default();
            object.observe(false, &mut restored, at(0));
            assert_eq!(restored, installed);
        };
        let waits = |restoration: &mut Restoration| {
            [4, 5, 59, 60].map(|second| restoration.delay_of(Hook::Validate, at(second)).is_some())
        };
        let mut restoration = Restoration::default();
        // A host that has never seen its Secret creates it at once.
        restoration
            .secret
            .observe(false, &mut ObjectMeta::default(), at(0));
        delete(restoration.configuration(Hook::Validate));
        assert_eq!(waits(&mut restoration), [true, false, false, false]);
        delete(&mut restoration.secret);
        assert_eq!(waits(&mut restoration), [true, true, true, false]);
    }
}
