//! The host creates, updates, repairs and refuses the members of a desired set.

use configurator_core::request::KubernetesVerb;
use configurator_tests::gate::GateMode;
use expect_test::expect;
use serde_json::json;

use crate::sets::scene::{CONFIG_MAP, Scene, entry, entry_after, on_both};

on_both!(
    /// The inventory also records each member's wave, which is its position in the deletion order.
    each_member_of_a_diamond_is_written_once_after_its_dependencies,
    async |scene: Scene| {
        let (scene, writes) = scene
            .with_gate(KubernetesVerb::Apply, GateMode::Open)
            .await?;
        let diamond = json!([
            entry_after("d", "4", &["b", "c"]),
            entry_after("b", "2", &["a"]),
            entry_after("c", "3", &["a"]),
            entry("a", "1"),
        ]);
        scene.owner("web", diamond).await?;
        let status = scene.until_state("web", "Ready").await?;
        assert_eq!((status.objects, status.ready), (4, 4));
        assert_eq!(writes.arrived(), 4);
        assert_eq!(status.waiting_for, "");
        let members = scene.members().await?;
        assert_eq!((&*members[0], &*members[3]), ("a", "d"));
        let set = scene.object_set("web").await?.unwrap();
        let mut names: Vec<_> = set
            .spec
            .members
            .iter()
            .map(|member| (member.name.as_str(), member.wave))
            .collect();
        names.sort_unstable();
        assert_eq!(
            names,
            [
                ("a", Some(2)),
                ("b", Some(1)),
                ("c", Some(1)),
                ("d", Some(0))
            ]
        );
        scene.world.stop().await
    }
);

on_both!(
    /// A changed entry updates only its own member, and the host removes an omitted field.
    an_omitted_field_is_removed_and_unchanged_entries_are_not_written,
    async |scene: Scene| {
        let mut first = entry("a", "1");
        first["object"]["data"]["more"] = json!("x");
        scene.owner("web", json!([first, entry("b", "1")])).await?;
        scene.until_state("web", "Ready").await?;
        let before = scene.config_map("b").await?.unwrap();
        scene
            .owner("web", json!([entry("a", "2"), entry("b", "1")]))
            .await?;
        scene
            .world
            .until("the change is applied", || async {
                Ok(scene.config_map("a").await?.unwrap()["data"] == json!({"text": "2"}))
            })
            .await?;
        scene.until_state("web", "Ready").await?;
        assert_eq!(scene.config_map("b").await?.unwrap(), before);
        scene.world.stop().await
    }
);

on_both!(
    /// The server stores `0.5` as `500m`, which does not count as drift.
    a_normalized_quantity_is_not_written_again,
    async |scene: Scene| {
        let limits = json!({"name": "limits", "object": {
            "apiVersion": "v1", "kind": "LimitRange", "metadata": {"name": "limits"},
            "spec": {"limits": [{"type": "Pod", "max": {"cpu": "0.5"}}]},
        }});
        scene.apply_until_ready(json!([limits])).await?;
        let stored = scene.object("v1", "LimitRange", "limits").await?.unwrap();
        assert_eq!(stored["spec"]["limits"][0]["max"]["cpu"], "500m");
        // Resuming makes the host plan the unchanged set again.
        scene.suspend("web", true).await?;
        let requests = scene.world.metric_sum("configurator_requests_total", "");
        scene.suspend("web", false).await?;
        scene.until_state("web", "Ready").await?;
        assert_eq!(
            scene.world.metric_sum("configurator_requests_total", ""),
            requests
        );
        scene.world.stop().await
    }
);

on_both!(
    /// The host reclaims a field that other clients have taken, and names those clients in an Event.
    drift_is_repaired_and_attributed,
    async |scene: Scene| {
        scene.owner("web", json!([entry("a", "1")])).await?;
        scene.until_state("web", "Ready").await?;
        scene
            .patch_externally(
                "v1",
                "ConfigMap",
                "a",
                json!({"data": {"text": "mine", "other": "kept"}}),
            )
            .await?;
        scene
            .world
            .until("the drift is repaired", || async {
                Ok(scene.config_map("a").await?.unwrap()["data"]
                    == json!({"text": "1", "other": "kept"}))
            })
            .await?;
        let events = scene.events("DriftRepaired").await?;
        assert!(
            events[0].contains("ConfigMap") && events[0].contains("meddler"),
            "{events:?}"
        );
        scene
            .world
            .until_metric("configurator_set_repairs_total", "", 1)
            .await?;
        scene.world.stop().await
    }
);

