//! Shares the loop detector of a Configurator between its worker, its runs and its watches.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use configurator_core::loop_guard::{Lineage, LoopDetector, Repeats, TracedWrite};
use configurator_core::queue::RunCause;
use configurator_core::request::ObjectRef;
use configurator_core::run::{Call, Run, RunMember};
use configurator_core::time::Timestamp;
use configurator_tasks::clock::SharedClock;
use parking_lot::Mutex;

use crate::telemetry::redaction::{Redacted, Redactor};
use crate::watching::informers::CachedObject;
use crate::watching::watched::LazyObject;

/// The maximum number of characters in the description of a loop.
const MAX_DESCRIPTION: usize = 600;

/// The time after the pause of a contended member within which the next repair continues the fight.
const CONTENTION_GRACE: Duration = Duration::from_secs(30);

/// The lineage of all Configurators of a host.
pub(crate) type SharedLineage = Arc<Mutex<Lineage>>;

pub(crate) struct Loops {
    state: Mutex<State>,
    lineage: SharedLineage,
    clock: SharedClock,
}

struct State {
    detector: LoopDetector,
    /// The traced objects, and the owners that fight over a member.
    suspects: BTreeMap<ObjectRef, Suspect>,
}

#[derive(Default)]
struct Suspect {
    /// The secrets of the run in progress. A handler may have put one into the name of a field or of an object.
    redactor: Option<Redactor>,
    /// The redacted finding.
    description: Option<String>,
    /// The time at which the fight over a member counts as ended.
    contended_until: Option<Timestamp>,
}

impl Loops {
    pub(super) fn new(
        configurator: &ObjectRef,
        lineage: SharedLineage,
        clock: SharedClock,
    ) -> Self {
        let state = State {
            detector: LoopDetector::new(configurator),
            suspects: BTreeMap::new(),
        };
        Self {
            state: Mutex::new(state),
            lineage,
            clock,
        }
    }

    /// Records that a run starts. A run that resumes has no `cause`.
    pub(crate) fn begin(&self, member: &RunMember, cause: Option<&RunCause>) {
        self.state
            .lock()
            .detector
            .begin(member, cause, self.clock.now());
    }

    pub(crate) fn on_call(&self, run: &Run, call: &Call, redactor: &Redactor) {
        let mut state = self.state.lock();
        for member in run.members() {
            if state.detector.on_call(&member.key, &call.input) && !redactor.is_empty() {
                let suspect = state.suspects.entry(member.key.clone()).or_default();
                suspect.redactor.get_or_insert_default().learn_all(redactor);
            }
        }
    }

    /// Records a write that the host has sent for the object `owner`.
    pub(crate) fn on_write(&self, owner: &ObjectRef, write: impl FnOnce() -> TracedWrite) {
        let detector = &mut self.state.lock().detector;
        if detector.on_write(owner, write, self.clock.now()) {
            detector.exchange(owner, &mut self.lineage.lock());
        }
    }

    /// Records an event of a watch. `starts_runs` is true for members and related objects.
    pub(crate) fn on_event(&self, object: &LazyObject, starts_runs: bool) {
        if let Some(version) = object.version() {
            self.state.lock().detector.on_event(
                object.uid(),
                version,
                starts_runs,
                || object.document(),
                self.clock.now(),
            );
        }
    }

    /// Records an event of the cache. The object must be complete.
    pub(crate) fn on_cached(&self, object: &CachedObject) {
        if let Some(version) = object.version {
            self.state.lock().detector.on_event(
                &object.uid,
                version,
                false,
                || object.json.clone(),
                self.clock.now(),
            );
        }
    }

    /// Records that a run has ended or paused, and returns the verdict.
    pub(crate) fn end(&self, key: &ObjectRef) -> Option<Repeats> {
        let State { detector, suspects } = &mut *self.state.lock();
        if detector.is_traced(key) {
            detector.exchange(key, &mut self.lineage.lock());
        }
        let redactor = suspects
            .get_mut(key)
            .and_then(|known| known.redactor.take());
        let (repeats, finding) = detector.end(key, self.clock.now())?;
        if let Some(finding) = finding {
            let finding = redactor.unwrap_or_default().pass(finding.to_string());
            suspects.entry(key.clone()).or_default().description =
                Some(finding.chars().take(MAX_DESCRIPTION).collect());
        }
        Some(repeats)
    }

    /// Returns the field and the other party of an object's loop, if they are known.
    pub(crate) fn describe(&self, key: &ObjectRef) -> Option<String> {
        self.state.lock().suspects.get(key)?.description.clone()
    }

    /// Records that a set pauses the repairs of a member until `next_repair`. The set has its own backoff, which spares its other members.
    pub(crate) fn on_contention(
        &self,
        owner: &ObjectRef,
        redacted: &Redacted,
        next_repair: Timestamp,
    ) {
        let mut state = self.state.lock();
        let suspect = state.suspects.entry(owner.clone()).or_default();
        suspect.contended_until =
            Some(next_repair.after(CONTENTION_GRACE)).max(suspect.contended_until);
        suspect
            .description
            .get_or_insert_with(|| redacted.chars().take(MAX_DESCRIPTION).collect());
    }

    /// Returns the owners that fight over a member.
    pub(crate) fn contended(&self) -> Vec<ObjectRef> {
        let state = self.state.lock();
        let suspects = state.suspects.iter();
        let contended = suspects.filter(|(_, suspect)| suspect.contended_until.is_some());
        contended.map(|(key, _)| key.clone()).collect()
    }

    /// Returns the objects about which there is a finding.
    pub(crate) fn suspects(&self) -> Vec<ObjectRef> {
        self.state.lock().suspects.keys().cloned().collect()
    }

    /// Drops the findings about an object that has left. Its trace ends with the next sweeps.
    pub(crate) fn clear(&self, key: &ObjectRef) {
        self.state.lock().suspects.remove(key);
    }

    pub(crate) fn next_sweep(&self) -> Option<Timestamp> {
        let state = self.state.lock();
        let fights = (state.suspects.values()).filter_map(|suspect| suspect.contended_until);
        fights.chain(state.detector.next_sweep()).min()
    }

    /// Forgets the calm objects, and returns whether that was due. `is_looping` selects further descriptions to keep.
    pub(crate) fn sweep(&self, now: Timestamp, is_looping: impl Fn(&ObjectRef) -> bool) -> bool {
        let is_due = self.next_sweep().is_some_and(|at| at <= now);
        if is_due {
            let State { detector, suspects } = &mut *self.state.lock();
            detector.sweep(now);
            suspects.retain(|key, suspect| {
                suspect.contended_until.take_if(|until| *until <= now);
                detector.is_traced(key)
                    || suspect.redactor.is_some()
                    || suspect.contended_until.is_some()
                    || is_looping(key)
            });
        }
        is_due
    }
}
