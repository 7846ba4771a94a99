//! The recorded runs of a Configurator.

use std::path::PathBuf;

use configurator_core::request::ObjectRef;
use configurator_host::internal::recording::Index;
use maud::html;
use tokio::task::spawn_blocking;

use super::layout::Page;
use crate::Error;
use crate::reader::Reader;
use crate::route::Route;
use crate::widgets::table::paged;
use crate::widgets::{Tone, card, forms, shortened};

pub(super) fn folder(reader: &Reader) -> Result<PathBuf, Error> {
    let folder = reader.app.options.reachable_recordings();
    folder.ok_or_else(|| {
        Error::not_found("The console has no recordings. Start it with --recordings or --data-dir.")
    })
}

/// Returns the outcome of a run in words for people.
pub(super) fn title(outcome: &str) -> &str {
    match outcome {
        "restart" | "resend" => "failed, will be retried",
        other => other,
    }
}

/// Returns the tone for the outcome of a run.
pub(super) fn tone(outcome: &str) -> Tone {
    match outcome {
        "succeeded" => Tone::Good,
        "failed" => Tone::Bad,
        "idle" => Tone::Idle,
        _ => Tone::Waiting,
    }
}

pub(super) async fn page(reader: &Reader, key: &ObjectRef) -> Result<Page, Error> {
    let folder = folder(reader)?;
    let index = spawn_blocking(move || Index::read(&folder))
        .await
        .map_err(Error::unavailable)?
        .map_err(Error::unavailable)?;
    let object = reader.query.get("object");
    let own = index
        .entries
        .iter()
        .rev()
        .filter(|entry| entry.configurator == *key);
    let own =
        own.filter(|entry| object.is_empty() || entry.objects.iter().any(|name| name == object));
    let mut rows = Vec::from_iter(own.map(|entry| {
        (
            entry,
            entry.objects.join(", "),
            Vec::from_iter(entry.targets.iter().map(String::as_str)).join(", "),
        )
    }));
    let filter = forms::filter(
        reader,
        rows.iter().map(|(entry, ..)| entry.outcome.as_str()),
    );
    rows.retain(|(entry, objects, targets)| {
        forms::passes(
            reader,
            &entry.outcome,
            &[objects.as_str(), targets.as_str()],
        )
    });
    let table = paged(
        reader,
        "page",
        &["Started", "Outcome", "Objects", "Requests"],
        &rows,
        |(entry, objects, targets)| {
            let file = entry
                .file
                .file_name()
                .unwrap_or_default()
                .to_string_lossy()
                .into_owned();
            html! {
                td { a href=(Route::Run(key.clone(), file).with("object", object)) { (entry.time) } }
                td { (tone(&entry.outcome).badge(title(&entry.outcome))) }
                td.name { (shortened(objects, 80)) }
                td.message { (shortened(targets, 160)) }
            }
        },
    );
    Ok(Page {
        title: if object.is_empty() {
            key.to_string()
        } else {
            object.to_owned()
        },
        subtitle: "Recorded runs, newest first".to_owned(),
        body: card("Runs", &rows.len().to_string(), html! { (filter) (table) }),
        ..Page::default()
    })
}
