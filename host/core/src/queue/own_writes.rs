//! Holds the next run of an object until the queue has seen the host's last write to it.

use super::object_state::Work;
use super::timers::Timer;
use super::{Action, OWN_WRITE_TIMEOUT, Queue};
use crate::request::ObjectRef;
use crate::time::Timestamp;

/// A write that the watch has not shown.
#[derive(Debug, Clone, Copy)]
pub(super) struct AwaitedWrite {
    pub(super) version: u64,
    wait: Wait,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Wait {
    Watching,
    Overdue,
    /// A listing has started since the write became overdue. It ends the wait whatever it shows, because a restore lowers versions.
    Listing,
}

impl<R> Queue<R> {
    /// Records that a write of the Configurator has given an object this resource version.
    pub fn on_own_write(&mut self, key: &ObjectRef, version: u64, now: Timestamp) {
        if self.await_version(key, version) {
            self.timeout(
                now.after(OWN_WRITE_TIMEOUT),
                Timer::OwnWrite(key.clone(), version),
            );
        }
    }

    /// Returns false if the queue has seen the version already.
    pub(super) fn await_version(&mut self, key: &ObjectRef, version: u64) -> bool {
        let Some(live) = self
            .live_mut(key)
            .filter(|live| live.version.is_some_and(|seen| seen < version))
        else {
            return false;
        };
        if live.awaited.is_none_or(|awaited| awaited.version < version) {
            live.awaited = Some(AwaitedWrite {
                version,
                wait: Wait::Watching,
            });
        }
        true
    }

    /// Returns whether the object's next run must wait. If so, the object is idle until the watch or a listing wakes it.
    pub(super) fn hold_for_own_write(&mut self, key: &ObjectRef) -> bool {
        let Some(state) = self
            .objects
            .get_mut(key)
            .filter(|state| state.deleted.is_empty())
        else {
            return false;
        };
        let Some(awaited) = state.live.as_ref().and_then(|live| live.awaited) else {
            return false;
        };
        state.work = Work::Idle;
        if awaited.wait == Wait::Overdue {
            self.actions.push(Action::Relist);
        }
        true
    }

    pub(super) fn on_overdue_write(&mut self, key: &ObjectRef, version: u64, now: Timestamp) {
        let awaited = self.live_mut(key).and_then(|live| live.awaited.as_mut());
        if let Some(awaited) =
            awaited.filter(|awaited| awaited.version == version && awaited.wait == Wait::Watching)
        {
            awaited.wait = Wait::Overdue;
            self.wake(key, now);
        }
    }

    /// Records that a listing of a namespace, or of all namespaces, has started.
    pub(super) fn list_overdue_writes(&mut self, namespace: &str) {
        let listed = self
            .objects
            .iter_mut()
            .filter(|(key, _)| namespace.is_empty() || key.namespace == namespace);
        for awaited in listed.filter_map(|(_, state)| state.live.as_mut()?.awaited.as_mut()) {
            if awaited.wait == Wait::Overdue {
                awaited.wait = Wait::Listing;
            }
        }
    }

    /// Ends the waits that a complete listing covers. The other overdue writes ask for another listing.
    pub(super) fn end_overdue_writes(&mut self, namespace: &str, now: Timestamp) {
        let mut overdue = Vec::new();
        for (key, state) in &mut self.objects {
            if let Some(live) = &mut state.live
                && live
                    .awaited
                    .is_some_and(|awaited| awaited.wait != Wait::Watching)
            {
                live.awaited.take_if(|awaited| {
                    awaited.wait == Wait::Listing
                        && (namespace.is_empty() || key.namespace == namespace)
                });
                overdue.push(key.clone());
            }
        }
        for key in overdue {
            self.wake(&key, now);
        }
    }
}
