//! The arguments of `configurator run`.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use configurator_guest::functions::CompiledFunctions;
use kube::Client;
use serde::Serialize;
use tokio::sync::watch;

use crate::settings::{LogFormat, Settings};
use crate::style::{BAD, GOOD};
use crate::{load_spinner, manifests};

/// Run the host.
#[derive(Args, Serialize)]
pub struct RunArgs {
    /// Manifests to apply at start: files, folders, or `-` for the standard input. Repeatable.
    #[arg(short = 'f', long = "filename", value_name = "FILE")]
    #[serde(skip)]
    pub(crate) files: Vec<PathBuf>,
    /// Settings file, in TOML.
    #[arg(long, value_name = "FILE", env = "CONFIGURATOR_CONFIG")]
    #[serde(skip)]
    config: Option<PathBuf>,
    /// Stop when no run is in progress, queued or waiting for a retry.
    #[arg(long)]
    #[serde(skip)]
    pub(crate) until_settled: bool,
    /// Folder for the files of the embedded API and stores. Default: keep everything in memory, or use the cluster store on a cluster.
    #[arg(long, value_name = "DIR")]
    #[serde(skip_serializing_if = "Option::is_none")]
    data_dir: Option<PathBuf>,
    /// Serve the embedded API for kubectl on this loopback address, such as 127.0.0.1:6480. Port 0 picks a free port.
    #[arg(long, value_name = "ADDR")]
    #[serde(skip_serializing_if = "Option::is_none")]
    listen: Option<SocketAddr>,
    /// Create the ServiceAccount `default` and the ConfigMap `kube-root-ca.crt` in each namespace of the embedded API, as a cluster does.
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    namespace_defaults: bool,
    /// Simulate Nodes and workloads on the embedded API, so that Deployments become ready. Implies --namespace-defaults.
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    workloads: bool,
    /// Serve /metrics, /livez and /readyz on this address.
    #[arg(long, value_name = "ADDR")]
    #[serde(skip_serializing_if = "Option::is_none")]
    metrics_listen: Option<SocketAddr>,
    /// Unix socket for `configurator plan` and `configurator undo`. Default: admin.sock in the data folder.
    #[arg(long, value_name = "FILE")]
    #[serde(skip_serializing_if = "Option::is_none")]
    admin_socket: Option<PathBuf>,
    /// Folders with modules. The host searches them before the folders of the manifests. Repeatable.
    #[arg(long, value_name = "DIR")]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    modules: Vec<PathBuf>,
    /// Use the cluster of this kubeconfig instead of the embedded API.
    #[arg(long, value_name = "FILE")]
    #[serde(skip_serializing_if = "Option::is_none")]
    kubeconfig: Option<PathBuf>,
    /// Context of the kubeconfig. Default: the current context.
    #[arg(long, value_name = "NAME")]
    #[serde(skip_serializing_if = "Option::is_none")]
    context: Option<String>,
    /// Use the cluster of the current Pod, with the Pod's service account, instead of the embedded API.
    #[arg(long, conflicts_with = "kubeconfig")]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    in_cluster: bool,
    #[command(flatten)]
    cluster_store: ClusterStoreArgs,
    #[command(flatten)]
    #[serde(skip_serializing_if = "EtcdArgs::is_empty")]
    etcd: EtcdArgs,
    #[command(flatten)]
    #[serde(skip_serializing_if = "ShardingArgs::is_empty")]
    sharding: ShardingArgs,
    /// Run only Configurators in these namespaces, separated by commas. Requires --shards and a `sharding.name`.
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    namespaces: Vec<String>,
    /// Run only Configurators in namespaces with these labels, and ClusterConfigurators with these labels. Requires --shards and a
    /// `sharding.name`.
    #[arg(long, value_name = "LABELS")]
    #[serde(skip_serializing_if = "Option::is_none")]
    selector: Option<String>,
    /// File with the key of the embedded secret store. The host creates the file if it does not exist.
    #[arg(long, value_name = "FILE")]
    #[serde(skip_serializing_if = "Option::is_none")]
    secret_key_file: Option<PathBuf>,
    /// Record every run in this folder, for `configurator replay`.
    #[arg(long, value_name = "DIR")]
    #[serde(skip_serializing_if = "Option::is_none")]
    record: Option<PathBuf>,
    /// Let tests inject faults into the requests of Configurators. Implies --allow-measurements.
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    allow_faults: bool,
    /// Let tests count the requests of Configurators and measure load.
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    allow_measurements: bool,
    /// Policy file, in the format of `spec.capabilities`, that limits what any Configurator may do.
    #[arg(long, value_name = "FILE")]
    #[serde(skip_serializing_if = "Option::is_none")]
    policy: Option<PathBuf>,
    /// Log format.
    #[arg(long, value_enum)]
    #[serde(skip_serializing_if = "Option::is_none")]
    log_format: Option<LogFormat>,
    /// Log filter, such as `info,configurator=debug`.
    #[arg(long, value_name = "FILTER")]
    #[serde(skip_serializing_if = "Option::is_none")]
    log: Option<String>,
    /// The interval at which the host polls modules for changes.
    #[arg(skip)]
    #[serde(skip)]
    pub(super) poll_interval: Option<Duration>,
    /// Already compiled module functions that the host can reuse.
    #[arg(skip)]
    #[serde(skip)]
    pub(super) functions: Option<CompiledFunctions>,
    /// The folder with the module under development, which precedes all other module folders.
    #[arg(skip)]
    #[serde(skip)]
    pub(super) dev_modules: Option<PathBuf>,
    /// A manifest to reapply whenever it changes.
    #[arg(skip)]
    #[serde(skip)]
    pub(super) watched_manifest: Option<WatchedManifest>,
    /// Send traces to this URL, using OTLP over HTTP.
    #[arg(long, value_name = "URL")]
    #[serde(skip_serializing_if = "Option::is_none")]
    otlp_endpoint: Option<String>,
}

