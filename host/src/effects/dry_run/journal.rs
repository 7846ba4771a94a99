//! Collects the changes for one owner. An *owner* is a watched object whose run the preview simulates.

use configurator_core::digest::digest_of;
use configurator_core::fault::Fault;
use configurator_core::rollout::rehearsal::{
    End, Plan, REPLICAS, Sequel, Verb, Write, restarting_paths,
};
use parking_lot::{Mutex, MutexGuard};
use serde_json::{Value, json};

use super::change::{Approximation, Change, ChangeAction, FieldChange};
use crate::telemetry::redaction::Redactor;

/// The changes for one owner, in order. A preview sends one request at a time, so each change belongs to the current request.
#[derive(Default)]
pub(crate) struct Journal(Mutex<State>);

#[derive(Default)]
struct State {
    changes: Vec<Change>,
    /// The same changes, as a rehearsal compares them.
    writes: Vec<Write>,
    /// The number of changes that earlier runs of this plan have made.
    earlier: usize,
    is_incomplete: bool,
    has_outage: bool,
    notes: Vec<String>,
    redactor: Redactor,
    request: String,
    /// A reason to record instead of the request name.
    reason: Option<String>,
    /// The approximation that applies to all further changes.
    approximate: Option<Approximation>,
}

/// What a change writes to.
pub(crate) enum Target<'a> {
    /// An object with this group and kind.
    Object(&'a str, &'a str),
    /// Something else, with its noun.
    Other(&'static str),
    /// A status, or the record of a chart. It is no effect of an upgrade.
    Bookkeeping,
}

/// The length of a journal.
#[derive(Clone, Copy)]
pub(crate) struct Mark {
    lengths: [usize; 3],
    is_incomplete: bool,
}

