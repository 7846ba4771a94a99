//! A new host, which has no copy of any module, continues with the stored revision.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::layers::Write;
use configurator_host::internal::restore::{Options, carry_over};
use configurator_modules::{ModuleDirectory, ModuleSources};
use configurator_sinks::configstore::Fence;
use configurator_tests::guests::{digest, scripted, variant};
use configurator_tests::intercepted::{InterceptedStore, Interceptor};
use configurator_tests::run_recorder::RunRecorder;
use configurator_tests::world::{self, Servers, StoreLocation, World};
use kube::api::{Api, DeleteParams, DynamicObject, ListParams, Patch, PatchParams};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::reload::canary::{broken, with_canary};
use crate::reload::swap::{condition, config_map, configurator, event, status};

const OBJECTS: usize = 6;

/// A host with the cluster store, whose module is a file.
struct Scene {
    world: World,
    servers: Servers,
    folder: TempDir,
    recorder: RunRecorder,
    api: Api<DynamicObject>,
}

fn canary() -> Value {
    with_canary(json!({"percent": 99, "duration": "1h", "minRuns": 1, "maxFaults": 0}))
}

fn good(number: u8) -> Vec<u8> {
    variant(&scripted(), number)
}

impl Scene {
    async fn on(servers: Servers, folder: TempDir) -> Result<Self> {
        let files = ModuleDirectory::new(folder.path()).poll_interval(Duration::from_millis(10));
        let recorder = RunRecorder::new();
        let sources = ModuleSources::new().files(files);
        let world = World::start_on(servers.clone(), |builder| {
            builder.modules(sources).observer(recorder.clone())
        })
        .await?;
        let api = world
            .objects("configurator.dev/v1alpha1", "ClusterConfigurator", "")
            .await?;
        Ok(Self {
            world,
            servers,
            folder,
            recorder,
            api,
        })
    }

    async fn start(declared: &Value, module: &[u8]) -> Result<Self> {
        let servers = StoreLocation::default()
            .open()
            .await?
            .with_cluster_store("default");
        let scene = Self::on(servers, tempfile::tempdir()?).await?;
        scene
            .world
            .apply(&json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}))
            .await?;
        for number in 0..OBJECTS {
            scene
                .world
                .apply(&config_map(&format!("a{number}"), "1"))
                .await?;
        }
        scene.publish(module)?;
        scene.world.apply(declared).await?;
        scene.until_all_run(module).await?;
        scene.until("Ready", "Running").await?;
        Ok(scene)
    }

    fn publish(&self, module: &[u8]) -> Result<()> {
        let [next, file] = ["next", "scripted.wasm"].map(|name| self.folder.path().join(name));
        std::fs::write(&next, module)?;
        Ok(std::fs::rename(next, file)?)
    }

    /// Replaces the host, and patches the status meanwhile. The next conditions come from the new host.
    async fn restart_with(self, mut status: Value) -> Result<Self> {
        self.world.stop().await?;
        status["conditions"] = Value::Null;
        self.api
            .patch_status(
                "scripted",
                &PatchParams::default(),
                &Patch::Merge(json!({"status": status})),
            )
            .await?;
        Self::on(self.servers, self.folder).await
    }

    /// Gives the Configurator a new uid while no host runs, as a restore does.
    async fn recreate(self, declared: &Value) -> Result<Self> {
        self.world.stop().await?;
        self.api
            .delete("scripted", &DeleteParams::default())
            .await?;
        world::apply(&self.servers.cluster.client, declared).await?;
        Self::on(self.servers, self.folder).await
    }

    async fn restore(&self) -> Result<String> {
        let Servers {
            config, secrets, ..
        } = self.servers.clone();
        Ok(
            carry_over(&self.world.client, config, secrets, &Options::default())
                .await?
                .stores
                .join("\n"),
        )
    }

    async fn until(&self, name: &str, reason: &str) -> Result<()> {
        let holds = async || Ok(condition(&status(&self.world).await?, name)["reason"] == reason);
        let waited = self.world.until(reason, holds).await;
        let last = status(&self.world).await?;
        waited.map_err(|error| error.context(last))
    }

    async fn until_all_run(&self, module: &[u8]) -> Result<()> {
        let count = || {
            self.recorder
                .runs()
                .iter()
                .filter(|run| run.module() == digest(module))
                .count()
        };
        self.world
            .until("a run of each object", async || Ok(count() >= OBJECTS))
            .await
    }

    async fn assert_only(&self, module: &[u8]) -> Result<()> {
        self.until_all_run(module).await?;
        assert!(
            self.recorder
                .runs()
                .iter()
                .all(|run| run.module() == digest(module))
        );
        Ok(())
    }

    async fn store_versions(&self) -> Result<Vec<Option<String>>> {
        let secrets = self
            .world
            .objects("v1", "Secret", "default")
            .await?
            .list(&ListParams::default())
            .await?;
        Ok(Vec::from_iter(
            secrets
                .into_iter()
                .map(|secret| secret.metadata.resource_version),
        ))
    }
}

