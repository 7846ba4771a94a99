//! Applies the delays of the [loop guard](crate::loop_guard).

use super::timers::Timer;
use super::{Action, Queue};
use crate::loop_guard::{LoopGuard, Repeats};
use crate::request::ObjectRef;
use crate::time::Timestamp;

impl<R> Queue<R> {
    /// Records the detector's verdict on a run. Call this before [`end`](Self::end), which returns the resulting actions.
    pub fn on_repeats(&mut self, key: &ObjectRef, repeats: Repeats) {
        self.change_guard(key, |guard| guard.set_repeats(repeats));
    }

    /// Exempts the object's next run from the delay of a hot loop, because a user waits for it.
    pub fn lift_throttle(&mut self, key: &ObjectRef) {
        self.change_guard(key, LoopGuard::lift);
    }

    /// Tells the guard that a run is due. Returns the time for which the run must wait.
    pub(super) fn throttle(&mut self, key: &ObjectRef, now: Timestamp) -> Option<Timestamp> {
        let state = self
            .objects
            .get(key)
            .filter(|state| state.deleted.is_empty())?;
        let event = state.live.as_ref()?.pending;
        let (delay, _) = self.change_guard(key, |guard| guard.on_due(event, now))?;
        self.held_until(key, now)
            .max((!delay.is_zero()).then(|| now.after(delay)))
    }

    /// Returns the time for which the object must wait because its runs repeat themselves.
    pub(super) fn held_until(&self, key: &ObjectRef, now: Timestamp) -> Option<Timestamp> {
        let state = self
            .objects
            .get(key)
            .filter(|state| state.deleted.is_empty())?;
        let live = state.live.as_ref().filter(|live| !live.is_deleting)?;
        live.guard.held_until(live.pending, now)
    }

    pub(super) fn on_calm(&mut self, key: &ObjectRef, now: Timestamp) {
        self.change_guard(key, |guard| {
            if guard.calm_at().is_some_and(|at| at <= now) {
                *guard = LoopGuard::default();
            }
        });
    }

    /// Changes an object's guard, and reports the start or the end of a hot loop.
    pub(super) fn change_guard<T>(
        &mut self,
        key: &ObjectRef,
        change: impl FnOnce(&mut LoopGuard) -> T,
    ) -> Option<T> {
        let guard = &mut self.live_mut(key)?.guard;
        let before = guard.calm_at();
        let result = change(guard);
        let after = guard.calm_at();
        if before.is_some() != after.is_some() {
            self.actions.push(Action::Loop {
                key: key.clone(),
                is_looping: after.is_some(),
            });
        }
        if let Some(at) = after.filter(|_| before != after) {
            self.timeout(at, Timer::Calm(key.clone()));
        }
        Some(result)
    }
}
