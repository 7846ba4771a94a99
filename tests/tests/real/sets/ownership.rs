//! Objects and fields that other clients own.

use configurator_core::request::KubernetesVerb;
use configurator_tests::gate::GateMode;
use serde_json::{Value, json};

use crate::sets::scene::{Scene, entry, entry_after, on_both};

on_both!(
    /// A field that another manager owns causes an error that names the manager, unless the entry forces the write.
    a_field_of_another_manager_is_taken_only_by_force,
    async |scene: Scene| {
        scene.owner("web", json!([entry("a", "1")])).await?;
        scene.until_state("web", "Ready").await?;
        scene
            .patch_externally(
                "v1",
                "ConfigMap",
                "a",
                json!({"data": {"more": "theirs", "other": "theirs"}}),
            )
            .await?;
        let mut desired = entry("a", "1");
        desired["object"]["data"]["more"] = json!("ours");
        scene.owner("web", json!([desired])).await?;
        scene.until_state("web", "Failed").await?;
        let failure = scene.failure("web").await?;
        assert!(
            failure.contains("meddler")
                && failure.contains(".data.more")
                && failure.contains("`on-conflict`"),
            "{failure}"
        );
        let text = json!({"text": "1", "more": "theirs", "other": "theirs"});
        assert_eq!(scene.config_map("a").await?.unwrap()["data"], text);
        desired["force"] = json!(true);
        scene.owner("web", json!([desired])).await?;
        scene.until_state("web", "Ready").await?;
        let text = json!({"text": "1", "more": "ours", "other": "theirs"});
        assert_eq!(scene.config_map("a").await?.unwrap()["data"], text);
        scene.world.stop().await
    }
);

on_both!(
    /// A field that another manager has set to the same value belongs to both managers, and remains when the set releases it.
    a_field_with_the_same_value_belongs_to_both_managers,
    async |scene: Scene| {
        scene.owner("web", json!([entry("a", "1")])).await?;
        scene.until_state("web", "Ready").await?;
        scene
            .patch_externally("v1", "ConfigMap", "a", json!({"data": {"more": "same"}}))
            .await?;
        let mut desired = entry("a", "1");
        desired["object"]["data"]["more"] = json!("same");
        scene.owner("web", json!([desired])).await?;
        scene
            .world
            .until("both managers own the field", || async {
                let object = scene.config_map("a").await?.unwrap();
                let managers = object["metadata"]["managedFields"]
                    .as_array()
                    .unwrap()
                    .iter();
                let with_field = managers
                    .filter(|manager| manager["fieldsV1"]["f:data"].get("f:more").is_some());
                Ok(with_field.count() == 2)
            })
            .await?;
        scene.owner("web", json!([entry("a", "2")])).await?;
        scene
            .world
            .until("the change is applied", || async {
                Ok(scene.config_map("a").await?.unwrap()["data"]["text"] == "2")
            })
            .await?;
        assert_eq!(
            scene.config_map("a").await?.unwrap()["data"]["more"],
            "same"
        );
        scene.world.stop().await
    }
);

on_both!(
    /// Changing an immutable field fails. The host recreates the member only if the entry allows it.
    a_member_is_recreated_only_if_its_entry_allows_it,
    async |scene: Scene| {
        let mut desired = entry("a", "1");
        desired["object"]["immutable"] = json!(true);
        scene.owner("web", json!([desired])).await?;
        scene.until_state("web", "Ready").await?;
        let before = scene.config_map("a").await?.unwrap();
        desired["object"]["data"]["text"] = json!("2");
        scene.owner("web", json!([desired])).await?;
        scene.until_state("web", "Failed").await?;
        let failure = scene.failure("web").await?;
        assert!(failure.contains("immutable"), "{failure}");
        assert_eq!(scene.config_map("a").await?.unwrap(), before);
        desired["recreate"] = json!(true);
        scene.owner("web", json!([desired])).await?;
        scene.until_state("web", "Ready").await?;
        let after = scene.config_map("a").await?.unwrap();
        assert_eq!(after["data"]["text"], "2");
        assert_ne!(after["metadata"]["uid"], before["metadata"]["uid"]);
        scene.world.stop().await
    }
);

on_both!(
    /// The server refuses each of these changes with a message that lacks the word "immutable".
    built_in_kinds_are_recreated_when_an_immutable_field_changes,
    async |scene: Scene| {
        let rule = json!({
            "apiGroups": ["", "apps", "rbac.authorization.k8s.io"], "resources": ["services", "statefulsets", "rolebindings"],
            "namespaces": ["*"], "verbs": ["get", "apply", "delete", "watch"],
        });
        scene
            .configure(|object| {
                object["spec"]["capabilities"]["kubernetes"]
                    .as_array_mut()
                    .unwrap()
                    .push(rule)
            })
            .await?;
        let labels = json!({"app": "db"});
        let mut entries = json!([
            {"name": "workload", "recreate": true, "readyWhen": "exists", "object": {
                "apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db"},
                "spec": {
                    "replicas": 0, "serviceName": "old", "selector": {"matchLabels": labels},
                    "template": {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "db", "image": "db:1"}]}},
                },
            }},
            {"name": "binding", "recreate": true, "object": {
                "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": {"name": "db"},
                "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": "old"},
            }},
            {"name": "service", "recreate": true, "object": {
                "apiVersion": "v1", "kind": "Service", "metadata": {"name": "db"},
                "spec": {"selector": labels, "ports": [{"port": 80}]},
            }},
        ]);
        scene.apply_until_ready(entries.clone()).await?;
        let members = scene.object_set("web").await?.unwrap().spec.members;
        let old_uids: Vec<Value> = members
            .into_iter()
            .map(|member| json!(member.uid.unwrap()))
            .collect();
        entries[0]["object"]["spec"]["serviceName"] = json!("new");
        entries[1]["object"]["roleRef"]["name"] = json!("new");
        entries[2]["object"]["spec"]["clusterIP"] = json!("None");
        scene.owner("web", entries).await?;
        for (kind, pointer, value) in [
            (("apps/v1", "StatefulSet"), "/spec/serviceName", "new"),
            (
                ("rbac.authorization.k8s.io/v1", "RoleBinding"),
                "/roleRef/name",
                "new",
            ),
            (("v1", "Service"), "/spec/clusterIP", "None"),
        ] {
            let object = scene.until_field(kind, "db", pointer, json!(value)).await?;
            assert!(!old_uids.contains(&object["metadata"]["uid"]), "{object}");
        }
        scene.until_state("web", "Ready").await?;
        scene.world.stop().await
    }
);

