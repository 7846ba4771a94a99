//! Converts capability rules.

use serde_json::{Value, json};

/// Converts the capabilities of a Configurator, a handler or a policy file. Returns whether they had the old form.
///
/// An old rule has `groups`, and its empty lists of namespaces and names match everything. If any rule has the current form, nothing
/// changes, because `groups` is then more likely a typing error.
pub fn upgrade_capabilities(capabilities: &mut Value) -> bool {
    let Some(Value::Array(rules)) = capabilities.get_mut("kubernetes") else {
        return false;
    };
    let is_old = |rule: &Value| rule.get("groups").is_some() && rule.get("apiGroups").is_none();
    if rules.is_empty() || !rules.iter().all(is_old) {
        return false;
    }
    for rule in rules.iter_mut().filter_map(Value::as_object_mut) {
        let groups = rule.remove("groups").unwrap_or_default();
        rule.insert("apiGroups".into(), groups);
        rule.retain(|name, list| {
            let is_empty = list.is_null() || list.as_array().is_some_and(Vec::is_empty);
            !(is_empty && matches!(name.as_str(), "namespaces" | "names"))
        });
        rule.entry("namespaces").or_insert_with(|| json!(["*"]));
    }
    true
}
