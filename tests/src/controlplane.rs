//! Real servers on loopback: etcd, a Kubernetes control plane and Vault. `cargo xtask ci` installs them.

use std::env;
use std::fs::File;
use std::hash::{BuildHasher as _, RandomState};
use std::path::PathBuf;
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result};
use configurator_cluster::{self as cluster, Cluster};
use configurator_etcd::{EtcdConfigStore, EtcdOptions};
use configurator_sinks::configstore::EmbeddedConfigStore;
use configurator_sinks::secretstore::{EmbeddedSecretStore, SealingKey};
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

/// The variable in which xtask names the server programs. The launcher reads it too.
const PROGRAMS_VARIABLE: &str = "TEST_SERVER_PROGRAMS";
/// The variable in which xtask describes the servers that all tests share.
const SHARED_VARIABLE: &str = "TEST_SHARED_SERVERS";
/// The variable that has the command line of a cluster with real Pods.
const NODE_VARIABLE: &str = "TEST_NODE_COMMAND";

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
    /// True if the Kubernetes API runs.
    pub kubernetes: bool,
    /// True if kube-controller-manager runs with the API.
    pub controllers: bool,
    /// True if kube-controller-manager keeps its default rate limit.
    pub rate_limit: bool,
    /// The number of members of the config store's etcd: 0, 1 or 3.
    pub stores: u8,
    /// True if Vault runs.
    pub vault: bool,
    /// True if the secret store has a second node. Only the Vault that is built from source supports this.
    pub standby: bool,
    /// True if KWOK (Kubernetes WithOut Kubelet) runs, so that Pods become ready and can have [containers](crate::container).
    pub kwok: bool,
    /// True if the API writes an audit log.
    pub audit: bool,
    /// True if PostgreSQL runs. The test must have the need `postgres`.
    pub postgres: bool,
    /// True if SeaweedFS runs. The test must have the need `postgres`.
    pub s3: bool,
}

impl Default for ControlPlaneOptions {
    fn default() -> Self {
        Self {
            kubernetes: true,
            controllers: true,
            rate_limit: false,
            stores: 1,
            vault: true,
            standby: false,
            kwok: false,
            audit: true,
            postgres: false,
            s3: false,
        }
    }
}

impl ControlPlaneOptions {
    /// Only the Kubernetes API, without controllers or an audit log.
    pub const API: Self = Self {
        kubernetes: true,
        controllers: false,
        rate_limit: false,
        stores: 0,
        vault: false,
        standby: false,
        kwok: false,
        audit: false,
        postgres: false,
        s3: false,
    };
    /// Only the Kubernetes API and its controllers.
    pub const CLUSTER: Self = Self {
        controllers: true,
        ..Self::API
    };
    /// Only Vault.
    pub const VAULT: Self = Self {
        kubernetes: false,
        vault: true,
        ..Self::API
    };
}

/// The connection details of the servers. Certificate and key paths refer to PEM files. A server that does not run has empty details.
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
    /// The database.
    pub postgres: Option<Postgres>,
    /// The object store.
    pub s3: Option<S3>,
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
    /// The port that serves exec and logs to the API server.
    pub kubelet: Option<u16>,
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

/// PostgreSQL. It trusts its socket in [`ConnectionInfo::dir`], and asks for a password over TCP.
#[derive(Debug, Clone, Deserialize)]
pub struct Postgres {
    /// The port on 127.0.0.1.
    pub port: u16,
    /// The folder of `psql` and the other clients.
    pub programs: PathBuf,
    /// The server's log, which has every statement.
    pub log: PathBuf,
}

