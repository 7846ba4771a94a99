//! The marks of Helm that a set honors on the members of a release.

use serde_json::Value;

use super::marks::annotation;

/// The annotation with which a chart or a person keeps an object.
const RESOURCE_POLICY: &str = "helm.sh/resource-policy";

/// Returns whether an object is part of the Helm release that has the owner's namespace and name. A hook has rules of its own.
#[must_use]
pub fn is_of_release(object: &Value, (namespace, name): (&str, &str)) -> bool {
    annotation(object, "meta.helm.sh/release-name") == Some(name)
        && annotation(object, "meta.helm.sh/release-namespace") == Some(namespace)
        && annotation(object, "helm.sh/hook").is_none()
}

/// Returns whether an object must outlive its place in the owner's release.
#[must_use]
pub fn is_kept(object: &Value, owner: (&str, &str)) -> bool {
    let policy = annotation(object, RESOURCE_POLICY).unwrap_or_default();
    policy.trim().eq_ignore_ascii_case("keep") && is_of_release(object, owner)
}

/// Removes the policy from what the manager `set` has in `managedFields`, so that an adoption does not erase it.
pub fn disown_policy(managed_fields: &mut Value, set: &str) {
    let records = managed_fields.as_array_mut().into_iter().flatten();
    for record in records.filter(|record| record.get("manager").is_some_and(|name| name == set)) {
        if let Some(Value::Object(names)) = record.pointer_mut("/fieldsV1/f:metadata/f:annotations")
        {
            names.remove(&format!("f:{RESOURCE_POLICY}"));
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_an_ordinary_object_of_the_release_is_kept() {
        for (change, expected) in [
            (json!({}), true),
            (json!({RESOURCE_POLICY: " Keep"}), true),
            (json!({RESOURCE_POLICY: null}), false),
            (json!({"meta.helm.sh/release-name": "other"}), false),
            (json!({"helm.sh/hook": "pre-install"}), false),
        ] {
            let mut annotations = json!({RESOURCE_POLICY: "keep", "meta.helm.sh/release-name": "web", "meta.helm.sh/release-namespace": "shop"});
            let fields = annotations.as_object_mut().unwrap();
            fields.extend(change.as_object().unwrap().clone());
            let object = json!({"metadata": {"annotations": annotations}});
            assert_eq!(is_kept(&object, ("shop", "web")), expected, "{change}");
        }
    }
}
