//! The overview: what needs a person, and all Configurators.

use maud::{Markup, html};

use super::configurator::counts;
use super::layout::Page;
use crate::queries::conditions::may_omit_failures;
use crate::reader::Reader;
use crate::route::Route;
use crate::survey::health;
use crate::widgets::causes::causes;
use crate::widgets::table::paged;
use crate::widgets::{Tone, card, figures, forms};

pub(super) fn page(reader: &Reader) -> Page {
    let problems = &reader.survey.problems;
    let count = |is_failure: bool| {
        let groups = problems
            .0
            .iter()
            .filter(|(cause, _)| cause.is_failure() == is_failure);
        groups.map(|(_, group)| group.len() as u64).sum::<u64>()
    };
    let objects = reader
        .configurators
        .values()
        .map(|found| counts(found).objects)
        .fold(0, u64::saturating_add);
    let numbers = [
        (
            "Configurators",
            reader.configurators.len() as u64,
            Tone::Idle,
        ),
        ("Objects", objects, Tone::Idle),
        (
            "Failing",
            count(true) + unlisted_failures(reader),
            Tone::Bad,
        ),
        ("Waiting", count(false), Tone::Waiting),
    ];
    let is_complete = reader.gaps().is_empty()
        && !reader.is_behind()
        && reader.page_doubts().is_empty()
        && !(reader.configurators.values()).any(|found| may_omit_failures(found));
    let body = html! {
        (figures(&numbers))
        @if problems.0.is_empty() && is_complete {
            div.banner.good data-key="calm" { (Tone::Good.icon()) p { "Nothing needs your attention." } }
        }
        (causes(reader, problems))
        (configurators(reader))
    };
    Page {
        title: "Overview".to_owned(),
        subtitle: "What needs your attention, by cause".to_owned(),
        body,
        ..Page::default()
    }
}

/// Counts the failed and delayed objects that nothing names.
fn unlisted_failures(reader: &Reader) -> u64 {
    let shown = reader
        .configurators
        .iter()
        .filter(|(key, _)| reader.namespace.is_empty() || !key.namespace.is_empty());
    shown
        .map(|(_, found)| reader.survey.problems.failing(found)[1])
        .sum()
}

fn configurators(reader: &Reader) -> Markup {
    let mut rows = Vec::from_iter(
        reader
            .configurators
            .iter()
            .map(|(key, found)| (key, found, health(reader, found))),
    );
    let filter = forms::filter(reader, rows.iter().map(|(_, _, (_, state))| *state));
    rows.retain(|(key, found, (_, state))| {
        forms::passes(reader, state, &[&key.to_string(), &found.spec.watch.kind])
    });
    rows.sort_by_key(|(key, _, (tone, _))| {
        (*tone, key.name.ends_with(".workloads.configurator.dev"))
    });
    let columns = ["Name", "State", "Watches", "Objects", "Failing", "Module"];
    let table = paged(
        reader,
        "page",
        &columns,
        &rows,
        |&(key, found, (tone, state))| {
            let module = found
                .status
                .as_ref()
                .and_then(|status| status.module.as_deref());
            html! {
                td.name { a href=(Route::Configurator(key.clone())) { (key) } }
                td { (tone.badge(state)) }
                td data-label="Watches" { (found.spec.watch.kind) }
                td data-label="Objects" { (counts(found).objects) }
                td data-label="Failing" { (reader.survey.problems.failing(found).iter().sum::<u64>()) }
                td { @if let Some(module) = module { code { (module) } } }
            }
        },
    );
    card("Configurators", "", html! { (filter) (table) })
}
