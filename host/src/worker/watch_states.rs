//! The state of a worker's watches. Each watch covers one namespace, and the empty namespace means all namespaces.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use configurator_core::time::Timestamp;

use crate::watching::informers::WatchError;

/// The time without a new error after which a watch counts as healthy. A watch resumes without an event, so only time shows that it has
/// recovered. A watch that keeps failing reports its next error well within this time.
const RECOVERY_TIME: Duration = Duration::from_secs(60);
/// The delay before the worker lists again to find deletions.
const RELIST_DELAY: Duration = Duration::from_secs(10);

/// Tracks which watches have listed their objects, and which are failing.
#[derive(Default)]
pub(super) struct WatchStates {
    unlisted: BTreeSet<String>,
    failures: BTreeMap<String, Failure>,
    /// The watches that have expired, and have not listed since.
    expired: BTreeSet<String>,
    /// The uids of existing objects that a listing omitted.
    omitted: BTreeSet<String>,
    relist_at: Option<Timestamp>,
}

struct Failure {
    error: WatchError,
    /// The time at which the watch counts as healthy. `None` before the first listing, because a successful listing ends with an event.
    expires_at: Option<Timestamp>,
}

impl WatchStates {
    /// Returns the states of new watches of these namespaces.
    pub(super) fn new(namespaces: Vec<String>) -> Self {
        Self {
            unlisted: BTreeSet::from_iter(namespaces),
            ..Self::default()
        }
    }

    /// Returns whether every watch has completed a listing.
    pub(super) fn are_listed(&self) -> bool {
        self.unlisted.is_empty()
    }

    /// Returns the last error of the first watch that is failing.
    pub(super) fn error(&self) -> Option<&WatchError> {
        self.failures.values().next().map(|failure| &failure.error)
    }

    pub(super) fn on_listed(&mut self, namespace: &str) {
        self.unlisted.remove(namespace);
        self.expired.remove(namespace);
    }

    /// Returns whether an error only asks for a new listing. If that listing expires too, the watch is failing.
    pub(super) fn excuse(&mut self, namespace: &str, error: &WatchError) -> bool {
        error.status == Some(410) && self.expired.insert(namespace.to_owned())
    }

    pub(super) fn on_success(&mut self, namespace: &str) {
        self.failures.remove(namespace);
    }

    pub(super) fn on_error(&mut self, namespace: &str, error: WatchError, now: Timestamp) {
        let expires_at = (!self.unlisted.contains(namespace)).then(|| now.after(RECOVERY_TIME));
        self.failures
            .insert(namespace.to_owned(), Failure { error, expires_at });
    }

    /// Records that the worker could not confirm the deletions of a listing, and schedules a new listing.
    pub(super) fn on_unconfirmed(&mut self, namespace: &str, message: String, now: Timestamp) {
        self.on_error(
            namespace,
            WatchError {
                status: None,
                message,
            },
            now,
        );
        self.schedule_relist(now);
    }

    pub(super) fn on_omitted(&mut self, uid: &str) {
        self.omitted.insert(uid.to_owned());
    }

    pub(super) fn was_omitted(&self, uid: &str) -> bool {
        self.omitted.contains(uid)
    }

    pub(super) fn schedule_relist(&mut self, now: Timestamp) {
        self.relist_at.get_or_insert(now.after(RELIST_DELAY));
    }

    pub(super) fn relist_now(&mut self, now: Timestamp) {
        self.relist_at = Some(now);
    }

    pub(super) fn is_relist_due(&self, now: Timestamp) -> bool {
        self.relist_at.is_some_and(|at| at <= now)
    }

    /// Returns the next time at which a failure expires or a new listing is due.
    pub(super) fn next_deadline(&self) -> Option<Timestamp> {
        let expiries = self
            .failures
            .values()
            .filter_map(|failure| failure.expires_at);
        expiries.chain(self.relist_at).min()
    }

    /// Removes the failures of watches that have recovered without an event.
    pub(super) fn expire(&mut self, now: Timestamp) {
        self.failures
            .retain(|_, failure| failure.expires_at.is_none_or(|at| at > now));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_expiry_per_listing_is_no_failure() {
        let mut states = WatchStates::default();
        for _ in 0..2 {
            let errors = [500, 410, 410].map(|code| WatchError {
                status: Some(code),
                message: String::new(),
            });
            assert_eq!(
                errors.map(|error| states.excuse("", &error)),
                [false, true, false]
            );
            states.on_listed("");
        }
    }
}
