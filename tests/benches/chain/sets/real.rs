//! The CPU time and memory of sets on a real control plane.

use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use configurator_tests::controlplane::{ControlPlane, ControlPlaneOptions};
use configurator_tests::guests;
use configurator_tests::program::Running;
use configurator_tests::world::World;
use futures::stream::FuturesUnordered;
use futures::{StreamExt as _, TryStreamExt as _};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::Client;
use kube::api::{Api, Patch, PatchParams};
use kube::config::Kubeconfig;
use serde_json::{Value, json};

use super::{
    CONCURRENCY, Costs, Host, MEMBERS, NAMESPACE, Runs, SETTLE_TIME, Side, TIMEOUT, copies, create,
    median_ratio, member, owner_of, schedule, send, without_owner,
};
use crate::measure::{allocated, count_allocations, cpu_time, cpu_time_of, median, stop_counting};
use crate::replay::Replay;
use crate::row;

const FEW_MEMBERS: usize = 20;
/// The number of sets that a busy host creates concurrently.
const BUSY_OWNERS: usize = 16;
const ROUNDS: usize = 25;
/// The number of owners in the memory measurement. Each has [`FEW_MEMBERS`] members.
const OWNERS: usize = 1_000;
/// The number of sets that [`Host::start`] creates.
const WARMUP_SETS: usize = 1;
/// The size of a uid, which the host keeps for each member.
const MIN_MEMBER_BYTES: f64 = 16.0;
/// The time within which a host writes the status of a Configurator after a run.
const STATUS_DELAY: Duration = Duration::from_secs(1);

/// Starts a control plane and a host on it.
async fn start() -> Result<(ControlPlane, Host)> {
    let plane = ControlPlane::start(&ControlPlaneOptions::default()).await?;
    let servers = plane.info().servers().await?;
    let runs = Runs::default();
    let observer = runs.clone();
    let world = World::start_on(servers, |builder| builder.observer(observer)).await?;
    Ok((plane, Host::start(world, runs).await?))
}

/// Measures the CPU time per member, compared with a loop that uses kube's default client.
pub async fn cpu(figures: &mut Vec<(String, f64)>) -> Result<()> {
    let (plane, host) = start().await?;
    let comparison = CpuComparison::new(&host, &plane).await?;
    for (owners, members) in [(1, MEMBERS), (1, FEW_MEMBERS), (BUSY_OWNERS, FEW_MEMBERS)] {
        comparison.measure(owners, members, figures).await?;
    }
    host.world.kill().await
}

/// Measures the CPU time per member, compared with a controller-runtime program.
pub async fn operator(figures: &mut Vec<(String, f64)>) -> Result<()> {
    let (plane, host) = start().await?;
    let comparison = CpuComparison::new(&host, &plane).await?;
    let host_us = comparison.measure(1, MEMBERS, &mut Vec::new()).await?;
    let operator = operator_us(&host, &plane.info().kubernetes.kubeconfig).await?;
    row(
        "a controller-runtime program that maintains the same set",
        &format!("{operator:.0} CPU-µs per member"),
    );
    figures.push((
        "graph cpu ratio to controller-runtime".into(),
        host_us / operator,
    ));
    host.world.kill().await
}

/// Measures the heap per idle member. The host is new, because memory freed from earlier work would distort the figure.
pub async fn memory(figures: &mut Vec<(String, f64)>) -> Result<()> {
    let (_plane, host) = start().await?;
    host.configure("nothing", "nothing", json!({})).await?;
    host.configure("idle", "idle", copies()).await?;
    until_idle(&host, WARMUP_SETS).await?;
    let without_set = bytes_per_owner(&host, "nothing", WARMUP_SETS).await?;
    let with_set = bytes_per_owner(&host, "idle", WARMUP_SETS + OWNERS).await?;
    row(
        &format!("each of {OWNERS} owners, without and with a set"),
        &format!("{without_set:.0} and {with_set:.0} bytes of heap"),
    );
    let bytes = (with_set - without_set) / FEW_MEMBERS as f64;
    ensure!(
        without_set > 0.0 && bytes >= MIN_MEMBER_BYTES,
        "the heap figures are impossible; other work of this process has distorted them"
    );
    row(
        &format!("each of {} idle members", OWNERS * FEW_MEMBERS),
        &format!("{bytes:.0} bytes of heap"),
    );
    figures.push(("graph bytes of overhead per idle member".into(), bytes));
    host.world.kill().await
}

