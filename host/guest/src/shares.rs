//! Shares memory and long turns between teams. A *team* is a namespace of Configurators, or a namespace of a ClusterConfigurator's objects.
//!
//! A lone team may use everything. Once a call of another team has waited for `PATIENCE`, running calls give way: the runtime aborts
//! them, and runs them again later. That is safe because a handler is a pure function. A call gives way in two cases:
//!
//! - Its team has more calls in progress than the waiting team would have, not counting younger ones.
//! - The waiting team has none, and the call has used `QUANTUM`. That time doubles with each abortion, so every call ends.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use tokio::sync::Notify;

use crate::salts::Salts;

/// The time for which a call waits before others give way to it.
const PATIENCE: Duration = Duration::from_millis(500);
/// The CPU time after which a team's only call first gives way.
const QUANTUM: Duration = Duration::from_secs(5);
/// The time in which a waiting call takes what an aborted one has released.
const HANDOVER: Duration = Duration::from_millis(150);

/// What a call has used in all its attempts: the CPU time with long turns, and secure random numbers.
#[derive(Debug, Default)]
pub struct CallMeter(AtomicU64, AtomicBool, Option<Arc<Mutex<Salts>>>);

impl CallMeter {
    /// Returns a meter whose call takes its salts from here, and notes its draws.
    #[must_use]
    pub fn salted(salts: Arc<Mutex<Salts>>) -> Self {
        Self(AtomicU64::default(), AtomicBool::default(), Some(salts))
    }

    pub(crate) fn salts(&self) -> Option<Arc<Mutex<Salts>>> {
        self.2.clone()
    }

    /// Returns the time.
    #[must_use]
    pub fn cpu_time(&self) -> Duration {
        Duration::from_micros(self.0.load(Ordering::Relaxed))
    }

    /// Returns whether the call has drawn secure random numbers since its runtime has seeded itself.
    #[must_use]
    pub fn has_drawn(&self) -> bool {
        self.1.load(Ordering::Relaxed)
    }

    pub(crate) fn note_draw(&self) {
        self.1.store(true, Ordering::Relaxed);
    }

    fn add(&self, time: Duration) {
        self.0.fetch_add(
            u64::try_from(time.as_micros()).unwrap_or_default(),
            Ordering::Relaxed,
        );
    }
}

/// The calls that wait for memory or a long turn, or run with one.
#[derive(Default)]
pub(crate) struct Shares {
    table: Mutex<Table>,
    changed: Notify,
}

#[derive(Default)]
struct Table {
    /// In the order in which they took their present state.
    calls: Vec<Entry>,
    last_id: u64,
    aborted_at: Option<Instant>,
}

struct Entry {
    id: u64,
    team: u128,
    state: State,
    meter: Arc<CallMeter>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Waiting { since: Instant, for_memory: bool },
    Running,
}

impl Table {
    fn running(&self, team: u128) -> impl Iterator<Item = &Entry> {
        self.calls
            .iter()
            .filter(move |call| call.team == team && call.state == State::Running)
    }

    /// Returns each call of another team that has lost its patience: its team's running calls, and the start of a wait for memory.
    fn impatient(
        &self,
        team: u128,
        now: Instant,
    ) -> impl Iterator<Item = (usize, Option<Instant>)> {
        self.calls
            .iter()
            .filter(move |call| call.team != team)
            .filter_map(move |call| match call.state {
                State::Waiting { since, for_memory } if now >= since + PATIENCE => {
                    Some((self.running(call.team).count(), for_memory.then_some(since)))
                }
                State::Waiting { .. } | State::Running => None,
            })
    }

    fn must_give_way(&self, id: u64, team: u128, has_used_quantum: bool, now: Instant) -> bool {
        let older = self.running(team).take_while(|call| call.id != id).count();
        self.aborted_at.is_none_or(|at| now >= at + HANDOVER)
            && self
                .impatient(team, now)
                .any(|(running, _)| older > running || running == 0 && has_used_quantum)
    }

    /// Returns whether a call that has waited since this time would take what another team is due.
    fn must_defer(&self, team: u128, since: Instant, now: Instant) -> bool {
        let own = self.running(team).count();
        self.impatient(team, now).any(|(running, memory_since)| {
            running < own || running == own && memory_since.is_some_and(|other| other < since)
        })
    }
}

impl Shares {
    /// Returns the most CPU time that a running call has used.
    pub(crate) fn longest(&self) -> Duration {
        let table = self.table();
        table
            .calls
            .iter()
            .filter(|call| call.state == State::Running)
            .map(|call| call.meter.cpu_time())
            .max()
            .unwrap_or_default()
    }

