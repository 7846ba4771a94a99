//! Pods that drain, and the prunes that wait for them. `pods::prunes` has the same with real Pods.

use std::sync::Arc;
use std::sync::atomic::{AtomicU16, Ordering};
use std::time::Duration;

use anyhow::Result;
use configurator_host::workloads;
use configurator_tests::workloads::VirtualServers;
use configurator_tests::world::World;
use kube::ResourceExt as _;
use kube::api::{DeleteParams, ListParams};
use serde_json::{Value, json};
use tokio::time::sleep;

fn template(drain: &str, image: &str) -> Value {
    let metadata = json!({"labels": {"app": "web"}, "annotations": {"workloads.configurator.dev/drain": drain}});
    json!({"metadata": metadata, "spec": {"containers": [{"name": "main", "image": image}], "terminationGracePeriodSeconds": 60}})
}

/// Starts a cluster with an operator whose owners hold their sets. While `refusal` is a status code, the API answers the operator's lists
/// of Pods with it.
async fn start(refusal: Arc<AtomicU16>) -> Result<World> {
    let refuse = move |request: &http::Request<kube::client::Body>| {
        let is_look = request
            .uri()
            .query()
            .is_some_and(|query| query.contains("status.phase"));
        Some(refusal.load(Ordering::Relaxed)).filter(|code| is_look && *code != 0)
    };
    let world = VirtualServers::open()
        .await?
        .refusing(refuse)
        .start(|builder| builder)
        .await?;
    workloads::install(&world.client).await?;
    let rule = |group: &str, resource: &str| json!({"apiGroups": [group], "resources": [resource], "namespaces": ["default"], "verbs": ["get", "apply", "delete", "watch"]});
    let spec = json!({
        "watch": {"apiVersion": "v1", "kind": "ConfigMap", "labelSelector": {"matchLabels": {"role": "owner"}}},
        "module": {"file": "scripted.wasm"}, "sets": {}, "chain": {"phases": [{"name": "root"}]}, "parameters": {"root": {"desiredAt": "/data/set"}},
        "capabilities": {"kubernetes": [rule("apps", "deployments"), rule("batch", "cronjobs"), rule("", "configmaps")]},
    });
    world.apply(&json!({"apiVersion": "configurator.dev/v1alpha1", "kind": "ClusterConfigurator", "metadata": {"name": "scripted"}, "spec": spec})).await?;
    Ok(world)
}

/// Asks for a Deployment with this name and image, and for a ConfigMap with this name. Then lets ten seconds pass. The image `broken`
/// never becomes ready.
async fn declare(
    world: &World,
    (name, image, drain): (&str, &str, &str),
    settings: &str,
) -> Result<()> {
    let mut spec = json!({"selector": {"matchLabels": {"app": "web"}}, "template": template(drain, image), "replicas": 2, "revisionHistoryLimit": 0});
    if image == "broken" {
        spec["template"]["metadata"]["annotations"]["workloads.configurator.dev/behavior"] =
            "unready".into();
    }
    let web = json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": spec});
    declare_workload(world, web, settings).await
}

async fn declare_workload(world: &World, workload: Value, settings: &str) -> Result<()> {
    let set = json!({"entries": [
        {"name": "web", "object": workload},
        {"name": "settings", "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": settings}}},
    ]});
    let metadata = json!({"namespace": "default", "name": "owner", "labels": {"role": "owner"}});
    world.apply(&json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"set": set.to_string()}})).await?;
    sleep(Duration::from_secs(10)).await;
    Ok(())
}

/// Returns whether the first ConfigMap exists, the number of terminating Pods, and the state of the set.
async fn state(world: &World) -> Result<(bool, usize, String)> {
    let all = ListParams::default();
    let old = world
        .objects("v1", "ConfigMap", "default")
        .await?
        .get_opt("old")
        .await?;
    let pods = world
        .objects("v1", "Pod", "default")
        .await?
        .list(&all)
        .await?;
    let sets = world
        .objects("configurator.dev/v1alpha1", "ObjectSet", "default")
        .await?
        .list(&all)
        .await?;
    let terminating = pods
        .iter()
        .filter(|pod| pod.metadata.deletion_timestamp.is_some());
    Ok((
        old.is_some(),
        terminating.count(),
        sets.items[0].data["status"]["state"]
            .as_str()
            .unwrap()
            .to_owned(),
    ))
}

