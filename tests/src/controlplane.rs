//! Real servers on loopback: etcd, a Kubernetes control plane and Vault. `cargo xtask controlplane --build` builds them.

use std::path::PathBuf;
use std::process::Stdio;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use anyhow::{Context as _, Result};
use configurator_etcd::{EtcdConfigStore, EtcdOptions};
use configurator_host::cluster::{self, Cluster};
use configurator_vault::{VaultAuth, VaultOptions, VaultSecretStore};
use etcd_client::{Certificate, ConnectOptions, Identity, TlsOptions};
use kube::Client;
use kube::config::{KubeConfigOptions, Kubeconfig};
use serde::Deserialize;
use serde_json::json;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, Lines};
use tokio::process::{Child, ChildStdin, ChildStdout, Command};
use tokio::sync::{Mutex, OnceCell};

use crate::world::Servers;

/// The response timeout for an etcd member.
pub const RESPONSE_TIMEOUT: Duration = Duration::from_secs(1);

/// The servers of a test. They stop and delete their files when the last clone is dropped or this process is killed.
#[derive(Clone)]
pub struct ControlPlane {
    info: Arc<ConnectionInfo>,
    description: Arc<str>,
    pipe: Arc<Mutex<Pipe>>,
}

struct Pipe {
    commands: ChildStdin,
    responses: Lines<BufReader<ChildStdout>>,
    /// The child process. Keeping the handle ensures that the process is reaped.
    _child: Child,
}

/// The servers to start.
#[derive(Debug, Clone)]
pub struct ControlPlaneOptions {
    /// The number of members of the config store's etcd: 1 or 3.
    pub stores: u8,
    /// True if the secret store has a second node.
    pub standby: bool,
    /// True if KWOK (Kubernetes WithOut Kubelet) runs, so that Pods become ready.
    pub kwok: bool,
    /// True if the API writes an audit log.
    pub audit: bool,
}

impl Default for ControlPlaneOptions {
    fn default() -> Self {
        Self {
            stores: 1,
            standby: false,
            kwok: false,
            audit: true,
        }
    }
}

/// The connection details of the servers. Certificate and key paths refer to PEM files.
#[derive(Debug, Clone, Deserialize)]
pub struct ConnectionInfo {
    /// The folder with all files. The control plane deletes it when it stops.
    pub dir: PathBuf,
    /// The CA of all certificates.
    pub ca: PathBuf,
    /// The Kubernetes API.
    pub kubernetes: Kubernetes,
    /// The etcd that serves as the config store.
    pub store: Store,
    /// The secret store.
    pub vault: Vault,
}

/// The Kubernetes API.
#[derive(Debug, Clone, Deserialize)]
pub struct Kubernetes {
    /// The URL, such as `https://127.0.0.1:20001`.
    pub url: String,
    /// The kubeconfig of an admin user.
    pub kubeconfig: PathBuf,
    /// The admin user's bearer token.
    pub token: String,
    /// The audit log, with one JSON event per line.
    pub audit: PathBuf,
    /// The API server's own etcd.
    pub etcd: String,
}

/// The etcd that serves as the config store.
#[derive(Debug, Clone, Deserialize)]
pub struct Store {
    /// One endpoint per member.
    pub endpoints: Vec<String>,
    /// The client certificate.
    pub cert: PathBuf,
    /// The client's private key.
    pub key: PathBuf,
}

/// The secret store. It mounts KV version 2 at `secret`, KV version 1 at `old`, and the login methods `approle` and `kubernetes`.
#[derive(Debug, Clone, Deserialize)]
pub struct Vault {
    /// The URL, such as `https://127.0.0.1:20002`.
    pub url: String,
    /// The second node.
    pub standby: Option<String>,
    /// The root token.
    pub token: String,
    /// The key that unseals Vault after a restart.
    pub unseal: String,
    /// The audit log, with one JSON event per line for each request and each response.
    pub audit: PathBuf,
}

/// An action that [`ControlPlane::command`] performs on a server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ServerAction {
    /// Restarts the server with the same port and data.
    Start,
    /// Kills the server with SIGKILL and waits until it has exited.
    Kill,
    /// Pauses the server with SIGSTOP. Connections stay open but get no response.
    Pause,
    /// Resumes the server.
    Resume,
}

impl ConnectionInfo {
    /// Returns an admin client for the API.
    ///
    /// # Errors
    /// Fails if the kubeconfig cannot be read.
    pub async fn client(&self) -> Result<Client> {
        Ok(self.cluster().await?.client)
    }

