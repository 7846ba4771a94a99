//! The desired set of an object, as a graph and as a table.
//!
//! An inventory records the order of its members, and a status records what each blocked member waits for. The graph shows both. Only the
//! host knows the other dependencies.

use std::collections::{BTreeMap, HashMap};

use configurator_core::graph::labels::{caption, hook_name};
use configurator_resource::object_set::{MAX_LISTED_MEMBERS, MemberStatus, ObjectSet};
use maud::{Markup, html};

use crate::queries::sets::{Member, configurator_of, members, owner_of};
use crate::reader::Reader;
use crate::route::Route;
use crate::widgets::graph::{Arrow, Column, Graph, Vertex};
use crate::widgets::table::paged;
use crate::widgets::{Tone, card, forms};

/// The number of boxes in a stage. The table has all members.
const MAX_ROWS: usize = 8;
/// The number of stages in the graph.
const MAX_STAGES: usize = 24;

/// Returns the tone for the state of a set or a member.
pub(crate) fn tone(state: &str) -> Tone {
    match state {
        "Ready" => Tone::Good,
        "Failed" => Tone::Bad,
        "Waiting" | "Unconfirmed" | "Kept" | "Drifted" | "Untended" => Tone::Waiting,
        "Progressing" | "Writing" | "Deleting" => Tone::Active,
        _ => Tone::Idle,
    }
}

pub(super) fn set(reader: &Reader, set: &ObjectSet) -> Markup {
    let status = set.status.clone().unwrap_or_default();
    let mut members = members(set);
    members.sort_by_key(|member| (tone(&member.status.state), member.status.reason.is_empty()));
    let mut summary = format!("{} of {} ready", status.ready, members.len());
    if status.members.len() >= MAX_LISTED_MEMBERS {
        summary += &format!(
            " · The host names only the first {MAX_LISTED_MEMBERS} members that are not ready."
        );
    }
    let mut rows = Vec::from_iter(members.iter().map(|member| &member.status));
    let filter = forms::filter(reader, rows.iter().map(|row| row.state.as_str()));
    rows.retain(|row| forms::passes(reader, &row.state, &[&row.object, &row.entry, &row.reason]));
    let table = paged(
        reader,
        "page",
        &["Member", "State", "Waits for"],
        &rows,
        |row| {
            html! {
                td.name { a href=(link(set, row)) { (row.object) } small { (caption(&row.entry)) } }
                td { (reader.reported(tone(&row.state)).badge(&row.state)) }
                td.message { (row.reason) }
            }
        },
    );
    let body = html! {
        (graph(reader, set, &members).draw())
        (filter)
        (table)
    };
    card("Set", &summary, body)
}

fn graph(reader: &Reader, set: &ObjectSet, members: &[Member]) -> Graph {
    let by_name: HashMap<&str, &Member> = members
        .iter()
        .flat_map(|member| {
            [
                (member.status.entry.as_str(), member),
                (member.status.object.as_str(), member),
            ]
        })
        .collect();
    let blocker = |member: &Member| {
        by_name
            .get(member.status.waits_for.as_str())
            .copied()
            .filter(|_| !member.status.waits_for.is_empty())
    };
    let last_wave = members
        .iter()
        .filter_map(|member| member.wave)
        .max()
        .unwrap_or(0);
    let (mut stages, mut arrows) = (BTreeMap::<usize, Vec<&MemberStatus>>::new(), Vec::new());
    for member in members {
        // A member comes after everything that it waits for.
        let chain = std::iter::successors(Some(member), |member| blocker(member))
            .take(MAX_LISTED_MEMBERS + 1);
        let stage = chain
            .enumerate()
            .map(|(distance, member)| {
                distance + member.wave.map_or(0, |wave| last_wave - wave) as usize
            })
            .max();
        stages
            .entry(stage.unwrap_or(0))
            .or_default()
            .push(&member.status);
        arrows.extend(blocker(member).map(|blocker| Arrow {
            from: blocker.status.object.clone(),
            to: member.status.object.clone(),
            is_dashed: false,
        }));
    }
    let count = stages.len();
    let first_unready = stages
        .values()
        .position(|stage| stage.iter().any(|member| !member.reason.is_empty()));
    let skipped = first_unready
        .unwrap_or(0)
        .saturating_sub(1)
        .min(count.saturating_sub(MAX_STAGES));
    let shown = stages.values().enumerate().skip(skipped).take(MAX_STAGES);
    let columns = shown.map(|(index, stage)| {
        let hidden = if stage.len() > MAX_ROWS {
            format!(" · {} more", stage.len() - MAX_ROWS)
        } else {
            String::new()
        };
        Column {
            title: Some(format!("Stage {} of {count}{hidden}", index + 1)),
            vertices: stage
                .iter()
                .take(MAX_ROWS)
                .map(|member| vertex(reader, set, member))
                .collect(),
        }
    });
    Graph {
        label: "The members in their order",
        box_width: 216,
        columns: columns.collect(),
        arrows,
    }
}

fn link(set: &ObjectSet, member: &MemberStatus) -> String {
    Route::Member(configurator_of(set), owner_of(set), member.object.clone()).to_string()
}

fn vertex(reader: &Reader, set: &ObjectSet, member: &MemberStatus) -> Vertex {
    let (kind, name) = member
        .object
        .rsplit_once(' ')
        .unwrap_or(("", member.object.as_str()));
    let note = match (member.waits_for.as_str(), member.reason.as_str()) {
        ("", "") => member.state.clone(),
        ("", reason) => reason
            .trim_start_matches(member.object.as_str())
            .trim_start_matches([' ', ':'])
            .to_owned(),
        (blocker, _) => format!(
            "waits for {}",
            hook_name(blocker).as_deref().unwrap_or(blocker)
        ),
    };
    Vertex {
        id: member.object.clone(),
        kind: kind.split('.').next().unwrap_or(kind).to_owned(),
        name: name
            .split_once('/')
            .map_or(name, |(_, name)| name)
            .to_owned(),
        note,
        tone: reader.reported(tone(&member.state)),
        link: Some(link(set, member)),
    }
}
