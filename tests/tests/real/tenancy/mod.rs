//! Team Configurators in their own namespaces, alongside a ClusterConfigurator.

mod accounts;
mod attempts;
mod exec;
mod how_to;
mod inquiries;
mod logins;
mod partitions;
mod policies;
mod restores;
mod scopes;
mod statuses;

use anyhow::Result;
use configurator_tests::world::World;
use serde_json::{Value, json};

/// Grants permissions to a ServiceAccount in its namespace, through a Role and a RoleBinding with this name.
async fn grant(
    world: &World,
    namespace: &str,
    name: &str,
    account: &str,
    rules: Value,
) -> Result<()> {
    let manifest = |kind: &str| {
        json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": kind,
            "metadata": {"name": name, "namespace": namespace},
        })
    };
    let mut role = manifest("Role");
    role["rules"] = rules;
    world.apply(&role).await?;
    let mut binding = manifest("RoleBinding");
    binding["roleRef"] =
        json!({"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": name});
    binding["subjects"] =
        json!([{"kind": "ServiceAccount", "name": account, "namespace": namespace}]);
    world.apply(&binding).await
}

/// Creates a labeled namespace whose ServiceAccount `default` may use ConfigMaps and Things.
async fn create_team(world: &World, name: &str, labels: Value) -> Result<()> {
    let metadata = json!({"name": name, "labels": labels});
    world
        .apply(&json!({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata}))
        .await?;
    let verbs = json!(["get", "list", "watch", "create", "patch"]);
    let rules = json!([
        {"apiGroups": [""], "resources": ["configmaps"], "verbs": verbs},
        {"apiGroups": ["example.org"], "resources": ["things"], "verbs": verbs},
    ]);
    grant(world, name, "configurator", "default", rules).await
}