on_both!(
    /// The host does not delete an object that another client has created in place of a member.
    an_object_that_replaced_a_member_is_not_deleted,
    async |scene: Scene| {
        scene
            .owner("web", json!([entry("a", "1"), entry("b", "1")]))
            .await?;
        scene.until_state("web", "Ready").await?;
        scene.suspend("web", true).await?;
        // The copy has the set's label, but not the annotations that prove membership.
        replace(&scene, "a", |object| {
            object["metadata"]["annotations"] = json!(null)
        })
        .await?;
        scene.owner("web", json!([entry("b", "1")])).await?;
        scene.suspend("web", false).await?;
        scene
            .until_status("web", "the member is forgotten", |status| {
                status.state != "Suspended" && status.objects == 1
            })
            .await?;
        assert!(scene.config_map("a").await?.is_some());
        scene.delete_owner("web").await?;
        scene.until_gone("web").await?;
        assert!(scene.config_map("a").await?.is_some());
        scene.world.stop().await
    }
);

on_both!(
    /// Another client replaces the member while the request to delete it is in flight.
    a_deletion_has_a_uid_precondition,
    async |scene: Scene| {
        let (scene, deletions) = scene
            .with_gate(KubernetesVerb::Delete, GateMode::Held)
            .await?;
        scene.apply_until_ready(json!([entry("a", "1")])).await?;
        scene.delete_owner("web").await?;
        deletions.arrivals(1).await;
        replace(&scene, "a", |object| {
            object["metadata"] = json!({"name": "a"})
        })
        .await?;
        let replacement = scene.config_map("a").await?.unwrap();
        deletions.set(GateMode::Open);
        scene.until_gone("web").await?;
        assert_eq!(scene.config_map("a").await?, Some(replacement));
        scene.world.stop().await
    }
);

on_both!(
    /// The object keeps its uid, but loses its proof of membership while the request to delete it is in flight.
    a_prune_has_a_resource_version_precondition,
    async |scene: Scene| {
        let (scene, deletions) = scene
            .with_gate(KubernetesVerb::Delete, GateMode::Held)
            .await?;
        scene
            .apply_until_ready(json!([entry("a", "1"), entry("b", "1")]))
            .await?;
        scene.owner("web", json!([entry("b", "1")])).await?;
        deletions.arrivals(1).await;
        scene.annotate("a", "configurator.dev/nonce", None).await?;
        let changed = scene.config_map("a").await?.unwrap();
        deletions.set(GateMode::Open);
        scene
            .until_status("web", "the member is forgotten", |status| {
                status.objects == 1
            })
            .await?;
        assert_eq!(scene.config_map("a").await?, Some(changed));
        scene.world.stop().await
    }
);

on_both!(
    /// The host recognizes members that a backup tool has restored with new uids.
    restored_members_are_recognized,
    async |scene: Scene| {
        let entries = json!([entry("a", "1"), entry_after("b", "1", &["a"])]);
        scene.owner("web", entries).await?;
        scene.until_state("web", "Ready").await?;
        scene.suspend("web", true).await?;
        let first = replace(&scene, "a", |_| ()).await?;
        let second = replace(&scene, "b", |object| {
            object["data"]["text"] = json!("older")
        })
        .await?;
        scene.suspend("web", false).await?;
        scene
            .world
            .until("the members are repaired and recorded", || async {
                let set = scene.object_set("web").await?.unwrap();
                let members = set
                    .spec
                    .members
                    .iter()
                    .filter_map(|member| member.uid.clone());
                let mut uids: Vec<String> = members.collect();
                uids.sort();
                let mut restored = vec![first.clone(), second.clone()];
                restored.sort();
                Ok(
                    uids == restored
                        && scene.config_map("b").await?.unwrap()["data"]["text"] == "1",
                )
            })
            .await?;
        scene.until_state("web", "Ready").await?;
        scene.delete_owner("web").await?;
        scene.until_gone("web").await?;
        assert_eq!(scene.members().await?, [""; 0]);
        scene.world.stop().await
    }
);

/// Deletes a ConfigMap, creates a copy of it with a change, and returns the uid of the copy.
async fn replace(
    scene: &Scene,
    name: &str,
    change: impl FnOnce(&mut Value),
) -> anyhow::Result<String> {
    let maps = scene.api("v1", "ConfigMap").await?;
    let mut copy = serde_json::to_value(maps.get(name).await?)?;
    maps.delete(name, &Default::default()).await?;
    scene.until_gone(name).await?;
    let metadata = copy["metadata"].as_object_mut().unwrap();
    for field in [
        "uid",
        "resourceVersion",
        "managedFields",
        "creationTimestamp",
    ] {
        metadata.remove(field);
    }
    change(&mut copy);
    let created = maps
        .create(&Default::default(), &serde_json::from_value(copy)?)
        .await?;
    Ok(created.metadata.uid.unwrap_or_default())
}
