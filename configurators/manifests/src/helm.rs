//! The annotations of Helm that a rendered chart still contains. `tests/hooks.yaml` is the table of cases for hooks.
//!
//! A *task* is a hook that runs to completion: a Job or a Pod.

pub(crate) mod facts;
mod hook;
mod order;
pub(crate) mod plan;
mod stamp;

use crate::object::Object;

/// Returns false for a hook that Helm creates only for a deletion, a rollback or a test.
pub(crate) fn is_installed(object: &Object) -> bool {
    annotation(object, "helm.sh/hook")
        .is_none_or(|hooks| hooks.contains("install") || hooks.contains("upgrade"))
}

/// Returns whether the object must outlive its release.
pub(crate) fn is_kept(object: &Object) -> bool {
    annotation(object, "helm.sh/resource-policy") == Some("keep")
}

/// Returns whether the object is a task of an installation or an upgrade.
pub(crate) fn is_task(object: &Object) -> bool {
    matches!(object.group_kind(), ("batch", "Job") | ("", "Pod"))
        && hook::Hook::of(object).is_some()
}

fn annotation<'a>(object: &'a Object, name: &str) -> Option<&'a str> {
    object
        .content
        .pointer("/metadata/annotations")?
        .get(name)?
        .as_str()
}

#[cfg(test)]
mod tests {
    use configurator_sdk::OnDelete;
    use serde_json::json;

    use super::*;

    #[test]
    fn a_set_omits_uninstall_hooks_and_retains_what_helm_keeps() {
        let items = [("hook", "pre-delete"), ("hook", "pre-install"), ("resource-policy", "keep")].map(|(name, value)| {
            json!({"metadata": {"name": value, "annotations": {format!("helm.sh/{name}"): value}}})
        });
        let objects = Object::read(
            json!({"apiVersion": "v1", "kind": "SecretList", "items": items}),
            "shop",
            "",
        )
        .unwrap();
        let set = crate::set::of(objects, &serde_json::from_str("{}").unwrap()).unwrap();
        let entries = Vec::from_iter(
            set.entries
                .iter()
                .map(|entry| (&*entry.name, entry.on_delete == Some(OnDelete::Retain))),
        );
        assert_eq!(
            entries,
            [("Secret pre-install", false), ("Secret keep", true)]
        );
    }
}
