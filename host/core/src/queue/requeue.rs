//! Runs an unchanged object again, even if its last run still waits for other objects.

use std::collections::BTreeSet;

use super::object_state::Work;
use super::timers::Timer;
use super::{Action, AwaitedObjects, PausedRun, Queue, RunCause};
use crate::related::AffectedObjects;
use crate::request::ObjectRef;
use crate::run::{Chain, RunMember};
use crate::time::Timestamp;

impl<R> Queue<R> {
    /// Ensures that a run of each affected object starts after this call. Never shortens a backoff, and ignores objects that are being
    /// deleted.
    pub fn on_related(
        &mut self,
        affected: BTreeSet<AffectedObjects>,
        now: Timestamp,
    ) -> Vec<Action<R>> {
        let mut keys = BTreeSet::new();
        for affected in affected {
            match affected {
                AffectedObjects::All => keys.extend(self.objects.keys().cloned()),
                AffectedObjects::Namespace(namespace) => {
                    let first = ObjectRef {
                        namespace,
                        name: String::new(),
                    };
                    let following = self.objects.range(&first..).map(|(key, _)| key);
                    keys.extend(
                        following
                            .take_while(|key| key.namespace == first.namespace)
                            .cloned(),
                    );
                }
                AffectedObjects::Object(key) => keys.extend([key]),
            }
        }
        for key in &keys {
            self.note_cause(key, RunCause::Related);
            self.run_again(key, now);
        }
        self.finish_call(now)
    }

    /// Ensures that a run of the object starts after this call.
    pub(super) fn run_again(&mut self, key: &ObjectRef, now: Timestamp) {
        self.cancel_wait(key, now);
        let work = self.objects.get(key).map(|state| state.work);
        if !matches!(work, Some(Work::Running(_) | Work::Paused(_))) {
            self.requeue(key, None, now);
        } else if let Some(live) = self.live_mut(key).filter(|live| !live.is_deleting) {
            live.needs_rerun = true;
        }
    }

    /// Replaces the pending requeue of an object. `None` cancels it.
    pub(super) fn schedule_requeue(&mut self, member: &RunMember, at: Option<Timestamp>) {
        let live = self.live_mut(&member.key);
        let Some(live) = live.filter(|live| live.uid == member.uid) else {
            return;
        };
        if let Some(previous) = live.requeue.take() {
            self.timers.remove(&previous);
        }
        if let Some(at) = at {
            let timer = self.timer(at, Timer::Requeue(member.key.clone()));
            if let Some(live) = self.live_mut(&member.key) {
                live.requeue = Some(timer);
            }
        }
    }

    /// Starts a run, unless one is in progress or scheduled. A requeue never shortens a backoff. `due` is the time that a handler asked
    /// for. It gives the requests of the run new idempotency keys.
    pub(super) fn requeue(&mut self, key: &ObjectRef, due: Option<Timestamp>, now: Timestamp) {
        self.cancel_wait(key, now);
        let is_idle = self
            .objects
            .get(key)
            .is_some_and(|state| state.work == Work::Idle);
        if is_idle && let Some(live) = self.live_mut(key).filter(|live| !live.is_deleting) {
            live.scheduled_at = due.or(live.scheduled_at);
            live.request_run();
            self.note_cause(key, RunCause::Requeue);
            self.wake(key, now);
        }
    }

    /// Drops the object's run if it waits for other objects. A run that is paused for another reason continues, and a new run follows it.
    pub(super) fn supersede_paused_run(&mut self, key: &ObjectRef, now: Timestamp) {
        self.cancel_wait(key, now);
        if self.paused_run(key).is_some()
            && let Some(live) = self.live_mut(key)
        {
            live.needs_rerun = true;
        }
    }

    /// Drops the object's run if it waits for other objects. A deletion continues.
    pub(super) fn cancel_wait(&mut self, key: &ObjectRef, now: Timestamp) {
        if let Some(paused) = self.paused_run(key)
            && paused.awaits != AwaitedObjects::None
        {
            self.abandon(key, now);
        }
    }

    /// Returns the paused run of an object, unless it is a deletion.
    fn paused_run(&self, key: &ObjectRef) -> Option<&PausedRun<R>> {
        let Work::Paused(ticket) = self.objects.get(key)?.work else {
            return None;
        };
        self.paused
            .get(&ticket)
            .filter(|paused| paused.chain == Chain::Phases)
    }
}