    /// Returns an admin connection to the API, configured like a host's.
    ///
    /// # Errors
    /// Fails if the kubeconfig cannot be read.
    pub async fn cluster(&self) -> Result<Cluster> {
        let kubeconfig = Kubeconfig::read_from(&self.kubernetes.kubeconfig)?;
        let config =
            kube::Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default()).await?;
        Ok(cluster::connect(&config)?)
    }

    /// Returns the API, a separate config store and the secret store.
    ///
    /// # Errors
    /// Fails if the kubeconfig or a certificate cannot be read.
    pub async fn servers(&self) -> Result<Servers> {
        Ok(Servers {
            cluster: self.cluster().await?,
            server: None,
            config: Arc::new(self.config_store()),
            secrets: Arc::new(VaultSecretStore::new(self.vault_options())?),
        })
    }

    /// Returns the options to connect to Vault as root.
    #[must_use]
    pub fn vault_options(&self) -> VaultOptions {
        let auth = VaultAuth::token(self.vault.token.as_str());
        VaultOptions {
            ca: Some(self.ca.clone()),
            ..VaultOptions::new(vec![self.vault.url.clone()], auth)
        }
    }

    /// Returns the Vault options as environment variables for the program.
    #[must_use]
    pub fn vault_variables(&self) -> [(&'static str, String); 4] {
        [
            ("CONFIGURATOR_VAULT__ADDRESSES", self.vault.url.clone()),
            ("CONFIGURATOR_VAULT__CA", self.ca.display().to_string()),
            ("CONFIGURATOR_VAULT__AUTH__METHOD", "token".into()),
            ("CONFIGURATOR_VAULT__AUTH__TOKEN", self.vault.token.clone()),
        ]
    }

    /// Returns a client for these etcd members. It fails over if a member is paused.
    ///
    /// # Errors
    /// Fails if a certificate cannot be read, or no member responds.
    pub async fn etcd(&self, members: &[impl AsRef<str>]) -> Result<etcd_client::Client> {
        let options = self
            .etcd_tls()?
            .with_timeout(RESPONSE_TIMEOUT)
            .with_connect_timeout(RESPONSE_TIMEOUT)
            .with_keep_alive(RESPONSE_TIMEOUT, RESPONSE_TIMEOUT);
        Ok(etcd_client::Client::connect(members, Some(options)).await?)
    }

    /// Returns the TLS options for etcd: the client identity and the CA.
    ///
    /// # Errors
    /// Fails if a certificate cannot be read.
    pub fn etcd_tls(&self) -> Result<ConnectOptions> {
        let identity = Identity::from_pem(
            std::fs::read(&self.store.cert)?,
            std::fs::read(&self.store.key)?,
        );
        let tls = TlsOptions::new()
            .ca_certificate(Certificate::from_pem(std::fs::read(&self.ca)?))
            .identity(identity);
        Ok(ConnectOptions::new().with_tls(tls))
    }

    /// Returns the options to connect to etcd with this key prefix.
    #[must_use]
    pub fn etcd_options(&self, prefix: &str) -> EtcdOptions {
        EtcdOptions {
            endpoints: self.store.endpoints.clone(),
            prefix: prefix.to_owned(),
            ca: Some(self.ca.clone()),
            certificate: Some((self.store.cert.clone(), self.store.key.clone())),
            ..EtcdOptions::default()
        }
    }

    /// Returns a config store on etcd with a unique prefix.
    #[must_use]
    pub fn config_store(&self) -> EtcdConfigStore {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        let number = NEXT.fetch_add(1, Ordering::Relaxed);
        let process = std::process::id();
        EtcdConfigStore::new(self.etcd_options(&format!("tests/{process}/{number}/")))
    }
}

#[derive(Deserialize)]
struct CommandResponse {
    error: Option<String>,
}

