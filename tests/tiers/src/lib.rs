//! The counts, the seed and the data of a test in each tier. The README of this crate explains the tiers.

#![allow(clippy::panic, reason = "a panic fails the test")]

use std::env;
use std::path::PathBuf;

/// The variable that selects the full counts, if it is `1`.
pub const FULL: &str = "CONFIGURATOR_TEST_FULL";
/// The variable with the seed of generated cases.
pub const SEED: &str = "CONFIGURATOR_TEST_SEED";
/// The variable that names the folder with third-party manifests.
pub const DATA: &str = "CONFIGURATOR_TEST_DATA";
/// The variable with the absolute path of a folder of rendered charts.
pub const CHARTS: &str = "CONFIGURATOR_TEST_CHARTS";

/// Returns true in the full tier.
#[must_use]
pub fn is_full() -> bool {
    env::var_os(FULL).is_some_and(|value| value == "1")
}

/// Returns `full` in the full tier, and otherwise `sample`.
pub fn cases<T>(sample: T, full: T) -> T {
    if is_full() { full } else { sample }
}

/// Returns the seed of generated cases, which is 0 unless [`SEED`] is set. It fits in 32 bits, so a test can add to it.
///
/// # Panics
/// Panics if the variable has another value.
#[must_use]
pub fn seed() -> u64 {
    let Ok(text) = env::var(SEED) else { return 0 };
    match text.parse::<u32>() {
        Ok(seed) => seed.into(),
        Err(_) => panic!("{SEED} is `{text}`; set it to the seed that a test run printed"),
    }
}

/// Returns consecutive seeds that start at [`seed`], one for each of the [`cases`].
#[must_use]
pub fn seeds(sample: u64, full: u64) -> std::ops::Range<u64> {
    seed()..seed() + cases(sample, full)
}

/// Returns all items in the full tier. Otherwise, returns at most `count` evenly spaced items, from the first to the last.
pub fn sample<T>(items: impl IntoIterator<Item = T>, count: usize) -> Vec<T> {
    spread(Vec::from_iter(items), cases(count, usize::MAX))
}

fn spread<T>(items: Vec<T>, count: usize) -> Vec<T> {
    if items.len() <= count {
        return items;
    }
    let (last, gaps) = (items.len() - 1, count.saturating_sub(1).max(1));
    let mut chosen = (0..count).map(|step| step * last / gaps).peekable();
    let items = items.into_iter().enumerate();
    items
        .filter_map(|(index, item)| chosen.next_if_eq(&index).map(|_| item))
        .collect()
}

/// Returns the path of third-party manifests in the folder that [`DATA`] names.
///
/// # Panics
/// Panics if the variable is not set, or the path does not exist.
#[must_use]
pub fn data(name: &str) -> PathBuf {
    let Some(folder) = env::var_os(DATA) else {
        panic!("this test needs {name}, and {DATA} is not set; see tests/tiers/README.md");
    };
    let path = PathBuf::from(folder).join(name);
    assert!(
        path.exists(),
        "{} is missing; correct {DATA}, or see tests/tiers/README.md",
        path.display()
    );
    path
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sample_spans_the_whole_range() {
        let spread = |total, count| spread(Vec::from_iter(0..total), count);
        assert_eq!(spread(101, 5), [0, 25, 50, 75, 100]);
        assert_eq!(spread(4, 3), [0, 1, 3]);
        assert_eq!(spread(2, 5), [0, 1]);
        assert_eq!(spread(9, 1), [0]);
        assert!(spread(9, 0).is_empty());
    }
}
