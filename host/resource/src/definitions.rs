//! The CustomResourceDefinitions.

#[cfg(test)]
mod tests;

use serde_json::Value;

/// The definitions, as a JSON array. A test generates the file, because deriving the schemas would dominate the startup time of a host.
const JSON: &str = include_str!("definitions/generated.json");

/// Returns the host's CustomResourceDefinitions. The first one defines the Configurator.
#[must_use]
pub fn definitions() -> Vec<Value> {
    match JSON.parse() {
        Ok(Value::Array(definitions)) => definitions,
        _ => Vec::new(),
    }
}
