//! The objects of a Configurator. Those that need a person come first.

use std::collections::HashMap;
use std::sync::Arc;

use configurator_core::request::ObjectRef;
use configurator_host::internal::worker::MAX_LISTED;
use configurator_resource::Configurator;
use configurator_resource::object_set::{ObjectSet, ObjectSetStatus};
use maud::{Markup, html};

use super::configurator::unlisted;
use super::set;
use crate::cause::Finding;
use crate::problems::Problems;
use crate::reader::Reader;
use crate::remarks::NOT_READY;
use crate::route::Route;
use crate::survey::{UNVERIFIED, health};
use crate::watched::{Object, Summary};
use crate::widgets::table::paged;
use crate::widgets::{Tone, age, card, causes, excerpt, forms};

/// The length of a message in the list, in characters.
const MAX_MESSAGE: usize = 200;

struct Row<'a> {
    object: &'a Object<Summary>,
    tone: Tone,
    state: &'a str,
    message: &'a str,
}

pub(super) fn objects(
    reader: &Reader,
    configurator: &Configurator,
    objects: &[Arc<Object<Summary>>],
    sets: &[&ObjectSet],
    problems: &Problems,
) -> Markup {
    let mut findings = HashMap::<Option<&ObjectRef>, &Finding>::new();
    for (subject, finding) in problems.iter() {
        findings.entry(subject.object.as_ref()).or_insert(finding);
    }
    let sets: HashMap<&String, &ObjectSetStatus> = sets
        .iter()
        .filter_map(|set| Some((&set.spec.owner.uid, set.status.as_ref()?)))
        .collect();
    let is_truncated = unlisted(configurator) > 0
        || configurator
            .status
            .as_ref()
            .is_some_and(|status| status.retrying.len() >= MAX_LISTED);
    let is_running = matches!(
        health(reader, configurator),
        (Tone::Good | Tone::Waiting, _) | (_, UNVERIFIED)
    ) && !findings.contains_key(&None);
    // A chain stores nothing about an object that succeeds.
    let default = match is_running && !is_truncated && configurator.spec.machine.is_none() {
        true => (Tone::Good, "No failure", ""),
        false => (Tone::Idle, "Unknown", ""),
    };
    let mut rows = Vec::new();
    for object in objects {
        let known = describe(
            object,
            findings.get(&Some(&object.key)).copied(),
            sets.get(&object.uid).copied(),
        );
        let (tone, state, message) = known.unwrap_or(default);
        rows.push(Row {
            object,
            tone,
            state,
            message,
        });
    }
    let filter = forms::filter(reader, rows.iter().map(|row| row.state));
    rows.retain(|row| {
        forms::passes(
            reader,
            row.state,
            &[&row.object.key.to_string(), row.message],
        )
    });
    rows.sort_by_key(|row| row.tone);
    let table = paged(
        reader,
        "page",
        &["Name", "State", "Details", "Age"],
        &rows,
        |row| {
            html! {
                td.name { a href=(Route::Object(configurator.key(), row.object.key.clone())) { (row.object.key) } }
                td { (reader.reported(row.tone).badge(row.state)) }
                td.message { (excerpt(row.message, MAX_MESSAGE)) }
                td { (age(row.object.created, reader.now)) }
            }
        },
    );
    let note = if is_truncated {
        " · The host names only the newest failures."
    } else {
        ""
    };
    card(
        "Objects",
        &format!("{} of {}{note}", rows.len(), objects.len()),
        html! { (filter) (table) },
    )
}

/// Returns the most urgent fact about an object, with a message.
fn describe<'a>(
    object: &'a Object<Summary>,
    finding: Option<&'a Finding>,
    set: Option<&'a ObjectSetStatus>,
) -> Option<(Tone, &'a str, &'a str)> {
    Some(match (finding, &object.state, set) {
        (Some(finding), ..) => (
            causes::tone(finding.cause),
            finding.cause.title(),
            finding.message.as_str(),
        ),
        _ if object.is_deleting => (Tone::Active, "Deleting", ""),
        (_, Some(Ok(machine)), _) if !machine.phase.is_empty() => {
            let tone = if machine.position.is_empty() {
                Tone::Idle
            } else {
                Tone::Active
            };
            (tone, machine.phase.as_str(), machine.position.as_str())
        }
        (_, Some(Err(reason)), _) => (Tone::Idle, "State unreadable", reason.as_str()),
        _ if object.remarks.obstacle.is_some() && set.is_none_or(|set| set.state == "Ready") => (
            Tone::Waiting,
            NOT_READY,
            object.remarks.obstacle.as_deref()?,
        ),
        (.., Some(status)) if !status.state.is_empty() => (
            set::tone(&status.state),
            status.state.as_str(),
            status.waiting_for.as_str(),
        ),
        _ => return None,
    })
}