/// A manifest that the program reapplies on each change notification.
#[derive(Clone)]
pub struct WatchedManifest {
    /// The file.
    pub file: PathBuf,
    /// The channel that delivers the objects after each change.
    pub changed: watch::Receiver<Vec<manifests::Manifest>>,
}

impl RunArgs {
    /// Adds the manifest of a module under development, like `-f`. The host polls the module in `folder` every `poll_interval` and reuses
    /// the compiled `functions`.
    pub fn with_module(
        &mut self,
        declaration: WatchedManifest,
        folder: PathBuf,
        poll_interval: Duration,
        functions: CompiledFunctions,
    ) {
        self.files.push(declaration.file.clone());
        self.watched_manifest = Some(declaration);
        self.dev_modules = Some(folder);
        self.poll_interval = Some(poll_interval);
        self.functions = Some(functions);
    }

    /// Returns the settings, merged from these arguments, the environment and the settings file.
    ///
    /// # Errors
    /// Fails if a setting is invalid.
    pub fn settings(&self) -> anyhow::Result<Settings> {
        Settings::read(self.config.as_deref(), self)
    }
}

impl WatchedManifest {
    /// Reapplies the manifest after each change and prints the result.
    pub(super) async fn reapply_on_change(mut self, client: &Client) {
        while self.changed.changed().await.is_ok() {
            let objects = self.changed.borrow_and_update().clone();
            let applied = manifests::apply(client, objects).await;
            load_spinner::suspend(|| match applied {
                Ok(()) => outln!("{GOOD}✓{GOOD:#} {} applied", self.file.display()),
                Err(error) => errln!("{BAD}✗{BAD:#} {error:#}"),
            })
        }
        std::future::pending().await
    }
}

/// The settings of the cluster store.
#[derive(Args, Serialize)]
struct ClusterStoreArgs {
    /// Keep the host's records and secrets in the cluster. Default: only if the host has the permissions and no other store.
    #[arg(id = "cluster_store", long = "cluster-store", value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    #[serde(skip_serializing_if = "Option::is_none")]
    enabled: Option<bool>,
    /// Namespace of the cluster store. Default: the namespace of the Pod, or `configurator` with --kubeconfig.
    #[arg(
        id = "store_namespace",
        long = "cluster-store-namespace",
        value_name = "NAME"
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    namespace: Option<String>,
}

/// The etcd settings that are available as flags.
#[derive(Args, Serialize)]
struct EtcdArgs {
    /// Use this etcd member as the config store, such as https://10.0.0.1:2379. Repeatable.
    #[arg(long = "etcd-endpoint", value_name = "URL")]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    endpoints: Vec<String>,
    /// Prefix of every key in etcd.
    #[arg(long = "etcd-prefix", value_name = "PREFIX")]
    #[serde(skip_serializing_if = "Option::is_none")]
    prefix: Option<String>,
}

impl EtcdArgs {
    fn is_empty(&self) -> bool {
        self.endpoints.is_empty() && self.prefix.is_none()
    }
}

/// The sharding settings that are available as flags.
#[derive(Args, Serialize)]
struct ShardingArgs {
    /// Number of shards to split objects into. The host shares them with other hosts that use the same number. 1 means leader election.
    /// Requires the cluster store, or etcd and Vault.
    #[arg(long, value_name = "NUMBER")]
    #[serde(skip_serializing_if = "Option::is_none")]
    shards: Option<u16>,
}

impl ShardingArgs {
    fn is_empty(&self) -> bool {
        self.shards.is_none()
    }
}
