//! A Configurator reads and writes objects with the permissions of its ServiceAccount.

use anyhow::{Context as _, Result};
use configurator_cluster::Cluster;
use configurator_core::request::ObjectRef;
use configurator_resource::{ConfiguratorStatus, get};
use configurator_tests::configurator;
use configurator_tests::controlplane::{ControlPlane, ControlPlaneOptions};
use configurator_tests::world::{StoreLocation, World};
use expect_test::{Expect, expect};
use kube::Client;
use kube::api::DeleteParams;
use kube::client::Body;
use serde_json::{Value, json};

use super::scopes::{set_scope, with_teams};

/// Grants verbs on ConfigMaps to a ServiceAccount of team-a.
async fn grant(world: &World, name: &str, account: &str, verbs: &[&str]) -> Result<()> {
    let rules = json!([{"apiGroups": [""], "resources": ["configmaps"], "verbs": verbs}]);
    super::grant(world, "team-a", name, account, rules).await
}

async fn revoke(world: &World, name: &str) -> Result<()> {
    let bindings = world
        .objects("rbac.authorization.k8s.io/v1", "RoleBinding", "team-a")
        .await?;
    bindings.delete(name, &DeleteParams::default()).await?;
    Ok(())
}

/// Returns a Configurator of team-a that applies a copy next to each labeled ConfigMap.
fn copier(account: Option<&str>) -> Value {
    let watch = json!({"apiVersion": "v1", "kind": "ConfigMap", "labelSelector": {"matchLabels": {"handled": "yes"}}});
    let script = json!({"requests": [{"name": "copy", "apply": {
        "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"name": "{name}-copy", "namespace": "{namespace}"},
    }}]});
    let rule = json!({"apiGroups": [""], "resources": ["configmaps"], "verbs": ["apply"]});
    let mut copier = configurator::scripted("copier", watch, script, json!({"kubernetes": [rule]}));
    set_scope(&mut copier, Some("team-a"));
    if let Some(account) = account {
        copier["spec"]["serviceAccountName"] = account.into();
    }
    copier
}

fn object(name: &str) -> Value {
    json!({
        "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"name": name, "namespace": "team-a", "labels": {"handled": "yes"}},
    })
}

async fn status(world: &World) -> Result<ConfiguratorStatus> {
    let key = ObjectRef {
        namespace: "team-a".into(),
        name: "copier".into(),
    };
    let found = get(&world.client, &key)
        .await?
        .context("the Configurator is missing")?;
    Ok(found.status.unwrap_or_default())
}

/// Waits until the `Ready` condition has this reason, and returns its message.
async fn until_ready_reason(world: &World, reason: &str) -> Result<String> {
    let found = || async {
        let conditions = status(world).await?.conditions;
        let condition = conditions.into_iter().find(|found| found.type_ == "Ready");
        Ok::<_, anyhow::Error>(condition.filter(|condition| condition.reason == reason))
    };
    world
        .until(&format!("Ready has the reason {reason}"), || async {
            Ok(found().await?.is_some())
        })
        .await?;
    Ok(found().await?.context("the condition is missing")?.message)
}

async fn check_ready(world: &World, reason: &str, expected: Expect) -> Result<()> {
    expected.assert_eq(&until_ready_reason(world, reason).await?);
    Ok(())
}

