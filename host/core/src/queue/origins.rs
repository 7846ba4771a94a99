//! Decides whether a run is new, or a retry of the run before it.

use super::object_state::ObjectState;
use super::{Queue, RunCause, Ticket};
use crate::content::ContentDigest;
use crate::digest::hash_of;
use crate::handler::WatchEvent;
use crate::request::{ObjectKey, ObjectRef};
use crate::run::{RunMember, RunOrigin, RunTrigger};
use crate::time::Timestamp;

/// The latest run of an object.
#[derive(Debug, Default)]
pub(super) struct LatestRun {
    pub(super) origin: RunOrigin,
    content: Option<ContentDigest>,
    /// A hash of the object's uid, of whether it is deleted, and of the time at which the run was due.
    occasion: u64,
    /// True while another run would be a retry.
    pub(super) is_unfinished: bool,
}

impl LatestRun {
    pub(super) const fn is_tick(&self) -> bool {
        matches!(self.origin.trigger, RunTrigger::Tick { .. })
    }
}

impl<R> Queue<R> {
    /// Returns the origin of the object's latest run.
    #[must_use]
    pub fn origin(&self, key: &ObjectRef) -> RunOrigin {
        self.objects
            .get(key)
            .map(|state| state.latest.origin.clone())
            .unwrap_or_default()
    }

    /// Names the changed dependency for the object's next run, unless that run has one.
    pub fn note_dependency(&mut self, key: &ObjectRef, object: ObjectKey) {
        if let Some(state) = self.objects.get_mut(key) {
            state
                .next_dependency
                .get_or_insert_with(|| Box::new(object));
        }
    }
}

impl ObjectState {
    /// Sets the cause and the origin of a run that starts.
    pub(super) fn begin_run(
        &mut self,
        member: &RunMember,
        ticket: Ticket,
        has_attempts: bool,
        last_tick: Option<Timestamp>,
    ) {
        let is_deleted = member.event == WatchEvent::Deleted;
        let exists_since = (self.live.as_ref().filter(|live| live.uid == member.uid))
            .map_or_else(Timestamp::default, |live| live.exists_since);
        let lived_through = last_tick.filter(|tick| exists_since < *tick);
        let live = self.live.as_mut().filter(|_| !is_deleted);
        let period = lived_through.filter(|_| live.is_some());
        let tick = live.and_then(|live| live.due_tick.take());
        let (noted, object) = (self.next_cause.take(), self.next_dependency.take());
        self.cause = match tick {
            Some(_) => RunCause::Schedule,
            None => RunCause::of(member.event, noted, has_attempts),
        };

        let latest = &self.latest;
        let occasion = hash_of((&member.uid, is_deleted, member.scheduled_at));
        let continues = latest.is_unfinished && latest.occasion == occasion && tick.is_none();
        let is_unchanged = latest.content == Some(member.content);
        if continues && is_unchanged {
            return;
        }
        let trigger = match (tick, &self.cause) {
            (Some(time), _) => RunTrigger::Tick { time },
            // A change of the object must not swallow a tick whose work is not done.
            _ if continues && latest.is_tick() => latest.origin.trigger.clone(),
            _ if member.event != WatchEvent::Resync => RunTrigger::Change,
            (_, RunCause::Drift) => RunTrigger::Change,
            (_, RunCause::Dependency(_) | RunCause::Related | RunCause::Member) => {
                RunTrigger::Dependency { object }
            }
            (_, RunCause::Requeue) => RunTrigger::Requeue,
            _ => RunTrigger::Resync,
        };
        let origin = RunOrigin {
            period: match trigger {
                RunTrigger::Tick { time } => Some(time),
                _ => period,
            },
            lived_through: lived_through.filter(|_| is_deleted),
            trigger,
            serial: ticket.0,
            conflicted_at: None,
            first_content: latest
                .origin
                .first_content
                .or(latest.content)
                .filter(|_| continues && latest.is_tick()),
            repeats: if is_unchanged {
                latest.origin.repeats.wrapping_add(1)
            } else {
                0
            },
        };
        self.latest = LatestRun {
            origin,
            content: Some(member.content),
            occasion,
            is_unfinished: true,
        };
    }
}
