//! A recorded run, call by call. The recorder has already replaced its secrets.

use axum::http::header;
use axum::response::{IntoResponse as _, Response};
use configurator_core::handler::{Cause, HandlerInput, ResourceObject, WatchEvent};
use configurator_core::request::ObjectRef;
use configurator_host::internal::recording::{RecordedCall, Recording};
use configurator_resource::segment_of;
use maud::{Markup, html};
use serde::Serialize;
use serde_json::Value;
use tokio::task::spawn_blocking;

use super::layout::Page;
use super::{comparison, runs};
use crate::Error;
use crate::reader::Reader;
use crate::widgets::table::paged;
use crate::widgets::{Tone, card, facts, shortened};

/// The length of a document on the page, in characters.
const MAX_DOCUMENT: usize = 200_000;

pub(super) async fn page(reader: &Reader, key: &ObjectRef, file: &str) -> Result<Page, Error> {
    let recording = read(reader, key, file).await?;
    let comparison = comparison::comparison(reader, &recording).await?;
    let chosen = reader.query.position("call", recording.calls.len()) - 1;
    let summary = facts(&[
        (
            "Why it started",
            recording
                .calls
                .first()
                .map(|call| trigger(&call.input))
                .unwrap_or_default(),
        ),
        ("Started", recording.time.to_string()),
        ("Objects", recording.objects.join(", ")),
        ("Module", recording.module.clone()),
    ]);
    let download = html! { div.pager { a.button href=(reader.route.with("download", "scenario")) { "Download as a scenario" } } };
    let body = html! {
        (card("Run", &recording.run, html! { (summary) (download) }))
        nav.calls id="calls" aria-label="Calls" {
            @for (index, call) in recording.calls.iter().enumerate() {
                @let is_clean = call.result.is_ok() && call.results.iter().all(|result| result.error.is_none());
                @let tone = if is_clean { Tone::Good } else { Tone::Bad };
                a.button href={ (reader.link("call", index + 1)) "#calls" } aria-current=[(index == chosen).then_some("step")] {
                    (tone.icon()) (index + 1) ". " (call.input.context.node)
                }
            }
        }
        @if let Some(call) = recording.calls.get(chosen) { (input(call)) (requests(reader, call)) (output(call)) }
        (comparison)
    };
    Ok(Page {
        title: format!("Run of {}", shortened(&recording.objects.join(", "), 80)),
        subtitle: "From a recording".to_owned(),
        badge: runs::tone(&recording.end).badge(runs::title(&recording.end)),
        body,
        ..Page::default()
    })
}

/// Responds with the same file as `configurator recordings to-scenario`.
pub(crate) async fn download(
    reader: &Reader,
    key: &ObjectRef,
    file: &str,
) -> Result<Response, Error> {
    let scenario = read(reader, key, file)
        .await?
        .to_scenario("../configurator.yaml");
    let text = configurator_yaml::to_string(&scenario).map_err(Error::unavailable)?;
    let attachment = format!(
        "attachment; filename=\"{}.yaml\"",
        file.trim_end_matches(".json")
    );
    Ok((
        [
            (header::CONTENT_TYPE, "application/yaml".to_owned()),
            (header::CONTENT_DISPOSITION, attachment),
        ],
        text,
    )
        .into_response())
}

async fn read(reader: &Reader, key: &ObjectRef, file: &str) -> Result<Recording, Error> {
    let path = runs::folder(reader)?.join(segment_of(key)).join(file);
    let recording = spawn_blocking(move || Recording::read(&path))
        .await
        .map_err(Error::unavailable)?;
    recording.map_err(|error| Error::not_found(format!("Cannot read the recording {error}")))
}