#[tokio::test(start_paused = true)]
async fn a_prune_waits_until_the_old_pods_have_drained_or_are_killed() -> Result<()> {
    for (next, drain, end) in [
        ("web", "30s", 30),
        ("web", "1h", 60),
        ("renamed", "30s", 30),
    ] {
        let world = start(Arc::default()).await?;
        declare(&world, ("web", "v1", drain), "old").await?;
        declare(&world, (next, "v2", drain), "new").await?;
        sleep(Duration::from_secs(end - 12)).await;
        assert_eq!(
            state(&world).await?,
            (true, 2, "Progressing".into()),
            "{drain}"
        );
        sleep(Duration::from_secs(12)).await;
        assert_eq!(state(&world).await?, (false, 0, "Ready".into()), "{drain}");
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_workload_that_is_removed_during_its_rollout_keeps_the_inputs_of_its_old_pods()
-> Result<()> {
    for image in ["v2", "broken"] {
        let world = start(Arc::default()).await?;
        declare(&world, ("web", "v1", "40s"), "old").await?;
        declare(&world, ("web", image, "1s"), "second").await?;
        declare(&world, ("renamed", "v3", "1s"), "third").await?;
        assert_eq!(
            state(&world).await?,
            (true, 2, "Progressing".into()),
            "{image}"
        );
        sleep(Duration::from_secs(60)).await;
        assert_eq!(state(&world).await?, (false, 0, "Ready".into()), "{image}");
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_pod_of_the_newest_template_holds_no_prune_and_force_ends_its_drain() -> Result<()> {
    let world = start(Arc::default()).await?;
    declare(&world, ("web", "v1", "1h"), "old").await?;
    let pods = world.objects("v1", "Pod", "default").await?;
    let name = pods.list(&ListParams::default()).await?.items[0].name_any();
    pods.delete(&name, &DeleteParams::default()).await?;
    declare(&world, ("web", "v1", "1h"), "new").await?;
    assert_eq!(state(&world).await?, (false, 1, "Ready".into()));
    pods.delete(&name, &DeleteParams::default().grace_period(0))
        .await?;
    assert!(pods.get_opt(&name).await?.is_none());
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_failed_list_holds_a_prune_and_a_forbidden_one_names_its_rule() -> Result<()> {
    let refusal = Arc::new(AtomicU16::new(500));
    let world = start(refusal.clone()).await?;
    declare(&world, ("web", "v1", "1h"), "old").await?;
    declare(&world, ("web", "v2", "1h"), "new").await?;
    let (is_kept, _, set) = state(&world).await?;
    assert!(is_kept && set != "Ready", "{set}");
    refusal.store(403, Ordering::Relaxed);
    sleep(Duration::from_secs(40)).await;
    assert_eq!(state(&world).await?, (true, 2, "Progressing".into()));
    let sets = world.objects("configurator.dev/v1alpha1", "ObjectSet", "default");
    let sets = serde_json::to_string(&sets.await?.list(&ListParams::default()).await?.items)?;
    assert!(sets.contains("lacks the verb `list` for pods"), "{sets}");
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn only_a_job_from_before_the_change_of_its_cron_job_holds_a_prune() -> Result<()> {
    let world = start(Arc::default()).await?;
    let nightly = |image| {
        let mut template = template("1s", image);
        template["spec"]["restartPolicy"] = "Never".into();
        template["metadata"]["annotations"]["workloads.configurator.dev/behavior"] = "hang".into();
        let spec =
            json!({"schedule": "*/2 * * * *", "jobTemplate": {"spec": {"template": template}}});
        json!({"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": "nightly"}, "spec": spec})
    };
    declare_workload(&world, nightly("v1"), "old").await?;
    sleep(Duration::from_secs(120)).await;
    let jobs = world.objects("batch/v1", "Job", "default").await?;
    let first = jobs.list(&ListParams::default()).await?.items[0].name_any();
    declare_workload(&world, nightly("v2"), "new").await?;
    sleep(Duration::from_secs(120)).await;
    assert_eq!(state(&world).await?, (true, 0, "Progressing".into()));
    jobs.delete(&first, &DeleteParams::background()).await?;
    sleep(Duration::from_secs(31)).await;
    assert_eq!(jobs.list(&ListParams::default()).await?.items.len(), 1);
    assert_eq!(state(&world).await?, (false, 0, "Ready".into()));
    Ok(())
}
