//! Handles the outcome of a run. Its objects become idle, wait for a retry, or fail permanently.

use std::time::Duration;

use super::object_state::{RefusalState, RetryState, Work};
use super::timers::Timer;
use super::{
    Action, AwaitedObjects, OWN_WRITE_TIMEOUT, PausedRun, Queue, SUSPECT_THRESHOLD, Ticket,
};
use crate::backoff::{jittered, mix};
use crate::fault::{FaultKind, Reaction};
use crate::handler::WatchEvent;
use crate::parking::UnavailableReason;
use crate::plan::Failure;
use crate::request::ObjectRef;
use crate::retry::{self, Attempts, Decision, RetryVerdict};
use crate::run::{
    Chain, DepartedMember, Finish, MAX_POLL_INTERVAL, Pause, RunEnd, RunMember, RunOutcome,
};
use crate::time::Timestamp;

impl<R> Queue<R> {
    /// Records that a run has finished, or is paused until [`Action::Resume`].
    pub fn end(
        &mut self,
        ticket: Ticket,
        outcome: RunOutcome<R>,
        now: Timestamp,
    ) -> Vec<Action<R>> {
        let keys = outcome.members.iter().map(|member| &member.key);
        let Some(chain) = self.release_slot(ticket, keys, now) else {
            return self.finish_call(now);
        };
        self.record_writes(&outcome, now);
        for member in &outcome.members {
            if let Some(live) = self.live_mut(&member.key) {
                live.cancellations = 0;
                live.goes_on_after = outcome.goes_on_after;
            }
        }
        let is_done = outcome.has_done_its_work();
        let has_failed = matches!(outcome.end, RunEnd::Finished(Finish::Failed { .. }));
        let keeps_requeue = outcome.end.failure().is_some_and(Failure::may_pass);
        let requeue_at = outcome.requeue_at.filter(|_| keeps_requeue || !has_failed);
        if requeue_at.is_some() || !keeps_requeue {
            for member in &outcome.members {
                self.schedule_requeue(member, requeue_at);
            }
        }
        let RunOutcome {
            end,
            run,
            members,
            departed,
            holds_readiness,
            ..
        } = outcome;
        self.handle_departed(chain, departed, now);
        let may_settle = !holds_readiness;
        match end {
            RunEnd::Finished(finish) => self.finish(chain, members, finish, may_settle, now),
            RunEnd::Paused(pause) => {
                if may_settle {
                    for member in &members {
                        self.settle(&member.key, false);
                    }
                }
                let paused = PausedRun {
                    members,
                    chain,
                    run,
                    server: None,
                    timer: None,
                    awaits: AwaitedObjects::None,
                };
                self.pause_run(ticket, paused, pause, is_done, now);
            }
        }
        self.finish_call(now)
    }

    fn finish(
        &mut self,
        chain: Chain,
        members: Vec<RunMember>,
        finish: Finish,
        may_settle: bool,
        now: Timestamp,
    ) {
        match finish {
            Finish::Succeeded => {
                for member in members {
                    self.succeed(chain, &member, None, now);
                }
            }
            Finish::Idle { after } => {
                for member in members {
                    self.succeed(chain, &member, after, now);
                }
            }
            Finish::Restart {
                after,
                failure,
                attempts,
            } => {
                for member in members {
                    if may_settle {
                        self.settle(&member.key, false);
                    }
                    self.retry(chain, &member, attempts, &failure, after, now);
                }
            }
            Finish::Failed { failure, failures } => {
                for member in members {
                    self.fail_permanently(chain, &member, failure.clone(), failures, now);
                }
            }
            Finish::Split { .. } => self.split(chain, &members, now),
        }
    }

