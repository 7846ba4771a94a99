//! Deleting an owner deletes its members.

use configurator_tests::world::SCENE;
use k8s_openapi::api::core::v1::Namespace;
use kube::api::{Api, DeleteParams};
use serde_json::json;

use crate::sets::scene::{CONFIG_MAP, Scene, entry, entry_after, on_both};

on_both!(
    /// The host deletes the members in reverse order, and the owner disappears last.
    an_owner_is_deleted_after_its_members,
    async |scene: Scene| {
        scene
            .owner(
                "web",
                json!([entry("a", "1"), entry_after("b", "1", &["a"])]),
            )
            .await?;
        scene.until_state("web", "Ready").await?;
        // Another client's finalizer holds the member that the host deletes first.
        scene.hold("b", true).await?;
        scene.delete_owner("web").await?;
        scene
            .until_reason("web", "finalizers are not complete")
            .await?;
        assert!(
            scene.config_map("a").await?.unwrap()["metadata"]
                .get("deletionTimestamp")
                .is_none()
        );
        scene.hold("b", false).await?;
        scene.until_gone("web").await?;
        assert!(scene.config_map("a").await?.is_none());
        assert!(scene.object_set("web").await?.is_none());
        assert_eq!(scene.world.config.scan("sets/").await.unwrap(), []);
        scene.world.stop().await
    }
);

on_both!(
    /// The next host continues from the inventory.
    a_deletion_continues_after_a_restart,
    async |scene: Scene| {
        scene
            .owner(
                "web",
                json!([entry("a", "1"), entry_after("b", "1", &["a"])]),
            )
            .await?;
        scene.until_state("web", "Ready").await?;
        scene.hold("b", true).await?;
        scene.delete_owner("web").await?;
        scene
            .until_reason("web", "finalizers are not complete")
            .await?;
        let scene = scene.restart().await?;
        scene.hold("b", false).await?;
        scene.until_gone("web").await?;
        assert_eq!(scene.members().await?, [""; 0]);
        scene.world.stop().await
    }
);

on_both!(
    /// The host that deletes the members has never seen the entries or their expressions.
    a_deletion_works_without_the_handler,
    async |scene: Scene| {
        scene
            .apply_until_ready(json!([entry("a", "1"), entry_after("b", "1", &["a"])]))
            .await?;
        let script = json!({"fail": {"message": "broken", "isFatal": true}});
        scene
            .configure(|object| object["spec"]["parameters"]["root"] = script)
            .await?;
        let scene = scene.restart().await?;
        let failure = scene.failure("web").await?;
        assert!(failure.contains("broken"), "{failure}");
        scene.delete_owner("web").await?;
        scene.until_gone("web").await?;
        assert_eq!(scene.members().await?, [""; 0]);
        scene.world.stop().await
    }
);

on_both!(
    /// With `DoNotTerminate`, the host deletes no member. A change to another policy takes effect immediately.
    do_not_terminate_keeps_members_until_the_policy_changes_mid_deletion,
    async |scene: Scene| {
        let set = json!({"entries": [entry("a", "1")], "terminationPolicyAt": ".metadata.annotations.policy"});
        scene.owner_of_set("web", set).await?;
        scene.until_state("web", "Ready").await?;
        scene
            .annotate("web", "policy", Some("DoNotTerminate"))
            .await?;
        scene.delete_owner("web").await?;
        scene.until_state("web", "Kept").await?;
        let events = scene.events("SetKept").await?;
        assert!(events[0].contains("DoNotTerminate"), "{events:?}");
        assert!(scene.config_map("a").await?.is_some());
        scene.annotate("web", "policy", Some("Delete")).await?;
        scene.until_gone("web").await?;
        assert!(scene.config_map("a").await?.is_none());
        scene.world.stop().await
    }
);

on_both!(
    /// The host updates the inventory even if only the policy changes, so the new policy also applies to a deletion that another host
    /// executes.
    a_change_of_only_the_policy_is_stored,
    async |scene: Scene| {
        let set = |policy: &str| json!({"entries": [entry("a", "1")], "terminationPolicy": policy});
        scene.owner_of_set("web", set("Delete")).await?;
        scene.until_state("web", "Ready").await?;
        scene.owner_of_set("web", set("DoNotTerminate")).await?;
        scene
            .world
            .until("the policy is stored", || async {
                let stored = scene.object_set("web").await?.unwrap();
                Ok(stored.spec.termination_policy == "DoNotTerminate")
            })
            .await?;
        scene.world.stop().await
    }
);

