//! The chain of pod-config on real servers, and a bare loop that sends the same requests.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{Read as _, Seek as _, SeekFrom};
use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use configurator_core::handler::{CallFault, HandlerOutput};
use configurator_core::run::{Call, Finish, Run};
use configurator_host::observer::{RunEnd, RunObserver};
use configurator_tests::controlplane::{ConnectionInfo, ControlPlane, ControlPlaneOptions};
use configurator_tests::guests;
use configurator_tests::world::World;
use etcd_client::{
    Client as Etcd, Compare, CompareOp, GetOptions, KvClient, Txn, TxnOp, TxnOpResponse,
};
use futures::{StreamExt as _, TryStreamExt as _};
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{ConfigMap, Namespace, Node, Pod};
use kube::api::{Api, Patch, PatchParams, PostParams};
use kube::runtime::watcher::{self, Event, watcher};
use kube::{Client, ResourceExt as _};
use serde_json::{Value, json};
use tokio::sync::{Notify, Semaphore};

use crate::measure::{cpu_time, median};
use crate::row;

/// The number of Pods per side and round.
const PODS: usize = 200;
const ROUNDS: usize = 25;
const NODES: usize = 10;
const CONCURRENCY: usize = 32;
const PREFIX: &str = "config.configurator.dev/";
const TIMEOUT: Duration = Duration::from_secs(120);
/// How long the idle host is measured.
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
    let bare = Bare::connect(info).await?;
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

// ---- Requests that the servers received ----

/// A reader for the unread part of the servers' own request logs.
struct RequestLogs {
    kubernetes: Log,
    vault: Log,
    etcd: KvClient,
    revision: i64,
}

impl RequestLogs {
    fn new(info: &ConnectionInfo, etcd: KvClient) -> Self {
        Self {
            kubernetes: Log::new(&info.kubernetes.audit),
            vault: Log::new(&info.vault.audit),
            etcd,
            revision: 0,
        }
    }

    /// Returns the number of requests of each kind that each server received since the last call.
    async fn read(&mut self) -> Result<RequestCounts> {
        let mut counts = RequestCounts::new();
        for line in self.kubernetes.read()?.lines() {
            // Skip the setup requests. They are long and account for most of the log.
            if line.contains(r#""verb":"create""#) {
                continue;
            }
            let Ok(event) = serde_json::from_str::<Value>(line) else {
                continue;
            };
            let object_ref = |field: &str| event["objectRef"][field].as_str().unwrap_or_default();
            let verb = event["verb"].as_str().unwrap_or_default();
            let is_from_run = match object_ref("resource") {
                "nodes" | "jobs" => verb == "get",
                "namespaces" => verb == "get" && object_ref("name") != "kube-system",
                "configmaps" => object_ref("name").starts_with("web-"),
                _ => false,
            };
            if is_from_run && event["stage"] == "ResponseComplete" {
                *counts
                    .entry(format!("{verb} {}", object_ref("resource")))
                    .or_default() += 1;
            }
        }
        for line in self.vault.read()?.lines() {
            let Ok(event) = serde_json::from_str::<Value>(line) else {
                continue;
            };
            let path = event["request"]["path"].as_str().unwrap_or_default();
            if event["type"] == "response" && path.starts_with("secret/data/") {
                let operation = event["request"]["operation"].as_str().unwrap_or_default();
                *counts.entry(format!("vault {operation}")).or_default() += 1;
            }
        }
        let reply = self.etcd.get("nothing", None).await?;
        let revision = reply.header().map_or(0, |header| header.revision());
        let previous = std::mem::replace(&mut self.revision, revision);
        counts.insert(
            "etcd revisions".into(),
            usize::try_from(revision - previous)?,
        );
        Ok(counts)
    }
}

/// A file to which lines are appended.
struct Log {
    path: PathBuf,
    read: u64,
}

impl Log {
    fn new(path: impl Into<PathBuf>) -> Self {
        let path = path.into();
        Self { path, read: 0 }
    }

