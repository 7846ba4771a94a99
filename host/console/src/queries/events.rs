//! Reads Kubernetes Events, in the forms of both API groups.

use jiff::Timestamp;
use k8s_openapi::api::core::v1::Event;

/// Returns the time of the latest occurrence.
#[must_use]
pub fn last_seen(event: &Event) -> Option<Timestamp> {
    let repeated = event
        .series
        .as_ref()
        .and_then(|series| series.last_observed_time.as_ref());
    let precise = repeated.or(event.event_time.as_ref()).map(|time| time.0);
    precise.or(event.last_timestamp.as_ref().map(|time| time.0))
}

/// Returns the number of occurrences.
#[must_use]
pub fn occurrences(event: &Event) -> i32 {
    event
        .series
        .as_ref()
        .and_then(|series| series.count)
        .or(event.count)
        .unwrap_or(1)
}
