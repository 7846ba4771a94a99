//! Entries wait until their dependencies are ready.

use serde_json::json;

use crate::sets::scene::{Scene, entry, entry_after, on_both, thing_entry};

on_both!(
    /// An entry waits until the expression of its dependency is true, and then continues immediately. The status names the dependency.
    a_wait_names_its_blocker_and_ends_on_a_watch_event,
    async |scene: Scene| {
        let mut a = entry("a", "1");
        a["readyWhen"] = json!("object.data.done == 'yes'");
        scene
            .owner("web", json!([a, entry_after("b", "1", &["a"])]))
            .await?;
        let status = scene.until_reason("web", "waits for a: ").await?;
        assert_eq!((status.state.as_str(), status.ready), ("Progressing", 0));
        assert!(
            status.waiting_for.contains("object.data.done == 'yes'"),
            "{status:?}"
        );
        for (state, count) in [("ready", 0), ("waiting", 1), ("blocked", 1)] {
            let label = format!("state=\"{state}\"");
            scene
                .world
                .until_metric("configurator_set_members", &label, count)
                .await?;
        }
        let until_sets = async |progressing, ready| {
            scene
                .world
                .until_metric("configurator_sets{", "Progressing", progressing)
                .await?;
            scene
                .world
                .until_metric("configurator_sets{", "state=\"Ready\"", ready)
                .await
        };
        until_sets(1, 0).await?;
        assert!(scene.config_map("b").await?.is_none());
        scene
            .patch_externally("v1", "ConfigMap", "a", json!({"data": {"done": "no"}}))
            .await?;
        scene
            .until_reason("web", "object.data.done == 'yes' is false")
            .await?;
        scene
            .patch_externally("v1", "ConfigMap", "a", json!({"data": {"done": "yes"}}))
            .await?;
        scene.until_state("web", "Ready").await?;
        until_sets(0, 1).await?;
        scene.world.stop().await
    }
);

on_both!(
    ready_when_accepts_exists_observed_or_an_expression,
    async |scene: Scene| {
        scene.define_things().await?;
        let entries = json!([
            thing_entry("exists", "exists"),
            thing_entry("observed", "observed"),
            thing_entry("expression", "object.status.done")
        ]);
        scene.owner("web", entries).await?;
        scene
            .until_status("web", "only the expression waits", |status| {
                status.ready == 2 && status.waiting_for.contains("object.status.done")
            })
            .await?;
        // The false condition would block the default readiness, `healthy`.
        for (patch, waiting) in [
            (
                json!({"observedGeneration": 0, "conditions": [{"type": "Ready", "status": "False"}]}),
                vec!["observed", "expression"],
            ),
            (json!({"observedGeneration": 1}), vec!["expression"]),
            (json!({"done": true}), vec![]),
        ] {
            for name in ["exists", "observed", "expression"] {
                scene
                    .set_status("sets.example/v1", "Thing", name, patch.clone())
                    .await?;
            }
            scene
                .until_status("web", &format!("only {waiting:?} wait"), |status| {
                    status
                        .members
                        .iter()
                        .map(|member| member.entry.as_str())
                        .collect::<Vec<_>>()
                        == waiting
                })
                .await?;
        }
        scene.world.stop().await
    }
);

on_both!(
    missing_data_counts_as_waiting_and_is_named,
    async |scene: Scene| {
        let mut a = entry("a", "1");
        a["readyWhen"] = json!("object.data.done == 'yes'");
        scene.owner("web", json!([a])).await?;
        let status = scene.until_reason("web", "No such key: done").await?;
        assert_eq!(status.state, "Progressing");
        assert_eq!(status.members[0].state, "Waiting");
        scene.world.stop().await
    }
);

on_both!(
    a_new_version_of_the_owner_cancels_an_old_wait,
    async |scene: Scene| {
        let mut never_ready = entry("a", "1");
        never_ready["readyWhen"] = json!("has(object.data.done)");
        scene
            .owner("web", json!([never_ready, entry_after("b", "1", &["a"])]))
            .await?;
        scene.until_reason("web", "waits for a: ").await?;
        scene.apply_until_ready(json!([entry("c", "1")])).await?;
        assert_eq!(scene.members().await?, ["c"]);
        scene.world.stop().await
    }
);

