//! The hosts of a play, and what interrupts them.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, ensure};
use configurator_host::internal::restore::{self, Options};
use configurator_host::shards::Sharding;
use configurator_tests::world::{World, apply};
use kube::api::{DeleteParams, Patch, PatchParams};
use serde_json::{Value, json};

use super::history::Interruption;
use super::kubernetes::Kubernetes;
use crate::backup::Backup;
use crate::everyday::CONFIGURATOR;
use crate::everyday::promises::journal::Journal;
use crate::everyday::promises::replay::EverydayModule;
use crate::everyday::stage::Stage;

/// The time for which the records of missing things stay.
pub const GRACE: Duration = Duration::from_secs(60);

pub struct Hosts {
    pub stage: Stage,
    pub kubernetes: Arc<Kubernetes>,
    /// The manifest of the ClusterConfigurator `apps`.
    pub configurator: Value,
    /// False for a single host, which has no Lease to lose in an outage.
    has_shards: bool,
    journal: Journal,
    host: Option<World>,
    started_hosts: usize,
}

impl Hosts {
    pub async fn open(
        seed: u64,
        configurator: Value,
        has_shards: bool,
        journal: Journal,
    ) -> Result<Self> {
        let mut stage = Stage::open(None, &format!("seed-{seed}")).await?;
        stage.use_cluster_store();
        Ok(Self {
            kubernetes: Kubernetes::new(stage.client.clone(), journal.clone()),
            stage,
            configurator,
            has_shards,
            journal,
            host: None,
            started_hosts: 0,
        })
    }

    pub async fn install(&self) -> Result<()> {
        apply(&self.stage.client, &self.configurator).await
    }

    pub async fn start(&mut self) -> Result<()> {
        self.started_hosts += 1;
        let sharding = Sharding {
            shards: 1,
            lease: Duration::from_secs(40),
            ..Sharding::new("default", &format!("host-{}", self.started_hosts))
        };
        let client = self.kubernetes.client_of_hosts();
        let mut servers = self.stage.servers.clone();
        // An outage of the API is one of the cluster store too.
        self.stage.servers.cluster = client.clone().into();
        self.stage.servers = self.stage.servers.clone().with_cluster_store("default");
        let host = self.stage.start_host(|builder| {
            let builder = builder.modules(EverydayModule).incarnation(1);
            (if self.has_shards {
                builder.sharding(sharding)
            } else {
                builder
            })
            .partition_grace(GRACE)
            .state_retention(GRACE)
        });
        self.host = Some(host.await?);
        std::mem::swap(&mut self.stage.servers, &mut servers);
        Ok(())
    }

    pub async fn stop(&mut self, is_killed: bool) -> Result<()> {
        self.journal.note("the host ends".into());
        match self.host.take() {
            Some(host) if is_killed => host.kill().await,
            Some(host) => host.stop().await,
            None => Ok(()),
        }
    }

    async fn suspend(&self, is_suspended: bool) -> Result<()> {
        let patch = Patch::Merge(json!({"spec": {"suspend": is_suspended}}));
        let configurators = self.kubernetes.api(CONFIGURATOR, "");
        configurators
            .patch("apps", &PatchParams::apply("operations"), &patch)
            .await?;
        Ok(())
    }

    pub async fn begin(&mut self, interruption: Interruption) -> Result<()> {
        self.journal.note(format!("{interruption:?} begins"));
        match interruption {
            Interruption::Stop => self.stop(false).await?,
            Interruption::Suspension => self.suspend(true).await?,
            Interruption::Outage => self.kubernetes.state().is_down = true,
            Interruption::Uninstall => {
                self.kubernetes
                    .api(CONFIGURATOR, "")
                    .delete("apps", &DeleteParams::background())
                    .await?;
            }
            Interruption::Kill(_) | Interruption::HandOver | Interruption::Restore(_) => {}
        }
        Ok(())
    }

    pub async fn end(&mut self, interruption: Interruption) -> Result<()> {
        self.journal.note(format!("{interruption:?} ends"));
        match interruption {
            Interruption::Stop | Interruption::Kill(_) => self.start().await?,
            Interruption::Suspension => self.suspend(false).await?,
            Interruption::Outage => self.kubernetes.state().is_down = false,
            Interruption::Uninstall => {
                let mut left = self.kubernetes.list(CONFIGURATOR).await?;
                left.retain(|it| it["metadata"]["name"] == "apps");
                ensure!(
                    left.is_empty(),
                    "the uninstall hangs: {}",
                    left[0]["status"]
                );
                self.install().await?;
            }
            Interruption::HandOver => {
                let old = self.host.take();
                self.start().await?;
                crate::everyday::pass(5).await;
                if let Some(old) = old {
                    old.stop().await?;
                }
            }
            Interruption::Restore(has_managers) => self.restore(has_managers).await?,
        }
        Ok(())
    }

    async fn restore(&mut self, has_managers: bool) -> Result<()> {
        self.stop(true).await?;
        let mut backup = Backup::take(&self.stage.client).await?;
        if !has_managers {
            backup.forget_managers();
        }
        self.stage.replace_api(self.started_hosts).await?;
        self.stage.use_cluster_store();
        self.kubernetes.state().client = self.stage.client.clone();
        for item in &backup.0 {
            item.restore(&self.stage.client).await?;
        }
        self.kubernetes.notice_restored().await?;
        let servers = self.stage.servers.clone();
        let report = restore::carry_over(
            &self.stage.client,
            servers.config,
            servers.secrets,
            &Options::default(),
        )
        .await?;
        self.journal
            .note(format!("carried over: {:?}", report.objects));
        self.start().await
    }
}
