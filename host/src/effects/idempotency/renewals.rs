//! Stores and applies [renewals](configurator_core::effect::renewal).
//!
//! Before a changed write leaves, the host marks the records of the writes that follow it, so that a crash loses no mark. It removes the
//! marks again if the write certainly had no effect. A follower in the same plan is prepared as new, and the executor falls back if the change has failed.

use std::collections::{BTreeMap, BTreeSet};

use configurator_core::effect::Findings;
use configurator_core::effect::renewal::{Renewal, followers};
use configurator_core::layers::Write;
use configurator_core::plan::Plan;
use configurator_core::result::RequestResult;
use configurator_core::run::Run;

use super::writes::{WriteRecord, members_of, record_name};
use super::{ObjectEffects, RunEffects};

/// The renewals of one plan.
#[derive(Default)]
pub(crate) struct Renewals {
    /// The marks that the plan has set, by the keys of their records.
    marks: BTreeMap<String, Mark>,
    /// The writes that are new only if such a mark comes true, by name: the key of the record, and what happens otherwise.
    dependents: BTreeMap<String, (String, Fallback)>,
}

struct Mark {
    uid: String,
    changes: Vec<Change>,
}

/// A write that is about to leave with a request that has not succeeded before.
#[derive(Clone)]
pub(super) struct Change {
    pub(super) name: String,
    pub(super) endpoint: String,
    /// True if no earlier attempt of the request may have taken effect, which would have counted already.
    pub(super) counts_if_unsure: bool,
    /// True if an earlier release has stored nothing about such a write, so that it may be no change.
    pub(super) may_be_old: bool,
}

/// The treatment of a write without its renewal.
pub(crate) enum Fallback {
    Answer(Box<RequestResult>),
    /// It leaves with this key of the host, or with the handler's.
    Key(Option<String>),
}

impl Renewals {
    /// Returns whether the executor must report the writes that succeed.
    pub(crate) fn awaits_successes(&self) -> bool {
        !self.marks.is_empty()
    }

    /// Returns the treatment of a write whose renewal has not come true.
    pub(crate) fn fallback(&self, name: &str, findings: &Findings) -> Option<&Fallback> {
        let (record, otherwise) = self.dependents.get(name)?;
        let mut changes = self.marks.get(record)?.changes.iter();
        (!changes.any(|change| findings.succeeded.contains(&change.name))).then_some(otherwise)
    }

    /// Registers a renewed write with its name and the key of its record.
    pub(super) fn depend(&mut self, (name, record): (&str, &str), otherwise: Fallback) {
        if self.is_uncertain(record) {
            self.dependents
                .insert(name.to_owned(), (record.to_owned(), otherwise));
        }
    }

    /// Returns whether the mark of a record depends on this plan.
    pub(super) fn is_uncertain(&self, record: &str) -> bool {
        self.marks.contains_key(record)
    }

    /// Makes the mark of a record independent of this plan.
    pub(super) fn confirm(&mut self, record: &str) {
        self.marks.remove(record);
    }

    /// Marks the records of the writes that follow the step with this index.
    pub(super) fn mark_followers(
        &mut self,
        change: &Change,
        (plan, index): (&Plan, usize),
        run: &Run,
        known: &mut RunEffects,
    ) {
        let later = followers(plan, index);
        let beside = (plan.steps.iter().enumerate()).filter(|(other, _)| !later.contains(other));
        let beside = beside.map(|(_, step)| (run.phase(), step.request.name.as_str()));
        let earlier = BTreeSet::from_iter(
            run.answered()
                .chain(beside)
                .map(|(phase, name)| record_name(phase, name)),
        );
        let own = plan
            .steps
            .get(index)
            .map_or(&[][..], |step| members_of(step, run));
        for (uid, object) in &mut known.objects {
            let is_own = own.iter().any(|member| member.uid == *uid);
            let is_later = |key: &str| {
                key.strip_prefix(&object.prefix)
                    .is_some_and(|name| !earlier.contains(name))
            };
            let records = (object.entries.iter()).filter(|(key, _)| is_later(key));
            let records =
                records.filter_map(|(key, text)| Some((key.clone(), WriteRecord::at(key, text)?)));
            for (key, mut record) in Vec::from_iter(records) {
                let is_related = (record.endpoint.as_ref())
                    .map_or(!change.may_be_old, |other| *other == change.endpoint);
                if !is_related || !is_own && !record.is_shared {
                    continue;
                }
                if let Some(mark) = self.marks.get_mut(&key) {
                    mark.changes.push(change.clone());
                } else if record.renewal.is_none() {
                    record.renewal = Some(Renewal::After(change.name.clone()));
                    object.set(&key, record.text());
                    self.marks.insert(
                        key,
                        Mark {
                            uid: uid.clone(),
                            changes: vec![change.clone()],
                        },
                    );
                }
            }
        }
    }

    /// Adds the marks that `writes` does not store yet.
    pub(super) fn store_marks(&self, known: &RunEffects, writes: &mut Vec<Write>) {
        for (key, mark) in &self.marks {
            let is_written = writes
                .iter()
                .any(|write| matches!(write, Write::Put(other, _) if other == key));
            let text = known
                .objects
                .get(&mark.uid)
                .and_then(|object| object.entries.get(key));
            writes.extend(
                text.filter(|_| !is_written)
                    .map(|text| Write::Put(key.clone(), text.clone())),
            );
        }
    }

    /// Returns the uids and the keys of the records whose changes all had no effect.
    pub(super) fn failed_marks<'a>(
        &'a self,
        findings: &'a Findings,
    ) -> impl Iterator<Item = (&'a str, &'a str)> {
        let counts = |change: &Change| {
            findings.succeeded.contains(&change.name)
                || change.counts_if_unsure
                    && (findings.lost.contains(&change.name)
                        || findings.failed.contains(&change.name))
        };
        let failed = (self.marks.iter()).filter(move |(_, mark)| !mark.changes.iter().any(counts));
        failed.map(|(key, mark)| (mark.uid.as_str(), key.as_str()))
    }
}

impl ObjectEffects {
    /// Returns the text of a record without its mark.
    pub(super) fn without_mark(&self, key: &str) -> Option<String> {
        let mut record = WriteRecord::at(key, self.entries.get(key)?)?;
        record.renewal = None;
        record.text()
    }
}
