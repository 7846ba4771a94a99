//! The spec of a measured load, and its verdict.

use serde::Deserialize;
use serde_json::Value;
use testplane::{Conclusion, FieldPath, Verdict};

use crate::histogram::PERCENTILES;
use crate::schedule::Schedule;

/// The metrics that have percentiles.
const DISTRIBUTIONS: [&str; 4] = ["latencyMillis", "responseMillis", "lagMillis", "throughput"];
const NUMBERS: [&str; 5] = [
    "requestsPerObject",
    "errorPercent",
    "queueDepth",
    "cpuSeconds",
    "memoryBytes",
];

/// The spec of a load. The schema of the CustomResourceDefinition provides the defaults.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct LoadSpec {
    /// The template of the objects. Each object's name starts with the template's name.
    pub manifest: Value,
    pub ready_when: Option<String>,
    /// The Configurators whose requests and queues the test measures.
    #[serde(default)]
    pub configurators: Vec<String>,
    #[serde(flatten)]
    pub schedule: Schedule,
    /// The maximum number of objects at one time. Further writes update or replace existing objects.
    pub objects: usize,
    pub churn_percent: u64,
    pub settle_seconds: u32,
    pub min_samples: u64,
    pub max_lag_millis: u64,
    #[serde(default)]
    thresholds: Vec<Threshold>,
}

#[derive(Deserialize)]
struct Threshold {
    metric: FieldPath,
    min: Option<f64>,
    max: Option<f64>,
}

impl LoadSpec {
    /// Returns the prefix of the names of the objects.
    pub fn prefix(&self) -> &str {
        let name = self.manifest.pointer("/metadata/name");
        name.and_then(Value::as_str).unwrap_or_default()
    }

    pub fn check(&self) -> Result<(), String> {
        let has_string = |field| self.manifest.get(field).is_some_and(Value::is_string);
        if !has_string("apiVersion") || !has_string("kind") || self.prefix().is_empty() {
            return Err("the manifest needs apiVersion, kind and metadata.name".to_owned());
        }
        let updates = self.schedule.writes() > self.objects as f64 && self.churn_percent < 100;
        if updates && !self.manifest.to_string().contains("${load.revision}") {
            return Err(
                "the load updates objects, so its manifest must use ${load.revision}".to_owned(),
            );
        }
        self.thresholds.iter().try_for_each(Threshold::check)
    }

    /// Returns the worst breach of a threshold.
    pub fn breach(&self, measurements: &Value) -> Option<Conclusion> {
        let breaches = self
            .thresholds
            .iter()
            .filter_map(|one| one.breach(measurements));
        breaches.rev().max_by_key(|breach| breach.verdict)
    }
}

impl Threshold {
    fn check(&self) -> Result<(), String> {
        let metric = self.metric.to_string();
        let is_known = match metric.split_once('.') {
            Some((name, rank)) => {
                DISTRIBUTIONS.contains(&name) && PERCENTILES.iter().any(|(p, _)| *p == rank)
            }
            None => NUMBERS.contains(&metric.as_str()),
        };
        match (is_known, self.min.or(self.max)) {
            (false, _) => Err(format!(
                "unknown metric {metric:?}; docs/how-to/load-testing.md lists the metrics"
            )),
            (true, None) => Err(format!("the threshold of {metric} needs min or max")),
            (true, Some(_)) => Ok(()),
        }
    }

    fn breach(&self, measurements: &Value) -> Option<Conclusion> {
        let metric = &self.metric;
        let Some(value) = metric.find(measurements).and_then(Value::as_f64) else {
            let message = format!(
                "{metric} has no measurements; check load.configurators and load.stages, or remove the threshold"
            );
            return Some(Conclusion::new(Verdict::Inconclusive, "NoData", message));
        };
        let message = match (self.min, self.max) {
            (Some(min), _) if value < min => {
                format!("{metric} is {value}, expected at least {min}")
            }
            (_, Some(max)) if value > max => format!("{metric} is {value}, expected at most {max}"),
            _ => return None,
        };
        Some(Conclusion::new(
            Verdict::Failed,
            "ThresholdExceeded",
            message,
        ))
    }
}
