//! The samples of metrics that handlers report, as requests to a reserved extension. No sink receives these requests.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;

use crate::request::{ExtensionRequest, ObjectRef, Operation, Request};

/// The name of the reserved extension.
pub const EXTENSION: &str = "configurator.dev/metrics";
const MAX_NAME: usize = 64;
const MAX_LABELS: usize = 8;
const MAX_BUCKETS: usize = 32;
/// The labels that the host sets.
const RESERVED_LABELS: [&str; 3] = ["configurator", "configurator_namespace", "le"];

/// A change of one series.
#[derive(Debug, Clone, PartialEq)]
pub struct Sample {
    /// The name of the metric, without the host's prefix.
    pub name: String,
    /// The labels. Their values may be long, and may contain secrets.
    pub labels: BTreeMap<String, String>,
    /// The change.
    pub update: Update,
    /// The rule that the sample breaks. The host drops such a sample, which keeps only its name. The text quotes nothing, because
    /// any part of a sample may be a secret.
    pub violation: Option<String>,
    pub(crate) of: Option<ObjectRef>,
}

/// The change that a sample makes.
#[derive(Debug, Clone, PartialEq)]
pub enum Update {
    /// Increases a counter.
    Add(f64),
    /// Sets a gauge.
    Set(f64),
    /// Adds a value to a histogram with these upper bounds.
    Observe(f64, Vec<f64>),
    /// Removes the series.
    Remove,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Body {
    value: Option<f64>,
    labels: Option<BTreeMap<String, Value>>,
    buckets: Option<Vec<f64>>,
}

/// Moves the samples among the requests of an output to `samples`, of which at most `limit` count. No sample fails the output.
pub fn extract(requests: &mut Vec<Request>, samples: &mut Vec<Sample>, limit: usize) {
    requests.retain(|request| {
        let Some(report) = report_of(request) else {
            return true;
        };
        let sample = match samples.len() < limit {
            true => parse(report, request.of.clone()),
            false => Err(format!(
                "an output has more than {limit} samples; raise limits.requests"
            )),
        };
        samples.push(sample.unwrap_or_else(|rule| Sample {
            // A cut could leave a part of a secret.
            name: match report.target.len() <= 2 * MAX_NAME {
                true => report.target.clone(),
                false => String::new(),
            },
            labels: BTreeMap::new(),
            update: Update::Remove,
            violation: Some(rule),
            of: request.of.clone(),
        }));
        false
    });
}

/// Returns the operation of a request that reports a metric.
#[must_use]
pub fn report_of(request: &Request) -> Option<&ExtensionRequest> {
    match &request.operation {
        Operation::Extension(report) if report.extension == EXTENSION => Some(report),
        _ => None,
    }
}

fn parse(report: &ExtensionRequest, of: Option<ObjectRef>) -> Result<Sample, String> {
    let text = report.body.as_ref().map_or("{}", |body| body.as_str());
    let body: Body = serde_json::from_str(text)
        .map_err(|_| "the body may have only a number in `value`, strings in `labels` and numbers in `buckets`")?;
    let mut labels = BTreeMap::new();
    for (label, value) in body.labels.unwrap_or_default() {
        let text = match value {
            Value::String(text) => text,
            Value::Null => String::new(),
            Value::Bool(_) | Value::Number(_) => value.to_string(),
            Value::Array(_) | Value::Object(_) => {
                return Err("the value of a label must be a string, a number or a boolean".into());
            }
        };
        labels.insert(label, text);
    }
    if !labels
        .keys()
        .chain([&report.target])
        .all(|name| is_name(name))
    {
        return Err(format!(
            "names of metrics and labels must start with a letter, and have at most {MAX_NAME} letters, digits and underscores"
        ));
    }
    if labels.len() > MAX_LABELS {
        return Err(format!("use at most {MAX_LABELS} labels"));
    }
    if let Some(label) = RESERVED_LABELS
        .into_iter()
        .find(|label| labels.contains_key(*label))
    {
        return Err(format!(
            "the host sets the label `{label}`; use another name"
        ));
    }
    let (update, suffixes): (Update, &[&str]) = match (report.verb.as_str(), body.value) {
        ("add", Some(value)) if value < 0.0 => {
            return Err("a counter cannot decrease; use a gauge".into());
        }
        ("add", Some(value)) => (Update::Add(value), &["_total", "_created"]),
        ("set", Some(value)) => (Update::Set(value), &[]),
        ("observe", Some(value)) => {
            let bounds = check_buckets(body.buckets.unwrap_or_default())?;
            // OpenMetrics treats the sum as a counter, and a strict parser refuses the whole scrape.
            if bounds.iter().chain([&value]).any(|number| *number < 0.0) {
                return Err(
                    "a histogram cannot have negative values or buckets; use a gauge".into(),
                );
            }
            (
                Update::Observe(value, bounds),
                &["_bucket", "_count", "_sum", "_created"],
            )
        }
        ("remove", _) => (Update::Remove, &[]),
        _ => return Err("use `add`, `set` or `observe` with a finite value, or `remove`".into()),
    };
    let name = match update {
        Update::Add(_) => counter_name(&report.target),
        _ => &report.target,
    };
    if let Some(suffix) = suffixes.iter().find(|suffix| name.ends_with(**suffix)) {
        return Err(format!(
            "OpenMetrics reserves the suffix `{suffix}`; remove it from the name"
        ));
    }
    Ok(Sample {
        name: name.to_owned(),
        labels,
        update,
        violation: None,
        of,
    })
}

/// Returns the name of a counter without the suffix that the host appends.
#[must_use]
pub fn counter_name(name: &str) -> &str {
    name.strip_suffix("_total").unwrap_or(name)
}

fn check_buckets(bounds: Vec<f64>) -> Result<Vec<f64>, String> {
    // The encoder uses the largest number for `+Inf`.
    let increases = bounds
        .iter()
        .copied()
        .chain([f64::MAX])
        .is_sorted_by(|lower, upper| lower < upper);
    match increases && bounds.len() <= MAX_BUCKETS {
        true => Ok(bounds),
        false => Err(format!(
            "use at most {MAX_BUCKETS} buckets, in increasing order"
        )),
    }
}

fn is_name(name: &str) -> bool {
    name.len() <= MAX_NAME
        && name.starts_with(|first: char| first.is_ascii_alphabetic())
        && name
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::document::Document;

    #[test]
    fn an_invalid_sample_names_the_rule_and_quotes_nothing() {
        let many = BTreeMap::from_iter((0..=MAX_LABELS).map(|index| (format!("l{index}"), "x")));
        for (verb, name, body, rule) in [
            (
                "add",
                "hunter2\n",
                json!({"value": 1}),
                "start with a letter",
            ),
            (
                "add",
                "a",
                json!({"labels": {"__name__": "x"}}),
                "start with a letter",
            ),
            (
                "add",
                "a",
                json!({"labels": {"configurator": "x"}}),
                "the host sets",
            ),
            ("add", "a", json!({"labels": many}), "at most 8 labels"),
            (
                "add",
                "a",
                json!({"value": "hunter2"}),
                "a number in `value`",
            ),
            ("add", "a", json!({"value": -1}), "cannot decrease"),
            ("observe", "a_sum", json!({"value": 1}), "`_sum`"),
            ("observe", "a", json!({"value": -1}), "negative"),
            (
                "observe",
                "a",
                json!({"value": 1, "buckets": [-1]}),
                "negative",
            ),
            ("set", "a", json!({"value": null}), "finite"),
            (
                "observe",
                "a",
                json!({"value": 1, "buckets": [1, 1]}),
                "increasing",
            ),
        ] {
            let report = ExtensionRequest {
                extension: EXTENSION.into(),
                verb: verb.into(),
                target: name.into(),
                body: Document::of(&body).ok(),
            };
            let error = parse(&report, None).unwrap_err();
            assert!(
                error.contains(rule) && !error.contains("hunter2"),
                "{body}: {error}"
            );
        }
    }
}
