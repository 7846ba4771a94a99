//! The Cluster configurator. The tests act as the Component controller and the backup tool.

use anyhow::Result;
use configurator_tests::guests;
use configurator_tests::world::{SCENE, manifest, read};
use kube::ResourceExt as _;
use kube::api::{DeleteParams, DynamicObject, ListParams, PostParams};
use serde_json::{Value, json};

use crate::sets::scene::{Scene, on_both};

const VERSION: &str = "clusters.configurator.dev/v1alpha1";
const CLUSTER: (&str, &str) = (VERSION, "Cluster");
const COMPONENT: (&str, &str) = (VERSION, "Component");
const SERVICE: (&str, &str) = ("v1", "Service");
const SHARDS: [&str; 3] = ["shop-data-0", "shop-data-1", "shop-data-2"];

/// Installs the configurator with the definitions of its example.
async fn install(scene: &Scene) -> Result<()> {
    let folder = guests::workspace().join("configurators/cluster");
    for file in [
        "crd.yaml",
        "../component/crd.yaml",
        "example/definitions.yaml",
    ] {
        scene.world.apply_yaml(&read(&folder.join(file))?).await?;
    }
    let mut spec = manifest("cluster", "configurator.yaml")?["spec"].take();
    spec["watch"]["namespaces"] = json!([scene.name]);
    spec["parameters"]["contexts"] = json!(["east", "north", "south", "west"]);
    scene.world.apply(&json!({
        "apiVersion": "configurator.dev/v1alpha1", "kind": "ClusterConfigurator",
        "metadata": {"name": format!("{}-db", scene.name), "labels": {SCENE: scene.name}}, "spec": spec,
    })).await
}

/// Creates the example's Cluster after `change` has edited it. The example has three shards.
async fn create(scene: &Scene, change: impl FnOnce(&mut Value)) -> Result<()> {
    install(scene).await?;
    let mut cluster = manifest("cluster", "example/cluster.yaml")?;
    cluster["metadata"]["namespace"] = json!(scene.name);
    change(&mut cluster);
    scene.world.apply(&cluster).await
}

/// Creates a Cluster with the components `data` and `proxy`, and returns it when it is running.
async fn create_replicated(scene: &Scene) -> Result<Value> {
    create(
        scene,
        |cluster| {
            cluster["spec"] = json!({"clusterDef": "store", "terminationPolicy": "DoNotTerminate"})
        },
    )
    .await?;
    report(scene, "shop-data", 1, "Creating").await?;
    until_status(scene, "components/data/phase", json!("Creating")).await?;
    until_status(scene, "phase", json!("Creating")).await?;
    assert_eq!(names(scene, "Component").await?, ["shop-data"]);
    report(scene, "shop-data", 1, "Running").await?;
    report(scene, "shop-proxy", 1, "Running").await?;
    until_status(scene, "phase", json!("Running")).await
}

async fn edit(scene: &Scene, spec: Value) -> Result<()> {
    scene
        .patch_externally(VERSION, "Cluster", "shop", json!({"spec": spec}))
        .await
}

async fn scale(scene: &Scene, shards: u32, replicas: u32) -> Result<()> {
    edit(scene, json!({"shardings": [{"name": "data", "shards": shards, "template": {"replicas": replicas}}]})).await
}

/// Waits for a generation of a Component, reports its phase, and returns the Component.
async fn report(scene: &Scene, name: &str, generation: u32, phase: &str) -> Result<Value> {
    let component = scene
        .until_field(COMPONENT, name, "/metadata/generation", json!(generation))
        .await?;
    let status = json!({"phase": phase, "observedGeneration": generation});
    scene.set_status(VERSION, "Component", name, status).await?;
    Ok(component)
}

async fn until_status(scene: &Scene, field: &str, expected: Value) -> Result<Value> {
    scene
        .until_field(CLUSTER, "shop", &format!("/status/{field}"), expected)
        .await
}

async fn names(scene: &Scene, kind: &str) -> Result<Vec<String>> {
    let version = if kind == SERVICE.1 {
        SERVICE.0
    } else {
        VERSION
    };
    let all = scene
        .api(version, kind)
        .await?
        .list(&ListParams::default())
        .await?;
    Ok(all.iter().map(|object| object.name_any()).collect())
}

async fn until_names(scene: &Scene, kind: &str, expected: &[&str]) -> Result<()> {
    let description = format!("the objects of the kind {kind} are {expected:?}");
    scene
        .world
        .until(&description, || async {
            Ok(names(scene, kind).await? == expected)
        })
        .await
}

