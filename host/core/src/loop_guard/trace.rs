//! Judges the successive runs of one object.
//!
//! A run is a *repeat* if it undoes the change of someone else. It is also one if it changes a field again although it has no *news*: every
//! change of its input is *feedback* from earlier writes. A run that copies a busy source has news, however often it writes.
//!
//! A *reading* is a result that is no Kubernetes object, such as a command's output or an HTTP response. A new one may show progress, but
//! does not explain why the run has started. It is therefore news only for a limited number of runs that writes keep starting.

mod inputs;
mod targets;

use std::collections::BTreeSet;
use std::sync::Arc;

use self::inputs::{Change, Inputs, Part};
pub use self::targets::TracedWrite;
use self::targets::{MAX_TARGETS, Rewrite, Targets, is_remark};
use super::fields::manager_of;
use super::finding::{Act, Finding, ForeignChange};
use super::lineage::{Lineage, Source};
use super::texts::Texts;
use super::{REACTION_TIME, Repeats};
use crate::digest::hash_of;
use crate::field_manager;
use crate::queue::RunCause;
use crate::time::Timestamp;

/// The number of runs without news that may each create an object. A handler may well create its objects one at a time.
const ALLOWED_CREATIONS: u32 = 100;
/// The number of runs in which a prompt edit of a spec may follow a status without counting as its answer. Scripts edit that fast too.
const ALLOWED_EDITS: u32 = 100;
/// The number of runs in a streak for which a new reading is news. A handler may well work through pages or migrations one at a time.
const ALLOWED_READINGS: u32 = 100;
/// The maximum number of changed inputs that wait for an explanation, and of remembered siblings.
const MAX_CHANGES: usize = 1024;
/// The id of the input that is the run's own object.
pub(super) const OWN_OBJECT: u64 = 0;

/// The recent inputs and writes of one object's runs.
#[derive(Default)]
pub(super) struct Trace {
    uid: String,
    /// The field manager for the Configurator's requests.
    manager: Arc<str>,
    inputs: Inputs,
    targets: Targets,
    /// The number of the latest news that these runs know of. See [`Lineage`].
    news: u64,
    written_at: Timestamp,
    /// True once a target has changed long after a write.
    has_busy_target: bool,
    /// The hashed uids of other objects in which a field has changed that these runs rewrite in their own.
    siblings: BTreeSet<u64>,
    runs: u32,
    creations: u32,
    /// The number of runs with a new reading in the current streak of runs that writes have started.
    readings: u32,
    /// True if the latest run has changed an object, before or after a pause.
    has_acted: bool,
    /// True if the latest run may be the result of a write, or was paced.
    continues_streak: bool,
    is_fighting: bool,
    run: Evidence,
    pub repeats: Repeats,
}

/// What is known about the current run.
#[derive(Default)]
struct Evidence {
    /// True if time or a user has started the run, so that waiting longer would calm nothing.
    is_paced: bool,
    is_modified: bool,
    has_news: bool,
    has_feedback: bool,
    has_new_reading: bool,
    /// True if the input has an object that an earlier run created.
    has_grown: bool,
    /// True if the run has news that has no number yet.
    needs_number: bool,
    seen_inputs: BTreeSet<u64>,
    /// The changes to explain, each with its input. They wait, because a watch can show a write before its response arrives.
    unexplained: Vec<(u64, Change)>,
    /// The changes that the lineage does not have yet.
    made: Vec<u64>,
    writes: usize,
    /// The acts, each with the uid of its target.
    acts: Vec<(String, Act)>,
    /// The uid and the path of a field that someone else has changed, and that manager if the lineage has it.
    foreign: Option<(String, ForeignChange)>,
}

impl Trace {
    pub(super) fn new(uid: &str, manager: Arc<str>) -> Self {
        Self {
            uid: uid.to_owned(),
            manager,
            ..Self::default()
        }
    }

    /// Returns the uids of the objects whose events matter.
    pub(super) fn uids(&self) -> impl Iterator<Item = &str> {
        self.targets
            .iter()
            .map(|target| target.uid.as_str())
            .chain([self.uid.as_str()])
    }

