//! `cargo xtask controlplane`: real servers, for tests and for trying things out.

pub mod versions;

use std::io::{BufRead as _, BufReader};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::thread;

use anyhow::{Context as _, Result, ensure};
use serde::{Deserialize, Serialize};
use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};
use signal_hook::iterator::Signals;

use crate::conda::Package;
use crate::go::{Optimize, Program};
use crate::{java, kopf};

/// The variable that names the server programs, for tests and for the launcher.
const PROGRAMS_VARIABLE: &str = "TEST_SERVER_PROGRAMS";
/// The variable that describes the running servers that all tests share.
const SHARED_VARIABLE: &str = "TEST_SHARED_SERVERS";

pub const KUBERNETES_PACKAGE: Package = Package {
    name: "kubernetes-server",
    version: "1.34.3",
    program: "kube-apiserver",
};
pub const VAULT_PACKAGE: Package = Package {
    name: "vault",
    version: "2.0.1",
    program: "vault",
};
pub const POSTGRES_PACKAGE: Package = Package {
    name: "postgresql",
    version: "18.6",
    program: "postgres",
};
const SEAWEEDFS_PACKAGE: Package = Package {
    name: "seaweedfs",
    version: "4.18",
    program: "weed",
};

pub const LAUNCHER: Program = Program::main("launcher");
pub const ETCD: Program = Program::main("controlplane/etcd");
pub const REGISTRY: Program = Program::main("registry");
const KWOK: Program = Program::main("controlplane/kwok");
/// The API server and the controller manager. They report the version that `go.mod` specifies, because clients compare the server's
/// version with their own.
const KUBERNETES: Program = Program {
    link_flags: "-X k8s.io/component-base/version.gitVersion=v1.36.3 \
        -X k8s.io/component-base/version.gitMajor=1 \
        -X k8s.io/component-base/version.gitMinor=36 \
        -X k8s.io/component-base/version.gitTreeState=clean",
    ..Program::main("controlplane/kubernetes")
};
/// The Go test clients, which include client-go informers and a controller-runtime manager.
pub const CLIENTS: Program = Program::main("controlplane/clients");

/// Starts etcd, a Kubernetes control plane and Vault on loopback, and runs them until you press Ctrl-C.
#[derive(clap::Args)]
pub struct Controlplane {
    /// Only install the servers and the registry, and print the variable with which tests start them.
    #[arg(long)]
    build: bool,
    /// Build Kubernetes and Vault from source, as the full tier of the tests does. With `--build`, also build the foreign clients.
    #[arg(long)]
    from_source: bool,
    /// The number of members of the etcd cluster that serves as the config store.
    #[arg(long, default_value_t = 1)]
    stores: u8,
}

/// The paths of the server programs.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Servers {
    /// The program that starts all others.
    launcher: PathBuf,
    etcd: PathBuf,
    api_server: PathBuf,
    controller_manager: PathBuf,
    kwok: PathBuf,
    vault: PathBuf,
    /// False if Vault is built from source.
    is_packaged: bool,
}

