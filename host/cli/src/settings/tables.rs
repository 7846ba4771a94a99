//! The nested tables of the settings.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;

use configurator_network::InternalHost;
use serde::{Deserialize, Serialize};

/// The etcd settings: the table `[etcd]` in the file, or `CONFIGURATOR_ETCD__…` in the environment.
#[derive(Debug, Clone, Default, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct EtcdSettings {
    /// The etcd members. If the list is not empty, etcd is the config store.
    #[serde(default, deserialize_with = "super::list")]
    #[schemars(schema_with = "super::schemas::list")]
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
    #[serde(default, deserialize_with = "super::folders")]
    #[schemars(schema_with = "super::schemas::list")]
    pub ca: Vec<PathBuf>,
    /// Servers to contact without TLS, such as `127.0.0.1:5000`: registries, their token servers, and their redirect targets. The host
    /// sends credentials to them in plain text. Every other server needs TLS.
    #[serde(default, deserialize_with = "super::list")]
    #[schemars(schema_with = "super::schemas::list")]
    pub plain_http: Vec<String>,
    /// Registries, token servers and redirect targets that may have [non-public addresses](program.md#internal-hosts).
    #[serde(default, deserialize_with = "super::internal_hosts")]
    #[schemars(schema_with = "super::schemas::list")]
    pub internal_hosts: Vec<InternalHost>,
    /// Registries, token servers and redirect targets to reach through [the proxy of the environment](program.md#proxies-for-vault-and-registries),
    /// such as `*.docker.io`. The host cannot check the addresses of these names.
    #[serde(default, deserialize_with = "super::list")]
    #[schemars(schema_with = "super::schemas::list")]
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

/// The settings of the cluster store: the table `[cluster_store]` in the file, or `CONFIGURATOR_CLUSTER_STORE__…` in the environment.
#[derive(Debug, Clone, Default, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ClusterStoreSettings {
    /// If true, the cluster holds the host's records, and also the secrets unless you set `vault`. If unset, a host uses
    /// the cluster store if it has the permissions and you set none of `etcd`, `vault` and `data_dir`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub enabled: Option<bool>,
    /// The namespace of the store's Secrets. Only administrators should have access to it. Defaults to `sharding.namespace`, then to the
    /// namespace of the Pod. With `kubeconfig`, the last default is `configurator`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub namespace: Option<String>,
}

/// The table `[webhooks]` in the file, or `CONFIGURATOR_WEBHOOKS__…` in the environment.
#[derive(Debug, Clone, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct WebhookSettings {
    /// Serve webhooks to the cluster. The embedded API calls them without any setting.
    pub enabled: bool,
    /// The address on which the host serves TLS.
    pub listen: SocketAddr,
    /// The name of the two webhook configurations. The Service and the host's own Secret have the name `NAME-webhooks`.
    pub name: String,
    /// The namespace of the Service and the Secret. Defaults to the namespace of the cluster store.
    pub namespace: Option<String>,
    /// The URL at which the API server reaches `listen` without a Service, such as `https://192.0.2.1:9443`.
    pub url: Option<String>,
    /// A Secret with `tls.crt`, `tls.key` and `ca.crt`, as cert-manager writes it. If unset, the host issues its own certificate.
    pub certificate_secret: Option<String>,
}

impl Default for WebhookSettings {
    fn default() -> Self {
        Self {
            enabled: false,
            listen: (Ipv4Addr::UNSPECIFIED, 9443).into(),
            name: "configurator".to_owned(),
            namespace: None,
            url: None,
            certificate_secret: None,
        }
    }
}