on_both!(
    /// Members that a policy retains remain after the owner is deleted.
    retained_members_outlive_their_owner,
    async |scene: Scene| {
        let mut kept = entry("kept", "1");
        kept["onDelete"] = json!("onlyUnderWipeOut");
        let claim = json!({"name": "claim", "readyWhen": "exists", "object": {
            "apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "claim"},
            "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}},
        }});
        let set =
            json!({"entries": [kept, claim, entry("a", "1")], "terminationPolicy": "KeepVolumes"});
        scene.owner_of_set("web", set).await?;
        scene.until_state("web", "Ready").await?;
        scene.delete_owner("web").await?;
        scene.until_gone("web").await?;
        assert!(scene.config_map("a").await?.is_none());
        assert_eq!(
            scene.config_map("kept").await?.unwrap()["data"],
            json!({"text": "1"})
        );
        assert!(
            scene
                .object("v1", "PersistentVolumeClaim", "claim")
                .await?
                .is_some()
        );
        assert_eq!(scene.members().await?, [""; 0]);
        scene.world.stop().await
    }
);

on_both!(
    /// An earlier inventory has a valid seal (a keyed checksum), but an old sequence number.
    a_rolled_back_inventory_blocks_the_set,
    async |scene: Scene| {
        scene.apply_until_ready(json!([entry("a", "1")])).await?;
        let earlier = scene.object_set("web").await?.unwrap();
        assert!(earlier.spec.members[0].uid.is_some());
        assert_eq!(
            earlier.spec.sequence, 1,
            "recording a uid keeps the sequence number"
        );
        scene
            .owner("web", json!([entry("a", "1"), entry("b", "1")]))
            .await?;
        scene
            .until_status("web", "both are ready", |status| status.ready == 2)
            .await?;
        let name = earlier.metadata.name.unwrap();
        scene
            .patch_externally(
                "configurator.dev/v1alpha1",
                "ObjectSet",
                &name,
                json!({"spec": earlier.spec}),
            )
            .await?;
        let scene = scene.restart().await?;
        let failure = scene.failure("web").await?;
        assert!(
            failure.contains("has the sequence number 1, but the config store has recorded 2"),
            "{failure}"
        );
        let status = scene.object_set("web").await?.unwrap().status.unwrap();
        assert_eq!((status.state.as_str(), status.ready), ("Failed", 0));
        assert!(
            status.waiting_for.contains("has the sequence number 1"),
            "{status:?}"
        );
        scene.world.stop().await
    }
);

on_both!(
    /// The host does not trust an inventory that another client has changed.
    an_altered_inventory_blocks_the_set,
    async |scene: Scene| {
        scene.owner("web", json!([entry("a", "1")])).await?;
        scene.until_state("web", "Ready").await?;
        let set = scene.object_set("web").await?.unwrap();
        let name = set.metadata.name.unwrap();
        let mut members = serde_json::to_value(&set.spec.members)?;
        members[0]["name"] = json!("foreign");
        scene
            .patch_externally(
                "configurator.dev/v1alpha1",
                "ObjectSet",
                &name,
                json!({"spec": {"members": members}}),
            )
            .await?;
        let scene = scene.restart().await?;
        scene.owner("web", json!([entry("a", "2")])).await?;
        let failure = scene.failure("web").await?;
        assert!(
            failure.contains("was changed by something other than a host"),
            "{failure}"
        );
        assert_eq!(scene.config_map("a").await?.unwrap()["data"]["text"], "1");
        scene.until_state("web", "Failed").await?;
        // The repair leaves the status to the host.
        scene
            .patch_externally(
                "configurator.dev/v1alpha1",
                "ObjectSet",
                &name,
                json!({"spec": {"members": set.spec.members}}),
            )
            .await?;
        scene.owner("web", json!([entry("a", "3")])).await?;
        scene.until_state("web", "Ready").await?;
        assert_eq!(scene.config_map("a").await?.unwrap()["data"]["text"], "3");
        scene.world.stop().await
    }
);

on_both!(
    a_partial_inventory_blocks_the_deletion,
    async |scene: Scene| {
        scene
            .apply_until_ready(json!([entry("a", "1"), entry("b", "1")]))
            .await?;
        // The handler returns no set from now on, so only the deletion can fail.
        scene
            .configure(|object| object["spec"]["parameters"] = json!({}))
            .await?;
        let scene = scene.restart().await?;
        let set = scene.object_set("web").await?.unwrap();
        let damage = json!({"spec": {"members": [set.spec.members[0]]}});
        scene
            .patch_externally(
                "configurator.dev/v1alpha1",
                "ObjectSet",
                &set.metadata.name.unwrap(),
                damage,
            )
            .await?;
        scene.delete_owner("web").await?;
        let failure = scene.failure("web").await?;
        assert!(
            failure.contains("was changed by something other than a host"),
            "{failure}"
        );
        assert!(scene.config_map("web").await?.is_some());
        for name in ["a", "b"] {
            assert!(
                scene.config_map(name).await?.unwrap()["metadata"]
                    .get("deletionTimestamp")
                    .is_none(),
                "{name}"
            );
        }
        scene.world.stop().await
    }
);

