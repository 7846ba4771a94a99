//! A `configurator` process that a test kills and restarts while its API keeps running.

use std::path::PathBuf;

use anyhow::Result;
use configurator_resource::definitions;
use configurator_sinks::secretstore::{EmbeddedSecretStore, SealingKey};
use kube::Client;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::crash_points::{ApiRequest, CrashPoints};
use crate::guests;
use crate::program::{Program, SECRET_KEY};
use crate::world::{apply, until};

/// A sequence of hosts that use the same data folder. They have exclusive use of the API.
pub struct CrashingHost {
    /// The points at which the test kills the hosts.
    pub points: CrashPoints,
    /// An API client that bypasses the crash points.
    pub client: Client,
    folder: TempDir,
}

impl CrashingHost {
    /// Sets up hosts that use this API. `point` names the crash point of each request.
    ///
    /// # Errors
    /// Fails if no port is free, or the API refuses the definition of Configurators.
    pub async fn new(
        client: Client,
        point: impl Fn(&ApiRequest<'_>) -> Option<String> + Send + Sync + 'static,
    ) -> Result<Self> {
        let points = CrashPoints::default();
        let address = points.proxy_api(client.clone(), point).await?;
        let folder = tempfile::tempdir()?;
        let kubeconfig = json!({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": format!("http://{address}")}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
            "users": [{"name": "test", "user": {}}],
        });
        std::fs::write(folder.path().join("kubeconfig"), kubeconfig.to_string())?;
        let host = Self {
            points,
            client,
            folder,
        };
        host.write_settings("")?;
        for definition in definitions() {
            host.apply(&definition).await?;
        }
        Ok(host)
    }

    /// Replaces the hosts' settings with this TOML text.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn write_settings(&self, settings: &str) -> Result<()> {
        Ok(std::fs::write(
            self.folder.path().join("settings.toml"),
            settings,
        )?)
    }

    fn data(&self) -> PathBuf {
        self.folder.path().join("data")
    }

    /// Opens the hosts' secret store. No host may be running.
    ///
    /// # Errors
    /// Fails if the store cannot be opened.
    pub async fn secrets(&self) -> Result<EmbeddedSecretStore> {
        let key = SealingKey::from_text(SECRET_KEY, "the test")?;
        std::fs::create_dir_all(self.data())?;
        Ok(EmbeddedSecretStore::open(&self.data().join("secrets.redb"), &key).await?)
    }

    /// Applies an object.
    ///
    /// # Errors
    /// Fails if the API refuses it.
    pub async fn apply(&self, object: &Value) -> Result<()> {
        apply(&self.client, object).await
    }

    fn program(&self) -> Result<Program> {
        Ok(Program::new("run")
            .arg("--kubeconfig")
            .arg(self.folder.path().join("kubeconfig"))
            .arg("--config")
            .arg(self.folder.path().join("settings.toml"))
            .arg("--data-dir")
            .arg(self.data())
            .arg("--modules")
            .arg(guests::folder()?)
            .args("--log off")
            .env("CONFIGURATOR_SECRET_KEY", SECRET_KEY))
    }

    /// Restarts the host each time it is killed, until `is_finished` returns true. Returns the number of kills so far.
    ///
    /// # Errors
    /// Fails if a host makes no progress, or `is_finished` fails.
    pub async fn until(&self, is_finished: impl AsyncFn() -> Result<bool>) -> Result<usize> {
        loop {
            self.points.watch(self.program()?.spawn()?);
            let finished = until("the work is finished", || is_finished());
            tokio::select! {
                () = self.points.until_killed() => {}
                finished = finished => {
                    if let Some(mut host) = self.points.release() {
                        host.kill()?;
                        host.wait()?;
                    }
                    return finished.map(|()| self.points.kills());
                }
            }
        }
    }
}
