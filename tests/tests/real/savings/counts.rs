//! The requests that a host sends for the objects of its handlers.

use std::collections::BTreeSet;

use anyhow::{Context as _, Result, ensure};
use configurator_resource::definitions;
use configurator_tests::controlplane::ControlPlaneOptions;
use configurator_tests::world::{apply, until};
use futures::future::join_all;
use serde_json::{Value, json};

use super::stage::Stage;
use super::workloads::{DEPLOYMENT, Workload, read};
use crate::deploy::cluster::Cluster;

/// Converges the objects `web-N`, which refer to `source-N`, and stops the host. Returns their names.
async fn converge(stage: &Stage, workload: Workload, count: usize) -> Result<Vec<String>> {
    let names = Vec::from_iter((0..count).map(|number| format!("web-{number}")));
    for name in &names {
        let source = name.replace("web", "source");
        stage.apply(workload.source(&source, "first")).await?;
        stage.apply(workload.watched(name, &source)).await?;
    }
    let host = stage.start(None).await?;
    stage.until_runs(&host, &names, 1).await?;
    host.world.stop().await?;
    let requests = stage.tap.take();
    let writes = requests.iter().filter(|line| line.starts_with("patch"));
    ensure!(writes.count() >= count, "too few writes: {requests:?}");
    Ok(names)
}

/// Returns the requests since the last call, except those with these verbs.
fn requests_except(stage: &Stage, verbs: &[&str]) -> Vec<String> {
    let mut requests = stage.tap.take();
    requests.retain(|line| !verbs.iter().any(|verb| line.starts_with(verb)));
    requests
}

async fn check_reloader(cluster: Option<&Cluster>, count: usize) -> Result<()> {
    let workload = Workload::Reloader;
    let stage = Stage::new(cluster, "changes", workload, &json!({})).await?;
    let names = converge(&stage, workload, count).await?;
    let host = stage.start(None).await?;
    stage.until_runs(&host, &names, 1).await?;
    stage.tap.take();
    let runs = host.runs.runs().len();

    // Events arrive in order, so the rollout shows that the host has seen the unrelated changes.
    let before = stage.get(DEPLOYMENT, "web-1").await?;
    for (name, text) in [
        ("unrelated", "first"),
        ("unrelated", "second"),
        ("source-1", "second"),
    ] {
        stage.apply(workload.source(name, text)).await?;
    }
    until("the rollout", || async {
        Ok(stage.get(DEPLOYMENT, "web-1").await?["spec"] != before["spec"])
    })
    .await?;
    stage.until_runs(&host, &names[1..2], 2).await?;
    host.world.stop().await?;
    let requests = stage.tap.take();
    ensure!(requests == ["patch deployments/web-1"], "{requests:?}");
    let objects = BTreeSet::from_iter(
        host.runs
            .runs()
            .into_iter()
            .skip(runs)
            .map(|run| run.object),
    );
    ensure!(
        objects == BTreeSet::from(["changes/web-1".to_owned()]),
        "{objects:?}"
    );
    Ok(())
}

/// Returns the requests for converged objects during a restart, a resync and a hand-over. Leaves out watches, and the lists of a host
/// that takes objects over.
async fn requests_at_rest(
    cluster: Option<&Cluster>,
    workload: Workload,
    mut patch: Value,
    count: usize,
) -> Result<[Vec<String>; 3]> {
    patch["watch"] = json!({"resyncPeriod": "3s"});
    // This field holds the text of objects. In a real cluster, `kind` and `apiVersion` swap places between a watch and a list.
    if cluster.is_some() && matches!(workload, Workload::Requests) {
        patch["parameters"] = json!({"remedy": {"status": {"results": null}}});
    }
    let mut stage = Stage::new(
        cluster,
        &format!("{workload:?}").to_lowercase(),
        workload,
        &patch,
    )
    .await?;
    let names = converge(&stage, workload, count).await?;
    let first = stage.start(Some("first")).await?;
    stage.until_runs(&first, &names, 1).await?;
    let restart = requests_except(&stage, &["list", "watch"]);

    stage.until_runs(&first, &names, 2).await?;
    // Members are listed after the first run of their set.
    let mut resync = requests_except(&stage, &["list", "watch"]);
    stage.until_runs(&first, &names, 3).await?;
    resync.extend(requests_except(&stage, &["watch"]));

    // A host that stops ends its watches first, so its last runs use the server.
    stage.renew_tap();
    let second = stage.start(Some("second")).await?;
    second.world.settled(&[]).await?;
    first.world.stop().await?;
    stage.until_runs(&second, &names, 1).await?;
    let hand_over = requests_except(&stage, &["list", "watch"]);
    second.world.stop().await?;
    Ok([restart, resync, hand_over])
}

async fn check_at_rest(cluster: Option<&Cluster>, count: usize) -> Result<()> {
    let checks =
        Workload::ALL.map(|workload| requests_at_rest(cluster, workload, json!({}), count));
    let results = join_all(checks).await;
    let is_quiet = results.iter().all(|result| {
        result
            .as_ref()
            .is_ok_and(|requests| requests.iter().all(Vec::is_empty))
    });
    ensure!(is_quiet, "{:?}: {results:?}", Workload::ALL);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn an_unrelated_change_is_free_and_a_referenced_change_costs_one_request() -> Result<()> {
    check_reloader(None, 50).await
}

#[tokio::test(start_paused = true)]
async fn converged_objects_need_only_lists_and_watches() -> Result<()> {
    check_at_rest(None, 12).await
}

#[tokio::test(start_paused = true)]
async fn without_the_cache_converged_objects_need_requests() -> Result<()> {
    for workload in Workload::ALL {
        let requests = requests_at_rest(None, workload, json!({"cache": null}), 2).await;
        let requests = requests.with_context(|| format!("{workload:?}"))?;
        ensure!(
            requests.iter().all(|sent| !sent.is_empty()),
            "{workload:?}: {requests:?}"
        );
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn the_upkeep_of_a_converged_machine_writes_nothing() -> Result<()> {
    let requests = requests_at_rest(None, Workload::Requests, read("machine.yaml")?, 2).await?;
    // A machine loads its state from the server.
    let is_load = |line: &String| line.starts_with("get sites/");
    ensure!(requests.iter().flatten().all(is_load), "{requests:?}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_counts_hold_under_the_printed_roles() -> Result<()> {
    let cluster = Cluster::private(&ControlPlaneOptions::API).await;
    for definition in definitions() {
        apply(&cluster.client, &definition).await?;
    }
    let reloader = check_reloader(Some(&cluster), 12).await;
    check_at_rest(Some(&cluster), 3).await.and(reloader)
}
