//! Random choices that are deterministic for a seed.

use configurator_core::backoff::mix;

/// A source of random choices.
pub struct Rng(u64);

impl Rng {
    /// Creates the source for one case of a test run.
    pub fn of(seed: u64, case: u64) -> Self {
        Self(mix(seed ^ mix(case)))
    }

    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
        mix(self.0)
    }

    /// Returns a number below `end`.
    pub fn below(&mut self, end: usize) -> usize {
        usize::try_from(self.next() % end as u64).unwrap()
    }

    /// Returns true with a probability of 1 in `odds`.
    pub fn one_in(&mut self, odds: usize) -> bool {
        self.below(odds) == 0
    }

    /// Picks one element.
    pub fn pick<'a, T: ?Sized>(&mut self, choices: &[&'a T]) -> &'a T {
        choices[self.below(choices.len())]
    }

    /// Picks up to `max_count` elements.
    pub fn pick_several(&mut self, max_count: usize, choices: &[&str]) -> Vec<String> {
        let count = self.below(max_count + 1);
        (0..count).map(|_| self.pick(choices).to_owned()).collect()
    }
}