on_both!(
    /// The host recreates a member that another client deletes.
    a_lost_member_is_created_again,
    async |scene: Scene| {
        scene.owner("web", json!([entry("a", "1")])).await?;
        scene.until_state("web", "Ready").await?;
        let uid = |object: serde_json::Value| object["metadata"]["uid"].clone();
        let before = uid(scene.config_map("a").await?.unwrap());
        scene
            .api("v1", "ConfigMap")
            .await?
            .delete("a", &Default::default())
            .await?;
        scene
            .world
            .until("the member is recreated", || async {
                Ok(scene
                    .config_map("a")
                    .await?
                    .is_some_and(|object| uid(object) != before))
            })
            .await?;
        scene.until_state("web", "Ready").await?;
        scene.world.stop().await
    }
);

on_both!(
    /// The host adopts an existing object only if the entry requests adoption. `create-only` never changes the object.
    existing_objects_are_adopted_only_on_request,
    async |scene: Scene| {
        for name in ["refused", "adopted", "kept"] {
            let object = json!({
                "apiVersion": "v1", "kind": "ConfigMap",
                "metadata": {"name": name, "namespace": scene.name}, "data": {"text": "theirs"},
            });
            scene.world.apply(&object).await?;
        }
        let mut adopted = entry("adopted", "ours");
        adopted["onExisting"] = json!("adopt");
        adopted["force"] = json!(true);
        let mut kept = entry("kept", "ours");
        kept["onExisting"] = json!("createOnly");
        scene
            .owner("web", json!([entry("refused", "ours"), adopted, kept]))
            .await?;
        scene.until_state("web", "Failed").await?;
        let failure = scene.failure("web").await?;
        expect![[r#"ResourceGeneric: entry "refused": ConfigMap existing-objects-are-adopted-only-on-req/refused exists and belongs to no set; set `on-existing` to `adopt`, or choose another name"#]]
            .assert_eq(&failure);
        assert_eq!(scene.members().await?, ["adopted"]);
        let text = async |name: &str| {
            let object = scene.config_map(name).await?.unwrap();
            anyhow::Ok(object["data"]["text"].as_str().unwrap().to_owned())
        };
        assert_eq!(text("refused").await?, "theirs");
        assert_eq!(text("adopted").await?, "ours");
        assert_eq!(text("kept").await?, "theirs");
        scene.world.stop().await
    }
);

on_both!(
    a_create_only_member_is_created_and_never_updated,
    async |scene: Scene| {
        let mut a = entry("a", "1");
        a["onExisting"] = json!("createOnly");
        scene.apply_until_ready(json!([a])).await?;
        a["object"]["data"]["text"] = json!("2");
        scene.owner("web", json!([a, entry("b", "1")])).await?;
        scene
            .until_status("web", "both are ready", |status| status.ready == 2)
            .await?;
        assert_eq!(scene.config_map("a").await?.unwrap()["data"]["text"], "1");
        scene.world.stop().await
    }
);

on_both!(
    /// The first set owns an object, and the failure of the second set names the object and the first set.
    sets_of_two_owners_are_isolated_and_a_conflict_names_the_other_set,
    async |scene: Scene| {
        scene.owner("first", json!([entry("a", "1")])).await?;
        scene.until_state("first", "Ready").await?;
        scene
            .owner("second", json!([entry("a", "2"), entry("b", "2")]))
            .await?;
        scene.until_state("second", "Failed").await?;
        let failure = scene.failure("second").await?;
        assert!(
            failure.contains("ConfigMap") && failure.contains("belongs to the ObjectSet"),
            "{failure}"
        );
        assert!(failure.contains("/first-"), "{failure}");
        let before = scene.config_map("a").await?.unwrap();
        assert_eq!(before["data"]["text"], "1");
        scene.delete_owner("second").await?;
        scene.until_gone("second").await?;
        assert_eq!(scene.members().await?, ["a"]);
        assert_eq!(scene.config_map("a").await?, Some(before));
        scene.world.stop().await
    }
);

on_both!(
    /// The host sets ignored paths at creation, and leaves them to other clients afterwards.
    ignored_paths_are_left_to_others,
    async |scene: Scene| {
        let mut a = entry("a", "1");
        a["ignore"] = json!([".data.text"]);
        scene.owner("web", json!([a])).await?;
        scene.until_state("web", "Ready").await?;
        scene
            .patch_externally("v1", "ConfigMap", "a", json!({"data": {"text": "theirs"}}))
            .await?;
        a["object"]["data"]["more"] = json!("2");
        scene.owner("web", json!([a])).await?;
        scene
            .world
            .until("the change is applied", || async {
                Ok(scene.config_map("a").await?.unwrap()["data"]["more"] == "2")
            })
            .await?;
        assert_eq!(
            scene.config_map("a").await?.unwrap()["data"]["text"],
            "theirs"
        );
        scene.world.stop().await
    }
);

on_both!(
    a_path_that_becomes_ignored_keeps_its_value,
    async |scene: Scene| {
        let mut a = entry("a", "1");
        a["object"]["data"] = json!({"text": "1", "changed": "1", "omitted": "1"});
        scene.apply_until_ready(json!([a])).await?;
        a["object"]["data"] = json!({"text": "2", "changed": "2"});
        a["ignore"] = json!([".data.changed", ".data.omitted"]);
        scene.owner("web", json!([a])).await?;
        let object = scene
            .until_field(CONFIG_MAP, "a", "/data/text", json!("2"))
            .await?;
        assert_eq!(
            object["data"],
            json!({"text": "2", "changed": "1", "omitted": "1"})
        );
        scene.world.stop().await
    }
);

on_both!(
    /// If a permission is missing, the host writes nothing and the message lists the missing rules.
    a_missing_permission_refuses_the_entire_set,
    async |scene: Scene| {
        scene
            .configure(|configurator| {
                let rule = json!({"apiGroups": [""], "resources": ["configmaps"], "namespaces": ["*"], "verbs": ["get", "apply", "delete", "watch"]});
                configurator["spec"]["capabilities"] = json!({"kubernetes": [rule]});
            })
            .await?;
        let secret = json!({"name": "s", "object": {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "s"}}});
        scene.owner("web", json!([entry("a", "1"), secret])).await?;
        let failure = scene.failure("web").await?;
        assert!(failure.contains("ResourcePermission"), "{failure}");
        let rules = format!(
            r#"{{apiGroups: [""], resources: ["secrets"], verbs: [apply, delete, get, watch], namespaces: ["{}"]}}"#,
            scene.name
        );
        assert!(failure.contains(&rules), "{failure}");
        assert!(scene.config_map("a").await?.is_none());
        assert!(scene.object_set("web").await?.is_none());
        scene.world.stop().await
    }
);

on_both!(
    a_member_that_may_not_be_pruned_holds_up_no_other,
    async |scene: Scene| {
        let secret = json!({"name": "s", "object": {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "s"}}});
        scene
            .apply_until_ready(json!([entry("a", "1"), secret]))
            .await?;
        scene
            .configure(|object| {
                object["spec"]["capabilities"]["kubernetes"][0]["resources"] = json!(["configmaps"])
            })
            .await?;
        scene.owner("web", json!([entry("a", "2")])).await?;
        scene
            .world
            .until("the prune is refused", || async {
                Ok(scene.failure("web").await?.contains("/s cannot be deleted"))
            })
            .await?;
        let failure = scene.failure("web").await?;
        assert!(
            failure.contains(r#"resources: ["secrets"], verbs: [apply, delete, get, watch]"#),
            "{failure}"
        );
        assert_eq!(scene.config_map("a").await?.unwrap()["data"]["text"], "2");
        scene.configure(|_| ()).await?;
        scene
            .until_status("web", "the Secret is pruned", |status| status.objects == 1)
            .await?;
        assert_eq!(scene.config_map("a").await?.unwrap()["data"]["text"], "2");
        scene.world.stop().await
    }
);

on_both!(
    /// The host reports contention over a field, and repairs the field with increasing backoff.
    repairs_of_a_contested_field_back_off,
    async |scene: Scene| {
        scene.owner("web", json!([entry("a", "1")])).await?;
        scene.until_state("web", "Ready").await?;
        for round in 0..5 {
            let text = json!({"data": {"text": format!("mine {round}")}});
            scene.patch_externally("v1", "ConfigMap", "a", text).await?;
            scene
                .world
                .until("the text is repaired", || async {
                    Ok(scene.config_map("a").await?.unwrap()["data"]["text"] == "1")
                })
                .await?;
        }
        let events = scene.events("DriftContention").await?;
        assert!(events[0].contains("meddler"), "{events:?}");
        scene
            .world
            .until_metric("configurator_set_contentions_total", "", 1)
            .await?;
        // The first backoff delay may have passed already, so keep changing the field. The next delay is twice as long.
        scene
            .world
            .until("a repair is delayed", || async {
                scene
                    .patch_externally("v1", "ConfigMap", "a", json!({"data": {"text": "mine"}}))
                    .await?;
                let status = scene.object_set("web").await?.unwrap().status.unwrap();
                Ok(status
                    .waiting_for
                    .contains("keeps being changed externally")
                    && scene.config_map("a").await?.unwrap()["data"]["text"] == "mine")
            })
            .await?;
        // The host writes a changed entry at once.
        let mut changed = entry("a", "2");
        changed["force"] = json!(true);
        scene.owner("web", json!([changed])).await?;
        scene.until_state("web", "Ready").await?;
        assert_eq!(scene.config_map("a").await?.unwrap()["data"]["text"], "2");
        scene.world.stop().await
    }
);
