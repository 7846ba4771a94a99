//! Renders an object's machine as a human-readable tree.
//!
//! A machine moves an object through phases. Each active phase runs a tree of nodes, whose leaves are handlers.

use std::fmt::Write as _;

use configurator_console::queries::machines::{
    Activity, PhaseTree, format_duration, summary_parts,
};
use configurator_core::machine::phase::{Machine, Phase, PhaseKind};
use configurator_core::machine::state::{Execution, NodeState, State};
use configurator_core::machine::tree::Node;
use configurator_core::time::Timestamp;

use crate::escape::Escaped;
use crate::style::{BAD, FAINT, GOOD, NAME, Style, WAITING};

/// The width of a progress bar, in characters.
const BAR_WIDTH: u8 = 20;

/// Renders the full state of the machine, one node per line.
pub(super) fn draw(machine: &Machine, state: &State, now: Timestamp) -> String {
    let mut text = String::new();
    for phase in &machine.phases {
        let is_current = phase.name == state.phase;
        if is_current || state.nodes.contains_key(&phase.name) {
            draw_phase(machine, phase, state, now, &mut text);
        }
    }
    if machine.phase(&state.phase).is_none() && !state.phase.is_empty() {
        let _ = writeln!(
            text,
            "{BAD}?{BAD:#} {} (the Configurator does not have this phase)",
            Escaped(&state.phase)
        );
    }
    if let Some(unfinished) = &state.unfinished {
        let _ = writeln!(
            text,
            "{WAITING}{} was interrupted and can be resumed{WAITING:#}",
            Escaped(unfinished)
        );
    }
    if !state.history.is_empty() {
        let _ = writeln!(text, "history");
        for execution in state.history.iter().rev() {
            draw_execution(execution, &mut text);
        }
    }
    text
}

fn draw_phase(machine: &Machine, phase: &Phase, state: &State, now: Timestamp, text: &mut String) {
    let current_marker = if phase.name == state.phase {
        " ◀"
    } else {
        ""
    };
    let Some(shown) = PhaseTree::of(machine, state, &phase.name) else {
        let kind = if phase.kind == PhaseKind::Terminal {
            " (terminal)"
        } else {
            ""
        };
        let _ = writeln!(text, "{NAME}{}{NAME:#}{kind}{current_marker}", phase.name);
        return;
    };
    draw_node(
        machine,
        &shown.tree,
        shown.root.as_ref(),
        now,
        0,
        current_marker,
        text,
    );
    if shown.is_outdated {
        let _ = writeln!(
            text,
            "  {WAITING}the phase continues with the definition that it started with{WAITING:#}"
        );
    }
}

fn draw_node(
    machine: &Machine,
    node: &Node,
    state: Option<&NodeState>,
    now: Timestamp,
    depth: usize,
    current_marker: &str,
    text: &mut String,
) {
    let indent = "  ".repeat(depth);
    let (style, mark) = mark_of(state);
    let _ = write!(
        text,
        "{indent}{style}{mark}{style:#} {}{current_marker}",
        Escaped(&node.name)
    );
    if !node.description.is_empty() {
        let _ = write!(text, " {FAINT}{}{FAINT:#}", Escaped(&node.description));
    }
    if let Some(state) = state {
        let parts = summary_parts(node, state, now);
        if !parts.is_empty() {
            let _ = write!(text, "  {}", Escaped(parts.join(" · ")));
        }
        text.push('\n');
        draw_details(machine, node, state, &indent, text);
    } else {
        text.push('\n');
    }
    for child in node.children() {
        let state = state.and_then(|state| state.children.get(&child.name));
        draw_node(machine, child, state, now, depth + 1, "", text);
    }
}

fn mark_of(state: Option<&NodeState>) -> (Style, &'static str) {
    match Activity::of(state) {
        Activity::Pending => (FAINT, "·"),
        Activity::Skipped => (WAITING, "⤼"),
        Activity::Unknown => (BAD, "?"),
        Activity::Failed => (BAD, "✗"),
        Activity::Done => (GOOD, "✓"),
        Activity::Stopped => (FAINT, "■"),
        Activity::Retrying => (WAITING, "↻"),
        Activity::Waiting => (WAITING, "‖"),
        Activity::Running => (NAME, "▶"),
    }
}

