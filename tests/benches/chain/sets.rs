//! Sets of objects, compared with clients that send the same objects directly.

pub mod real;

use std::collections::HashMap;
use std::fmt::Display;
use std::fs::File;
use std::future::Future;
use std::io::Write as _;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use configurator_core::run::{Finish, Run};
use configurator_host::observer::{RunEnd, RunObserver};
use configurator_tests::configurator::scripted;
use configurator_tests::world::{StoreLocation, World};
use futures::{StreamExt as _, TryStreamExt as _};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::Client;
use kube::api::{Api, Patch, PatchParams, PostParams};
use serde_json::{Value, json};
use tokio::sync::Notify;

use crate::measure::{cpu_time, median};
use crate::replay::Replay;
use crate::row;

const MEMBERS: usize = 100;
/// The number of rounds on the embedded API. It is high because a round takes only milliseconds and varies with the disk.
const EMBEDDED_ROUNDS: usize = 51;
/// The number of owner changes that do not affect the owner's set.
const TOUCHES: usize = 200;
pub const CONCURRENCY: usize = 32;
pub const NAMESPACE: &str = "sets";
const WATCHED: &str = "bench";
const TIMEOUT: Duration = Duration::from_secs(600);
/// The time for watches to catch up with the writes and for the host to become idle.
const SETTLE_TIME: Duration = Duration::from_millis(500);

/// Counts the successful runs of each owner.
#[derive(Clone, Default)]
struct Runs {
    ended: Arc<Mutex<HashMap<String, usize>>>,
    changed: Arc<Notify>,
}

impl RunObserver for Runs {
    fn on_run_end(&self, run: &Run, end: &RunEnd) {
        if let (RunEnd::Finished(Finish::Succeeded), [owner]) = (end, run.members()) {
            let mut ended = self.ended.lock().unwrap();
            *ended.entry(owner.key.name.clone()).or_default() += 1;
            drop(ended);
            self.changed.notify_waiters();
        }
    }
}

impl Runs {
    fn count(&self, owner: &str) -> usize {
        let ended = self.ended.lock().unwrap();
        ended.get(owner).copied().unwrap_or_default()
    }

    async fn until(
        &self,
        description: &str,
        condition: impl Fn(&HashMap<String, usize>) -> bool,
    ) -> Result<()> {
        let waiting = async {
            loop {
                let changed = self.changed.notified();
                if condition(&self.ended.lock().unwrap()) {
                    return;
                }
                changed.await;
            }
        };
        let waited = tokio::time::timeout(TIMEOUT, waiting).await;
        waited.with_context(|| format!("timed out waiting for {description}"))
    }

    async fn until_more(&self, owner: &str, before: usize) -> Result<()> {
        self.until(owner, |ended| {
            ended.get(owner).is_some_and(|ended| *ended > before)
        })
        .await
    }
}

/// A way to create the same objects.
#[derive(Debug, Clone, Copy)]
enum Side {
    Host,
    /// Sends the objects directly. On a real API, this side uses the default client of kube-rs.
    Bare,
    Replay,
    /// Creates only an owner that no host watches. This is the user's work, so the benchmark subtracts its cost from the costs of the host
    /// and the replay.
    Owner,
}

/// The cost of each round, by side.
type Costs = [Vec<f64>; 4];

/// Returns each side once per round, in a rotating order, with a unique name.
fn schedule(rounds: usize, members: usize) -> impl Iterator<Item = (Side, String)> {
    (0..rounds).flat_map(move |round| {
        let mut sides = [Side::Host, Side::Bare, Side::Replay, Side::Owner];
        sides.rotate_left(round % 4);
        sides.map(|side| (side, format!("{side:?}-{members}-{round}").to_lowercase()))
    })
}

impl Side {
    /// Returns the owner that this side creates.
    fn owner(self, name: &str, members: usize) -> Value {
        match self {
            Self::Host => owner_of(name, WATCHED, members),
            _ => owner_of(name, "unwatched", members),
        }
    }
}