/// Compares the CPU time of the sides on a real API.
struct CpuComparison<'a> {
    host: &'a Host,
    default_client: Api<ConfigMap>,
    /// The CPU seconds that the idle host uses per second.
    idle: f64,
}

impl<'a> CpuComparison<'a> {
    async fn new(host: &'a Host, plane: &ControlPlane) -> Result<Self> {
        let default_client =
            Client::try_from(Kubeconfig::read_from(&plane.info().kubernetes.kubeconfig)?)?;
        tokio::time::sleep(SETTLE_TIME + STATUS_DELAY).await;
        let before = cpu_time();
        tokio::time::sleep(SETTLE_TIME * 10).await;
        Ok(Self {
            idle: (cpu_time() - before).as_secs_f64() / (SETTLE_TIME * 10).as_secs_f64(),
            host,
            default_client: Api::namespaced(default_client, NAMESPACE),
        })
    }

    /// Measures rounds in which each side creates `owners` sets concurrently. Returns the host's CPU time per member, in µs.
    async fn measure(
        &self,
        owners: usize,
        members: usize,
        figures: &mut Vec<(String, f64)>,
    ) -> Result<f64> {
        let model = format!("model-{members}-{owners}");
        self.host.set(&model, members).await?;
        let replay = Replay::of(&self.host.world, &model, members).await?;
        let mut costs = Costs::default();
        let requests = self.host.requests();
        for (side, name) in schedule(ROUNDS, members) {
            let names = (0..owners).map(|number| format!("{name}-{number}-of-{owners}"));
            let seconds = self.run_side(side, names, members, &replay).await?;
            costs[side as usize].push(seconds * 1e6 / (owners * members) as f64);
        }
        let sent = (self.host.requests() - requests) as f64 / (ROUNDS * owners * members) as f64;
        let [by_host, bare, replayed, owner] = without_owner(costs);
        let cost = |costs: &[f64]| format!("{:.0} CPU-µs per member", median(costs.to_vec()));
        row(
            &format!("sets of {members} objects on a real API, {owners} at a time"),
            &format!("{}, {sent:.2} requests per member", cost(&by_host)),
        );
        row(
            "the creation of an owner, which is subtracted",
            &cost(&owner),
        );
        row(
            "a loop that applies the same objects with the default client of kube-rs",
            &cost(&bare),
        );
        let case = match (owners, members) {
            (1, MEMBERS) => String::new(),
            (1, _) => format!(" at {members} members"),
            _ => format!(" at {members} members and {owners} owners"),
        };
        for (name, costs) in [("replayed set traffic", &replayed), ("graph", &by_host)] {
            figures.push((
                format!("{name} cpu ratio to default client{case}"),
                median_ratio(costs, &bare),
            ));
        }
        Ok(median(by_host))
    }

    /// Lets one side create the sets of these owners, and returns its CPU time in seconds.
    async fn run_side(
        &self,
        side: Side,
        names: impl Iterator<Item = String>,
        members: usize,
        replay: &Replay,
    ) -> Result<f64> {
        let owners = Vec::from_iter(names.map(|name| (side.owner(&name, members), name)));
        let maps = self.host.maps();
        let (wall, cpu) = (Instant::now(), cpu_time());
        let sets = owners.iter().map(async |(owner, name)| match side {
            Side::Host => self.host.create_owner(name, owner).await,
            Side::Bare => apply_bare(&self.default_client, name, members).await,
            Side::Replay => replay.play(name, owner).await,
            Side::Owner => create(&maps, owner).await,
        });
        FuturesUnordered::from_iter(sets)
            .try_collect::<()>()
            .await?;
        tokio::time::sleep(SETTLE_TIME).await;
        let cpu = (cpu_time() - cpu).as_secs_f64();
        if let Side::Host = side {
            // The status write would otherwise count toward the next side.
            tokio::time::sleep(STATUS_DELAY).await;
            return Ok(cpu);
        }
        Ok(cpu - self.idle * wall.elapsed().as_secs_f64())
    }
}

