//! The steps of a machine on a time axis, and its earlier executions.

use configurator_core::machine::phase::Machine;
use configurator_core::machine::state::{Execution, State};
use configurator_core::time::Timestamp;
use maud::{Markup, html};

use super::steps::appearance;
use crate::queries::machines::{Activity, PhaseTree, format_duration, leaves_of};
use crate::reader::Reader;
use crate::widgets::table::table;
use crate::widgets::{age, card};

/// The width of the shortest bar, in percent.
const MIN_WIDTH: f64 = 0.8;

struct Span {
    path: String,
    start: Timestamp,
    end: Timestamp,
    activity: Activity,
}

pub(super) fn timeline(reader: &Reader, machine: &Machine, state: &State) -> Markup {
    let mut spans = Vec::new();
    for phase in state
        .nodes
        .keys()
        .filter_map(|phase| PhaseTree::of(machine, state, phase))
    {
        spans.extend(
            leaves_of(phase.root.as_ref(), &phase.tree.name)
                .into_iter()
                .filter_map(|(path, node)| {
                    Some(Span {
                        path,
                        start: node.start_time?,
                        end: node.end_time.unwrap_or(reader.now),
                        activity: Activity::of(Some(node)),
                    })
                }),
        );
    }
    let body = html! {
        (bars(spans))
        @if !state.history.is_empty() { h3 { "History" } }
        @for execution in state.history.iter().rev() {
            @let activity = if execution.error.is_some() { Activity::Failed } else { Activity::Done };
            @let (tone, word) = appearance(activity);
            details data-key={ (execution.flow) (execution.ended) } {
                summary { (tone.badge(word)) " " (execution.flow) " in " (execution.phase) ", " (age(Some(execution.ended), reader.now)) " ago" }
                @if let Some(error) = &execution.error { p.error { (error) } }
                (bars(spans_of(execution)))
            }
        }
    };
    card("Timeline", "", body)
}

fn spans_of(execution: &Execution) -> Vec<Span> {
    let spans = execution.steps.iter().filter_map(|step| {
        let activity = match (&step.error, step.ended) {
            _ if step.is_skipped => Activity::Skipped,
            (Some(_), _) => Activity::Failed,
            // An interruption also ends the steps in progress.
            (None, Some(ended)) if execution.error.is_none() || ended < execution.ended => {
                Activity::Done
            }
            (None, _) => Activity::Stopped,
        };
        Some(Span {
            path: step.path.clone(),
            start: step.started?,
            end: step.ended.unwrap_or(execution.ended),
            activity,
        })
    });
    spans.collect()
}

fn bars(mut spans: Vec<Span>) -> Markup {
    spans.sort_by_key(|span| (span.start, span.end));
    let first = spans.first().map(|span| span.start).unwrap_or_default();
    let total = spans
        .iter()
        .map(|span| span.end.since(first))
        .max()
        .unwrap_or_default();
    let percent = |from: Timestamp, to: Timestamp| {
        to.since(from).as_secs_f64() / total.as_secs_f64().max(0.001) * (100.0 - MIN_WIDTH)
    };
    table(
        &["Step", &format!("From {first}"), "Duration"],
        &spans,
        |span| {
            let (tone, word) = appearance(span.activity);
            let [x, width] = [
                percent(first, span.start),
                percent(span.start, span.end) + MIN_WIDTH,
            ]
            .map(|percent| format!("{percent:.1}%"));
            html! {
                td { (span.path) }
                td.bar {
                    svg class=(tone) width="100%" height="12" role="img" {
                        title { (word) ", started at " (span.start) }
                        rect x=(x) width=(width) height="12" rx="3" {}
                    }
                }
                td { (format_duration(span.end.since(span.start))) }
            }
        },
    )
}
