//! The simulated workloads, compared with a real kube-controller-manager and KWOK (Kubernetes WithOut Kubelet).

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use configurator_host::workloads::install;
use configurator_tests::applications::{KUBE_PROMETHEUS, ONLINE_BOUTIQUE, Time, exercise};
use configurator_tests::workloads;
use configurator_tests::world::World;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use k8s_openapi::api::apps::v1::Deployment;
use kube::Api;
use kube::runtime::{WatchStreamExt as _, watcher};
use serde_json::json;

use crate::measure::{median, peak_resident_bytes};
use crate::row;

const NODES: usize = 500;
const DEPLOYMENTS: usize = 50;
const REPLICAS: i32 = 100;
const ROUNDS: usize = 5;
const TIMEOUT: Duration = Duration::from_secs(600);

/// Measures the simulation and the real control plane. The time of the simulation includes its startup. The time of the real control plane
/// excludes its startup.
pub async fn measure(figures: &mut Vec<(String, f64)>) -> Result<()> {
    let start = Instant::now();
    let world = World::start().await?;
    install(&world.client).await?;
    deploy(&world).await?;
    let simulated = start.elapsed().as_secs_f64();
    let memory = peak_resident_bytes()? as f64 / f64::from(1 << 20);
    row(
        &format!("{DEPLOYMENTS} Deployments of {REPLICAS} Pods on {NODES} Nodes"),
        &format!("{simulated:.1} s, {memory:.0} MiB at the peak"),
    );
    world.kill().await?;

    let (_plane, world) = workloads::real().await?;
    let start = Instant::now();
    deploy(&world).await?;
    let real = start.elapsed().as_secs_f64();
    row(
        "the same with kube-controller-manager and KWOK",
        &format!("{real:.1} s"),
    );
    figures.push(("workloads start to ready, s".into(), simulated));
    figures.push(("workloads peak memory, MiB".into(), memory));
    figures.push(("workloads speed ratio to kwok".into(), real / simulated));
    world.kill().await
}

/// Measures real applications, from the start of the cluster through the applies and three rollouts to the end of a drain.
pub fn in_virtual_time(figures: &mut Vec<(String, f64)>) -> Result<()> {
    if std::env::var_os(configurator_tiers::DATA).is_none() {
        eprintln!(
            "left out: the applications, which need {}",
            configurator_tiers::DATA
        );
        return Ok(());
    }
    for application in [ONLINE_BOUTIQUE, KUBE_PROMETHEUS] {
        let (mut setups, mut totals) = (Vec::new(), Vec::new());
        for _ in 0..ROUNDS {
            let runtime = tokio::runtime::Builder::new_current_thread()
                .enable_all()
                .start_paused(true)
                .build()?;
            let elapsed = runtime.block_on(exercise(&application, Time::Virtual))?;
            setups.push(elapsed.setup.as_secs_f64());
            totals.push(elapsed.total.as_secs_f64());
        }

        let (name, setup, total) = (application.name, median(setups), median(totals));
        row(
            &format!("{name} in virtual time"),
            &format!("{total:.2} s, including {setup:.2} s to start and apply"),
        );
        figures.push((format!("{name} in virtual time, s"), total));
    }
    Ok(())
}

/// Creates the Nodes and Deployments, and waits until all Pods are ready.
async fn deploy(world: &World) -> Result<()> {
    let nodes = (0..NODES).map(|number| json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": format!("node-{number}")}}));
    let deployments = (0..DEPLOYMENTS).map(|number| {
        let name = format!("web-{number}");
        let pod = json!({"metadata": {"labels": {"app": name}}, "spec": {"containers": [{"name": "main", "image": "web"}]}});
        json!({
            "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name, "namespace": "default"},
            "spec": {"replicas": REPLICAS, "selector": {"matchLabels": {"app": name}}, "template": pod},
        })
    });
    let applies =
        stream::iter(nodes.chain(deployments)).map(async |object| world.apply(&object).await);
    applies.buffered(8).try_collect::<()>().await?;
    let api: Api<Deployment> = Api::all(world.client.clone());
    let mut changes = watcher(api, watcher::Config::default())
        .applied_objects()
        .boxed();
    let mut ready = BTreeSet::new();
    while ready.len() < DEPLOYMENTS {
        let deployment = tokio::time::timeout(TIMEOUT, changes.next())
            .await?
            .context("the watch ended")??;
        if deployment.status.and_then(|status| status.ready_replicas) == Some(REPLICAS) {
            ready.insert(deployment.metadata.name);
        }
    }
    Ok(())
}
