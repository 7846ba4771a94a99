//! Holds back runs while servers are unavailable.

use std::collections::BTreeMap;

use super::timers::Timer;
use super::{Action, AwaitedObjects, Queue, RELEASE_SPREAD, Ticket};
use crate::backoff::spread;
use crate::parking::{Server, UnavailableReason};
use crate::time::Timestamp;

impl<R> Queue<R> {
    /// Replaces the set of unavailable servers. The queue holds back a run that waits for one of them until that server recovers. If a
    /// sink's main server is down and has already refused a run of this queue, the queue also holds back all new runs.
    pub fn set_unavailable(
        &mut self,
        servers: BTreeMap<Server, UnavailableReason>,
        now: Timestamp,
    ) -> Vec<Action<R>> {
        let before = std::mem::replace(&mut self.unavailable, servers);
        let went_down = self.unavailable.iter().any(|(server, reason)| {
            *reason == UnavailableReason::Down
                && before.get(server) != Some(&UnavailableReason::Down)
        });
        if went_down {
            // A server that is down refuses all objects, so its refusals do not make an object a suspect (an object that may delay others).
            for state in self.objects.values_mut() {
                state.was_refused = false;
            }
        }
        for server in before.keys() {
            if server.is_shared() && !self.unavailable.contains_key(server) {
                self.required_sinks.remove(&server.sink);
            }
        }
        let released: Vec<Ticket> = self
            .paused
            .iter()
            .filter(|(_, paused)| {
                paused.timer.is_none()
                    && paused.awaits != AwaitedObjects::Members
                    && !self.is_waiting(paused)
            })
            .map(|(ticket, _)| *ticket)
            .collect();
        for ticket in released {
            let at = now.after(spread(RELEASE_SPREAD, self.seed ^ ticket.0));
            let timer = self.timer(at, Timer::Paused(ticket));
            if let Some(paused) = self.paused.get_mut(&ticket) {
                paused.timer = Some(timer);
            }
        }
        self.finish_call(now)
    }

    /// Returns the servers that are known to be unavailable.
    #[must_use]
    pub const fn unavailable(&self) -> &BTreeMap<Server, UnavailableReason> {
        &self.unavailable
    }
}
