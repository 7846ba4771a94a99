//! The host knows what Kubernetes and kubectl do to objects.

use anyhow::Result;
use kube::api::{DeleteParams, Patch, PatchParams};
use serde_json::{Value, json};

use super::{DEPLOYMENT, THING, buckets, deployment, member, pass};
use crate::sets::previewing::merged;
use crate::sets::scene::{CONFIG_MAP, Scene, entry, entry_after, on_both, thing_entry};

const CONTAINERS: &str = "/spec/template/spec/containers";
const IMAGE: &str = "/spec/template/spec/containers/0/image";
const SECRET: (&str, &str) = ("v1", "Secret");

fn with_containers(containers: Value) -> Value {
    json!({"spec": {"template": {"spec": {"containers": containers}}}})
}

on_both!(
    rollout_undo_and_replace_are_repaired,
    async |scene: Scene| {
        scene
            .apply_until_ready(json!([deployment("app", "app:2")]))
            .await?;
        let mut undo =
            with_containers(json!([{"name": "main", "image": "app:1", "args": ["old"]}]));
        undo["metadata"] = json!({"annotations": {"configurator.dev/digest": "old"}});
        scene
            .api("apps/v1", "Deployment")
            .await?
            .patch("app", &PatchParams::apply("kubectl"), &Patch::Merge(undo))
            .await?;
        let repaired = scene
            .until_field(DEPLOYMENT, "app", IMAGE, json!("app:2"))
            .await?;
        assert_eq!(
            repaired.pointer(CONTAINERS).unwrap()[0]["args"],
            Value::Null
        );
        scene
            .replace(deployment("app", "app:0")["object"].take())
            .await?;
        scene
            .until_field(DEPLOYMENT, "app", IMAGE, json!("app:2"))
            .await?;
        scene.world.stop().await
    }
);

#[tokio::test(start_paused = true)]
async fn each_removed_mark_is_restored() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    scene.apply_until_ready(json!([entry("a", "1")])).await?;
    let before = scene.existing(CONFIG_MAP, "a").await?;
    for (field, name) in [
        ("labels", "configurator.dev/configurator"),
        ("annotations", "configurator.dev/nonce"),
    ] {
        scene
            .patch_externally(
                "v1",
                "ConfigMap",
                "a",
                json!({"metadata": {field: {name: null}}}),
            )
            .await?;
        scene
            .until_field(
                CONFIG_MAP,
                "a",
                &format!("/metadata/{field}"),
                before["metadata"][field].clone(),
            )
            .await?;
    }
    scene.world.stop().await
}

on_both!(
    a_member_of_a_retired_version_is_deleted,
    async |scene: Scene| {
        scene.allow_all().await?;
        scene.world.apply(&buckets("retired.example", 1)).await?;
        scene
            .apply_until_ready(json!([member(
                ("retired.example/v1", "Bucket"),
                "photos",
                json!({})
            )]))
            .await?;
        scene.world.apply(&buckets("retired.example", 2)).await?;
        scene.delete_owner("web").await?;
        scene.until_gone("web").await?;
        assert_eq!(
            scene
                .object("retired.example/v2", "Bucket", "photos")
                .await?,
            None
        );
        scene.world.stop().await
    }
);

#[tokio::test(start_paused = true)]
async fn an_expired_job_is_done_until_its_entry_changes() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    let kind = ("batch/v1", "Job");
    let job = |image: &str| {
        let pod =
            json!({"restartPolicy": "Never", "containers": [{"name": "main", "image": image}]});
        json!([member(
            kind,
            "migrate",
            json!({"spec": {"ttlSecondsAfterFinished": 0, "template": {"spec": pod}}})
        )])
    };
    scene.owner("web", job("migrate:1")).await?;
    scene.until_reason("web", "Pods have succeeded").await?;
    scene
        .set_status(
            kind.0,
            kind.1,
            "migrate",
            json!({"conditions": [{"type": "Complete", "status": "True"}]}),
        )
        .await?;
    scene
        .api(kind.0, kind.1)
        .await?
        .delete("migrate", &DeleteParams::background())
        .await?;
    pass(5).await;
    let scene = scene.restart().await?;
    pass(60).await;
    assert_eq!(scene.object(kind.0, kind.1, "migrate").await?, None);
    scene.until_state("web", "Ready").await?;
    scene.owner("web", job("migrate:2")).await?;
    scene
        .until_field(kind, "migrate", IMAGE, json!("migrate:2"))
        .await?;
    scene.world.stop().await
}