/// Subtracts the creation of the owner from the costs of the host and the replay.
fn without_owner([host, bare, replay, owners]: Costs) -> Costs {
    let owner = median(owners.clone());
    let subtract = |costs: Vec<f64>| costs.iter().map(|cost| cost - owner).collect();
    [subtract(host), bare, subtract(replay), owners]
}

fn median_ratio(dividends: &[f64], divisors: &[f64]) -> f64 {
    median(
        dividends
            .iter()
            .zip(divisors)
            .map(|(dividend, divisor)| dividend / divisor)
            .collect(),
    )
}

/// A host with one Configurator, whose owners are ConfigMaps.
struct Host {
    world: World,
    runs: Runs,
    client: Client,
}

impl Host {
    async fn start(world: World, runs: Runs) -> Result<Self> {
        let client = world.client.clone();
        let host = Self {
            world,
            runs,
            client,
        };
        host.world
            .apply(
                &json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE}}),
            )
            .await?;
        host.configure("sets", WATCHED, copies()).await?;
        // Warm up the connections and caches.
        host.set("warm", MEMBERS).await?;
        Ok(host)
    }

    /// Declares a Configurator for the owners with this value of the label `app`.
    async fn configure(&self, name: &str, app: &str, script: Value) -> Result<()> {
        let watch = json!({
            "apiVersion": "v1", "kind": "ConfigMap", "namespaces": [NAMESPACE],
            "labelSelector": {"matchLabels": {"app": app}},
        });
        let verbs = ["get", "apply", "delete", "watch"];
        let rule = json!({"apiGroups": [""], "resources": ["configmaps"], "namespaces": [NAMESPACE], "verbs": verbs});
        let mut object = scripted(name, watch, script, json!({"kubernetes": [rule]}));
        object["spec"]["sets"] = json!({"idleAfter": "5s"});
        object["spec"]["concurrency"] = json!(CONCURRENCY);
        self.world.apply(&object).await?;
        self.world.settled(&[name]).await
    }

    fn maps(&self) -> Api<ConfigMap> {
        Api::namespaced(self.client.clone(), NAMESPACE)
    }

    /// Creates an owner with a set, and returns when the set is ready.
    async fn set(&self, owner: &str, members: usize) -> Result<()> {
        self.create_owner(owner, &owner_of(owner, WATCHED, members))
            .await
    }

    /// Like [`set`](Self::set), for an owner that was built before the measurement.
    async fn create_owner(&self, name: &str, owner: &Value) -> Result<()> {
        create(&self.maps(), owner).await?;
        self.runs.until_more(name, 0).await
    }

    /// Changes an object `TOUCHES` times without affecting its set.
    async fn touch(&self, name: &str, is_owner: bool) -> Result<()> {
        for touch in 0..TOUCHES {
            let before = self.runs.count(name);
            let patch = json!({"metadata": {"annotations": {"touch": touch.to_string()}}});
            self.maps()
                .patch(name, &PatchParams::default(), &Patch::Merge(&patch))
                .await?;
            if is_owner {
                self.runs.until_more(name, before).await?;
            }
        }
        Ok(())
    }

    /// Returns the number of requests that the host has sent for members and handlers.
    fn requests(&self) -> u64 {
        self.world.metric_sum("configurator_requests_total", "")
    }
}

fn member(owner: &str, number: impl Display) -> Value {
    json!({
        "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"name": format!("{owner}-{number}"), "namespace": NAMESPACE, "labels": {"part-of": owner}},
        "data": {
            "level": "info", "number": number.to_string(),
            "text": "typical data of a small ConfigMap: some lines of settings that a program reads on boot",
        },
    })
}

/// Returns the script of a handler that creates the members from a template, as the bare loop does.
fn copies() -> Value {
    let template = member("{name}", "{number}").to_string();
    json!({"desiredCopies": {"template": template, "countAt": "/data/members"}})
}

fn owner_of(name: &str, app: &str, members: usize) -> Value {
    json!({
        "metadata": {"name": name, "namespace": NAMESPACE, "labels": {"app": app}},
        "data": {"members": members.to_string()},
    })
}

