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
    pub fn one_in(&mut self, among: usize) -> bool {
        self.below(among) == 0
    }

    /// Picks one element.
    pub fn pick<'a, T: ?Sized>(&mut self, among: &[&'a T]) -> &'a T {
        among[self.below(among.len())]
    }

    /// Picks up to `most` elements.
    pub fn some(&mut self, most: usize, among: &[&str]) -> Vec<String> {
        let number = self.below(most + 1);
        (0..number).map(|_| self.pick(among).to_owned()).collect()
    }
}
