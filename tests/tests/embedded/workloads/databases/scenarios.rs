//! The scenarios. Each one works on a Cluster named `db`, and acts as the backup tool itself.

use anyhow::Result;
use futures::future::LocalBoxFuture;
use serde_json::{Value, json};

use super::scene::{Scene, VERSION};

type Scenario = for<'a> fn(&'a Scene) -> LocalBoxFuture<'a, Result<()>>;

macro_rules! scenarios {
    ($($name:ident),* $(,)?) => { &[$((stringify!($name), |scene| Box::pin($name(scene)))),*] };
}

pub const SCENARIOS: &[(&str, Scenario)] = scenarios![
    a_wipe_out_of_a_replicated_database_leaves_only_a_retained_backup,
    shards_share_an_account_and_scale_out_and_in,
    a_rolling_update_fails_halfway_and_is_corrected,
    a_backup_is_restored,
    do_not_terminate_blocks_a_deletion_until_the_policy_changes,
    the_policy_changes_during_a_deletion,
    drift_is_repaired_and_a_competing_controller_is_named,
    a_cluster_waits_for_a_missing_definition,
    a_step_that_traps_or_claims_a_foreign_object_changes_nothing,
];

const IMAGE: &str = "/spec/containers/0/image";
const UID: &str = "/metadata/uid";

/// Creates the smallest Cluster, and waits until it runs.
async fn create_minimal_cluster(scene: &Scene, policy: &str) -> Result<()> {
    scene.create("Cluster", "db", &format!("spec: {{terminationPolicy: {policy}, componentSpecs: [{{name: proxy, componentDef: proxy, replicas: 1}}]}}")).await?;
    scene.until_phase("Running").await
}

async fn backup(scene: &Scene, name: &str, policy: &str) -> Result<()> {
    let labels =
        json!({"clusters.configurator.dev/cluster-uid": scene.field("Cluster", "db", UID).await?});
    let backup = json!({
        "metadata": {"labels": labels}, "spec": {"backupPolicyName": "db-data-store", "deletionPolicy": policy},
        "status": {"phase": "Completed", "targets": ["old-0"]},
    });
    scene.create("Backup", name, &backup.to_string()).await
}

async fn a_wipe_out_of_a_replicated_database_leaves_only_a_retained_backup(
    scene: &Scene,
) -> Result<()> {
    scene.create("Cluster", "db", "spec: {clusterDef: store, terminationPolicy: WipeOut, componentSpecs: [{name: data, replicas: 2}]}").await?;
    scene.until_phase("Running").await?;
    scene.until_names("BackupSchedule", "db-data-store").await?;
    assert_eq!(scene.names("Pod").await?, "db-data-0 db-data-1 db-proxy-0");
    assert_eq!(
        scene.names("Service").await?,
        "db-data db-data-headless db-proxy-headless"
    );
    assert_eq!(
        scene.names("ConfigMap").await?,
        "db-data-config db-data-env db-proxy-env"
    );
    assert_eq!(
        scene.field("Pod", "db-data-0", IMAGE).await?,
        "store:7.10.0"
    );
    backup(scene, "daily", "Delete").await?;
    backup(scene, "yearly", "Retain").await?;
    scene.delete("Cluster", "db").await?;
    scene.until_gone().await?;
    assert_eq!(scene.names("Backup").await?, "yearly");
    scene.check_order(&["PATCH backuppolicies/", "PATCH backupschedules/"])?;
    scene.check_order(&[
        "secrets/db-data-account-admin .*password",
        "PATCH statefulsets/db-data",
        "components/db-data/status .*Running",
        "PATCH components/db-proxy",
        "DELETE statefulsets/db-proxy",
        "DELETE configmaps/db-proxy",
        "DELETE components/db-data",
    ])
}

async fn shards_share_an_account_and_scale_out_and_in(scene: &Scene) -> Result<()> {
    const SECRET: &str = "db-data-account-admin";
    scene
        .create(
            "Cluster",
            "db",
            "spec: {clusterDef: store, topology: sharded, terminationPolicy: Delete}",
        )
        .await?;
    scene.until_phase("Running").await?;
    let stable_fields = async || {
        anyhow::Ok([
            scene.field("Secret", SECRET, "/data/password").await?,
            scene.field("Pod", "db-data-0-0", UID).await?,
        ])
    };
    let before = stable_fields().await?;
    assert!(before.iter().all(|field| !field.is_empty()));
    for (shards, pods) in [
        (3, "db-data-0-0 db-data-1-0 db-data-2-0"),
        (2, "db-data-0-0 db-data-1-0"),
    ] {
        scene
            .patch(
                "Cluster",
                "db",
                &format!("spec: {{shardings: [{{name: data, shards: {shards}}}]}}"),
            )
            .await?;
        scene.until_names("Pod", pods).await?;
        scene.until_phase("Running").await?;
        for pod in pods.split(' ') {
            assert_eq!(
                scene
                    .field(
                        "Pod",
                        pod,
                        "/spec/containers/0/env/0/valueFrom/secretKeyRef/name"
                    )
                    .await?,
                SECRET
            );
        }
    }
    scene
        .until_names("Component", "db-data-0 db-data-1")
        .await?;
    assert_eq!(scene.names("Secret").await?, SECRET);
    assert_eq!(stable_fields().await?, before);
    Ok(())
}

