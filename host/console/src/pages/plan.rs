//! The changes that a running host would make, field by field. The host has already redacted secrets.

use configurator_core::request::ObjectRef;
use configurator_host::preview::{
    Change, ChangeAction, OwnerPreview, Preview, PreviewRequest, Subject,
};
use maud::{Markup, html};
use tokio::task::spawn_blocking;

use super::comparison::{chosen_module, read_module};
use super::layout::Page;
use crate::Error;
use crate::queries::plans::{summary, verb};
use crate::reader::Reader;
use crate::widgets::table::table;
use crate::widgets::{Tone, card, forms};

/// The number of fields above which a new object starts collapsed.
const MAX_OPEN_FIELDS: usize = 12;

pub(super) async fn page(reader: &Reader, key: &ObjectRef) -> Result<Page, Error> {
    let options = &reader.app.options;
    let Some(planner) = options.reachable_planner() else {
        return Err(Error::not_found(
            "A plan needs a running host. Start the console with its --data-dir or --admin-socket.",
        ));
    };
    let (object, is_deleted) = (
        reader.query.get("object"),
        !reader.query.get("deleted").is_empty(),
    );
    let subject = match (object, is_deleted) {
        ("", _) => Subject::All,
        (_, false) => Subject::Stored(vec![ObjectRef::parse(object)]),
        (_, true) => Subject::Deleted(vec![ObjectRef::parse(object)]),
    };
    let (mut request, modules) = (
        PreviewRequest::new(key.clone(), subject),
        options.named_modules(),
    );
    if let Some(file) = chosen_module(reader, &modules)? {
        request.module = Some(
            spawn_blocking(move || read_module(&file))
                .await
                .map_err(Error::unavailable)??,
        );
    }
    let planned = match is_deleted && object.is_empty() {
        true => Err("Name the object whose deletion you want to plan.".to_owned()),
        false => planner.preview(request).await,
    };
    let result = match planned {
        Ok(preview) => changes(&preview),
        Err(reason) => html! { div.banner.bad { (Tone::Bad.icon()) p { (reason) } } },
    };
    let names = Vec::from_iter(modules.iter().map(|(name, _)| name.as_str()));
    let body = html! {
        form.card.toolbar action=(reader.route) {
            input type="search" name="object" aria-label="Object" placeholder="All objects, or NAMESPACE/NAME" value=(object);
            @if !names.is_empty() { (forms::select(reader, "Module", "The declared module", &names)) }
            label { input type="checkbox" name="deleted" checked[is_deleted]; "As if deleted" }
            button { "Plan" }
        }
        (result)
    };
    Ok(Page {
        title: if object.is_empty() {
            key.to_string()
        } else {
            object.to_owned()
        },
        subtitle: "The changes that the host would make. A plan writes nothing.".to_owned(),
        body,
        ..Page::default()
    })
}

fn changes(preview: &Preview) -> Markup {
    let tone = if preview.has_errors() {
        Tone::Bad
    } else {
        Tone::Active
    };
    html! {
        div class={ "banner " (tone) } {
            p { strong { (summary(preview)) } @if preview.is_truncated { " There are more owners. Name one, or use configurator plan --limit." } }
        }
        @for planned in &preview.owners { (owner(&preview.kind, planned)) }
    }
}

fn owner(kind: &str, planned: &OwnerPreview) -> Markup {
    if planned.changes.is_empty() && planned.notes.is_empty() && planned.errors.is_empty() {
        return html! {};
    }
    card(&format!("{kind} {}", planned.owner), "", findings(planned))
}

pub(super) fn findings(planned: &OwnerPreview) -> Markup {
    html! {
        @for error in &planned.errors { p.error { (error) } }
        @for item in &planned.changes { (change(item)) }
        @for note in &planned.notes { p.empty { (note) } }
    }
}

fn change(change: &Change) -> Markup {
    let tone = match change.action {
        ChangeAction::Create => Tone::Good,
        ChangeAction::Delete => Tone::Bad,
        ChangeAction::Wait => Tone::Idle,
        ChangeAction::Update | ChangeAction::Adopt | ChangeAction::Release | ChangeAction::Send => {
            Tone::Active
        }
    };
    let title = html! {
        span class={ "badge " (tone) } { (verb(change.action)) } " " strong { (change.object) } " "
        span.muted { (change.reason) @if let Some(reason) = change.approximate { "; approximate: " (reason) } }
    };
    if change.fields.is_empty() {
        return html! { p.change { (title) } };
    }
    let fields = table(&["Field", "Before", "After"], &change.fields, |field| {
        html! {
            td.value { (field.path) }
            td.value { @if let Some(value) = &field.before { del { (value) } } @else { span.muted { "absent" } } }
            td.value { @if let Some(value) = &field.after { ins { (value) } } @else { span.muted { "absent" } } }
        }
    });
    html! { details open[change.action != ChangeAction::Create || change.fields.len() <= MAX_OPEN_FIELDS] { summary { (title) } (fields) } }
}
