//! The permissions for commands in containers.

use configurator_core::configurator::Configurator;
use configurator_core::glob;

use super::{Permissions, Scope};

impl Permissions {
    /// Lets the host read the default container of a Pod, for a command or a log that names none. The host also works without it.
    pub fn grant_default_containers(&mut self, configurator: &Configurator) {
        let (owner, rules) = (configurator.key.to_string(), &configurator.capabilities);
        let has = |patterns: &[String], name: &str| {
            patterns.iter().any(|pattern| glob::matches(pattern, name))
        };
        let commands = (rules.exec.iter().enumerate())
            .filter(|(_, rule)| has(&rule.containers, "") && !rule.programs.is_empty())
            .map(|(index, rule)| (format!("exec[{index}]"), &rule.namespaces, &rule.pods));
        let logs = (rules.kubernetes.iter().enumerate())
            .filter(|(_, rule)| {
                has(&rule.api_groups, "")
                    && has(&rule.resources, "pods")
                    && has(&rule.subresources, "log")
            })
            .map(|(index, rule)| {
                (
                    format!("kubernetes[{index}]"),
                    &rule.namespaces,
                    &rule.names,
                )
            });
        for (path, namespaces, pods) in commands.chain(logs).filter(|(.., pods)| !pods.is_empty()) {
            let path = format!("spec.capabilities.{path}");
            let names = self.names(&owner, &path, pods);
            for scope in self.scopes(&owner, &path, namespaces) {
                self.grant(&scope, "", "pods", &names, &["get"]);
            }
        }
    }

    /// Grants the permissions for a Configurator's `exec` rules. In `host_namespace`, the host also reads a Pod to check that it is not
    /// its own.
    pub fn grant_exec(&mut self, configurator: &Configurator, host_namespace: Option<&str>) {
        let owner = configurator.key.to_string();
        for (index, rule) in configurator.capabilities.exec.iter().enumerate() {
            if [
                &rule.namespaces,
                &rule.pods,
                &rule.containers,
                &rule.programs,
            ]
            .into_iter()
            .any(Vec::is_empty)
            {
                continue;
            }
            let path = format!("spec.capabilities.exec[{index}]");
            let names = self.names(&owner, &path, &rule.pods);
            for scope in self.scopes(&owner, &path, &rule.namespaces) {
                // The handshake is a `GET`. Newer API servers also require `create`.
                self.grant(&scope, "", "pods/exec", &names, &["create", "get"]);
            }
            if let Some(namespace) = host_namespace
                && rule
                    .namespaces
                    .iter()
                    .any(|pattern| glob::matches(pattern, namespace))
            {
                self.grant(
                    &Scope::Namespace(namespace.to_owned()),
                    "",
                    "pods",
                    &names,
                    &["get"],
                );
            }
            self.notes.insert(format!(
                "{owner}, {path}: RBAC cannot restrict programs or containers; only the host does."
            ));
        }
    }
}
