//! Renders an object's machine as a human-readable tree.
//!
//! A machine moves an object through phases. Each active phase runs a tree of nodes, whose leaves are handlers.

use std::fmt::Write as _;
use std::time::Duration;

use configurator_core::machine::phase::{Machine, Phase, PhaseKind};
use configurator_core::machine::state::{Execution, LeafStatus, NodeState, State};
use configurator_core::machine::tree::{Node, NodeKind};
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
    match &phase.kind {
        PhaseKind::Active {
            tree: Some(tree), ..
        } => {
            let mut root = state.nodes.get(&phase.name).cloned();
            if let Some(root) = &mut root {
                let is_stopped = phase.name != state.phase || state.is_halted;
                fill_end_times(root, is_stopped);
            }
            let root = root.as_ref();
            match root.filter(|root| machine.missing_tree(&phase.name, root).is_some()) {
                None => draw_node(machine, tree, root, now, 0, current_marker, text),
                Some(root_state) => {
                    let tree = tree_from_state(&phase.name, root_state);
                    draw_node(machine, &tree, root, now, 0, current_marker, text);
                    let _ = writeln!(
                        text,
                        "  {WAITING}the phase continues with the definition that it started with{WAITING:#}"
                    );
                }
            }
        }
        PhaseKind::Active { tree: None, .. } | PhaseKind::Stable(_) => {
            let _ = writeln!(text, "{NAME}{}{NAME:#}{current_marker}", phase.name);
        }
        PhaseKind::Terminal => {
            let _ = writeln!(
                text,
                "{NAME}{}{NAME:#} (terminal){current_marker}",
                phase.name
            );
        }
    }
}

/// Ends the nodes of a stopped tree that lack an end time, as in the states of release 0.1.0. Their duration is unknown.
fn fill_end_times(state: &mut NodeState, is_stopped: bool) {
    if is_stopped && state.end_time.is_none() && !state.is_running() {
        state.end_time = state.start_time.take();
    }
    let is_stopped = is_stopped || state.is_finished();
    for child in state.children.values_mut() {
        fill_end_times(child, is_stopped);
    }
}

/// Uses the stored state to reconstruct a tree that the Configurator no longer declares. Includes the nodes that have started, ordered by
/// start time.
fn tree_from_state(name: &str, state: &NodeState) -> Node {
    let mut started: Vec<(&String, &NodeState)> = state.children.iter().collect();
    if started.is_empty() {
        return Node::leaf(name);
    }
    started.sort_by_key(|(_, state)| state.start_time);
    let children = started
        .into_iter()
        .map(|(name, state)| tree_from_state(name, state))
        .collect();
    Node::new(name, NodeKind::Serial(children))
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
    match state {
        None => (FAINT, "·"),
        Some(state) if state.skipped.is_some() => (WAITING, "⤼"),
        Some(state) if state.leaf.is_unknown => (BAD, "?"),
        Some(state) if state.fatal => (BAD, "✗"),
        Some(state) if state.done => (GOOD, "✓"),
        Some(state) if state.end_time.is_some() => (FAINT, "■"),
        Some(state) if state.failed => (WAITING, "↻"),
        Some(state) if matches!(state.leaf.status, LeafStatus::Waiting { .. }) => (WAITING, "‖"),
        Some(state) if state.start_time.is_some() => (NAME, "▶"),
        Some(_) => (FAINT, "·"),
    }
}

/// Returns the duration and the attempts of a node, and the events that it waits for.
fn summary_parts(node: &Node, state: &NodeState, now: Timestamp) -> Vec<String> {
    let mut parts = Vec::new();
    if let Some(start) = state.start_time {
        let end = state.end_time.unwrap_or(now);
        parts.push(format_duration(end.since(start)));
    }
    if node.is_leaf() {
        let entry = state.leaf.entry;
        if entry > 1 {
            parts.push(format!("entry {entry}"));
        }
        if state.leaf.failures > 0 {
            parts.push(format!("consecutive failures: {}", state.leaf.failures));
        }
        match &state.leaf.status {
            LeafStatus::Due { at, .. } => {
                parts.push(format!("again in {}", format_duration(at.since(now))))
            }
            LeafStatus::Waiting {
                until,
                signals,
                objects,
            } => {
                let signals = signals.iter().map(|name| format!("signal {name}"));
                let objects = objects
                    .iter()
                    .map(|key| format!("{} {}/{}", key.plural, key.namespace, key.name));
                let until = until.map(|until| format_duration(until.since(now)));
                let awaited: Vec<String> = signals.chain(objects).chain(until).collect();
                parts.push(format!("waits for {}", awaited.join(" or ")));
            }
            LeafStatus::Idle | LeafStatus::Ready(_) | LeafStatus::Running { .. } => {}
        }
        if let Some(remedy) = &state.leaf.remedy
            && state.end_time.is_none()
        {
            parts.push(format!("{} is being remedied", remedy.code));
        }
    }
    parts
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
    if let Some(details) = &state.leaf.details {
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

/// Formats a duration in its two largest units.
fn format_duration(duration: Duration) -> String {
    let seconds = duration.as_secs();
    match seconds {
        0 => format!("{} ms", duration.as_millis()),
        1..=59 => format!("{:.1} s", duration.as_secs_f64()),
        60..=3599 => format!("{} min {} s", seconds / 60, seconds % 60),
        3600..=86_399 => format!("{} h {} min", seconds / 3600, seconds / 60 % 60),
        _ => format!("{} d {} h", seconds / 86_400, seconds / 3600 % 24),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use configurator_core::handler::Progress;
    use configurator_core::machine::state::NodeError;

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
