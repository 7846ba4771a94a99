//! Runs the scenarios of release 0.0.1. A scenario counts as old while its Configurator has the old form.

pub(crate) mod framing;
pub(crate) mod golden;

use std::path::Path;

use configurator_host::compat::{self, UpgradeError};
use configurator_host::objects::text;
use serde_json::Value;

use crate::SimulatorError;
use crate::files::{self, malformed};
use crate::scenario::{ObjectName, Scenario, Step, default_message};

const API_VERSION: &str = "configurator.dev/v1alpha1";
/// The number of CustomResourceDefinitions that drew a uid before the objects of an old scenario did.
pub(crate) const DEFINITIONS: usize = 3;

/// A converter for the objects of one scenario.
#[derive(Clone)]
pub struct Converter {
    /// The scenario's first Configurator as it is written.
    configurator: Value,
}

impl Converter {
    /// Reads the scenario's Configurator. If that fails, running the scenario reports the error.
    #[must_use]
    pub fn of(scenario: &Scenario) -> Self {
        let first = files::declared(scenario)
            .ok()
            .and_then(|declared| declared.configurators.into_iter().next());
        Self {
            configurator: first.unwrap_or_default(),
        }
    }

    /// Returns whether the scenario's Configurator has the old form.
    #[must_use]
    pub fn is_old(&self) -> bool {
        compat::is_old_configurator(&self.configurator)
    }

    /// Returns the current form of an object.
    pub(crate) fn object(&self, object: Value) -> Result<Value, UpgradeError> {
        if text(&object, "/apiVersion") != API_VERSION {
            return Ok(object);
        }
        let mut pair = [object, self.configurator.clone()];
        if self.is_old() {
            compat::upgrade_all(&mut pair)?;
        } else {
            compat::upgrade_manifests(&mut pair)?;
        }
        let [object, _] = pair;
        Ok(object)
    }

    /// Converts the document of a scenario's file, and returns whether it changed.
    ///
    /// # Errors
    /// Fails if an object has no current form.
    pub fn document(&self, file: &Path, document: &mut Value) -> Result<bool, SimulatorError> {
        let before = document.clone();
        self.visit(document)
            .map_err(|error| malformed(file, error))?;
        Ok(*document != before)
    }

    fn visit(&self, value: &mut Value) -> Result<(), UpgradeError> {
        const PATH: [&str; 10] = [
            "absent",
            "apply",
            "configurator",
            "delete",
            "expect",
            "meanwhile",
            "objects",
            "restart",
            "steps",
            "whileStopped",
        ];
        if value.get("apiVersion").is_some() {
            if value.get("spec").is_some() {
                *value = self.object(value.take())?;
            }
            if self.is_old() {
                upgrade_partial_object(value);
            }
        } else if let Value::Array(items) = value {
            items.iter_mut().try_for_each(|item| self.visit(item))?;
        } else if let Value::Object(fields) = value {
            for (_, field) in fields
                .iter_mut()
                .filter(|(name, _)| PATH.contains(&name.as_str()))
            {
                self.visit(field)?;
            }
            if let Some(steps) = fields.remove("meanwhile") {
                fields.insert("whileStopped".into(), steps);
            }
        }
        Ok(())
    }
}

/// Converts the references of an old scenario, and restores the default message of its faults.
pub(crate) fn upgrade(scenario: &mut Scenario) {
    if !Converter::of(scenario).is_old() {
        return;
    }
    for fault in &mut scenario.faults {
        if fault.message == default_message() {
            fault.message = "the scenario says so".into();
        }
    }
    scenario.steps.iter_mut().for_each(upgrade_step);
    scenario.expect.absent.iter_mut().for_each(upgrade_name);
    scenario
        .expect
        .objects
        .iter_mut()
        .for_each(upgrade_partial_object);
}

fn upgrade_step(step: &mut Step) {
    match step {
        Step::Delete(name) => upgrade_name(name),
        Step::Restart { while_stopped } => while_stopped.iter_mut().for_each(upgrade_step),
        _ => {}
    }
}

fn upgrade_name(name: &mut ObjectName) {
    let was_cluster_scoped =
        name.api_version == API_VERSION && matches!(name.kind.as_str(), "Configurator" | "Flow");
    if was_cluster_scoped && name.namespace.is_empty() {
        name.kind.insert_str(0, "Cluster");
    }
}

/// Converts the kind of an object that only names or describes a resource. A complete current Configurator keeps its kind.
fn upgrade_partial_object(object: &mut Value) {
    let mut name = ObjectName::of(object);
    name.namespace += text(object, "/namespace");
    upgrade_name(&mut name);
    if object.pointer("/spec/watch/apiVersion").is_none()
        && let Some(kind) = object.get_mut("kind")
    {
        *kind = name.kind.into();
    }
}
