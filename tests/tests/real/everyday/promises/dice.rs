//! Seeded choices.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use configurator_core::backoff::mix;

/// A series of choices. Clones share it.
#[derive(Clone)]
pub struct Dice(Arc<AtomicU64>);

impl Dice {
    pub fn new(seed: u64) -> Self {
        Self(Arc::new(mix(seed).into()))
    }

    pub fn below(&self, bound: usize) -> usize {
        usize::try_from(mix(self.0.fetch_add(1, Ordering::Relaxed)) % bound as u64).unwrap()
    }

    pub fn one_in(&self, count: usize) -> bool {
        self.below(count) == 0
    }

    pub fn pick<T: Copy>(&self, choices: &[T]) -> T {
        choices[self.below(choices.len())]
    }

    pub async fn pause(&self, milliseconds: &[u64]) {
        tokio::time::sleep(Duration::from_millis(self.pick(milliseconds))).await;
    }
}
