//! Chooses the faults of each attempt, for the exploration of scenarios and of IntegrationTests.

use std::collections::BTreeSet;

use configurator_core::backoff::mix;

/// An iterator over the faults of each attempt: first single faults in order, then combinations that depend only on the seed.
#[derive(Debug)]
pub struct FaultSearch<F> {
    faults: Vec<F>,
    strategy: Strategy,
    seed: u64,
    tried_singles: usize,
    tried_pairs: BTreeSet<[usize; 2]>,
}

/// The attempts of a search.
#[derive(Debug, Clone, Copy)]
pub enum Strategy {
    /// Every fault, and then every pair.
    Pairs,
    /// The first faults, and then combinations without end.
    Sample {
        /// The number of faults to try alone.
        singles: usize,
        /// The maximum size of a combination.
        max_faults: usize,
    },
}

impl<F> FaultSearch<F> {
    /// Starts a search among these faults.
    #[must_use]
    pub fn new(faults: Vec<F>, strategy: Strategy, seed: u64) -> Self {
        Self {
            faults,
            strategy,
            seed,
            tried_singles: 0,
            tried_pairs: BTreeSet::new(),
        }
    }

    pub(super) fn add(&mut self, faults: Vec<F>) {
        self.faults.extend(faults);
    }

    /// Excludes the single fault of the last attempt from combinations.
    pub(super) fn discard_single(&mut self) {
        self.tried_singles -= 1;
        self.faults.remove(self.tried_singles);
    }

    fn random_below(&mut self, end: usize) -> usize {
        self.seed = mix(self.seed);
        usize::try_from(self.seed % end.max(1) as u64).unwrap_or_default()
    }
}

impl<F: Clone> Iterator for FaultSearch<F> {
    type Item = Vec<F>;

    fn next(&mut self) -> Option<Vec<F>> {
        let count = self.faults.len();
        let indexes = match self.strategy {
            Strategy::Sample {
                singles,
                max_faults,
            } if self.tried_singles >= singles.min(count) => {
                let size = 2 + self.random_below(max_faults.saturating_sub(1));
                Vec::from_iter((0..size).map(|_| self.random_below(count)))
            }
            _ if self.tried_singles < count => {
                self.tried_singles += 1;
                vec![self.tried_singles - 1]
            }
            _ if self.tried_pairs.len() >= pairs_of(count) => return None,
            _ => loop {
                let (first, second) = (self.random_below(count), self.random_below(count));
                let pair = [first.min(second), first.max(second)];
                if first != second && self.tried_pairs.insert(pair) {
                    break pair.to_vec();
                }
            },
        };
        indexes
            .into_iter()
            .map(|index| self.faults.get(index).cloned())
            .collect()
    }
}

pub(super) const fn pairs_of(count: usize) -> usize {
    count * count.saturating_sub(1) / 2
}
