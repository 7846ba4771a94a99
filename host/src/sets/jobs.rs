//! Remembers that a Job has completed, because Kubernetes deletes a Job with `ttlSecondsAfterFinished` afterwards, and backup tools do not
//! restore a completed one.

use configurator_core::desired::{DesiredSet, marks};
use configurator_core::field;
use configurator_core::graph::entry::{OnExisting, OnImmutable};
use configurator_core::graph::health::health;
use configurator_core::graph::member::MemberKey;
use configurator_core::graph::observation::Health;
use serde_json::{Value, json};

use super::applied::keyed_hash;
use super::digests::digest_of_entry;
use super::failed_jobs::has_failed;
use super::inventory::receipts::CompletedJob;
use super::job_expiry::ttl_of;
use super::live::{CompiledSet, LiveSet, object_of};

/// The largest number of dependencies with which the host recognizes an earlier form of an entry.
const MAX_EARLIER_DEPENDENCIES: usize = 64;

/// The annotation of a Job that counts as expired whoever deletes it. Another value changes its entry, and so lets it run again.
const ONCE: &str = "configurator.dev/once";

pub(super) fn is_job(key: &MemberKey) -> bool {
    key.group_kind() == ("batch", "Job")
}

/// Returns whether a member can complete. This module treats a Pod like a Job.
pub(super) fn can_complete(key: &MemberKey) -> bool {
    is_job(key) || key.group_kind() == ("", "Pod")
}

/// A member that is a Job, and its current entry.
struct JobEntry {
    nonce: String,
    digest: String,
    /// The hash of the entry's object. Other options or dependencies do not make it another Job.
    object: String,
    earlier_digests: Box<[String]>,
    is_create_only: bool,
    ttl: Option<u64>,
}

/// Returns whether a Pod of a Job may have begun its work. A Pod that runs is ready, unless it has an init container or a probe. One that
/// cannot start must not hold up its correction.
pub(super) fn may_be_working(job: &Value) -> bool {
    let has = |count: &str| field::at(job, count).is_some_and(|count| count != 0);
    let all = |name: &str| {
        configurator_cluster::objects::items(job, &format!("/spec/template/spec/{name}"))
    };
    let has_probe = |it: &Value| {
        it.get("readinessProbe")
            .or(it.get("startupProbe"))
            .is_some()
    };
    let works_unready =
        !all("initContainers").is_empty() || all("containers").iter().any(has_probe);
    has("/status/ready") || works_unready && has("/status/active")
}

impl CompiledSet {
    /// Lets the host recognize a Job without a receipt after its entry has gained dependencies or `on-immutable`. That happens when the host
    /// and the module are upgraded together. `returned` is the set as the handler returned it.
    pub(super) fn add_earlier_digests(&mut self, returned: &DesiredSet) {
        let entries = self
            .checked
            .graph
            .entries()
            .iter()
            .zip(&returned.entries)
            .zip(&mut self.entries);
        for ((_, entry), compiled) in entries.filter(|((member, _), _)| is_job(&member.key)) {
            let (mut earlier, mut digests) = (entry.clone(), Vec::new());
            for count in (0..=entry.depends_on.len().min(MAX_EARLIER_DEPENDENCIES)).rev() {
                earlier.depends_on.truncate(count);
                for policy in [OnImmutable::Fail, OnImmutable::Recreate] {
                    earlier.on_immutable = policy;
                    digests.push(digest_of_entry(&self.key, &earlier));
                }
            }
            compiled.earlier_digests = digests.into();
        }
    }
}

impl LiveSet {
    fn job_entry(&self, key: &MemberKey) -> Option<JobEntry> {
        let set = self.desired.as_ref().filter(|_| can_complete(key))?;
        let (entry, compiled) = set.entry_of(key)?;
        let mut object = object_of(entry)?.to_value();
        // A restore changes the uid of the owner.
        json_patch::merge(&mut object, &json!({"metadata": {"ownerReferences": null}}));
        Some(JobEntry {
            nonce: self.members.get(key)?.member.as_ref()?.nonce.clone(),
            digest: compiled.digest.clone(),
            earlier_digests: compiled.earlier_digests.clone(),
            is_create_only: entry.on_existing == OnExisting::CreateOnly,
            ttl: ttl_of(&object).filter(|_| is_job(key)),
            object: keyed_hash(&set.key, &object.to_string()),
        })
    }

