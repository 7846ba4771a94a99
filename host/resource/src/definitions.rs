//! The CustomResourceDefinitions.

#[cfg(test)]
mod tests;

use serde_json::Value;
use serde_json::value::RawValue;

/// The definitions, as a JSON array. A test generates the file, because deriving the schemas would dominate the startup time of a host.
const JSON: &str = include_str!("definitions/generated.json");

/// Returns the host's CustomResourceDefinitions. The first one defines the Configurator.
#[must_use]
pub fn definitions() -> Vec<Value> {
    each_definition().collect()
}

/// Parses the [`definitions`] one at a time. Together they take several megabytes.
pub fn each_definition() -> impl Iterator<Item = Value> {
    let texts: Vec<&RawValue> = serde_json::from_str(JSON).unwrap_or_default();
    texts.into_iter().filter_map(|text| text.get().parse().ok())
}