/// Creates a completed Backup with four targets.
async fn backup(scene: &Scene, name: &str, cluster_uid: &str, policy: &str) -> Result<()> {
    let labels = json!({"clusters.configurator.dev/cluster-uid": cluster_uid, "app.kubernetes.io/instance": "shop"});
    scene.world.apply(&json!({
        "apiVersion": VERSION, "kind": "Backup", "metadata": {"name": name, "namespace": scene.name, "labels": labels},
        "spec": {"backupPolicyName": "shop-data-store", "deletionPolicy": policy},
    })).await?;
    let status = json!({"phase": "Completed", "targets": ["old-0", "old-1", "old-2", "old-3"]});
    scene.set_status(VERSION, "Backup", name, status).await
}

/// Checks the labels of the example's Cluster and BackupPolicy, and the resolved definition and version.
async fn check_labels_and_versions(scene: &Scene) -> Result<()> {
    let label = |name: &str| format!("/metadata/labels/clusters.configurator.dev~1{name}");
    let cluster = scene
        .until_field(
            CLUSTER,
            "shop",
            &label("cluster-definition"),
            json!("store"),
        )
        .await?;
    let uid = cluster["metadata"]["uid"].clone();
    scene
        .until_field(
            (VERSION, "BackupPolicy"),
            "shop-data-store",
            &label("cluster-uid"),
            uid,
        )
        .await?;
    until_status(scene, "components/data/componentDef", json!("store-7")).await?;
    until_status(scene, "components/data/serviceVersion", json!("7.10.0"))
        .await
        .map(drop)
}

/// Changes the port of the example's Service, and then its name.
async fn check_services(scene: &Scene) -> Result<()> {
    let selector =
        json!({"app.kubernetes.io/instance": "shop", "app.kubernetes.io/component": "data"});
    let before = scene
        .until_field(SERVICE, "shop-client", "/spec/selector", selector)
        .await?;
    assert_eq!(before["spec"]["ports"][0]["port"], 6379);
    let services = |name: &str| json!({"services": [{"name": name, "componentSelector": "data", "spec": {"ports": [{"port": 6380}]}}]});
    edit(scene, services("client")).await?;
    let after = scene
        .until_field(SERVICE, "shop-client", "/spec/ports/0/port", json!(6380))
        .await?;
    assert_eq!(after["metadata"]["uid"], before["metadata"]["uid"]);
    edit(scene, services("front")).await?;
    until_names(scene, "Service", &["shop-front"]).await
}

#[track_caller]
fn assert_refused(result: Result<()>, message: &str) {
    let error = format!("{:#}", result.expect_err(message));
    assert!(error.contains(message), "{error}");
}

fn annotation<'a>(object: &'a Value, name: &str) -> &'a Value {
    &object["metadata"]["annotations"][format!("clusters.configurator.dev/{name}")]
}

on_both!(
    shards_fan_out_and_the_cluster_overrides_the_backup_template,
    async |scene: Scene| {
        create(&scene, |_| ()).await?;
        until_names(&scene, "Component", &SHARDS).await?;
        let account = async || {
            scene
                .object("v1", "Secret", "shop-data-account-admin")
                .await
        };
        let before = account().await?.unwrap();
        assert!(before["data"]["password"].is_string());
        assert!(names(&scene, "BackupSchedule").await?.is_empty());
        for name in SHARDS {
            let shard = report(&scene, name, 1, "Running").await?;
            assert_eq!(
                shard["spec"]["accountSecrets"]["admin"],
                before["metadata"]["name"]
            );
        }
        let merged = json!([{"method": "full", "enabled": true, "cronExpression": "0 3 * * *", "retentionPeriod": "7d"}]);
        scene
            .until_field(
                (VERSION, "BackupSchedule"),
                "shop-data-store",
                "/spec/schedules",
                merged,
            )
            .await?;
        assert_eq!(names(&scene, "BackupPolicy").await?, ["shop-data-store"]);
        check_labels_and_versions(&scene).await?;
        check_services(&scene).await?;
        scale(&scene, 4, 2).await?;
        report(&scene, "shop-data-3", 1, "Running").await?;
        scale(&scene, 2, 2).await?;
        until_names(&scene, "Component", &SHARDS[..2]).await?;
        assert_eq!(account().await?.unwrap(), before);
        scene.world.stop().await
    }
);

