//! Turns missing permissions into rules to copy.

use std::collections::{BTreeMap, BTreeSet};

use configurator_cluster::objects;
use configurator_resource::ConfiguratorStatus;
use serde_json::{Value, json};

const RBAC: &str = "rbac.authorization.k8s.io";

/// YAML that grants missing permissions.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Grant {
    /// The place for the YAML, as a sentence.
    pub instruction: String,
    pub yaml: String,
}

/// The verbs by API group, resource and name.
type Rules<'a> = BTreeMap<(&'a str, String, Option<&'a str>), BTreeSet<&'a str>>;

/// Returns the capability that a message asks for.
pub(crate) fn capability(message: &str) -> Option<Grant> {
    let (refuser, rule) = message.split_once(" no rule that allows ")?;
    let (sink, rule) = rule.split_once(": {")?;
    let (rule, _) = rule.rsplit_once('}')?;
    let instruction = match refuser.ends_with("spec.capabilities has") {
        true => "Add this rule to spec.capabilities of the Configurator.",
        false => "Ask an administrator to add this rule to the policy.",
    };
    let is_one_line = !sink.contains(char::is_whitespace) && !rule.contains(char::is_control);
    is_one_line.then(|| Grant {
        instruction: instruction.to_owned(),
        yaml: format!("{sink}:\n  - {{{rule}}}\n"),
    })
}

/// Returns the roles that grant the missing permissions of a status.
pub(crate) fn roles(configurator: &str, status: &ConfiguratorStatus) -> Vec<Grant> {
    let mut groups = BTreeMap::<(&str, &str), Rules<'_>>::new();
    for item in &status.missing_permissions {
        let resource = match item.subresource.as_str() {
            "" => item.resource.clone(),
            subresource => format!("{}/{subresource}", item.resource),
        };
        let name = Some(item.name.as_str()).filter(|name| !name.is_empty());
        let rules = groups
            .entry((&item.service_account, &item.namespace))
            .or_default();
        rules
            .entry((&item.group, resource, name))
            .or_default()
            .insert(&item.verb);
    }
    groups
        .iter()
        .map(|((account, namespace), rules)| role(configurator, account, namespace, rules))
        .collect()
}

fn role(configurator: &str, account: &str, namespace: &str, rules: &Rules<'_>) -> Grant {
    // A role for further permissions must not replace this one.
    let name = format!(
        "{configurator}-{:06x}",
        objects::hash((account, rules)) >> 40
    );
    let mut listed = "rules:\n".to_owned();
    for ((group, resource, name), verbs) in rules {
        listed += &format!(
            "  - apiGroups: {}\n    resources: {}\n    verbs: {}\n",
            json!([group]),
            json!([resource]),
            json!(verbs)
        );
        listed.extend(name.map(|name| format!("    resourceNames: {}\n", json!([name]))));
    }
    let (kind, place, metadata) = match namespace {
        "" => ("ClusterRole", String::new(), String::new()),
        _ => (
            "Role",
            format!(" in the namespace {namespace}"),
            format!(", namespace: {}", Value::from(namespace)),
        ),
    };
    let Some((home, user)) = account.split_once('/') else {
        return Grant {
            instruction: format!("Add these rules to a {kind} of the host's account{place}."),
            yaml: listed,
        };
    };
    let [name, home, user] = [name.as_str(), home, user].map(Value::from);
    let head = |suffix: &str| {
        format!(
            "apiVersion: {RBAC}/v1\nkind: {kind}{suffix}\nmetadata: {{name: {name}{metadata}}}\n"
        )
    };
    let binding = format!(
        "roleRef: {{apiGroup: {RBAC}, kind: {kind}, name: {name}}}\nsubjects: [{{kind: ServiceAccount, name: {user}, namespace: {home}}}]\n"
    );
    Grant {
        instruction: format!("Review and apply this {kind} for the ServiceAccount {account}."),
        yaml: format!("{}{listed}---\n{}{binding}", head(""), head("Binding")),
    }
}

#[cfg(test)]
mod tests {
    use configurator_core::service_account::ServiceAccount;
    use configurator_core::time::Timestamp;
    use configurator_host::internal::configurator::status::{ObservedState, status_of};
    use configurator_host::internal::permissions::Permission;
    use configurator_host::internal::permissions::{NeededPermission, PermissionVerdict};

    use super::*;

    #[test]
    fn the_missing_permissions_of_a_review_become_roles() {
        let permission = Permission {
            namespace: "shop".into(),
            group: "example.com".into(),
            resource: "sites".into(),
            subresource: "status".into(),
            name: "web".into(),
            verb: "patch",
        };
        let account = Some(ServiceAccount {
            namespace: "shop".into(),
            name: "no".into(),
        });
        let mut permissions = vec![
            NeededPermission {
                permission,
                account
            };
            12
        ];
        permissions[0].account = None;
        let state = ObservedState {
            permitted: Some(PermissionVerdict::Refused {
                permissions,
                needed: 300,
            }),
            ..ObservedState::default()
        };
        let status = status_of(&state, &[], &[], Timestamp::default());
        let grants = roles("web", &status);
        let parsed = Vec::<Vec<Value>>::from_iter(
            grants
                .iter()
                .map(|grant| configurator_yaml::from_multiple(&grant.yaml).unwrap()),
        );
        let rules = json!([{"apiGroups": ["example.com"], "resources": ["sites/status"], "resourceNames": ["web"], "verbs": ["patch"]}]);
        assert_eq!(parsed.len(), 2, "{grants:?}");
        assert_eq!(parsed[0], [json!({"rules": rules})]);
        assert_eq!(parsed[1][0]["rules"], rules);
        assert_eq!(
            parsed[1][1]["roleRef"]["name"],
            parsed[1][0]["metadata"]["name"]
        );
        assert_eq!(
            parsed[1][1]["subjects"],
            json!([{"kind": "ServiceAccount", "name": "no", "namespace": "shop"}])
        );
    }
}
