//! A histogram that is small enough for the data that a handler stores between calls.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// The number of leading bits of a value that its bucket keeps. A percentile is at most 1.6 % too high.
const BITS: u32 = 7;
/// The names and ranks of the percentiles.
pub const PERCENTILES: [(&str, u64); 5] = [
    ("p50", 50),
    ("p90", 90),
    ("p95", 95),
    ("p99", 99),
    ("max", 100),
];

#[derive(Default, Serialize, Deserialize)]
pub struct Histogram {
    /// The counts, by the largest value of each bucket.
    buckets: BTreeMap<u64, u64>,
    max: u64,
}

impl Histogram {
    /// Adds a value. A negative one counts as zero.
    pub fn add(&mut self, value: i64) {
        let value = value.max(0).unsigned_abs();
        let dropped = (u64::BITS - value.leading_zeros()).saturating_sub(BITS);
        *self
            .buckets
            .entry(value | ((1 << dropped) - 1))
            .or_default() += 1;
        self.max = self.max.max(value);
    }

    pub fn count(&self) -> u64 {
        self.buckets.values().sum()
    }

    /// Returns a percentile by the nearest-rank method, or `None` if the histogram is empty.
    pub fn percentile(&self, percent: u64) -> Option<u64> {
        let (rank, mut seen) = ((self.count() * percent).div_ceil(100), 0);
        let (bucket, _) = self.buckets.iter().find(|(_, count)| {
            seen += **count;
            seen >= rank
        })?;
        Some(self.max.min(*bucket))
    }

    /// Returns all percentiles, divided by `unit`.
    pub fn summary(&self, unit: f64) -> Option<Value> {
        let scaled = |(name, percent)| Some((name, json!(self.percentile(percent)? as f64 / unit)));
        PERCENTILES.into_iter().map(scaled).collect()
    }
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};

    use super::*;

    #[track_caller]
    fn check(values: impl IntoIterator<Item = i64>, expected: Expect) {
        let mut histogram = Histogram::default();
        values.into_iter().for_each(|value| histogram.add(value));
        expected.assert_eq(&json!(histogram.summary(1.0)).to_string());
    }

    #[test]
    fn a_percentile_is_never_too_low_and_the_maximum_is_exact() {
        check([], expect!["null"]);
        check(
            [-3],
            expect![[r#"{"max":0.0,"p50":0.0,"p90":0.0,"p95":0.0,"p99":0.0}"#]],
        );
        check(
            1..=100,
            expect![[r#"{"max":100.0,"p50":50.0,"p90":90.0,"p95":95.0,"p99":99.0}"#]],
        );
        check(
            1..=10_000,
            expect![[r#"{"max":10000.0,"p50":5055.0,"p90":9087.0,"p95":9599.0,"p99":9983.0}"#]],
        );
    }
}