/// Writes the extra lines below a leaf: progress, errors, guidance and details.
fn draw_details(
    machine: &Machine,
    node: &Node,
    state: &NodeState,
    indent: &str,
    text: &mut String,
) {
    if !node.is_leaf() {
        return;
    }
    if let Some(progress) = &state.leaf.progress
        && !state.done
    {
        let full = u16::from(progress.percent.min(100)) * u16::from(BAR_WIDTH) / 100;
        let full = usize::from(full);
        let bar = "█".repeat(full) + &"░".repeat(usize::from(BAR_WIDTH) - full);
        let _ = writeln!(
            text,
            "{indent}    {bar} {} % {}",
            progress.percent,
            Escaped(&progress.message)
        );
    }
    if let Some(reason) = &state.skipped {
        let _ = writeln!(text, "{indent}    skipped: {}", Escaped(reason));
    }
    for error in &state.errors {
        let code = error.code.as_ref().map(|code| format!(" ({code})"));
        let _ = writeln!(
            text,
            "{indent}    {BAD}{}{}{BAD:#}",
            Escaped(&error.message),
            Escaped(code.unwrap_or_default())
        );
        let rule = error
            .code
            .as_ref()
            .and_then(|code| machine.error_codes.get(code));
        for line in rule.into_iter().flat_map(|rule| rule.guidance.lines()) {
            let _ = writeln!(text, "{indent}    │ {}", Escaped(line));
        }
    }
    for request in state.unconfirmed_requests() {
        let _ = writeln!(text, "{indent}    request {}", Escaped(request));
    }
    if let Some(details) = state.leaf.handler_details() {
        let _ = writeln!(text, "{indent}    {FAINT}{}{FAINT:#}", Escaped(details));
    }
}

fn draw_execution(execution: &Execution, text: &mut String) {
    let elapsed = format_duration(execution.ended.since(execution.started));
    let (style, mark) = match &execution.error {
        None => (GOOD, "✓"),
        Some(_) => (BAD, "✗"),
    };
    let _ = write!(
        text,
        "  {style}{mark}{style:#} {} in {}, {}, {elapsed}",
        Escaped(&execution.flow),
        Escaped(&execution.phase),
        execution.started
    );
    match &execution.error {
        None => text.push('\n'),
        Some(error) => {
            let _ = writeln!(text, ": {}", Escaped(error));
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::time::Duration;

    use configurator_console::queries::machines::fill_end_times;
    use configurator_core::handler::Progress;
    use configurator_core::machine::state::{LeafStatus, NodeError};

    use super::*;

    #[test]
    fn text_from_a_handler_is_escaped() {
        let clear_screen = "\u{1b}[2J";
        let mut state = NodeState::default();
        state.errors.push(NodeError {
            message: clear_screen.to_owned(),
            code: Some(clear_screen.to_owned()),
        });
        state.leaf.progress = Some(Progress {
            percent: 50,
            message: clear_screen.to_owned(),
        });
        state.leaf.status = LeafStatus::Waiting {
            until: None,
            signals: vec![clear_screen.to_owned()],
            objects: Vec::new(),
        };
        let machine = Machine::new("Work".into(), Duration::ZERO, Vec::new(), BTreeMap::new());
        let (node, now) = (Node::leaf("install"), Timestamp::default());
        let mut text = String::new();
        draw_node(&machine, &node, Some(&state), now, 0, "", &mut text);
        assert_eq!(text.matches(r"\u{1b}[2J").count(), 4, "{text:?}");
    }

    #[test]
    fn a_canceled_node_is_not_shown_as_running() {
        let machine = Machine::new("Work".into(), Duration::ZERO, Vec::new(), BTreeMap::new());
        let at = |seconds| Timestamp::default().after(Duration::from_secs(seconds));
        for (end_time, is_stopped, expected) in [
            (None, false, "▶ install  9.0 s\n"),
            (Some(at(2)), true, "■ install  2.0 s\n"),
            (None, true, "■ install\n"),
        ] {
            let mut state = NodeState {
                start_time: Some(at(0)),
                end_time,
                ..NodeState::default()
            };
            fill_end_times(&mut state, is_stopped);
            let (node, mut text) = (Node::leaf("install"), String::new());
            draw_node(&machine, &node, Some(&state), at(9), 0, "", &mut text);
            assert_eq!(anstream::adapter::strip_str(&text).to_string(), expected);
        }
    }
}
