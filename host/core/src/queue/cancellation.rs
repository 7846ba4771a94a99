//! Ends a run whose long call has become obsolete before the run had any effect.

use std::time::Duration;

use serde::Deserialize;

use super::{Action, Queue, Ticket};
use crate::document::Document;
use crate::handler::WatchEvent;
use crate::run::{Chain, RunMember};
use crate::time::Timestamp;

/// The time for which an obsolete call may continue. For a changed object, it grows fourfold with each cancellation in a row, so that an
/// object that changes all the time still finishes runs.
const GRACE: Duration = Duration::from_secs(1);

fn generation(object: &Document) -> Option<i64> {
    #[derive(Deserialize)]
    struct Object {
        metadata: Metadata,
    }
    #[derive(Deserialize)]
    struct Metadata {
        generation: Option<i64>,
    }
    object.read::<Object>().ok()?.metadata.generation
}

impl<R> Queue<R> {
    /// Returns whether a call that has lasted this long should end. `member` is the only object of a run of the chain.
    #[must_use]
    pub fn is_obsolete(&self, member: &RunMember, elapsed: Duration) -> bool {
        if elapsed < GRACE || !self.has_changed(Chain::Phases, member) {
            return false;
        }
        let live = self
            .objects
            .get(&member.key)
            .and_then(|state| state.live.as_ref());
        let Some(live) = live.filter(|live| live.uid == member.uid && !live.is_deleting) else {
            return true;
        };
        let is_edited =
            generation(&live.object).is_none_or(|now| Some(now) != generation(&member.object));
        is_edited
            && elapsed >= GRACE.saturating_mul(4_u32.saturating_pow(live.cancellations.into()))
    }

    /// Records that the caller has dropped an [obsolete](Self::is_obsolete) run. That is no failure.
    pub fn cancel(&mut self, ticket: Ticket, member: &RunMember, now: Timestamp) -> Vec<Action<R>> {
        if self.release_slot(ticket, [&member.key], now).is_some() {
            self.mark_idle(&member.key);
            if let Some(live) = self
                .live_mut(&member.key)
                .filter(|live| live.uid == member.uid)
            {
                live.cancellations = live.cancellations.saturating_add(1);
                live.needs_rerun = false;
                if member.event == WatchEvent::Added && !live.is_deleting {
                    live.pending = Some(WatchEvent::Added);
                }
                live.request_run();
            }
            self.wake(&member.key, now);
            self.forget_empty(&member.key);
        }
        self.finish_call(now)
    }
}