    fn table(&self) -> MutexGuard<'_, Table> {
        self.table.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The place of one call among the [`Shares`]. A short call that finds memory never enters them.
pub(crate) struct Share<'s> {
    shares: &'s Shares,
    team: u128,
    meter: &'s Arc<CallMeter>,
    id: Option<u64>,
    /// The start of the call's first wait, or of the one after it gave way.
    waits_since: Option<Instant>,
    /// The CPU time of the present attempt, and its limit while another team waits.
    used: Duration,
    quantum: Duration,
}

impl<'s> Share<'s> {
    pub(crate) const fn new(shares: &'s Shares, team: u128, meter: &'s Arc<CallMeter>) -> Self {
        Self {
            shares,
            team,
            meter,
            id: None,
            waits_since: None,
            used: Duration::ZERO,
            quantum: QUANTUM,
        }
    }

    pub(crate) fn wait(&mut self, for_memory: bool) {
        let since = *self.waits_since.get_or_insert_with(Instant::now);
        self.enter(State::Waiting { since, for_memory });
    }

    pub(crate) fn run(&mut self) {
        self.used = Duration::ZERO;
        self.enter(State::Running);
    }

    fn enter(&mut self, state: State) {
        let mut table = self.shares.table();
        table.last_id += 1;
        let (id, earlier) = (table.last_id, self.id.replace(table.last_id));
        table.calls.retain(|call| Some(call.id) != earlier);
        table.calls.push(Entry {
            id,
            team: self.team,
            state,
            meter: Arc::clone(self.meter),
        });
        drop(table);
        // A new wait lets no deferred call start.
        if earlier.is_some() {
            self.shares.changed.notify_waiters();
        }
    }

    pub(crate) fn leave(&mut self) {
        if let Some(id) = self.id.take() {
            self.shares.table().calls.retain(|call| call.id != id);
            self.shares.changed.notify_waiters();
        }
    }

    pub(crate) fn must_defer(&self) -> bool {
        let now = Instant::now();
        self.shares
            .table()
            .must_defer(self.team, self.waits_since.unwrap_or(now), now)
    }

    /// Waits until no other team is due.
    pub(crate) async fn defer(&self) {
        loop {
            let changed = self.shares.changed.notified();
            if !self.must_defer() {
                return;
            }
            changed.await;
        }
    }

    /// Records the CPU time of a slice, and returns whether the caller must abort the call.
    pub(crate) fn end_slice(&mut self, cpu_time: Duration) -> bool {
        self.meter.add(cpu_time);
        self.used = self.used.saturating_add(cpu_time);
        let (mut table, now) = (self.shares.table(), Instant::now());
        let has_used_quantum = self.used >= self.quantum;
        let gives_way = self
            .id
            .is_some_and(|id| table.must_give_way(id, self.team, has_used_quantum, now));
        if gives_way {
            (table.aborted_at, self.waits_since) = (Some(now), None);
            if has_used_quantum {
                self.quantum = self.used.saturating_mul(2);
            }
        }
        gives_way
    }
}

impl Drop for Share<'_> {
    fn drop(&mut self) {
        self.leave();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Builds a table from one letter for each call. A capital one waits for memory. The letter is its team.
    fn table(calls: &str, since: Instant) -> Table {
        let entry = |(id, letter): (u64, char)| Entry {
            id,
            team: letter.to_ascii_lowercase().into(),
            state: if letter.is_uppercase() {
                State::Waiting {
                    since,
                    for_memory: true,
                }
            } else {
                State::Running
            },
            meter: Arc::default(),
        };
        Table {
            calls: (0..).zip(calls.chars()).map(entry).collect(),
            ..Table::default()
        }
    }

    #[test]
    fn only_a_team_beyond_its_share_gives_way() {
        let since = Instant::now();
        for (calls, has_used_quantum, expected) in [
            ("aaaA", true, "...."),
            ("aaaB", false, ".xx."),
            ("aaabB", false, "..x.."),
            ("aabB", true, "...."),
            ("acB", false, "..."),
            ("acB", true, "xx."),
        ] {
            let table = table(calls, since);
            let verdicts = |now| {
                let gives_way = |call: &Entry| {
                    call.state == State::Running
                        && table.must_give_way(call.id, call.team, has_used_quantum, now)
                };
                String::from_iter(
                    table
                        .calls
                        .iter()
                        .map(|call| if gives_way(call) { 'x' } else { '.' }),
                )
            };
            assert_eq!(verdicts(since + PATIENCE), expected, "{calls}");
            assert!(!verdicts(since).contains('x'), "{calls}");
        }
    }

    #[test]
    fn a_new_call_leaves_what_is_free_to_a_team_that_is_due() {
        let since = Instant::now();
        let now = since + PATIENCE;
        for (calls, own_since, expected) in [
            ("aB", since, true),
            ("B", now, true),
            ("B", since, false),
            ("bB", now, false),
            ("aA", now, false),
        ] {
            assert_eq!(
                table(calls, since).must_defer('a'.into(), own_since, now),
                expected,
                "{calls}"
            );
        }
    }
}