async fn until_copied(world: &World, name: &str) -> Result<()> {
    let maps = world.objects("v1", "ConfigMap", "team-a").await?;
    let name = format!("{name}-copy");
    world
        .until(&format!("{name} exists"), || async {
            Ok(maps.get_opt(&name).await?.is_some())
        })
        .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_configurator_has_the_permissions_of_its_service_account() -> Result<()> {
    let plane = ControlPlane::start(&ControlPlaneOptions::API).await?;
    let world = with_teams(plane.info().servers().await?).await?;
    let default_binding = "configurator";
    revoke(&world, default_binding).await?;
    world.apply(&copier(None)).await?;
    world.apply(&object("one")).await?;

    // The host has all permissions, and the ServiceAccount has none.
    check_ready(&world, "ServiceAccountForbidden", expect!["the ServiceAccount team-a/default may not list configmaps in team-a: grant the permission with a Role and a RoleBinding; the host retries"]).await?;

    // The ServiceAccount may read, so the Configurator runs, but the server refuses its writes.
    grant(&world, "reads", "default", &["list", "watch"]).await?;
    world
        .until("the object fails permanently", || async {
            Ok(!status(&world).await?.failures.is_empty())
        })
        .await?;
    let failure = &status(&world).await?.failures[0];
    expect![[r#"apply configmaps team-a/one-copy: configmaps "one-copy" is forbidden: User "system:serviceaccount:team-a:default" cannot patch resource "configmaps" in API group "" in the namespace "team-a" (Forbidden)"#]].assert_eq(&failure.message);

    // The host notices the new permission and retries the failed object.
    grant(&world, "writes", "default", &["create", "patch"]).await?;
    until_copied(&world, "one").await?;

    // The API keeps an open watch running after a revocation, so the host must detect the revocation itself.
    revoke(&world, "reads").await?;
    until_ready_reason(&world, "ServiceAccountForbidden").await?;
    world.apply(&object("two")).await?;
    grant(&world, "reads", "default", &["list", "watch"]).await?;
    until_copied(&world, "two").await?;

    // Another ServiceAccount has different permissions.
    world.apply(&copier(Some("robot"))).await?;
    check_ready(&world, "ServiceAccountForbidden", expect!["the ServiceAccount team-a/robot may not list configmaps in team-a: grant the permission with a Role and a RoleBinding; the host retries"]).await?;
    grant(
        &world,
        "robot",
        "robot",
        &["list", "watch", "create", "patch"],
    )
    .await?;
    revoke(&world, "writes").await?;
    world.apply(&object("three")).await?;
    until_copied(&world, "three").await?;
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_module_is_read_with_the_permissions_of_the_service_account() -> Result<()> {
    let plane = ControlPlane::start(&ControlPlaneOptions::API).await?;
    let world = with_teams(plane.info().servers().await?).await?;
    let digest = format!("sha256:{:064}", 0);
    let mut from_config_map = copier(Some("reader"));
    from_config_map["spec"]["module"] = json!({"configMap": {"name": "module"}, "digest": digest});
    world.apply(&from_config_map).await?;
    check_ready(&world, "ServiceAccountForbidden", expect!["the ServiceAccount team-a/reader may not get configmaps module in team-a: grant the permission with a Role and a RoleBinding; the host retries"]).await?;
    grant(&world, "reader", "reader", &["get"]).await?;
    check_ready(
        &world,
        "ModuleNotFound",
        expect!["the module has no supported source: set one of file"],
    )
    .await?;

    let source = json!({"language": "python", "configMap": {"name": "code", "key": "main"}});
    from_config_map["spec"]["module"] = json!({"source": source});
    world.apply(&from_config_map).await?;
    check_ready(&world, "ServiceAccountForbidden", expect!["the ServiceAccount team-a/reader may not list configmaps code in team-a: grant the permission with a Role and a RoleBinding; the host retries"]).await?;
    grant(&world, "reader", "reader", &["get", "list", "watch"]).await?;
    check_ready(
        &world,
        "ModuleNotFound",
        expect!["the ConfigMap team-a/code does not exist; if kustomize generates it, set `options: {disableNameSuffixHash: true}` there"],
    )
    .await?;

    let mut from_registry = copier(Some("reader"));
    let secret = json!({"name": "registry"});
    from_registry["spec"]["module"] =
        json!({"oci": {"reference": "localhost:1/module:1", "pullSecret": secret}});
    world.apply(&from_registry).await?;
    check_ready(&world, "ServiceAccountForbidden", expect!["the ServiceAccount team-a/reader may not get secrets registry in team-a: grant the permission with a Role and a RoleBinding; the host retries"]).await?;
    world.stop().await
}

/// A proxy between the host and the API drops the host's impersonation headers.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_api_that_ignores_impersonation_is_refused() -> Result<()> {
    let mut servers = StoreLocation::default().open().await?;
    let client = servers.cluster.client.clone();
    let stripping_proxy = tower::service_fn(move |mut request: http::Request<Body>| {
        request.headers_mut().remove("impersonate-user");
        let client = client.clone();
        async move { client.send(request).await.map_err(tower::BoxError::from) }
    });
    servers.cluster = Cluster::from(Client::new(stripping_proxy, "default"));
    let world = with_teams(servers).await?;
    world.apply(&copier(None)).await?;
    check_ready(&world, "CannotImpersonate", expect![[r#"the host cannot act as the ServiceAccount team-a/default; it retries: the API server authenticates its requests as "kubernetes-admin" in the groups ["system:masters", "system:authenticated"]"#]]).await?;
    world.stop().await
}
