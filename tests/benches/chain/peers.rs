//! Compares the program with the same controllers in other frameworks, on a real API server. Each *peer* runs as its own process.

mod allocations;
pub mod bare;
mod host;
mod objects;
mod options;
mod process;
mod requests;
mod set;
mod table;
mod webhook;
mod workload;

use std::time::Instant;

use anyhow::{Context as _, Result};
use configurator_tests::controlplane::{ConnectionInfo, ControlPlane, ControlPlaneOptions};
use tokio::time::timeout;

use self::objects::Objects;
use self::options::Options;
use self::process::Peer;
use self::requests::AuditLog;
use self::table::{Sample, Table};
use self::workload::Workload;

/// The number of objects that each controller handles at a time.
const CONCURRENCY: u16 = 16;

pub async fn measure(arguments: &[String]) -> Result<()> {
    let options = Options::parse(arguments)?;
    let mut table = Table::default();
    for part in options.parts.iter().filter(|part| *part != "allocations") {
        if part == "webhook" {
            webhook::measure(&options).await?;
            continue;
        }
        for &size in &options.sizes {
            match part.parse()? {
                Workload::Set => set::compare(&options, size).await?,
                workload => compare(&options, workload, size, &mut table).await?,
            }
        }
    }
    table.print_summary();
    if options.parts.iter().any(|part| part == "allocations") {
        allocations::guard(options.updates_baseline).await?;
    }
    Ok(())
}

/// Measures all rounds of one workload and size on a new API server.
async fn compare(
    options: &Options,
    workload: Workload,
    size: usize,
    table: &mut Table,
) -> Result<()> {
    let part = workload.name();
    let names = Vec::from_iter(options.peers.iter().filter(|peer| workload.has(peer)));
    if names.is_empty() {
        eprintln!("skipping {part}: none of the selected peers takes part in it");
        return Ok(());
    }
    let servers = ControlPlaneOptions {
        audit: true,
        ..ControlPlaneOptions::API
    };
    let plane = ControlPlane::start(&servers).await?;
    let info = plane.info();
    let mut peers = Vec::new();
    for name in names {
        let peer = Peer::install(info, options, name, workload).await;
        peers.push(peer.with_context(|| format!("cannot install {name}"))?);
    }
    let mut objects = Objects::create(info, workload, size).await?;
    for round in 0..options.rounds {
        // Each round starts with another peer, because the server's history grows.
        for peer in peers.iter().cycle().skip(round).take(peers.len()) {
            let sample = sample(info, options, peer, &mut objects).await;
            let sample = sample.with_context(|| format!("{} failed on {part}", peer.name))?;
            table.add(workload, size, peer.name, sample);
        }
    }
    Ok(())
}

/// Lets a peer converge all objects, restarts it, and then changes single objects. Returns `None` after a timeout.
async fn sample(
    info: &ConnectionInfo,
    options: &Options,
    peer: &Peer<'_>,
    objects: &mut Objects,
) -> Result<Option<Sample>> {
    peer.activate().await?;
    objects.outdate().await?;
    let results = objects.watch_results().await?;
    let size = objects.count() as f64;
    let mut log = AuditLog::follow(info)?;
    let started_at = Instant::now();
    let mut processes = peer.start()?;
    let measuring = async {
        let seen = processes
            .during(results.wait_for(objects.expected()))
            .await?;
        let converged_at = seen.into_iter().max().context("there are no objects")?;
        let requests = processes.until_idle(&mut log).await?;
        let mut sample = Sample {
            objects_per_second: size / (converged_at - started_at).as_secs_f64(),
            cpu_us: processes.cpu_time()?.as_secs_f64() * 1e6 / size,
            memory_mib: processes.peak_mib()?,
            unshareable_mib: processes.unshareable_mib()?,
            requests: requests.total as f64 / size,
            calls: processes.calls_per_run().await?,
            ..Sample::default()
        };
        processes.stop()?;
        if options.only_converges {
            return Ok(sample);
        }

        log = AuditLog::follow(info)?;
        processes = peer.start()?;
        let restart = processes.until_idle(&mut log).await?;
        sample.restart_requests = Some(restart.total as f64);
        sample.restart_object_requests = Some(restart.for_objects as f64);
        sample.restart_cpu_us = Some(processes.cpu_time()?.as_secs_f64() * 1e6 / size);

        let sent = objects.change_some().await?;
        let seen = processes
            .during(results.wait_for(objects.expected()))
            .await?;
        let mut latencies =
            Vec::from_iter(seen.iter().zip(&sent).map(|(seen, sent)| *seen - *sent));
        latencies.sort_unstable();
        let percentile = |percent: usize| {
            latencies[(latencies.len() * percent).div_ceil(100) - 1].as_secs_f64() * 1e3
        };
        sample.p50_ms = Some(percentile(50));
        sample.p99_ms = Some(percentile(99));
        sample.memory_mib = sample.memory_mib.max(processes.peak_mib()?);
        processes.stop()?;
        anyhow::Ok(sample)
    };
    let sample = timeout(options.timeout, measuring).await.ok();
    if sample.is_none() {
        eprintln!(
            "{} timed out after {:?}:\n{}",
            peer.name,
            options.timeout,
            processes.last_lines()
        );
    }
    sample.transpose()
}
