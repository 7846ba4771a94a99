//! The embedded API, config store and secret store. They are the default and need no external server.

use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use configurator_apiserver::{ApiServer, ApiServerOptions};
use configurator_background::work::Background;
use configurator_sinks::configstore::EmbeddedConfigStore;
use configurator_sinks::secretstore::{EmbeddedSecretStore, SealingKey};
use configurator_store::{OpenError, Store, StoreOptions, format};
use configurator_tasks::clock::{Clock as _, SystemClock};
use kube::Client;

use crate::settings::{Settings, user_folder};

/// Opens the embedded config store in the data folder, or in memory if no data folder is set.
///
/// # Errors
/// Fails if the file is damaged, is locked by another process, or cannot be created.
pub fn open_config_store(settings: &Settings) -> anyhow::Result<EmbeddedConfigStore> {
    Ok(match &settings.data_dir {
        None => EmbeddedConfigStore::memory(),
        Some(folder) => {
            make_folder(folder)?;
            EmbeddedConfigStore::open(&folder.join("config.redb"))?
        }
    })
}

/// Opens the embedded secret store in the data folder, or in memory if no data folder is set.
///
/// # Errors
/// Fails if the file is damaged, is locked by another process, is encrypted with a different key, or cannot be created.
pub async fn open_secret_store(settings: &Settings) -> anyhow::Result<EmbeddedSecretStore> {
    Ok(match &settings.data_dir {
        None => EmbeddedSecretStore::memory(&SealingKey::random()?),
        Some(folder) => {
            make_folder(folder)?;
            let sealed = folder.join("secrets.redb");
            let key = sealing_key(settings, &sealed)?;
            EmbeddedSecretStore::open(&sealed, &key).await?
        }
    })
}

/// Opens the embedded API in the data folder, or in memory if no data folder is set. The API encodes large lists on `background`.
///
/// # Errors
/// Fails if the file is damaged, is locked by another process, or cannot be created.
pub async fn open_api(settings: &Settings, background: Background) -> anyhow::Result<ApiServer> {
    let store = match &settings.data_dir {
        None => Store::memory(),
        Some(folder) => {
            make_folder(folder)?;
            Store::open(&folder.join("cluster.redb"), StoreOptions::default())?
        }
    };
    ApiServer::open(store, api_options(settings, background))
        .await
        .context("cannot open the embedded API")
}

/// Opens a copy of a folder's API in memory, so that a host can still start on the folder. Returns `None` while a host runs on it.
///
/// # Errors
/// Fails if the folder has no API, or its file is unreadable.
pub async fn snapshot_api(settings: &Settings, folder: &Path) -> anyhow::Result<Option<ApiServer>> {
    let file = folder.join("cluster.redb");
    anyhow::ensure!(
        file.exists(),
        "{} has no embedded API; if its host runs on a cluster, also pass --kubeconfig or --context",
        folder.display()
    );
    let entries = match Store::open(&file, StoreOptions::default()) {
        Err(OpenError::HeldByAnotherProcess { .. }) => return Ok(None),
        opened => opened?.range(&[], usize::MAX)?,
    };
    let copy = Store::memory();
    copy.write(|transaction| {
        for (key, value) in entries {
            transaction.put(key, value);
        }
        Ok::<(), std::convert::Infallible>(())
    })
    .await?;
    Ok(Some(
        ApiServer::open(copy, api_options(settings, background(settings))).await?,
    ))
}

fn api_options(settings: &Settings, background: Background) -> ApiServerOptions {
    let mut options = ApiServerOptions::new(|| {
        jiff::Timestamp::from_millisecond(SystemClock.now().as_millis()).unwrap_or_default()
    });
    options.background = background;
    options.namespace_defaults = settings.namespace_defaults || settings.workloads;
    options
}

/// Creates a `Background` from the settings.
pub fn background(settings: &Settings) -> Background {
    let given = settings.background_work;
    given.map_or_else(Background::default, |work| Background::new(work.get()))
}

/// Returns a client that calls the embedded API directly, without a socket.
pub fn client(server: &ApiServer) -> Client {
    Client::new(server.clone(), "default")
}

/// Creates the data folder with owner-only access, because it holds the token and the key of the API. Checks the format version of an
/// existing folder, and records it in an empty one.
fn make_folder(folder: &Path) -> anyhow::Result<()> {
    format::check_folder(folder)?;
    std::fs::DirBuilder::new()
        .recursive(true)
        .mode(0o700)
        .create(folder)
        .with_context(|| format!("cannot create the data folder {}", folder.display()))?;
    if std::fs::read_dir(folder).is_ok_and(|mut files| files.next().is_none()) {
        let version = format!("{}\n", format::VERSION);
        write_private(&folder.join(format::MARKER), &version)?;
    }
    Ok(())
}

/// Returns the key of the store at `sealed`. Generates a missing key, unless the store already exists.
fn sealing_key(settings: &Settings, sealed: &Path) -> anyhow::Result<SealingKey> {
    if let Some(text) = &settings.secret_key {
        return Ok(SealingKey::from_text(text, "the setting secret_key")?);
    }
    let file: PathBuf = match &settings.secret_key_file {
        Some(file) => file.clone(),
        None => user_folder("XDG_CONFIG_HOME", ".config")
            .context(
                "no home folder found to store the key of the secret store; pass --secret-key-file",
            )?
            .join("secret.key"),
    };
    if sealed.exists() && !file.exists() {
        anyhow::bail!(
            "{} is encrypted with the key from {}, which is missing; \
             restore the key, or move the store elsewhere to start with an empty one",
            sealed.display(),
            file.display()
        );
    }
    SealingKey::from_file(&file).map_err(|error| match file.exists() {
        true => error.into(),
        false => anyhow::anyhow!("{error}; choose a writable path with --secret-key-file"),
    })
}

/// Atomically writes a file that only its owner can read.
///
/// # Errors
/// Fails if the file cannot be written.
pub fn write_private(file: &Path, text: &str) -> anyhow::Result<()> {
    configurator_files::write_private(file, text).map_err(|error| {
        anyhow::anyhow!(
            "cannot write {}: {error}. Check that its folder is writable and has space left",
            file.display()
        )
    })
}
