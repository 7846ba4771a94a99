//! Describes the stored state of a machine.

use std::time::Duration;

use configurator_core::machine::command::APPROVED;
use configurator_core::machine::phase::Machine;
use configurator_core::machine::state::{LeafStatus, NodeState, State};
use configurator_core::machine::tree::{Node, NodeKind};
use configurator_core::time::Timestamp;

/// The tree of a phase, with its state.
pub struct PhaseTree {
    /// The nodes.
    pub tree: Node,
    /// The state of the root, if the phase has started.
    pub root: Option<NodeState>,
    /// True if the phase started with a tree that the Configurator no longer declares. `tree` then has only the started nodes.
    pub is_outdated: bool,
}

impl PhaseTree {
    /// Returns the tree of a phase, if it has one.
    #[must_use]
    pub fn of(machine: &Machine, state: &State, phase: &str) -> Option<Self> {
        let declared = machine.tree(phase)?;
        let mut root = state.nodes.get(phase).cloned();
        if let Some(root) = &mut root {
            fill_end_times(root, phase != state.phase || state.is_halted);
        }
        let outdated = root
            .as_ref()
            .filter(|root| machine.missing_tree(phase, root).is_some());
        let tree = outdated.map_or_else(|| declared.clone(), |root| tree_from_state(phase, root));
        Some(Self {
            tree,
            is_outdated: outdated.is_some(),
            root,
        })
    }
}

/// The state of a node in one word.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Activity {
    /// The node has not started.
    Pending,
    /// A Command marked the node as done.
    Skipped,
    /// The outcome of the node's requests is unknown.
    Unknown,
    /// The node has failed permanently.
    Failed,
    /// The node has succeeded.
    Done,
    /// The node was canceled.
    Stopped,
    /// The last attempt failed.
    Retrying,
    /// The node waits for a signal, an object or a time.
    Waiting,
    /// The node is in progress.
    Running,
}

impl Activity {
    /// Classifies the state of a node.
    #[must_use]
    pub fn of(state: Option<&NodeState>) -> Self {
        match state {
            Some(state) if state.skipped.is_some() => Self::Skipped,
            Some(state) if state.leaf.is_unknown => Self::Unknown,
            Some(state) if state.fatal => Self::Failed,
            Some(state) if state.done => Self::Done,
            Some(state) if state.end_time.is_some() => Self::Stopped,
            Some(state) if state.failed => Self::Retrying,
            Some(state) if matches!(state.leaf.status, LeafStatus::Waiting { .. }) => Self::Waiting,
            Some(state) if state.start_time.is_some() => Self::Running,
            Some(_) | None => Self::Pending,
        }
    }
}

/// Returns the leaves of a phase that have a state, each with its path.
pub(crate) fn leaves<'a>(state: &'a State, phase: &str) -> Vec<(String, &'a NodeState)> {
    leaves_of(state.nodes.get(phase), phase)
}

pub(crate) fn leaves_of<'a>(
    root: Option<&'a NodeState>,
    phase: &str,
) -> Vec<(String, &'a NodeState)> {
    let mut open = Vec::from_iter(root.map(|root| (phase.to_owned(), root)));
    let mut leaves = Vec::new();
    while let Some((path, node)) = open.pop() {
        open.extend(
            node.children
                .iter()
                .rev()
                .map(|(name, child)| (format!("{path}/{name}"), child)),
        );
        if node.children.is_empty() {
            leaves.push((path, node));
        }
    }
    leaves
}

pub(crate) fn awaits_approval(node: &NodeState) -> bool {
    matches!(&node.leaf.status, LeafStatus::Waiting { signals, .. } if signals.iter().any(|name| name == APPROVED))
}

/// Returns the path and the status of the first unfinished leaf (a node that runs a handler).
#[must_use]
pub fn position_of(state: &State) -> String {
    fn find(node: &NodeState, path: &str) -> Option<String> {
        if node.has_succeeded() {
            return None;
        }
        for (name, child) in &node.children {
            let path = match path {
                "" => name.clone(),
                parent => format!("{parent}/{name}"),
            };
            if let Some(found) = find(child, &path) {
                return Some(found);
            }
        }
        if !node.children.is_empty() || node.start_time.is_none() {
            return None;
        }
        let activity = match &node.leaf.status {
            _ if node.leaf.is_unknown => "unknown",
            _ if node.fatal => "failed",
            LeafStatus::Waiting { .. } => "waits",
            LeafStatus::Due { .. } => "is retrying",
            LeafStatus::Idle | LeafStatus::Ready(_) | LeafStatus::Running { .. } => "is running",
        };
        let progress = node.leaf.progress.as_ref();
        let progress = progress.map(|progress| format!(", {} %", progress.percent));
        Some(format!("{path} {activity}{}", progress.unwrap_or_default()))
    }
    let phase = state.unfinished.as_ref().unwrap_or(&state.phase);
    let root = state.nodes.get(phase);
    root.and_then(|root| find(root, "")).unwrap_or_default()
}

/// Returns the duration and the attempts of a node, and the events that it waits for.
#[must_use]
pub fn summary_parts(node: &Node, state: &NodeState, now: Timestamp) -> Vec<String> {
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

/// Formats a duration in its two largest units.
#[must_use]
pub fn format_duration(duration: Duration) -> String {
    let seconds = duration.as_secs();
    match seconds {
        0 => format!("{} ms", duration.as_millis()),
        1..=59 => format!("{:.1} s", duration.as_secs_f64()),
        60..=3599 => format!("{} min {} s", seconds / 60, seconds % 60),
        3600..=86_399 => format!("{} h {} min", seconds / 3600, seconds / 60 % 60),
        _ => format!("{} d {} h", seconds / 86_400, seconds / 3600 % 24),
    }
}

/// Ends the nodes of a stopped tree that lack an end time, as in the states of release 0.1.0. Their duration is unknown.
pub fn fill_end_times(state: &mut NodeState, is_stopped: bool) {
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
