//! A restored state of a machine survives storing and restoring.

use std::collections::BTreeMap;
use std::time::Duration;

use configurator_core::document::Document;
use configurator_core::machine::memento::Memento;
use configurator_core::machine::phase::Machine;
use configurator_core::machine::state::State;

use super::{has_float, two_parts};

/// Checks a line with the nodes of a memento, followed by its engine part.
pub fn check(input: &[u8]) {
    let Some(state) = restore(input).filter(|state| !has_float(&state.status)) else {
        return;
    };
    let machine = Machine::new(String::new(), Duration::ZERO, Vec::new(), BTreeMap::new());
    if let Ok((memento, _)) = Memento::of(&machine, &state) {
        assert_eq!(memento.into_state(), Ok(state));
    }
}

/// Returns the state in an input, if it is valid.
pub fn restore(input: &[u8]) -> Option<State> {
    let (nodes, engine) = two_parts(input)?;
    let memento = Memento {
        phase: "A".to_owned(),
        nodes: serde_json::from_str(nodes).ok()?,
        engine: Document::parse(engine).ok()?,
    };
    memento.into_state().ok()
}