on_both!(a_key_omitted_from_string_data_goes, async |scene: Scene| {
    let logins = |texts: Value| member(SECRET, "logins", json!({"stringData": texts}));
    scene
        .apply_until_ready(json!([logins(json!({"a": "1", "b": "1"}))]))
        .await?;
    // An earlier release applied `stringData` as it was.
    let live = scene.existing(SECRET, "logins").await?;
    let mut earlier = logins(json!({"c": "1"}))["object"].take();
    earlier["data"] = live["data"].clone();
    for field in ["labels", "annotations"] {
        earlier["metadata"][field] = live["metadata"][field].clone();
    }
    let manager = PatchParams::apply(&format!("ccfgr/{}/set", scene.name));
    scene
        .api("v1", "Secret")
        .await?
        .patch("logins", &manager, &Patch::Apply(earlier))
        .await?;
    scene
        .owner("web", json!([logins(json!({"a": "2"}))]))
        .await?;
    scene
        .until_field(SECRET, "logins", "/data", json!({"a": "Mg=="}))
        .await?;
    scene.world.stop().await
});

#[tokio::test(start_paused = true)]
async fn an_ignored_image_stays_with_its_container() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    let app = merged(
        deployment("app", "app:1"),
        json!({"ignore": [".spec.template.spec.containers[*].image"]}),
    );
    scene.apply_until_ready(json!([app])).await?;
    let two = with_containers(
        json!([{"name": "proxy", "image": "proxy:7"}, {"name": "main", "image": "app:2"}]),
    );
    scene
        .owner("web", json!([merged(app, json!({"object": two}))]))
        .await?;
    let updated = scene
        .until_field(DEPLOYMENT, "app", IMAGE, json!("proxy:7"))
        .await?;
    assert_eq!(updated.pointer(CONTAINERS).unwrap()[1]["image"], "app:1");
    scene.world.stop().await
}

on_both!(
    the_strategy_of_a_deployment_changes,
    async |scene: Scene| {
        scene
            .apply_until_ready(json!([deployment("app", "app:1")]))
            .await?;
        let strategy = json!({"type": "Recreate"});
        scene
            .owner(
                "web",
                json!([merged(
                    deployment("app", "app:1"),
                    json!({"object": {"spec": {"strategy": strategy}}})
                )]),
            )
            .await?;
        scene
            .until_field(DEPLOYMENT, "app", "/spec/strategy", strategy)
            .await?;
        scene.world.stop().await
    }
);

on_both!(placeholders_are_no_drift, async |scene: Scene| {
    scene.allow_all().await?;
    let (role, policy) = (
        ("rbac.authorization.k8s.io/v1", "ClusterRole"),
        ("networking.k8s.io/v1", "NetworkPolicy"),
    );
    let selectors = json!({"clusterRoleSelectors": [{"matchLabels": {"rbac.authorization.k8s.io/aggregate-to-view": "true"}}]});
    let aggregated = member(
        role,
        "all:viewers",
        json!({"metadata": {"namespace": "ignored"}, "aggregationRule": selectors, "rules": []}),
    );
    scene
        .apply_until_ready(json!([
            aggregated,
            member(
                policy,
                "closed",
                json!({"spec": {"podSelector": {}, "ingress": []}})
            )
        ]))
        .await?;
    let rules = json!({"rules": [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}]});
    scene
        .patch_externally(role.0, role.1, "all:viewers", rules)
        .await?;
    scene
        .patch_externally(
            policy.0,
            policy.1,
            "closed",
            json!({"metadata": {"annotations": {"note": "1"}}}),
        )
        .await?;
    pass(3).await;
    assert_eq!(
        scene
            .world
            .metric_sum("configurator_requests_total", "kubernetes"),
        2
    );
    scene.world.stop().await
});

#[tokio::test(start_paused = true)]
async fn an_exported_manifest_can_be_updated() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    for text in ["1", "2"] {
        let exported =
            json!({"object": {"metadata": {"resourceVersion": "7", "uid": "elsewhere"}}});
        scene
            .owner("web", json!([merged(entry("a", text), exported)]))
            .await?;
        scene
            .until_field(CONFIG_MAP, "a", "/data/text", json!(text))
            .await?;
    }
    scene.world.stop().await
}

on_both!(
    a_claim_that_awaits_a_consumer_is_ready,
    async |scene: Scene| {
        let class = json!({"provisioner": "example.org/disks", "volumeBindingMode": "WaitForFirstConsumer"});
        scene
            .world
            .apply(&member(("storage.k8s.io/v1", "StorageClass"), "delayed", class)["object"])
            .await?;
        let spec = json!({"storageClassName": "delayed", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}});
        scene
            .apply_until_ready(json!([member(
                ("v1", "PersistentVolumeClaim"),
                "disk",
                json!({"spec": spec})
            )]))
            .await?;
        scene.world.stop().await
    }
);

