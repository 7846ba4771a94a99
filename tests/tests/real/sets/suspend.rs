//! A user suspends and resumes sets.

use serde_json::json;

use crate::sets::scene::{Scene, entry, on_both};

on_both!(
    /// The host does not change the members of a suspended set. It repairs them when a user resumes the set.
    a_suspended_set_is_left_alone,
    async |scene: Scene| {
        scene.owner("web", json!([entry("a", "1")])).await?;
        scene.until_state("web", "Ready").await?;
        scene.suspend("web", true).await?;
        let status = scene.until_state("web", "Suspended").await?;
        assert_eq!(
            (
                status.waiting_for.as_str(),
                status.conditions[0].status.as_str()
            ),
            ("", "True")
        );
        let changed = json!({"data": {"text": "mine"}});
        scene
            .patch_externally("v1", "ConfigMap", "a", changed)
            .await?;
        scene
            .owner("web", json!([entry("a", "1"), entry("b", "1")]))
            .await?;
        // Once the host has seen the new entry, it has also seen the earlier change.
        scene
            .until_status("web", "b is pending", |status| status.members.len() == 2)
            .await?;
        assert_eq!(
            scene.config_map("a").await?.unwrap()["data"]["text"],
            "mine"
        );
        assert!(scene.config_map("b").await?.is_none());
        scene.suspend("web", false).await?;
        scene.until_state("web", "Ready").await?;
        assert_eq!(scene.config_map("a").await?.unwrap()["data"]["text"], "1");
        assert!(scene.config_map("b").await?.is_some());
        scene.world.stop().await
    }
);

on_both!(
    /// The deletion of an owner with a suspended set waits until a user resumes the set.
    a_suspended_set_is_not_deleted,
    async |scene: Scene| {
        scene.owner("web", json!([entry("a", "1")])).await?;
        scene.until_state("web", "Ready").await?;
        scene.suspend("web", true).await?;
        scene.delete_owner("web").await?;
        scene
            .until_status("web", "the deletion waits", |status| {
                status.waiting_for.contains("suspend-set")
            })
            .await?;
        let scene = scene.restart().await?;
        assert!(scene.config_map("a").await?.is_some());
        scene.suspend("web", false).await?;
        scene.until_gone("web").await?;
        assert_eq!(scene.members().await?, [""; 0]);
        scene.world.stop().await
    }
);
