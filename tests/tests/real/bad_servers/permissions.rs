//! The host reports missing permissions before they cause an object to fail. It reports them until an administrator grants them.

use std::convert::Infallible;

use anyhow::Result;
use bytes::Bytes;
use configurator_resource::{ClusterConfigurator, FailureStatus};
use configurator_tests::configurator::{configurator, scripted};
use configurator_tests::controlplane::ControlPlaneOptions;
use configurator_tests::polling::until;
use configurator_tests::world::{Servers, StoreLocation, WAIT_TIMEOUT, World};
use expect_test::expect;
use http::{Request, Response};
use http_body_util::{Either, Full};
use k8s_openapi::api::core::v1::{ConfigMap, Pod};
use k8s_openapi::api::events::v1::Event;
use kube::Client;
use kube::api::{Api, ListParams};
use kube::client::Body;
use serde_json::{Value, json};
use tower::Service as _;

use crate::bad_servers::cluster::{Cluster, FastClock, condition, until_condition};

/// Returns the RBAC rules that every host needs, and a rule to watch the resource `watched` of the core group.
fn host_rules(watched: &str) -> Value {
    json!([
        {"apiGroups": ["apiextensions.k8s.io"], "resources": ["customresourcedefinitions"], "verbs": ["get", "create", "patch"]},
        {"apiGroups": ["configurator.dev"], "resources": ["clusterconfigurators", "configurators"], "verbs": ["list", "watch"]},
        {"apiGroups": ["configurator.dev"], "resources": ["clusterconfigurators/status"], "verbs": ["patch"]},
        {"apiGroups": ["events.k8s.io"], "resources": ["events"], "verbs": ["create", "patch"]},
        {"apiGroups": [""], "resources": ["namespaces"], "verbs": ["get"]},
        {"apiGroups": [""], "resources": [watched], "verbs": ["list", "watch"]},
    ])
}

fn greeter(kubernetes: Value) -> Value {
    let watch = json!({"apiVersion": "v1", "kind": "Namespace", "fieldSelector": "metadata.name=permissions-shop"});
    let mut greeter = configurator("greeter", "rust_hello.wasm", watch);
    greeter["spec"]["capabilities"] = json!({"kubernetes": kubernetes});
    greeter
}

fn greeting_rule() -> Value {
    json!({"apiGroups": [""], "resources": ["configmaps"], "namespaces": ["permissions-shop"], "names": ["hello"], "verbs": ["apply"]})
}

