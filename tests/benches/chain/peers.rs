//! Compares the program with the same controllers in other frameworks, on a real API server. Each *peer* runs as its own process.

mod allocations;
pub mod bare;
mod objects;
mod process;
mod requests;
mod table;
mod webhook;

use std::str::FromStr;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use configurator_tests::controlplane::{ConnectionInfo, ControlPlane, ControlPlaneOptions};
use tokio::time::timeout;

use self::objects::{Objects, Workload};
use self::process::Process;
use self::requests::AuditLog;
use self::table::{Sample, Table};

/// The number of objects that each peer handles at a time.
const CONCURRENCY: u16 = 16;

/// Runs the benchmark. `cargo xtask bench peers` describes the arguments, and passes them as `NAME=VALUE,…`.
pub async fn measure(arguments: &[String]) -> Result<()> {
    let peers: Vec<String> = list(arguments, "peers")?;
    let sizes: Vec<usize> = list(arguments, "sizes")?;
    let rounds: usize = list(arguments, "rounds")?[0];
    let limit = Duration::from_secs(list(arguments, "timeout")?[0]);
    let parts: Vec<String> = list(arguments, "parts")?;
    let mut table = Table::default();
    for part in parts.iter().filter(|part| *part != "allocations") {
        if part == "webhook" {
            webhook::measure(&peers, sizes.iter().copied().max().unwrap_or(1), rounds).await?;
            continue;
        }
        let workload: Workload = part.parse()?;
        for &size in &sizes {
            let options = ControlPlaneOptions {
                audit: true,
                ..ControlPlaneOptions::API
            };
            let plane = ControlPlane::start(&options).await?;
            let info = plane.info();
            process::install_configurator(info, workload)?;
            let mut objects = Objects::create(info, workload, size).await?;
            for round in 0..rounds {
                // Each round starts with another peer, because the server's history grows.
                for peer in peers.iter().cycle().skip(round).take(peers.len()) {
                    let sample = sample(info, peer, &mut objects, limit).await;
                    let sample = sample.with_context(|| format!("{peer} failed on {part}"))?;
                    table.add(part, size, peer, sample);
                }
            }
        }
    }
    table.print_summary();
    if parts.iter().any(|part| part == "allocations") {
        allocations::guard(arguments.iter().any(|word| word == "keep")).await?;
    }
    Ok(())
}

/// Lets a peer converge all objects, restarts it, and then changes single objects. Returns `None` if that takes longer than `limit`.
async fn sample(
    info: &ConnectionInfo,
    peer: &str,
    objects: &mut Objects,
    limit: Duration,
) -> Result<Option<Sample>> {
    objects.outdate().await?;
    let results = objects.watch_results().await?;
    let (workload, size) = (objects.workload, objects.count() as f64);
    let mut log = AuditLog::follow(info)?;
    let started_at = Instant::now();
    let mut process = Process::start(info, peer, workload)?;
    let measuring = async {
        let seen = process.during(results.wait_for(objects.expected())).await?;
        let converged_at = seen.into_iter().max().context("there are no objects")?;
        let requests = process.until_idle(&mut log).await?;
        let (cpu, memory) = (process.cpu_time()?, process.peak_memory()?);

        process.stop()?;
        log = AuditLog::follow(info)?;
        process = Process::start(info, peer, workload)?;
        let restart = process.until_idle(&mut log).await?;
        let restart_cpu = process.cpu_time()?;

        let sent = objects.change_some().await?;
        let seen = process.during(results.wait_for(objects.expected())).await?;
        let mut latencies =
            Vec::from_iter(seen.iter().zip(&sent).map(|(seen, sent)| *seen - *sent));
        latencies.sort_unstable();
        let percentile = |percent: usize| {
            latencies[(latencies.len() * percent).div_ceil(100) - 1].as_secs_f64() * 1e3
        };
        let sample = Sample {
            objects_per_second: size / (converged_at - started_at).as_secs_f64(),
            cpu_us: cpu.as_secs_f64() * 1e6 / size,
            memory_mib: memory.max(process.peak_memory()?) as f64 / f64::from(1 << 20),
            requests: requests.total as f64 / size,
            restart_requests: restart.total as f64,
            restart_object_requests: restart.for_objects as f64,
            restart_cpu_us: restart_cpu.as_secs_f64() * 1e6 / size,
            p50_ms: percentile(50),
            p99_ms: percentile(99),
        };
        process.stop()?;
        anyhow::Ok(sample)
    };
    let sample = timeout(limit, measuring).await.ok();
    if sample.is_none() {
        eprintln!(
            "{peer} timed out after {limit:?}:\n{}",
            process.last_lines()
        );
    }
    sample.transpose()
}

fn list<T: FromStr>(arguments: &[String], name: &str) -> Result<Vec<T>> {
    let prefix = format!("{name}=");
    let Some(values) = arguments.iter().find_map(|word| word.strip_prefix(&prefix)) else {
        bail!("the argument {prefix} is missing: run `cargo xtask bench peers`");
    };
    let parsed: Option<Vec<T>> = values.split(',').map(|value| value.parse().ok()).collect();
    parsed.with_context(|| format!("{prefix}{values} is invalid"))
}