    /// Returns the complete lines added since the last read.
    fn read(&mut self) -> Result<String> {
        let mut file = File::open(&self.path)?;
        file.seek(SeekFrom::Start(self.read))?;
        let mut text = String::new();
        file.read_to_string(&mut text)?;
        text.truncate(text.rfind('\n').map_or(0, |last| last + 1));
        self.read += text.len() as u64;
        Ok(text)
    }
}

// ---- The host ----

/// Records when the first run started and when the last one ended.
#[derive(Default)]
struct Stopwatch {
    started_at: Mutex<Option<(Instant, Duration)>>,
    ended: AtomicUsize,
    timing: Mutex<Option<Timing>>,
    done: Notify,
}

impl Stopwatch {
    fn start(&self) {
        let mut started_at = self.started_at.lock().unwrap();
        started_at.get_or_insert_with(|| (Instant::now(), cpu_time()));
    }

    fn end(&self) {
        if self.ended.fetch_add(1, Ordering::Relaxed) + 1 == PODS {
            let (wall, cpu) = self.started_at.lock().unwrap().unwrap();
            *self.timing.lock().unwrap() = Some(Timing {
                wall: wall.elapsed(),
                cpu: cpu_time() - cpu,
            });
            self.done.notify_one();
        }
    }

    async fn timing(&self) -> Result<Timing> {
        tokio::time::timeout(TIMEOUT, self.done.notified())
            .await
            .with_context(|| format!("only {:?} runs ended", self.ended))?;
        self.timing
            .lock()
            .unwrap()
            .take()
            .context("no timing was recorded")
    }
}

/// The stopwatch of the current round.
#[derive(Clone, Default)]
struct StopwatchObserver(Arc<Mutex<Arc<Stopwatch>>>);

impl StopwatchObserver {
    fn stopwatch(&self) -> Arc<Stopwatch> {
        self.0.lock().unwrap().clone()
    }
}

impl RunObserver for StopwatchObserver {
    fn after_call(&self, _: &Run, _: &Call, _: &Result<HandlerOutput, CallFault>) {
        self.stopwatch().start();
    }

    fn on_run_end(&self, _: &Run, end: &RunEnd) {
        match end {
            RunEnd::Finished(Finish::Succeeded) => self.stopwatch().end(),
            other => eprintln!("bench: a run did not succeed: {other:?}"),
        }
    }
}

struct Host {
    world: World,
    current: StopwatchObserver,
}

impl Host {
    async fn start(info: &ConnectionInfo) -> Result<Self> {
        let current = StopwatchObserver::default();
        let observer = current.clone();
        let servers = info.servers().await?;
        let world = World::start_on(servers, |builder| builder.observer(observer)).await?;
        Ok(Self { world, current })
    }

    /// Runs the host on the Pods of a namespace.
    async fn process_namespace(&self, namespace: &str) -> Result<Timing> {
        let stopwatch = Arc::new(Stopwatch::default());
        *self.current.0.lock().unwrap() = stopwatch.clone();
        self.world
            .configure("pod-config", |object| {
                object["metadata"]["name"] = json!(namespace);
                object["spec"]["concurrency"] = json!(CONCURRENCY);
                object["spec"]["watch"]["namespaces"] = json!([namespace]);
            })
            .await?;
        let timing = stopwatch.timing().await?;
        self.world.settled(&[namespace]).await?;
        Ok(timing)
    }
}

// ---- The bare loop ----

/// A client that sends the same requests without a host.
#[derive(Clone)]
struct Bare {
    client: Client,
    etcd: KvClient,
    vault: reqwest::Client,
    url: String,
    token: String,
}

impl Bare {
    async fn connect(info: &ConnectionInfo) -> Result<Self> {
        let ca = std::fs::read(&info.ca)?;
        Ok(Self {
            client: info.client().await?,
            etcd: Etcd::connect(&info.store.endpoints, Some(info.etcd_tls()?))
                .await?
                .kv_client(),
            vault: reqwest::Client::builder()
                .http1_only()
                .no_proxy()
                .tls_certs_only(reqwest::Certificate::from_pem_bundle(&ca)?)
                .build()?,
            url: info.vault.url.clone(),
            token: info.vault.token.clone(),
        })
    }

