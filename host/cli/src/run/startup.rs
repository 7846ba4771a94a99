//! Waits until the cluster is ready for a host.

use std::time::Duration;

use configurator_cluster as cluster;
use configurator_cluster::objects;
use kube::Client;

use crate::cluster_store::{self, Access};
use crate::manifests;
use crate::probes::Probes;
use crate::settings::{LogFormat, Settings};
use crate::stores::{Layout, Stores};
use crate::style::FAINT;

/// The initial backoff before retrying an unusable cluster. It doubles after each attempt.
const FIRST_BACKOFF: Duration = Duration::from_millis(250);
/// The maximum backoff before retrying an unusable cluster.
const MAX_BACKOFF: Duration = Duration::from_secs(5);

/// The requests that precede the start of a host.
pub(super) struct Startup<'a> {
    pub(super) client: &'a Client,
    /// The URL of the cluster. If it is `None`, the first error is final.
    pub(super) awaited_url: Option<String>,
    pub(super) probes: &'a Probes,
    pub(super) has_definitions: bool,
}

impl Startup<'_> {
    /// Applies the CustomResourceDefinitions, unless it has done so already.
    pub(super) async fn apply_definitions(&mut self) -> anyhow::Result<()> {
        let client = cluster::with_retries(self.client);
        let mut backoff = FIRST_BACKOFF;
        while !self.has_definitions
            && let Err(error) = manifests::apply_crds(&client).await
        {
            self.wait_if_transient(error, &mut backoff).await?;
        }
        self.has_definitions = true;
        self.probes.set_startup_error(None);
        Ok(())
    }

    /// Adds the cluster store if the settings select it. Continues without it only if the cluster denies access, and the settings neither
    /// ask for the store nor share it with other hosts.
    pub(super) async fn select_stores(
        &mut self,
        settings: &Settings,
        stores: Stores,
    ) -> anyhow::Result<Stores> {
        if !Layout::of(settings).uses_cluster() {
            return Ok(stores);
        }
        let given = &settings.cluster_store;
        let is_optional = given.enabled.is_none()
            && given.namespace.is_none()
            && settings.sharding.shards.is_none();
        if is_optional {
            // A host whose roles are not bound yet must wait for them, rather than choose memory.
            self.apply_definitions().await?;
        }
        let client = cluster::with_retries(self.client);
        let namespace = cluster_store::namespace(settings, self.client);
        let mut backoff = FIRST_BACKOFF;
        loop {
            match cluster_store::prepare(&client, &namespace).await {
                Ok(Access::Granted) => break,
                Ok(Access::Denied(reason)) if is_optional => {
                    tracing::warn!("this host keeps its state in memory: {reason}");
                    return Ok(stores);
                }
                Ok(Access::Denied(reason)) => {
                    self.wait(anyhow::Error::msg(reason), &mut backoff).await?
                }
                Err(error) => self.wait_if_transient(error, &mut backoff).await?,
            }
        }
        match settings.log_format {
            LogFormat::Text => {
                outln!("{FAINT}the cluster store is in the namespace {namespace}{FAINT:#}")
            }
            LogFormat::Json => tracing::info!(namespace, "using the cluster store"),
        }
        Ok(stores.with_cluster(settings, self.client))
    }

    /// Waits if the cluster is unreachable or untrusted, or does not yet authenticate or authorize this host. Returns any other error.
    async fn wait_if_transient(
        &self,
        error: anyhow::Error,
        backoff: &mut Duration,
    ) -> anyhow::Result<()> {
        match manifests::is_transient(&error) {
            true => self.wait(error, backoff).await,
            false => Err(error),
        }
    }

    /// Reports the error, and waits until the next attempt is due.
    async fn wait(&self, error: anyhow::Error, backoff: &mut Duration) -> anyhow::Result<()> {
        let Some(url) = &self.awaited_url else {
            return Err(error);
        };
        let error = format!("{url}: {}", objects::describe_error(error.as_ref()));
        if self.probes.set_startup_error(Some(error.clone())).as_ref() != Some(&error) {
            tracing::warn!(error, "the cluster is not available yet; retrying");
        }
        tokio::time::sleep(*backoff).await;
        *backoff = (*backoff * 2).min(MAX_BACKOFF);
        Ok(())
    }
}
