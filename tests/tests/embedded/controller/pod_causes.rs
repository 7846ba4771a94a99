//! The status of a set says why the Pods of a workload are not ready.

use anyhow::Result;
use configurator_tests::world::World;
use kube::api::{ListParams, Patch, PatchParams};
use serde_json::{Value, json};

async fn until_reason(world: &World, part: &str) -> Result<()> {
    let sets = world
        .objects("configurator.dev/v1alpha1", "ObjectSet", "shop")
        .await?;
    let read = async || {
        anyhow::Ok(String::from_iter(
            sets.list(&ListParams::default())
                .await?
                .iter()
                .map(|set| set.data["status"]["members"].to_string()),
        ))
    };
    let waited = world
        .until(part, async || Ok(read().await?.contains(part)))
        .await;
    let last = read().await?;
    waited.map_err(|error| error.context(last))
}

async fn set_status(
    world: &World,
    (api_version, kind): (&str, &str),
    name: &str,
    status: Value,
) -> Result<()> {
    let api = world.objects(api_version, kind, "shop").await?;
    world
        .until(name, async || Ok(api.get_opt(name).await?.is_some()))
        .await?;
    api.patch_status(
        name,
        &PatchParams::default(),
        &Patch::Merge(json!({"status": status})),
    )
    .await?;
    Ok(())
}

#[tokio::test]
async fn a_waiting_and_a_failed_workload_name_their_cause() -> Result<()> {
    let world = World::start().await?;
    world
        .apply(&json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}))
        .await?;
    let pod = |app: &str| json!({"metadata": {"labels": {"app": app}}, "spec": {"containers": [{"name": "app", "image": "nginx:typo"}]}});
    let entry = |kind: &str, name: &str| {
        let spec = json!({"selector": {"matchLabels": {"app": name}}, "template": pod(name)});
        json!({"name": name, "object": {"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": name}, "spec": spec}})
    };
    let rule = json!({"apiGroups": ["apps"], "resources": ["deployments", "statefulsets"], "namespaces": ["shop"], "verbs": ["get", "apply", "delete", "watch"]});
    let spec = json!({
        "watch": {"apiVersion": "v1", "kind": "ConfigMap", "namespaces": ["shop"]}, "module": {"file": "scripted.wasm"}, "sets": {},
        "chain": {"phases": [{"name": "root"}]}, "capabilities": {"kubernetes": [rule]},
        "parameters": {"root": {"desired": {"entries": [entry("Deployment", "web"), entry("StatefulSet", "db")]}}},
    });
    world.apply(&json!({"apiVersion": "configurator.dev/v1alpha1", "kind": "ClusterConfigurator", "metadata": {"name": "scripted"}, "spec": spec})).await?;
    world.apply(&json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"namespace": "shop", "name": "owner"}})).await?;
    // Both Pods have the labels of the Deployment, but only the second one is its own.
    for (name, (api_version, kind, controller)) in [
        ("a-migration", ("batch/v1", "Job", "web-migration")),
        ("web-1", ("apps/v1", "ReplicaSet", "web-5d4f")),
    ] {
        let mut spec = entry(kind, "web")["object"]["spec"].take();
        if kind == "Job" {
            spec = json!({"template": {"spec": {"containers": [{"name": "app", "image": "tool"}], "restartPolicy": "Never"}}});
        }
        world.apply(&json!({"apiVersion": api_version, "kind": kind, "metadata": {"namespace": "shop", "name": controller}, "spec": spec})).await?;
        let uid = world
            .objects(api_version, kind, "shop")
            .await?
            .get(controller)
            .await?
            .metadata
            .uid;
        let owner = json!({"apiVersion": api_version, "kind": kind, "name": controller, "uid": uid, "controller": true});
        let mut web = pod("web");
        json_patch::merge(
            &mut web,
            &json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"namespace": "shop", "name": name, "ownerReferences": [owner]}}),
        );
        world.apply(&web).await?;
    }
    let container = |state: Value| json!({"containerStatuses": [{"name": "app", "image": "nginx:typo", "imageID": "", "ready": false, "restartCount": 1, "state": state}]});
    set_status(
        &world,
        ("v1", "Pod"),
        "a-migration",
        container(json!({"terminated": {"exitCode": 9}})),
    )
    .await?;
    set_status(
        &world,
        ("v1", "Pod"),
        "web-1",
        container(json!({"waiting": {"reason": "ErrImagePull"}})),
    )
    .await?;
    set_status(
        &world,
        ("apps/v1", "StatefulSet"),
        "db",
        json!({"observedGeneration": 1, "replicas": 0}),
    )
    .await?;
    let uid = world
        .objects("apps/v1", "StatefulSet", "shop")
        .await?
        .get("db")
        .await?
        .metadata
        .uid;
    world.apply(&json!({
        "apiVersion": "v1", "kind": "Event", "metadata": {"namespace": "shop", "name": "refused"}, "reason": "FailedCreate", "message": "exceeded quota",
        "involvedObject": {"kind": "StatefulSet", "namespace": "shop", "name": "db", "uid": uid}, "lastTimestamp": "2026-01-01T00:00:00Z",
    })).await?;
    until_reason(
        &world,
        "; ImagePullBackOff: the Pod web-1 cannot pull the image nginx:typo",
    )
    .await?;
    until_reason(&world, "; FailedCreate: exceeded quota").await?;

    set_status(
        &world,
        ("v1", "Pod"),
        "web-1",
        container(json!({"waiting": null, "terminated": {"exitCode": 3}})),
    )
    .await?;
    let exceeded =
        json!({"type": "Progressing", "status": "False", "reason": "ProgressDeadlineExceeded"});
    set_status(
        &world,
        ("apps/v1", "Deployment"),
        "web",
        json!({"observedGeneration": 1, "conditions": [exceeded]}),
    )
    .await?;
    until_reason(
        &world,
        "; CrashLoopBackOff: the Pod web-1 has the container app, which exits with code 3",
    )
    .await?;
    world.stop().await
}
