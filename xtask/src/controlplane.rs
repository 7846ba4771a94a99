//! `cargo xtask controlplane`: real servers, for tests and for trying things out.

use std::fs;
use std::io::{BufRead as _, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::Instant;

use anyhow::{Context as _, Result, ensure};
use serde::Deserialize;
use sha2::{Digest as _, Sha256};
use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};
use signal_hook::iterator::Signals;

use crate::{cache, cargo, java, kopf};

/// The folder of the Go modules, relative to the workspace.
const SOURCES: &str = "tests/servers";
/// The version of Kubernetes in `tests/servers/controlplane/go.mod`. Clients compare their own version with it.
const KUBERNETES_VERSION: (&str, &str, &str) = ("1", "36", "v1.36.3");
/// The number of compiled packages between two progress messages.
const PROGRESS_INTERVAL: usize = 200;

/// Starts etcd, a Kubernetes control plane and Vault on loopback, and stops them at the end.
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
        let servers = build()?;
        if self.build {
            clients()?;
            kopf::install()?;
            java::install()?;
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
        // Servers stop when their input closes, and `Child::wait` closes it, so the input is held elsewhere.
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
pub fn build() -> Result<Servers> {
    let sources = cargo::workspace().join(SOURCES);
    let folder = folder()?;
    let [major, minor, version] = [
        KUBERNETES_VERSION.0,
        KUBERNETES_VERSION.1,
        KUBERNETES_VERSION.2,
    ];
    let flags = [
        "-s -w".to_owned(),
        format!("-X k8s.io/component-base/version.gitVersion={version}"),
        format!("-X k8s.io/component-base/version.gitMajor={major}"),
        format!("-X k8s.io/component-base/version.gitMinor={minor}"),
        "-X k8s.io/component-base/version.gitTreeState=clean".to_owned(),
    ]
    .join(" ");
    Ok(Servers {
        controlplane: program(&sources.join("controlplane"), &folder, &flags)?,
        vault: program(&sources.join("vault"), &folder, "-s -w")?,
    })
}

/// Builds the clients that tests run against the servers, unless they are already built: client-go informers with a controller-runtime
/// manager, Helm, a registry, and the Kubernetes conformance tests.
///
/// # Errors
/// Fails in the same cases as [`build`].
pub fn clients() -> Result<()> {
    let sources = cargo::workspace().join(SOURCES);
    let folder = folder()?;
    for name in ["clients", "helm", "registry", "controlplane/conformance"] {
        program(&sources.join(name), &folder, "-s -w")?;
    }
    Ok(())
}

/// Builds Helm, unless it is already built.
///
/// # Errors
/// Fails in the same cases as [`build`].
pub fn helm() -> Result<PathBuf> {
    let source = cargo::workspace().join(SOURCES).join("helm");
    program(&source, &folder()?, "-s -w")
}

/// Builds the Temporal server of a benchmark, unless it is already built.
///
/// # Errors
/// Fails in the same cases as [`build`].
pub fn temporal() -> Result<PathBuf> {
    let source = cargo::workspace().join(SOURCES).join("temporal");
    program(&source, &folder()?, "-s -w")
}

/// Returns the folder of the programs.
fn folder() -> Result<PathBuf> {
    let folder = cache::dir()?.join("controlplane");
    fs::create_dir_all(&folder).with_context(|| format!("cannot create {}", folder.display()))?;
    Ok(folder)
}

/// Builds the Go module in `source` if it has changed, and returns the path of the program. The program is named after the module's folder.
fn program(source: &Path, folder: &Path, flags: &str) -> Result<PathBuf> {
    let name = source
        .file_name()
        .context("the path of a Go module must end in a folder name")?
        .to_string_lossy();
    let path = folder.join(&*name);
    let stamp = folder.join(format!("{name}.digest"));
    let digest = digest(source, flags)?;
    if path.is_file() && fs::read_to_string(&stamp).is_ok_and(|old| old == digest) {
        return Ok(path);
    }
    let started_at = Instant::now();
    eprintln!("controlplane: building {name} with Go; the first build takes a few minutes");
    let temporary = folder.join(format!(".{name}.{}", std::process::id()));
    let mut go = Command::new("go")
        .args(["build", "-v", "-trimpath", "-buildvcs=false", "-mod=readonly"])
        // The linker would discard the debug information.
        .arg("-gcflags=all=-dwarf=false")
        .arg(format!("-ldflags={flags}"))
        .arg("-o")
        .arg(&temporary)
        .arg(".")
        .current_dir(source)
        .env("CGO_ENABLED", "0")
        .env("GOCACHE", cache::dir()?.join("go-build"))
        .env("GOFLAGS", "")
        .env("GOWORK", "off")
        // Collecting garbage less often saves the compiler about a fifth of its time.
        .env("GOGC", "400")
        .env("GOMEMLIMIT", "3GiB")
        .stdin(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .context(
            "cannot run `go`, which builds the test servers: install Go 1.26 or later and put it on the PATH",
        )?;
    let output = BufReader::new(go.stderr.take().context("cannot read the output of go")?);
    let mut compiled = 0;
    for line in output.lines() {
        let line = line?;
        // Package names only count as progress. All other lines are shown to the user.
        if line.contains(' ') {
            eprintln!("controlplane: {line}");
            continue;
        }
        compiled += 1;
        if compiled % PROGRESS_INTERVAL == 0 {
            eprintln!(
                "controlplane: {name}: {compiled} packages compiled ({:.0?})",
                started_at.elapsed()
            );
        }
    }
    ensure!(
        go.wait()?.success(),
        "go could not build {name}: see the output above"
    );
    fs::rename(&temporary, &path).with_context(|| format!("cannot write {}", path.display()))?;
    fs::write(&stamp, digest)?;
    eprintln!("controlplane: built {name} ({:.0?})", started_at.elapsed());
    Ok(path)
}

/// Returns a digest of a program's sources and flags. The program is rebuilt when the digest changes.
fn digest(source: &Path, flags: &str) -> Result<String> {
    let mut files: Vec<PathBuf> = fs::read_dir(source)
        .with_context(|| format!("cannot read {}", source.display()))?
        .map(|entry| Ok(entry?.path()))
        .collect::<Result<_>>()?;
    if !source.join("go.mod").is_file() {
        files.push(source.join("../go.mod"));
    }
    files.sort();
    let mut hasher = Sha256::new();
    hasher.update(flags);
    for file in files.iter().filter(|file| file.is_file()) {
        hasher.update(fs::read(file)?);
    }
    Ok(hasher
        .finalize()
        .iter()
        .map(|byte| format!("{byte:02x}"))
        .collect())
}