/// Applies an owner's objects directly, like a program that already has them in memory.
async fn apply_bare(maps: &Api<ConfigMap>, owner: &str, members: usize) -> Result<()> {
    send(owner, members, |object| {
        let maps = maps.clone();
        async move {
            let name = object["metadata"]["name"].as_str().unwrap_or_default();
            maps.patch(name, &PatchParams::apply("bare"), &Patch::Apply(&object))
                .await?;
            Ok(())
        }
    })
    .await
}

/// Returns the CPU time per member, in µs, of an operator that maintains the same sets.
async fn operator_us(host: &Host, kubeconfig: &Path) -> Result<f64> {
    let path = guests::cache()?.join("controlplane/clients");
    let mut command = Command::new(path);
    command
        .arg("sets")
        .arg("-kubeconfig")
        .arg(kubeconfig)
        .args(["-namespace", NAMESPACE])
        .stdin(Stdio::piped());
    let mut operator = Running::start(command)?;
    // The operator exits when its stdin closes.
    let _stdin = operator.stdin();
    let mut cpu = Duration::ZERO;
    // The first round fills the operator's caches.
    for round in 0..=ROUNDS {
        let name = format!("operated-{round}");
        if round == 1 {
            cpu = cpu_time_of(operator.id())?;
        }
        create(&host.maps(), &owner_with_entries(&name, MEMBERS)).await?;
        let applied = format!("\"owner\":\"{name}\"");
        tokio::task::block_in_place(|| operator.until_printed(&applied))?;
        tokio::time::sleep(SETTLE_TIME).await;
    }
    let cpu = cpu_time_of(operator.id())? - cpu;
    Ok(cpu.as_secs_f64() * 1e6 / (ROUNDS * MEMBERS) as f64)
}

/// Creates [`OWNERS`] owners, and returns the growth of the heap per owner once the host has `idle_sets` idle sets.
async fn bytes_per_owner(host: &Host, app: &str, idle_sets: usize) -> Result<f64> {
    let (maps, prefix) = (host.maps(), format!("{app}-"));
    count_allocations();
    futures::stream::iter(0..OWNERS)
        .map(|number| owner_of(&format!("{prefix}{number}"), app, FEW_MEMBERS))
        .map(async |owner| create(&maps, &owner).await)
        .buffer_unordered(CONCURRENCY)
        .try_collect::<()>()
        .await?;
    host.runs
        .until("all owners", |ended| {
            ended
                .keys()
                .filter(|name| name.starts_with(&prefix))
                .count()
                == OWNERS
        })
        .await?;
    until_idle(host, idle_sets).await?;
    stop_counting();
    Ok(allocated() as f64 / OWNERS as f64)
}

/// Waits until the host has this many idle sets, and its watches have caught up.
async fn until_idle(host: &Host, sets: usize) -> Result<()> {
    let waiting = async {
        while host.world.metric_sum("configurator_idle_sets", "") < sets as u64 {
            tokio::time::sleep(SETTLE_TIME).await;
        }
    };
    tokio::time::timeout(TIMEOUT, waiting).await?;
    tokio::time::sleep(SETTLE_TIME * 10).await;
    Ok(())
}

/// Returns an owner for the controller-runtime program, which reads the members from the owner.
fn owner_with_entries(name: &str, members: usize) -> Value {
    let entries = (0..members)
        .map(|number| json!({"name": format!("m{number}"), "object": member(name, number)}));
    let set = json!({"entries": entries.collect::<Vec<_>>()});
    json!({
        "metadata": {"name": name, "namespace": NAMESPACE, "labels": {"app": "set-owner"}},
        "data": {"set": set.to_string()},
    })
}
