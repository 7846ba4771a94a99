//! The page of a watched object.

use std::sync::Arc;

use configurator_core::request::ObjectRef;
use configurator_resource::object_set::ObjectSet;
use maud::html;

use super::layout::Page;
use super::{phases, set, steps, timeline};
use crate::object_state::{ObjectState, Silence};
use crate::problems::Problems;
use crate::queries::sets::{is_of, join_pages};
use crate::reader::Reader;
use crate::watched::Watched;
use crate::widgets::events::events;
use crate::widgets::{Tone, card, causes};
use crate::{Error, actions};

/// Shows what the user can see. A tenant may see a set without its ClusterConfigurator, and a failure may outlast its object.
pub(super) async fn page(
    reader: &Reader,
    configurator: &ObjectRef,
    key: &ObjectRef,
) -> Result<Page, Error> {
    let mut page = Page {
        title: key.to_string(),
        ..Page::default()
    };
    let (mut problems, mut object, mut mode) = (Problems::default(), None, None);
    let mut summary = None;
    if let Ok(found) = reader.configurator(configurator) {
        problems.add_doubts(configurator, &reader.doubts(configurator));
        problems.add_status(found, reader.now);
        if let Some(watched) = Watched::of(reader, found).await
            && let Some(current) = watched.get(key).await
        {
            page.offers = actions::for_object(reader, &watched, &current).await;
            page.subtitle = format!(
                "{} in {}",
                watched.resource.kind, watched.resource.api_version
            );
            if let Some(release) = &current.remarks.release {
                page.subtitle = format!("{} · {release}", page.subtitle);
            }
            if let Some(Err(reason)) = &current.state {
                reader.report_gap(format!("The console cannot read the state: {reason}."));
            }
            let listed = Arc::new(current.summarized());
            problems.add_objects(configurator, std::slice::from_ref(&listed));
            summary = Some((listed, Silence::of(reader, found, &problems)));
            (object, mode) = (Some(current), watched.mode);
        }
    }
    let uid = object.as_ref().map(|object| object.uid.clone());
    let set = set_of(reader, configurator, key, uid.as_deref()).await;
    let events = match uid.or_else(|| Some(set.as_ref()?.spec.owner.uid.clone())) {
        Some(uid) => Some(events(reader, &key.namespace, &uid).await),
        None => None,
    };

    let state = object.as_ref().and_then(|object| object.readable_state());
    if let Some(set) = &set {
        problems.add_set(set, reader.now);
    }
    problems.retain_objects(|object| object == key);
    if events.is_none() && problems.iter().all(|(subject, _)| subject.object.is_none()) {
        return Err(Error::not_found(format!(
            "The object {key} does not exist, or this console cannot see it."
        )));
    }
    let machine = mode
        .as_ref()
        .map(|mode| &*mode.machine)
        .zip(state.filter(|state| !state.phase.is_empty()));
    let remarks = object.as_ref().map(|object| &object.remarks);
    let lines = Vec::from_iter(
        remarks
            .into_iter()
            .flat_map(|remarks| remarks.obstacle.iter().chain(&remarks.warnings)),
    );
    let status = set.as_ref().and_then(|set| set.status.as_ref());
    let finding = (problems.iter()).find_map(|(it, finding)| it.object.as_ref().map(|_| finding));
    let shown =
        (summary.as_ref()).map(|(it, silence)| ObjectState::of(it, finding, status, *silence));
    let (tone, title) = match (shown, finding) {
        (Some(shown), _) => (shown.tone, shown.title),
        (None, Some(finding)) => (causes::tone(finding.cause), finding.cause.title()),
        (None, None) => (Tone::Idle, "Unknown"),
    };
    page.badge = html! {
        @if let Some((machine, state)) = machine { (reader.reported(phases::appearance(machine, state, &state.phase).0).badge(&state.phase)) }
        @if machine.is_none_or(|(_, state)| state.phase != title) { (reader.reported(tone).badge(title)) }
    };
    page.body = html! {
        (causes::causes(reader, &problems))
        @if !lines.is_empty() { (card("Warnings", "", html! { @for line in &lines { p.empty { (line) } } })) }
        @if let Some((machine, state)) = machine {
            (phases::phases(reader, machine, state))
            (steps::steps(reader, machine, state))
            (timeline::timeline(reader, machine, state))
        }
        @if let Some(set) = &set { (set::set(reader, set)) }
        (events.unwrap_or_default())
    };
    Ok(page)
}

pub(super) async fn set_of(
    reader: &Reader,
    configurator: &ObjectRef,
    key: &ObjectRef,
    uid: Option<&str>,
) -> Option<ObjectSet> {
    let pages = reader.set_pages().await;
    let own = pages.values().filter(|page| {
        let owner = &page.spec.owner;
        owner.name == key.name
            && owner.namespace == key.namespace
            && uid.is_none_or(|uid| owner.uid == uid)
            && is_of(page, configurator)
    });
    join_pages(own.map(|page| ObjectSet::clone(page)).collect()).pop()
}
