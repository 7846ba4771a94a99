//! Decides the order of turns. A turn is the opportunity to run one job.

use std::collections::HashMap;
use std::time::Duration;

/// The maximum number of tracked owners and groups. An evicted one counts as new.
const MAX_TRACKED: usize = 1024;
/// The number of turns for which another owner still counts as active after its last turn.
const RECENT_TURNS: u64 = 64;
/// The minimum time charged for a turn. The scheduler charges it when the turn starts, because the duration is not known yet.
const MIN_CHARGE: Duration = Duration::from_micros(10);

/// The owner of a job, such as a Configurator.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Owner {
    /// The ID of the owner.
    pub id: u128,
    /// The ID of the owner's group, such as the Configurators of a namespace. The owners in a group share its CPU time.
    pub group: u128,
    /// The share of the group relative to other waiting groups. The minimum is 1.
    pub weight: u32,
}

impl Default for Owner {
    fn default() -> Self {
        0.into()
    }
}

impl From<u128> for Owner {
    /// Creates an owner in a group of its own, with the weight 1.
    fn from(id: u128) -> Self {
        Self {
            id,
            group: id,
            weight: 1,
        }
    }
}

/// The scheduler that decides which owner gets the next turn.
///
/// Waiting groups get time in proportion to their weights, regardless of how many owners they have. An idle group accumulates no credit.
/// Within a group, the owner whose last turn is oldest is next, so a busy owner delays each other owner by at most one turn.
#[derive(Default)]
pub struct Owners {
    /// The number of turns started so far.
    turns: u64,
    /// The owner of the last turn.
    latest_owner: Option<u128>,
    /// The number of the last turn of any other owner.
    last_other_turn: Option<u64>,
    last_turns: HashMap<u128, u64>,
    /// The time that each group has used, in nanoseconds divided by its weight.
    used: HashMap<u128, u64>,
    /// The used time of the most recently scheduled group, at the start of its turn. Every group counts as having used at least this much.
    virtual_time: u64,
}

impl Owners {
    /// Returns the rank of an owner. The owner with the lowest rank gets the next turn.
    #[must_use]
    pub fn rank(&self, owner: Owner) -> (u64, u64) {
        let last_turn = self.last_turns.get(&owner.id).copied().unwrap_or(0);
        (self.used_by(owner), last_turn)
    }

    /// Returns whether another owner started a turn recently.
    #[must_use]
    pub fn is_contended(&self, owner: Owner) -> bool {
        match self.latest_owner {
            Some(latest_owner) if latest_owner != owner.id => true,
            _ => self
                .last_other_turn
                .is_some_and(|turn| self.turns - turn <= RECENT_TURNS),
        }
    }

    /// Records the start of a turn.
    pub fn start(&mut self, owner: Owner) {
        if self
            .latest_owner
            .is_some_and(|latest_owner| latest_owner != owner.id)
        {
            self.last_other_turn = Some(self.turns);
        }
        self.latest_owner = Some(owner.id);
        self.turns = self.turns.saturating_add(1);
        self.virtual_time = self.used_by(owner);
        self.add(self.virtual_time, owner, MIN_CHARGE);
        evict_if_full(&mut self.last_turns, owner.id);
        self.last_turns.insert(owner.id, self.turns);
    }

    /// Records the end of a turn, and its duration.
    pub fn end(&mut self, owner: Owner, elapsed: Duration) {
        // Do not call `used_by` here. Other groups had turns in the meantime, and it would charge their time to this group too.
        let used = self.used.get(&owner.group).copied();
        let used = used.unwrap_or(self.virtual_time);
        self.add(used, owner, elapsed.saturating_sub(MIN_CHARGE));
    }

    /// Returns the time that the owner's group has used.
    fn used_by(&self, owner: Owner) -> u64 {
        let used = self.used.get(&owner.group).copied().unwrap_or(0);
        used.max(self.virtual_time)
    }

    /// Adds the duration of a turn to the time that the owner's group has used.
    fn add(&mut self, used: u64, owner: Owner, time: Duration) {
        let nanos = u64::try_from(time.as_nanos()).unwrap_or(u64::MAX);
        let used = used.saturating_add(nanos / u64::from(owner.weight.max(1)));
        evict_if_full(&mut self.used, owner.group);
        self.used.insert(owner.group, used);
    }
}