    /// Starts a run, or resumes one if it has no `cause`.
    pub(super) fn begin(&mut self, cause: Option<&RunCause>, texts: &Texts, now: Timestamp) {
        use RunCause::{Dependency, Drift, Member, Modified, Related};
        if now >= self.repeats.calm_at() {
            (self.repeats, self.is_fighting) = (Repeats::default(), false);
        }
        if cause.is_some() {
            if !(self.has_acted && self.continues_streak) {
                self.readings = 0;
            }
            (self.has_acted, self.continues_streak) = (false, false);
        }
        self.run.is_paced = !matches!(
            cause,
            None | Some(Modified | Dependency(_) | Related | Member | Drift)
        );
        self.runs = self.runs.saturating_add(1);
        self.run.is_modified = cause == Some(&Modified);
        // A tick runs in spite of the delay, and must not end it.
        let interrupts_delay =
            cause == Some(&RunCause::Schedule) && now < self.repeats.held_until();
        self.run.needs_number |= self.run.is_paced && !interrupts_delay;
        let mut sightings = self
            .targets
            .iter()
            .filter_map(|target| texts.sightings.get(&target.uid));
        self.has_busy_target |=
            sightings.any(|seen| seen.at.since(self.written_at) > REACTION_TIME);
    }

    /// Returns false if the current run has had this input already, as in an earlier round.
    pub(super) fn wants_input(&mut self, id: u64) -> bool {
        let is_full = self.run.seen_inputs.len() >= MAX_CHANGES;
        self.run.needs_number |= is_full;
        !is_full && self.run.seen_inputs.insert(id)
    }

    pub(super) fn on_input(&mut self, id: u64, documents: &[&str], rest: u64, texts: &mut Texts) {
        let room = MAX_CHANGES - self.run.unexplained.len();
        match self
            .inputs
            .replace(id, documents, rest, texts)
            .filter(|difference| difference.changes.len() <= room)
        {
            Some(difference) => {
                self.run.has_new_reading |= difference.has_new_reading;
                let changes = difference.changes.into_iter();
                self.run
                    .unexplained
                    .extend(changes.map(|change| (id, change)));
            }
            None => self.run.needs_number = true,
        }
    }

    pub(super) fn on_write(
        &mut self,
        write: impl FnOnce() -> TracedWrite,
        texts: &mut Texts,
        now: Timestamp,
    ) {
        self.written_at = now;
        self.run.writes += 1;
        if self.run.writes <= MAX_TARGETS {
            let effect = self.targets.record(write(), texts);
            self.run.made.extend(effect.changes.iter().map(Change::id));
            self.run.has_feedback |= effect.act.is_some()
                && texts
                    .sightings
                    .get(&effect.uid)
                    .is_some_and(|seen| seen.starts_runs);
            self.run
                .acts
                .extend(effect.act.map(|act| (effect.uid, act)));
        }
    }

    /// Explains the changed inputs, and publishes the changes of the run.
    pub(super) fn exchange(&mut self, lineage: &mut Lineage) {
        for (input, change) in std::mem::take(&mut self.run.unexplained) {
            self.explain(input, change, lineage);
        }
        // A resync in the middle of a loop does not renew the allowance.
        if self.run.needs_number && !self.run.is_paced {
            self.readings = 0;
        }
        let may_progress = self.run.has_new_reading && self.readings < ALLOWED_READINGS;
        if std::mem::take(&mut self.run.needs_number) || may_progress {
            (self.news, self.run.has_news) = (lineage.next_news(), true);
        }
        for change in self.run.made.drain(..) {
            lineage.record(
                change,
                Source {
                    news: self.news,
                    manager: self.manager.clone(),
                },
            );
        }
    }

    fn explain(&mut self, input: u64, change: Change, lineage: &Lineage) {
        let source = lineage.source_of(change.id());
        let is_own = source.is_some_and(|source| source.manager == self.manager);
        match (source, &change.part) {
            (Some(source), _) if source.news > self.news => {
                // The news may be only a reading of another run in the same loop.
                self.continues_streak = true;
                (self.news, self.run.has_news) = (source.news, true)
            }
            (Some(_), part) => {
                // An own write to the own object starts no run.
                self.run.has_feedback |= !is_own || input != OWN_OBJECT;
                self.run.has_grown |= matches!(part, Part::Appeared);
            }
            (None, Part::Field(path, _)) if self.is_reaction(&change.uid, path) => {
                self.run.has_feedback = true
            }
            (None, _) => self.run.needs_number = true,
        }
        if let (false, Part::Field(field, _)) = (is_own, change.part) {
            let manager = source.map(|source| source.manager.to_string());
            self.run
                .foreign
                .get_or_insert((change.uid, ForeignChange { field, manager }));
        }
    }

