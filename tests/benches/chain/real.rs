//! The chain of pod-config on real servers, and a bare loop that sends the same requests.

mod bare;
mod host;
pub mod request_logs;

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use configurator_tests::controlplane::{ControlPlane, ControlPlaneOptions};
use configurator_tests::guests;
use futures::{StreamExt as _, TryStreamExt as _};
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{Namespace, Node, Pod};
use kube::Client;
use kube::api::{Api, PostParams};
use serde_json::{Value, json};

use self::bare::BareClient;
use self::host::Host;
use self::request_logs::RequestLogs;
use crate::measure::{cpu_time, median};
use crate::row;

/// The number of Pods that each side (the host and the bare loop) processes per round.
const PODS: usize = 200;
const ROUNDS: usize = 25;
const NODES: usize = 10;
const CONCURRENCY: usize = 32;
const PREFIX: &str = "config.configurator.dev/";
const TIMEOUT: Duration = Duration::from_secs(120);
/// The duration of the measurement of the idle host.
const IDLE_TIME: Duration = Duration::from_secs(10);
const SIDES: [&str; 2] = ["host", "bare"];

/// The time a side took from the start of its first run to the end of its last.
struct Timing {
    wall: Duration,
    cpu: Duration,
}

/// The number of requests that the servers received, by kind of request.
type RequestCounts = BTreeMap<String, usize>;

/// Measures both sides alternately on the same servers.
pub async fn measure(figures: &mut Vec<(String, f64)>) -> Result<()> {
    let plane = ControlPlane::start(&ControlPlaneOptions::default()).await?;
    let info = plane.info();
    // Creating the first secret store installs the TLS provider for the process.
    let client = info.servers().await?.cluster.client;
    // Create all objects before measuring, so that the servers have no other work.
    for side in SIDES {
        nodes(&client, side).await?;
        for round in 0..=ROUNDS {
            create_pods(&client, side, round).await?;
        }
        eprintln!("bench: {side}: created {} Pods", (ROUNDS + 1) * PODS);
    }
    let bare = BareClient::connect(info).await?;
    let host = Host::start(info).await?;
    let mut logs = RequestLogs::new(info, bare.etcd.clone());
    let mut rounds = [Vec::new(), Vec::new()];
    // The first round opens connections and fills caches.
    for round in 0..=ROUNDS {
        let mut counts = [RequestCounts::new(), RequestCounts::new()];
        // Alternate the order, because the side that runs first sees emptier servers.
        let order = if round % 2 == 0 { [0, 1] } else { [1, 0] };
        for side in order {
            let namespace = namespace(SIDES[side], round);
            logs.read().await?;
            let timing = match side {
                0 => host.process_namespace(&namespace).await?,
                _ => bare.process_namespace(&namespace).await?,
            };
            counts[side] = logs.read().await?;
            if round > 0 {
                rounds[side].push(timing);
            }
        }
        let [by_host, by_bare] = &counts;
        eprintln!("bench: round {round}: host {by_host:?}");
        eprintln!("bench: round {round}: bare {by_bare:?}");
        for (kind, bare) in by_bare {
            let host = by_host.get(kind).copied().unwrap_or_default();
            ensure!(
                kind.starts_with("etcd") || host == *bare,
                "the request counts differ for {kind}: the host sent {host}, the bare loop {bare}"
            );
        }
    }
    let idle_cpu = cpu_time();
    tokio::time::sleep(IDLE_TIME).await;
    let idle_cpu = (cpu_time() - idle_cpu).as_secs_f64() / IDLE_TIME.as_secs_f64();
    host.world.kill().await?;
    // The host is idle while the bare loop runs, so subtract its idle CPU time.
    let cost = |side: usize, timing: &Timing| {
        let host_idle_cpu = if side == 1 {
            idle_cpu * timing.wall.as_secs_f64()
        } else {
            0.0
        };
        (timing.cpu.as_secs_f64() - host_idle_cpu) * 1e6 / PODS as f64
    };
    let rate = |timing: &Timing| PODS as f64 / timing.wall.as_secs_f64();
    for (round, (host, bare)) in rounds[0].iter().zip(&rounds[1]).enumerate() {
        eprintln!(
            "bench: round {}: host {:.0} runs/s, {:.0} CPU-µs per run; bare {:.0} runs/s, {:.0} CPU-µs per run",
            round + 1,
            rate(host),
            cost(0, host),
            rate(bare),
            cost(1, bare),
        );
    }
    // Both sides of a round ran under roughly the same background load.
    let ratio = |metric: &dyn Fn(usize, &Timing) -> f64| {
        let pairs = rounds[0].iter().zip(&rounds[1]);
        median(
            pairs
                .map(|(host, bare)| metric(0, host) / metric(1, bare))
                .collect(),
        )
    };
    figures.push((
        "throughput ratio to bare loop".into(),
        ratio(&|_, timing| rate(timing)),
    ));
    figures.push(("cpu ratio to bare loop".into(), ratio(&cost)));
    let names = [
        "the chain on real servers",
        "a bare loop that sends the same requests",
    ];
    for (side, name) in names.into_iter().enumerate() {
        let rate = median(rounds[side].iter().map(rate).collect());
        let cost = median(
            rounds[side]
                .iter()
                .map(|timing| cost(side, timing))
                .collect(),
        );
        row(name, &format!("{rate:.0} runs/s, {cost:.0} CPU-µs per run"));
    }
    row(
        "the idle host",
        &format!("{:.1} CPU-ms per second", idle_cpu * 1e3),
    );
    Ok(())
}