    /// Records whether this object is a completed Job. Returns whether the record has changed.
    pub(super) fn observe_job(&mut self, key: &MemberKey, object: &Value) -> bool {
        let Some(job) = self
            .job_entry(key)
            .filter(|job| marks::annotation(object, marks::NONCE) == Some(&job.nonce))
        else {
            return false;
        };
        let ttl = job.ttl.or_else(|| ttl_of(object));
        let expires = ttl.is_some() || marks::annotation(object, ONCE).is_some();
        self.has_expiring_jobs |= expires;
        let is_complete = match is_job(key) {
            true => health(object, false) == Health::Ready,
            false => field::text(object, "/status/phase") == "Succeeded",
        };
        let digest = marks::digest_of(object);
        let is_current = job.is_create_only
            || self.completion_of(&job).is_some()
            || job
                .earlier_digests
                .iter()
                .any(|earlier| digest == Some(earlier));
        let digest = if is_current {
            Some(&*job.digest)
        } else {
            digest
        };
        if digest == Some(&job.digest) {
            self.observe_failure(key, (object, ttl), &job.object);
        }
        let has_ended = is_complete || has_failed(object).is_some();
        let due = (job.ttl)
            .filter(|ttl| has_ended && digest == Some(&job.digest) && ttl_of(object) != Some(*ttl));
        let mut has_changed = match due {
            Some(ttl) => {
                let uid = field::text(object, "/metadata/uid").to_owned();
                self.due_expiries.insert(key.clone(), (uid, ttl)).is_none()
            }
            None => {
                self.due_expiries.remove(key);
                false
            }
        };
        let completed = CompletedJob {
            object: job.object,
            inventory: (!expires).then(|| self.stored.uid().to_owned()),
        };
        has_changed |= self
            .stored
            .completions
            .set(&job.nonce, digest.filter(|_| expires && is_complete));
        if !is_complete || digest == Some(&job.digest) {
            has_changed |= self.stored.receipts.update(&job.nonce, |receipt| {
                receipt.completed = is_complete.then_some(completed)
            });
        }
        self.update_done(key);
        has_changed
    }

    /// Returns whether a Job has completed the object of its current entry.
    pub(super) fn has_completed(&self, key: &MemberKey) -> bool {
        self.job_entry(key)
            .is_some_and(|job| self.completion_of(&job).is_some())
    }

    fn completion_of(&self, job: &JobEntry) -> Option<CompletedJob> {
        self.stored
            .receipts
            .get(&job.nonce)
            .completed
            .clone()
            .filter(|completed| job.is_create_only || completed.object == job.object)
    }

    /// Tells the plans whether the Job of the current entry may be absent. A Job that a person deletes runs again, unless it has [`ONCE`].
    pub(super) fn update_done(&mut self, key: &MemberKey) {
        let job = self.job_entry(key);
        let failure = (job.as_ref()).and_then(|job| self.failure_of(key, &job.nonce, &job.object));
        (self.members).change_standing(key, |standing| standing.failure = failure);
        let is_done = job.is_some_and(|job| {
            let completions = &self.stored.completions;
            if self
                .completion_of(&job)
                .is_some_and(|completed| completed.inventory.as_deref() != Some(self.stored.uid()))
                || job.is_create_only && completions.has(&job.nonce)
                || job
                    .earlier_digests
                    .iter()
                    .any(|digest| completions.contains(&job.nonce, digest))
            {
                self.stored.completions.set(&job.nonce, Some(&job.digest));
            }
            let is_done = self.stored.completions.confirm(&job.nonce, &job.digest);
            if is_done {
                // An earlier release, or a new state key, has left no receipt.
                let completed = CompletedJob {
                    object: job.object,
                    inventory: None,
                };
                self.stored
                    .receipts
                    .update(&job.nonce, |receipt| receipt.completed = Some(completed));
            }
            is_done
        });
        self.members.get_mut(key).is_done = is_done;
    }
}
