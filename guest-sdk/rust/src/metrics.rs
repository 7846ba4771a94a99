//! Metrics that the host exports to Prometheus. Add a sample to an output like any request. It needs no capability and has no result.
//!
//! ```
//! use configurator_sdk::{Output, metrics};
//!
//! let output = Output::new().request(metrics::counter("backups", 1.0, &[("tier", "gold")]));
//! ```

use std::collections::BTreeMap;

use serde_json::json;

use crate::Request;
use crate::extension::Extension;

/// Increases a counter. The host appends `_total` to its name.
pub fn counter(name: &str, value: f64, labels: &[(&str, &str)]) -> Request {
    sample("add", name, value, &[], labels)
}

/// Sets a gauge.
pub fn gauge(name: &str, value: f64, labels: &[(&str, &str)]) -> Request {
    sample("set", name, value, &[], labels)
}

/// Adds a value to a histogram. `buckets` are its upper bounds, in increasing order.
pub fn histogram(name: &str, value: f64, buckets: &[f64], labels: &[(&str, &str)]) -> Request {
    sample("observe", name, value, buckets, labels)
}

/// Removes the series with exactly these labels.
pub fn remove(name: &str, labels: &[(&str, &str)]) -> Request {
    sample("remove", name, 0.0, &[], labels)
}

fn sample(verb: &str, name: &str, value: f64, buckets: &[f64], labels: &[(&str, &str)]) -> Request {
    let labels = BTreeMap::from_iter(labels.iter().copied());
    let body = json!({"buckets": buckets, "labels": labels, "value": value});
    Request::new(
        "metric",
        Extension::new("configurator.dev/metrics").request_with(verb, name, body),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn samples_are_requests_to_the_reserved_extension() {
        for (request, expected) in [
            (
                counter("a", 1.5, &[("k", "v")]),
                r#"add a {"buckets":[],"labels":{"k":"v"},"value":1.5}"#,
            ),
            (gauge("a", 1.5, &[]), "set a "),
            (
                histogram("a", 1.5, &[2.5], &[]),
                r#"observe a {"buckets":[2.5],"#,
            ),
            (remove("a", &[]), "remove a "),
        ] {
            let start = format!("metric: extension configurator.dev/metrics {expected}");
            assert!(request.to_string().starts_with(&start), "{request}");
        }
    }
}