fn namespace(side: &str, round: usize) -> String {
    format!("{side}-{round}")
}

/// Creates the Nodes of a side.
async fn nodes(client: &Client, side: &str) -> Result<()> {
    let nodes: Api<Node> = Api::all(client.clone());
    for number in 0..NODES {
        let node = json!({"metadata": {
            "name": format!("{side}-{number}"),
            "annotations": {"config.configurator.dev/disk": "fast", "config.configurator.dev/zone": "a"},
        }});
        nodes
            .create(&PostParams::default(), &serde_json::from_value(node)?)
            .await?;
    }
    Ok(())
}

/// Creates a namespace with a Job and its Pods. No controller manages the Job, so the Pods do not change.
async fn create_pods(client: &Client, side: &str, round: usize) -> Result<()> {
    let name = &namespace(side, round);
    let pod: Value = serde_json::from_str(&std::fs::read_to_string(
        guests::workspace().join("configurators/pod-config/testdata/pod.json"),
    )?)?;
    let params = PostParams::default();
    let namespace = json!({"metadata": {"name": name, "annotations": {"config.configurator.dev/region": "north"}}});
    let namespaces: Api<Namespace> = Api::all(client.clone());
    namespaces
        .create(&params, &serde_json::from_value(namespace)?)
        .await?;
    let jobs: Api<Job> = Api::namespaced(client.clone(), name);
    let job = json!({
        "metadata": {"name": "web", "annotations": {"config.configurator.dev/cache": "1Gi"}},
        "spec": {
            "managedBy": "example.com/nobody",
            "template": {"spec": {"restartPolicy": "Never", "containers": [{"name": "c", "image": "i"}]}},
        },
    });
    let job = jobs.create(&params, &serde_json::from_value(job)?).await?;
    let owner = job.metadata.uid.context("a uid")?;
    let pods: Api<Pod> = Api::namespaced(client.clone(), name);
    futures::stream::iter(0..PODS)
        .map(|number| {
            let mut pod = pod.clone();
            pod["metadata"]["name"] = json!(format!("web-{number}"));
            pod["metadata"]["namespace"] = json!(name);
            pod["metadata"]["ownerReferences"] = json!([{
                "apiVersion": "batch/v1", "kind": "Job", "name": "web", "uid": owner, "controller": true,
            }]);
            pod["spec"]["nodeName"] = json!(format!("{side}-{}", number % NODES));
            for set_by_the_server in ["uid", "resourceVersion", "creationTimestamp", "generation", "managedFields", "generateName"] {
                pod["metadata"].as_object_mut().unwrap().remove(set_by_the_server);
            }
            let (pods, params) = (pods.clone(), params.clone());
            async move {
                pods.create(&params, &serde_json::from_value(pod)?).await?;
                Ok::<(), anyhow::Error>(())
            }
        })
        .buffer_unordered(64)
        .try_collect::<()>()
        .await
}
