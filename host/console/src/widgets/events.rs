//! The Events about an object.

use std::cmp::Reverse;

use configurator_core::time::Timestamp;
use maud::{Markup, html};

use super::table::paged;
use super::{Tone, age, card};
use crate::queries::events::{last_seen, occurrences};
use crate::reader::Reader;

/// Returns the Events, newest first.
pub(crate) async fn events(reader: &Reader, namespace: &str, uid: &str) -> Markup {
    let events = reader.events(namespace, uid).await;
    let mut rows = Vec::from_iter(events.values());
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
                td.message { (event.message.as_deref().unwrap_or_default()) }
                td { (occurrences(event)) }
                td { (age(time, reader.now)) }
            }
        },
    );
    card("Events", "", table)
}
