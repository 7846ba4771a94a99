//! Finds loops and fights among the runs of one Configurator.
//!
//! The detector only counts the runs of most objects. It keeps a [`Trace`] for an object while its runs follow each other closely.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::texts::Texts;
use super::trace::{OWN_OBJECT, Trace, TracedWrite};
use super::{CALM, Finding, Lineage, Repeats};
use crate::digest::hash_of;
use crate::document::Document;
use crate::field_manager;
use crate::handler::HandlerInput;
use crate::queue::RunCause;
use crate::request::ObjectRef;
use crate::result::ResultEntry;
use crate::run::RunMember;
use crate::time::Timestamp;

/// The number of closely following runs that need no trace.
const UNTRACED_RUNS: u8 = 2;

/// The detector of one Configurator.
pub struct LoopDetector {
    manager: Arc<str>,
    /// The objects that have run recently, by the hashes of their keys.
    objects: BTreeMap<u64, Activity>,
    texts: Texts,
    swept_at: Timestamp,
}

#[derive(Default)]
struct Activity {
    uid: u64,
    runs: u8,
    /// `None` during a run.
    ended_at: Option<Timestamp>,
    trace: Option<Box<Trace>>,
}

impl Activity {
    fn is_recent(&self, now: Timestamp) -> bool {
        self.ended_at.is_none_or(|at| now.since(at) < CALM)
            || self
                .trace
                .as_ref()
                .is_some_and(|trace| now < trace.repeats.calm_at())
    }
}

fn trace_of<'a>(
    objects: &'a mut BTreeMap<u64, Activity>,
    key: &ObjectRef,
) -> Option<&'a mut Trace> {
    objects.get_mut(&hash_of(key))?.trace.as_deref_mut()
}

impl LoopDetector {
    /// Creates the detector for a Configurator.
    #[must_use]
    pub fn new(configurator: &ObjectRef) -> Self {
        Self {
            manager: field_manager::of_requests(configurator).into(),
            objects: BTreeMap::new(),
            texts: Texts::default(),
            swept_at: Timestamp::default(),
        }
    }

    /// Records that a run starts. A run that resumes has no `cause`.
    pub fn begin(&mut self, member: &RunMember, cause: Option<&RunCause>, now: Timestamp) {
        let (activity, uid) = (
            self.objects.entry(hash_of(&member.key)).or_default(),
            hash_of(&member.uid),
        );
        if activity.uid != uid || !activity.is_recent(now) {
            *activity = Activity {
                uid,
                ..Activity::default()
            };
        }
        (activity.runs, activity.ended_at) = (activity.runs.saturating_add(1), None);
        if activity.runs > UNTRACED_RUNS {
            self.texts.sightings.entry(member.uid.clone()).or_default();
            let trace = activity
                .trace
                .get_or_insert_with(|| Box::new(Trace::new(&member.uid, self.manager.clone())));
            trace.begin(cause, &self.texts, now);
            if cause.is_some() {
                trace.on_input(OWN_OBJECT, &[member.object.as_str()], 0, &mut self.texts);
            }
        }
    }

    /// Records the results in the input of a call. Returns whether the object has a trace.
    pub fn on_call(&mut self, key: &ObjectRef, input: &HandlerInput) -> bool {
        let Some(trace) = trace_of(&mut self.objects, key) else {
            return false;
        };
        let (node, number) = (&input.context.node, input.context.entry);
        // A machine that reaches another node or entry makes progress.
        if trace.wants_input(hash_of((node, number))) {
            trace.on_input(hash_of((node, number)), &[], 0, &mut self.texts);
        }
        let answers = input.last.iter().flat_map(|last| &last.request_results);
        for (name, entry) in input.request_results.iter().chain(answers) {
            let id = hash_of((node, number, name));
            if trace.wants_input(id) {
                let results = match entry {
                    ResultEntry::One(result) => std::slice::from_ref(result),
                    ResultEntry::Group(results) => results.as_slice(),
                };
                let documents = results
                    .iter()
                    .flat_map(|result| &result.query_objects)
                    .map(Document::as_str);
                let responses = results
                    .iter()
                    .filter_map(|result| result.http_response.as_ref());
                let rest = responses.fold(0, |rest, response| {
                    hash_of((rest, response.status, &response.body))
                });
                trace.on_input(id, &Vec::from_iter(documents), rest, &mut self.texts);
            }
        }
        true
    }

    /// Records a write that the host has sent for an object. Returns whether the object has a trace.
    pub fn on_write(
        &mut self,
        key: &ObjectRef,
        write: impl FnOnce() -> TracedWrite,
        now: Timestamp,
    ) -> bool {
        trace_of(&mut self.objects, key)
            .map(|trace| trace.on_write(write, &mut self.texts, now))
            .is_some()
    }

    /// Records a version that a watch shows. `starts_runs` is true for members and related objects.
    pub fn on_event(
        &mut self,
        uid: &str,
        version: u64,
        starts_runs: bool,
        object: impl FnOnce() -> Option<Document>,
        now: Timestamp,
    ) {
        let Some(sighting) = self.texts.sightings.get_mut(uid) else {
            return;
        };
        sighting.starts_runs |= starts_runs;
        if !sighting.versions.contains_key(&version)
            && let Some(object) = object()
        {
            sighting.at = now;
            self.texts.add_version(uid, version, object.as_str());
        }
    }

    /// Compares the object's run with those of other objects. Call this after each write, and before [`end`](Self::end).
    pub fn exchange(&mut self, key: &ObjectRef, lineage: &mut Lineage) {
        if let Some(trace) = trace_of(&mut self.objects, key) {
            trace.exchange(lineage);
        }
    }

    /// Records that a run has ended or paused. Returns the verdict if the object has a trace.
    pub fn end(&mut self, key: &ObjectRef, now: Timestamp) -> Option<(Repeats, Option<Finding>)> {
        let activity = self.objects.get_mut(&hash_of(key))?;
        activity.ended_at = Some(now);
        let trace = activity.trace.as_mut()?;
        let finding = trace.end(&self.texts, now);
        Some((trace.repeats, finding))
    }

    /// Returns whether the object has a trace.
    #[must_use]
    pub fn is_traced(&self, key: &ObjectRef) -> bool {
        self.objects
            .get(&hash_of(key))
            .is_some_and(|activity| activity.trace.is_some())
    }

    /// Returns the time at which [`sweep`](Self::sweep) is due.
    #[must_use]
    pub fn next_sweep(&self) -> Option<Timestamp> {
        (!self.objects.is_empty()).then(|| self.swept_at.after(CALM))
    }

    /// Forgets the objects that have become calm.
    pub fn sweep(&mut self, now: Timestamp) {
        self.swept_at = now;
        self.objects.retain(|_, activity| activity.is_recent(now));
        let traces = self
            .objects
            .values()
            .filter_map(|activity| activity.trace.as_deref());
        let uids: BTreeSet<&str> = traces.flat_map(Trace::uids).collect();
        self.texts
            .sightings
            .retain(|uid, _| uids.contains(uid.as_str()));
        self.texts.collect();
    }
}

#[cfg(test)]
mod tests;