impl ControlPlane {
    /// Starts the servers and returns when all are ready.
    ///
    /// # Errors
    /// Fails if the servers are not built, or one does not start.
    pub async fn start(options: &ControlPlaneOptions) -> Result<Self> {
        let folder = programs()?;
        let mut command = Command::new(folder.join("controlplane"));
        command
            .arg("up")
            .arg("-vault")
            .arg(folder.join("vault"))
            .arg(format!("-stores={}", options.stores))
            .arg(format!("-standby={}", options.standby))
            .arg(format!("-kwok={}", options.kwok));
        if !options.audit {
            command.arg("-audit=none");
        }
        // Idle threads and garbage collection take a third of the servers' CPU time. Benchmarks keep Go's defaults, for a fair comparison.
        if cfg!(debug_assertions) {
            let threads = std::thread::available_parallelism()?.get().div_ceil(2);
            command
                .env("GOMAXPROCS", threads.to_string())
                .env("GOGC", "400")
                .env("GOMEMLIMIT", "1GiB")
                // Tests kill etcd but not its machine, so its writes survive without a flush.
                .env("ETCD_UNSAFE_NO_FSYNC", "true");
        }
        let mut child = command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            // Use a separate process group, so that only this process receives Ctrl-C.
            .process_group(0)
            .spawn()?;
        let commands = child.stdin.take().context("the servers have no input")?;
        let responses = child.stdout.take().context("the servers have no output")?;
        let mut responses = BufReader::new(responses).lines();
        let line = responses
            .next_line()
            .await?
            .context("the servers did not start: their messages are on standard error")?;
        Ok(Self {
            info: Arc::new(serde_json::from_str(&line)?),
            description: line.into(),
            pipe: Arc::new(Mutex::new(Pipe {
                commands,
                responses,
                _child: child,
            })),
        })
    }

    /// Returns the servers that the tests of a process share. Tests must not disrupt these servers, and cannot send commands to them.
    ///
    /// # Errors
    /// Fails in the same cases as [`start`](Self::start).
    pub async fn shared() -> Result<ConnectionInfo> {
        static SHARED: OnceCell<ConnectionInfo> = OnceCell::const_new();
        let info = SHARED.get_or_try_init(|| async {
            let (sender, receiver) = tokio::sync::oneshot::channel();
            // A pipe belongs to the runtime that created it, and each test has its own runtime. This runtime outlives all of them.
            std::thread::spawn(move || {
                let runtime = tokio::runtime::Builder::new_current_thread()
                    .enable_all()
                    .build();
                let Ok(runtime) = runtime else { return };
                runtime.block_on(async {
                    let options = ControlPlaneOptions {
                        kwok: true,
                        ..ControlPlaneOptions::default()
                    };
                    match Self::start(&options).await {
                        Ok(plane) => {
                            let _ = sender.send(Ok((*plane.info).clone()));
                            std::future::pending::<()>().await;
                        }
                        Err(error) => drop(sender.send(Err(error))),
                    }
                });
            });
            receiver.await.context("the servers did not start")?
        });
        Ok(info.await?.clone())
    }

    /// Returns the connection details of the servers.
    #[must_use]
    pub fn info(&self) -> &ConnectionInfo {
        &self.info
    }

    /// Returns the connection details as JSON, for other programs.
    #[must_use]
    pub fn description(&self) -> &str {
        &self.description
    }

    /// Performs an action on a server: `kube-apiserver`, `kube-controller-manager`, `etcd`, `store` (or `store-0` to `store-2`), `vault`.
    ///
    /// # Errors
    /// Fails if the server is unknown, or its state does not allow the action.
    pub async fn command(&self, action: ServerAction, server: &str) -> Result<()> {
        let action = match action {
            ServerAction::Start => "start",
            ServerAction::Kill => "kill",
            ServerAction::Pause => "pause",
            ServerAction::Resume => "resume",
        };
        self.send(&json!({"do": action, "server": server})).await
    }

    /// Unseals Vault after a restart or a seal, and waits until it responds.
    ///
    /// # Errors
    /// Fails if Vault does not respond.
    pub async fn unseal(&self) -> Result<()> {
        self.send(&json!({"do": "unseal"})).await
    }

    async fn send(&self, command: &serde_json::Value) -> Result<()> {
        let mut pipe = self.pipe.lock().await;
        pipe.commands
            .write_all(format!("{command}\n").as_bytes())
            .await?;
        let line = pipe
            .responses
            .next_line()
            .await?
            .context("the servers have ended")?;
        match serde_json::from_str::<CommandResponse>(&line)?.error {
            None => Ok(()),
            Some(error) => anyhow::bail!("{command}: {error}"),
        }
    }
}

/// Returns the folder with the server binaries.
fn programs() -> Result<PathBuf> {
    let folder = crate::guests::cache()?.join("controlplane");
    anyhow::ensure!(
        folder.join("controlplane").is_file() && folder.join("vault").is_file(),
        "the servers are not built: run `cargo xtask controlplane --build`, or run the tests with `cargo xtask test`"
    );
    Ok(folder)
}
