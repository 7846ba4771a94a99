//! Builders of Configurators for tests.

use serde_json::{Value, json};

/// Returns a Configurator that watches `watch` and runs this module in a single phase, `root`.
#[must_use]
pub fn configurator(name: &str, module: &str, watch: Value) -> Value {
    of(
        name,
        json!({
            "watch": watch,
            "module": {"file": module},
            "chain": {"phases": [{"name": "root"}]},
        }),
    )
}

/// Returns a Configurator that runs the script with the given capabilities. The module `tests/modules/scripted` describes scripts.
#[must_use]
pub fn scripted(name: &str, watch: Value, script: Value, capabilities: Value) -> Value {
    of(
        name,
        json!({
            "watch": watch,
            "module": {"file": "scripted.wasm"},
            "chain": {"phases": [{"name": "root"}]},
            "parameters": {"root": script},
            "capabilities": capabilities,
        }),
    )
}

/// Replaces the Configurator's chain with a machine. Its phase `Working` runs the script and is followed by a terminal phase.
pub fn make_machine(configurator: &mut Value, script: Value) {
    let spec = &mut configurator["spec"];
    if let Some(spec) = spec.as_object_mut() {
        spec.remove("chain");
    }
    spec["machine"] = json!({
        "state": {"in": "ConfigStore"},
        "phases": [
            {"name": "Working", "handler": "root", "onDone": "Done", "onError": "Done"},
            {"name": "Done", "terminal": true},
        ],
    });
    spec["parameters"] = json!({"Working": script});
}

/// Returns a ClusterConfigurator with this spec.
#[must_use]
pub fn of(name: &str, spec: Value) -> Value {
    json!({
        "apiVersion": "configurator.dev/v1alpha1",
        "kind": "ClusterConfigurator",
        "metadata": {"name": name},
        "spec": spec,
    })
}
