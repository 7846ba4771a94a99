//! The kinds and namespaces that a set spans.

use anyhow::Result;
use configurator_cluster::with_retries;
use configurator_core::request::KubernetesVerb;
use configurator_resource::object_set::ObjectSet;
use configurator_tests::gate::GateMode;
use configurator_tests::world::SCENE;
use kube::api::{Api, DeleteParams, ListParams, Patch, PatchParams};
use serde_json::{Value, json};

use crate::sets::scene::{CONFIG_MAP, Scene, entry, on_both, thing_entry};

/// Returns the name of a second namespace, an entry for it, and an entry for the ConfigMap `there` in it.
fn second_namespace(scene: &Scene) -> (String, Value, Value) {
    let name = format!("{}-2", scene.name);
    let namespace = json!({"name": "ns", "object": {
        "apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name},
    }});
    let mut remote = entry("there", "1");
    remote["object"]["metadata"]["namespace"] = json!(name);
    (name, namespace, remote)
}

/// Returns an ApplySet annotation of the inventory of `web`.
async fn annotation(scene: &Scene, name: &str) -> Result<String> {
    let set = scene.object_set("web").await?.unwrap();
    let annotations = set.metadata.annotations.unwrap();
    Ok(annotations[&format!("applyset.kubernetes.io/{name}")].clone())
}

async fn kinds(scene: &Scene) -> Result<String> {
    annotation(scene, "contains-group-kinds").await
}

on_both!(
    /// If the host wrote the entries in input order, its only attempt to write the ConfigMap would fail.
    a_namespace_is_created_before_its_contents_without_a_dependency,
    async |scene: Scene| {
        scene
            .configure(|object| {
                object["spec"]["concurrency"] = json!(1);
                object["spec"]["retry"] = json!({"maxAttempts": 1});
            })
            .await?;
        let (_, namespace, remote) = second_namespace(&scene);
        scene.apply_until_ready(json!([remote, namespace])).await?;
        assert_eq!(
            scene
                .world
                .metric_sum("configurator_requests_total", "ResourceNotFound"),
            0
        );
        scene.world.stop().await
    }
);

on_both!(
    members_can_be_cluster_scoped_or_in_other_namespaces,
    async |scene: Scene| {
        let (elsewhere, namespace, remote) = second_namespace(&scene);
        scene
            .apply_until_ready(json!([namespace, remote, entry("a", "1")]))
            .await?;
        assert!(scene.object("v1", "Namespace", &elsewhere).await?.is_some());
        let maps = scene.world.objects("v1", "ConfigMap", &elsewhere).await?;
        assert!(maps.get_opt("there").await?.is_some());
        assert_eq!(scene.members().await?, ["a"]);
        assert_eq!(
            annotation(&scene, "additional-namespaces").await?,
            elsewhere
        );
        scene.world.stop().await
    }
);

on_both!(
    /// The host deletes members of kinds and namespaces that no entry uses any more, even if another host created them.
    members_of_past_kinds_and_namespaces_are_deleted,
    async |scene: Scene| {
        scene.define_things().await?;
        let (elsewhere, namespace, remote) = second_namespace(&scene);
        scene
            .apply_until_ready(json!([
                namespace,
                remote,
                thing_entry("thing", "healthy"),
                entry("a", "1")
            ]))
            .await?;
        assert_eq!(
            kinds(&scene).await?,
            "ConfigMap,Namespace,Thing.sets.example"
        );
        let scene = scene.restart().await?;
        scene
            .configure(|object| object["spec"]["sets"] = json!({"maxPrunePercent": 100}))
            .await?;
        scene
            .owner("web", json!([namespace, entry("a", "1")]))
            .await?;
        scene
            .until_status("web", "the members are deleted", |status| {
                status.state == "Ready" && status.objects == 2
            })
            .await?;
        assert!(
            scene
                .object("sets.example/v1", "Thing", "thing")
                .await?
                .is_none()
        );
        let maps = scene.world.objects("v1", "ConfigMap", &elsewhere).await?;
        assert!(maps.get_opt("there").await?.is_none());
        assert_eq!(kinds(&scene).await?, "ConfigMap,Namespace");
        scene.delete_owner("web").await?;
        scene.until_gone("web").await?;
        scene.world.stop().await
    }
);

