//! The processes of a peer.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::time::Duration;

use anyhow::{Result, bail, ensure};
use configurator_tests::controlplane::ConnectionInfo;
use configurator_tests::guests;
use configurator_tests::program::Running;
use configurator_tests::webhooks::free_address;
use tokio::time::{sleep, timeout};

use super::host::{self, Installation};
use super::requests::{AuditLog, Requests};
use super::workload::Workload;
use super::{CONCURRENCY, Options};
use crate::measure::{cpu_time_of, peak_resident_bytes_of, unshareable_bytes_of};

const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// A peer is idle after this many polls without a request, during which it used at most [`IDLE_CPU`].
const IDLE_POLLS: usize = 6;
const IDLE_CPU: Duration = Duration::from_millis(20);

/// A peer that is ready to start.
pub struct Peer<'a> {
    pub name: &'a str,
    info: &'a ConnectionInfo,
    options: &'a Options,
    workload: Workload,
    host: Option<Installation>,
}

impl<'a> Peer<'a> {
    pub async fn install(
        info: &'a ConnectionInfo,
        options: &'a Options,
        name: &'a str,
        workload: Workload,
    ) -> Result<Self> {
        let host = Installation::create(info, options, name, workload).await?;
        let peer = Self {
            name,
            info,
            options,
            workload,
            host,
        };
        if name == "controller-runtime" {
            let program = guests::cache()?.join("controlplane/peer");
            for namespace in workload.namespaces() {
                std::fs::copy(&program, peer.go_program(&namespace))?;
            }
        }
        Ok(peer)
    }

    /// Returns a controller's own copy of the program. Different controllers are different files, so they share no pages.
    fn go_program(&self, namespace: &str) -> PathBuf {
        self.info.dir.join(format!("peer-{namespace}"))
    }

    /// Prepares the cluster for this peer's round.
    pub async fn activate(&self) -> Result<()> {
        match &self.host {
            Some(host) => host.activate(self.info).await,
            None => Ok(()),
        }
    }

    /// Starts the hosts, or one process of another framework for each controller.
    pub fn start(&self) -> Result<Processes> {
        let (mut running, mut metrics) = (Vec::new(), None);
        if let Some(host) = &self.host {
            let is_set = self.workload == Workload::Set;
            let has_shards = is_set && self.options.has_shards;
            for _ in 0..if has_shards { 2 } else { 1 } {
                let address = metrics.insert(free_address()?).to_string();
                let mut program = host::program(self.info, self.options, &host.folder);
                if is_set {
                    program = program.arg("--cluster-store");
                }
                if has_shards {
                    program = program.arg("--shards").arg("16");
                }
                running.push(program.arg("--metrics-listen").arg(address).start()?);
            }
        } else {
            for namespace in self.workload.namespaces() {
                running.push(Running::start(self.command(&namespace)?)?);
            }
        }
        Ok(Processes {
            running,
            metrics,
            workload: self.workload,
            watched: BTreeSet::new(),
        })
    }

    fn command(&self, namespace: &str) -> Result<Command> {
        let mut command;
        match self.name {
            "controller-runtime" => {
                command = Command::new(self.go_program(namespace));
                let is_restricted = self.workload == Workload::Twenty;
                command.env(
                    "WATCH_NAMESPACE",
                    if is_restricted { namespace } else { "" },
                );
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
            peer => bail!("unknown peer {peer}: see `cargo xtask bench peers --help`"),
        }
        command
            .stdin(Stdio::null())
            // In a Pod, clients would otherwise prefer the Pod's cluster.
            .env_remove("KUBERNETES_SERVICE_HOST")
            .env("KUBECONFIG", &self.info.kubernetes.kubeconfig)
            .env("WORKLOAD", self.workload.controller())
            .env("CONCURRENCY", CONCURRENCY.to_string());
        Ok(command)
    }
}

/// A running peer. Each figure is the sum over its processes.
pub struct Processes {
    running: Vec<Running>,
    metrics: Option<SocketAddr>,
    workload: Workload,
    /// The resources that the peer watched when it was last idle.
    watched: BTreeSet<String>,
}

impl Processes {
    /// Awaits a future. Fails if a process exits first.
    pub async fn during<T>(&mut self, future: impl Future<Output = T>) -> Result<T> {
        let mut future = std::pin::pin!(future);
        loop {
            for process in &mut self.running {
                ensure!(
                    !process.has_exited()?,
                    "it exited:\n{}",
                    last_lines(process)
                );
            }
            if let Ok(output) = timeout(POLL_INTERVAL, &mut future).await {
                return Ok(output);
            }
        }
    }

    /// Waits until the peer watches its objects and is idle. Returns its requests, from a log that was opened before its start.
    pub async fn until_idle(&mut self, log: &mut AuditLog) -> Result<Requests> {
        let mut requests = Requests {
            watched: self.watched.clone(),
            ..Requests::default()
        };
        let mut polls: Vec<(usize, Duration)> = Vec::new();
        loop {
            log.read_into(&mut requests)?;
            let cpu = self.cpu_time()?;
            let total = requests.total - requests.for_leases;
            polls.push((total, cpu));
            if let Some(&(earlier_total, earlier_cpu)) = polls.iter().nth_back(IDLE_POLLS)
                && total == earlier_total
                && cpu - earlier_cpu <= IDLE_CPU
                && requests.watched.contains("configmaps")
                && requests
                    .watched
                    .contains(&self.workload.result_resource().plural)
            {
                self.watched.clone_from(&requests.watched);
                return Ok(requests);
            }
            self.during(sleep(POLL_INTERVAL)).await?;
        }
    }

    pub fn cpu_time(&self) -> Result<Duration> {
        self.running.iter().map(Running::id).map(cpu_time_of).sum()
    }

    pub fn peak_mib(&self) -> Result<f64> {
        self.mib(peak_resident_bytes_of)
    }

    pub fn unshareable_mib(&self) -> Result<f64> {
        self.mib(unshareable_bytes_of)
    }

    fn mib(&self, bytes_of: fn(u32) -> Result<u64>) -> Result<f64> {
        let bytes: Result<u64> = self.running.iter().map(Running::id).map(bytes_of).sum();
        Ok(bytes? as f64 / f64::from(1 << 20))
    }

    pub async fn calls_per_run(&self) -> Result<Option<f64>> {
        match self.metrics {
            Some(address) => host::calls_per_run(address).await.map(Some),
            None => Ok(None),
        }
    }

    pub fn stop(&mut self) -> Result<()> {
        for process in &mut self.running {
            process.signal("TERM")?;
            process.wait_for_exit()?;
        }
        Ok(())
    }

    /// Returns the end of each process's output.
    pub fn last_lines(&self) -> String {
        Vec::from_iter(self.running.iter().map(last_lines)).join("\n")
    }
}

fn last_lines(process: &Running) -> String {
    let ends = [process.stdout(), process.stderr()].map(|text| {
        let lines = Vec::from_iter(text.lines());
        lines[lines.len().saturating_sub(10)..].join("\n")
    });
    ends.join("\n")
}