async fn a_rolling_update_fails_halfway_and_is_corrected(scene: &Scene) -> Result<()> {
    let stuck = "spec: {serviceVersion: 8.0.0, systemAccounts: [admin], runtime: {nodeSelector: {disk: none}, containers: [{name: store, image: stuck}]}}";
    scene.create("ComponentDefinition", "stuck", stuck).await?;
    let declare = async |definition: &str, version: &str, proxies: u32| {
        let data = json!({"name": "data", "replicas": 2, "componentDef": definition, "serviceVersion": version});
        let spec = json!({"clusterDef": "store", "terminationPolicy": "Delete", "componentSpecs": [data, {"name": "proxy", "replicas": proxies}]});
        scene
            .create("Cluster", "db", &json!({"spec": spec}).to_string())
            .await
    };
    let images = async || {
        anyhow::Ok([
            scene.field("Pod", "db-data-0", IMAGE).await?,
            scene.field("Pod", "db-data-1", IMAGE).await?,
        ])
    };
    declare("store-7", "7.2.0", 1).await?;
    scene.until_phase("Running").await?;
    declare("stuck", "8.0.0", 2).await?;
    scene
        .until_field("Cluster", "db", "/status/phase", "Abnormal")
        .await?;
    assert_eq!(images().await?, ["store:7.2.0", "stuck"]);
    declare("store-7", "7.10.0", 2).await?;
    scene.until_phase("Running").await?;
    assert_eq!(images().await?, ["store:7.10.0"; 2]);
    scene.check_order(&[
        "PATCH statefulsets/db-data .*store:7.10.0",
        r#"PATCH components/db-proxy .*"replicas":2"#,
    ])
}

async fn a_backup_is_restored(scene: &Scene) -> Result<()> {
    let cluster = r#"
        metadata: {annotations: {clusters.configurator.dev/restore-from-backup: '{"proxy": "night"}'}}
        spec: {terminationPolicy: Delete, componentSpecs: [{name: proxy, componentDef: proxy}]}"#;
    scene.create("Cluster", "db", cluster).await?;
    scene
        .until_mentioned("Cluster", "the Backup night does not exist")
        .await?;
    assert_eq!(scene.names("Component").await?, "");
    backup(scene, "night", "Retain").await?;
    scene.until_phase("Running").await?;
    scene.check_order(&[
        "configmaps/db-proxy-env .*night/old-0",
        "PATCH statefulsets/db-proxy",
    ])?;
    scene
        .until_field("ConfigMap", "db-proxy-env", "/data/RESTORE_TARGET", "")
        .await?;
    assert_eq!(
        scene
            .field("StatefulSet", "db-proxy", "/metadata/generation")
            .await?,
        "1"
    );
    let target = "/metadata/annotations/clusters.configurator.dev~1restore-target";
    scene
        .until_field("Component", "db-proxy", target, "")
        .await?;
    // An undo brings the annotation back. It must not start a second restore, even after the Component has left the phase Running.
    scene
        .patch(
            "Component",
            "db-proxy",
            "metadata: {annotations: {clusters.configurator.dev/restore-target: night/old-0}}",
        )
        .await?;
    scene
        .patch(
            "Cluster",
            "db",
            "spec: {componentSpecs: [{name: proxy, componentDef: proxy, stop: true}]}",
        )
        .await?;
    scene.until_phase("Stopped").await?;
    assert_eq!(
        scene
            .field("ConfigMap", "db-proxy-env", "/data/RESTORE_TARGET")
            .await?,
        ""
    );
    Ok(())
}

async fn do_not_terminate_blocks_a_deletion_until_the_policy_changes(scene: &Scene) -> Result<()> {
    create_minimal_cluster(scene, "DoNotTerminate").await?;
    let foreign =
        json!({"apiVersion": "v1", "metadata": {"labels": {"app.kubernetes.io/instance": "db"}}});
    scene
        .create("ConfigMap", "foreign", &foreign.to_string())
        .await?;
    scene.delete("Cluster", "db").await?;
    scene.until_mentioned("ObjectSet", "Kept").await?;
    scene.until_mentioned("Cluster", "DeletionBlocked").await?;
    assert_eq!(
        scene.field("Cluster", "db", "/status/phase").await?,
        "Running"
    );
    assert_eq!(
        scene
            .field("Component", "db-proxy", "/status/phase")
            .await?,
        "Running"
    );
    scene
        .patch("Cluster", "db", "spec: {terminationPolicy: WipeOut}")
        .await?;
    scene.until_names("Cluster", "").await?;
    // The label of the Cluster does not make an object a member.
    assert_eq!(scene.names("ConfigMap").await?, "foreign");
    scene.delete("ConfigMap", "foreign").await?;
    scene.until_gone().await
}

