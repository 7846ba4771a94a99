//! Problems, grouped by cause.

use maud::{Markup, html};

use super::markdown::markdown;
use super::table::{paged, table};
use super::{Tone, age, excerpt};
use crate::cause::{Cause, Finding};
use crate::problems::{Problems, Subject};
use crate::reader::Reader;
use crate::route::Route;

/// The number of rows that a group shows until the user expands it.
const FIRST_ROWS: usize = 3;
/// The length of a message that links to another page, in characters.
const MAX_MESSAGE: usize = 400;
const COLUMNS: [&str; 3] = ["Where", "Message", "Age"];

pub(crate) fn tone(cause: Cause) -> Tone {
    if cause.is_failure() {
        Tone::Bad
    } else {
        Tone::Waiting
    }
}

/// Returns a region for each cause, with its remedy. The oldest problem comes first.
pub(crate) fn causes(reader: &Reader, problems: &Problems) -> Markup {
    html! { @for (cause, rows) in &problems.0 { (group(reader, *cause, rows.iter().collect())) } }
}

fn group(reader: &Reader, cause: Cause, mut rows: Vec<(&Subject, &Finding)>) -> Markup {
    rows.sort_by_key(|(subject, finding)| (subject.object.is_some(), finding.since));
    let name = format!("{cause:?}").to_lowercase();
    let row = |row: &(&Subject, &Finding)| cells(reader, row.0, row.1);
    html! {
        section class={ "card cause " (tone(cause)) } aria-label=(cause.title()) data-key=(name) {
            header { (tone(cause).icon()) h2 { (cause.title()) } span.count { (rows.len()) } }
            div.remedy { strong { "What to do" } (markdown(cause.remedy())) }
            div.rows {
                @if reader.query.get(&name).is_empty() {
                    (table(&COLUMNS, rows.get(..FIRST_ROWS).unwrap_or(rows.as_slice()), row))
                    @if rows.len() > FIRST_ROWS {
                        div.pager { a href={ (reader.link(&name, 1)) "#" (name) } { "Show all " (rows.len()) } }
                    }
                } @else {
                    (paged(reader, &name, &COLUMNS, &rows, row))
                }
            }
        }
    }
}

/// Shows each command that a message of the host has in backticks with a button that copies it.
fn with_commands(message: &str) -> Markup {
    html! {
        @for (index, part) in message.split('`').enumerate() {
            @if index % 2 == 0 { (part) } @else {
                @if part.starts_with("configurator ") { button.copy type="button" { "Copy" } " " }
                code { (part) }
            }
        }
    }
}

fn cells(reader: &Reader, subject: &Subject, finding: &Finding) -> Markup {
    let Subject {
        configurator,
        object,
    } = subject;
    let (route, name, role) = match object {
        Some(object) => (
            Route::Object(configurator.clone(), object.clone()),
            object,
            format!("object of {}", configurator.name),
        ),
        None => (
            Route::Configurator(configurator.clone()),
            configurator,
            "Configurator".to_owned(),
        ),
    };
    let is_here = route == reader.route;
    html! {
        td.name { @if is_here { (name) } @else { a href=(route) { (name) } } small { (role) } }
        // The message of a Configurator may join several conditions.
        td.message { @if object.is_none() { (with_commands(&finding.message)) } @else if is_here { (finding.message) } @else { (excerpt(&finding.message, MAX_MESSAGE)) } }
        td { (age(finding.since, reader.now)) }
    }
}
