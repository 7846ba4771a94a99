//! Collects the changes for one owner. An *owner* is a watched object whose run the preview simulates.

use parking_lot::{Mutex, MutexGuard};

use super::change::{Approximation, Change, ChangeAction, FieldChange};
use crate::telemetry::redaction::Redactor;

/// The changes for one owner, in order. A preview sends one request at a time, so each change belongs to the current request.
#[derive(Default)]
pub(crate) struct Journal(Mutex<State>);

#[derive(Default)]
struct State {
    changes: Vec<Change>,
    notes: Vec<String>,
    redactor: Redactor,
    request: String,
    /// A reason to record instead of the request name.
    reason: Option<String>,
    /// The approximation that applies to all further changes.
    approximate: Option<Approximation>,
}

impl Journal {
    pub(crate) fn record(
        &self,
        action: ChangeAction,
        object: String,
        fields: Vec<FieldChange>,
        approximate: Option<Approximation>,
    ) {
        let mut state = self.state();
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
        self.state().notes.push(note.into());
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
