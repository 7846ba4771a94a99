//! The phases of a machine, as a graph.

use std::collections::{HashSet, VecDeque};

use configurator_core::machine::phase::{Machine, Phase, PhaseKind};
use configurator_core::machine::state::State;
use maud::Markup;

use super::steps;
use crate::queries::machines::{Activity, PhaseTree};
use crate::reader::Reader;
use crate::widgets::graph::{Arrow, Column, Graph, Vertex};
use crate::widgets::{Tone, card};

/// Places each phase by its distance from the initial phase.
pub(super) fn phases(reader: &Reader, machine: &Machine, state: &State) -> Markup {
    let mut graph = Graph {
        label: "The phases and their transitions",
        box_width: 168,
        columns: Vec::new(),
        arrows: Vec::new(),
    };
    let mut seen = HashSet::new();
    // Only a handler's `next` leads to some phases.
    for start in machine
        .phase(&machine.initial)
        .into_iter()
        .chain(&machine.phases)
    {
        let mut open = VecDeque::from([(start, 0_usize)]);
        while let Some((phase, distance)) = open.pop_front() {
            if !seen.insert(&phase.name) {
                continue;
            }
            let count = graph.columns.len().max(distance + 1);
            graph.columns.resize_with(count, Column::default);
            if let Some(column) = graph.columns.get_mut(distance) {
                column.vertices.push(vertex(reader, machine, state, phase));
            }
            for (to, is_error) in transitions(phase) {
                graph.arrows.push(Arrow {
                    from: phase.name.clone(),
                    to: to.clone(),
                    is_dashed: is_error,
                });
                open.extend(machine.phase(to).map(|next| (next, distance + 1)));
            }
        }
    }
    card("Phases", "A dashed arrow follows an error.", graph.draw())
}

/// Returns the next phases, and for each whether an error leads to it.
fn transitions(phase: &Phase) -> Vec<(&String, bool)> {
    match &phase.kind {
        PhaseKind::Active {
            on_done, on_error, ..
        } => on_done
            .iter()
            .map(|to| (to, false))
            .chain(on_error.iter().map(|to| (to, true)))
            .collect(),
        PhaseKind::Stable(checks) => checks.iter().map(|check| (&check.to, false)).collect(),
        PhaseKind::Terminal => Vec::new(),
    }
}

/// Returns the tone and the state of a phase.
pub(super) fn appearance(machine: &Machine, state: &State, phase: &str) -> (Tone, &'static str) {
    match PhaseTree::of(machine, state, phase).and_then(|tree| tree.root) {
        Some(root) => steps::appearance(Activity::of(Some(&root))),
        None if phase != state.phase => (Tone::Idle, ""),
        None if state.unfinished.is_some() => (Tone::Waiting, "Can resume"),
        None => (Tone::Active, "Reached"),
    }
}

fn vertex(reader: &Reader, machine: &Machine, state: &State, phase: &Phase) -> Vertex {
    let (tone, note) = appearance(machine, state, &phase.name);
    let tone = reader.reported(tone);
    let kind = match phase.kind {
        _ if phase.name == state.phase => "Current phase",
        PhaseKind::Active { .. } => "Phase",
        PhaseKind::Stable(_) => "Stable phase",
        PhaseKind::Terminal => "Terminal phase",
    };
    Vertex {
        id: phase.name.clone(),
        kind: kind.to_owned(),
        name: phase.name.clone(),
        note: note.to_owned(),
        tone,
        link: machine
            .tree(&phase.name)
            .map(|_| format!("{}#steps", reader.route.with("phase", &phase.name))),
    }
}
