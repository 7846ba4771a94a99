//! `configurator migrate` on a cluster that a host of 0.0.1 has used.

use std::fs;

use anyhow::{Result, ensure};
use configurator_apiserver::{ApiServer, ApiServerOptions};
use configurator_cluster::objects;
use configurator_core::layers::Write;
use configurator_resource as resource;
use configurator_sinks::configstore::{ConfigStore as _, EmbeddedConfigStore};
use configurator_store::{Store, StoreOptions};
use configurator_tests::controlplane::{ControlPlane, ControlPlaneOptions};
use configurator_tests::crash_points::CrashPoints;
use configurator_tests::polling::until;
use configurator_tests::program::{Program, SECRET_KEY, WAIT_TIMEOUT};
use kube::Client;
use kube::api::{DeleteParams, ListParams, PatchParams};
use serde_json::{Value, json};

use super::work::{GROUP, Objects, Values, finish, stored_objects};
use crate::released::fixture::Fixture;
use crate::released::servers::Stores;

/// An API with the old objects, behind a proxy that can kill the program.
struct Cluster {
    fixture: Fixture,
    old: Objects,
    client: Client,
    points: CrashPoints,
    /// The settings that select the stores.
    stores: Vec<(&'static str, String)>,
}

impl Cluster {
    async fn new(
        fixture: Fixture,
        old: Objects,
        client: Client,
        stores: Vec<(&'static str, String)>,
    ) -> Result<Self> {
        let points = CrashPoints::default();
        let proxy = points.proxy_api(client.clone(), |request| {
            (!request.method.is_safe()).then(|| format!("{} {}", request.method, request.path))
        });
        let kubeconfig = json!({
            "clusters": [{"name": "old", "cluster": {"server": format!("http://{}", proxy.await?)}}],
            "users": [{"name": "old", "user": {}}],
            "contexts": [{"name": "old", "context": {"cluster": "old", "user": "old"}}],
            "current-context": "old",
        });
        fs::write(fixture.path("data/kubeconfig"), kubeconfig.to_string())?;
        Ok(Self {
            fixture,
            old,
            client,
            points,
            stores,
        })
    }

    async fn embedded() -> Result<Self> {
        let fixture = Fixture::first()?;
        let old = stored_objects(&fixture, "data")?;
        let store = Store::open(&fixture.path("data/cluster.redb"), StoreOptions::default())?;
        let server = ApiServer::open(store, ApiServerOptions::new(jiff::Timestamp::now)).await?;
        let stores = vec![
            ("CONFIGURATOR_DATA_DIR", "data".to_owned()),
            ("CONFIGURATOR_SECRET_KEY", SECRET_KEY.to_owned()),
        ];
        Self::new(fixture, old, Client::new(server, "default"), stores).await
    }

    /// Writes the objects to the API server's etcd, as a restore does, because seals and records depend on their uids.
    async fn real(plane: &ControlPlane, stores: &Stores) -> Result<Self> {
        let fixture = Fixture::first()?;
        stores.restore(&fixture).await?;
        let old = stored_objects(&fixture, "data")?;
        let mut etcd = plane.info().etcd(&[&plane.info().kubernetes.etcd]).await?;
        for (key, object) in &old {
            etcd.put(
                format!("/registry/{key}").replace("//", "/"),
                object.to_string(),
                None,
            )
            .await?;
        }
        let client = plane.info().client().await?;
        for (version, kind) in [
            (GROUP, "Configurator"),
            (GROUP, "Flow"),
            (GROUP, "Command"),
            ("example.org/v1", "Release"),
        ] {
            until(kind, WAIT_TIMEOUT, async || {
                Ok(objects::api(&client, version, kind, "").await.is_ok())
            })
            .await?;
        }
        Self::new(fixture, old, client, stores.variables()).await
    }

    fn program(&self, subcommand: &str) -> Program {
        self.fixture
            .program(subcommand)
            .args("--kubeconfig data/kubeconfig")
            .envs(self.stores.clone())
    }

    fn migrate(&self) -> Program {
        self.migrate_with_probe(0)
    }

    fn migrate_with_probe(&self, seconds: u8) -> Program {
        self.program("migrate")
            .args(&format!("--backup backup --probe-seconds {seconds}"))
    }

    fn check_host_refuses(&self) -> Result<()> {
        let printed = self.program("run").arg("--until-settled").fails()?;
        ensure!(printed.contains("run `configurator migrate`"), "{printed}");
        Ok(())
    }

    /// Runs the program until it exits, or reaches a new crash point. Returns whether it was killed.
    async fn is_killed(&self, program: Program) -> Result<bool> {
        let kills = self.points.kills();
        self.points.watch(program.spawn()?);
        until("the program ends", WAIT_TIMEOUT, async || {
            self.points.has_ended()
        })
        .await?;
        if let Some(mut program) = self.points.release() {
            ensure!(
                program.wait()?.success(),
                "it failed after {kills} kills; another attempt: {:?}",
                self.migrate().succeeds()
            );
        }
        Ok(self.points.kills() > kills)
    }

    /// Kills the migration before and after each of its writes to the API.
    async fn migrate_with_crashes(&self, after_crash: impl AsyncFn() -> Result<()>) -> Result<()> {
        // The probe has three writes, and would only delay the later attempts.
        while self
            .is_killed(self.migrate_with_probe(u8::from(self.points.kills() < 6)))
            .await?
        {
            if self.points.kills() == 1 {
                self.check_backup()?;
            }
            after_crash().await?;
        }
        assert!(self.points.kills() > 60, "{}", self.points.kills());
        self.check_backup()?;
        assert!(self.migrate().succeeds()?.contains("nothing to migrate"));
        Ok(())
    }

    fn check_backup(&self) -> Result<()> {
        let backup: Value = self.fixture.read("backup/migration-1.json")?.parse()?;
        let sizes = ["/definitions", "/resources", "/states"]
            .map(|part| objects::items(&backup, part).len());
        assert_eq!(sizes, [3, 8, 2]);
        assert_eq!(
            backup["resources"][0]["spec"],
            self.old["configurator.dev/configurators//guests"]["spec"]
        );
        Ok(())
    }

    async fn finish(&self) -> Result<()> {
        let host = self
            .program("run")
            .args("--modules modules --log-format text")
            .start()?;
        finish(&self.fixture, host, &self.old).await
    }
}

async fn migrate_a_real_cluster(migrate: impl AsyncFn(&Cluster) -> Result<()>) -> Result<()> {
    let plane = ControlPlane::start(&ControlPlaneOptions::API).await?;
    let stores = Stores::new(ControlPlane::shared().await?, "cluster");
    let cluster = Cluster::real(&plane, &stores).await?;
    let values = async || Values::read(&stores.config(), &stores.secrets()?).await;
    let (before, records) = (values().await?, stores.config().scan("").await?);
    cluster.check_host_refuses()?;
    assert!(
        !cluster
            .is_killed(cluster.migrate_with_probe(1).arg("--dry-run"))
            .await?,
        "the dry run wrote to the API"
    );
    assert_eq!(stores.config().scan("").await?, records);
    migrate(&cluster).await?;
    assert_eq!(values().await?, before, "the migration ran a cleanup");
    cluster.finish().await?;
    assert_eq!(values().await?, before.finished());
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn real_cluster_migrates_after_the_new_crds_were_applied() -> Result<()> {
    migrate_a_real_cluster(async |cluster| {
        let mut refused = 0;
        for definition in resource::definitions() {
            refused += usize::from(
                objects::apply(
                    &cluster.client,
                    &definition,
                    &PatchParams::apply("kubectl").force(),
                )
                .await
                .is_err(),
            );
        }
        assert_eq!(refused, 2);
        cluster.migrate().succeeds().map(drop)
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn real_cluster_survives_a_crash_at_every_write() -> Result<()> {
    migrate_a_real_cluster(async |cluster| cluster.migrate_with_crashes(async || Ok(())).await)
        .await
}

#[tokio::test(flavor = "multi_thread")]
async fn embedded_cluster_survives_a_crash_at_every_write() -> Result<()> {
    let cluster = Cluster::embedded().await?;
    cluster.check_host_refuses()?;
    // The config store may also miss writes, or an old host may remove them as the records of unknown Configurators.
    let lose_new_records = async || {
        if super::work::resource(&cluster.client, "Command", "noted").await?["spec"]["by"]
            .is_string()
        {
            let config = EmbeddedConfigStore::open(&cluster.fixture.path("data/config.redb"))?;
            let prefixes = ["revisions/in-", "states/in-", "trees/in-"];
            config
                .write(
                    prefixes
                        .map(|prefix| Write::DeletePrefix(prefix.into()))
                        .into(),
                    &[],
                )
                .await?;
        }
        Ok(())
    };
    cluster.migrate_with_crashes(lose_new_records).await?;
    cluster.finish().await
}

#[tokio::test(flavor = "multi_thread")]
async fn mistakes_are_refused_before_the_first_write() -> Result<()> {
    let cluster = Cluster::embedded().await?;
    for (program, expected) in [
        (cluster.program("migrate"), "pass --backup"),
        (
            cluster.program("migrate").args("--backup data/kubeconfig"),
            "cannot write a backup",
        ),
        (
            cluster.migrate().without_env("CONFIGURATOR_DATA_DIR"),
            "has no ledger",
        ),
        (
            cluster.migrate().without_env("CONFIGURATOR_DATA_DIR"),
            "lacks the key",
        ),
        (
            cluster.migrate().args("--data-dir elsewhere"),
            "config.redb is missing",
        ),
        (
            cluster.migrate().arg("--cluster-store"),
            "had no cluster store",
        ),
    ] {
        let printed = program.fails()?;
        assert!(printed.contains(expected), "{printed}");
    }
    assert!(cluster.points.effects().is_empty());
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_host_without_a_lease_stops_the_migration() -> Result<()> {
    const PROBE: &str = "configurator-migration-probe";
    let cluster = Cluster::embedded().await?;
    let api = objects::api(&cluster.client, GROUP, "Configurator", "").await?;
    let mut migration = cluster.migrate_with_probe(90).start()?;
    let status = json!({"apiVersion": GROUP, "kind": "Configurator", "metadata": {"name": PROBE}, "status": {"observedGeneration": 1}});
    let params = PatchParams::apply("configurator-host");
    until("the probe gets a status", WAIT_TIMEOUT, async || {
        Ok(objects::apply_status(&api, PROBE, &params, &status)
            .await
            .is_ok())
    })
    .await?;
    migration.until_stderr("a host is running")?;
    assert!(!migration.wait_for_exit()?.success());
    assert_eq!(api.list(&ListParams::default()).await?.items.len(), 5);
    assert!(
        objects::api(&cluster.client, GROUP, "ClusterConfigurator", "")
            .await
            .is_err()
    );
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_pending_deletion_and_a_rollback_carry_over() -> Result<()> {
    let cluster = Cluster::embedded().await?;
    let api = objects::api(&cluster.client, GROUP, "Configurator", "").await?;
    let rolled_back = json!({"digest": "sha256:0", "message": "too many faults"});
    let status = json!({"apiVersion": GROUP, "kind": "Configurator", "metadata": {"name": "guests"}, "status": {"rolledBack": rolled_back}});
    objects::apply_status(&api, "guests", &PatchParams::apply("test"), &status).await?;
    api.delete("guests", &DeleteParams::default()).await?;
    cluster.migrate().succeeds()?;
    let new = super::work::resource(&cluster.client, "ClusterConfigurator", "guests").await?;
    assert!(new["metadata"]["deletionTimestamp"].is_string(), "{new}");
    assert_eq!(new["status"]["rolledBack"], rolled_back);
    Ok(())
}
