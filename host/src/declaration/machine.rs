//! Validates `spec.machine` and converts it to a [`Machine`].

mod hooks;
mod tree;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use configurator_core::configurator::{MachineMode, StateLocation};
use configurator_core::machine::phase::{
    Check, ErrorCode, Machine, Phase, PhaseKind, Remedy, When,
};
use configurator_resource::flow::Flow;
use configurator_resource::machine::{
    ErrorActionSpec, ErrorCodeSpec, MachineSpec, ModuleUpgradeSpec, NodeSpec, PhaseSpec,
    StatePlaceSpec, StateSpec,
};
use configurator_schema::cel::Condition;

use self::tree::Trees;
use super::flows::SharedFlows;
use super::handler::{handler_ref, parameters};
use super::{DeclarationError, FlowSet, check_duration, invalid_field};

/// The default delay before the host retries a non-fatal failure.
const REQUEUE_AFTER: Duration = Duration::from_secs(60);
/// The default number of attempts for a remedy. A *remedy* is a handler that runs after an error, before the machine retries the failed
/// handler.
const REMEDY_ATTEMPTS: u32 = 3;

/// Checks `spec.machine`.
pub(super) fn check(
    spec: &MachineSpec,
    shared: &SharedFlows,
) -> Result<MachineMode, DeclarationError> {
    if spec.phases.is_empty() {
        return Err(invalid_field(
            "spec.machine.phases",
            "a machine needs at least one phase",
        ));
    }
    check_names(&spec.phases)?;
    let names: Vec<&str> = spec
        .phases
        .iter()
        .map(|phase| phase.name.as_str())
        .collect();
    let initial = match &spec.initial_phase {
        Some(initial) => initial.clone(),
        None => names.first().copied().unwrap_or_default().to_owned(),
    };
    check_phase_exists("spec.machine.initialPhase", &initial, &names)?;
    let requeue_after = match spec.requeue_after {
        Some(wait) => positive_duration("spec.machine.requeueAfter", wait)?,
        None => REQUEUE_AFTER,
    };
    let trees = Trees::new(&spec.flows, shared);
    // Check unused flows as well.
    for name in spec.flows.keys() {
        trees.check_flow(name)?;
    }
    let phases = spec
        .phases
        .iter()
        .enumerate()
        .map(|(index, spec)| {
            phase(
                &format!("spec.machine.phases[{index}]"),
                spec,
                &names,
                &trees,
            )
        })
        .collect::<Result<Vec<Phase>, _>>()?;
    check_reachable(spec, &initial)?;
    let error_codes = spec
        .error_codes
        .iter()
        .map(|(code, rule)| {
            let path = format!("spec.machine.errorCodes[{code:?}]");
            Ok((code.clone(), error_code(&path, rule)?))
        })
        .collect::<Result<_, DeclarationError>>()?;
    Ok(MachineMode {
        machine: Arc::new(Machine::new(initial, requeue_after, phases, error_codes)),
        location: state_location(spec.state.as_ref())?,
        pins_modules: spec.module_upgrade == Some(ModuleUpgradeSpec::Pinned),
        checkpoint_interval: match spec.checkpoint_interval {
            Some(interval) => check_duration("spec.machine.checkpointInterval", interval)?,
            None => Duration::ZERO,
        },
    })
}

/// Validates a Flow or a ClusterFlow as a Configurator that uses it would. `flows` holds the flows that its steps may use.
///
/// # Errors
/// Returns the first validation error.
pub fn check_flow(flow: Flow, flows: &FlowSet) -> Result<(), DeclarationError> {
    let mut shared = flows.shared_with(&flow.key().namespace);
    let (name, spec) = flow.named();
    shared.insert(name.clone(), Ok(spec));
    Trees::new(&BTreeMap::new(), &shared).check_flow(&name)
}

/// Checks that each phase has a name that is unique in the machine.
fn check_names(phases: &[PhaseSpec]) -> Result<(), DeclarationError> {
    for (index, phase) in phases.iter().enumerate() {
        let path = format!("spec.machine.phases[{index}].name");
        let earlier = phases.iter().take(index).map(|phase| phase.name.as_str());
        super::check_name(&path, &phase.name, earlier)?;
    }
    Ok(())
}

