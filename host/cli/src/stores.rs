//! Selects and opens the config store and the secret store that the settings name.

use std::fmt;
use std::sync::Arc;

use configurator_host::host::HostBuilder;
use configurator_sinks::configstore::{ConfigStore, KubernetesRecordStore};
use configurator_sinks::secretstore::{KubernetesSecretStore, SecretStore};
use configurator_vault::{VaultOptions, VaultSecretStore};
use kube::Client;

use crate::cluster_store::namespace;
use crate::settings::Settings;
use crate::{embedded, servers};

/// The stores of a host.
pub struct Stores {
    /// The config store, including the host's records.
    pub config: Arc<dyn ConfigStore>,
    /// The secret store.
    pub secrets: Arc<dyn SecretStore>,
    /// The locations of their data.
    pub layout: Layout,
}

/// The location of each kind of stored data.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Layout {
    /// The keys that handlers write to the config store.
    pub config: Location,
    /// The host's own records, such as the ledger.
    pub records: Location,
    /// The secrets, including the state key.
    pub secrets: Location,
}

/// A place for stored data.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Location {
    /// The memory of the process.
    Memory,
    /// The data folder.
    Folder,
    /// An etcd.
    Etcd,
    /// A Vault.
    Vault,
    /// Secrets of the cluster.
    Cluster,
}

impl Stores {
    /// Opens etcd, Vault and the embedded stores. The parts that belong in the cluster are embedded until you call
    /// [`with_cluster`](Self::with_cluster).
    ///
    /// # Errors
    /// Fails if a setting is invalid, or an embedded store cannot be opened.
    pub async fn outside_cluster(settings: &Settings) -> anyhow::Result<Self> {
        let config: Arc<dyn ConfigStore> = match servers::etcd(&settings.etcd)? {
            Some(store) => Arc::new(store),
            None => Arc::new(embedded::open_config_store(settings)?),
        };
        let mut layout = Layout::with_default(settings, Location::embedded(settings));
        let secrets: Arc<dyn SecretStore> = match &settings.vault {
            Some(options) => Arc::new(VaultSecretStore::new(VaultOptions {
                max_retry_after: settings.max_retry_after(),
                ..options.clone()
            })?),
            // A store in the data folder would need a key file.
            None if Layout::of(settings).secrets == Location::Cluster => {
                layout.secrets = Location::Memory;
                Arc::new(embedded::open_secret_store(&Settings::default()).await?)
            }
            None => Arc::new(embedded::open_secret_store(settings).await?),
        };
        Ok(Self {
            config,
            secrets,
            layout,
        })
    }

    /// Switches to the cluster for the parts that the settings keep there. Sends no request.
    pub fn with_cluster(mut self, settings: &Settings, client: &Client) -> Self {
        self.layout = Layout::of(settings);
        let namespace = namespace(settings, client);
        if self.layout.records == Location::Cluster {
            self.config = Arc::new(KubernetesRecordStore::new(
                client.clone(),
                &namespace,
                self.config,
            ));
        }
        if self.layout.secrets == Location::Cluster {
            self.secrets = Arc::new(KubernetesSecretStore::new(client.clone(), &namespace));
        }
        self
    }

    /// Gives the stores to a host. Warns if the objects of a cluster will outlive the host's state.
    pub fn configure(self, settings: &Settings, host: HostBuilder) -> HostBuilder {
        if settings.is_cluster() {
            for loss in self.layout.losses() {
                tracing::warn!("{loss}");
            }
        }
        let is_volatile = |location| settings.is_cluster() && location == Location::Memory;
        host.volatile_config_store(is_volatile(self.layout.config))
            .keys_in_memory(settings.keys_in_memory)
            .volatile_records(is_volatile(self.layout.records))
            .volatile_secret_store(is_volatile(self.layout.secrets))
            .config_store(self.config)
            .secret_store(self.secrets)
    }
}

impl Layout {
    /// Returns the layout that the settings ask for.
    pub fn of(settings: &Settings) -> Self {
        let has_store = !settings.etcd.endpoints.is_empty()
            || settings.vault.is_some()
            || settings.data_dir.is_some();
        match settings.is_cluster() && settings.cluster_store.enabled.unwrap_or(!has_store) {
            true => Self::with_default(settings, Location::Cluster),
            false => Self::with_default(settings, Location::embedded(settings)),
        }
    }

    /// Returns the layout in which `default` has the records and secrets that no server holds. The cluster keeps the records even beside
    /// etcd, so that adding etcd for handlers moves no data.
    fn with_default(settings: &Settings, default: Location) -> Self {
        let etcd = (!settings.etcd.endpoints.is_empty()).then_some(Location::Etcd);
        Self {
            config: etcd.unwrap_or(Location::embedded(settings)),
            records: etcd
                .filter(|_| default != Location::Cluster)
                .unwrap_or(default),
            secrets: settings.vault.as_ref().map_or(default, |_| Location::Vault),
        }
    }

    /// Returns whether the cluster holds any of the data.
    pub fn uses_cluster(self) -> bool {
        self.records == Location::Cluster
    }

    /// Describes the host's own state that a restart loses.
    fn losses(self) -> impl Iterator<Item = &'static str> {
        let secrets = "the secret store is in memory, so a restart loses the state key, the secrets of handlers and the history for undo. The \
             host then refuses its existing sets and machines, and repeats HTTP requests with new idempotency keys. To keep them, use \
             --cluster-store, --data-dir or Vault";
        let records = "the config store is in memory, so a restart loses the keys of handlers and the host's records. The host then skips the \
             cleanup of objects that were deleted while it was down, and can repeat the effects of HTTP requests. To keep the records, use \
             --cluster-store, --data-dir or etcd";
        [(self.secrets, secrets), (self.records, records)]
            .into_iter()
            .filter_map(|(location, loss)| (location == Location::Memory).then_some(loss))
    }
}

impl Location {
    fn embedded(settings: &Settings) -> Self {
        settings
            .data_dir
            .as_ref()
            .map_or(Self::Memory, |_| Self::Folder)
    }
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Memory => "memory",
            Self::Folder => "the data folder",
            Self::Etcd => "etcd",
            Self::Vault => "Vault",
            Self::Cluster => "the cluster",
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::Location::{Cluster, Etcd, Folder, Memory, Vault};
    use super::*;

    #[test]
    fn a_configured_store_keeps_its_data_unless_the_cluster_store_is_enabled() {
        let etcd = json!({"etcd": {"endpoints": ["https://127.0.0.1:1"]}});
        let vault = json!({"vault": {"addresses": ["https://127.0.0.1:1"], "auth": {"method": "token", "token": "t"}}});
        let folder = json!({"data_dir": "data"});
        for (given, enabled, [config, records, secrets]) in [
            (&json!({}), None, [Memory, Cluster, Cluster]),
            (&json!({}), Some(false), [Memory; 3]),
            (&folder, None, [Folder; 3]),
            (&folder, Some(true), [Folder, Cluster, Cluster]),
            (&etcd, None, [Etcd, Etcd, Memory]),
            (&etcd, Some(true), [Etcd, Cluster, Cluster]),
            (&vault, None, [Memory, Memory, Vault]),
            (&vault, Some(true), [Memory, Cluster, Vault]),
        ] {
            let mut settings = Settings::read(None, given).unwrap();
            assert!(!Layout::of(&settings).uses_cluster());
            (settings.in_cluster, settings.cluster_store.enabled) = (true, enabled);
            assert_eq!(
                Layout::of(&settings),
                Layout {
                    config,
                    records,
                    secrets
                },
                "{given} {enabled:?}"
            );
        }
    }
}