async fn the_policy_changes_during_a_deletion(scene: &Scene) -> Result<()> {
    create_minimal_cluster(scene, "Delete").await?;
    backup(scene, "daily", "Delete").await?;
    scene
        .patch(
            "ConfigMap",
            "db-proxy-env",
            "metadata: {finalizers: [example.com/hold]}",
        )
        .await?;
    scene.delete("Cluster", "db").await?;
    scene
        .until_field("Cluster", "db", "/status/phase", "Deleting")
        .await?;
    scene
        .until_field("Component", "db-proxy", "/status/phase", "Deleting")
        .await?;
    assert_eq!(scene.names("Backup").await?, "daily");
    scene
        .patch("Cluster", "db", "spec: {terminationPolicy: WipeOut}")
        .await?;
    scene.until_names("Backup", "").await?;
    scene
        .patch("ConfigMap", "db-proxy-env", "metadata: {finalizers: null}")
        .await?;
    scene.until_gone().await
}

async fn drift_is_repaired_and_a_competing_controller_is_named(scene: &Scene) -> Result<()> {
    create_minimal_cluster(scene, "Delete").await?;
    scene.delete("Service", "db-proxy-headless").await?;
    scene.until_names("Service", "db-proxy-headless").await?;
    scene
        .patch("Component", "db-proxy", "spec: {replicas: 3}")
        .await?;
    scene
        .until_field("Component", "db-proxy", "/spec/replicas", "1")
        .await?;
    let contention = async || {
        scene
            .patch("ConfigMap", "db-proxy-env", "data: {COMPONENT_NAME: taken}")
            .await?;
        scene
            .until_field(
                "ConfigMap",
                "db-proxy-env",
                "/data/COMPONENT_NAME",
                "db-proxy",
            )
            .await?;
        scene.mentions("Event", "DriftContention").await
    };
    scene
        .until("the host reports the contention", contention)
        .await?;
    assert!(scene.mentions("Event", "rival").await?);
    scene.until_names("Pod", "db-proxy-0").await?;
    scene.until_phase("Running").await
}

async fn a_cluster_waits_for_a_missing_definition(scene: &Scene) -> Result<()> {
    let cluster = |stop: bool| {
        format!(
            "spec: {{terminationPolicy: Delete, componentSpecs: [{{name: late, componentDef: {}, stop: {stop}}}]}}",
            scene.name
        )
    };
    scene.create("Cluster", "db", &cluster(false)).await?;
    scene.until_mentioned("Cluster", "ReferenceMissing").await?;
    scene
        .create(
            "ComponentDefinition",
            &scene.name,
            "spec: {serviceVersion: 1.0.0, runtime: {containers: [{name: main, image: late}]}}",
        )
        .await?;
    scene.until_phase("Running").await?;
    scene.create("Cluster", "db", &cluster(true)).await?;
    scene.until_phase("Stopped").await?;
    assert_eq!(scene.names("Pod").await?, "");
    Ok(())
}

async fn a_step_that_traps_or_claims_a_foreign_object_changes_nothing(scene: &Scene) -> Result<()> {
    create_minimal_cluster(scene, "Delete").await?;
    let append_step = async |script: Value| {
        let step = json!({"name": "extra", "module": "extra", "handler": "root", "parameters": {"script": {"ifNamed": {"other": script}}}});
        scene
            .configure("cluster", |spec| {
                spec["modules"] = json!({"extra": {"file": "scripted.wasm"}});
                spec["retry"] = json!({"maxAttempts": 2});
                spec["chain"]["phases"][0]["pipeline"]
                    .as_array_mut()
                    .unwrap()
                    .push(step);
            })
            .await?;
        scene.until_declared("cluster").await
    };
    append_step(json!({"misbehave": "panic"})).await?;
    scene.create("Cluster", "other", "spec: {terminationPolicy: Delete, componentSpecs: [{name: proxy, componentDef: proxy}]}").await?;
    scene.until_mentioned("Event", r#"step \"extra\""#).await?;
    assert_eq!(scene.names("Component").await?, "db-proxy");
    let spec = json!({"componentDef": "proxy", "serviceVersion": "1.0.0", "replicas": 9});
    let object = json!({"apiVersion": VERSION, "kind": "Component", "metadata": {"name": "db-proxy"}, "spec": spec});
    let theft = json!({"name": "theft", "object": object, "onExisting": "adopt", "force": true});
    append_step(
        json!({"desired": {"entries": [theft]}, "removeFromPlan": ["Component other-proxy"]}),
    )
    .await?;
    scene
        .until_mentioned("ObjectSet", "db-proxy belongs to the ObjectSet")
        .await?;
    scene.delete("Cluster", "other").await?;
    scene.until_names("Cluster", "db").await?;
    assert_eq!(
        scene
            .field("Component", "db-proxy", "/metadata/generation")
            .await?,
        "1"
    );
    Ok(())
}