fn phase(
    path: &str,
    spec: &PhaseSpec,
    names: &[&str],
    trees: &Trees<'_>,
) -> Result<Phase, DeclarationError> {
    let node = NodeSpec {
        name: Some(spec.name.clone()),
        handler: spec.handler.clone(),
        pipeline: spec.pipeline.clone(),
        serial: spec.serial.clone(),
        parallel: spec.parallel.clone(),
        flow: spec.flow.clone(),
        once: spec.once,
        description: spec.description.clone(),
        view: spec.view,
        parameters: spec.parameters.clone(),
        retry: spec.retry.clone(),
        timeout: spec.timeout,
    };
    let has_work = [
        node.handler.is_some(),
        node.pipeline.is_some(),
        node.serial.is_some(),
        node.parallel.is_some(),
        node.flow.is_some(),
    ];
    let has_work = has_work.contains(&true);
    if spec.name.contains('/') {
        return Err(invalid_field(
            &format!("{path}.name"),
            "must not contain /, which separates the names of nodes in a path",
        ));
    }
    for (field, to) in [("onDone", &spec.on_done), ("onError", &spec.on_error)] {
        if let Some(to) = to {
            check_phase_exists(&format!("{path}.{field}"), to, names)?;
        }
    }
    for (index, to) in spec.next.iter().enumerate() {
        check_phase_exists(&format!("{path}.next[{index}]"), to, names)?;
    }
    let idle_kind = match (spec.stable, spec.terminal) {
        (true, true) => {
            let message = "a phase is stable or terminal, not both";
            return Err(invalid_field(&format!("{path}.terminal"), message));
        }
        (true, false) => Some("stable"),
        (false, true) => Some("terminal"),
        (false, false) => None,
    };
    if let Some(kind) = idle_kind {
        let field_path = |field: &str| format!("{path}.{field}");
        if has_work {
            let message = format!("a {kind} phase cannot have a tree");
            return Err(invalid_field(path, &message));
        }
        for (field, is_set) in [
            ("onDone", spec.on_done.is_some()),
            ("onError", spec.on_error.is_some()),
            ("next", !spec.next.is_empty()),
        ] {
            if is_set {
                let message =
                    format!("a {kind} phase runs no tree, so it cannot have this transition");
                return Err(invalid_field(&field_path(field), &message));
            }
        }
    }
    let upkeep = handler_ref(
        &format!("{path}.upkeepPipeline"),
        spec.upkeep.as_deref(),
        spec.upkeep_pipeline.as_deref(),
    )?;
    if idle_kind.is_none() && upkeep.is_some() {
        let message =
            "only a stable or terminal phase has an upkeep: elsewhere, the nodes return the set";
        return Err(invalid_field(&format!("{path}.upkeep"), message));
    }
    if !spec.stable && !spec.events.is_empty() {
        let message = "only a stable phase has events: set stable: true";
        return Err(invalid_field(&format!("{path}.events"), message));
    }
    let kind = if spec.terminal {
        PhaseKind::Terminal
    } else if spec.stable {
        PhaseKind::Stable(checks(path, spec, names)?)
    } else {
        let tree = trees.tree(path, &node)?;
        PhaseKind::Active {
            tree: Some(tree),
            on_done: spec.on_done.clone(),
            on_error: spec.on_error.clone(),
        }
    };
    Ok(Phase {
        name: spec.name.clone(),
        kind,
        parameters: parameters(path, &spec.parameters)?,
        upkeep,
    })
}

fn checks(path: &str, spec: &PhaseSpec, names: &[&str]) -> Result<Vec<Check>, DeclarationError> {
    let checks = spec.events.iter().enumerate().map(|(index, event)| {
        let path = format!("{path}.events[{index}]");
        check_phase_exists(&format!("{path}.to"), &event.to, names)?;
        let when = match (&event.when, &event.handler) {
            (Some(expression), None) => {
                Condition::compile(expression)
                    .map_err(|error| invalid_field(&format!("{path}.when"), &error.to_string()))?;
                When::Expression(expression.clone())
            }
            (None, Some(handler)) => When::Handler(handler.clone()),
            (None, None) => return Err(invalid_field(&path, "set when or handler")),
            (Some(_), Some(_)) => {
                return Err(invalid_field(
                    &format!("{path}.handler"),
                    "set when or handler, not both",
                ));
            }
        };
        Ok(Check {
            when,
            to: event.to.clone(),
        })
    });
    checks.collect()
}

