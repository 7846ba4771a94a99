//! Reads the host operator's policy from a file.

use std::path::Path;

use anyhow::Context as _;
use configurator_core::capability::Capabilities;
use configurator_host::internal::declaration;
use configurator_modules::ModulePolicy;
use serde_json::{Value, json};

use crate::manifests;

/// The limits that the operator sets for all Configurators.
#[derive(Debug, Default)]
pub struct Policy {
    /// The upper bound on all capabilities. If unset, only a Configurator's own capabilities apply.
    pub capabilities: Option<Capabilities>,
    /// The rules for which modules may run.
    pub modules: ModulePolicy,
}

/// Reads a policy, which consists of rules in the format of `spec.capabilities` and a `modules` section. A file that contains only
/// `modules` does not limit capabilities.
///
/// # Errors
/// Fails if the file is unreadable or has the wrong format.
pub fn read(file: &Path) -> anyhow::Result<Policy> {
    let bytes = configurator_host::internal::manifest_files::load(file)
        .with_context(|| format!("cannot read the policy {}", file.display()))?;
    let value: Value =
        configurator_yaml::from_slice(&bytes).map_err(|error| invalid(file, &error))?;
    parse(file, value)
}

fn invalid(file: &Path, problem: &dyn std::fmt::Display) -> anyhow::Error {
    anyhow::anyhow!(
        "the policy {} does not have the form of spec.capabilities: {problem}",
        file.display()
    )
}

/// Parses the document of a policy file.
pub(crate) fn parse(file: &Path, mut value: Value) -> anyhow::Result<Policy> {
    let modules = value
        .as_object_mut()
        .and_then(|value| value.remove("modules"));
    let has_nothing_else = modules.is_some() && value == json!({});
    let modules = modules.map(serde_json::from_value).transpose();
    let modules = modules.map_err(|error| invalid(file, &format!("modules: {error}")))?;
    let modules = modules.unwrap_or_default();
    if has_nothing_else {
        return Ok(Policy {
            capabilities: None,
            modules,
        });
    }
    // A misspelled field would allow more than intended.
    let mut manifest = json!({"spec": {"capabilities": value}});
    if let Some(path) = manifests::schema()?.prune(&mut manifest).first() {
        return Err(invalid(file, &format!("{path}: unknown field")));
    }
    let spec = serde_json::from_value(value).map_err(|error| invalid(file, &error))?;
    let capabilities = declaration::capabilities(&spec).map_err(|error| invalid(file, &error))?;
    Ok(Policy {
        capabilities: Some(capabilities),
        modules,
    })
}
