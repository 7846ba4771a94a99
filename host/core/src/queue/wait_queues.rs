//! Selects the run that starts or resumes when a slot is free.
//!
//! A *slot* is the capacity for one run in progress. A run can lend its slot to other runs and take it back later.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use super::Ticket;
use super::batches::RunUnit;
use crate::run::Chain;
use crate::time::Timestamp;

/// The maximum number of lent slots, as a multiple of the number of slots.
const MAX_LENT_FACTOR: usize = 4;
/// That maximum for a ClusterConfigurator. Beyond the first one, only the namespaces that have lent no slot start runs.
const MAX_SHARED_LENT_FACTOR: usize = 8;
/// The maximum number of runs that wait for outside servers without a slot. Each may hold a connection.
pub(super) const MAX_WAITING: usize = 512;

/// The reason why a run has lent its slot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Lending {
    /// Its handler computes, or it reads a large response.
    Busy,
    /// It waits for an outside server.
    Waiting,
}

/// The work that waits for a slot, in two queues. Suspects (objects that may delay others) have their own queue. While both queues have
/// work, they alternate, so neither starves the other.
#[derive(Debug, Default)]
pub(super) struct WaitQueues {
    regular: WaitQueue,
    suspects: WaitQueue,
    was_suspect: bool,
}

/// One queue of waiting work. Resuming runs come first, because other runs may wait for what they hold. Deletions come next, because they
/// are few and deleted objects should not linger.
#[derive(Debug, Default)]
struct WaitQueue {
    ready: VecDeque<Ticket>,
    deletions: VecDeque<RunUnit>,
    units: VecDeque<RunUnit>,
}

/// The kinds of work that may start.
#[derive(Debug, Clone, Copy)]
pub(super) struct PermittedWork {
    pub(super) suspects: bool,
    pub(super) deletions: bool,
    pub(super) phases: bool,
}

/// The work that gets the next slot.
#[derive(Debug)]
pub(super) enum NextWork {
    /// A run to resume.
    Ready(Ticket),
    /// A run to start.
    Unit(RunUnit),
}

impl WaitQueues {
    pub(super) fn push(&mut self, unit: RunUnit, is_suspect: bool) {
        self.queue(is_suspect).units_for(unit.chain).push_back(unit);
    }

    pub(super) fn push_front(&mut self, unit: RunUnit, is_suspect: bool) {
        self.queue(is_suspect)
            .units_for(unit.chain)
            .push_front(unit);
    }

    pub(super) fn push_ready(&mut self, ticket: Ticket, is_suspect: bool) {
        self.queue(is_suspect).ready.push_back(ticket);
    }

    /// Removes a run from the list of runs that wait to resume.
    pub(super) fn remove_ready(&mut self, ticket: Ticket) {
        for queue in [&mut self.regular, &mut self.suspects] {
            queue.ready.retain(|ready| *ready != ticket);
        }
    }

    /// Removes and returns all runs that wait to start, with deletions first.
    pub(super) fn take_units(&mut self) -> Vec<RunUnit> {
        let queues = [&mut self.regular, &mut self.suspects];
        let queues = queues.map(|queue| (queue.deletions.split_off(0), queue.units.split_off(0)));
        let (deletions, units): (Vec<_>, Vec<_>) = queues.into_iter().unzip();
        deletions.into_iter().chain(units).flatten().collect()
    }

    /// Returns whether any work of non-suspects is waiting.
    pub(super) fn has_regular_work(&self) -> bool {
        let WaitQueue {
            ready,
            deletions,
            units,
        } = &self.regular;
        !(ready.is_empty() && deletions.is_empty() && units.is_empty())
    }

    /// Skips the runs that would start in a `crowded` namespace.
    pub(super) fn next(
        &mut self,
        permitted: PermittedWork,
        crowded: &BTreeSet<&str>,
    ) -> Option<NextWork> {
        let order = match self.was_suspect {
            true => [false, true],
            false => [true, false],
        };
        let mut order = order
            .into_iter()
            .filter(|is_suspect| permitted.suspects || !is_suspect);
        order.find_map(|is_suspect| {
            let next = self.queue(is_suspect).next(permitted, crowded)?;
            self.was_suspect = is_suspect;
            Some(next)
        })
    }

    fn queue(&mut self, is_suspect: bool) -> &mut WaitQueue {
        match is_suspect {
            true => &mut self.suspects,
            false => &mut self.regular,
        }
    }
}

impl WaitQueue {
    fn units_for(&mut self, chain: Chain) -> &mut VecDeque<RunUnit> {
        match chain {
            Chain::Phases => &mut self.units,
            Chain::Deletion => &mut self.deletions,
        }
    }