/// Makes room for a new entry by removing the one with the lowest number.
fn evict_if_full(known: &mut HashMap<u128, u64>, new: u128) {
    if known.len() >= MAX_TRACKED && !known.contains_key(&new) {
        let lowest = known.iter().min_by_key(|(_, number)| **number);
        if let Some(lowest) = lowest.map(|(id, _)| *id) {
            known.remove(&lowest);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Simulates always-busy owners with the given turn lengths, for a total of `millis` milliseconds. Returns the time that each owner
    /// received.
    fn simulate(owners: &[(Owner, u64)], millis: u64) -> Vec<u64> {
        let mut scheduler = Owners::default();
        let mut received = vec![0; owners.len()];
        while received.iter().sum::<u64>() < millis {
            let next = owners.iter().enumerate();
            let next = next.min_by_key(|(index, (owner, _))| (scheduler.rank(*owner), *index));
            let (index, (owner, turn_millis)) = next.unwrap();
            scheduler.start(*owner);
            scheduler.end(*owner, Duration::from_millis(*turn_millis));
            received[index] += turn_millis;
        }
        received
    }

    fn owner(id: u128, group: u128, weight: u32) -> Owner {
        Owner { id, group, weight }
    }

    #[test]
    fn groups_get_cpu_time_in_proportion_to_their_weights() {
        let one = (owner(1, 10, 1), 1);
        let three = (owner(2, 20, 3), 1);
        assert_eq!(simulate(&[one, three], 400), [100, 300]);
        // The shares do not depend on the length of turns or the number of owners.
        let long = (owner(2, 20, 3), 30);
        assert_eq!(simulate(&[one, long], 4000), [1000, 3000]);
        let others = [one, (owner(3, 10, 1), 1), (owner(4, 10, 1), 1), three];
        assert_eq!(simulate(&others, 1200), [100, 100, 100, 900]);
    }

    #[test]
    fn concurrent_turns_of_other_groups_are_not_charged() {
        let (long, short) = (owner(1, 1, 1), owner(2, 2, 1));
        let mut scheduler = Owners::default();
        scheduler.start(long);
        for _ in 0..10 {
            scheduler.start(short);
            scheduler.end(short, Duration::from_millis(1));
        }
        scheduler.end(long, Duration::from_millis(5));
        // The scheduler charges `long` only its own 5 ms, which is less than the 10 ms of `short`.
        assert!(scheduler.rank(long) < scheduler.rank(short));
    }

    #[test]
    fn an_idle_group_accumulates_no_credit() {
        let (busy, idle) = (owner(1, 1, 1), owner(2, 2, 1));
        let mut scheduler = Owners::default();
        for _ in 0..100 {
            scheduler.start(busy);
            scheduler.end(busy, Duration::from_millis(1));
        }
        let mut turns = [0; 2];
        for _ in 0..100 {
            let is_busy = scheduler.rank(busy) < scheduler.rank(idle);
            let next = if is_busy { busy } else { idle };
            scheduler.start(next);
            scheduler.end(next, Duration::from_millis(1));
            turns[usize::from(is_busy)] += 1;
        }
        assert_eq!(turns, [50, 50]);
    }

    #[test]
    fn an_owner_without_recent_turns_causes_no_contention() {
        let (one, two) = (owner(1, 1, 1), owner(2, 1, 1));
        let mut owners = Owners::default();
        assert!(!owners.is_contended(one));
        owners.start(one);
        assert!(!owners.is_contended(one));
        assert!(owners.is_contended(two));
        owners.start(two);
        for _ in 0..RECENT_TURNS {
            assert!(owners.is_contended(one));
            owners.start(one);
        }
        assert!(owners.is_contended(one));
        owners.start(one);
        assert!(!owners.is_contended(one));
    }

    #[test]
    fn the_least_recently_scheduled_owner_is_evicted() {
        let mut owners = Owners::default();
        let last = |owners: &Owners, id| owners.rank(owner(id, 0, 1)).1;
        let known = MAX_TRACKED as u128;
        (0..known).for_each(|id| owners.start(owner(id, 0, 1)));
        owners.start(owner(0, 0, 1));
        assert_eq!(
            (last(&owners, 0), last(&owners, 1)),
            (MAX_TRACKED as u64 + 1, 2)
        );
        owners.start(owner(known, 0, 1));
        assert_eq!((last(&owners, 1), last(&owners, 2)), (0, 3));
    }
}
