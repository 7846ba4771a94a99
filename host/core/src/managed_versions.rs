//! Moves the host's entries in `managedFields` to the version that it watches.
//!
//! A server converts every entry for each apply. One entry in a version that the CRD has dropped therefore blocks all applies.

use serde_json::{Map, Value};

use crate::field::text;
use crate::field_manager;
use crate::request::ObjectRef;
use crate::restore;

/// Returns whether an entry of `managedFields` with this manager may hold fields of the Configurator.
#[must_use]
pub fn is_own(configurator: &ObjectRef, manager: &str) -> bool {
    manager == field_manager::HOST
        || field_manager::belongs_to(&field_manager::of_requests(configurator), manager)
}

/// Returns the entries with those of the Configurator in `api_version`, or `None` if they all have it.
///
/// Other Configurators share the entry that holds the identity mark, and may watch other versions. So only the mark leaves that entry.
#[must_use]
pub fn renewed(
    entries: &[Value],
    configurator: &ObjectRef,
    api_version: &str,
) -> Option<Vec<Value>> {
    let mark = format!("f:{}", restore::annotation(configurator));
    let mut renewed: Vec<Value> = Vec::new();
    for mut entry in entries.iter().cloned() {
        let manager = text(&entry, "/manager").to_owned();
        if is_own(configurator, &manager) && text(&entry, "/apiVersion") != api_version {
            if manager != field_manager::HOST {
                entry
                    .as_object_mut()?
                    .insert("apiVersion".to_owned(), api_version.into());
            } else if give_up_mark(&mut entry, &mark) {
                continue;
            }
        }
        let is_same = |other: &&mut Value| {
            ["/manager", "/operation", "/apiVersion", "/subresource"]
                .iter()
                .all(|part| text(other, part) == text(&entry, part))
        };
        match renewed.iter_mut().find(is_same) {
            Some(other) => crate::desired::managed_fields::merge(other, entry),
            None => renewed.push(entry),
        }
    }
    // A server ignores an empty list, and takes one empty entry for none.
    if renewed.is_empty() {
        renewed.push(Value::Object(Map::new()));
    }
    (!entries.is_empty() && renewed != entries).then_some(renewed)
}

/// Removes the mark from an entry, and returns whether it was the entry's last annotation.
fn give_up_mark(entry: &mut Value, mark: &str) -> bool {
    let annotations = entry.pointer_mut("/fieldsV1/f:metadata/f:annotations");
    let Some(Value::Object(annotations)) = annotations else {
        return false;
    };
    annotations.remove(mark).is_some() && annotations.keys().all(|name| name == ".")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_the_entries_of_the_configurator_move() {
        let entry = |manager: &str, version: &str, metadata: Value| json!({"manager": manager, "operation": "Update", "apiVersion": version, "fieldsV1": {"f:metadata": metadata}});
        let marks = |names: &[&str]| {
            let names = names
                .iter()
                .map(|name| (format!("f:identity.configurator.dev/{name}"), json!({})));
            json!({"f:annotations": Map::from_iter(names)})
        };
        let before = [
            entry("kubectl", "v1", json!({"f:labels": {}})),
            entry("ccfgr/a", "v1", json!({"f:finalizers": {}})),
            entry("ccfgr/a", "v2", json!({"f:labels": {}})),
            entry(field_manager::HOST, "v0", marks(&["a"])),
            entry(field_manager::HOST, "v1", marks(&["a", "b"])),
        ];
        let after = vec![
            before[0].clone(),
            entry("ccfgr/a", "v2", json!({"f:finalizers": {}, "f:labels": {}})),
            entry(field_manager::HOST, "v1", marks(&["b"])),
        ];
        let configurator = ObjectRef::cluster_scoped("a");
        assert_eq!(renewed(&before, &configurator, "v2"), Some(after.clone()));
        assert_eq!(renewed(&after, &configurator, "v2"), None);
    }
}
