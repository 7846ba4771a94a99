//! Migrates a data folder of 0.0.1 that has an embedded API.
//!
//! The migration works on a copy of the API's file, and one rename commits it. Before that, it only adds records to the config store,
//! which the old program discards. Everything happens inside the folder, because it may be a mounted volume.

use std::fs::{self, File};
use std::path::Path;
use std::sync::Arc;

use anyhow::{Context as _, Result, ensure};
use configurator_host::internal::recording::create_folder;
use configurator_migrate::{Migration, has_old_scope};
use configurator_sinks::configstore::ClaimedStore;
use configurator_store::{Store, StoreOptions, format};

use super::{MigrationOptions, review};
use crate::embedded;
use crate::settings::Settings;
use crate::stores::{Layout, Location, Stores};

/// The subfolder that keeps the old files.
pub(super) const BACKUP: &str = "backup-18dd30a";
/// The subfolder for the working copy.
const STAGING: &str = "migrating";
pub(super) const API: &str = "cluster.redb";
const CONFIG: &str = "config.redb";
const SECRETS: &str = "secrets.redb";
/// The key of the definition of Configurator in the API's file.
const DEFINITION: &[u8] =
    b"o/apiextensions.k8s.io/customresourcedefinitions//configurators.configurator.dev";

/// Migrates the data folder of a starting host, if 0.0.1 wrote it. Call this outside an async runtime.
pub fn migrate_at_start(settings: &Settings) -> Result<()> {
    if let Some(data) = settings
        .data_dir
        .as_deref()
        .filter(|_| !settings.is_cluster())
        && data.join(API).exists()
        && !data.join(format::MARKER).exists()
        && !migrate(settings, data, MigrationOptions::default(), |warning| {
            tracing::warn!("{warning}")
        })?
        .is_empty()
    {
        tracing::warn!(
            "migrated the data folder from release 0.0.1; the old files are in {}",
            data.join(BACKUP).display()
        );
    }
    Ok(())
}

/// Returns the changes, which are empty for a folder of a later release.
pub(super) fn migrate(
    settings: &Settings,
    data: &Path,
    options: MigrationOptions,
    report: fn(&str),
) -> Result<Vec<String>> {
    // The lock of the open store keeps hosts out until the end.
    let original = Store::open(&data.join(API), StoreOptions::default())?;
    let definition = original
        .get(DEFINITION)?
        .and_then(|stored| serde_json::from_slice(&stored).ok());
    if !definition.as_ref().is_some_and(has_old_scope) {
        return Ok(Vec::new());
    }
    let staging = data.join(STAGING);
    let attempt = || -> Result<Vec<String>> {
        check_stores_exist(settings, options)?;
        if !options.dry_run {
            copy(data, &[API, CONFIG, SECRETS], &data.join(BACKUP))?;
        }
        copy(data, &[API], &staging)?;
        // Dropping the runtime ends the tasks of the API, and closes its file.
        let changes = tokio::runtime::Runtime::new()?
            .block_on(Box::pin(convert(settings, &staging, options, report)))?;
        if !options.dry_run {
            fs::rename(staging.join(API), data.join(API))?;
        }
        Ok(changes)
    };
    let changes = attempt();
    // The next attempt overwrites a leftover.
    let _ = fs::remove_file(staging.join(API));
    let _ = fs::remove_dir(&staging);
    let changes = changes.with_context(|| {
        format!(
            "cannot migrate {}, which the program of release 0.0.1 can still open",
            data.display()
        )
    })?;
    File::open(data)?.sync_all()?;
    Ok(changes)
}

/// Refuses to create an empty embedded store in place of the etcd or Vault that the settings omit.
pub(super) fn check_stores_exist(settings: &Settings, options: MigrationOptions) -> Result<()> {
    let (Some(data), layout) = (&settings.data_dir, Layout::of(settings)) else {
        return Ok(());
    };
    for (location, file) in [
        (layout.records, data.join(CONFIG)),
        (layout.secrets, data.join(SECRETS)),
    ] {
        ensure!(
            location != Location::Folder || file.exists() || options.accept_loss,
            "{} is missing; pass the settings that the hosts used, or run `configurator migrate --accept-loss`",
            file.display()
        );
    }
    Ok(())
}

async fn convert(
    settings: &Settings,
    staging: &Path,
    options: MigrationOptions,
    report: fn(&str),
) -> Result<Vec<String>> {
    let Stores {
        mut config,
        secrets,
        layout,
    } = Stores::outside_cluster(settings).await?;
    let staged = Settings {
        data_dir: Some(staging.to_owned()),
        ..Settings::default()
    };
    let client =
        embedded::client(&embedded::open_api(&staged, embedded::background(settings)).await?);
    if config.is_shared() {
        config = Arc::new(ClaimedStore::new(config, client.clone()));
    }
    let mut migration = Migration::read(&client, config, secrets, None)
        .await?
        .context("the copy of the API lacks its definitions")?;
    if [layout.records, layout.secrets] == [Location::Folder; 2] {
        // The stores beside the API are the right ones, even if they are empty.
        migration.findings.mismatches.clear();
    }
    review(&migration, options, report)?;
    if !options.dry_run {
        migration.apply().await?;
    }
    Ok(migration.summary())
}

/// Copies the files that exist, durably.
fn copy(source: &Path, names: &[&str], target: &Path) -> Result<()> {
    let write = || -> std::io::Result<()> {
        create_folder(target)?;
        for name in names.iter().filter(|name| source.join(name).exists()) {
            fs::copy(source.join(name), target.join(name))?;
            File::open(target.join(name))?.sync_all()?;
        }
        File::open(target)?.sync_all()?;
        File::open(source)?.sync_all()
    };
    write().with_context(|| {
        format!(
            "cannot write a copy to {}; check the free space and the permissions",
            target.display()
        )
    })
}
