//! Schedules the run of an object when members of its [desired set](crate::desired) change.

use super::object_state::Work;
use super::timers::Timer;
use super::{Action, AwaitedObjects, MIN_MEMBER_RUN_INTERVAL, Queue, RunCause, Ticket};
use crate::request::ObjectRef;
use crate::time::Timestamp;

impl<R> Queue<R> {
    /// Handles a change to members of the object's set. A run that waits for the members resumes. If the object has no run, a new run
    /// starts no earlier than [`MIN_MEMBER_RUN_INTERVAL`] after the object's last run started. This limits the handler calls when members
    /// change constantly. Does nothing if the object is running. In that case the caller must call this again after the run ends.
    ///
    /// With [`Configurator::reruns_on_member_change`](crate::configurator::Configurator::reruns_on_member_change), a new run replaces
    /// the one that waits.
    pub fn on_members(&mut self, key: &ObjectRef, now: Timestamp) -> Vec<Action<R>> {
        if self.configurator.reruns_on_member_change() {
            self.supersede_paused_run(key, now);
        }
        match self.objects.get(key).map(|state| state.work) {
            None | Some(Work::Running(_)) => {}
            Some(Work::Paused(ticket)) => match self.held_until(key, now) {
                Some(until) => self.resume_awaiting_at(ticket, until),
                None => self.resume_awaiting(ticket, now),
            },
            Some(work @ (Work::Idle | Work::Queued(_) | Work::Delayed(_))) => {
                self.note_cause(key, RunCause::Member);
                let mut is_deleting = true;
                if let Some(live) = self.live_mut(key) {
                    is_deleting = live.is_deleting;
                    live.request_run();
                }
                match (work, self.members_due(key, now)) {
                    (Work::Idle, Some(due)) if !is_deleting => self.delay(key, due),
                    (Work::Delayed(_), Some(_)) if !is_deleting => {}
                    _ => self.wake(key, now),
                }
            }
        }
        self.finish_call(now)
    }

    /// Works like [`on_members`](Self::on_members) for handlers that read members. In a chain, a new run replaces the one that waits.
    pub fn on_read_members(&mut self, key: &ObjectRef, now: Timestamp) -> Vec<Action<R>> {
        if self.configurator.machine.is_none() && !self.configurator.reruns_on_member_change() {
            self.supersede_paused_run(key, now);
        }
        self.on_members(key, now)
    }

    /// Returns the earliest start of a run that only member changes trigger, or `None` if it may start at once.
    fn members_due(&self, key: &ObjectRef, now: Timestamp) -> Option<Timestamp> {
        let state = self.objects.get(key)?;
        let [last, _] = state.recent_starts;
        let due = last?.after(MIN_MEMBER_RUN_INTERVAL);
        (due > now).then_some(due)
    }

    /// Ensures that a run that waits for members resumes no later than `at`.
    fn resume_awaiting_at(&mut self, ticket: Ticket, at: Timestamp) {
        let paused = self
            .paused
            .get(&ticket)
            .filter(|paused| paused.awaits == AwaitedObjects::Members);
        if paused.is_some_and(|paused| paused.timer.is_none_or(|(due, _)| due > at)) {
            let timer = self.timer(at, Timer::Paused(ticket));
            if let Some(later) = self
                .paused
                .get_mut(&ticket)
                .and_then(|paused| paused.timer.replace(timer))
            {
                self.timers.remove(&later);
            }
        }
    }

    /// Resumes a run that waits for members. Ignores a run that waits for anything else.
    pub(super) fn resume_awaiting(&mut self, ticket: Ticket, now: Timestamp) {
        let Some(paused) = self.paused.get_mut(&ticket) else {
            return;
        };
        if paused.awaits != AwaitedObjects::Members {
            return;
        }
        paused.awaits = AwaitedObjects::None;
        if let Some(timer) = paused.timer.take() {
            self.timers.remove(&timer);
        }
        let keys: Vec<ObjectRef> = paused
            .members
            .iter()
            .map(|member| member.key.clone())
            .collect();
        let is_suspect = self.is_suspect(&keys, now);
        self.waiting.push_ready(ticket, is_suspect);
    }
}
