//! A user abandons a set with an annotation, so that the host stops managing its members.

use kube::api::{Patch, PatchParams};
use serde_json::{Value, json};

use crate::sets::scene::{Scene, entry, on_both};

const ABANDON: &str = "configurator.dev/abandon-set";

on_both!(
    /// The members of an abandoned set lose the metadata that ties them to the set. The host reconciles the set again when the user removes
    /// the annotation.
    the_members_of_an_abandoned_set_remain,
    async |scene: Scene| {
        let mut adopted = entry("a", "1");
        adopted["onExisting"] = json!("adopt");
        let entries = json!([adopted, entry("b", "1")]);
        scene.owner("web", entries.clone()).await?;
        scene.until_state("web", "Ready").await?;
        let before = scene.config_map("a").await?.unwrap();
        scene
            .annotate("web", ABANDON, Some("moved to another team"))
            .await?;
        let failure = scene.failure("web").await?;
        assert!(failure.contains("the set was abandoned"), "{failure}");
        let messages = scene.events("SetAbandoned").await?;
        assert_eq!(
            messages,
            [
                "the set is abandoned, and no member was deleted (moved to another team): the host removed its marks from the members"
            ]
        );
        let after = scene.config_map("a").await?.unwrap();
        assert_eq!(after["metadata"]["uid"], before["metadata"]["uid"]);
        assert_eq!(after["metadata"]["labels"], Value::Null);
        assert!(scene.object_set("web").await?.is_none());

        scene.annotate("web", ABANDON, None).await?;
        scene.until_state("web", "Failed").await?;
        assert_eq!(scene.members().await?, ["a"]);
        scene.annotate("web", ABANDON, Some("once more")).await?;
        scene
            .world
            .until("the set is abandoned again", || async {
                Ok(scene.members().await?.is_empty())
            })
            .await?;
        scene.delete_owner("web").await?;
        scene.until_gone("web").await?;
        assert!(scene.config_map("b").await?.is_some());
        scene.world.stop().await
    }
);

on_both!(
    /// A user can delete an owner whose inventory is damaged. The owner's members remain.
    an_owner_with_a_damaged_inventory_can_be_deleted,
    async |scene: Scene| {
        scene.owner("web", json!([entry("a", "1")])).await?;
        scene.until_state("web", "Ready").await?;
        let set = scene.object_set("web").await?.unwrap();
        let name = set.metadata.name.unwrap();
        let sets = scene.api("configurator.dev/v1alpha1", "ObjectSet").await?;
        let damage = json!({"spec": {"members": []}});
        sets.patch(&name, &PatchParams::default(), &Patch::Merge(&damage))
            .await?;
        let scene = scene.restart().await?;
        let failure = scene.failure("web").await?;
        assert!(
            failure.contains("was changed by something other than a host"),
            "{failure}"
        );
        assert!(failure.contains(ABANDON), "{failure}");
        scene.delete_owner("web").await?;
        scene
            .annotate("web", ABANDON, Some("the inventory was edited"))
            .await?;
        scene.until_gone("web").await?;
        assert!(scene.config_map("a").await?.is_some());
        assert!(sets.get_opt(&name).await?.is_none());
        let messages = scene.events("SetAbandoned").await?;
        assert!(
            messages[0].contains("its members still have its marks"),
            "{messages:?}"
        );
        scene.world.stop().await
    }
);
