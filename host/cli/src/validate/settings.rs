//! Checks settings with the code that `run` passes them to. Files and credentials may exist only where the host runs, so they may be missing.

use std::path::Path;

use configurator_apiserver::ServeError;
use configurator_guest::options::GuestOptions;
use configurator_guest::runtime::GuestRuntime;
use configurator_vault::{VaultError, VaultOptions, VaultSecretStore};

use crate::servers;
use crate::settings::EtcdSettings;
use crate::settings::Settings;
use crate::{policy, telemetry};

/// Reads and checks a settings file. Contacts no server.
pub fn check(file: &Path) -> anyhow::Result<Settings> {
    let settings = Settings::read(Some(file), &serde_json::Map::new())?;
    telemetry::check(&settings)?;
    crate::consistency::check(&settings)?;
    if let Some(address) = settings.listen {
        anyhow::ensure!(address.ip().is_loopback(), ServeError::NotLoopback(address));
    }
    if let Some(sharding) = servers::sharding(&settings, "default") {
        sharding.check()?;
    }
    if let Some(file) = settings.policy.as_deref().filter(|file| file.exists()) {
        policy::read(file)?;
    }
    GuestRuntime::new(GuestOptions {
        parallel_calls: settings.parallel_calls.unwrap_or(1),
        parallel_long_calls: settings.parallel_long_calls.unwrap_or(1),
        parallel_compilations: settings.parallel_compilations,
        memory: settings.guest_memory.map_or(u64::MAX, |memory| memory.0),
        ..GuestOptions::default()
    })?;
    check_stores(&settings)?;
    Ok(settings)
}

fn check_stores(settings: &Settings) -> anyhow::Result<()> {
    // Nothing drives this runtime, so no task of a store ever runs.
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let _entered = runtime.enter();
    servers::etcd(&EtcdSettings {
        user: None,
        ..settings.etcd.clone()
    })?;
    let vault = settings.vault.clone().map(|options| VaultOptions {
        ca: None,
        ..options
    });
    match vault.map(VaultSecretStore::new) {
        None | Some(Ok(_) | Err(VaultError::Credential { .. })) => Ok(()),
        Some(Err(error)) => Err(error.into()),
    }
}
