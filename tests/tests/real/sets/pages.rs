//! Desired sets whose inventory has several pages. The inventory lists the members of a set, and each page is one `ObjectSet`.

use std::time::Duration;

use configurator_resource::object_set::ObjectSet;
use kube::ResourceExt as _;
use kube::api::{Api, DeleteParams, ListParams};
use serde_json::{Value, json};

use crate::sets::scene::{Scene, entry, on_both};

/// The number of entries. They do not fit on one inventory page.
const ENTRIES: usize = 620;
/// The timeout for a change to [`ENTRIES`] members. The change takes thousands of requests, and other tests use the same server.
const WAIT_TIMEOUT: Duration = Duration::from_mins(5);

on_both!(
    /// The host creates, shrinks and deletes a large set, across a restart.
    a_large_set_has_several_pages,
    async |mut scene: Scene| {
        scene.world.wait_timeout = WAIT_TIMEOUT;
        scene
            .configure(|object| object["spec"]["sets"] = json!({"maxPrunePercent": 100}))
            .await?;
        scene.owner("web", entries(0, ENTRIES)).await?;
        scene
            .until_status("web", "all are ready", |status| {
                status.ready as usize == ENTRIES
            })
            .await?;
        assert_eq!(pages(&scene).await?, [500, ENTRIES - 500]);
        let scene = scene.restart().await?;
        // Replace most members of the first page.
        scene.owner("web", entries(300, ENTRIES + 20)).await?;
        let expected = ENTRIES + 20 - 300;
        scene
            .until_status("web", "some members are replaced", |status| {
                status.state == "Ready" && status.objects as usize == expected
            })
            .await?;
        assert_eq!(pages(&scene).await?.iter().sum::<usize>(), expected);
        assert_eq!(scene.members().await?.len(), expected);
        scene.delete_owner("web").await?;
        scene.until_gone("web").await?;
        assert_eq!(pages(&scene).await?, [0; 0]);
        assert_eq!(scene.members().await?, [""; 0]);
        assert_eq!(scene.world.config.scan("sets/").await.unwrap(), []);
        scene.world.stop().await
    }
);

on_both!(
    /// The host detects a page that another client has deleted.
    a_lost_page_blocks_the_set,
    async |mut scene: Scene| {
        scene.world.wait_timeout = WAIT_TIMEOUT;
        scene.owner("web", entries(0, ENTRIES)).await?;
        scene
            .until_status("web", "all are ready", |status| {
                status.ready as usize == ENTRIES
            })
            .await?;
        let name = scene.object_set("web").await?.unwrap().name_any();
        let second = format!("{name}-1");
        let no_finalizers = json!({"metadata": {"finalizers": null}});
        scene
            .patch_externally(
                "configurator.dev/v1alpha1",
                "ObjectSet",
                &second,
                no_finalizers,
            )
            .await?;
        let sets = scene.api("configurator.dev/v1alpha1", "ObjectSet").await?;
        sets.delete(&second, &DeleteParams::default()).await?;
        let scene = scene.restart().await?;
        scene.owner("web", entries(0, 1)).await?;
        let failure = scene.failure("web").await?;
        assert!(
            failure.contains(&format!("{second} is missing")),
            "{failure}"
        );
        assert_eq!(scene.members().await?.len(), ENTRIES);
        scene.world.stop().await
    }
);

on_both!(
    /// The host refuses the whole set if the set is larger than its Configurator allows.
    a_set_of_too_many_entries_is_refused,
    async |scene: Scene| {
        scene
            .configure(|object| object["spec"]["sets"] = json!({"maxEntries": 2}))
            .await?;
        scene.owner("web", entries(0, 3)).await?;
        let failure = scene.failure("web").await?;
        assert!(
            failure.ends_with("the set has 3 entries; spec.sets.maxEntries allows 2"),
            "{failure}"
        );
        assert_eq!(scene.members().await?, [""; 0]);
        scene.world.stop().await
    }
);

on_both!(
    /// The set exceeds `limits.outputSize` before the host counts its entries.
    the_default_limits_refuse_20_000_objects_before_any_write,
    async |scene: Scene| {
        let template = entry("part-{number}", "1")["object"].to_string();
        let script = json!({"desiredCopies": {"template": template, "countAt": "/data/set"}});
        scene
            .configure(|object| object["spec"]["parameters"]["root"] = script)
            .await?;
        scene.owner_of_set("web", json!(20_000)).await?;
        let failure = scene.failure("web").await?;
        assert!(
            failure.contains("limits.outputSize allows 1048576"),
            "{failure}"
        );
        assert_eq!(scene.members().await?, [""; 0]);
        assert_eq!(pages(&scene).await?, [0; 0]);
        scene.world.stop().await
    }
);

fn entries(from: usize, to: usize) -> Value {
    (from..to)
        .map(|index| entry(&format!("part-{index}"), "1"))
        .collect()
}

/// Returns the number of members on each page.
async fn pages(scene: &Scene) -> anyhow::Result<Vec<usize>> {
    let api: Api<ObjectSet> = Api::namespaced(scene.world.client.clone(), &scene.name);
    let mut sets = api.list(&ListParams::default()).await?.items;
    sets.sort_by_key(|set| set.name_any());
    Ok(sets.iter().map(|set| set.spec.members.len()).collect())
}