fn trigger(input: &HandlerInput) -> String {
    match (&input.context.cause, &input.resource_object) {
        (Cause::Retry, _) => format!(
            "The previous attempt failed. This is attempt {}.",
            input.context.attempt
        ),
        (Cause::Again, _) => "The handler asked to be called again.".to_owned(),
        (Cause::Timer, _) => "The handler's timer expired.".to_owned(),
        (Cause::Signal(signal), _) => format!("The signal {} arrived.", signal.name),
        (Cause::Changed(key), _) => format!(
            "The handler waited for {} {}/{}, which changed.",
            key.plural, key.namespace, key.name
        ),
        (Cause::Recovered, _) => "The host restarted, or another host took over.".to_owned(),
        (Cause::Entered, ResourceObject::Batch(all)) => {
            format!("The host collected a batch of {}.", all.len())
        }
        (Cause::Entered, ResourceObject::One(watched)) => {
            let event = match watched.event {
                WatchEvent::Added => "was created, or the host saw it for the first time",
                WatchEvent::Modified => "changed",
                WatchEvent::Deleted => "was deleted",
                WatchEvent::Resync => {
                    "was due for a resync, or something that it depends on changed"
                }
            };
            format!("The object {event}. It entered {}.", input.context.node)
        }
    }
}

fn input(call: &RecordedCall) -> Markup {
    let context = &call.input.context;
    let secrets = if call.lacks_release_record() {
        " · Recordings omit the secret record of a release. The real call had another output."
    } else if call.has_diverged() {
        " · Placeholders replace secrets. The real call made other requests."
    } else if call.has_placeholders {
        " · Placeholders replace secrets."
    } else {
        ""
    };
    let aside = format!(
        "Handler {} · entry {} · attempt {}{secrets}",
        call.handler, context.entry, context.attempt
    );
    let object = match &call.input.resource_object {
        ResourceObject::One(watched) => document(watched),
        ResourceObject::Batch(all) => document(all),
    };
    card(
        "Input",
        &aside,
        html! { div.columns { (object) (document(&call.input)) } },
    )
}

fn requests(reader: &Reader, call: &RecordedCall) -> Markup {
    let returned = call.result.iter().flat_map(|output| {
        output
            .reads
            .iter()
            .chain(&output.requests.resource_requests)
    });
    let mut names = Vec::from_iter(returned.map(|request| request.name.as_str()));
    // The last call of a pipeline also has the results for the earlier handlers.
    let earlier = Vec::from_iter(
        call.results
            .iter()
            .map(|result| result.request_name.as_str())
            .filter(|name| !names.contains(name)),
    );
    names.extend(earlier);
    let table = paged(
        reader,
        "page",
        &["Name", "Outcome", "Request and result"],
        &names,
        |name| {
            let result = call
                .results
                .iter()
                .find(|result| result.request_name == *name);
            let badge = match result.map(|result| (&result.error, result.finished)) {
                Some((Some(fault), _)) => Tone::Bad.badge(fault.kind.name()),
                Some((None, Some(_))) => Tone::Good.badge("Succeeded"),
                Some((None, None)) => Tone::Active.badge("In flight"),
                None => Tone::Idle.badge("No result"),
            };
            html! {
                td.name { (name) }
                td { (badge) }
                td.message {
                    @if let Some(request) = call.request(name) { details { summary { (request.operation) } (document(request)) } }
                    @if let Some(result) = result {
                        @if let Some(fault) = &result.error { p.error { (fault.message) } }
                        details { summary { "Result" } (document(result)) }
                    }
                }
            }
        },
    );
    card("Requests and results", "", table)
}

fn output(call: &RecordedCall) -> Markup {
    let body = match &call.result {
        Ok(output) => document(output),
        Err(fault) => html! { p.error { (fault) } },
    };
    card("Output", "", body)
}

/// Renders a structure as YAML, without its empty fields and those that have their own place on the page.
fn document(value: &impl Serialize) -> Markup {
    let mut value =
        serde_json::to_value(value).unwrap_or_else(|error| Value::from(error.to_string()));
    if let Value::Object(fields) = &mut value {
        fields.retain(|name, field| {
            !matches!(name.as_str(), "requests" | "resourceObject")
                && !field.is_null()
                && !field.as_array().is_some_and(Vec::is_empty)
        });
    }
    let text = configurator_yaml::to_string(&value).unwrap_or_else(|_| value.to_string());
    html! { pre.document tabindex="0" { (shortened(&text, MAX_DOCUMENT)) } }
}