#[tokio::test]
async fn a_new_host_runs_the_last_good_revision_and_writes_nothing() -> Result<()> {
    let scene = Scene::start(&configurator(), &good(1)).await?;
    let mut typo = configurator();
    typo["spec"]["chain"]["phases"][1]["handler"] = json!("typo");
    scene.world.apply(&typo).await?;
    scene.until("Ready", "RunningPrevious").await?;
    scene.publish(b"no module")?;
    let scene = scene.restart_with(json!({})).await?;
    let versions = scene.store_versions().await?;
    scene.until("Ready", "RunningPrevious").await?;
    scene.assert_only(&good(1)).await?;
    let scene = scene.restart_with(json!({})).await?;
    scene.until("Ready", "RunningPrevious").await?;
    assert_eq!(scene.store_versions().await?, versions);

    scene
        .api
        .delete("scripted", &DeleteParams::default())
        .await?;
    let config = &scene.world.config;
    let is_empty = async || {
        Ok(config.scan("modules/").await?.is_empty() && config.scan("effects/").await?.is_empty())
    };
    scene
        .world
        .until("the revision is removed", is_empty)
        .await?;
    scene.world.stop().await
}

#[tokio::test]
async fn a_canary_outlives_a_broken_edit_and_a_restart() -> Result<()> {
    let scene = Scene::start(&canary(), &good(1)).await?;
    scene.publish(&good(2))?;
    let has_started =
        async || Ok(status(&scene.world).await?["canary"]["digest"] == digest(&good(2)));
    scene.world.until("the canary", has_started).await?;
    scene.publish(b"no module")?;
    scene.until("ModuleLoaded", "ModuleInvalid").await?;
    let scene = scene.restart_with(json!({})).await?;
    scene.until("ModuleLoaded", "ModuleInvalid").await?;
    let has_run = async || {
        Ok(scene
            .recorder
            .runs()
            .iter()
            .any(|run| run.module() == digest(&good(2))))
    };
    scene.world.until("a run of the canary", has_run).await?;
    let status = status(&scene.world).await?;
    assert_eq!(
        [&status["moduleDigest"], &status["canary"]["digest"]],
        [&digest(&good(1)), &digest(&good(2))]
    );
    scene.world.stop().await
}

#[tokio::test]
async fn a_canary_that_a_restore_interrupts_waits_for_a_person() -> Result<()> {
    let scene = Scene::start(&canary(), &good(1)).await?;
    scene.publish(&good(2))?;
    let has_started =
        async || Ok(status(&scene.world).await?["canary"]["digest"] == digest(&good(2)));
    scene.world.until("the canary", has_started).await?;
    let scene = scene.recreate(&canary()).await?;
    assert!(
        scene
            .restore()
            .await?
            .contains("wait until you end the canary")
    );
    let scene = scene.restart_with(json!({})).await?;
    let is_held = async || {
        Ok(status(&scene.world)
            .await?
            .to_string()
            .contains("has interrupted the canary"))
    };
    scene.world.until("the hold", is_held).await?;
    assert_eq!(scene.recorder.runs(), []);
    let mut pinned = canary();
    pinned["spec"]["module"]["digest"] = json!(digest(&good(1)));
    scene.world.apply(&pinned).await?;
    scene.assert_only(&good(1)).await?;
    scene.world.stop().await
}

struct UnreadableRevision;

#[async_trait::async_trait]
impl Interceptor for UnreadableRevision {
    async fn before(&self, _: &[Write], _: &[Fence]) {}

    fn read_refusal(&self, prefix: &str) -> Option<Fault> {
        world::is_revision_key(prefix)
            .then(|| Fault::new(FaultKind::ConfigstoreUnavailable, "no answer"))
    }
}

#[tokio::test]
async fn no_canary_starts_while_its_record_cannot_be_read() -> Result<()> {
    let mut scene = Scene::start(&canary(), &good(1)).await?;
    scene.servers.config = Arc::new(InterceptedStore::new(
        scene.servers.config,
        UnreadableRevision,
    ));
    // The status names this module as the stable one, so the record could add nothing.
    let scene = scene.restart_with(json!({})).await?;
    scene.assert_only(&good(1)).await?;
    let scene = scene
        .restart_with(json!({"moduleDigest": digest(&good(2))}))
        .await?;
    scene.until("Ready", "CheckFailed").await?;
    assert_eq!(scene.recorder.runs(), []);
    scene.world.stop().await
}

