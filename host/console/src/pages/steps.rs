//! The handler trees of a machine, with the views CheckList and ObjectDetail.

use configurator_core::handler::View;
use configurator_core::machine::phase::Machine;
use configurator_core::machine::state::{NodeState, State};
use configurator_core::machine::tree::Node;
use configurator_core::time::Timestamp;
use maud::{Markup, html};
use serde_json::Value;

use crate::queries::machines::{Activity, PhaseTree, summary_parts};
use crate::reader::Reader;
use crate::widgets::markdown::markdown;
use crate::widgets::{Tone, card};

/// The nesting beyond which details appear as JSON.
const MAX_DETAIL_DEPTH: usize = 4;

pub(super) const fn appearance(activity: Activity) -> (Tone, &'static str) {
    match activity {
        Activity::Pending => (Tone::Idle, "Not started"),
        Activity::Skipped => (Tone::Idle, "Skipped"),
        Activity::Stopped => (Tone::Idle, "Stopped"),
        Activity::Unknown => (Tone::Bad, "Outcome unknown"),
        Activity::Failed => (Tone::Bad, "Failed"),
        Activity::Done => (Tone::Good, "Done"),
        Activity::Retrying => (Tone::Waiting, "Retrying"),
        Activity::Waiting => (Tone::Waiting, "Waiting"),
        Activity::Running => (Tone::Active, "Running"),
    }
}

/// Shows the phase that the URL selects, or else all phases that have started.
pub(super) fn steps(reader: &Reader, machine: &Machine, state: &State) -> Markup {
    let chosen = reader.query.get("phase");
    let shown = machine.phases.iter().filter(|phase| match chosen {
        "" => phase.name == state.phase || state.nodes.contains_key(&phase.name),
        chosen => phase.name == chosen,
    });
    let trees =
        Vec::from_iter(shown.filter_map(|phase| PhaseTree::of(machine, state, &phase.name)));
    let steps = Steps {
        machine,
        now: reader.now,
        reader,
    };
    let body = html! {
        div id="steps" {
            @for phase in &trees {
                ul.tree data-key=(phase.tree.name) { (steps.node(&phase.tree, phase.root.as_ref(), View::None)) }
                @if phase.is_outdated { p.empty { "Only the started steps appear, because their definition has changed or you may not read it." } }
            }
            @if trees.is_empty() { p.empty { "No step has started." } }
        }
        @if !chosen.is_empty() { div.pager { a href={ (reader.route) "#steps" } { "Show all started phases" } } }
    };
    card("Steps", "", body)
}

struct Steps<'a> {
    machine: &'a Machine,
    now: Timestamp,
    reader: &'a Reader,
}

impl Steps<'_> {
    /// Renders a node. Its view applies to all nodes below it.
    fn node(&self, node: &Node, state: Option<&NodeState>, inherited: View) -> Markup {
        let view = if node.view == View::None {
            inherited
        } else {
            node.view
        };
        let activity = Activity::of(state);
        let (tone, word) = appearance(activity);
        let tone = self.reader.reported(tone);
        let is_check = view == View::CheckList;
        let (title, subtitle) = match is_check && !node.description.is_empty() {
            true => (&node.description, &node.name),
            false => (&node.name, &node.description),
        };
        let mut notes = state
            .map(|state| summary_parts(node, state, self.now))
            .unwrap_or_default();
        if is_check && !node.is_leaf() {
            let (passed, all) = checks(node, state);
            notes.insert(0, format!("{passed} of {all} checks passed"));
        } else if node.is_parallel() {
            notes.insert(0, "parallel".to_owned());
        }
        html! {
            li data-key=(node.name) {
                div class={ "step " (tone) } {
                    (tone.icon()) strong { (title) } " " span.muted { (subtitle) } " "
                    span.notes { (notes.join(" · ")) } " "
                    span.state { @if is_check && activity == Activity::Done { "Passed" } @else { (word) } }
                }
                @if let Some(state) = state { (self.findings(node, state, view)) }
                @if !node.is_leaf() {
                    ul {
                        @for child in node.children() { (self.node(child, state_of(child, state), view)) }
                    }
                }
            }
        }
    }

    /// Renders the progress, the errors with their guidance, and the details of a node.
    fn findings(&self, node: &Node, state: &NodeState, view: View) -> Markup {
        let errors = state
            .errors
            .iter()
            .filter(|_| node.is_leaf() || state.has_own_failure);
        html! {
            div.findings {
                @if let Some(progress) = state.leaf.progress.as_ref().filter(|_| !state.done) {
                    label.progress { progress max="100" value=(progress.percent) {} (progress.percent) " % · " (progress.message) }
                }
                @if let Some(reason) = &state.skipped { p.muted { (reason) } }
                @for error in errors {
                    p.error { (error.message) @if let Some(code) = &error.code { " (" (code) ")" } }
                    @if let Some(rule) = error.code.as_ref().and_then(|code| self.machine.error_codes.get(code)) {
                        div.remedy { strong { "Guidance" } (markdown(&rule.guidance)) }
                    }
                }
                @for request in state.unconfirmed_requests() { p { strong { "Request " } code { (request) } } }
                @if let Some(document) = state.leaf.handler_details() {
                    details data-key="details" open[view == View::ObjectDetail] { summary { "Details" } (detail(&document.to_value(), 0)) }
                }
            }
        }
    }
}

fn state_of<'a>(child: &Node, parent: Option<&'a NodeState>) -> Option<&'a NodeState> {
    parent?.children.get(&child.name)
}

/// Counts the leaves that have passed, and all leaves.
fn checks(node: &Node, state: Option<&NodeState>) -> (usize, usize) {
    if node.is_leaf() {
        return (usize::from(Activity::of(state) == Activity::Done), 1);
    }
    let counts = node
        .children()
        .iter()
        .map(|child| checks(child, state_of(child, state)));
    counts.fold((0, 0), |sum, count| (sum.0 + count.0, sum.1 + count.1))
}

fn detail(value: &Value, depth: usize) -> Markup {
    match value {
        Value::Object(fields) if depth < MAX_DETAIL_DEPTH => html! {
            dl.detail { @for (name, field) in fields { dt { (name) } dd { (detail(field, depth + 1)) } } }
        },
        Value::Array(items) if depth < MAX_DETAIL_DEPTH => {
            html! { @for item in items { div.item { (detail(item, depth + 1)) } } }
        }
        Value::String(text) => html! { (text) },
        other => html! { (other) },
    }
}
