//! Renders permissions as roles and bindings, or as values for the chart. A comment names anything that RBAC cannot express.

use std::collections::{BTreeMap, BTreeSet};

use configurator_core::service_account::ServiceAccount;
use configurator_host::internal::permissions::{Permissions, RuleTarget, Scope};
use serde::Serialize;

use super::{AllPermissions, RbacArgs};
use crate::serialized::Serialized;

/// The maximum length of a comment line.
const WIDTH: usize = 110;

/// Returns the rules of one scope. Merges resources with the same names and verbs into one rule. Also merges names with the same resources
/// and verbs.
fn merged_rules(granted: &BTreeMap<RuleTarget, BTreeSet<&'static str>>) -> Vec<Rule> {
    let mut rules: Vec<Rule> = Vec::new();
    for (target, verbs) in granted {
        let new = Rule {
            api_groups: [target.group.clone()],
            resources: vec![target.resource.clone()],
            resource_names: target.names.iter().cloned().collect(),
            verbs: verbs.iter().copied().collect(),
        };
        let mergeable = rules.iter_mut().find(|rule| {
            rule.api_groups == new.api_groups
                && rule.verbs == new.verbs
                && rule.resource_names == new.resource_names
        });
        match mergeable {
            Some(rule) => rule.resources.extend(new.resources),
            None => rules.push(new),
        }
    }
    let mut merged: Vec<Rule> = Vec::new();
    for rule in rules {
        let mergeable = merged.iter_mut().find(|other| {
            other.api_groups == rule.api_groups
                && other.verbs == rule.verbs
                && other.resources == rule.resources
                && !other.resource_names.is_empty()
                && !rule.resource_names.is_empty()
        });
        match mergeable {
            Some(other) => {
                other.resource_names.extend(rule.resource_names);
                other.resource_names.sort();
                other.resource_names.dedup();
            }
            None => merged.push(rule),
        }
    }
    merged
}

/// Renders the roles and bindings for a ServiceAccount.
fn manifests_for(
    permissions: &Permissions,
    name: &str,
    account: &ServiceAccount,
) -> anyhow::Result<Vec<Serialized>> {
    let mut documents = Vec::new();
    for (scope, granted) in &permissions.granted {
        let (role, binding, metadata) = match scope {
            Scope::Everywhere => (
                "ClusterRole",
                "ClusterRoleBinding",
                Metadata {
                    name: name.to_owned(),
                    namespace: None,
                },
            ),
            Scope::Namespace(namespace) => (
                "Role",
                "RoleBinding",
                Metadata {
                    name: name.to_owned(),
                    namespace: Some(namespace.clone()),
                },
            ),
        };
        documents.push(Serialized::yaml(&Role {
            api_version: RBAC,
            kind: role,
            metadata: metadata.clone(),
            rules: merged_rules(granted),
        })?);
        documents.push(Serialized::yaml(&Binding {
            api_version: RBAC,
            kind: binding,
            metadata,
            role_ref: Reference {
                api_group: "rbac.authorization.k8s.io",
                kind: role,
                name: name.to_owned(),
            },
            subjects: vec![Subject {
                kind: "ServiceAccount",
                name: account.name.clone(),
                namespace: account.namespace.clone(),
            }],
        })?);
    }
    Ok(documents)
}

impl AllPermissions {
    /// Renders all roles and bindings. `owner` names their Configurator, if they are separate.
    pub(super) fn manifests(
        &self,
        args: &RbacArgs,
        owner: Option<&str>,
    ) -> anyhow::Result<Serialized> {
        let name = &args.name;
        let suffix = owner
            .map(|owner| format!(":for:{owner}"))
            .unwrap_or_default();
        let host = ServiceAccount {
            namespace: args.namespace.clone(),
            name: args.service_account.as_ref().unwrap_or(name).clone(),
        };
        let mut documents = manifests_for(&self.host, &format!("{name}{suffix}"), &host)?;
        documents.extend(manifests_for(
            &self.finalizers,
            &format!("{name}-finalizers{suffix}"),
            &host,
        )?);
        for (account, permissions) in &self.accounts {
            let name = format!("{name}-{}{suffix}", account.name);
            documents.extend(manifests_for(permissions, &name, account)?);
        }
        Ok(Serialized::join(
            [
                Serialized::verbatim(self.comments()),
                Serialized::join(documents, "---\n"),
            ],
            "",
        ))
    }