on_both!(
    /// `configurators/cluster/tests/phase.rs` covers all combinations of phases.
    the_cluster_phase_follows_its_components_in_any_order,
    async |scene: Scene| {
        create_replicated(&scene).await?;
        for (data, proxy, phase) in [
            ("Failed", "Running", "Abnormal"),
            ("Failed", "Failed", "Failed"),
            ("Running", "Failed", "Abnormal"),
            ("Starting", "Failed", "Updating"),
            ("Stopping", "Stopped", "Stopping"),
            ("Stopped", "Stopped", "Stopped"),
            ("Stopped", "Running", "Running"),
        ] {
            report(&scene, "shop-data", 1, data).await?;
            report(&scene, "shop-proxy", 1, proxy).await?;
            until_status(&scene, "components/data/phase", json!(data)).await?;
            let cluster = until_status(&scene, "components/proxy/phase", json!(proxy)).await?;
            assert_eq!(cluster["status"]["phase"], phase, "{data} and {proxy}");
        }
        scene.world.stop().await
    }
);

on_both!(
    the_observed_generation_is_the_minimum_over_components,
    async |scene: Scene| {
        create_replicated(&scene).await?;
        edit(&scene, json!({"componentSpecs": [{"name": "data", "replicas": 3}, {"name": "proxy", "replicas": 2}]})).await?;
        report(&scene, "shop-data", 2, "Running").await?;
        let cluster = until_status(&scene, "components/data/observedGeneration", json!(2)).await?;
        assert_eq!(cluster["status"]["observedGeneration"], 1);
        assert_eq!(cluster["status"]["phase"], "Updating");
        assert_eq!(cluster["status"]["conditions"][0]["status"], "False");
        report(&scene, "shop-proxy", 2, "Running").await?;
        let cluster = until_status(&scene, "observedGeneration", json!(2)).await?;
        assert_eq!(cluster["status"]["conditions"][0]["status"], "True");
        scene.world.stop().await
    }
);

on_both!(
    a_placement_is_deterministic_and_stable,
    async |scene: Scene| {
        let request = json!({"annotations": {"clusters.configurator.dev/placement": ""}});
        create(&scene, |cluster| {
            cluster["metadata"]["annotations"] = request["annotations"].clone()
        })
        .await?;
        let shard = report(&scene, SHARDS[0], 1, "Running").await?;
        let placement = annotation(&shard, "placement");
        assert_eq!(placement.as_str().unwrap().split(',').count(), 2);
        // Requesting a placement again gives the same result.
        scene
            .patch_externally(VERSION, "Cluster", "shop", json!({"metadata": request}))
            .await?;
        scene
            .until_field(
                CLUSTER,
                "shop",
                "/metadata/annotations/clusters.configurator.dev~1placement",
                placement.clone(),
            )
            .await?;
        // With three replicas, a new placement would have three contexts. The new shard must get the existing placement.
        scale(&scene, 4, 3).await?;
        assert_eq!(
            annotation(
                &report(&scene, "shop-data-3", 1, "Running").await?,
                "placement"
            ),
            placement
        );
        scene.world.stop().await
    }
);

