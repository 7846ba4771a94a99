//! Measures each stage in the life of an operator's objects: creation, a change, a restart, another change and deletion.

mod apps;

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use configurator_tests::controlplane::{ConnectionInfo, ControlPlane, ControlPlaneOptions};
use tokio::time::timeout;

use self::apps::{Apps, Statuses};
use super::options::Options;
use super::process::{Peer, Processes};
use super::requests::AuditLog;
use super::workload::Workload;
use crate::measure::{cpu_time_of_descendants, median};

const REFERENCE: &str = "controller-runtime";
const STAGES: [&str; 5] = [
    "new",
    "change",
    "restart",
    "change after the restart",
    "deletion",
];
const COLUMNS: [&str; 6] = [
    "requests",
    "ms",
    "CPU-ms of the controller",
    "CPU-ms of the API server and etcd",
    "CPU-ms of kube-controller-manager",
    "peak MiB",
];

/// The figures of one stage, in the order of the columns. All but the memory are per object.
type Figures = [f64; COLUMNS.len()];

/// Measures all rounds of one size on a new control plane, and prints the results.
pub async fn compare(options: &Options, size: usize) -> Result<()> {
    let servers = ControlPlaneOptions {
        audit: true,
        rate_limit: options.has_rate_limit,
        ..ControlPlaneOptions::CLUSTER
    };
    let plane = ControlPlane::start(&servers).await?;
    let info = plane.info();
    let apps = Apps::define(info, size).await?;
    let mut peers = Vec::new();
    for name in options.peers.iter().filter(|peer| Workload::Set.has(peer)) {
        let peer = Peer::install(info, options, name, Workload::Set).await;
        peers.push(peer.with_context(|| format!("cannot install {name}"))?);
    }
    println!("| stage | objects | peer | {} |", COLUMNS.join(" | "));
    println!("{}|", "|---".repeat(3 + COLUMNS.len()));
    let mut rounds = BTreeMap::<(usize, &str), Vec<Figures>>::new();
    for round in 0..options.rounds {
        // Each round starts with another peer, because the server's history grows.
        for peer in peers.iter().cycle().skip(round).take(peers.len()) {
            let stages = timeout(options.timeout, measure(info, peer, &apps)).await;
            let stages =
                stages.with_context(|| format!("{} needs a longer --timeout", peer.name))?;
            let stages = stages.with_context(|| format!("{} failed on set", peer.name))?;
            for (stage, figures) in stages.into_iter().enumerate() {
                print_row(stage, size, peer.name, figures);
                rounds.entry((stage, peer.name)).or_default().push(figures);
            }
        }
    }
    println!("\nMedians:\n");
    let medians = |all: &[Figures]| -> Figures {
        std::array::from_fn(|column| {
            median(Vec::from_iter(all.iter().map(|figures| figures[column])))
        })
    };
    for (&(stage, peer), all) in &rounds {
        let ours = medians(all);
        print_row(stage, size, peer, ours);
        if let Some(reference) = rounds
            .get(&(stage, REFERENCE))
            .filter(|_| peer != REFERENCE)
        {
            let theirs = medians(reference);
            let ratios = std::array::from_fn(|column| ours[column] / theirs[column]);
            print_row(stage, size, &format!("{peer} ÷ {REFERENCE}"), ratios);
        }
    }
    Ok(())
}

fn print_row(stage: usize, size: usize, peer: &str, figures: Figures) {
    let cells = figures.map(|figure| match figure.is_finite() {
        true => format!("{figure:.2}"),
        false => "-".to_owned(),
    });
    println!(
        "| {} | {size} | {peer} | {} |",
        STAGES[stage],
        cells.join(" | ")
    );
}

async fn measure(
    info: &ConnectionInfo,
    peer: &Peer<'_>,
    apps: &Apps,
) -> Result<[Figures; STAGES.len()]> {
    peer.activate().await?;
    apps.create().await?;
    let mut statuses = apps.watch().await?;
    let stage = Stage::begin(info, Duration::ZERO)?;
    let mut processes = peer.start()?;
    let new = stage
        .end(&mut processes, apps, statuses.until_ready(1))
        .await?;
    apps.check_members(1).await?;
    let change = measure_change(info, &mut processes, apps, &mut statuses, 2).await?;
    processes.stop()?;

    let stage = Stage::begin(info, Duration::ZERO)?;
    let mut processes = peer.start()?;
    let mut restart = stage.end(&mut processes, apps, async { Ok(()) }).await?;
    // A restart has no result whose time could count.
    restart[1] = f64::NAN;

    let later_change = measure_change(info, &mut processes, apps, &mut statuses, 3).await?;
    drop(statuses);

    apps.until_collector_knows_them().await;
    let stage = Stage::begin(info, processes.cpu_time()?)?;
    let deletion = stage.end(&mut processes, apps, apps.delete()).await?;
    processes.stop()?;
    Ok([new, change, restart, later_change, deletion])
}

/// Brings all Apps to a new generation, and checks their members.
async fn measure_change(
    info: &ConnectionInfo,
    processes: &mut Processes,
    apps: &Apps,
    statuses: &mut Statuses,
    generation: i64,
) -> Result<Figures> {
    let changing = async {
        tokio::try_join!(apps.change(generation), statuses.until_ready(generation)).map(drop)
    };
    let stage = Stage::begin(info, processes.cpu_time()?)?;
    let figures = stage.end(processes, apps, changing).await?;
    apps.check_members(generation).await?;
    Ok(figures)
}

/// The counters at the start of a stage.
struct Stage {
    log: AuditLog,
    started_at: Instant,
    cpu: [Duration; 3],
}

impl Stage {
    fn begin(info: &ConnectionInfo, controller: Duration) -> Result<Self> {
        Ok(Self {
            log: AuditLog::follow(info)?,
            started_at: Instant::now(),
            cpu: cpu_times(controller)?,
        })
    }

    /// The time counts until `work` is done, and everything else until the peer is idle.
    async fn end(
        mut self,
        processes: &mut Processes,
        apps: &Apps,
        work: impl Future<Output = Result<()>>,
    ) -> Result<Figures> {
        processes.during(work).await??;
        let time = self.started_at.elapsed();
        let requests = processes.until_idle(&mut self.log).await?;
        let (cpu, count) = (cpu_times(processes.cpu_time()?)?, apps.count as f64);
        let each = |time: Duration| time.as_secs_f64() * 1e3 / count;
        let [controller, servers, manager] =
            std::array::from_fn(|index| each(cpu[index] - self.cpu[index]));
        Ok([
            requests.total as f64 / count,
            each(time),
            controller,
            servers,
            manager,
            processes.peak_mib()?,
        ])
    }
}

fn cpu_times(controller: Duration) -> Result<[Duration; 3]> {
    Ok([
        controller,
        cpu_time_of_descendants(|name| matches!(name, "kube-apiserver" | "etcd"))?,
        cpu_time_of_descendants(|name| name.starts_with("kube-controller"))?,
    ])
}