on_both!(
    /// The host deletes an owner's members with every propagation policy.
    an_owner_is_deleted_with_every_propagation_policy,
    async |scene: Scene| {
        let policies = [
            DeleteParams::foreground(),
            DeleteParams::background(),
            DeleteParams::orphan(),
        ];
        let owners = scene.api("v1", "ConfigMap").await?;
        for (index, policy) in policies.iter().enumerate() {
            let (web, first, second) = (
                format!("web-{index}"),
                format!("a-{index}"),
                format!("b-{index}"),
            );
            scene
                .owner(
                    &web,
                    json!([entry(&first, "1"), entry_after(&second, "1", &[&first])]),
                )
                .await?;
            scene.until_state(&web, "Ready").await?;
            owners.delete(&web, policy).await?;
            scene.until_gone(&web).await?;
            assert_eq!(scene.members().await?, [""; 0], "{policy:?}");
            assert!(scene.object_set(&web).await?.is_none());
        }
        scene.world.stop().await
    }
);

on_both!(
    /// An ObjectSet that another client deletes remains until its set is deleted. The host maintains the set in the meantime.
    an_externally_deleted_object_set_remains,
    async |scene: Scene| {
        scene.owner("web", json!([entry("a", "1")])).await?;
        scene.until_state("web", "Ready").await?;
        let name = scene
            .object_set("web")
            .await?
            .unwrap()
            .metadata
            .name
            .unwrap();
        let sets = scene.api("configurator.dev/v1alpha1", "ObjectSet").await?;
        for policy in [
            DeleteParams::foreground(),
            DeleteParams::background(),
            DeleteParams::orphan(),
        ] {
            sets.delete(&name, &policy).await?;
        }
        scene
            .owner("web", json!([entry("a", "2"), entry("b", "1")]))
            .await?;
        scene
            .until_status("web", "both are ready", |status| status.ready == 2)
            .await?;
        assert_eq!(scene.config_map("a").await?.unwrap()["data"]["text"], "2");
        scene.delete_owner("web").await?;
        scene.until_gone("web").await?;
        assert_eq!(scene.members().await?, [""; 0]);
        assert!(scene.object_set("web").await?.is_none());
        scene.world.stop().await
    }
);

on_both!(
    /// Deleting a namespace deletes its sets, and the sets do not block the deletion.
    a_namespace_is_deleted_with_its_sets,
    async |scene: Scene| {
        scene
            .owner(
                "web",
                json!([entry("a", "1"), entry_after("b", "1", &["a"])]),
            )
            .await?;
        scene.until_state("web", "Ready").await?;
        let namespaces: Api<Namespace> = Api::all(scene.world.client.clone());
        namespaces
            .delete(&scene.name, &DeleteParams::default())
            .await?;
        scene
            .world
            .until("the namespace is gone", || async {
                Ok(namespaces.get_opt(&scene.name).await?.is_none())
            })
            .await?;
        assert_eq!(scene.world.config.scan("sets/").await.unwrap(), []);
        scene.world.stop().await
    }
);

on_both!(
    /// The host resumes reconciling the set when the Configurator selects the owner again.
    a_deselected_owner_keeps_its_members,
    async |scene: Scene| {
        scene.apply_until_ready(json!([entry("a", "1")])).await?;
        let before = scene.config_map("a").await?.unwrap();
        scene
            .patch_externally(
                "v1",
                "ConfigMap",
                "web",
                json!({"metadata": {"labels": {SCENE: null}}}),
            )
            .await?;
        scene
            .world
            .until("the host has forgotten the set", || async {
                Ok(scene.world.metric_sum("configurator_sets{", "") == 0)
            })
            .await?;
        assert_eq!(scene.config_map("a").await?.unwrap(), before);
        assert!(scene.object_set("web").await?.is_some());
        scene.owner("web", json!([entry("a", "2")])).await?;
        let after = scene
            .until_field(CONFIG_MAP, "a", "/data/text", json!("2"))
            .await?;
        assert_eq!(after["metadata"]["uid"], before["metadata"]["uid"]);
        scene.world.stop().await
    }
);

on_both!(
    /// The next host treats the owner as new. Its attempt to create the inventory fails, so it loads the existing one.
    an_owner_that_lost_its_finalizer_keeps_its_inventory,
    async |scene: Scene| {
        scene
            .configure(|object| object["spec"]["retry"] = json!({"maxAttempts": 1}))
            .await?;
        scene
            .apply_until_ready(json!([entry("a", "1"), entry("b", "1")]))
            .await?;
        let before = scene.config_map("a").await?;
        scene
            .patch_externally(
                "v1",
                "ConfigMap",
                "web",
                json!({"metadata": {"finalizers": null}}),
            )
            .await?;
        let scene = scene.restart().await?;
        scene
            .world
            .until("the set is loaded", || async {
                Ok(scene.world.metric_sum("configurator_sets{", "Ready") == 1)
            })
            .await?;
        scene.owner("web", json!([entry("a", "1")])).await?;
        scene.until_gone("b").await?;
        assert_eq!(scene.config_map("a").await?, before);
        scene.world.stop().await
    }
);
