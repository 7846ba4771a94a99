//! The stores and the API of hosts that have stopped.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use clap::Args;
use configurator_cluster as cluster;
use configurator_cluster::objects;
use configurator_host::internal::shards::leases::GROUP_LABEL;
use configurator_sinks::configstore::{ClaimedStore, ConfigStore, is_host_record};
use configurator_sinks::secretstore::SecretStore;
use k8s_openapi::api::coordination::v1::Lease;
use k8s_openapi::api::core::v1::Namespace;
use kube::api::ListParams;
use kube::{Api, Client, ResourceExt as _};
use serde_json::{Value, json};

use crate::errors::is_forbidden;
use crate::input::warn;
use crate::settings::Settings;
use crate::stores::{Layout, Location, Stores};
use crate::{cluster_store, embedded, servers};

/// The namespace whose uid identifies a cluster.
pub const IDENTITY_NAMESPACE: &str = "kube-system";
/// The longest wait for the renewal of a Lease, in seconds.
const MAX_LEASE_SECONDS: i32 = 600;

/// The options of `configurator run` that select the stores.
#[derive(Args)]
#[command(next_help_heading = "Stores, as for `configurator run`")]
pub struct InstallationArgs {
    /// Settings file, in TOML.
    #[arg(long, value_name = "FILE", env = "CONFIGURATOR_CONFIG")]
    config: Option<PathBuf>,
    /// Use the cluster of this kubeconfig.
    #[arg(long, value_name = "FILE")]
    kubeconfig: Option<String>,
    /// Context of the kubeconfig. Default: the current context.
    #[arg(long, value_name = "NAME")]
    context: Option<String>,
    /// Use the cluster of the current Pod.
    #[arg(long, conflicts_with = "kubeconfig")]
    in_cluster: bool,
    /// Use the cluster store. Default: only if no other store is configured.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    cluster_store: Option<bool>,
    /// Namespace of the cluster store.
    #[arg(long, value_name = "NAMESPACE")]
    cluster_store_namespace: Option<String>,
    /// Folder of the embedded stores.
    #[arg(long, value_name = "DIR")]
    data_dir: Option<String>,
    /// File with the key of the embedded secret store.
    #[arg(long, value_name = "FILE")]
    secret_key_file: Option<String>,
    /// Use this etcd member as the config store. Repeatable.
    #[arg(long, value_name = "URL")]
    etcd_endpoint: Option<Vec<String>>,
    /// Prefix of every key in etcd.
    #[arg(long, value_name = "PREFIX")]
    etcd_prefix: Option<String>,
}

/// The open stores.
pub struct Installation {
    pub config: Arc<dyn ConfigStore>,
    pub secrets: Arc<dyn SecretStore>,
    /// `None` for a data folder without an embedded API.
    pub client: Option<Client>,
    layout: Layout,
    /// The namespace of the cluster store, if it holds any of the data.
    namespace: Option<String>,
}

impl InstallationArgs {
    /// Returns the settings, merged from these arguments, the environment and the settings file.
    pub fn settings(&self) -> Result<Settings> {
        let mut flags = json!({
            "kubeconfig": self.kubeconfig,
            "context": self.context,
            "in_cluster": self.in_cluster.then_some(true),
            "cluster_store": {"enabled": self.cluster_store, "namespace": self.cluster_store_namespace},
            "data_dir": self.data_dir,
            "secret_key_file": self.secret_key_file,
            "etcd": {"endpoints": self.etcd_endpoint, "prefix": self.etcd_prefix},
        });
        remove_nulls(&mut flags);
        let settings = Settings::read(self.config.as_deref(), &flags)?;
        settings.warnings.iter().for_each(warn);
        Ok(settings)
    }
}

/// Returns whether the secret store is a whole mount of Vault, which other applications may share.
pub fn uses_whole_mount(settings: &Settings) -> bool {
    settings
        .vault
        .as_ref()
        .is_some_and(|vault| vault.prefix.trim_matches('/').is_empty())
}

fn remove_nulls(value: &mut Value) {
    if let Value::Object(fields) = value {
        fields.retain(|_, field| !field.is_null());
        fields.values_mut().for_each(remove_nulls);
    }
}

impl Installation {
    /// Opens the stores, and prints their locations. Fails if a host holds their files or renews a Lease.
    pub async fn open(settings: &Settings) -> Result<Self> {
        Self::open_with(settings, true).await
    }

    /// Opens the stores although hosts may run, and although etcd may still belong to the cluster of the backup.
    pub async fn open_for_restore(settings: &Settings) -> Result<Self> {
        Self::open_with(settings, false).await
    }

