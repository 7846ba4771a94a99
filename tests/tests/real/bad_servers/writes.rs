//! Writes that a real server refuses with unusual errors.

use anyhow::Result;
use configurator_cluster::faults::is_uid_mismatch;
use configurator_resource::ClusterConfigurator;
use configurator_tests::configurator::scripted;
use configurator_tests::world::{StoreLocation, World};
use expect_test::{Expect, expect};
use kube::Client;
use kube::api::{Api, DynamicObject, Patch, PatchParams};
use serde_json::{Value, json};

use crate::bad_servers::cluster::Cluster;

/// Returns a Configurator for Pods that runs this script and stops retrying early.
fn pod_configurator(script: Value) -> Value {
    let mut writing = scripted(
        "writing",
        json!({"apiVersion": "v1", "kind": "Pod", "namespaces": ["default"], "fields": [".metadata.labels"]}),
        script,
        json!({"kubernetes": [{"apiGroups": [""], "resources": ["configmaps"], "namespaces": ["*"], "verbs": ["apply"]}]}),
    );
    writing["spec"]["retry"] =
        json!({"maxAttempts": 2, "initialDelay": "100ms", "maxDelay": "100ms"});
    writing
}

fn pod() -> Value {
    json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "written", "namespace": "default"},
        "spec": {"containers": [{"name": "c", "image": "c"}]}})
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn fields_of_the_wrong_type_fail_permanently_and_park_no_runs() -> Result<()> {
    let cluster = Cluster::shared("wrong-type").await?;
    let servers = cluster.servers(cluster.client.clone()).await?;
    let world = cluster.start_host(servers, |builder| builder).await?;
    cluster.apply(&pod()).await?;
    let wrong = json!({"apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"name": "wrong", "namespace": "default"}, "data": {"a": {"b": 1}}});
    let check = async |script: Value, expected: Expect| -> Result<()> {
        cluster.apply(&pod_configurator(script)).await?;
        let all: Api<ClusterConfigurator> = Api::all(cluster.client.clone());
        let mut actual = String::new();
        cluster
            .until("the object fails permanently", async || {
                let found = all.get("writing").await?;
                let status = found.status.unwrap_or_default();
                let is_new = status.observed_generation == found.metadata.generation;
                for failed in status.failures.iter().filter(|_| is_new) {
                    actual = format!("{}: {}", failed.kind, failed.message);
                }
                Ok(!actual.is_empty())
            })
            .await?;
        expected.assert_eq(&actual);
        let degraded = cluster
            .until_condition("writing", "Degraded", "True ObjectsFailed")
            .await?;
        assert!(degraded.contains("1 object has failed"), "{degraded}");
        Ok(())
    };
    let request = json!({"requests": [{"name": "wrong", "apply": wrong}]});
    check(request, expect!["RetryExceedLimit: still failing after 2 attempts: ResourceMutation: apply configmaps default/wrong: 500 Internal Server Error; the server's message is withheld, because no rule grants `get` on the object"]).await?;
    check(json!({"status": {"phase": {"is": 5}}}), expect![[r#"RetryExceedLimit: still failing after 2 attempts: ResourceMutation: the status of default/written: failed to create typed patch object (/written; /v1, Kind=Pod): .status.phase: expected string, got &value.valueUnstructured{Value:map[string]interface {}{"is":5}}"#]]).await?;
    world.stop().await
}

/// Returns the server's response to each kind of write whose uid precondition does not match the object.
async fn writes_with_wrong_uid(client: &Client) -> Result<String> {
    let pods: Api<DynamicObject> =
        configurator_cluster::objects::api(client, "v1", "Pod", "default").await?;
    let apply = PatchParams::apply("test").force();
    let uid = "00000000-0000-0000-0000-000000000000";
    let mut merge = json!({"metadata": {"uid": uid, "labels": {"a": "b"}}});
    let full = json!({"apiVersion": "v1", "kind": "Pod",
        "metadata": {"name": "written", "uid": uid}, "status": {"message": "seen"}});
    let mut actual = String::new();
    let mut record =
        |description: &str, response: Result<DynamicObject, kube::Error>| match response {
            Err(kube::Error::Api(status)) => {
                actual += &format!(
                    "{description}: {} {}\n",
                    status.code,
                    is_uid_mismatch(&status)
                );
            }
            response => actual += &format!("{description}: {response:?}\n"),
        };
    let plain = PatchParams::default();
    let response = pods.patch("written", &plain, &Patch::Merge(&merge)).await;
    record("merge", response);
    let version = pods.get("written").await?.metadata.resource_version;
    merge["metadata"]["resourceVersion"] = json!(version);
    let response = pods.patch("written", &plain, &Patch::Merge(&merge)).await;
    record("merge at a version", response);
    let response = pods.patch("written", &apply, &Patch::Apply(&full)).await;
    record("apply", response);
    let response = pods
        .patch_status("written", &apply, &Patch::Apply(&full))
        .await;
    record("apply of the status", response);
    let absent = json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "absent", "uid": uid},
        "spec": {"containers": [{"name": "c", "image": "c"}]}});
    let response = pods.patch("absent", &apply, &Patch::Apply(&absent)).await;
    record("apply to an absent object", response);
    Ok(actual)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_write_with_the_uid_of_another_object_is_recognized() -> Result<()> {
    let cluster = Cluster::shared("wrong-uid").await?;
    cluster.apply(&pod()).await?;
    let real = writes_with_wrong_uid(&cluster.client).await?;
    expect![[r#"
        merge: 422 true
        merge at a version: 422 true
        apply: 422 true
        apply of the status: 422 true
        apply to an absent object: 409 true
    "#]]
    .assert_eq(&real);
    let world = World::start_at(&StoreLocation::default(), |builder| builder).await?;
    world.apply(&pod()).await?;
    assert_eq!(writes_with_wrong_uid(&world.client).await?, real);
    world.stop().await
}