impl Journal {
    /// Records a change. `unredacted` are its fields with their real values, if `fields` hides any.
    pub(crate) fn record(
        &self,
        action: ChangeAction,
        (target, object): (Target<'_>, String),
        (fields, unredacted): (Vec<FieldChange>, Option<Vec<FieldChange>>),
        approximate: Option<Approximation>,
    ) {
        let mut state = self.state();
        let mut earlier = state.changes.iter().take(state.earlier);
        // The fields of a Secret are hidden, and so say nothing about a repetition.
        if unredacted.is_none()
            && earlier.any(|it| (it.action, &it.object, &it.fields) == (action, &object, &fields))
        {
            return;
        }
        let verb = match action {
            ChangeAction::Create => Some(Verb::Create),
            ChangeAction::Update | ChangeAction::Adopt | ChangeAction::Release => {
                Some(Verb::Update)
            }
            ChangeAction::Delete => Some(Verb::Delete),
            ChangeAction::Send | ChangeAction::Wait => None,
        };
        state.is_incomplete |= verb.is_none() || approximate == Some(Approximation::Unreadable);
        // What a server generates differs between any two dry runs.
        let is_comparable =
            action != ChangeAction::Create || approximate != Some(Approximation::Generated);
        let compared = unredacted
            .as_ref()
            .unwrap_or(&fields)
            .iter()
            .filter(|_| is_comparable);
        let compared = compared.map(|field| {
            (
                field.path.clone(),
                digest_of([json!([field.after]).to_string().as_bytes()]),
            )
        });
        let effect = match target {
            Target::Object(group, kind) => Some((kind, restarting_paths(group, kind))),
            Target::Other(noun) => Some((noun, &[][..])),
            Target::Bookkeeping => None,
        };
        let replicas = fields.iter().find(|field| field.path == REPLICAS);
        // A Scale omits the count 0.
        let count = |count: &Option<Value>| count.as_ref().and_then(Value::as_u64).unwrap_or(0);
        let write = verb.zip(effect).map(|(verb, (kind, restarting))| Write {
            verb,
            kind: kind.to_owned(),
            object: object.clone(),
            restarting,
            replicas: replicas.map(|field| [&field.before, &field.after].map(count)),
            stays: false,
            fields: compared.collect(),
        });
        state.writes.extend(write);
        let reason = state
            .reason
            .clone()
            .unwrap_or_else(|| format!("request {:?}", state.request));
        let approximate = approximate.or(state.approximate);
        state.changes.push(Change {
            action,
            object,
            reason,
            fields,
            approximate,
        });
    }

    /// Keeps the deletion of an object out of a rehearsal.
    pub(crate) fn excuse_deletion(&self, object: &str) {
        (self.state().writes).retain(|write| write.verb != Verb::Delete || write.object != object);
    }

    /// Makes a rehearsal treat the release of an object like its deletion.
    pub(crate) fn count_as_deletion(&self, object: &str) {
        let writes = &mut self.state().writes;
        for write in writes.iter_mut().filter(|write| write.object == object) {
            (write.verb, write.stays) = (Verb::Delete, true);
        }
    }

    /// Starts a further run, whose repetitions of earlier changes do not count.
    pub(crate) fn begin_run(&self) -> Mark {
        let mut state = self.state();
        state.earlier = state.changes.len();
        Mark {
            lengths: [state.changes.len(), state.writes.len(), state.notes.len()],
            is_incomplete: state.is_incomplete,
        }
    }

    /// Returns whether the plan has written or sent anything since a mark.
    pub(crate) fn has_written_since(&self, mark: Mark) -> bool {
        let ([changes, writes, _], state) = (mark.lengths, self.state());
        state.writes.len() > writes
            || (state.changes.iter().skip(changes)).any(|it| it.action == ChangeAction::Send)
    }

    /// Forgets all that follows a mark.
    pub(crate) fn truncate(&self, mark: Mark) {
        let ([changes, writes, notes], mut state) = (mark.lengths, self.state());
        state.changes.truncate(changes);
        state.writes.truncate(writes);
        state.notes.truncate(notes);
        state.is_incomplete = mark.is_incomplete;
    }

    /// Notes that an object has changed during the plan, which makes the plan worthless.
    pub(crate) fn on_race(&self) {
        self.state().has_outage = true;
    }

    /// Adds a note on why the run may do more than the plan shows.
    pub(crate) fn end_early(&self, note: impl Into<String>) {
        self.state().is_incomplete = true;
        self.note(note);
    }

    /// Records a fault of a sink, which may show that the plan is worthless.
    pub(crate) fn on_fault(&self, fault: &Fault) {
        self.state().has_outage |= fault.kind.is_outage();
    }

    /// Takes the writes without their values. `end` is how the run has ended.
    pub(crate) fn take_plan(&self, end: End, sequel: Sequel) -> Plan {
        let State {
            mut writes,
            changes,
            redactor,
            is_incomplete,
            has_outage,
            ..
        } = std::mem::take(&mut *self.state());
        for write in &mut writes {
            // A key of a map can be a secret.
            let fields = std::mem::take(&mut write.fields).into_iter();
            write.fields = fields
                .map(|(path, value)| (redactor.redact(&path), value))
                .collect();
        }
        Plan {
            sequel,
            writes,
            end: match end {
                _ if has_outage => End::Outage,
                End::Complete if is_incomplete => End::Incomplete,
                end => end,
            },
            waits: changes
                .iter()
                .any(|change| change.action == ChangeAction::Wait),
        }
    }

    pub(crate) fn wait(&self, object: String, reason: String) {
        self.state().changes.push(Change {
            action: ChangeAction::Wait,
            object,
            reason,
            fields: Vec::new(),
            approximate: None,
        });
    }

    /// Adds a note, such as why the preview ends early.
    pub(crate) fn note(&self, note: impl Into<String>) {
        let (note, notes) = (note.into(), &mut self.state().notes);
        if !notes.contains(&note) {
            notes.push(note);
        }
    }

    /// Runs `work` and attributes its changes to `reason`.
    pub(crate) async fn with_reason<T>(&self, reason: String, work: impl Future<Output = T>) -> T {
        self.state().reason = Some(reason);
        let output = work.await;
        self.state().reason = None;
        output
    }

    pub(super) fn begin_request(&self, name: &str) {
        name.clone_into(&mut self.state().request);
    }

    /// Marks all further changes as approximate.
    pub(crate) fn approximate_from_now(&self, approximation: Approximation) {
        self.state().approximate.get_or_insert(approximation);
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.state().changes.is_empty()
    }

    /// Returns whether the preview skipped a request, which leaves its response unknown.
    pub(crate) fn has_unsent(&self) -> bool {
        self.state()
            .changes
            .iter()
            .any(|change| change.action == ChangeAction::Send)
    }

    /// Adds secrets that the preview must not show.
    pub(crate) fn learn(&self, update: impl FnOnce(&mut Redactor)) {
        update(&mut self.state().redactor);
    }

    /// Returns a redactor for every secret that the preview read, replaced or wrote.
    pub(crate) fn redactor(&self) -> Redactor {
        self.state().redactor.clone()
    }

    /// Takes the changes and the notes.
    pub(crate) fn take(&self) -> (Vec<Change>, Vec<String>) {
        let state = std::mem::take(&mut *self.state());
        (state.changes, state.notes)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock()
    }
}