/// Returns the objects that failed permanently.
async fn failures(client: &Client, configurator: &str) -> Result<Vec<FailureStatus>> {
    let api: Api<ClusterConfigurator> = Api::all(client.clone());
    let status = api.get(configurator).await?.status;
    Ok(status.unwrap_or_default().failures)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn missing_permissions_are_reported_and_failed_objects_are_retried_once_granted() -> Result<()>
{
    let cluster = Cluster::private(&ControlPlaneOptions::API).await?;
    let token = cluster.account("greeter").await?;
    cluster
        .grant("greeter", "greeter", host_rules("namespaces"))
        .await?;
    let servers = cluster.servers(cluster.client_of(&token).await?).await?;
    let world = World::start_on(servers, |builder| builder.clock(FastClock)).await?;
    cluster.namespace("permissions-shop").await?;
    cluster
        .apply(&greeter(json!([
            greeting_rule(),
            {"apiGroups": [""], "resources": ["pods"], "subresources": ["eviction"], "namespaces": ["permissions-shop"], "verbs": ["create"]},
            {"apiGroups": ["apps"], "resources": ["*"], "namespaces": ["*"], "verbs": ["get", "list", "delete", "patch", "replace"]},
            {"apiGroups": ["batch"], "resources": ["jobs", "cronjobs"], "subresources": ["sta*"], "namespaces": ["*"], "verbs": ["get", "patch"]},
        ])))
        .await?;
    let actual = cluster
        .until_condition("greeter", "Permitted", "False Refused")
        .await?;
    expect!["False Refused: the cluster refuses 12 of the 17 required permissions: delete *.apps, get *.apps, list *.apps, patch *.apps, update *.apps, get cronjobs.batch/*, patch cronjobs.batch/*, get jobs.batch/*, patch jobs.batch/*, create configmaps hello in permissions-shop, 2 more; `configurator rbac --separate -f FILE` prints the roles that grant them"].assert_eq(&actual);
    let events: Api<Event> = Api::namespaced(cluster.client.clone(), "default");
    cluster
        .until("an Event is published", async || {
            let events = events.list(&ListParams::default()).await?;
            let mut reasons = events.iter().map(|event| event.reason.as_deref());
            Ok(reasons.any(|reason| reason == Some("PermissionsDenied")))
        })
        .await?;
    let ready = cluster
        .until_condition("greeter", "Ready", "False PermissionsDenied")
        .await?;
    assert!(ready.contains("create configmaps hello"), "{ready}");
    cluster
        .until("the Namespace fails permanently", async || {
            Ok(!failures(&cluster.client, "greeter").await?.is_empty())
        })
        .await?;
    let failed = failures(&cluster.client, "greeter").await?.remove(0);
    expect![[r#"ResourcePermission: apply configmaps permissions-shop/hello: configmaps "hello" is forbidden: User "system:serviceaccount:default:greeter" cannot patch resource "configmaps" in API group "" in the namespace "permissions-shop" (Forbidden)"#]].assert_eq(&format!("{}: {}", failed.kind, failed.message));

    // Some of the permissions are enough to handle the object. The host still reports the rest as missing.
    let maps =
        json!([{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["create", "patch"]}]);
    cluster.grant("greeter", "greeter-maps", maps).await?;
    let greetings: Api<ConfigMap> = Api::namespaced(cluster.client.clone(), "permissions-shop");
    cluster
        .until("the greeting", async || {
            Ok(greetings.get_opt("hello").await?.is_some())
        })
        .await?;
    cluster
        .until("no failure remains", async || {
            Ok(failures(&cluster.client, "greeter").await?.is_empty())
        })
        .await?;
    let actual = cluster.condition("greeter", "Permitted").await?;
    assert!(actual.starts_with("False Refused"), "{actual}");

    let rest = json!([
        {"apiGroups": [""], "resources": ["pods/eviction"], "verbs": ["create"]},
        {"apiGroups": ["apps"], "resources": ["*"], "verbs": ["*"]},
        {"apiGroups": ["batch"], "resources": ["*"], "verbs": ["*"]},
    ]);
    cluster.grant("greeter", "greeter-rest", rest).await?;
    let actual = cluster
        .until_condition("greeter", "Permitted", "True")
        .await?;
    expect!["True AllAllowed: the cluster allows the 17 required permissions"].assert_eq(&actual);
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_denied_watch_starts_once_granted_and_status_permission_is_checked_after_a_denial()
-> Result<()> {
    let cluster = Cluster::private(&ControlPlaneOptions::API).await?;
    let token = cluster.account("teller").await?;
    cluster
        .grant("teller", "teller", host_rules("configmaps"))
        .await?;
    let servers = cluster.servers(cluster.client_of(&token).await?).await?;
    let world = World::start_on(servers, |builder| builder.clock(FastClock)).await?;
    cluster.namespace("permissions-tales").await?;
    cluster
        .apply(&scripted(
            "teller",
            json!({"apiVersion": "v1", "kind": "Pod", "namespaces": ["permissions-tales"], "fields": [".metadata.labels"]}),
            json!({"status": {"message": "seen"}}),
            json!({}),
        ))
        .await?;
    let actual = cluster
        .until_condition("teller", "Ready", "False WatchFailed")
        .await?;
    expect![[r#"False WatchFailed: pods is forbidden: User "system:serviceaccount:default:teller" cannot list resource "pods" in API group "" in the namespace "permissions-tales"; `configurator rbac --separate -f FILE` prints the roles to apply"#]].assert_eq(&actual);
    let actual = cluster
        .until_condition("teller", "Permitted", "False")
        .await?;
    expect!["False Refused: the cluster refuses 2 of the 5 required permissions: list pods in permissions-tales, watch pods in permissions-tales; `configurator rbac --separate -f FILE` prints the roles that grant them"].assert_eq(&actual);
    cluster
        .grant("teller", "teller", host_rules("pods"))
        .await?;
    cluster
        .until_condition("teller", "Ready", "True Running")
        .await?;
    let actual = cluster
        .until_condition("teller", "Permitted", "True")
        .await?;
    expect!["True AllAllowed: the cluster allows the 5 required permissions"].assert_eq(&actual);
    cluster
        .apply(&json!({
            "apiVersion": "v1", "kind": "Pod",
            "metadata": {"name": "a", "namespace": "permissions-tales"},
            "spec": {"containers": [{"name": "c", "image": "c"}]},
        }))
        .await?;
    let actual = cluster
        .until_condition("teller", "Permitted", "False")
        .await?;
    expect!["False Refused: the cluster refuses 1 of the 6 required permissions: patch pods/status in permissions-tales; `configurator rbac --separate -f FILE` prints the roles that grant them"].assert_eq(&actual);
    let status_rule =
        json!([{"apiGroups": [""], "resources": ["pods/status"], "verbs": ["patch"]}]);
    cluster
        .grant("teller", "teller-status", status_rule)
        .await?;
    let pods: Api<Pod> = Api::namespaced(cluster.client.clone(), "permissions-tales");
    cluster
        .until("the status", async || {
            let status = pods.get("a").await?.status.unwrap_or_default();
            Ok(status.message.as_deref() == Some("seen"))
        })
        .await?;
    cluster
        .until_condition("teller", "Permitted", "True")
        .await?;
    world.stop().await
}

/// Returns the embedded API, which does not support access reviews while `has_reviews` is false.
async fn without_access_reviews(
    has_reviews: tokio::sync::watch::Receiver<bool>,
) -> Result<Servers> {
    let servers = StoreLocation::default().open().await?;
    let server = servers.server.clone().unwrap();
    let front = tower::service_fn(move |request: Request<Body>| {
        let mut server = server.clone();
        let is_hidden = !*has_reviews.borrow() && request.uri().path().contains("accessreviews");
        async move {
            if !is_hidden {
                let response = server.call(request).await?;
                return Ok::<_, Infallible>(response.map(Either::Left));
            }
            let body = Full::new(Bytes::from("404 page not found"));
            let response = Response::builder().status(404);
            Ok(response.body(Either::Right(body)).unwrap())
        }
    });
    Ok(Servers {
        cluster: Client::new(front, "default").into(),
        ..servers
    })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_failed_permission_review_does_not_block_runs() -> Result<()> {
    let (enable_reviews, has_reviews) = tokio::sync::watch::channel(false);
    let servers = without_access_reviews(has_reviews).await?;
    let world = World::start_on(servers, |builder| builder.clock(FastClock)).await?;
    world
        .apply(
            &json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "permissions-shop"}}),
        )
        .await?;
    world.apply(&greeter(json!([greeting_rule()]))).await?;
    let actual =
        until_condition(&world.client, "greeter", "Permitted", "Unknown CheckFailed").await?;
    expect!["Unknown CheckFailed: cannot check the permissions in the cluster; the host retries: 404 page not found"].assert_eq(&actual);
    let maps = world.objects("v1", "ConfigMap", "permissions-shop").await?;
    world
        .until("the greeting", || async {
            Ok(maps.get_opt("hello").await?.is_some())
        })
        .await?;
    enable_reviews.send_replace(true);
    let actual = until_condition(&world.client, "greeter", "Permitted", "True").await?;
    expect!["True AllAllowed: the cluster allows the 7 required permissions"].assert_eq(&actual);
    // If a Configurator needs many permissions, the host reviews only some of them.
    let resources: Vec<String> = (0..300).map(|number| format!("r{number}")).collect();
    let rule = json!({"apiGroups": ["example.com"], "resources": resources, "namespaces": ["*"], "verbs": ["get"]});
    world
        .apply(&greeter(json!([greeting_rule(), rule])))
        .await?;
    let mut actual = String::new();
    until("the review of many permissions", WAIT_TIMEOUT, async || {
        actual = condition(&world.client, "greeter", "Permitted").await?;
        Ok(actual.contains("256"))
    })
    .await?;
    expect!["True AllAllowed: the cluster allows the 256 permissions that the host checked; 51 more are needed"].assert_eq(&actual);
    world.stop().await
}
