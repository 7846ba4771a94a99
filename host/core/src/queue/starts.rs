//! Starts runs. Waiting runs get free [slots](crate::queue) in the order of their wait queues.

use std::collections::BTreeSet;

use super::batches::RunUnit;
use super::object_state::Work;
use super::wait_queues::{NextWork, PermittedWork};
use super::{Action, PausedRun, Queue, RESERVATION_PERIOD, Ticket};
use crate::configurator::DeletionDetection;
use crate::handler::WatchEvent;
use crate::parking::{Server, UnavailableReason};
use crate::request::ObjectRef;
use crate::retry::Attempts;
use crate::run::{Chain, RunMember};
use crate::time::Timestamp;

impl<R> Queue<R> {
    pub(super) fn start_runs(&mut self, now: Timestamp) {
        if self.is_draining {
            return;
        }
        // The end of a listing can reveal a deleted namesake, whose set must end first.
        let awaits_listing = !self.listing.is_empty() && self.configurator.has_namespace_sets();
        while let Some(suspects) = self.free_slot(now) {
            let is_held = self.is_held() || !self.may_start(now);
            let permitted = PermittedWork {
                suspects,
                deletions: !is_held && !self.is_suspended(Chain::Deletion),
                phases: !is_held && !self.is_suspended(Chain::Phases) && !awaits_listing,
            };
            let crowded = self.running.crowded(self.configurator.concurrency);
            match self.waiting.next(permitted, &crowded) {
                Some(NextWork::Ready(ticket)) => self.resume_run(ticket, now),
                Some(NextWork::Unit(unit)) => self.start(unit, now),
                None => break,
            }
        }
    }

    /// Returns whether no run of this chain may start. A deletion that a finalizer blocks always may.
    pub(super) fn is_suspended(&self, chain: Chain) -> bool {
        let configurator = &self.configurator;
        match chain {
            Chain::Phases => configurator.suspend || configurator.lacks_store,
            Chain::Deletion => {
                configurator.suspend
                    && configurator.deletion.detection != DeletionDetection::Finalizer
            }
        }
    }

    /// Returns whether suspects (objects that may delay others) may take a slot, or `None` if no slot is free.
    fn free_slot(&self, now: Timestamp) -> Option<bool> {
        let concurrency = self.configurator.concurrency;
        let is_recent = |started_at: Timestamp| now.since(started_at) < RESERVATION_PERIOD;
        let is_reserved =
            self.waiting.has_regular_work() || self.last_regular_start.is_some_and(is_recent);
        let suspect_limit = match is_reserved {
            true => concurrency / 2,
            // One slot stays free for the next regular run.
            false => concurrency.saturating_sub(1),
        };
        let suspect_limit = suspect_limit.max(1);
        self.running.free_slot(concurrency, suspect_limit)
    }

    /// Continues a run that was paused or has lent its slot.
    fn resume_run(&mut self, ticket: Ticket, now: Timestamp) {
        let Some(paused) = self.paused.remove(&ticket) else {
            if self.running.return_slot(ticket, now) {
                self.actions.push(Action::Continue { ticket });
            }
            return;
        };
        let PausedRun {
            members,
            chain,
            run,
            ..
        } = paused;
        let is_suspect = self.is_suspect(members.iter().map(|member| &member.key), now);
        for member in &members {
            if let Some(state) = self.objects.get_mut(&member.key) {
                state.work = Work::Running(ticket);
                state.latest.is_unfinished = true;
            }
        }
        self.running
            .insert(ticket, self.team_of(&members), chain, is_suspect, now);
        self.actions.push(Action::Resume {
            ticket,
            members,
            run,
            is_suspect,
        });
    }

