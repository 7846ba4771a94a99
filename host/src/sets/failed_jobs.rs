//! Remembers that a Job has failed, so that its expiry does not run it again.

use std::time::Duration;

use configurator_cluster::objects::{items, text};
use configurator_core::graph::member::MemberKey;
use configurator_core::time::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::jobs::is_job;
use super::live::LiveSet;

/// The most by which the clock of the cluster may be ahead of the host's.
const CLOCK_SKEW: Duration = Duration::from_mins(1);

/// A Job with `ttlSecondsAfterFinished` that has failed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct FailedJob {
    /// The keyed hash of the entry's object.
    object: String,
    uid: String,
    /// The time at which a host saw the failure.
    seen_at: Timestamp,
    expires_at: Timestamp,
}

/// Returns the condition which says that a Job has failed.
pub(super) fn has_failed(job: &Value) -> Option<&Value> {
    items(job, "/status/conditions").iter().find(|condition| {
        text(condition, "/type") == "Failed" && text(condition, "/status") == "True"
    })
}

impl LiveSet {
    /// Records whether the Job of the current entry has failed. `object` is the hash of the entry's object.
    pub(super) fn observe_failure(
        &mut self,
        key: &MemberKey,
        (job, ttl): (&Value, Option<u64>),
        object: &str,
    ) {
        let (seen_at, uid) = (self.observed_at, text(job, "/metadata/uid"));
        let expiry = has_failed(job).zip(ttl).map(|(failed, seconds)| {
            let failed_at = text(failed, "/lastTransitionTime").parse();
            (failed_at.unwrap_or(seen_at)).after(Duration::from_secs(seconds))
        });
        self.edit_receipt(key, |receipt| {
            let earlier = receipt
                .failed
                .take()
                .filter(|failed| failed.object == object && failed.uid == uid);
            receipt.failed = expiry.map(|expires_at| {
                earlier.unwrap_or_else(|| FailedJob {
                    object: object.to_owned(),
                    uid: uid.to_owned(),
                    seen_at,
                    expires_at,
                })
            });
        });
    }

    /// Takes the absence of a failed Job before its expiry for a person's request to run it again.
    pub(super) fn observe_absent_job(&mut self, key: &MemberKey) {
        let latest = self.observed_at.after(CLOCK_SKEW);
        self.edit_receipt(key, |receipt| {
            receipt.failed.take_if(|failed| latest < failed.expires_at);
        });
        self.update_done(key);
    }

    /// Lets the Jobs run again that had failed when someone last asked for a retry.
    pub(super) fn retry_jobs(&mut self, requested_at: Option<Timestamp>) {
        if std::mem::replace(&mut self.retried_at, requested_at) != requested_at {
            let jobs = self
                .members
                .inventory()
                .map(|(key, _)| key)
                .filter(|key| is_job(key));
            for key in Vec::from_iter(jobs.cloned()) {
                self.update_done(&key);
            }
        }
    }

    /// Returns why the Job with this nonce and this hash of its object must not be created again.
    pub(super) fn failure_of(&self, key: &MemberKey, nonce: &str, object: &str) -> Option<String> {
        let receipt = self.stored.receipts.get(nonce);
        let failed = receipt.failed.as_ref()?;
        (failed.object == object && self.retried_at < Some(failed.seen_at)).then(|| {
            format!("{key} has failed, and has expired since; to run it again, change its entry, or run `configurator retry`")
        })
    }
}
