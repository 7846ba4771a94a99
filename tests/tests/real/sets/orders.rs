//! Independent entries, and orderings other than dependency order.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use configurator_core::request::KubernetesVerb;
use configurator_resource::object_set::ObjectSet;
use configurator_tests::gate::GateMode;
use ring::hmac;
use serde_json::{Value, json};

use crate::sets::scene::{Scene, entry, entry_after, on_both};

/// Returns an entry for a ConfigMap that is ready once another client sets its `mark` to its text.
fn entry_awaiting_mark(name: &str, text: &str) -> Value {
    let mut entry = entry(name, text);
    entry["readyWhen"] = json!("object.data.mark == object.data.text");
    entry
}

async fn mark(scene: &Scene, name: &str, text: &str) -> anyhow::Result<()> {
    scene
        .patch_externally("v1", "ConfigMap", name, json!({"data": {"mark": text}}))
        .await
}

async fn is_terminating(scene: &Scene, name: &str) -> anyhow::Result<bool> {
    let found = scene.config_map(name).await?;
    Ok(found.is_none_or(|found| found["metadata"].get("deletionTimestamp").is_some()))
}

on_both!(
    /// Independent entries do not wait for one another. With a concurrency of 1, the host writes them in order.
    input_order_breaks_ties_between_independent_entries,
    async |scene: Scene| {
        scene
            .configure(|object| object["spec"]["concurrency"] = json!(1))
            .await?;
        let set = json!([
            entry("c", "1"),
            entry_awaiting_mark("b", "1"),
            entry("a", "1"),
            entry_after("d", "1", &["b"])
        ]);
        scene.owner("web", set).await?;
        scene.until_reason("web", "waits for b: ").await?;
        assert_eq!(scene.members().await?, ["c", "b", "a"]);
        mark(&scene, "b", "1").await?;
        scene.until_state("web", "Ready").await?;
        scene.world.stop().await
    }
);

on_both!(
    independent_entries_are_written_concurrently_up_to_the_limit,
    async |scene: Scene| {
        const DEFAULT_CONCURRENCY: u64 = 4;
        let (scene, writes) = scene
            .with_gate(KubernetesVerb::Apply, GateMode::Held)
            .await?;
        let entries = (0..10).map(|number| entry(&format!("m{number}"), "1"));
        scene.owner("web", entries.collect()).await?;
        writes.arrivals(DEFAULT_CONCURRENCY).await;
        // During this round trip, any excess request would reach the gate.
        assert!(scene.object_set("web").await?.is_some());
        assert_eq!(writes.arrived(), DEFAULT_CONCURRENCY);
        writes.set(GateMode::Open);
        scene.until_state("web", "Ready").await?;
        scene.world.stop().await
    }
);

on_both!(
    /// With a concurrency of 1, a second owner becomes ready while the first one waits.
    a_waiting_set_holds_no_concurrency_slot,
    async |scene: Scene| {
        scene
            .configure(|object| object["spec"]["concurrency"] = json!(1))
            .await?;
        scene
            .owner("first", json!([entry_awaiting_mark("a", "1")]))
            .await?;
        scene.until_reason("first", "object.data.mark").await?;
        scene.owner("second", json!([entry("b", "1")])).await?;
        scene.until_state("second", "Ready").await?;
        mark(&scene, "a", "1").await?;
        scene.until_state("first", "Ready").await?;
        scene.world.stop().await
    }
);

on_both!(
    /// Creation, update and deletion each have their own order.
    creation_update_and_deletion_follow_their_own_orders,
    async |scene: Scene| {
        let set = |text: &str| {
            json!({
                "entries": [entry_awaiting_mark("a", text), entry_awaiting_mark("b", text)],
                "provision": [["a"], ["b"]], "update": [["b"], ["a"]], "terminate": [["a"], ["b"]],
            })
        };
        scene.owner_of_set("web", set("1")).await?;
        scene.until_reason("web", "waits for a: ").await?;
        assert!(scene.config_map("b").await?.is_none());
        mark(&scene, "a", "1").await?;
        scene
            .until_status("web", "b is created", |status| {
                status.ready == 1 && status.waiting_for.contains("/b:")
            })
            .await?;
        mark(&scene, "b", "1").await?;
        scene.until_state("web", "Ready").await?;

        scene.owner_of_set("web", set("2")).await?;
        scene.until_reason("web", "waits for b: ").await?;
        assert_eq!(scene.config_map("b").await?.unwrap()["data"]["text"], "2");
        assert_eq!(scene.config_map("a").await?.unwrap()["data"]["text"], "1");
        mark(&scene, "b", "2").await?;
        scene
            .until_status("web", "a is changed", |status| {
                status.waiting_for.contains("/a:")
            })
            .await?;
        mark(&scene, "a", "2").await?;
        scene.until_state("web", "Ready").await?;

        scene.hold("a", true).await?;
        scene.delete_owner("web").await?;
        scene
            .until_reason("web", "waits for the deletion of ")
            .await?;
        assert!(is_terminating(&scene, "a").await? && !is_terminating(&scene, "b").await?);
        scene.hold("a", false).await?;
        scene.until_gone("web").await?;
        scene.world.stop().await
    }
);

