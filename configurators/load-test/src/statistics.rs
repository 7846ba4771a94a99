//! The measurements of a load. Their size does not grow with the duration of the load.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use testplane::{Measurement, Millis, RequestClass};

use crate::histogram::Histogram;

/// The length of each window in which the test measures throughput.
pub const WINDOW: Millis = 5_000;
/// The maximum number of points in the series. Above this limit, adjacent points merge.
const MAX_POINTS: usize = 64;
/// The maximum number of request classes in the status.
const MAX_CLASSES: usize = 40;

#[derive(Default, Serialize, Deserialize)]
pub struct Statistics {
    /// The time from the response to a write until the object is ready.
    pub latency: Histogram,
    /// The time from the intended start of a write until the object is ready.
    response: Histogram,
    /// The time from the intended start of a write until the host sends it.
    pub lag: Histogram,
    /// The number of objects that became ready per window. Only windows within the stages count.
    throughput: Histogram,
    /// The windows that are not closed, by number.
    open: BTreeMap<i64, Point>,
    /// The number of closed windows.
    pub closed: i64,
    series: Vec<Point>,
    /// The first and the latest measurement of each Configurator.
    first: Vec<Measurement>,
    latest: Vec<Measurement>,
}

/// One window, or several merged ones.
#[derive(Default, Clone, Serialize, Deserialize)]
struct Point {
    windows: i64,
    settled: i64,
    max_latency: i64,
    queue_depth: u64,
    cpu_millis: u64,
    memory_bytes: u64,
}

impl Point {
    fn merge(&mut self, other: &Self) {
        self.windows += other.windows;
        self.settled += other.settled;
        self.cpu_millis += other.cpu_millis;
        self.max_latency = self.max_latency.max(other.max_latency);
        self.queue_depth = self.queue_depth.max(other.queue_depth);
        self.memory_bytes = self.memory_bytes.max(other.memory_bytes);
    }
}

impl Statistics {
    /// Counts an object that became ready at `time`, measured from the start of the load.
    pub fn record_ready(&mut self, time: Millis, latency: Millis, response: Millis) {
        self.latency.add(latency);
        self.response.add(response);
        let point = self.window(time);
        point.merge(&Point {
            settled: 1,
            max_latency: latency,
            ..Point::default()
        });
    }

    /// Records measurements that the host took at `time`. The time counts from the start of the load.
    pub fn observe(&mut self, time: Millis, measurements: Vec<Measurement>) {
        let cpu = |all: &[Measurement]| all.first().map(|one| one.cpu_millis);
        let used = cpu(&measurements).zip(cpu(&self.latest));
        // A measurement reports past CPU time, so a measurement on a window boundary counts toward the earlier window.
        self.window(time - 1).merge(&Point {
            queue_depth: measurements.iter().map(|one| one.queue_depth).sum(),
            cpu_millis: used.map_or(0, |(now, before)| now.saturating_sub(before)),
            memory_bytes: measurements.first().map_or(0, |one| one.memory_bytes),
            ..Point::default()
        });
        if self.first.is_empty() {
            self.first.clone_from(&measurements);
        }
        self.latest = measurements;
    }

    fn window(&mut self, time: Millis) -> &mut Point {
        self.open
            .entry((time / WINDOW).max(self.closed))
            .or_default()
    }

    /// Closes the windows that end at or before `time`. The stages last for `duration`.
    pub fn close_windows(&mut self, time: Millis, duration: Millis) {
        while (self.closed + 1) * WINDOW <= time {
            let point = Point {
                windows: 1,
                ..self.open.remove(&self.closed).unwrap_or_default()
            };
            self.closed += 1;
            if self.closed * WINDOW <= duration {
                self.throughput.add(point.settled);
            }
            match self.series.as_mut_slice() {
                [first, .., last] if last.windows < first.windows => last.merge(&point),
                _ => self.series.push(point),
            }
            if self.series.len() > MAX_POINTS {
                let merge = |pair: &[Point]| {
                    let mut merged = Point::default();
                    pair.iter().for_each(|point| merged.merge(point));
                    merged
                };
                self.series = self.series.chunks(2).map(merge).collect();
            }
        }
    }

