//! `cargo xtask controlplane`: real servers, for tests and for trying things out.

use std::io::{BufRead as _, BufReader};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::thread;

use anyhow::{Context as _, Result, ensure};
use serde::Deserialize;
use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};
use signal_hook::iterator::Signals;

use crate::go::{Optimize, Program};
use crate::{helm, java, kopf};

/// The control plane. It reports the Kubernetes version that its `go.mod` specifies, because clients compare the server's version with
/// their own.
const CONTROL_PLANE: Program = Program {
    link_flags: "-X k8s.io/component-base/version.gitVersion=v1.36.3 \
        -X k8s.io/component-base/version.gitMajor=1 \
        -X k8s.io/component-base/version.gitMinor=36 \
        -X k8s.io/component-base/version.gitTreeState=clean",
    ..Program::main("controlplane")
};
/// The Go test clients, which include client-go informers and a controller-runtime manager.
pub const CLIENTS: Program = Program::main("controlplane/clients");

/// Starts etcd, a Kubernetes control plane and Vault on loopback, and runs them until you press Ctrl-C.
#[derive(clap::Args)]
pub struct Controlplane {
    /// Only build the servers and the clients that tests run against them.
    #[arg(long)]
    build: bool,
    /// The number of members of the etcd cluster that serves as the config store.
    #[arg(long, default_value_t = 1)]
    stores: u8,
}

/// The paths of the server programs.
pub struct Servers {
    /// The program that contains etcd and the control plane, and starts all servers.
    pub controlplane: PathBuf,
    /// The secret store.
    pub vault: PathBuf,
}

impl Controlplane {
    /// Builds the servers, starts them, prints how to reach them, and keeps them running until an interrupt.
    pub fn run(self) -> Result<()> {
        let servers = build(Optimize::HotPackages)?;
        if self.build {
            build_clients()?;
            println!("{}", servers.controlplane.display());
            println!("{}", servers.vault.display());
            return Ok(());
        }
        let running = servers.start(self.stores)?;
        let connections: Connections = serde_json::from_str(&running.description)?;
        println!("export KUBECONFIG={}", connections.kubernetes.kubeconfig);
        println!(
            "export ETCDCTL_ENDPOINTS={}",
            connections.store.endpoints.join(",")
        );
        println!(
            "export ETCDCTL_CACERT={} ETCDCTL_CERT={} ETCDCTL_KEY={}",
            connections.ca, connections.store.cert, connections.store.key
        );
        println!(
            "export VAULT_ADDR={} VAULT_CACERT={} VAULT_TOKEN={}",
            connections.vault.url, connections.ca, connections.vault.token
        );
        eprintln!("controlplane: ready; press Ctrl-C to stop the servers and remove their files");
        running.until_interrupt()
    }
}

/// The running servers. Dropping this stops them and deletes their files.
pub struct RunningServers {
    /// The connection details, as one line of JSON.
    pub description: String,
    child: Child,
}

impl RunningServers {
    /// Keeps the servers running until SIGINT, SIGTERM or SIGHUP, then returns when they have ended and removed their files.
    fn until_interrupt(mut self) -> Result<()> {
        // Servers stop when their input closes, and `Child::wait` closes it, so move the input to the signal thread first.
        let input = self.child.stdin.take();
        let mut signals = Signals::new([SIGINT, SIGTERM, SIGHUP])?;
        thread::spawn(move || {
            signals.forever().next();
            drop(input);
        });
        let status = self.child.wait()?;
        ensure!(status.success(), "the servers exited: {status}");
        Ok(())
    }
}

impl Drop for RunningServers {
    fn drop(&mut self) {
        // Closing their input stops the servers. They remove their files before they exit.
        drop(self.child.stdin.take());
        let _ = self.child.wait();
    }
}

impl Servers {
    /// Starts all servers, and returns when they are ready. `stores` is the number of etcd members for the config store.
    ///
    /// # Errors
    /// Fails if a server does not start.
    pub fn start(&self, stores: u8) -> Result<RunningServers> {
        eprintln!("controlplane: starting etcd, a Kubernetes control plane and Vault");
        let mut child = Command::new(&self.controlplane)
            .args(["up", "-kwok", "-vault"])
            .arg(&self.vault)
            .args(["-stores", &stores.to_string()])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .context("cannot start the servers")?;
        let stdout = child
            .stdout
            .take()
            .context("cannot read the output of the servers")?;
        let mut description = String::new();
        BufReader::new(stdout).read_line(&mut description)?;
        ensure!(
            !description.is_empty(),
            "the servers did not start: see the output above"
        );
        Ok(RunningServers { description, child })
    }
}

#[derive(Deserialize)]
struct Connections {
    ca: String,
    kubernetes: Kubernetes,
    store: Store,
    vault: Vault,
}

#[derive(Deserialize)]
struct Kubernetes {
    kubeconfig: String,
}

#[derive(Deserialize)]
struct Store {
    endpoints: Vec<String>,
    cert: String,
    key: String,
}

#[derive(Deserialize)]
struct Vault {
    url: String,
    token: String,
}

/// Builds the servers in the cache folder, unless they are already built.
///
/// # Errors
/// Fails if Go is not installed, or the build fails.
pub fn build(optimize: Optimize) -> Result<Servers> {
    Ok(Servers {
        controlplane: CONTROL_PLANE.build(optimize)?,
        vault: Program::main("vault").build(optimize)?,
    })
}

/// Builds or installs the other programs that tests need, unless the cache folder has them.
///
/// # Errors
/// Fails if a build or a download fails.
pub fn build_clients() -> Result<()> {
    let example = Program {
        is_test: true,
        ..Program::main("controlplane/clients/example")
    };
    let conformance = Program::main("controlplane/conformance");
    for program in [CLIENTS, example, conformance, Program::main("registry")] {
        program.build(Optimize::HotPackages)?;
    }
    helm::install()?;
    kopf::install()?;
    java::install()?;
    Ok(())
}