on_both!(
    a_restore_gives_each_shard_one_target_and_refuses_too_many,
    async |scene: Scene| {
        let source =
            json!({"clusters.configurator.dev/restore-from-backup": r#"{"data": "night"}"#});
        create(&scene, |cluster| {
            cluster["metadata"]["annotations"] = source
        })
        .await?;
        until_status(&scene, "conditions/0/reason", json!("ReferenceMissing")).await?;
        backup(&scene, "night", "earlier", "Retain").await?;
        let message = "the Backup night has 4 targets, but data has 3 shards; add shards";
        until_status(&scene, "conditions/0/message", json!(message)).await?;
        assert!(scene.object_set("shop").await?.is_none());
        scale(&scene, 5, 2).await?;
        for shard in 0..5 {
            let component = report(&scene, &format!("shop-data-{shard}"), 1, "Running").await?;
            assert_eq!(
                *annotation(&component, "restore-target"),
                json!((shard < 4).then(|| format!("night/old-{shard}")))
            );
        }
        let cluster = until_status(&scene, "phase", json!("Running")).await?;
        assert!(annotation(&cluster, "restore-from-backup").is_null());
        scene.world.stop().await
    }
);

on_both!(
    a_protected_cluster_keeps_its_phase_and_wipe_out_spares_retained_and_foreign_backups,
    async |scene: Scene| {
        let cluster = create_replicated(&scene).await?;
        assert_eq!(annotation(&cluster, "topology"), "replicated");
        let uid = cluster["metadata"]["uid"].as_str().unwrap();
        backup(&scene, "own", uid, "Delete").await?;
        backup(&scene, "retained", uid, "Retain").await?;
        backup(&scene, "foreign", "earlier", "Delete").await?;
        scene
            .api(VERSION, "Cluster")
            .await?
            .delete("shop", &DeleteParams::default())
            .await?;
        scene.events("SetKept").await?;
        until_status(&scene, "phase", json!("Running")).await?;
        let hold = async |finalizers: Value| {
            scene
                .patch_externally(
                    VERSION,
                    "Component",
                    "shop-proxy",
                    json!({"metadata": {"finalizers": finalizers}}),
                )
                .await
        };
        hold(json!(["sets.example/hold"])).await?;
        edit(&scene, json!({"terminationPolicy": "WipeOut"})).await?;
        until_status(&scene, "phase", json!("Deleting")).await?;
        assert_eq!(
            names(&scene, "Component").await?,
            ["shop-data", "shop-proxy"]
        );
        hold(Value::Null).await?;
        until_names(&scene, "Cluster", &[]).await?;
        assert!(names(&scene, "Component").await?.is_empty());
        assert_eq!(names(&scene, "Backup").await?, ["foreign", "retained"]);
        scene.world.stop().await
    }
);

on_both!(
    a_foreign_secret_with_the_name_of_an_account_blocks_the_shards,
    async |scene: Scene| {
        let name = "shop-data-account-admin";
        scene.world.apply(&json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name, "namespace": scene.name}})).await?;
        create(&scene, |_| ()).await?;
        scene
            .until_reason("shop", "exists and belongs to no set")
            .await?;
        assert!(names(&scene, "Component").await?.is_empty());
        assert!(scene.object("v1", "Secret", name).await?.unwrap()["data"].is_null());
        scene.world.stop().await
    }
);

async fn check_leftover_component(scene: Scene) -> Result<()> {
    install(&scene).await?;
    let labels = json!({"clusters.configurator.dev/cluster-uid": "earlier", "app.kubernetes.io/instance": "shop"});
    scene.world.apply(&json!({
        "apiVersion": VERSION, "kind": "Component", "metadata": {"name": "shop-data-3", "namespace": scene.name, "labels": labels},
        "spec": {"componentDef": "store-7", "serviceVersion": "7.2.0", "replicas": 1},
    })).await?;
    // Without a count, a sharding keeps the shards that it has.
    create(&scene, |cluster| cluster["spec"]["shardings"] = json!([])).await?;
    for name in &SHARDS[..2] {
        report(&scene, name, 1, "Running").await?;
    }
    until_status(&scene, "phase", json!("Running")).await?;
    assert_eq!(
        names(&scene, "Component").await?,
        ["shop-data-0", "shop-data-1", "shop-data-3"]
    );
    scene.world.stop().await
}
on_both!(
    a_component_of_an_earlier_cluster_adds_no_shards,
    check_leftover_component
);

async fn check_post_ready_restore(scene: Scene) -> Result<()> {
    let pointer = |name: &str| format!("/metadata/annotations/clusters.configurator.dev~1{name}");
    install(&scene).await?;
    backup(&scene, "night", "earlier", "Retain").await?;
    let source = r#"{"data": {"backup": "night", "postReady": true}}"#;
    create(&scene, |cluster| {
        cluster["metadata"]["annotations"] =
            json!({"clusters.configurator.dev/restore-from-backup": source});
        cluster["spec"]["shardings"][0]["shards"] = json!(4);
    })
    .await?;
    let shards = [0, 1, 2, 3].map(|shard| format!("shop-data-{shard}"));
    for name in &shards {
        let component = report(&scene, name, 1, "Running").await?;
        assert!(annotation(&component, "post-ready-restore").is_null());
    }
    let done = json!({"metadata": {"annotations": {"clusters.configurator.dev/post-ready-restore-done": "true"}}});
    for (shard, name) in shards.iter().enumerate() {
        let target = json!(format!("night/old-{shard}"));
        scene
            .until_field(COMPONENT, name, &pointer("post-ready-restore"), target)
            .await?;
        let cluster = until_status(&scene, "phase", json!("Running")).await?;
        assert_eq!(annotation(&cluster, "restore-from-backup"), source);
        scene
            .patch_externally(VERSION, "Component", name, done.clone())
            .await?;
    }
    scene
        .until_field(
            CLUSTER,
            "shop",
            &pointer("restore-from-backup"),
            Value::Null,
        )
        .await?;
    scene.world.stop().await
}
on_both!(
    a_post_ready_restore_waits_for_the_backup_tool,
    check_post_ready_restore
);

