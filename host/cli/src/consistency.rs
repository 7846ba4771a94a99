//! Checks the settings that depend on each other.

use crate::servers::scope;
use crate::settings::Settings;
use crate::stores::{Layout, Location};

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