/// SeaweedFS, with the bucket `backups`. It accepts only signed requests.
#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct S3 {
    /// The URL, such as `https://127.0.0.1:20003`.
    pub url: String,
    /// The id of the key.
    pub access_key: String,
    /// The key that signs requests.
    pub secret_key: String,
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

    /// Returns the API, a separate config store and a separate secret store. A store whose server does not run is in memory.
    ///
    /// # Errors
    /// Fails if the kubeconfig or a certificate cannot be read.
    pub async fn servers(&self) -> Result<Servers> {
        let vault = VaultOptions {
            prefix: unique_name("tests"),
            ..self.vault_options()
        };
        Ok(Servers {
            cluster: self.cluster().await?,
            server: None,
            config: match self.store.endpoints.is_empty() {
                true => Arc::new(EmbeddedConfigStore::memory()),
                false => Arc::new(self.config_store()),
            },
            secrets: match self.vault.url.is_empty() {
                true => Arc::new(EmbeddedSecretStore::memory(&SealingKey::random()?)),
                false => Arc::new(VaultSecretStore::new(vault)?),
            },
        })
    }

    /// Waits until no other test of any process holds the lock with this name on these servers. Dropping the file releases the lock.
    ///
    /// # Errors
    /// Fails if the file cannot be created or locked.
    pub async fn lock(&self, name: &str) -> Result<File> {
        let file = File::create(self.dir.join(format!("{name}.lock")))?;
        Ok(tokio::task::spawn_blocking(|| file.lock().map(|()| file)).await??)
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
        EtcdConfigStore::new(self.etcd_options(&format!("{}/", unique_name("tests"))))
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
        let mut launcher = Command::new(launcher()?);
        launcher
            .arg(format!("-kubernetes={}", options.kubernetes))
            .arg(format!("-controllers={}", options.controllers))
            .arg(format!("-rate-limit={}", options.rate_limit))
            .arg(format!("-kwok={}", options.kwok))
            .arg(format!("-audit={}", options.audit))
            .arg(format!("-stores={}", options.stores))
            .arg(format!("-vault={}", options.vault))
            .arg(format!("-standby={}", options.standby))
            .arg(format!("-postgres={}", options.postgres))
            .arg(format!("-s3={}", options.s3))
            // Benchmarks keep the defaults of the servers, for a fair comparison.
            .arg(format!("-save-cpu={}", cfg!(debug_assertions)));
        Self::launch(&mut launcher).await
    }

    /// Starts a cluster that runs real Pods, with etcd, Vault and a registry. Its servers are in a network of their own, so only a command
    /// that runs through the script `enter` in [`ConnectionInfo::dir`] reaches them.
    ///
    /// # Errors
    /// Fails if the test lacks the need `node`, or a server does not start.
    pub async fn with_node() -> Result<Self> {
        let command = env::var(NODE_VARIABLE).with_context(|| {
            format!("this test needs real Pods, but {NODE_VARIABLE} is unset: run it with `cargo xtask test --full pods`")
        })?;
        let command: Vec<String> = serde_json::from_str(&command)?;
        let (launcher, arguments) = command.split_first().context("the command is empty")?;
        Self::launch(Command::new(launcher).args(arguments)).await
    }

    async fn launch(launcher: &mut Command) -> Result<Self> {
        let mut child = launcher
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            // Use a separate process group, so that only this process receives Ctrl-C.
            .process_group(0)
            .spawn()
            .context("cannot start the launcher: run `cargo xtask controlplane --build`")?;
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

    /// Returns the servers that xtask started for all tests. Without those, starts servers for the tests of this process.
    ///
    /// A test must not disrupt these servers, and must keep to its own names. Its hosts must run only its own Configurators: see
    /// [`World::start_scene`](crate::world::World::start_scene).
    ///
    /// # Errors
    /// Fails in the same cases as [`start`](Self::start).
    pub async fn shared() -> Result<ConnectionInfo> {
        static SHARED: OnceCell<ConnectionInfo> = OnceCell::const_new();
        if let Ok(description) = env::var(SHARED_VARIABLE) {
            let invalid = || format!("{SHARED_VARIABLE} describes no running servers: unset it");
            let info: ConnectionInfo = serde_json::from_str(&description).with_context(invalid)?;
            anyhow::ensure!(info.dir.is_dir(), invalid());
            return Ok(info);
        }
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

    /// Performs an action on a server: `kube-apiserver`, `kube-controller-manager`, `etcd`, `store` (or `store-0` to `store-2`), `vault`,
    /// `kubelet`, `postgres`, `s3`.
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

/// Returns `prefix` with a random suffix, as a name that no other test uses on the shared servers.
#[must_use]
pub fn unique_name(prefix: &str) -> String {
    format!("{prefix}-{:016x}", RandomState::new().hash_one(()))
}

/// Returns the path of the program that starts the servers. Fails in a tier without real servers.
///
/// # Errors
/// Fails if the servers are not installed.
pub fn launcher() -> Result<PathBuf> {
    #[derive(Deserialize)]
    struct Programs {
        launcher: PathBuf,
    }
    let programs = env::var(PROGRAMS_VARIABLE).with_context(|| {
        format!(
            "this test needs real servers, but {PROGRAMS_VARIABLE} is unset: run it with `cargo xtask ci`, \
             and give it the need `servers` as tests/tiers/README.md describes"
        )
    })?;
    let programs: Programs = serde_json::from_str(&programs).with_context(|| {
        format!(
            "{PROGRAMS_VARIABLE} is invalid: `cargo xtask controlplane --build` prints its value"
        )
    })?;
    Ok(programs.launcher)
}
