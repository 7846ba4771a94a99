//! The host prunes (deletes) the members that no longer have an entry in their set.

use serde_json::json;

use crate::sets::scene::{Scene, entry, on_both};

on_both!(
    /// A member stays unchanged when its entry moves to another position.
    a_collection_grows_and_shrinks_by_key,
    async |scene: Scene| {
        scene.apply_until_ready(json!([entry("b", "1")])).await?;
        let before = scene.config_map("b").await?;
        scene
            .owner(
                "web",
                json!([entry("a", "1"), entry("b", "1"), entry("c", "1")]),
            )
            .await?;
        scene
            .until_status("web", "three members", |status| status.ready == 3)
            .await?;
        assert_eq!(scene.members().await?.len(), 3);
        scene
            .owner("web", json!([entry("c", "1"), entry("b", "1")]))
            .await?;
        let status = scene
            .until_status("web", "two members", |status| status.objects == 2)
            .await?;
        assert_eq!(status.state, "Ready");
        assert_eq!(scene.members().await?, ["b", "c"]);
        assert_eq!(scene.config_map("b").await?, before);
        scene.world.stop().await
    }
);

on_both!(
    /// A retained member loses the metadata that ties it to the set, and keeps its content.
    a_retained_member_is_released,
    async |scene: Scene| {
        let mut a = entry("a", "1");
        a["onDelete"] = json!("retain");
        scene.owner("web", json!([a, entry("b", "1")])).await?;
        scene.until_state("web", "Ready").await?;
        scene.owner("web", json!([entry("b", "1")])).await?;
        scene
            .until_status("web", "one member", |status| status.objects == 1)
            .await?;
        let kept = scene.config_map("a").await?.unwrap();
        assert_eq!(kept["data"], json!({"text": "1"}));
        assert_eq!(kept["metadata"]["labels"], serde_json::Value::Null);
        let annotations = kept["metadata"]["annotations"].as_object().unwrap();
        assert_eq!(
            Vec::from_iter(annotations.keys()),
            ["configurator.dev/released"]
        );
        scene.world.stop().await
    }
);

on_both!(
    /// A prune is large if it exceeds `maxPrunePercent`.
    a_large_prune_needs_a_confirmation,
    async |scene: Scene| {
        let all = ["a", "b", "c", "d", "e", "f"];
        let entries: Vec<_> = all.iter().map(|name| entry(name, "1")).collect();
        scene.owner("web", json!(entries)).await?;
        scene.until_state("web", "Ready").await?;
        scene.owner("web", json!([entry("a", "1")])).await?;
        let status = scene.until_state("web", "Unconfirmed").await?;
        assert!(status.waiting_for.contains("5 of 6 members"), "{status:?}");
        scene
            .world
            .until_metric("configurator_set_prunes_refused_total", "", 1)
            .await?;
        let (_, change) = status
            .waiting_for
            .split_once("configurator.dev/confirm-prune: ")
            .unwrap();
        let change = change.trim_matches('"').to_owned();
        // A confirmation applies to only one specific change.
        scene.owner("web", json!(entries)).await?;
        scene
            .until_status("web", "six members", |status| status.ready == 6)
            .await?;
        let confirm = async || {
            scene
                .annotate("web", "configurator.dev/confirm-prune", Some(&change))
                .await
        };
        confirm().await?;
        scene.owner("web", json!([entry("b", "1")])).await?;
        scene.until_state("web", "Unconfirmed").await?;
        assert_eq!(scene.members().await?.len(), 6);
        scene.owner("web", json!([entry("a", "1")])).await?;
        scene.until_state("web", "Ready").await?;
        assert_eq!(scene.members().await?, ["a"]);
        scene.world.stop().await
    }
);

on_both!(
    nothing_is_pruned_while_an_entry_waits_or_has_failed,
    async |scene: Scene| {
        scene
            .apply_until_ready(json!([entry("a", "1"), entry("b", "1")]))
            .await?;
        let before = scene.config_map("b").await?;
        for (field, expression, state) in [
            ("readyWhen", "false", "Progressing"),
            ("failedWhen", "true", "Failed"),
        ] {
            let mut a = entry("a", "1");
            a[field] = json!(expression);
            scene.owner("web", json!([a])).await?;
            scene.until_state("web", state).await?;
            assert_eq!(scene.config_map("b").await?, before, "{state}");
        }
        scene.owner("web", json!([entry("a", "1")])).await?;
        scene.until_gone("b").await?;
        scene.world.stop().await
    }
);

on_both!(
    an_empty_set_is_refused_unless_it_is_allowed,
    async |scene: Scene| {
        scene.apply_until_ready(json!([entry("a", "1")])).await?;
        scene.owner("web", json!([])).await?;
        scene.owner("new", json!([])).await?;
        for owner in ["web", "new"] {
            let failure = scene.failure(owner).await?;
            assert!(failure.contains("allow-empty"), "{failure}");
        }
        assert_eq!(scene.members().await?, ["a"]);
        scene
            .owner_of_set("web", json!({"allowEmpty": true}))
            .await?;
        scene.until_gone("a").await?;
        scene.world.stop().await
    }
);