    fn next(&mut self, permitted: PermittedWork, crowded: &BTreeSet<&str>) -> Option<NextWork> {
        if let Some(ticket) = self.ready.pop_front() {
            return Some(NextWork::Ready(ticket));
        }
        let take = |units: &mut VecDeque<RunUnit>| {
            let has_room = |unit: &RunUnit| {
                unit.keys
                    .first()
                    .is_none_or(|key| !crowded.contains(key.namespace.as_str()))
            };
            units.remove(units.iter().position(has_room)?)
        };
        let deletion = permitted.deletions.then(|| take(&mut self.deletions));
        let unit = deletion.flatten().or_else(|| {
            let unit = permitted.phases.then(|| take(&mut self.units));
            unit.flatten()
        });
        unit.map(NextWork::Unit)
    }
}

/// The runs in progress.
#[derive(Debug, Default)]
pub(super) struct Running {
    runs: BTreeMap<Ticket, RunSlot>,
}

/// The slot of a run.
#[derive(Debug, Clone)]
struct RunSlot {
    /// The namespace of the objects, if the Configurator serves several. Otherwise it is empty.
    namespace: String,
    chain: Chain,
    is_suspect: bool,
    lending: Option<Lending>,
    /// The time at which the run started or last took its slot back.
    acquired_at: Timestamp,
    /// The total time for which the run held a slot before it last lent the slot.
    held_before: Duration,
}

impl Running {
    pub(super) fn is_empty(&self) -> bool {
        self.runs.is_empty()
    }

    pub(super) fn insert(
        &mut self,
        ticket: Ticket,
        namespace: String,
        chain: Chain,
        is_suspect: bool,
        now: Timestamp,
    ) {
        let slot = RunSlot {
            namespace,
            chain,
            is_suspect,
            lending: None,
            acquired_at: now,
            held_before: Duration::ZERO,
        };
        self.runs.insert(ticket, slot);
    }

    /// Removes a run. Returns its chain and the time for which it held a slot.
    pub(super) fn remove(&mut self, ticket: Ticket, now: Timestamp) -> Option<(Chain, Duration)> {
        let slot = self.runs.remove(&ticket)?;
        Some((slot.chain, slot.held_for(now)))
    }

    /// Returns whether suspects may take a slot, or `None` if no slot is free.
    pub(super) fn free_slot(&self, concurrency: usize, suspect_limit: usize) -> Option<bool> {
        let taken = || self.runs.values().filter(|slot| slot.lending.is_none());
        let taken_by_suspects = taken().filter(|slot| slot.is_suspect).count();
        (taken().count() < concurrency).then_some(taken_by_suspects < suspect_limit)
    }

    /// Lends the slot of a run to others, unless too many slots are lent already.
    pub(super) fn lend(&mut self, ticket: Ticket, concurrency: usize, now: Timestamp) {
        let is_shared = self
            .runs
            .get(&ticket)
            .is_some_and(|slot| !slot.namespace.is_empty());
        let factor = if is_shared {
            MAX_SHARED_LENT_FACTOR
        } else {
            MAX_LENT_FACTOR
        };
        self.lend_within(
            ticket,
            Lending::Busy,
            concurrency.saturating_mul(factor),
            now,
        );
    }

    /// Returns the namespaces that start no further run, so that their long calls cannot take every slot.
    pub(super) fn crowded(&self, concurrency: usize) -> BTreeSet<&str> {
        let busy = self
            .runs
            .values()
            .filter(|slot| slot.lending == Some(Lending::Busy) && !slot.namespace.is_empty());
        match busy.clone().count() >= concurrency.saturating_mul(MAX_LENT_FACTOR) {
            true => busy.map(|slot| slot.namespace.as_str()).collect(),
            false => BTreeSet::new(),
        }
    }

    /// Lends the slot of a run to others, unless `limit` runs have lent theirs for this reason.
    pub(super) fn lend_within(
        &mut self,
        ticket: Ticket,
        reason: Lending,
        limit: usize,
        now: Timestamp,
    ) {
        let lent = self
            .runs
            .values()
            .filter(|slot| slot.lending == Some(reason));
        if lent.count() < limit
            && let Some(slot) = self.runs.get_mut(&ticket)
        {
            slot.held_before = slot.held_for(now);
            slot.lending = Some(reason);
        }
    }

    /// Returns `None` unless the run has lent its slot. Otherwise returns whether the run has a suspect.
    pub(super) fn lent(&self, ticket: Ticket) -> Option<bool> {
        let slot = self.runs.get(&ticket).filter(|slot| slot.lending.is_some());
        slot.map(|slot| slot.is_suspect)
    }

    /// Gives a slot back to a run that has lent its own. Returns whether the run is still in progress.
    pub(super) fn return_slot(&mut self, ticket: Ticket, now: Timestamp) -> bool {
        let Some(slot) = self.runs.get_mut(&ticket) else {
            return false;
        };
        if slot.lending.take().is_some() {
            slot.acquired_at = now;
        }
        true
    }
}

impl RunSlot {
    /// Returns how long the run has held a slot.
    fn held_for(&self, now: Timestamp) -> Duration {
        match self.lending.is_some() {
            true => self.held_before,
            false => self.held_before.saturating_add(now.since(self.acquired_at)),
        }
    }
}
