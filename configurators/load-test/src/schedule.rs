//! The intended times of the writes of a load. They do not depend on any response.

use serde::Deserialize;
use testplane::{Millis, digest, seconds};

/// A period with a constant rate, or a ramp.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Stage {
    qps: f64,
    /// The rate at the end of a ramp.
    to_qps: Option<f64>,
    seconds: u32,
}

/// The distribution of the gaps between writes.
#[derive(Clone, Copy, Default, Deserialize)]
pub enum Arrivals {
    #[default]
    Uniform,
    Poisson,
}

/// The rate of writes over time.
#[derive(Deserialize)]
pub struct Schedule {
    stages: Vec<Stage>,
    #[serde(default)]
    arrivals: Arrivals,
}

impl Stage {
    fn writes(&self) -> f64 {
        self.qps.midpoint(self.to_qps.unwrap_or(self.qps)) * f64::from(self.seconds)
    }

    /// Returns the time in seconds at which this many writes are due.
    fn time_of(&self, writes: f64) -> f64 {
        let slope = (self.to_qps.unwrap_or(self.qps) - self.qps) / f64::from(self.seconds);
        let rate = (self.qps * self.qps + 2.0 * slope * writes).max(0.0).sqrt();
        if writes > 0.0 {
            writes / self.qps.midpoint(rate)
        } else {
            0.0
        }
    }
}

impl Schedule {
    pub fn duration(&self) -> Millis {
        self.stages.iter().map(|stage| seconds(stage.seconds)).sum()
    }

    /// Returns the expected number of writes.
    pub fn writes(&self) -> f64 {
        self.stages.iter().map(Stage::writes).sum()
    }

    /// Returns the time at which the expected number of writes reaches `position`. Returns `None` after the last stage.
    pub fn time_of(&self, mut position: f64) -> Option<Millis> {
        let mut start = 0;
        for stage in &self.stages {
            if position < stage.writes() {
                return Some(start + (stage.time_of(position) * 1_000.0).round() as Millis);
            }
            position -= stage.writes();
            start += seconds(stage.seconds);
        }
        None
    }

    /// Returns the distance from the position of one write to that of the next.
    pub fn gap(&self, seed: &str, number: u64) -> f64 {
        match self.arrivals {
            Arrivals::Uniform => 1.0,
            Arrivals::Poisson => {
                let uniform = (digest(&(seed, number)) >> 11) as f64 / (1_u64 << 53) as f64;
                -(1.0 - uniform).ln()
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};
    use serde_json::{Value, json};

    use super::*;

    fn times(schedule: &Value) -> Vec<Millis> {
        let (schedule, mut position) = (Schedule::deserialize(schedule).unwrap(), 0.0);
        let next = |number| {
            let time = schedule.time_of(position);
            position += schedule.gap("seed", number);
            time
        };
        (0..).map_while(next).collect()
    }

    #[track_caller]
    fn check(stages: Value, expected: Expect) {
        expected.assert_eq(&format!("{:?}", times(&json!({"stages": stages}))));
    }

    #[test]
    fn write_times_follow_constant_rates_pauses_and_ramps() {
        check(
            json!([{"qps": 2, "seconds": 1}, {"qps": 0, "seconds": 5}, {"qps": 4, "seconds": 1}]),
            expect!["[0, 500, 6000, 6250, 6500, 6750]"],
        );
        check(
            json!([{"qps": 0, "toQps": 4, "seconds": 2}]),
            expect!["[0, 1000, 1414, 1732]"],
        );
        check(
            json!([{"qps": 4, "toQps": 0, "seconds": 2}]),
            expect!["[0, 268, 586, 1000]"],
        );
    }

    #[test]
    fn poisson_gaps_are_exponential() {
        let times =
            times(&json!({"arrivals": "Poisson", "stages": [{"qps": 10, "seconds": 1_000}]}));
        let long = times
            .windows(2)
            .filter(|pair| pair[1] - pair[0] > 100)
            .count();
        assert!((9_600..10_400).contains(&times.len()), "{}", times.len());
        assert!((3_450..3_900).contains(&long), "{long}");
    }
}