#[tokio::test]
async fn no_canary_starts_beside_a_restored_revision() -> Result<()> {
    let scene = Scene::start(&canary(), &good(1)).await?;
    scene.world.begin_stop().await;
    // A host of 0.3.0 may have promoted this module before the backup.
    scene.publish(&good(2))?;
    let mut restored = canary();
    restored["metadata"]["labels"] = json!({"velero.io/restore-name": "a"});
    let scene = scene.recreate(&restored).await?;
    scene.restore().await?;
    let scene = scene.restart_with(json!({})).await?;
    scene.until("Ready", "RevisionHeld").await?;
    assert_eq!(scene.recorder.runs(), []);
    scene.publish(&good(1))?;
    scene.assert_only(&good(1)).await?;
    scene.publish(&good(2))?;
    let has_started =
        async || Ok(status(&scene.world).await?["canary"]["digest"] == digest(&good(2)));
    scene.world.until("the canary", has_started).await?;
    scene.world.stop().await
}

#[tokio::test]
async fn no_revision_replaces_a_restored_spec_that_no_host_has_stored() -> Result<()> {
    let scene = Scene::start(&configurator(), &good(1)).await?;
    let mut unseen = configurator();
    unseen["spec"]["chain"]["phases"][1]["handler"] = json!("typo");
    let scene = scene.recreate(&unseen).await?;
    assert!(scene.restore().await?.contains("do not fall back"));
    let scene = scene.restart_with(json!({})).await?;
    scene.until("Ready", "HandlerMissing").await?;
    assert!(
        status(&scene.world)
            .await?
            .to_string()
            .contains("older than the restored spec")
    );
    assert_eq!(scene.recorder.runs(), []);
    scene.world.stop().await
}

#[tokio::test]
async fn a_suspension_stops_the_last_good_revision() -> Result<()> {
    let scene = Scene::start(&configurator(), &good(1)).await?;
    let mut typo = configurator();
    typo["spec"]["chain"]["phases"][1]["handler"] = json!("typo");
    typo["spec"]["suspend"] = json!(true);
    scene.world.apply(&typo).await?;
    scene.until("ModuleLoaded", "HandlerMissing").await?;
    assert!(
        status(&scene.world)
            .await?
            .to_string()
            .contains("generation 1 stays suspended")
    );
    let runs = scene.recorder.runs().len();
    scene.world.apply(&config_map("late", "1")).await?;
    tokio::time::sleep(Duration::from_millis(300)).await;
    assert_eq!(scene.recorder.runs().len(), runs);
    assert_eq!(
        condition(&status(&scene.world).await?, "Effective")["status"],
        Value::Null
    );
    typo["spec"]["suspend"] = json!(false);
    scene.world.apply(&typo).await?;
    scene.until("Effective", "FieldsOverridden").await?;
    scene.world.stop().await
}

#[tokio::test]
async fn a_revision_outlives_the_start_of_a_deletion() -> Result<()> {
    let mut held = configurator();
    let member = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "{name}"}});
    held["spec"]["sets"] = json!({});
    held["spec"]["parameters"]["write"] =
        json!({"desired": {"entries": [{"name": "member", "object": member}]}});
    held["spec"]["capabilities"]["kubernetes"] = json!([{"apiGroups": [""], "resources": ["secrets"], "namespaces": ["shop"], "verbs": ["apply", "get", "delete", "watch"]}]);
    let scene = Scene::start(&held, &good(1)).await?;
    held["spec"]["chain"]["phases"][1]["handler"] = json!("typo");
    scene.world.apply(&held).await?;
    scene
        .api
        .delete("scripted", &DeleteParams::default())
        .await?;
    let has_seen = async || Ok(status(&scene.world).await?["observedGeneration"] == 3);
    scene.world.until("the deletion", has_seen).await?;
    let scene = scene.restart_with(json!({})).await?;
    scene.assert_only(&good(1)).await?;
    scene.world.stop().await
}

#[tokio::test]
async fn no_revision_runs_after_a_later_one() -> Result<()> {
    for later in [
        json!({"observedGeneration": 2}),
        json!({"moduleDigest": digest(&good(2))}),
    ] {
        let scene = Scene::start(&configurator(), &good(1)).await?;
        scene.publish(b"no module")?;
        let scene = scene.restart_with(later).await?;
        scene.until("Ready", "ModuleInvalid").await?;
        assert_eq!(scene.recorder.runs(), []);
        let scene = scene.recreate(&configurator()).await?;
        assert_eq!(scene.restore().await?, "");
        scene.world.stop().await?;
    }
    Ok(())
}