impl Controlplane {
    /// Builds the servers, starts them, prints how to reach them, and keeps them running until an interrupt.
    pub fn run(self) -> Result<()> {
        let servers = match self.from_source {
            true => build(Optimize::HotPackages)?,
            false => packaged()?,
        };
        if self.build {
            build_registry()?;
            if self.from_source {
                build_clients()?;
            }
            print_exports(&servers.variables());
            return Ok(());
        }
        let running = servers.start(self.stores)?;
        print_exports(&running.variables());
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

fn print_exports(variables: &[(String, String)]) {
    for (name, value) in variables {
        println!("export {name}='{}'", value.replace('\'', r"'\''"));
    }
}

/// The running servers. Dropping this stops them and deletes their files.
pub struct RunningServers {
    /// The connection details, as one line of JSON.
    pub description: String,
    programs: Vec<(String, String)>,
    child: Child,
}

impl RunningServers {
    /// Runs the launcher with the variables that name its programs, and returns when the servers are ready.
    pub fn start(launcher: &mut Command, programs: Vec<(String, String)>) -> Result<Self> {
        let mut child = launcher
            .envs(programs.iter().cloned())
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
        Ok(Self {
            description,
            programs,
            child,
        })
    }

    /// Returns the environment with which tests share these servers, and start private ones.
    pub fn variables(&self) -> Vec<(String, String)> {
        let mut variables = self.programs.clone();
        variables.push((SHARED_VARIABLE.into(), self.description.trim().into()));
        variables
    }

    /// Keeps the servers running until SIGINT, SIGTERM or SIGHUP, then returns when they have ended and removed their files.
    pub fn until_interrupt(mut self) -> Result<()> {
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
    /// Returns the environment with which tests and benchmarks start these programs.
    pub fn variables(&self) -> Vec<(String, String)> {
        vec![(
            PROGRAMS_VARIABLE.into(),
            serde_json::json!(self).to_string(),
        )]
    }

    /// Starts all servers, and returns when they are ready. `stores` is the number of etcd members for the config store.
    ///
    /// # Errors
    /// Fails if a server does not start.
    pub fn start(&self, stores: u8) -> Result<RunningServers> {
        eprintln!("controlplane: starting etcd, a Kubernetes control plane and Vault");
        let mut launcher = Command::new(&self.launcher);
        launcher.args(["-kwok", "-stores", &stores.to_string()]);
        RunningServers::start(&mut launcher, self.variables())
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

/// Downloads Kubernetes and Vault, and builds the servers that have no usable package. If a download fails, builds all servers.
///
/// # Errors
/// Fails if Go is not installed, or a build fails.
pub fn packaged() -> Result<Servers> {
    let optimize = Optimize::HotPackages;
    let download = || anyhow::Ok((KUBERNETES_PACKAGE.download()?, VAULT_PACKAGE.download()?));
    match download() {
        Ok((api_server, vault)) => Ok(Servers {
            launcher: LAUNCHER.build(optimize)?,
            etcd: ETCD.build(optimize)?,
            controller_manager: api_server.with_file_name("kube-controller-manager"),
            api_server,
            kwok: KWOK.build(optimize)?,
            vault,
            is_packaged: true,
        }),
        Err(error) => {
            eprintln!(
                "controlplane: building Kubernetes and Vault from source, because the download failed: {error:#}"
            );
            build(optimize)
        }
    }
}

/// Builds all servers from source in the cache folder, unless they are already built.
///
/// # Errors
/// Fails if Go is not installed, or the build fails.
pub fn build(optimize: Optimize) -> Result<Servers> {
    let kubernetes = KUBERNETES.build(optimize)?;
    Ok(Servers {
        launcher: LAUNCHER.build(optimize)?,
        etcd: ETCD.build(optimize)?,
        api_server: kubernetes.clone(),
        controller_manager: kubernetes,
        kwok: KWOK.build(optimize)?,
        vault: Program::main("vault").build(optimize)?,
        is_packaged: false,
    })
}

/// Downloads PostgreSQL and SeaweedFS, and returns the variables in which the launcher finds them.
///
/// # Errors
/// Fails if micromamba is missing or fails.
pub fn install_postgres() -> Result<Vec<(String, String)>> {
    let packages = [
        ("TEST_POSTGRES", POSTGRES_PACKAGE),
        ("TEST_SEAWEEDFS", SEAWEEDFS_PACKAGE),
    ];
    let install = |(variable, package): (&str, Package)| {
        let program = package
            .download()
            .with_context(|| format!("cannot download {}, which needs micromamba", package.name))?;
        Ok((variable.into(), program.display().to_string()))
    };
    packages.into_iter().map(install).collect()
}

/// Builds the OCI registry in the cache folder, unless it is already built.
///
/// # Errors
/// Fails if Go is not installed, or the build fails.
pub fn build_registry() -> Result<()> {
    REGISTRY.build(Optimize::HotPackages)?;
    Ok(())
}

/// Builds or installs the clients in Go, Python and Java, and the conformance suite of Kubernetes, unless the cache folder has them.
///
/// # Errors
/// Fails if a build or a download fails.
pub fn build_clients() -> Result<()> {
    let example = Program {
        is_test: true,
        ..Program::main("controlplane/clients/example")
    };
    let conformance = Program::main("controlplane/conformance");
    for program in [CLIENTS, example, conformance] {
        program.build(Optimize::HotPackages)?;
    }
    kopf::install()?;
    java::install()?;
    Ok(())
}
