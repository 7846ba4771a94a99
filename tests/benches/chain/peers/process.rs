//! The process of a peer.

use std::process::{Command, Stdio};
use std::time::Duration;

use anyhow::{Result, bail, ensure};
use configurator_tests::controlplane::ConnectionInfo;
use configurator_tests::guests;
use configurator_tests::program::{Program, Running};
use tokio::time::{sleep, timeout};

use super::CONCURRENCY;
use super::objects::Workload;
use super::requests::{AuditLog, Requests};
use crate::measure::{cpu_time_of, peak_resident_bytes_of};

const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// A peer is idle after this many polls without a request, during which it used at most [`IDLE_CPU`].
const IDLE_POLLS: usize = 6;
const IDLE_CPU: Duration = Duration::from_millis(20);

/// Applies the definitions and the Configurator, and fills the module cache, as an installation does once.
pub fn install_configurator(info: &ConnectionInfo, workload: Workload) -> Result<()> {
    let file = info.dir.join("configurator.json");
    std::fs::write(&file, workload.configurator()?.to_string())?;
    program(info)?
        .args("--until-settled -f")
        .arg(file)
        .succeeds()?;
    Ok(())
}

fn program(info: &ConnectionInfo) -> Result<Program> {
    let program = Program::new("run").arg("--modules").arg(guests::folder()?);
    Ok(program.arg("--kubeconfig").arg(&info.kubernetes.kubeconfig))
}

pub struct Process {
    running: Running,
    workload: Workload,
}

impl Process {
    pub fn start(info: &ConnectionInfo, peer: &str, workload: Workload) -> Result<Self> {
        let mut command;
        match peer {
            "configurator" => {
                let running = program(info)?.start()?;
                return Ok(Self { running, workload });
            }
            "controller-runtime" => {
                command = Command::new(guests::cache()?.join("controlplane/peer"))
            }
            "kube-rs" => {
                command = Command::new(std::env::current_exe()?);
                command.arg("bare-peer");
            }
            "kopf" => {
                command = Command::new("python3");
                command
                    .args([
                        "-B",
                        "-m",
                        "kopf",
                        "run",
                        "--standalone",
                        "--all-namespaces",
                    ])
                    .arg(guests::workspace().join("tests/servers/kopf/peer.py"))
                    .env("PYTHONPATH", guests::cache()?.join("kopf"));
            }
            _ => bail!("unknown peer {peer}: see `cargo xtask bench peers --help`"),
        }
        command
            .stdin(Stdio::null())
            // In a Pod, clients would otherwise prefer the Pod's cluster.
            .env_remove("KUBERNETES_SERVICE_HOST")
            .env("KUBECONFIG", &info.kubernetes.kubeconfig)
            .env("WORKLOAD", workload.name())
            .env("CONCURRENCY", CONCURRENCY.to_string());
        let running = Running::start(command)?;
        Ok(Self { running, workload })
    }

    /// Awaits a future. Fails if the process exits first.
    pub async fn during<T>(&mut self, future: impl Future<Output = T>) -> Result<T> {
        let mut future = std::pin::pin!(future);
        loop {
            ensure!(
                !self.running.has_exited()?,
                "it exited:\n{}",
                self.last_lines()
            );
            if let Ok(output) = timeout(POLL_INTERVAL, &mut future).await {
                return Ok(output);
            }
        }
    }

    /// Waits until the process watches its objects and is idle. Returns its requests, from a log that was opened before its start.
    pub async fn until_idle(&mut self, log: &mut AuditLog) -> Result<Requests> {
        let mut requests = Requests::default();
        let mut polls: Vec<(usize, Duration)> = Vec::new();
        loop {
            log.read_into(&mut requests)?;
            let cpu = self.cpu_time()?;
            polls.push((requests.total, cpu));
            if let Some(&(earlier_total, earlier_cpu)) = polls.iter().nth_back(IDLE_POLLS)
                && requests.total == earlier_total
                && cpu - earlier_cpu <= IDLE_CPU
                && requests.watched.contains("configmaps")
                && requests
                    .watched
                    .contains(&self.workload.result_resource().plural)
            {
                return Ok(requests);
            }
            self.during(sleep(POLL_INTERVAL)).await?;
        }
    }

    pub fn cpu_time(&self) -> Result<Duration> {
        cpu_time_of(self.running.id())
    }

    pub fn peak_memory(&self) -> Result<u64> {
        peak_resident_bytes_of(self.running.id())
    }

    pub fn stop(&mut self) -> Result<()> {
        self.running.signal("TERM")?;
        self.running.wait_for_exit().map(drop)
    }

    /// Returns the end of the process's output.
    pub fn last_lines(&self) -> String {
        let ends = [self.running.stdout(), self.running.stderr()].map(|text| {
            let lines = Vec::from_iter(text.lines());
            lines[lines.len().saturating_sub(10)..].join("\n")
        });
        ends.join("\n")
    }
}