async fn create(api: &Api<ConfigMap>, object: &Value) -> Result<()> {
    let object: ConfigMap = serde_json::from_value(object.clone())?;
    api.create(&PostParams::default(), &object).await?;
    Ok(())
}

/// Sends all members concurrently, up to `CONCURRENCY` at a time.
async fn send<F: Future<Output = Result<()>>>(
    owner: &str,
    members: usize,
    send: impl Fn(Value) -> F,
) -> Result<()> {
    futures::stream::iter(0..members)
        .map(|number| send(member(owner, number)))
        .buffer_unordered(CONCURRENCY)
        .try_collect()
        .await
}

/// Measures set creation, and runs that change nothing, on a durable in-process API.
pub async fn embedded(figures: &mut Vec<(String, f64)>) -> Result<()> {
    let folder = tempfile::tempdir()?;
    let place = StoreLocation {
        folder: Some(folder.path().to_owned()),
    };
    let runs = Runs::default();
    let observer = runs.clone();
    let world = World::start_at(&place, |builder| builder.observer(observer)).await?;
    let host = Host::start(world, runs).await?;
    let maps = host.maps();
    let replay = Replay::of(&host.world, "warm", MEMBERS).await?;
    let mut times = Costs::default();
    for (side, name) in schedule(EMBEDDED_ROUNDS, MEMBERS) {
        let owner = side.owner(&name, MEMBERS);
        let started_at = Instant::now();
        match side {
            Side::Host => host.create_owner(&name, &owner).await?,
            Side::Bare => send(&name, MEMBERS, async |object| create(&maps, &object).await).await?,
            Side::Replay => replay.play(&name, &owner).await?,
            Side::Owner => create(&maps, &owner).await?,
        }
        times[side as usize].push(started_at.elapsed().as_secs_f64());
    }
    drop(replay);
    row(
        "the creation of an owner, which is subtracted",
        &format!(
            "{:.2} ms",
            median(times[Side::Owner as usize].clone()) * 1e3
        ),
    );
    let [by_set, plain, replayed, ..] = without_owner(times);
    let ratio = median_ratio(&plain, &by_set);
    figures.push((
        "replayed set traffic ratio to plain creates".into(),
        median_ratio(&plain, &replayed),
    ));
    let rate = |durations: Vec<f64>| MEMBERS as f64 / median(durations);
    row(
        &format!("a set of {MEMBERS} objects is created, durable"),
        &format!("{:.0} objects/s", rate(by_set)),
    );
    row(
        "the same objects created concurrently by a client",
        &format!("{:.0} objects/s", rate(plain)),
    );
    row(
        "fsync in the same folder",
        &format!("{:.2} ms", fsync_ms(folder.path())?),
    );
    figures.push(("set creation ratio to plain creates".into(), ratio));

    host.set("touched", MEMBERS).await?;
    create(&maps, &owner_of("unwatched", "unwatched", MEMBERS)).await?;
    tokio::time::sleep(SETTLE_TIME).await;
    let requests = host.requests();
    let cpu = cpu_time();
    host.touch("touched", true).await?;
    let cpu = cpu_time() - cpu;
    ensure!(
        host.requests() == requests,
        "a run that changes nothing has sent requests"
    );
    let baseline_cpu = cpu_time();
    host.touch("unwatched", false).await?;
    let baseline_cpu = cpu_time() - baseline_cpu;
    let ms = (cpu.as_secs_f64() - baseline_cpu.as_secs_f64()) * 1e3 / TOUCHES as f64;
    row(
        &format!("a run over {MEMBERS} unchanged members, including the handler call"),
        &format!("{ms:.2} CPU-ms, 0 requests"),
    );
    figures.push((
        format!("graph unchanged run of {MEMBERS} members, cpu ms"),
        ms,
    ));
    host.world.stop().await
}

fn fsync_ms(folder: &Path) -> Result<f64> {
    let mut file = File::create(folder.join("fsync"))?;
    let mut durations = Vec::new();
    for _ in 0..100 {
        file.write_all(&[0; 4096])?;
        let started_at = Instant::now();
        file.sync_all()?;
        durations.push(started_at.elapsed().as_secs_f64() * 1e3);
    }
    Ok(median(durations))
}
