//! Validates the phases of a chain. A *chain* is a sequence of phases that each run executes in order.

use configurator_core::configurator::{BatchOptions, Phase};
use configurator_resource::{BatchSpec, ChainPhaseSpec};

use super::handler::handler_ref;
use super::{DeclarationError, check_count, check_duration, check_name, invalid_field};

/// Checks `spec.chain.phases`.
pub(super) fn root_chain(specs: &[ChainPhaseSpec]) -> Result<Vec<Phase>, DeclarationError> {
    if specs.is_empty() {
        return Err(invalid_field(
            "spec.chain.phases",
            "a chain needs at least one phase, the root phase",
        ));
    }
    phases("spec.chain.phases", specs)
}

/// Validates the phases, whose names must be unique. A phase without a declared handler uses the handler with the phase's name.
pub(super) fn phases(path: &str, specs: &[ChainPhaseSpec]) -> Result<Vec<Phase>, DeclarationError> {
    let mut phases: Vec<Phase> = Vec::with_capacity(specs.len());
    for (index, spec) in specs.iter().enumerate() {
        let name = &spec.name;
        let earlier = phases.iter().map(|phase| phase.name.as_str());
        check_name(&format!("{path}[{index}].name"), name, earlier)?;
        let handler = handler_ref(
            &format!("{path}[{index}].pipeline"),
            spec.handler.as_deref(),
            spec.pipeline.as_deref(),
        )?;
        phases.push(Phase {
            name: name.clone(),
            handler: handler.unwrap_or_else(|| name.as_str().into()),
        });
    }
    Ok(phases)
}

/// Checks `spec.chain.batch`.
pub(super) fn batch(spec: &BatchSpec) -> Result<BatchOptions, DeclarationError> {
    Ok(BatchOptions {
        max_size: check_count("spec.chain.batch.maxSize", spec.max_size)?,
        max_delay: check_duration("spec.chain.batch.maxDelay", spec.max_delay)?,
    })
}
