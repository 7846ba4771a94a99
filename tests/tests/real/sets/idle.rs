//! The host keeps only a summary of an idle set in memory.

use anyhow::Result;
use serde_json::{Value, json};

use crate::sets::scene::{CONFIG_MAP, Scene, entry, entry_after, on_both};

impl Scene {
    /// Declares the Configurator so that a set is idle after a second.
    async fn with_idle_sets(&self) -> Result<()> {
        let change = |object: &mut Value| object["spec"]["sets"]["idleAfter"] = json!("1s");
        self.configure(change).await
    }

    /// Waits until `sets` sets are idle.
    async fn until_idle(&self, sets: u64) -> Result<()> {
        let description = format!("{sets} sets are idle");
        self.world
            .until(&description, || async {
                Ok(self.world.metric_sum("configurator_idle_sets", "") == sets)
            })
            .await
    }

    /// Waits until more than `before` runs have ended.
    async fn until_runs(&self, before: u64) -> Result<()> {
        self.world
            .until("another run has ended", || async {
                Ok(self.world.metric_sum("configurator_runs_total", "") > before)
            })
            .await
    }
}

on_both!(
    /// A run of an idle set that changes nothing sends no request. A run that a member triggers reads the inventory and that member.
    an_idle_set_reads_only_changed_members,
    async |scene: Scene| {
        scene.with_idle_sets().await?;
        let entries = json!([
            entry("a", "1"),
            entry_after("b", "1", &["a"]),
            entry_after("c", "1", &["b"])
        ]);
        scene.owner("web", entries.clone()).await?;
        scene.until_state("web", "Ready").await?;
        scene.until_idle(1).await?;
        let count = || {
            (
                scene.world.metric_sum("configurator_runs_total", ""),
                scene.world.metric_sum("configurator_requests_total", ""),
            )
        };

        let (runs, requests) = count();
        scene.annotate("web", "touched", Some("yes")).await?;
        scene.until_runs(runs).await?;
        // The inventory records the owner's new digest.
        scene.until_idle(1).await?;
        assert_eq!(
            scene.world.metric_sum("configurator_requests_total", ""),
            requests
        );

        // Another client's label is not drift, but the host must check the entry to know that.
        let (runs, requests) = count();
        scene
            .patch_externally(
                "v1",
                "ConfigMap",
                "a",
                json!({"metadata": {"labels": {"theirs": "yes"}}}),
            )
            .await?;
        scene.until_runs(runs).await?;
        scene.until_idle(1).await?;
        assert_eq!(
            scene.world.metric_sum("configurator_requests_total", ""),
            requests + 1
        );
        assert_eq!(
            scene.config_map("a").await?.unwrap()["metadata"]["labels"]["theirs"],
            "yes"
        );

        let (runs, requests) = count();
        scene
            .patch_externally("v1", "ConfigMap", "b", json!({"data": {"text": "mine"}}))
            .await?;
        scene
            .world
            .until("b is repaired", || async {
                Ok(scene.config_map("b").await?.unwrap()["data"]["text"] == "1")
            })
            .await?;
        scene.until_runs(runs).await?;
        scene.until_idle(1).await?;
        // Expect a read, a read of the field managers, a write that conflicts with the other manager, and one that reclaims the field.
        assert_eq!(
            scene.world.metric_sum("configurator_requests_total", ""),
            requests + 4
        );
        assert_eq!(scene.events("DriftRepaired").await?.len(), 1);
        scene.world.stop().await
    }
);

on_both!(
    /// The host recreates deleted members, writes changed entries, and deletes members with their owner.
    an_idle_set_is_reconciled_like_any_other,
    async |scene: Scene| {
        scene.with_idle_sets().await?;
        scene
            .owner(
                "web",
                json!([entry("a", "1"), entry_after("b", "1", &["a"])]),
            )
            .await?;
        scene.until_state("web", "Ready").await?;
        scene.until_idle(1).await?;
        let before = scene.config_map("b").await?.unwrap();
        let maps = scene.api("v1", "ConfigMap").await?;
        maps.delete("b", &kube::api::DeleteParams::default())
            .await?;
        scene
            .world
            .until("b is created again", || async {
                let object = scene.config_map("b").await?;
                Ok(object
                    .is_some_and(|object| object["metadata"]["uid"] != before["metadata"]["uid"]))
            })
            .await?;
        scene.until_idle(1).await?;
        scene
            .owner("web", json!([entry("a", "2"), entry("c", "1")]))
            .await?;
        scene
            .world
            .until("the change is applied", || async {
                Ok(scene.members().await?.len() == 2 && scene.config_map("b").await?.is_none())
            })
            .await?;
        assert_eq!(scene.config_map("a").await?.unwrap()["data"]["text"], "2");
        scene.until_state("web", "Ready").await?;
        scene.until_idle(1).await?;
        // A suspended set is not idle, and the host does not repair its members.
        scene.suspend("web", true).await?;
        scene
            .patch_externally("v1", "ConfigMap", "a", json!({"data": {"text": "mine"}}))
            .await?;
        scene.suspend("web", false).await?;
        scene
            .until_field(CONFIG_MAP, "a", "/data/text", json!("2"))
            .await?;
        scene.until_state("web", "Ready").await?;
        scene.until_idle(1).await?;
        scene.delete_owner("web").await?;
        scene.until_gone("web").await?;
        assert_eq!(scene.members().await?, [""; 0]);
        scene
            .world
            .until_metric("configurator_idle_sets", "", 0)
            .await?;
        scene.world.stop().await
    }
);

on_both!(
    /// A member triggers a run of the set when a change of its status or content makes it unready.
    an_idle_set_notices_that_a_member_is_not_ready,
    async |scene: Scene| {
        scene.with_idle_sets().await?;
        scene.define_things().await?;
        let thing = json!({"name": "thing", "readyWhen": "object.status.up == true", "object": {
            "apiVersion": "sets.example/v1", "kind": "Thing", "metadata": {"name": "thing"}, "spec": {"size": 1},
        }});
        scene.owner("web", json!([thing])).await?;
        scene.until_reason("web", "object.status.up").await?;
        let up = |is_up: bool, round: u32| json!({"up": is_up, "round": round});
        scene
            .set_status("sets.example/v1", "Thing", "thing", up(true, 1))
            .await?;
        scene.until_state("web", "Ready").await?;
        scene.until_idle(1).await?;
        // A status change that leaves the member ready has no effect.
        let runs = scene.world.metric_sum("configurator_runs_total", "");
        scene
            .set_status("sets.example/v1", "Thing", "thing", up(true, 2))
            .await?;
        scene
            .set_status("sets.example/v1", "Thing", "thing", up(false, 3))
            .await?;
        scene.until_state("web", "Progressing").await?;
        scene
            .world
            .until_metric("configurator_idle_sets", "", 0)
            .await?;
        // The host counts a run after the run has published the status.
        scene.until_runs(runs).await?;
        scene
            .set_status("sets.example/v1", "Thing", "thing", up(true, 4))
            .await?;
        scene.until_state("web", "Ready").await?;
        scene.until_idle(1).await?;
        scene.world.stop().await
    }
);