    /// Renders the permissions as values for the Helm chart.
    pub(super) fn values(&self, owner: Option<&str>) -> anyhow::Result<Serialized> {
        let mut rbac = Values {
            finalizers: self
                .finalizers
                .granted
                .values()
                .flat_map(merged_rules)
                .collect(),
            ..Values::default()
        };
        for (scope, granted) in &self.host.granted {
            let rules = merged_rules(granted);
            match scope {
                Scope::Everywhere => rbac.cluster = rules,
                Scope::Namespace(namespace) => {
                    rbac.namespaces.insert(namespace.clone(), rules);
                }
            }
        }
        for (account, permissions) in &self.accounts {
            let accounts = rbac.service_accounts.entry(account.namespace.clone());
            // A Configurator has no permissions outside its namespace.
            let granted = permissions.granted.values();
            let rules = granted.flat_map(merged_rules).collect();
            accounts.or_default().insert(account.name.clone(), rules);
        }
        let values = match owner {
            // Helm merges maps with those of the last release, but replaces lists.
            Some(owner) => {
                Serialized::yaml(&BTreeMap::from([(format!("rbac:for:{owner}"), [rbac])]))?
            }
            None => Serialized::yaml(&BTreeMap::from([("rbac", rbac)]))?,
        };
        Ok(Serialized::join(
            [Serialized::verbatim(self.comments()), values],
            "",
        ))
    }

    fn comments(&self) -> String {
        let mut text =
            "# Generated by `configurator rbac`. Run it again when a Configurator changes.\n"
                .to_owned();
        let accounts = self.accounts.values();
        let notes: BTreeSet<&String> = accounts
            .chain([&self.host, &self.finalizers])
            .flat_map(|permissions| &permissions.notes)
            .collect();
        for note in notes {
            text.push_str("#\n");
            let mut line = String::from("#");
            for word in note.split_whitespace() {
                if line.len() + word.len() + 1 > WIDTH {
                    text.push_str(&line);
                    text.push('\n');
                    line = String::from("#");
                }
                line.push(' ');
                line.push_str(word);
            }
            text.push_str(&line);
            text.push('\n');
        }
        text
    }
}

const RBAC: &str = "rbac.authorization.k8s.io/v1";

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Role {
    api_version: &'static str,
    kind: &'static str,
    metadata: Metadata,
    rules: Vec<Rule>,
}

#[derive(Serialize, Clone)]
struct Metadata {
    name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    namespace: Option<String>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Rule {
    /// The API group. The list has exactly one item, because a resource belongs to one group.
    api_groups: [String; 1],
    resources: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    resource_names: Vec<String>,
    verbs: Vec<&'static str>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Binding {
    api_version: &'static str,
    kind: &'static str,
    metadata: Metadata,
    role_ref: Reference,
    subjects: Vec<Subject>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Reference {
    api_group: &'static str,
    kind: &'static str,
    name: String,
}

#[derive(Serialize)]
struct Subject {
    kind: &'static str,
    name: String,
    namespace: String,
}

#[derive(Serialize, Default)]
#[serde(rename_all = "camelCase")]
struct Values {
    cluster: Vec<Rule>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    finalizers: Vec<Rule>,
    namespaces: BTreeMap<String, Vec<Rule>>,
    /// The rules of each ServiceAccount, by namespace and then by name.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    service_accounts: BTreeMap<String, BTreeMap<String, Vec<Rule>>>,
}