#[tokio::test]
async fn only_a_restore_passes_a_revision_to_a_namesake() -> Result<()> {
    let scene = Scene::start(&configurator(), &good(1)).await?;
    scene.publish(b"no module")?;
    let mut restored = configurator();
    restored["metadata"]["labels"] = json!({"velero.io/restore-name": "a"});
    let scene = scene.recreate(&restored).await?;
    scene.until("Ready", "ModuleInvalid").await?;
    assert_eq!(scene.recorder.runs(), []);
    assert!(scene.restore().await?.contains(&digest(&good(1))));
    scene.assert_only(&good(1)).await?;
    assert_eq!(scene.restore().await?, "");
    scene.world.stop().await
}

#[tokio::test]
async fn a_rejected_module_stays_rejected_after_another_canary_and_a_restore() -> Result<()> {
    let scene = Scene::start(&canary(), &good(1)).await?;
    scene.publish(&broken())?;
    scene.until("ModuleLoaded", "RolledBack").await?;
    scene.publish(&good(2))?;
    scene.until("ModuleLoaded", "Loaded").await?;
    let scene = scene.restart_with(json!({})).await?;
    scene.until("Ready", "Running").await?;
    assert_eq!(
        status(&scene.world).await?["canary"]["digest"],
        digest(&good(2))
    );

    scene.publish(&broken())?;
    let scene = scene.recreate(&canary()).await?;
    scene.until("Ready", "RevisionHeld").await?;
    scene.restore().await?;
    scene.until("ModuleLoaded", "RolledBack").await?;
    scene.assert_only(&good(1)).await?;
    scene.world.stop().await
}

#[tokio::test]
async fn a_rollback_works_on_a_new_host_and_is_not_ready_while_it_hides_a_release() -> Result<()> {
    let scene = Scene::start(&configurator(), &good(1)).await?;
    scene.publish(&good(2))?;
    scene.until_all_run(&good(2)).await?;
    let scene = scene.restart_with(json!({})).await?;
    let mut pinned = configurator();
    pinned["metadata"]["annotations"] = json!({"configurator.dev/rollback": digest(&good(1))});
    pinned["spec"]["module"]["digest"] = json!(digest(&good(1)));
    scene.world.apply(&pinned).await?;
    scene.until_all_run(&good(1)).await?;
    scene.until("Ready", "Pinned").await?;
    scene.publish(&good(1))?;
    scene.until("Ready", "Running").await?;
    scene.publish(&good(3))?;
    scene.until("Ready", "Pinned").await?;
    scene.world.stop().await
}

#[tokio::test]
async fn a_module_beyond_the_limit_runs_and_is_not_stored() -> Result<()> {
    // A custom section of 16 MiB, with an empty name.
    let large = [&scripted()[..], b"\x00\x80\x80\x80\x08", &vec![0; 16 << 20]].concat();
    let scene = Scene::start(&configurator(), &large).await?;
    assert!(
        event(&scene.world, "ModuleNotStored")
            .await?
            .contains(&digest(&large))
    );
    assert_eq!(scene.world.config.scan("modules/").await?, []);
    scene.world.stop().await
}

#[tokio::test]
async fn a_canary_that_waits_for_its_promotion_is_rolled_back() -> Result<()> {
    let declared = |text: &str| {
        let member = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "{name}"}, "immutable": true, "stringData": {"text": text}});
        let rule = json!({"apiGroups": [""], "resources": ["secrets"], "namespaces": ["shop"], "verbs": ["get", "apply", "delete", "watch"]});
        let mut object = with_canary(json!({"percent": 99, "duration": "1s", "minRuns": 1}));
        object["spec"]["module"]["file"] = json!(format!("{text}.wasm"));
        object["spec"]["sets"] = json!({});
        object["spec"]["chain"] = json!({"phases": [{"name": "root"}]});
        object["spec"]["parameters"] = json!({"root": {"desired": {"entries": [{"name": "a", "object": member, "recreate": true}]}}});
        object["spec"]["capabilities"] = json!({"kubernetes": [rule]});
        object
    };
    let scene = Scene::start(&declared("scripted"), &good(1)).await?;
    std::fs::write(scene.folder.path().join("next.wasm"), good(2))?;
    scene.world.apply(&declared("next")).await?;
    let message = event(&scene.world, "ModuleRolledBack").await?;
    assert!(
        message.contains("it must recreate Secret shop/a"),
        "{message}"
    );
    scene.world.stop().await
}
