//! The Events about an object.

use std::cmp::Reverse;

use configurator_core::time::Timestamp;
use k8s_openapi::api::core::v1::Event;
use maud::{Markup, html};

use super::table::paged;
use super::{Tone, age, card};
use crate::queries::events::{configurator_of, is_of_another, last_seen, occurrences};
use crate::reader::Reader;
use crate::route::Route;

/// Returns the Events, newest first.
pub(crate) async fn events(reader: &Reader, namespace: &str, uid: &str) -> Markup {
    let events = reader.events(namespace, uid).await;
    let mut rows = Vec::from_iter(events.values());
    if let Route::Object(configurator, _) = &reader.route {
        rows.retain(|event| !is_of_another(event, configurator));
    }
    rows.sort_by_key(|event| Reverse(last_seen(event)));
    let table = paged(
        reader,
        "events",
        &["Reason", "Message", "Count", "Age"],
        &rows,
        |event| {
            let tone = if event.type_.as_deref() == Some("Warning") {
                Tone::Waiting
            } else {
                Tone::Idle
            };
            let time = last_seen(event).map(|time| Timestamp::from_millis(time.as_millisecond()));
            html! {
                td title=[event.type_.as_deref()] { (tone.badge(event.reason.as_deref().unwrap_or_default())) }
                td.message { (event.message.as_deref().unwrap_or_default()) @if let Some(source) = source(reader, event) { small { "From " (source) } } }
                td data-label="Count" { (occurrences(event)) }
                td { (age(time, reader.now)) }
            }
        },
    );
    card("Events", "", table)
}

/// Names the author of an Event, unless it is the Configurator of the page.
fn source(reader: &Reader, event: &Event) -> Option<String> {
    if let Some(key) = configurator_of(event) {
        return (reader.route.configurator() != Some(&key))
            .then(|| format!("the Configurator {key}"));
    }
    match event.reporting_component.as_deref().unwrap_or_default() {
        "configurator" if matches!(reader.route, Route::Configurator(_)) => None,
        "configurator" => Some("this or another Configurator".to_owned()),
        "" => event.source.as_ref()?.component.clone(),
        component => Some(component.to_owned()),
    }
}