    async fn open_with(settings: &Settings, is_exclusive: bool) -> Result<Self> {
        ensure!(
            settings.is_cluster() || settings.data_dir.is_some(),
            "pass --kubeconfig, --in-cluster or --data-dir, and the other settings that select the stores of the hosts"
        );
        let mut stores = Stores::outside_cluster(settings).await?;
        let mut namespace = None;
        let client = if settings.is_cluster() {
            let client = cluster::with_retries(
                &cluster::connect_to(servers::cluster_source(settings)?)?.client,
            );
            stores = stores.with_cluster(settings, &client);
            namespace = stores
                .layout
                .uses_cluster()
                .then(|| cluster_store::namespace(settings, &client));
            if is_exclusive {
                check_stopped(&client, settings).await?;
            }
            Some(client)
        } else if settings
            .data_dir
            .as_ref()
            .is_some_and(|folder| folder.join("cluster.redb").exists())
        {
            Some(embedded::client(
                &embedded::open_api(settings, embedded::background(settings)).await?,
            ))
        } else {
            None
        };
        let (mut config, layout) = (stores.config, stores.layout);
        if layout.config == Location::Etcd && is_exclusive {
            let client = client
                .clone()
                .context("the keys in etcd belong to a cluster; pass --kubeconfig")?;
            config = Arc::new(ClaimedStore::new(config, client));
        }
        let place = |location: Location| match (location, &namespace) {
            (Location::Memory, _) => "no store".to_owned(),
            (Location::Cluster, Some(namespace)) => format!("the namespace {namespace}"),
            _ => location.to_string(),
        };
        errln!(
            "keys of handlers: {}, host records: {}, secrets: {}",
            place(layout.config),
            place(layout.records),
            place(layout.secrets)
        );
        Ok(Self {
            config,
            secrets: stores.secrets,
            client,
            layout,
            namespace,
        })
    }

    /// Checks that the records and the secrets outlive this process.
    pub fn check_durable(&self) -> Result<()> {
        ensure!(
            ![self.layout.records, self.layout.secrets].contains(&Location::Memory),
            "the settings name no store for the host's records or for the secrets; configure etcd and Vault, or pass --cluster-store or --data-dir"
        );
        Ok(())
    }

    /// Returns whether a key outlives this process, given that the records do.
    pub fn is_durable(&self, key: &str) -> bool {
        is_host_record(key) || self.layout.config != Location::Memory
    }

    /// Checks the permissions for the cluster store, and creates its namespace.
    pub async fn prepare_writes(&self) -> Result<()> {
        if let (Some(client), Some(namespace)) = (&self.client, &self.namespace)
            && let cluster_store::Access::Denied(reason) =
                cluster_store::prepare(client, namespace).await?
        {
            bail!("cannot write to the cluster store: {reason}");
        }
        Ok(())
    }

    /// Returns the uid of a namespace, or `None` if the namespace or the API is missing.
    pub async fn namespace_uid(&self, name: &str) -> Result<Option<String>> {
        let Some(client) = &self.client else {
            return Ok(None);
        };
        let found = objects::if_exists(
            Api::<Namespace>::all(client.clone())
                .get_metadata(name)
                .await,
        );
        Ok(found
            .with_context(|| format!("cannot read the namespace {name}"))?
            .and_then(|found| found.metadata.uid))
    }
}

/// Waits until each Lease is released, or has stayed unchanged for its duration. This does not depend on the clocks of the hosts.
async fn check_stopped(client: &Client, settings: &Settings) -> Result<()> {
    let before = held_leases(client, settings).await?;
    let Some(seconds) = before
        .iter()
        .filter_map(|lease| lease.spec.as_ref()?.lease_duration_seconds)
        .max()
    else {
        return Ok(());
    };
    let seconds = seconds.min(MAX_LEASE_SECONDS);
    errln!("waiting up to {seconds} s for the Leases of hosts to expire");
    for _ in 0..seconds {
        tokio::time::sleep(Duration::from_secs(1)).await;
        let held = held_leases(client, settings).await?;
        if let Some(lease) = held.iter().find(|lease| !before.contains(lease)) {
            bail!(
                "a host is running, and renews the Lease {}/{}; stop all hosts. If that host uses other stores, set sharding.namespace to the namespace of yours",
                lease.namespace().unwrap_or_default(),
                lease.name_any()
            );
        }
        if held.is_empty() {
            break;
        }
    }
    Ok(())
}

async fn held_leases(client: &Client, settings: &Settings) -> Result<Vec<Lease>> {
    let params = ListParams::default().labels(GROUP_LABEL);
    let within = |namespace: &str| Api::<Lease>::namespaced(client.clone(), namespace);
    let api = settings
        .sharding
        .namespace
        .as_deref()
        .map_or_else(|| Api::all(client.clone()), within);
    let leases = match api.list(&params).await {
        // The account of a host can list only the Leases of its own namespace.
        Err(error)
            if is_forbidden(&error)
                && settings.in_cluster
                && settings.sharding.namespace.is_none() =>
        {
            within(client.default_namespace()).list(&params).await
        }
        leases => leases,
    };
    let leases = leases.context("cannot list the Leases, which show whether a host is running")?;
    let is_held = |lease: &Lease| {
        lease
            .spec
            .as_ref()
            .is_some_and(|spec| spec.holder_identity.is_some())
    };
    Ok(leases.into_iter().filter(is_held).collect())
}