    /// Keeps a run until its pause ends. If one of its objects has changed in the meantime, drops the run and queues each object again.
    fn pause_run(
        &mut self,
        ticket: Ticket,
        mut paused: PausedRun<R>,
        pause: Pause,
        is_done: bool,
        now: Timestamp,
    ) {
        if let Pause::Park { after, failure, .. } = &pause {
            for member in &paused.members {
                self.record_retry_after(&member.key, failure, *after, now);
            }
            // Even if changes start no runs, the run must not wait forever for an endpoint that its object no longer names.
            if paused
                .members
                .iter()
                .any(|member| self.has_other_endpoints(member))
            {
                for member in &paused.members {
                    if let Some(live) = self
                        .live_mut(&member.key)
                        .filter(|live| live.uid == member.uid)
                    {
                        live.pending.get_or_insert(member.event);
                    }
                }
            }
        }
        let awaits_objects = matches!(pause, Pause::Members { .. } | Pause::Unready { .. });
        for member in paused.members.iter().filter(|_| awaits_objects) {
            if let Some(state) = self.objects.get_mut(&member.key) {
                // The wait has no limit, so a run that replaces this one is new. Only a tick must do all its work.
                state.latest.is_unfinished = state.latest.is_tick() && !is_done;
                if let Some(live) = state
                    .live
                    .as_mut()
                    .filter(|live| live.uid == member.uid && !live.is_deleting)
                    && let Some(tick) = live.deferred_tick
                {
                    live.request_tick(tick);
                    live.needs_rerun = true;
                }
            }
        }
        let has_changed = |member: &RunMember| self.has_changed(paused.chain, member);
        let needs_rerun = |member: &RunMember| {
            let live = self
                .objects
                .get(&member.key)
                .and_then(|state| state.live.as_ref());
            awaits_objects && live.is_some_and(|live| live.needs_rerun)
        };
        let restarts = |member: &RunMember| has_changed(member) || needs_rerun(member);
        if paused.members.iter().any(restarts) {
            for member in &paused.members {
                self.mark_idle(&member.key);
                if let Some(live) = self.live_mut(&member.key)
                    && std::mem::take(&mut live.needs_rerun)
                {
                    live.request_run();
                }
                self.wake(&member.key, now);
            }
            return;
        }
        let after = match pause {
            Pause::Members { after } => {
                paused.awaits = AwaitedObjects::Members;
                after
            }
            Pause::Unready { after, .. } => {
                let is_stalled = after >= MAX_POLL_INTERVAL;
                paused.awaits = AwaitedObjects::Polled { is_stalled };
                Some(after)
            }
            Pause::Resend { after, .. } => Some(after),
            Pause::Park {
                after,
                failure,
                attempts,
            } => {
                for member in &paused.members {
                    self.record_refusal(member, attempts, &failure, now);
                }
                paused.server = failure.server.map(|server| *server);
                Some(after)
            }
        };
        paused.timer = after.map(|after| self.timer(now.after(after), Timer::Paused(ticket)));
        for member in &paused.members {
            if let Some(state) = self.objects.get_mut(&member.key) {
                state.work = Work::Paused(ticket);
            }
        }
        self.paused.insert(ticket, paused);
    }

