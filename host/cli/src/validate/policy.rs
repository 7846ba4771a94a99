//! Checks ConfiguratorPolicies.

use configurator_host::declaration::policy::{Policy, selector};
use configurator_host::objects::text;
use configurator_host::resource::definitions;
use configurator_host::resource::policy::ConfiguratorPolicy;
use kube::ResourceExt as _;
use serde_json::Value;

use super::schema_errors;
use crate::manifests;

const KIND: &str = "ConfiguratorPolicy";

/// Returns whether an object is a ConfiguratorPolicy.
pub(super) fn is_policy(object: &Value) -> bool {
    text(object, "/kind") == KIND && text(object, "/apiVersion").starts_with("configurator.dev/")
}

/// Returns the errors that the API or the host would report for a ConfiguratorPolicy.
pub(super) fn errors(mut object: Value) -> anyhow::Result<Vec<String>> {
    let definition = definitions()
        .into_iter()
        .find(|definition| text(definition, "/spec/names/kind") == KIND);
    let schema = manifests::schema_of(&definition.unwrap_or_default())?;
    let mut errors = schema_errors(&schema, &mut object);
    if errors.is_empty() {
        errors.extend(check(object).err().map(|error| error.to_string()));
    }
    Ok(errors)
}

fn check(object: Value) -> anyhow::Result<()> {
    let policy: ConfiguratorPolicy = serde_json::from_value(object)?;
    selector(&policy.spec.namespace_selector)?;
    Policy::check(&policy.name_any(), &policy.spec)?;
    Ok(())
}
