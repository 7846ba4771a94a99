//! Clients for the servers configured in the settings.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context as _;
use configurator_etcd::{EtcdConfigStore, EtcdOptions};
use configurator_host::cluster::ConfigSource;
use configurator_host::network::InternalHost;
use configurator_host::scope::HostScope;
use configurator_host::shards::Sharding;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use kube::core::Selector;
use serde::{Deserialize, Serialize};

use crate::connection::ConnectionArgs;
use crate::settings::Settings;
use crate::stores::{Layout, Location};

/// The etcd settings: the table `[etcd]` in the file, or `CONFIGURATOR_ETCD__…` in the environment.
#[derive(Debug, Clone, Default, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct EtcdSettings {
    /// The etcd members. If the list is not empty, etcd is the config store.
    #[serde(default, deserialize_with = "super::settings::list")]
    #[schemars(schema_with = "crate::schema::settings::list")]
    pub endpoints: Vec<String>,
    /// The prefix of every key. Defaults to `configurator/`.
    pub prefix: Option<String>,
    /// The PEM file with the CA of the server certificates. Defaults to the system CAs.
    pub ca: Option<PathBuf>,
    /// The PEM file with the client certificate.
    pub cert: Option<PathBuf>,
    /// The PEM file with the private key of the client certificate.
    pub key: Option<PathBuf>,
    /// The etcd user name.
    pub user: Option<String>,
    /// The file that contains the user's password.
    pub password_file: Option<PathBuf>,
    /// The password. Takes precedence over `password_file`.
    pub password: Option<String>,
    /// The timeout of one request, in seconds. It also limits how long the host retries a request after a fault. Defaults to 5.
    pub timeout_seconds: Option<u64>,
}

/// The module registry settings: the table `[registries]` in the file, or `CONFIGURATOR_REGISTRIES__…` in the environment.
#[derive(Debug, Clone, Default, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RegistrySettings {
    /// PEM certificate files to trust in addition to the system CAs.
    #[serde(default, deserialize_with = "super::settings::folders")]
    #[schemars(schema_with = "crate::schema::settings::list")]
    pub ca: Vec<PathBuf>,
    /// Servers to contact without TLS, such as `127.0.0.1:5000`: registries, their token servers, and their redirect targets. The host
    /// sends credentials to them in plain text. Every other server needs TLS.
    #[serde(default, deserialize_with = "super::settings::list")]
    #[schemars(schema_with = "crate::schema::settings::list")]
    pub plain_http: Vec<String>,
    /// Registries, token servers and redirect targets that may have [non-public addresses](program.md#internal-hosts).
    #[serde(default, deserialize_with = "super::settings::internal_hosts")]
    #[schemars(schema_with = "crate::schema::settings::list")]
    pub internal_hosts: Vec<InternalHost>,
    /// Registries, token servers and redirect targets to reach through [the proxy of the environment](program.md#proxies-for-vault-and-registries),
    /// such as `*.docker.io`. The host cannot check the addresses of these names.
    #[serde(default, deserialize_with = "super::settings::list")]
    #[schemars(schema_with = "crate::schema::settings::list")]
    pub proxy_hosts: Vec<String>,
}

/// The sharding settings: the table `[sharding]` in the file, or `CONFIGURATOR_SHARDING__…` in the environment.
#[derive(Debug, Clone, Default, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ShardingSettings {
    /// The number of shards to split objects into, 1 to 256. 1 means leader election. Must be the same on every host. If unset, this host
    /// handles all objects.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shards: Option<u16>,
    /// The name of the group of hosts, used as the prefix of its Lease names. Defaults to `configurator`. Must be the same on every host of
    /// the group.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The namespace of the Leases. Defaults to the namespace of the Pod or the kubeconfig.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub namespace: Option<String>,
    /// The name of this host in Leases. A random suffix makes it unique. Defaults to the name of its computer or Pod.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub host: Option<String>,
    /// The duration of a Lease after each renewal, in seconds. Must be at least 2. Defaults to 15.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lease_seconds: Option<u64>,
}

/// Checks that the settings are consistent.
///
/// # Errors
/// Fails if the settings combine an embedded API setting with a cluster, if sharded hosts would not share all their servers, or if the
/// settings limit the scope without a group of hosts. Also fails if they name a context without a kubeconfig.
pub fn check(settings: &Settings) -> anyhow::Result<()> {
    anyhow::ensure!(
        settings.listen.is_none() || !settings.is_cluster(),
        "--listen serves the embedded API, and --kubeconfig uses a cluster instead: pass only one of them"
    );
    anyhow::ensure!(
        !settings.namespace_defaults || !settings.is_cluster(),
        "--namespace-defaults applies to the embedded API, but this host uses a cluster. A cluster creates its own namespace defaults; \
         remove the flag"
    );
    anyhow::ensure!(
        !settings.workloads || !settings.is_cluster(),
        "--workloads applies to the embedded API, but this host uses a cluster. A cluster has its own controllers; remove the flag"
    );
    anyhow::ensure!(
        settings.context.is_none() || settings.kubeconfig.is_some(),
        "--context requires a kubeconfig, and a host does not search for one; pass --kubeconfig"
    );
    anyhow::ensure!(
        settings.cluster_store.enabled != Some(true) || settings.is_cluster(),
        "cluster_store.enabled: the cluster store requires a cluster; pass --kubeconfig or --in-cluster"
    );
    if let Some(namespace) = &settings.cluster_store.namespace {
        anyhow::ensure!(
            configurator_core::partition::is_namespace(namespace),
            "cluster_store.namespace: {namespace:?} is invalid; use at most 63 lowercase letters, digits and hyphens"
        );
    }
    if scope(settings)?.is_limited() {
        anyhow::ensure!(
            settings.sharding.shards.is_some() && settings.sharding.name.is_some(),
            "namespaces, selector: these settings require sharding, because hosts claim their Configurators with Leases; set sharding.shards, and set sharding.name to a name for the hosts with this scope"
        );
    }
    if settings.sharding.shards.is_none() {
        return Ok(());
    }
    anyhow::ensure!(
        settings.is_cluster(),
        "sharding.shards: sharding requires a cluster; pass --kubeconfig or --in-cluster"
    );
    let layout = Layout::of(settings);
    anyhow::ensure!(
        layout.config != Location::Folder && layout.records != Location::Memory,
        "sharding.shards: sharding requires a shared config store; pass --etcd-endpoint, or --cluster-store without --data-dir"
    );
    anyhow::ensure!(
        matches!(layout.secrets, Location::Vault | Location::Cluster),
        "sharding.shards: sharding requires a shared secret store, but the embedded store belongs to one host. Each host would generate its own secrets and reject the states that other hosts sealed; set vault.addresses and vault.auth, or pass --cluster-store"
    );
    Ok(())
}

