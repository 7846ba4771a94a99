//! The RBAC verbs `bind` and `escalate`, which let an account grant permissions that it lacks. No request has these verbs, so a capability
//! names them as subresources of roles.

const GROUP: &str = "rbac.authorization.k8s.io";

/// Returns the RBAC verb that a subresource stands for. A pattern never does.
pub(super) fn verb_of(group: &str, resource: &str, subresource: &str) -> Option<&'static str> {
    let is_role = group == GROUP && matches!(resource, "roles" | "clusterroles");
    ["bind", "escalate"]
        .into_iter()
        .find(|verb| is_role && *verb == subresource)
}

/// Returns the narrowest capability that allows a role or a binding of this kind. The namespace is empty for a cluster-scoped one.
pub(crate) fn rule_for(kind: &str, namespace: &str) -> String {
    let namespace = if namespace.is_empty() { "*" } else { namespace };
    let grant = match kind {
        "Role" => "resources: [roles], subresources: [escalate]",
        "ClusterRole" => "resources: [clusterroles], subresources: [escalate]",
        "RoleBinding" => {
            "resources: [roles, clusterroles], subresources: [bind], names: [ITS-ROLE]"
        }
        _ => "resources: [clusterroles], subresources: [bind], names: [ITS-ROLE]",
    };
    format!("{{apiGroups: [{GROUP}], {grant}, namespaces: [{namespace:?}], verbs: [create]}}")
}

#[cfg(test)]
mod tests {
    use configurator_core::capability::KubernetesRule;
    use configurator_core::request::KubernetesVerb;

    use super::*;
    use crate::declaration::permissions::Permissions;

    #[test]
    fn only_an_explicit_rule_grants_bind_or_escalate() {
        for (resource, subresource, expected) in [
            ("roles", Some("escalate"), ("escalate", "")),
            ("clusterroles", Some("bind"), ("bind", "")),
            ("roles", None, ("create", "")),
            ("roles", Some("*"), ("create", "*")),
            ("*", Some("bind"), ("create", "bind")),
        ] {
            let rule = KubernetesRule {
                api_groups: vec![GROUP.to_owned()],
                resources: vec![resource.to_owned()],
                subresources: Vec::from_iter(subresource.map(str::to_owned)),
                namespaces: vec!["shop".to_owned()],
                names: vec!["*".to_owned()],
                verbs: vec![KubernetesVerb::Create],
                ..KubernetesRule::default()
            };
            let mut permissions = Permissions::default();
            permissions.grant_capability("", "", &rule);
            let granted = permissions.to_list();
            let granted = granted.iter().map(|one| (one.verb, &*one.subresource));
            assert_eq!(Vec::from_iter(granted), [expected]);
        }
    }
}