    /// Frees the [slot](crate::queue) of a run, and records for its objects whether the run was slow. Returns the run's chain.
    pub(super) fn release_slot<'a>(
        &mut self,
        ticket: Ticket,
        keys: impl IntoIterator<Item = &'a ObjectRef>,
        now: Timestamp,
    ) -> Option<Chain> {
        let (chain, held) = self.running.remove(ticket, now)?;
        for key in keys {
            if let Some(state) = self.objects.get_mut(key) {
                state.was_slow = held >= SUSPECT_THRESHOLD;
            }
        }
        Some(chain)
    }

    /// Honors the delay that a server requested when it temporarily refused the object.
    pub(super) fn record_retry_after(
        &mut self,
        key: &ObjectRef,
        failure: &Failure,
        after: Duration,
        now: Timestamp,
    ) {
        let has_retry_after =
            failure.reaction == Reaction::Park && failure.fault.retry_after.is_some();
        if let (true, Some(state)) = (has_retry_after, self.objects.get_mut(key)) {
            state.not_before = Some(now.after(after));
        }
    }

    /// Records that a server temporarily refused an object.
    pub(super) fn record_refusal(
        &mut self,
        member: &RunMember,
        attempts: Attempts,
        failure: &Failure,
        now: Timestamp,
    ) {
        if let Some(server) = &failure.server {
            self.required_sinks.insert(server.sink);
        }
        let is_down = failure
            .server
            .as_ref()
            .is_some_and(|server| self.unavailable.get(server) == Some(&UnavailableReason::Down));
        if let Some(state) = self.objects.get_mut(&member.key) {
            state.was_refused = !is_down;
        }
        if let Some(retry_state) = self.retry_state_mut(member) {
            retry_state.refused = Some(Box::new(RefusalState {
                refusals: attempts.refusals,
                failure: failure.clone(),
                at: now,
            }));
        }
    }

    fn retry_state_mut(&mut self, member: &RunMember) -> Option<&mut RetryState> {
        let state = self.objects.get_mut(&member.key)?;
        if let Some(deleted) = state
            .deleted
            .front_mut()
            .filter(|deleted| deleted.uid == member.uid)
        {
            return Some(&mut deleted.retry_state);
        }
        state.live.as_mut().map(|live| &mut live.retry_state)
    }

    /// Returns whether a field of `fromObject` has changed since the run saw the object.
    fn has_other_endpoints(&self, member: &RunMember) -> bool {
        let live = self
            .objects
            .get(&member.key)
            .and_then(|state| state.live.as_ref());
        let values = |object| self.configurator.capabilities.endpoint_values(&object);
        live.is_some_and(|live| {
            live.uid == member.uid
                && live.content != member.content
                && values(live.object.to_value()) != values(member.object.to_value())
        })
    }

    /// Returns whether the object has changed since the run saw it, in a way that triggers another run. If a change triggers no run, the
    /// next attempt picks it up.
    pub(super) fn has_changed(&self, chain: Chain, member: &RunMember) -> bool {
        let Some(state) = self.objects.get(&member.key) else {
            return true;
        };
        if state
            .deleted
            .front()
            .is_some_and(|deleted| deleted.uid == member.uid)
        {
            return Some(chain) != self.deletion_chain() || member.event != WatchEvent::Deleted;
        }
        match &state.live {
            Some(live) if live.uid == member.uid => {
                live.content != member.content && live.pending.is_some()
                    || (live.pending == Some(WatchEvent::Deleted))
                        && member.event != WatchEvent::Deleted
            }
            _ => true,
        }
    }

    pub(super) fn record_writes(&mut self, outcome: &RunOutcome<R>, now: Timestamp) {
        for (key, version) in &outcome.own_writes {
            if self.await_version(key, *version) {
                let timer = Timer::OwnWrite(key.clone(), *version);
                self.timer(now.after(OWN_WRITE_TIMEOUT), timer);
            }
        }
        if outcome.has_written {
            for member in &outcome.members {
                if let Some(live) = self.live_mut(&member.key) {
                    live.guard.on_write(now);
                }
            }
        }
    }

    pub(super) fn handle_departed(
        &mut self,
        chain: Chain,
        departed: Vec<DepartedMember>,
        now: Timestamp,
    ) {
        for DepartedMember { member, failure } in departed {
            let jitter = self.seed ^ u64::from_be_bytes(first_half(member.content.bytes()));
            let before = self.attempts(chain, &member);
            let RetryVerdict {
                decision,
                failure,
                attempts,
            } = retry::decide(failure, before, &self.configurator.retry, jitter);
            match decision {
                Decision::Resend { after }
                | Decision::Restart { after }
                | Decision::Park { after } => {
                    self.retry(chain, &member, attempts, &failure, after, now);
                }
                Decision::Fail => {
                    self.fail_permanently(chain, &member, failure, attempts.failures, now)
                }
            }
        }
    }

    /// Records a successful run of an object. `after` is the requested delay before the next run. The delay applies only if it is
    /// shorter than the resync period.
    pub(super) fn succeed(
        &mut self,
        chain: Chain,
        member: &RunMember,
        after: Option<Duration>,
        now: Timestamp,
    ) {
        let period = self.configurator.watch.resync_period;
        self.mark_idle(&member.key);
        let Some(state) = self.objects.get_mut(&member.key) else {
            return;
        };
        state.has_failed = false;
        state.latest.is_unfinished = false;
        state.recovery = None;
        state.was_refused = false;
        let has_left = (state.deleted.front()).is_some_and(|deleted| {
            deleted.uid == member.uid && member.event == WatchEvent::Deleted
        });
        if has_left {
            state.deleted.pop_front();
            self.actions.push(Action::Forget {
                key: member.key.clone(),
                uid: member.uid.clone(),
            });
        }
        if state
            .live
            .as_ref()
            .is_none_or(|live| live.uid == member.uid || live.completed.is_none())
            && std::mem::take(&mut state.is_failed)
        {
            self.actions.push(Action::Recover {
                key: member.key.clone(),
            });
        }
        let mut resync = false;
        // An object that is selected again during its cleanup still needs its own run.
        if let Some(live) = (state.live.as_mut()).filter(|live| live.uid == member.uid && !has_left)
        {
            live.retry_state = RetryState::default();
            if chain == Chain::Deletion {
                live.deletion_done = true;
                live.pending = None;
                self.actions.push(Action::Forget {
                    key: member.key.clone(),
                    uid: member.uid.clone(),
                });
            } else {
                live.completed = Some(member.content);
                if live.content == member.content && live.pending != Some(WatchEvent::Deleted) {
                    live.pending = None;
                }
                live.end_run();
                resync = true;
            }
        }
        match (after, period) {
            _ if !resync => {}
            (Some(after), period) if period.is_none_or(|period| after < period) => {
                self.schedule_run(&member.key, now.after(after));
            }
            (_, Some(period)) => self.resync(&member.key, period, now),
            (_, None) => {}
        }
        self.settle(&member.key, false);
        self.wake(&member.key, now);
    }

    pub(super) fn resync(&mut self, key: &ObjectRef, period: Duration, now: Timestamp) {
        self.sequence += 1;
        let at = now.after(jittered(period, mix(self.seed ^ self.sequence)));
        self.schedule_run(key, at);
    }

    /// Schedules a run at `at`, which takes place only if the object is idle then.
    pub(super) fn schedule_run(&mut self, key: &ObjectRef, at: Timestamp) {
        let timer = self.timer(at, Timer::Resync(key.clone()));
        let previous = self
            .live_mut(key)
            .and_then(|live| live.resync.replace(timer));
        if let Some(previous) = previous {
            self.timers.remove(&previous);
        }
    }

    pub(super) fn retry(
        &mut self,
        chain: Chain,
        member: &RunMember,
        attempts: Attempts,
        failure: &Failure,
        after: Duration,
        now: Timestamp,
    ) {
        self.mark_idle(&member.key);
        self.record_retry_after(&member.key, failure, after, now);
        if failure.fault.kind == FaultKind::ResourceConflict
            && let Some(state) = self.objects.get_mut(&member.key)
        {
            state.latest.origin.conflicted_at = Some(now);
        }
        if self.has_changed(chain, member) {
            self.wake(&member.key, now);
            return;
        }
        if failure.reaction == Reaction::Park {
            self.record_refusal(member, attempts, failure, now);
        } else if let Some(state) = self.objects.get_mut(&member.key) {
            state.has_failed = true;
        }
        if let Some(retry_state) = self.retry_state_mut(member) {
            retry_state.failures = attempts.failures;
        }
        // A listing can reveal a deleted namesake while the live object runs.
        if let Some(state) = self.objects.get_mut(&member.key)
            && state
                .deleted
                .iter()
                .all(|deleted| deleted.uid != member.uid)
            && let Some(live) = &mut state.live
        {
            live.pending.get_or_insert(member.event);
        }
        self.delay(&member.key, now.after(after));
    }

    pub(super) fn fail_permanently(
        &mut self,
        chain: Chain,
        member: &RunMember,
        failure: Failure,
        failures: u32,
        now: Timestamp,
    ) {
        self.mark_idle(&member.key);
        if self.has_changed(chain, member) {
            self.wake(&member.key, now);
            return;
        }
        let period = self.configurator.watch.resync_period;
        let Some(state) = self.objects.get_mut(&member.key) else {
            return;
        };
        state.is_failed = true;
        state.latest.is_unfinished = failure.may_pass() || state.latest.is_tick();
        state.has_failed = true;
        let mut resync = false;
        let mut deleted = None;
        if state
            .deleted
            .front()
            .is_some_and(|deleted| deleted.uid == member.uid)
        {
            // The object stays in the ledger (the record of handled objects), so a new listing finds it again.
            deleted = state.deleted.pop_front();
        } else if let Some(live) = &mut state.live {
            live.completed = Some(member.content);
            live.pending = None;
            live.end_run();
            live.retry_state = RetryState::default();
            resync = true;
        }
        match failure.may_pass() {
            true => self.schedule_recovery(&member.key, deleted, now),
            false => state.await_retry(deleted),
        }
        self.actions.push(Action::FailPermanently {
            key: member.key.clone(),
            uid: member.uid.clone(),
            failure,
            failures,
        });
        self.drop_needless_cleanup(&member.key);
        if resync && let Some(period) = period {
            self.resync(&member.key, period, now);
        }
        self.settle(&member.key, true);
        self.wake(&member.key, now);
    }

    pub(super) fn split(&mut self, chain: Chain, members: &[RunMember], now: Timestamp) {
        let (left, right) = members.split_at(members.len() / 2);
        for half in [right, left] {
            let mut keys = Vec::new();
            for member in half {
                self.mark_idle(&member.key);
                if let Some(state) = self.objects.get_mut(&member.key) {
                    // The runs of the two halves count as part of this run.
                    let [_, before] = state.recent_starts;
                    state.recent_starts = [before, None];
                }
                if let Some(live) = self.live_mut(&member.key)
                    && live.uid == member.uid
                {
                    live.pending.get_or_insert(member.event);
                }
                if self.next_chain(&member.key) == Some(chain) {
                    self.mark_queued(&member.key, chain, now);
                    keys.push(member.key.clone());
                } else {
                    self.wake(&member.key, now);
                }
            }
            // The canary may have changed since the run started.
            for unit in self.split_canary(keys, chain) {
                let is_suspect = self.is_suspect(&unit.keys, now);
                self.waiting.push_front(unit, is_suspect);
            }
        }
    }
}

fn first_half(bytes: [u8; 16]) -> [u8; 8] {
    let mut half = [0; 8];
    for (to, from) in half.iter_mut().zip(bytes) {
        *to = from;
    }
    half
}
