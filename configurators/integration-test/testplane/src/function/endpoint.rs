//! Functions that query an HTTP endpoint.

use configurator_sdk::http::Http;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Deserialize;
use serde_json::Value;

use super::{Finding, Operator, State};
use crate::client::Client;
use crate::conclusion::Stall;
use crate::field_path::{items, text};
use crate::response::Response;

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all_fields = "camelCase")]
pub(crate) enum EndpointFunction {
    HttpProbe {
        url: String,
        status: Option<u16>,
        #[serde(default)]
        body_contains: String,
        max_latency_millis: Option<i64>,
    },
    #[serde(rename = "PromQL")]
    Query {
        url: String,
        query: String,
        operator: Operator,
        value: f64,
        #[serde(default)]
        require_samples: usize,
    },
}

impl EndpointFunction {
    pub(super) fn evaluate(&self, name: &str, client: &mut Client<'_>) -> Result<Finding, Stall> {
        match self {
            Self::HttpProbe {
                url,
                status,
                body_contains,
                max_latency_millis,
            } => {
                let response = match client.http(name, Http::get(url)) {
                    // The endpoint is under test, so an unavailable endpoint fails the expectation.
                    Err(Stall::Unmet(unavailable)) => {
                        return Ok(Finding::of(false, unavailable.message));
                    }
                    response => response?,
                };
                let finding = probe(&response, *status, body_contains, *max_latency_millis);
                Ok(finding.with_actual(response.status))
            }
            Self::Query {
                url,
                query,
                operator,
                value,
                require_samples,
            } => {
                let query = utf8_percent_encode(query, NON_ALPHANUMERIC);
                let url = format!("{}/api/v1/query?query={query}", url.trim_end_matches('/'));
                let response = client.http(name, Http::get(url))?;
                Ok(match samples(&response) {
                    Ok(samples) => evaluate_samples(&samples, *require_samples, *operator, *value),
                    Err(message) => Finding::new(State::Unknown, message),
                })
            }
        }
    }
}

fn probe(
    response: &Response,
    status: Option<u16>,
    substring: &str,
    max_millis: Option<i64>,
) -> Finding {
    let (actual, expected) = (response.status, status.unwrap_or(200));
    let millis = response.timing.answered - response.timing.sent;
    if actual != expected {
        Finding::of(
            false,
            format!("the status is {actual}, expected {expected}"),
        )
    } else if !response.text.contains(substring) {
        Finding::of(false, format!("the body lacks {substring:?}"))
    } else {
        let is_in_time = max_millis.is_none_or(|max| millis <= max);
        Finding::of(is_in_time, format!("the response took {millis} ms"))
    }
}

/// Returns the values of an instant query. Omits NaN, which is the quantile of an empty histogram.
fn samples(response: &Response) -> Result<Vec<f64>, String> {
    let body: Value = serde_json::from_str(&response.text).unwrap_or_default();
    let values = match text(&body, "/data/resultType") {
        "scalar" => vec![text(&body, "/data/result/1")],
        "vector" => Vec::from_iter(
            items(&body, "/data/result")
                .iter()
                .map(|s| text(s, "/value/1")),
        ),
        _ => {
            let (status, error) = (response.status, text(&body, "/error"));
            return Err(format!(
                "expected a vector or a scalar, got status {status} {error}"
            ));
        }
    };
    let numbers = values.into_iter().filter_map(|value| value.parse().ok());
    Ok(numbers.filter(|number: &f64| !number.is_nan()).collect())
}

/// Passes if there are enough samples, and each meets the threshold.
fn evaluate_samples(samples: &[f64], required: usize, operator: Operator, value: f64) -> Finding {
    let findings = samples
        .iter()
        .map(|sample| operator.compare("a sample", *sample, value));
    match findings.max_by_key(|finding| finding.state) {
        Some(worst) if samples.len() >= required => worst,
        _ => {
            let (found, required) = (samples.len(), required.max(1));
            let message = format!("the query has {found} samples, expected at least {required}");
            Finding::new(State::NoData, message)
        }
    }
}
