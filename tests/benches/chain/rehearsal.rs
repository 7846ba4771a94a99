//! The time and the requests to rehearse a change of every object, beside those to make it, on a real control plane.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use configurator_cluster::objects::text;
use configurator_core::run::Run;
use configurator_host::observer::{RunEnd, RunObserver};
use configurator_tests::configurator::scripted;
use configurator_tests::controlplane::{ControlPlane, ControlPlaneOptions};
use configurator_tests::world::{World, apply};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use kube::Client;
use serde_json::{Value, json};

use crate::measure::median;
use crate::row;

const OWNERS: usize = 1_000;
const ROUNDS: usize = 3;
const TIMEOUT: Duration = Duration::from_secs(600);

#[derive(Clone, Default)]
struct FinishedRuns(Arc<AtomicUsize>);

impl RunObserver for FinishedRuns {
    fn on_run_end(&self, _: &Run, end: &RunEnd) {
        self.0.fetch_add(
            usize::from(matches!(end, RunEnd::Finished(_))),
            Ordering::Relaxed,
        );
    }
}

/// Returns an operator with three members for each owner. One of them has the version.
fn operator(version: usize, approved: &Value) -> Value {
    let entry = |name: &str, value: usize| json!({"name": name, "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": format!("{{name}}-{name}")}, "data": {"version": value.to_string()}}});
    let watch = json!({"apiVersion": "v1", "kind": "ConfigMap", "namespaces": ["default"], "labelSelector": {"matchLabels": {"owner": "yes"}}});
    let rule = json!({"apiGroups": [""], "resources": ["configmaps"], "namespaces": ["default"], "verbs": ["get", "apply", "delete", "watch"]});
    let script =
        json!({"desired": {"entries": [entry("a", version), entry("b", 0), entry("c", 0)]}});
    let mut operator = scripted("rehearsed", watch, script, json!({"kubernetes": [rule]}));
    operator["spec"]["sets"] = json!({});
    operator["spec"]["module"]["rollout"] =
        json!({"rehearse": {"holdOn": ["Update"]}, "approved": approved});
    operator
}

async fn until<T>(mut check: impl AsyncFnMut() -> Result<Option<T>>) -> Result<T> {
    let start = Instant::now();
    loop {
        if let Some(found) = check().await? {
            return Ok(found);
        }
        ensure!(start.elapsed() < TIMEOUT, "the host has not finished");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

pub async fn measure(figures: &mut Vec<(String, f64)>) -> Result<()> {
    let plane = ControlPlane::start(&ControlPlaneOptions::default()).await?;
    let mut servers = plane.info().servers().await?;
    let (client, requests, runs) = (
        servers.cluster.client.clone(),
        Arc::<AtomicUsize>::default(),
        FinishedRuns::default(),
    );
    let (inner, counter) = (client.clone(), requests.clone());
    let counting = tower::service_fn(move |request| {
        counter.fetch_add(1, Ordering::Relaxed);
        let inner = inner.clone();
        async move { inner.send(request).await }
    });
    servers.cluster = Client::new(counting, "default").into();
    // With the cluster store, the count includes the host's records.
    let world = World::start_on(servers.with_cluster_store("kube-system"), |builder| {
        builder.observer(runs.clone())
    })
    .await?;
    apply(&client, &operator(0, &Value::Null)).await?;
    let owner = async |number| {
        let metadata = json!({"namespace": "default", "name": format!("owner-{number}"), "labels": {"owner": "yes"}});
        apply(
            &client,
            &json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata}),
        )
        .await
    };
    stream::iter(0..OWNERS)
        .map(owner)
        .buffer_unordered(8)
        .try_collect::<()>()
        .await?;
    let all_have_run = async || Ok((runs.0.load(Ordering::Relaxed) >= OWNERS).then_some(()));
    until(all_have_run).await?;
    let configurators = configurator_cluster::objects::api(
        &client,
        "configurator.dev/v1alpha1",
        "ClusterConfigurator",
        "",
    )
    .await?;
    let mut samples = [const { Vec::new() }; 4];
    for version in 1..=ROUNDS {
        tokio::time::sleep(Duration::from_secs(5)).await;
        let cost = |start: Instant| {
            [
                start.elapsed().as_secs_f64(),
                requests.swap(0, Ordering::Relaxed) as f64 / OWNERS as f64,
            ]
        };
        cost(Instant::now());
        let start = Instant::now();
        apply(&client, &operator(version, &Value::Null)).await?;
        let rollout = until(async || {
            let rollout = configurators.get("rehearsed").await?.data["status"]["rollout"].take();
            Ok((rollout["stage"] == "Held").then_some(rollout))
        });
        let (rollout, rehearsal) = (rollout.await?, cost(start));
        ensure!(
            rollout["rehearsal"]["effects"][0]["objects"] == OWNERS,
            "{rollout}"
        );
        runs.0.store(0, Ordering::Relaxed);
        let approval = format!(
            "{}..{}",
            text(&rollout, "/from"),
            text(&rollout, "/revision")
        );
        apply(&client, &operator(version, &json!(approval))).await?;
        // An approval repeats the rehearsal, which is no part of the change.
        until(async || {
            let status = configurators.get("rehearsed").await?.data["status"].take();
            Ok((status["rollout"]["stage"] == "Promoted").then_some(()))
        })
        .await?;
        let start = Instant::now();
        cost(start);
        until(all_have_run).await?;
        for (samples, figure) in samples
            .iter_mut()
            .zip(rehearsal.into_iter().chain(cost(start)))
        {
            samples.push(figure);
        }
    }
    let [seconds, requests, changing_seconds, changing_requests] = samples.map(median);
    row(
        &format!("rehearsing {OWNERS} objects"),
        &format!("{seconds:.1} s, {requests:.1} requests for each"),
    );
    row(
        "changing them",
        &format!("{changing_seconds:.1} s, {changing_requests:.1} requests for each"),
    );
    figures.push(("rehearsal time ratio".into(), seconds / changing_seconds));
    figures.push((
        "rehearsal request ratio".into(),
        requests / changing_requests,
    ));
    world.kill().await
}