/// The host does not retry a Cluster whose definition is unavailable, so only the watch on the definition can requeue it.
async fn check_definition_availability(scene: Scene) -> Result<()> {
    const KIND: &str = "ComponentDefinition";
    install(&scene).await?;
    // All scenes share the definitions of the example, so this scene has its own.
    let name = &scene.name;
    let definition = json!({"apiVersion": VERSION, "kind": KIND, "metadata": {"name": name}, "spec": {"serviceVersion": "1.0.0"}});
    scene.world.apply(&definition).await?;
    let status = json!({"phase": "Unavailable", "message": "the image is withdrawn"});
    scene.set_status(VERSION, KIND, name, status).await?;
    let spec = json!({"terminationPolicy": "Delete", "componentSpecs": [{"name": "data", "componentDef": name}]});
    create(&scene, |cluster| cluster["spec"] = spec).await?;
    let cluster = until_status(&scene, "conditions/1/status", json!("False")).await?;
    let message = format!("the {KIND} {name} is unavailable: the image is withdrawn");
    assert_eq!(
        cluster["status"]["conditions"][1],
        json!({"type": "ProvisioningStarted", "status": "False", "reason": "ReferenceUnavailable", "message": message, "observedGeneration": 1})
    );
    assert!(names(&scene, "Component").await?.is_empty());
    let status = json!({"phase": "Available", "message": null});
    scene.set_status(VERSION, KIND, name, status).await?;
    until_status(&scene, "conditions/1/status", json!("True")).await?;
    report(&scene, "shop-data", 1, "Running").await?;
    until_status(&scene, "conditions/0/status", json!("True")).await?;
    scene.world.stop().await
}
on_both!(
    a_held_cluster_proceeds_when_its_definition_becomes_available,
    check_definition_availability
);

async fn check_validation(scene: Scene) -> Result<()> {
    create(&scene, |_| ()).await?;
    for (field, value) in [("clusterDef", "other"), ("topology", "replicated")] {
        assert_refused(
            edit(&scene, json!({field: value})).await,
            &format!("{field} is immutable"),
        );
    }
    let post = async |kind: &str, name: &str, spec: Value| {
        let object: DynamicObject = serde_json::from_value(
            json!({"apiVersion": VERSION, "kind": kind, "metadata": {"name": name}, "spec": spec}),
        )?;
        scene
            .api(VERSION, kind)
            .await?
            .create(&PostParams::default(), &object)
            .await?;
        anyhow::Ok(())
    };
    let limit = json!({"min": 3, "max": 2});
    let defaults = json!([{"name": "a", "default": true}, {"name": "b", "default": true}]);
    for (kind, spec, message) in [
        (
            "Cluster",
            json!({"terminationPolicy": "Delete", "topology": "sharded"}),
            "topology needs clusterDef",
        ),
        (
            "Cluster",
            json!({"terminationPolicy": "Delete", "componentSpecs": [{"name": "a"}, {"name": "a"}]}),
            "spec.componentSpecs[1]: Duplicate value",
        ),
        (
            "ClusterDefinition",
            json!({"topologies": defaults}),
            "at most one topology may be the default",
        ),
        (
            "ComponentDefinition",
            json!({"serviceVersion": "1.0.0", "replicasLimit": limit}),
            "min must not exceed max",
        ),
        (
            "ShardingDefinition",
            json!({"componentDef": "proxy", "shardsLimit": limit}),
            "min must not exceed max",
        ),
    ] {
        assert_refused(post(kind, "invalid", spec).await, message);
    }
    let spec = json!({"terminationPolicy": "Delete"});
    assert_refused(
        post("Cluster", &"a".repeat(31), spec.clone()).await,
        "at most 30 characters",
    );
    post("Cluster", &"a".repeat(30), spec).await?;
    scene.world.stop().await
}
on_both!(
    the_api_refuses_invalid_clusters_and_definitions,
    check_validation
);