    /// Watches the Pods and sends the requests for each one.
    async fn process_namespace(&self, namespace: &str) -> Result<Timing> {
        let stopwatch = Arc::new(Stopwatch::default());
        let permits = Arc::new(Semaphore::new(CONCURRENCY));
        let api: Api<Pod> = Api::namespaced(self.client.clone(), namespace);
        let watching = async {
            let mut events =
                std::pin::pin!(watcher(api, watcher::Config::default().streaming_lists()));
            while let Some(event) = events.next().await {
                let (Event::InitApply(pod) | Event::Apply(pod)) = event? else {
                    continue;
                };
                let permit = permits.clone().acquire_owned().await?;
                let (bare, stopwatch) = (self.clone(), stopwatch.clone());
                tokio::spawn(async move {
                    stopwatch.start();
                    match bare.run(&pod).await {
                        Ok(()) => stopwatch.end(),
                        Err(error) => eprintln!("bench: a bare run failed: {error:#}"),
                    }
                    drop(permit);
                });
            }
            anyhow::bail!("the watch ended")
        };
        tokio::select! {
            timing = stopwatch.timing() => timing,
            ended = watching => ended,
        }
    }

    async fn run(&self, pod: &Pod) -> Result<()> {
        let (namespace, name) = (pod.namespace().unwrap_or_default(), pod.name_any());
        let uid = pod.uid().unwrap_or_default();
        let keys = Keys::of(&namespace, &name);
        // Send the reads concurrently.
        let nodes: Api<Node> = Api::all(self.client.clone());
        let namespaces: Api<Namespace> = Api::all(self.client.clone());
        let jobs: Api<Job> = Api::namespaced(self.client.clone(), &namespace);
        let node_name = pod.spec.as_ref().and_then(|spec| spec.node_name.as_deref());
        let (namespace_object, node, job, entry) = tokio::join!(
            namespaces.get(&namespace),
            nodes.get(node_name.unwrap_or_default()),
            jobs.get("web"),
            self.read(vec![TxnOp::get(keys.entry.as_str(), None)]),
        );
        ensure!(entry?.revisions.is_empty(), "the entry already exists");
        let mut config = BTreeMap::new();
        for layer in [
            namespace_object?.metadata.annotations,
            node?.metadata.annotations,
            job?.metadata.annotations,
            pod.metadata.annotations.clone(),
        ] {
            for (key, value) in layer.unwrap_or_default() {
                if let Some(key) = key.strip_prefix(PREFIX) {
                    config.insert(key.to_owned(), value);
                }
            }
        }
        // Write the ledger record before the first side effect.
        let record = json!({"namespace": namespace, "name": name}).to_string();
        let record = TxnOp::put(format!("bare/ledger/{uid}"), record, None);
        self.etcd.clone().txn(Txn::new().and_then([record])).await?;
        // Send the writes concurrently.
        let (stored, secret, config_map) = tokio::join!(
            self.store(&keys, &uid, &config),
            self.secret(&namespace, &name),
            self.config_map(&namespace, &name, &uid, &config),
        );
        stored?;
        secret?;
        config_map
    }

    async fn read(&self, reads: Vec<TxnOp>) -> Result<Snapshot> {
        let reply = self.etcd.clone().txn(Txn::new().and_then(reads)).await?;
        let mut revisions = BTreeMap::new();
        for response in reply.op_responses() {
            if let TxnOpResponse::Get(found) = response {
                for pair in found.kvs() {
                    revisions.insert(pair.key_str()?.to_owned(), pair.mod_revision());
                }
            }
        }
        let revision = reply.header().map_or(0, |header| header.revision());
        Ok(Snapshot {
            revisions,
            revision,
        })
    }