/// Checks that each phase is reachable from the initial phase.
fn check_reachable(spec: &MachineSpec, initial: &str) -> Result<(), DeclarationError> {
    let mut reachable = BTreeSet::from([initial]);
    let mut stack = vec![initial];
    while let Some(name) = stack.pop() {
        let phase = spec.phases.iter().find(|phase| phase.name == name);
        let successors = phase.into_iter().flat_map(|phase| {
            let transitions = phase.on_done.iter().chain(&phase.on_error);
            let events = phase.events.iter().map(|event| &event.to);
            transitions.chain(&phase.next).chain(events)
        });
        for to in successors {
            if reachable.insert(to) {
                stack.push(to);
            }
        }
    }
    for (index, phase) in spec.phases.iter().enumerate() {
        if !reachable.contains(phase.name.as_str()) {
            let message = format!(
                "no transition leads to the phase {:?}; if a handler selects it, list it in `next` of that handler's phase",
                phase.name
            );
            return Err(invalid_field(
                &format!("spec.machine.phases[{index}]"),
                &message,
            ));
        }
    }
    Ok(())
}

fn check_phase_exists(path: &str, to: &str, names: &[&str]) -> Result<(), DeclarationError> {
    if names.contains(&to) {
        return Ok(());
    }
    let message = format!(
        "there is no phase {to:?}; the phases are {}",
        names.join(", ")
    );
    Err(invalid_field(path, &message))
}

fn error_code(path: &str, spec: &ErrorCodeSpec) -> Result<ErrorCode, DeclarationError> {
    let remedy = match (spec.action, &spec.handler) {
        (ErrorActionSpec::Manual, None) => Remedy::Manual,
        (ErrorActionSpec::Manual, Some(_)) => {
            let message = "a handler needs `action: Remediate`";
            return Err(invalid_field(&format!("{path}.handler"), message));
        }
        (ErrorActionSpec::Remediate, None) => {
            let message = "Remediate needs a handler";
            return Err(invalid_field(&format!("{path}.handler"), message));
        }
        (ErrorActionSpec::Remediate, Some(handler)) => Remedy::Handler {
            handler: handler.clone(),
            attempts: spec.attempts.unwrap_or(REMEDY_ATTEMPTS),
        },
    };
    if spec.attempts == Some(0) {
        return Err(invalid_field(
            &format!("{path}.attempts"),
            "must be at least 1",
        ));
    }
    Ok(ErrorCode {
        guidance: spec.guidance.clone(),
        remedy,
    })
}

fn state_location(spec: Option<&StateSpec>) -> Result<StateLocation, DeclarationError> {
    let default_spec = StateSpec::default();
    let spec = spec.unwrap_or(&default_spec);
    match spec.place {
        StatePlaceSpec::ConfigMap => return Ok(StateLocation::ConfigMap),
        StatePlaceSpec::ConfigStore => return Ok(StateLocation::ConfigStore),
        StatePlaceSpec::Status => {}
    }
    let [phase, state, memento] = [
        ("spec.machine.state.phasePath", &spec.phase_path),
        ("spec.machine.state.statePath", &spec.state_path),
        ("spec.machine.state.mementoPath", &spec.memento_path),
    ]
    .map(|(path, text)| status_field(path, text));
    let (phase, state, memento) = (phase?, state?, memento?);
    for (path, field, others) in [
        ("spec.machine.state.statePath", &state, [&phase, &memento]),
        ("spec.machine.state.mementoPath", &memento, [&phase, &state]),
    ] {
        let overlaps = |other: &Vec<String>| other.starts_with(field) || field.starts_with(other);
        if others.into_iter().any(overlaps) {
            let message =
                "the phase, the state and the memento must be separate fields that do not overlap";
            return Err(invalid_field(path, message));
        }
    }
    Ok(StateLocation::Status {
        phase,
        state,
        memento,
    })
}

/// Parses a status field path, such as `.status.phase`, into field names.
fn status_field(path: &str, text: &str) -> Result<Vec<String>, DeclarationError> {
    let names: Vec<String> = text
        .strip_prefix('.')
        .unwrap_or_default()
        .split('.')
        .map(str::to_owned)
        .collect();
    let is_plain = |name: &String| {
        !name.is_empty()
            && name
                .chars()
                .all(|letter| letter.is_ascii_alphanumeric() || letter == '_' || letter == '-')
    };
    let is_in_status = names.first().is_some_and(|first| first == "status");
    if names.len() < 2 || !is_in_status || !names.iter().all(is_plain) {
        let message = format!("{text:?} is not a status field; use a path such as .status.phase");
        return Err(invalid_field(path, &message));
    }
    Ok(names)
}

fn positive_duration(
    path: &str,
    duration: kube::core::Duration,
) -> Result<Duration, DeclarationError> {
    let duration = check_duration(path, duration)?;
    if duration.is_zero() {
        return Err(invalid_field(path, "must be longer than zero"));
    }
    Ok(duration)
}

#[cfg(test)]
mod tests;