on_both!(
    /// Uses a Deployment. `host/core/src/graph/health/tests.rs` covers the other kinds.
    known_kinds_are_ready_when_they_are_healthy,
    async |scene: Scene| {
        // A real cluster has a Deployment controller, which creates no replicas while the Deployment is paused.
        let has_controller = scene.world.server.is_none();
        let labels = json!({"app": "web"});
        let deployment = json!({"name": "web", "object": {
            "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"},
            "spec": {
                "replicas": 1, "paused": has_controller, "selector": {"matchLabels": labels},
                "template": {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "c", "image": "nothing.example/web:1"}]}},
            },
        }});
        let mut entries = json!([deployment, entry_after("b", "1", &["web"])]);
        scene.owner("web", entries.clone()).await?;
        scene
            .until_reason("web", "waits for web: 0 of 1 replicas are created")
            .await?;
        if has_controller {
            // The cluster has no scheduler, so only a rollout without Pods completes.
            entries[0]["object"]["spec"]["replicas"] = json!(0);
            entries[0]["object"]["spec"]["paused"] = json!(false);
            scene.owner("web", entries).await?;
        } else {
            let status = json!({
                "observedGeneration": 1, "replicas": 1, "updatedReplicas": 1, "readyReplicas": 1, "availableReplicas": 1,
                "conditions": [{"type": "Available", "status": "True"}],
            });
            scene
                .set_status("apps/v1", "Deployment", "web", status)
                .await?;
        }
        scene.until_state("web", "Ready").await?;
        assert!(scene.config_map("b").await?.is_some());
        scene.world.stop().await
    }
);

on_both!(
    /// A set notices when a member loses its readiness and when it regains it.
    lost_and_regained_readiness_are_reported,
    async |scene: Scene| {
        scene.define_things().await?;
        let thing = thing_entry("t", "object.status.ready");
        scene
            .owner("web", json!([thing, entry_after("b", "1", &["t"])]))
            .await?;
        scene.until_reason("web", "waits for t: ").await?;
        for ready in [true, false, true] {
            scene
                .set_status("sets.example/v1", "Thing", "t", json!({"ready": ready}))
                .await?;
            scene
                .until_state("web", if ready { "Ready" } else { "Progressing" })
                .await?;
        }
        assert!(scene.config_map("b").await?.is_some());
        scene.world.stop().await
    }
);

on_both!(
    /// A status from before the last write does not count.
    a_stale_status_is_ignored,
    async |scene: Scene| {
        scene.define_things().await?;
        let thing = |size: u32| {
            json!({"name": "t", "object": {
                "apiVersion": "sets.example/v1", "kind": "Thing", "metadata": {"name": "t"}, "spec": {"size": size},
            }})
        };
        let ready = |generation: u32| {
            json!({
                "observedGeneration": generation, "conditions": [{"type": "Ready", "status": "True"}],
            })
        };
        scene.owner("web", json!([thing(1)])).await?;
        scene.until_state("web", "Ready").await?;
        scene
            .set_status("sets.example/v1", "Thing", "t", ready(1))
            .await?;
        scene
            .owner("web", json!([thing(2), entry_after("b", "1", &["t"])]))
            .await?;
        let status = scene.until_reason("web", "waits for t: ").await?;
        assert!(status.waiting_for.contains("generation"), "{status:?}");
        assert!(scene.config_map("b").await?.is_none());
        scene
            .set_status("sets.example/v1", "Thing", "t", ready(2))
            .await?;
        scene.until_state("web", "Ready").await?;
        assert!(scene.config_map("b").await?.is_some());
        scene.world.stop().await
    }
);

on_both!(
    /// The host writes all entries except the dependents of a failed entry.
    a_failure_blocks_only_dependents,
    async |scene: Scene| {
        let mut a = entry("a", "1");
        a["failedWhen"] = json!("object.data.text == '1'");
        let set = json!([
            a,
            entry_after("b", "1", &["a"]),
            entry("c", "1"),
            entry_after("d", "1", &["c"])
        ]);
        scene.owner("web", set).await?;
        let status = scene.until_state("web", "Failed").await?;
        assert_eq!(status.ready, 2, "{status:?}");
        let failure = scene.failure("web").await?;
        assert!(failure.contains(r#"entry "a": "#), "{failure}");
        assert!(scene.config_map("b").await?.is_none());
        assert!(scene.config_map("d").await?.is_some());
        scene.world.stop().await
    }
);

on_both!(
    an_entry_fails_if_it_is_not_ready_within_its_timeout,
    async |scene: Scene| {
        let mut a = entry("a", "1");
        a["readyWhen"] = json!("has(object.data.done)");
        a["timeoutMs"] = json!(250);
        scene
            .owner("web", json!([a, entry_after("b", "1", &["a"])]))
            .await?;
        let failure = scene.failure("web").await?;
        assert!(
            failure.contains("/a was not ready within 0.25 s: has(object.data.done)"),
            "{failure}"
        );
        assert_eq!(scene.members().await?, ["a"]);
        scene.world.stop().await
    }
);
