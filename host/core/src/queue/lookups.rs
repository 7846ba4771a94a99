//! Answers questions about the objects in the queue, so that the host needs no copy of the answers.

use super::object_state::{ObjectState, Work};
use super::{Queue, Ticket};
use crate::request::ObjectRef;

impl ObjectState {
    /// Returns the uids that have this name: of the live object, of deleted ones, and of the one whose cleanup has failed.
    fn uids(&self) -> impl Iterator<Item = &str> {
        let live = self.live.iter().map(|live| live.uid.as_str());
        live.chain(self.deleted.iter().map(|deleted| deleted.uid.as_str()))
            .chain(self.failed_cleanup())
    }

    pub(super) fn failed_cleanup(&self) -> Option<&str> {
        self.recovery.as_ref()?.deleted_uid()
    }

    fn is_looping(&self) -> bool {
        (self.live.as_ref()).is_some_and(|live| live.guard.is_looping())
    }
}

impl<R> Queue<R> {
    /// Returns each object with its uid, including deleted ones that still need a cleanup.
    pub fn all_objects(&self) -> impl Iterator<Item = (&ObjectRef, &str)> {
        let states = self.objects.iter();
        states.flat_map(|(key, state)| state.uids().map(move |uid| (key, uid)))
    }

    /// Returns the names for which the queue has any state.
    pub fn names(&self) -> impl Iterator<Item = &ObjectRef> {
        self.objects.keys()
    }

    /// Returns the uids of the objects with this name, including deleted ones that still need a cleanup.
    pub fn uids_of(&self, key: &ObjectRef) -> impl Iterator<Item = &str> + use<'_, R> {
        (self.objects.get(key).into_iter()).flat_map(|state| state.uids())
    }

    /// Returns the uid of the deleted object whose cleanup has failed, and waits for its next round.
    #[must_use]
    pub fn failed_cleanup(&self, key: &ObjectRef) -> Option<&str> {
        self.objects.get(key)?.failed_cleanup()
    }

    /// Returns the run in progress for this name.
    #[must_use]
    pub fn running(&self, key: &ObjectRef) -> Option<Ticket> {
        match self.objects.get(key)?.work {
            Work::Running(ticket) => Some(ticket),
            Work::Idle | Work::Queued(_) | Work::Delayed(_) | Work::Paused(_) => None,
        }
    }

    /// Returns the objects that are in a hot loop.
    pub fn looping(&self) -> impl Iterator<Item = &ObjectRef> {
        let looping = self.objects.iter().filter(|(_, state)| state.is_looping());
        looping.map(|(key, _)| key)
    }

    /// Returns whether the object is in a hot loop.
    #[must_use]
    pub fn is_looping(&self, key: &ObjectRef) -> bool {
        (self.objects.get(key)).is_some_and(|state| state.is_looping())
    }

    /// Returns whether any object waits for the Configurator's finalizer.
    #[must_use]
    pub fn has_deletions(&self) -> bool {
        let mut live = self.objects.values().flat_map(|state| &state.live);
        live.any(|live| live.is_deleting)
    }
}
