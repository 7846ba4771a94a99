//! Finds the at-most-once steps that a resumed machine would run again.

use configurator_core::machine::phase::Machine;
use configurator_core::machine::state::{NodeState, State};
use configurator_core::machine::tree::{Node, NodeKind, RecoverFrom};

use crate::queries::machines::{Activity, PhaseTree, leaves};

/// Returns the question to ask before a resume, or `None` if it repeats no at-most-once step.
pub(crate) fn question(machine: &Machine, state: &State) -> Option<String> {
    let phase = state.unfinished.as_ref()?;
    let mut steps = Vec::from_iter(unknown_steps(state).map(|(path, _)| path));
    let shown = PhaseTree::of(machine, state, phase);
    if let Some((tree, root)) = machine.tree(phase).zip(state.nodes.get(phase)) {
        collect(tree, root, phase, false, &mut steps);
    }
    if steps.is_empty() {
        return shown
            .is_none_or(|shown| shown.is_outdated)
            .then(|| UNREADABLE.to_owned());
    }
    steps.sort();
    steps.dedup();
    let steps = Vec::from_iter(
        steps
            .iter()
            .filter_map(|path| Some(describe(path, state.node(path)?))),
    );
    Some(format!(
        "Send the requests of {} again? They are meant to be sent only once, and may have taken effect.",
        steps.join(", ")
    ))
}

/// The question for a machine whose state or definition the console cannot see.
pub(crate) const UNREADABLE: &str = "Resume? The console cannot tell whether this repeats requests that are meant to be sent only once.";

/// Returns the steps whose outcome is unknown, and that nobody has skipped.
pub(crate) fn unknown_steps(state: &State) -> impl Iterator<Item = (String, &NodeState)> {
    let phases = state.unfinished.iter().chain([&state.phase]);
    phases
        .flat_map(|phase| leaves(state, phase))
        .filter(|(_, node)| Activity::of(Some(node)) == Activity::Unknown)
}

/// Returns the path of a step, with the requests whose outcome is unknown.
pub(crate) fn describe(path: &str, node: &NodeState) -> String {
    match node.unconfirmed_requests().as_slice() {
        [] => path.to_owned(),
        requests => format!("{path} ({})", requests.join("; ")),
    }
}

/// `is_reset` is true within a flow that resumes at its first step.
fn collect(
    node: &Node,
    state: &NodeState,
    path: &str,
    mut is_reset: bool,
    steps: &mut Vec<String>,
) {
    if state.start_time.is_none() || state.has_succeeded() && !is_reset {
        return;
    }
    match &node.kind {
        NodeKind::Leaf { once: true, .. } => steps.push(path.to_owned()),
        NodeKind::Flow(flow) => is_reset |= flow.recover_from == RecoverFrom::FirstStep,
        NodeKind::Leaf { .. } | NodeKind::Serial(_) | NodeKind::Parallel(_) => {}
    }
    for child in node.children() {
        if let Some(state) = state.children.get(&child.name) {
            collect(
                child,
                state,
                &format!("{path}/{}", child.name),
                is_reset,
                steps,
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use configurator_core::machine::tree::{Flow, WhenUnfinished};
    use serde_json::json;

    use super::*;

    #[test]
    fn a_finished_once_step_repeats_only_if_its_flow_starts_over() {
        let once = |name: &str| {
            Node::new(
                name,
                NodeKind::Leaf {
                    handler: "root".into(),
                    once: true,
                },
            )
        };
        let time = "2026-01-01T00:00:00Z";
        let state = json!({"startTime": time, "state": {
            "done": {"startTime": time, "done": true},
            "plain": {"startTime": time, "done": true},
            "failed": {"startTime": time, "done": true, "failed": true},
        }});
        let state: NodeState = serde_json::from_value(state).unwrap();
        for (recover_from, expected) in [
            (RecoverFrom::FailedStep, "P/failed"),
            (RecoverFrom::FirstStep, "P/done P/failed"),
        ] {
            let flow = Flow {
                name: String::new(),
                recover_from,
                when_unfinished: WhenUnfinished::default(),
                steps: vec![
                    once("done"),
                    Node::leaf("plain"),
                    once("failed"),
                    once("later"),
                ],
            };
            let mut steps = Vec::new();
            collect(
                &Node::new("P", NodeKind::Flow(flow.into())),
                &state,
                "P",
                false,
                &mut steps,
            );
            assert_eq!(steps.join(" "), expected);
        }
    }
}