    /// Returns whether a change from outside this host answers a write of these runs.
    fn is_reaction(&mut self, uid: &str, path: &str) -> bool {
        let targets = || self.targets.iter().filter(|target| target.uid == uid);
        match targets().filter_map(|target| target.rewrite).max() {
            _ if targets().any(|target| target.has_rewritten(path)) => true,
            Some(Rewrite::Content) => is_remark(path),
            Some(Rewrite::Remarks) => {
                (is_remark(path) || self.runs > ALLOWED_EDITS) && !self.has_busy_target
            }
            Some(Rewrite::Numbers) => false,
            // Another host runs the same handler for that object, and is in the same loop if the field changes again.
            None => {
                let is_alike = self
                    .targets
                    .iter()
                    .any(|target| target.uid == self.uid && target.has_rewritten(path));
                is_alike
                    && (self.siblings.len() >= MAX_CHANGES
                        || !self.siblings.insert(hash_of((uid, path))))
            }
        }
    }

    /// Ends a run, or the part of it before a pause. Call [`exchange`](Self::exchange) first.
    pub(super) fn end(&mut self, texts: &Texts, now: Timestamp) -> Option<Finding> {
        let run = std::mem::take(&mut self.run);
        self.has_acted |= !run.acts.is_empty();
        self.continues_streak |= run.has_feedback || run.is_paced;
        if run.has_new_reading && !run.is_paced {
            self.readings = self.readings.saturating_add(1);
        }
        let find = |is_wanted: fn(&Act) -> bool| run.acts.iter().find(|(_, act)| is_wanted(act));
        let fight = find(|act| {
            matches!(
                act,
                Act::Restores { .. } | Act::Recreates { .. } | Act::Deletes { .. }
            )
        })
        .filter(|_| !run.is_paced);
        let addition = find(|act| matches!(act, Act::Adds { .. }));
        let rewrite = find(|act| matches!(act, Act::Rewrites { .. } | Act::Toggles { .. }));
        self.creations = if run.has_news {
            0
        } else {
            self.creations.saturating_add(run.has_grown.into())
        };
        let repeated = match addition {
            _ if fight.is_some() => fight,
            _ if run.has_news || run.is_paced || !run.has_feedback => None,
            Some(_) => addition.filter(|_| self.creations > ALLOWED_CREATIONS),
            None => rewrite,
        };
        if let Some((uid, _)) = repeated {
            self.is_fighting |= fight.is_some();
            self.repeats = Repeats {
                count: self.repeats.count.saturating_add(1),
                holds_changes: self.repeats.holds_changes
                    || run.is_modified && (!run.has_news || *uid == self.uid),
                follows_edit: false,
                at: now,
            };
        } else if run.has_news && !self.is_fighting {
            self.repeats = Repeats::default();
        }
        self.repeats.follows_edit =
            run.is_modified && run.has_news && repeated.is_none() && self.runs <= ALLOWED_EDITS;
        // The guard's echoes need an explanation too.
        if repeated.is_none() && (!run.is_modified || self.repeats.count > 0) {
            return None;
        }
        let other = run.foreign.as_ref().and_then(|(uid, change)| {
            let manager = change
                .manager
                .clone()
                .or_else(|| manager_of(texts.version_before(uid, u64::MAX)?.1, &change.field));
            let is_own = manager
                .as_ref()
                .is_some_and(|manager| field_manager::belongs_to(&self.manager, manager));
            (!is_own).then(|| ForeignChange {
                manager,
                ..change.clone()
            })
        });
        Some(Finding {
            own: repeated.or(rewrite).map(|(_, act)| act.clone()),
            other,
        })
        .filter(|finding| *finding != Finding::default())
    }
}