    fn start(&mut self, unit: RunUnit, now: Timestamp) {
        let is_queued = |key: &&ObjectRef| {
            self.objects
                .get(*key)
                .is_some_and(|state| state.work == Work::Queued(unit.chain))
        };
        // An object that left its unit and joined it again appears twice.
        let mut keys: BTreeSet<&ObjectRef> = unit.keys.iter().filter(is_queued).collect();
        // A retry joins the queue directly, and the run of another object may have written one that is queued.
        keys.retain(|key| !self.hold_for_own_write(key));
        let members: Vec<RunMember> = keys
            .into_iter()
            .filter_map(|key| self.member(unit.chain, key))
            .collect();
        if members.is_empty() {
            return;
        }
        let attempts = members
            .iter()
            .map(|member| self.attempts(unit.chain, member))
            .fold(Attempts::default(), |highest, attempts| Attempts {
                failures: highest.failures.max(attempts.failures),
                refusals: highest.refusals.max(attempts.refusals),
            });
        let is_suspect = self.is_suspect(members.iter().map(|member| &member.key), now);
        if !is_suspect {
            self.last_regular_start = Some(now);
        }
        self.sequence += 1;
        let ticket = Ticket(self.sequence);
        for member in &members {
            if let Some(state) = self.objects.get_mut(&member.key) {
                state.work = Work::Running(ticket);
                let is_retry = attempts.failures > 0 || attempts.refusals > 0;
                state.begin_run(member, ticket, is_retry, self.last_tick);
                let [last, _] = state.recent_starts;
                state.recent_starts = [Some(now), last];
                if let Some(live) = state.live.as_mut().filter(|live| live.uid == member.uid) {
                    live.pending = None;
                    live.needs_rerun = false;
                    // Forget the content that an earlier run completed, so that the object runs again if it reverts to that content.
                    live.completed = live.completed.filter(|done| *done == member.content);
                    live.guard.on_start(now);
                }
            }
        }
        self.running
            .insert(ticket, self.team_of(&members), unit.chain, is_suspect, now);
        self.reserved_start = None;
        self.actions.push(Action::Start {
            ticket,
            members,
            chain: unit.chain,
            attempts,
            is_suspect,
        });
    }

    /// Returns the namespace of a ClusterConfigurator's run, or else an empty text.
    fn team_of(&self, members: &[RunMember]) -> String {
        let first = members
            .first()
            .filter(|_| self.configurator.key.namespace.is_empty());
        first
            .map(|member| member.key.namespace.clone())
            .unwrap_or_default()
    }

    fn member(&self, chain: Chain, key: &ObjectRef) -> Option<RunMember> {
        let state = self.objects.get(key)?;
        if let Some(deleted) = state.deleted.front() {
            return (Some(chain) == self.deletion_chain()).then(|| RunMember {
                key: key.clone(),
                uid: deleted.uid.clone(),
                object: deleted.object.clone(),
                event: WatchEvent::Deleted,
                content: deleted.content,
                scheduled_at: None,
            });
        }
        let live = state.live.as_ref()?;
        Some(RunMember {
            key: key.clone(),
            uid: live.uid.clone(),
            object: live.object.clone(),
            event: live.pending?,
            content: live.content,
            scheduled_at: live.scheduled_at,
        })
    }

    pub(super) fn attempts(&self, chain: Chain, member: &RunMember) -> Attempts {
        let Some(state) = self.objects.get(&member.key) else {
            return Attempts::default();
        };
        if Some(chain) == self.deletion_chain()
            && let Some(deleted) = state.deleted.front()
            && deleted.uid == member.uid
        {
            return deleted.retry_state.attempts();
        }
        let live = state.live.as_ref();
        live.map_or(Attempts::default(), |live| live.retry_state.attempts())
    }

    /// Returns whether the queue holds back new runs because they would need a server that is down.
    fn is_held(&self) -> bool {
        let mut servers = self.unavailable.iter();
        servers.any(|(server, reason)| {
            *reason == UnavailableReason::Down
                && server.is_shared()
                && self.required_sinks.contains(&server.sink)
        })
    }

    /// Returns whether a run waits for an unavailable server.
    pub(super) fn is_waiting(&self, paused: &PausedRun<R>) -> bool {
        let is_unavailable = |server: &Server| {
            let main_server = Server::main(server.sink);
            self.unavailable.contains_key(server) || self.unavailable.contains_key(&main_server)
        };
        paused.server.as_ref().is_some_and(is_unavailable)
    }

    /// Returns whether any of these objects may delay others.
    pub(super) fn is_suspect<'a>(
        &self,
        keys: impl IntoIterator<Item = &'a ObjectRef>,
        now: Timestamp,
    ) -> bool {
        keys.into_iter().any(|key| {
            let state = self.objects.get(key);
            state.is_some_and(|state| state.is_suspect(now))
        })
    }
}
