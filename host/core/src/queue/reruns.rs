//! Runs that the caller requests: after new input, after a module change, or to retry a permanent failure.

use super::object_state::{RetryState, Work};
use super::{Action, AwaitedObjects, Queue, RunCause};
use crate::request::ObjectRef;
use crate::time::Timestamp;

impl<R> Queue<R> {
    /// Schedules a run of the object as soon as possible, because it has new input. Does nothing if the object is running. In that case the
    /// caller must call this again after the run ends.
    pub fn schedule_now(&mut self, key: &ObjectRef, now: Timestamp) -> Vec<Action<R>> {
        let work = self.objects.get(key).map(|state| state.work);
        if let Some(Work::Idle | Work::Delayed(_) | Work::Paused(_)) = work
            && let Some(live) = self.live_mut(key)
            && !live.is_deleting
        {
            live.request_run();
            self.note_cause(key, RunCause::Wake);
            if work != Some(Work::Idle) {
                self.abandon(key, now);
            }
            self.wake(key, now);
        }
        self.finish_call(now)
    }

    /// Immediately retries every object that failed permanently.
    pub fn retry_failed(&mut self, now: Timestamp) -> Vec<Action<R>> {
        let failed: Vec<ObjectRef> = self
            .objects
            .iter()
            .filter(|(_, state)| state.is_failed)
            .map(|(key, _)| key.clone())
            .collect();
        let actions = failed.iter().flat_map(|key| self.retry_now(key, now));
        actions.collect()
    }

    /// Immediately runs this object, unless a run is about to call its handler anyway.
    pub fn retry_object(&mut self, key: &ObjectRef, now: Timestamp) -> Vec<Action<R>> {
        let is_due = self.objects.get(key).is_some_and(|state| match state.work {
            Work::Running(_) => false,
            Work::Paused(ticket) => (self.paused.get(&ticket))
                .is_some_and(|paused| paused.awaits == AwaitedObjects::Members),
            Work::Idle | Work::Queued(_) | Work::Delayed(_) => true,
        });
        match is_due {
            true => self.retry_now(key, now),
            false => Vec::new(),
        }
    }

    /// Queues another run for each object whose uid matches `is_selected`, though its content is unchanged. This includes objects and
    /// cleanups that failed permanently. Runs that are in progress or paused continue, and the new runs follow them. Abandons a run that waits for
    /// objects, because those objects may never become ready.
    pub fn rerun_matching(
        &mut self,
        is_selected: impl Fn(&str) -> bool,
        now: Timestamp,
    ) -> Vec<Action<R>> {
        let cleanups = self.objects.iter().filter(|(_, state)| {
            let deleting = state.live.as_ref().filter(|live| live.is_deleting);
            let uid = state.failed_cleanup().or(deleting.map(|live| &*live.uid));
            state.is_failed && state.work == Work::Idle && uid.is_some_and(&is_selected)
        });
        let cleanups = Vec::from_iter(cleanups.map(|(key, _)| key.clone()));
        let mut actions = Vec::from_iter(cleanups.iter().flat_map(|key| self.retry_now(key, now)));
        self.restart_waits(&is_selected, now);
        let all = self.objects.iter();
        let all: Vec<(ObjectRef, Work)> =
            all.map(|(key, state)| (key.clone(), state.work)).collect();
        for (key, work) in all {
            if let Some(live) = self.live_mut(&key)
                && !live.is_deleting
                && is_selected(&live.uid)
            {
                live.guard.lift();
                match work {
                    Work::Running(_) | Work::Paused(_) => live.needs_rerun = true,
                    Work::Idle | Work::Queued(_) | Work::Delayed(_) => {
                        live.retry_state = RetryState::default();
                        live.request_run();
                        self.wake(&key, now);
                    }
                }
                self.note_cause(&key, RunCause::Module);
            }
        }
        actions.extend(self.finish_call(now));
        actions
    }

    /// Abandons and restarts the runs of matching objects that wait for other objects. Returns the resulting actions.
    pub fn rerun_waiting(
        &mut self,
        is_selected: impl Fn(&str) -> bool,
        now: Timestamp,
    ) -> Vec<Action<R>> {
        self.restart_waits(&is_selected, now);
        self.finish_call(now)
    }

    fn restart_waits(&mut self, is_selected: &impl Fn(&str) -> bool, now: Timestamp) {
        let paused = self.paused.values();
        let waiting = paused.filter(|paused| paused.awaits != AwaitedObjects::None);
        let members = waiting.flat_map(|paused| &paused.members);
        let selected = members.filter(|member| is_selected(&member.uid));
        let keys: Vec<ObjectRef> = selected.map(|member| member.key.clone()).collect();
        for key in keys {
            if let Some(live) = self.live_mut(&key).filter(|live| !live.is_deleting) {
                live.request_run();
                self.note_cause(&key, RunCause::Module);
                self.abandon(&key, now);
                self.wake(&key, now);
            }
        }
    }

    /// Immediately retries this object.
    fn retry_now(&mut self, key: &ObjectRef, now: Timestamp) -> Vec<Action<R>> {
        if self.failed_cleanup(key).is_none()
            && let Some(live) = self.live_mut(key)
        {
            live.retry_state = RetryState::default();
            live.completed = None;
            live.pending = None;
            live.request_run();
        }
        if let Some(state) = self.objects.get_mut(key) {
            state.next_cause = Some(RunCause::Retry);
            state.not_before = None;
            state.start_retry();
        }
        if self
            .objects
            .get(key)
            .is_some_and(|state| matches!(state.work, Work::Delayed(_) | Work::Paused(_)))
        {
            self.abandon(key, now);
        }
        self.wake(key, now);
        self.finish_call(now)
    }
}
