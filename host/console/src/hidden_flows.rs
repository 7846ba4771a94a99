//! Reads a machine that uses flows which the user cannot see. A tenant may use a ClusterFlow without the permission to list it.

use configurator_core::configurator::Configurator;
use configurator_host::internal::declaration::{self, DeclarationError, FlowSet};
use configurator_resource::{self as resource, flow};
use serde_json::{Value, json};

/// Checks a Configurator, with a placeholder for each missing flow. The stored state still has the steps that have started.
pub(crate) fn check_with_visible_flows(
    configurator: &resource::Configurator,
    visible: &FlowSet,
) -> Result<Configurator, DeclarationError> {
    if let Ok(checked) = declaration::check(configurator, visible) {
        return Ok(checked);
    }
    let (mut flows, known) = (
        visible.clone(),
        visible.of_namespace(&configurator.key().namespace),
    );
    for name in flow_references(&json!([configurator.spec.machine, known])) {
        let step = json!({"handler": "hidden", "description": format!("The flow {name} is missing, or you may not read it.")});
        let placeholder = flow::read(flow::resource_of(
            json!({"flowName": name, "serial": [step]}),
        ));
        if let (false, Ok(placeholder)) = (known.contains_key(name), placeholder) {
            flows.insert(placeholder);
        }
    }
    declaration::check(configurator, &flows)
}

fn flow_references(value: &Value) -> Vec<&str> {
    match value {
        Value::Array(items) => items.iter().flat_map(flow_references).collect(),
        Value::Object(fields) => fields
            .values()
            .flat_map(flow_references)
            .chain(fields.get("flow").and_then(Value::as_str))
            .collect(),
        _ => Vec::new(),
    }
}