    /// Writes in one transaction, which succeeds only if none of the keys it read have changed.
    async fn store(&self, keys: &Keys, uid: &str, config: &BTreeMap<String, String>) -> Result<()> {
        let limit = i64::try_from(config.len())? + 3;
        let layer = GetOptions::new().with_prefix().with_limit(limit);
        let mut single = vec![keys.entry.clone(), keys.index.clone(), keys.leaf.clone()];
        single.extend(config.keys().map(|key| format!("{}{key}", keys.app_conf)));
        let mut reads = vec![TxnOp::get(keys.app_conf.as_str(), Some(layer))];
        reads.extend(single.iter().map(|key| TxnOp::get(key.as_str(), None)));
        let snapshot = self.read(reads.clone()).await?;
        let mut conditions: Vec<Compare> = single
            .iter()
            .map(|key| {
                let revision = snapshot.revisions.get(key).copied().unwrap_or_default();
                Compare::mod_revision(key.as_str(), CompareOp::Equal, revision)
            })
            .collect();
        let unchanged = Compare::mod_revision(
            keys.app_conf.as_str(),
            CompareOp::Less,
            snapshot.revision + 1,
        );
        conditions.push(unchanged.with_prefix());
        let sources: BTreeMap<&String, &str> = config.keys().map(|key| (key, "pod")).collect();
        let value = json!({"config": config, "from": sources, "index": keys.index}).to_string();
        let entry = json!({"uid": uid, "value": value}).to_string();
        let mut writes = vec![
            TxnOp::put(keys.entry.as_str(), entry, None),
            TxnOp::put(keys.leaf.as_str(), "{}", None),
        ];
        if !snapshot.revisions.contains_key(&keys.index) {
            writes.push(TxnOp::put(keys.index.as_str(), "{}", None));
        }
        for (key, value) in config {
            writes.push(TxnOp::put(
                format!("{}{key}", keys.app_conf),
                value.as_str(),
                None,
            ));
        }
        let txn = Txn::new().when(conditions).and_then(writes).or_else(reads);
        let reply = self.etcd.clone().txn(txn).await?;
        if !reply.succeeded() {
            // Another Pod created the index first. Retry, as the host does.
            return Box::pin(self.store(keys, uid, config)).await;
        }
        Ok(())
    }

    /// Creates a secret if it does not exist.
    async fn secret(&self, namespace: &str, name: &str) -> Result<()> {
        let url = format!("{}/v1/secret/data/bare-{namespace}.{name}", self.url);
        let token = ("X-Vault-Token", self.token.as_str());
        let found = self.vault.get(&url).header(token.0, token.1).send().await?;
        ensure!(
            found.status() == 404,
            "the secret already exists: {}",
            found.status()
        );
        let _: Value = serde_json::from_slice(&found.bytes().await?)?;
        let value = json!("0123456789012345678901234567890123456789012").to_string();
        let body = json!({"options": {"cas": 0}, "data": {"json": value}}).to_string();
        let written = self
            .vault
            .post(&url)
            .header(token.0, token.1)
            .header("Content-Type", "application/json")
            .body(body)
            .send()
            .await?;
        ensure!(written.status().is_success(), "{}", written.status());
        let _: Value = serde_json::from_slice(&written.bytes().await?)?;
        Ok(())
    }

    async fn config_map(
        &self,
        namespace: &str,
        name: &str,
        uid: &str,
        config: &BTreeMap<String, String>,
    ) -> Result<()> {
        let config_map_name = format!("{name}-config");
        let body = json!({
            "apiVersion": "v1", "kind": "ConfigMap",
            "metadata": {
                "namespace": namespace, "name": config_map_name,
                "labels": {"app.kubernetes.io/managed-by": "bare"},
                "ownerReferences": [{"apiVersion": "v1", "kind": "Pod", "name": name, "uid": uid}],
            },
            "data": config,
        });
        let api: Api<ConfigMap> = Api::namespaced(self.client.clone(), namespace);
        api.patch(
            &config_map_name,
            &PatchParams::apply("bare"),
            &Patch::Apply(&body),
        )
        .await?;
        Ok(())
    }
}

/// The etcd keys of a Pod.
struct Keys {
    entry: String,
    /// A prefix.
    app_conf: String,
    index: String,
    leaf: String,
}

impl Keys {
    fn of(namespace: &str, name: &str) -> Self {
        let index = format!("bare/two/pods.{namespace}.Job.web");
        Self {
            entry: format!("bare/resources/pod/{namespace}/{name}"),
            app_conf: format!("bare/appconf/{namespace}/{name}/"),
            leaf: format!("{index}/{name}"),
            index,
        }
    }
}

/// A snapshot at one revision, with the revision at which each key was last written.
struct Snapshot {
    revisions: BTreeMap<String, i64>,
    revision: i64,
}