on_both!(
    the_scope_grows_before_an_apply_and_shrinks_after_a_prune,
    async |scene: Scene| {
        scene.define_things().await?;
        let (scene, writes) = scene
            .with_gate(KubernetesVerb::Apply, GateMode::Open)
            .await?;
        scene.apply_until_ready(json!([entry("a", "1")])).await?;
        assert_eq!(kinds(&scene).await?, "ConfigMap");
        scene.hold("a", true).await?;
        writes.set(GateMode::Held);
        let before = writes.arrived();
        scene
            .owner("web", json!([thing_entry("thing", "exists")]))
            .await?;
        writes.arrivals(before + 1).await;
        assert_eq!(kinds(&scene).await?, "ConfigMap,Thing.sets.example");
        writes.set(GateMode::Open);
        scene
            .until_reason("web", "finalizers are not complete")
            .await?;
        assert_eq!(kinds(&scene).await?, "ConfigMap,Thing.sets.example");
        scene.hold("a", false).await?;
        scene.until_state("web", "Ready").await?;
        assert_eq!(kinds(&scene).await?, "Thing.sets.example");
        scene.world.stop().await
    }
);

on_both!(
    a_member_in_a_terminating_namespace_fails_alone,
    async |scene: Scene| {
        scene
            .configure(|object| object["spec"]["retry"] = json!({"maxAttempts": 1}))
            .await?;
        let (elsewhere, namespace, remote) = second_namespace(&scene);
        scene.world.apply(&namespace["object"]).await?;
        // The finalizer keeps the namespace terminating.
        let metadata =
            json!({"name": "held", "namespace": elsewhere, "finalizers": ["sets.example/hold"]});
        scene
            .world
            .apply(&json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata}))
            .await?;
        scene
            .api("v1", "Namespace")
            .await?
            .delete(&elsewhere, &DeleteParams::default())
            .await?;
        scene.owner("web", json!([remote, entry("a", "1")])).await?;
        let failure = scene.failure("web").await?;
        assert!(
            failure.contains(r#"entry "there": "#) && failure.contains("being terminated"),
            "{failure}"
        );
        assert_eq!(scene.members().await?, ["a"]);
        let maps = scene.world.objects("v1", "ConfigMap", &elsewhere).await?;
        maps.patch(
            "held",
            &PatchParams::default(),
            &Patch::Merge(json!({"metadata": {"finalizers": null}})),
        )
        .await?;
        scene.world.stop().await
    }
);

on_both!(
    a_cluster_scoped_owner_has_its_inventory_in_the_default_namespace,
    async |scene: Scene| {
        let (version, kind) = ("rbac.authorization.k8s.io/v1", "ClusterRole");
        let labels = json!({SCENE: scene.name});
        scene.configure(|object| {
            object["spec"]["watch"] = json!({"apiVersion": version, "kind": kind, "labelSelector": {"matchLabels": labels}});
            object["spec"]["parameters"]["root"] = json!({"desiredAt": "/metadata/annotations/set"});
        }).await?;
        let mut a = entry("a", "1");
        a["object"]["metadata"]["namespace"] = json!(scene.name);
        let set = json!({"entries": [a]}).to_string();
        let metadata = json!({"name": scene.name, "labels": labels, "annotations": {"set": set}});
        scene
            .world
            .apply(&json!({"apiVersion": version, "kind": kind, "metadata": metadata}))
            .await?;
        scene
            .until_field(CONFIG_MAP, "a", "/data/text", json!("1"))
            .await?;
        let sets: Api<ObjectSet> = Api::namespaced(with_retries(&scene.world.client), "default");
        let has_inventory = async || {
            let all = sets.list(&ListParams::default()).await?;
            anyhow::Ok(
                all.items
                    .iter()
                    .any(|set| set.spec.owner.name == scene.name),
            )
        };
        assert!(has_inventory().await?);
        let owners = scene.api(version, kind).await?;
        owners.delete(&scene.name, &DeleteParams::default()).await?;
        scene
            .world
            .until("the owner is gone", || async {
                Ok(owners.get_opt(&scene.name).await?.is_none())
            })
            .await?;
        assert_eq!(scene.members().await?, [""; 0]);
        assert!(!has_inventory().await?);
        scene.world.stop().await
    }
);
