//! Converts the built-in kinds that the API serves in two forms and stores in one form.

use serde_json::Value;

use crate::resource::{EVENTS_GROUP, Resource};
use crate::{autoscaler, event};

/// Returns whether the served fields of the resource differ from its stored fields.
pub(crate) fn is_converted(resource: &Resource) -> bool {
    resource.custom.is_none()
        && matches!(
            (resource.group.as_str(), resource.version.as_str()),
            (EVENTS_GROUP, _) | (autoscaler::GROUP, "v1")
        )
}

/// Returns the group and version in which the server stores a built-in resource. Defaults and validation use this version.
pub(crate) fn stored_version(resource: &Resource) -> (&str, &str) {
    let stored = resource.stored_api_version.as_str();
    stored.split_once('/').unwrap_or(("", stored))
}

pub(crate) fn to_served(resource: &Resource, stored: Value) -> Value {
    match resource.group.as_str() {
        _ if !is_converted(resource) => stored,
        EVENTS_GROUP => event::to_events_group(stored),
        _ => autoscaler::to_v1(stored),
    }
}

pub(crate) fn to_stored(resource: &Resource, served: Value) -> Value {
    match resource.group.as_str() {
        _ if !is_converted(resource) => served,
        EVENTS_GROUP => event::to_core_group(served),
        _ => autoscaler::to_v2(served),
    }
}