/// Returns the scope of the host, which selects the Configurators that the host runs.
///
/// # Errors
/// Fails if the selector is invalid.
pub fn scope(settings: &Settings) -> anyhow::Result<HostScope> {
    let text = settings.selector.as_deref().unwrap_or_default();
    let selector = configurator_apiserver::label_selector(text)
        .map_err(|error| anyhow::anyhow!("selector {text:?}: {error}"))?;
    let selector: LabelSelector = serde_json::from_value(selector)?;
    let selector = Selector::try_from(selector)?;
    Ok(HostScope::default()
        .namespaces(settings.namespaces.iter().cloned())
        .selector(selector))
}

/// Returns the sharding configuration, if the settings enable sharding.
pub fn sharding(settings: &Settings, default_namespace: &str) -> Option<Sharding> {
    let given = &settings.sharding;
    let shards = given.shards?;
    let namespace = given.namespace.as_deref();
    let host = given.host.clone().unwrap_or_else(default_host_name);
    let mut sharding = Sharding::new(namespace.unwrap_or(default_namespace), &host);
    sharding.shards = shards;
    if let Some(name) = &given.name {
        sharding.name.clone_from(name);
    }
    if let Some(seconds) = given.lease_seconds {
        sharding.lease = Duration::from_secs(seconds);
    }
    Some(sharding)
}

/// Returns the name of the computer or Pod, converted to a valid Kubernetes name.
pub fn default_host_name() -> String {
    let name = configurator_files::variable("HOSTNAME")
        .or_else(|| configurator_files::read_text("/etc/hostname").ok())
        .unwrap_or_default();
    let plain = |letter: char| match letter.to_ascii_lowercase() {
        letter @ ('a'..='z' | '0'..='9') => letter,
        _ => '-',
    };
    // Leave room for the random suffix in the Lease name.
    let name: String = name.trim().chars().map(plain).take(48).collect();
    match name.trim_matches('-') {
        "" => "host".to_owned(),
        name => name.to_owned(),
    }
}

/// Returns the host's cluster address and credentials, from the kubeconfig or else from the Pod's service account. Unlike the other
/// commands, a host never uses a kubeconfig that its settings do not name.
///
/// # Errors
/// Fails if the host cannot read the kubeconfig or the service account.
pub fn cluster_source(settings: &Settings) -> anyhow::Result<ConfigSource> {
    if settings.kubeconfig.is_none() {
        return kube::Config::incluster()
            .map(ConfigSource::from)
            .context("not running in a Pod with a service account; pass --kubeconfig");
    }
    let connection = ConnectionArgs {
        kubeconfig: settings.kubeconfig.clone(),
        context: settings.context.clone(),
    };
    connection.source()
}

/// Returns the etcd config store, if the settings list any members.
///
/// # Errors
/// Fails if a setting is invalid or the host cannot read the password file.
pub fn etcd(settings: &EtcdSettings) -> anyhow::Result<Option<EtcdConfigStore>> {
    if settings.endpoints.is_empty() {
        return Ok(None);
    }
    let defaults = EtcdOptions::default();
    let certificate = match (&settings.cert, &settings.key) {
        (Some(cert), Some(key)) => Some((cert.clone(), key.clone())),
        (None, None) => None,
        _ => anyhow::bail!("etcd.cert and etcd.key must be set together"),
    };
    let user = match &settings.user {
        None => None,
        Some(user) => {
            let password = secret(
                settings.password.as_deref(),
                settings.password_file.as_deref(),
            )?
            .with_context(|| {
                format!("etcd.user is {user}, but no password is set; set etcd.password_file")
            })?;
            Some((user.clone(), password))
        }
    };
    let store = EtcdConfigStore::new(EtcdOptions {
        endpoints: settings.endpoints.clone(),
        prefix: settings.prefix.clone().unwrap_or(defaults.prefix),
        ca: settings.ca.clone(),
        certificate,
        user,
        timeout: settings
            .timeout_seconds
            .map_or(defaults.timeout, Duration::from_secs),
    });
    Ok(Some(match (&settings.password, &settings.password_file) {
        (None, Some(file)) => store.password_file(file.clone()),
        _ => store,
    }))
}

/// Returns a secret that the settings give directly or in a file.
fn secret(text: Option<&str>, file: Option<&Path>) -> anyhow::Result<Option<String>> {
    match (text, file) {
        (Some(text), _) => Ok(Some(text.to_owned())),
        (None, Some(file)) => {
            let text = configurator_files::read_text(file)
                .with_context(|| format!("cannot read {}", file.display()))?;
            Ok(Some(text.trim_end().to_owned()))
        }
        (None, None) => Ok(None),
    }
}