#[tokio::test(start_paused = true)]
async fn the_wait_for_a_newer_status_ends() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    scene.define_things().await?;
    scene
        .apply_until_ready(json!([thing_entry("db", "healthy")]))
        .await?;
    scene
        .set_status(
            THING.0,
            THING.1,
            "db",
            json!({"conditions": [{"type": "Ready", "status": "True"}]}),
        )
        .await?;
    scene
        .owner(
            "web",
            json!([merged(
                thing_entry("db", "healthy"),
                json!({"object": {"spec": {"size": 2}}})
            )]),
        )
        .await?;
    scene
        .until_reason("web", "older than the last change")
        .await?;
    scene.until_state("web", "Ready").await?;
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn options_wait_for_a_first_status_and_prune_early() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    scene.define_things().await?;
    scene
        .with_spec(json!({"sets": {"waitForStatus": true, "pruneEarly": true}}))
        .await?;
    scene.apply_until_ready(json!([entry("old", "1")])).await?;
    scene
        .owner(
            "web",
            json!([
                thing_entry("db", "healthy"),
                entry_after("new", "1", &["db"])
            ]),
        )
        .await?;
    scene.until_gone("old").await?;
    scene.until_reason("web", "no status yet").await?;
    assert_eq!(scene.config_map("new").await?, None);
    scene
        .set_status(THING.0, THING.1, "db", json!({"phase": "Up"}))
        .await?;
    scene.until_state("web", "Ready").await?;
    scene.world.stop().await
}

on_both!(
    a_removed_label_of_the_handler_returns,
    async |scene: Scene| {
        let labeled = member(
            CONFIG_MAP,
            "{name}",
            json!({"metadata": {"namespace": "{namespace}", "labels": {"audited": "yes"}}}),
        );
        let script =
            json!({"desiredAt": null, "requests": [{"name": "label", "apply": labeled["object"]}]});
        scene
            .with_spec(json!({"sets": null, "parameters": {"root": script}}))
            .await?;
        scene.owner("web", json!([])).await?;
        for _ in 0..2 {
            scene
                .until_field(CONFIG_MAP, "web", "/metadata/labels/audited", json!("yes"))
                .await?;
            scene
                .patch_externally(
                    "v1",
                    "ConfigMap",
                    "web",
                    json!({"metadata": {"labels": {"audited": null}}}),
                )
                .await?;
        }
        scene.world.stop().await
    }
);

on_both!(any_name_works_as_owner_and_member, async |scene: Scene| {
    let kind = ("rbac.authorization.k8s.io/v1", "Role");
    let copy = merged(member(kind, "{name}!", json!({})), json!({"name": "copy"}));
    let rule = json!({"apiGroups": ["rbac.authorization.k8s.io"], "resources": ["roles"], "namespaces": ["*"], "verbs": ["get", "apply", "delete", "watch"]});
    let script = json!({"desiredAt": null, "desired": {"entries": [copy]}, "event": "{name}"});
    let watch = json!({"apiVersion": kind.0, "kind": kind.1});
    scene.with_spec(json!({"watch": watch, "parameters": {"root": script}, "capabilities": {"kubernetes": [rule]}})).await?;
    let roles = scene.api(kind.0, kind.1).await?;
    for name in ["Team:who reads?#1,ä", &"a".repeat(252)] {
        let role = member(
            kind,
            name,
            json!({"metadata": {"labels": {"scene": scene.name}}}),
        )["object"]
            .take();
        roles
            .create(&Default::default(), &serde_json::from_value(role)?)
            .await?;
        scene.until_state(name, "Ready").await?;
    }
    scene
        .world
        .until("two Events", || async {
            Ok(scene.events("Scripted").await?.len() == 2)
        })
        .await?;
    roles
        .delete_collection(
            &DeleteParams::default(),
            &kube::api::ListParams::default().labels("scene"),
        )
        .await?;
    scene
        .world
        .until("no Roles", || async {
            Ok(roles.list(&Default::default()).await?.items.is_empty())
        })
        .await?;
    scene.world.stop().await
});

#[tokio::test(start_paused = true)]
async fn a_member_without_a_served_version_is_not_forgotten() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    scene.allow_all().await?;
    let mut definition = buckets("off.example", 1);
    scene.world.apply(&definition).await?;
    scene
        .apply_until_ready(json!([member(
            ("off.example/v1", "Bucket"),
            "photos",
            json!({})
        )]))
        .await?;
    definition["spec"]["versions"][0]["served"] = json!(false);
    scene.world.apply(&definition).await?;
    scene.delete_owner("web").await?;
    scene.until_reason("web", "serves no version").await?;
    scene.world.apply(&buckets("off.example", 1)).await?;
    scene.until_gone("web").await?;
    assert_eq!(
        scene.object("off.example/v1", "Bucket", "photos").await?,
        None
    );
    scene.world.stop().await
}