    /// Returns the requests of all Configurators since the start, without watches. Returns `None` if they are unknown.
    fn requests(&self) -> Option<BTreeMap<RequestClass, u64>> {
        let mut counts = BTreeMap::new();
        for (latest, first) in self.latest.iter().zip(&self.first) {
            for one in latest.requests_since(first)? {
                *counts.entry(one.class).or_default() += one.count;
            }
        }
        counts.retain(|class: &RequestClass, _| class.verb != "watch");
        (!self.first.is_empty()).then_some(counts)
    }

    /// Returns `status.measurements`. A metric without measurements is null.
    pub fn status(&self) -> Value {
        let samples = self.latency.count();
        let per_object = |count: u64| (samples > 0).then(|| rounded(count as f64 / samples as f64));
        let requests = self.requests();
        let sum = |counts: fn(&RequestClass) -> bool| {
            let requests = requests
                .as_ref()?
                .iter()
                .filter(|(class, _)| class.target == "kubernetes");
            Some(
                requests
                    .filter(|(class, _)| counts(class))
                    .map(|(_, count)| count)
                    .sum::<u64>(),
            )
        };
        let (total, errors) = (
            sum(|_| true),
            sum(|class| matches!(class.status, 0 | 409 | 429 | 500..)),
        );
        let mut classes = Vec::from_iter(requests.iter().flatten());
        classes.sort_by_key(|(_, count)| Reverse(**count));
        let classes = classes.into_iter().take(MAX_CLASSES).map(|(class, count)| {
            let RequestClass { target, verb, resource, status } = class;
            json!({"target": target, "verb": verb, "resource": resource, "status": status, "count": count, "perObject": per_object(*count)})
        });
        let mut overall = Point::default();
        self.series.iter().for_each(|point| overall.merge(point));
        let if_measured = |value: Value| requests.as_ref().map(|_| value);
        let series = self.series.iter().scan(0, |end, point| {
            let seconds = (point.windows * WINDOW / 1_000) as f64;
            *end += point.windows * WINDOW / 1_000;
            Some(json!({
                "second": *end,
                "throughput": rounded(point.settled as f64 / seconds),
                "latencyMillis": (point.settled > 0).then_some(point.max_latency),
                "queueDepth": if_measured(json!(point.queue_depth)),
                "cpuPercent": if_measured(json!(rounded(point.cpu_millis as f64 / seconds / 10.0))),
                "memoryBytes": if_measured(json!(point.memory_bytes)),
            }))
        });
        json!({
            "samples": samples,
            "latencyMillis": self.latency.summary(1.0),
            "responseMillis": self.response.summary(1.0),
            "lagMillis": self.lag.summary(1.0),
            "throughput": self.throughput.summary((WINDOW / 1_000) as f64),
            "requests": Vec::from_iter(classes),
            "requestsPerObject": total.and_then(per_object),
            "errorPercent": errors.zip(total).map(|(errors, total)| rounded(100.0 * errors as f64 / total.max(1) as f64)),
            "queueDepth": if_measured(json!(overall.queue_depth)),
            "cpuSeconds": if_measured(json!(overall.cpu_millis as f64 / 1_000.0)),
            "memoryBytes": if_measured(json!(overall.memory_bytes)),
            "series": Vec::from_iter(series),
        })
    }
}

fn rounded(value: f64) -> f64 {
    (value * 100.0).round() / 100.0
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_week_long_load_keeps_a_short_series_and_loses_no_sample() {
        let (mut statistics, week) = (Statistics::default(), 7 * 24 * 3_600_000);
        for time in (0..week).step_by(WINDOW as usize) {
            statistics.record_ready(time, 10, 12);
            statistics.close_windows(time + WINDOW, week);
        }
        let settled: i64 = statistics.series.iter().map(|point| point.settled).sum();
        assert_eq!(settled, week / WINDOW);
        assert!((MAX_POINTS / 2..=MAX_POINTS).contains(&statistics.series.len()));
        assert_eq!(statistics.status()["throughput"]["p50"], 0.2);
    }
}