on_both!(
    /// A member that another client is deleting blocks the members that follow it in the deletion order.
    a_terminating_member_blocks_later_deletions,
    async |scene: Scene| {
        scene
            .owner(
                "web",
                json!([
                    entry("a", "1"),
                    entry_after("b", "1", &["a"]),
                    entry("c", "1")
                ]),
            )
            .await?;
        scene.until_state("web", "Ready").await?;
        scene.hold("b", true).await?;
        let api = scene.api("v1", "ConfigMap").await?;
        api.delete("b", &kube::api::DeleteParams::default()).await?;
        scene
            .until_status("web", "b is terminating", |status| status.state != "Ready")
            .await?;
        scene.delete_owner("web").await?;
        scene.until_gone("c").await?;
        assert!(!is_terminating(&scene, "a").await?);
        scene.hold("b", false).await?;
        scene.until_gone("web").await?;
        assert_eq!(scene.members().await?, [""; 0]);
        scene.world.stop().await
    }
);

on_both!(
    /// Once the current entries are ready, the host deletes the members that a handler no longer returns, and their dependents.
    an_omitted_member_and_its_dependents_are_pruned_last,
    async |scene: Scene| {
        scene
            .owner(
                "web",
                json!([
                    entry("a", "1"),
                    entry_after("b", "1", &["a"]),
                    entry("c", "1")
                ]),
            )
            .await?;
        scene.until_state("web", "Ready").await?;
        scene
            .owner(
                "web",
                json!([entry("c", "1"), entry_awaiting_mark("d", "1")]),
            )
            .await?;
        scene
            .until_status("web", "d is created", |status| {
                status.waiting_for.contains("/d:")
            })
            .await?;
        assert!(!is_terminating(&scene, "a").await? && !is_terminating(&scene, "b").await?);
        mark(&scene, "d", "1").await?;
        scene
            .until_status("web", "two members", |status| status.objects == 2)
            .await?;
        assert_eq!(scene.members().await?, ["c", "d"]);
        scene.world.stop().await
    }
);

on_both!(
    a_prune_runs_in_reverse_order_and_waits_for_absence,
    async |scene: Scene| {
        scene
            .apply_until_ready(json!([
                entry("a", "1"),
                entry_after("b", "1", &["a"]),
                entry("c", "1")
            ]))
            .await?;
        scene.hold("b", true).await?;
        scene.owner("web", json!([entry("c", "1")])).await?;
        scene
            .until_reason("web", "waits for the deletion of ")
            .await?;
        assert!(is_terminating(&scene, "b").await? && !is_terminating(&scene, "a").await?);
        scene.hold("b", false).await?;
        scene.until_gone("a").await?;
        assert!(scene.config_map("b").await?.is_none());
        scene.world.stop().await
    }
);

on_both!(
    many_roots_and_an_empty_graph_are_valid,
    async |scene: Scene| {
        scene
            .owner(
                "web",
                json!([entry("a", "1"), entry("b", "1"), entry("c", "1")]),
            )
            .await?;
        scene
            .until_status("web", "all members are ready", |status| status.ready == 3)
            .await?;
        scene
            .owner_of_set("web", json!({"allowEmpty": true}))
            .await?;
        scene
            .until_status("web", "the set is empty", |status| {
                status.state == "Ready" && status.objects == 0
            })
            .await?;
        assert!(scene.members().await?.is_empty());
        scene.world.stop().await
    }
);

on_both!(
    /// If the host knew the wave of `b` (its position in the deletion order), it would delete `b` before `a`.
    a_member_without_a_known_order_is_deleted_last,
    async |scene: Scene| {
        scene
            .owner(
                "web",
                json!([entry("a", "1"), entry_after("b", "1", &["a"])]),
            )
            .await?;
        scene.until_state("web", "Ready").await?;
        // The handler returns no set from now on, so nothing restores the wave.
        scene
            .configure(|object| object["spec"]["parameters"] = json!({}))
            .await?;
        let scene = scene.restart().await?;
        let mut set = scene.object_set("web").await?.unwrap();
        set.spec
            .members
            .iter_mut()
            .find(|member| member.name == "b")
            .unwrap()
            .wave = None;
        store_sealed(&scene, set).await?;
        scene.hold("a", true).await?;
        scene.delete_owner("web").await?;
        scene
            .world
            .until("a is being deleted", || is_terminating(&scene, "a"))
            .await?;
        assert!(scene.config_map("b").await?.is_some() && !is_terminating(&scene, "b").await?);
        scene.hold("a", false).await?;
        scene.until_gone("web").await?;
        assert!(scene.members().await?.is_empty());
        scene.world.stop().await
    }
);

/// Stores an edited inventory with a valid seal (a keyed checksum), as if a host had written it.
async fn store_sealed(scene: &Scene, mut set: ObjectSet) -> anyhow::Result<()> {
    let key = scene
        .world
        .secrets
        .get("configurator.dev/state-key")
        .await
        .unwrap()
        .unwrap();
    let key = URL_SAFE_NO_PAD.decode(key.value.read::<String>()?)?;
    let name = set.metadata.name.unwrap();
    set.spec.seal.clear();
    let text = serde_json::to_string(&(&scene.name, &name, &set.spec))?;
    let mut seal = hmac::Context::with_key(&hmac::Key::new(hmac::HMAC_SHA256, &key));
    for part in ["inventory", &text] {
        seal.update(&(part.len() as u64).to_be_bytes());
        seal.update(part.as_bytes());
    }
    set.spec.seal = URL_SAFE_NO_PAD.encode(seal.sign());
    scene
        .patch_externally(
            "configurator.dev/v1alpha1",
            "ObjectSet",
            &name,
            json!({"spec": set.spec}),
        )
        .await
}
