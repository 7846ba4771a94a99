//! Reads Kubernetes Events, in the forms of both API groups.

use configurator_core::request::ObjectRef;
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

/// Returns the Configurator that caused an Event. Returns `None` for the Events of other programs.
pub(crate) fn configurator_of(event: &Event) -> Option<ObjectRef> {
    let related = event.related.as_ref()?;
    matches!(
        related.kind.as_deref()?,
        "Configurator" | "ClusterConfigurator"
    )
    .then(|| ObjectRef {
        namespace: related.namespace.clone().unwrap_or_default(),
        name: related.name.clone().unwrap_or_default(),
    })
}

/// Returns whether an Event names a Configurator other than this one.
#[must_use]
pub fn is_of_another(event: &Event, configurator: &ObjectRef) -> bool {
    configurator_of(event).is_some_and(|named| named != *configurator)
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
