//! Deleting a Configurator that has sets.

use anyhow::Result;
use configurator_resource::ClusterConfigurator;
use k8s_openapi::api::core::v1::Event;
use kube::api::{Api, DeleteParams, ListParams, Patch, PatchParams};
use serde_json::{Value, json};

use crate::sets::machines::declare_creating_machine;
use crate::sets::scene::{Scene, entry, entry_after, on_both};

/// Changes `spec.deletion.sets` of the Configurator.
pub async fn set_deletion_policy(scene: &Scene, policy: &str) -> Result<()> {
    let api: Api<ClusterConfigurator> = Api::all(scene.world.client.clone());
    let patch = json!({"spec": {"deletion": {"sets": policy}}});
    api.patch(&scene.name, &PatchParams::default(), &Patch::Merge(&patch))
        .await?;
    Ok(())
}

pub async fn delete_configurator(scene: &Scene) -> Result<()> {
    let api: Api<ClusterConfigurator> = Api::all(scene.world.client.clone());
    api.delete(&scene.name, &DeleteParams::default()).await?;
    Ok(())
}

pub async fn until_configurator_is_gone(scene: &Scene) -> Result<()> {
    let api: Api<ClusterConfigurator> = Api::all(scene.world.client.clone());
    let gone = scene.world.until("the Configurator is gone", || async {
        Ok(api.get_opt(&scene.name).await?.is_none())
    });
    if let Err(error) = gone.await {
        let sets = [
            scene.object_set("web").await?,
            scene.object_set("db").await?,
        ];
        return Err(error.context(format!("{sets:?}, {:?}", scene.world.report())));
    }
    Ok(())
}

/// Waits for Events about remaining sets and returns their messages.
async fn remaining_set_events(scene: &Scene) -> Result<Vec<String>> {
    let api: Api<Event> = Api::namespaced(scene.world.client.clone(), "default");
    let messages = || async {
        let events = api.list(&ListParams::default()).await?.items.into_iter();
        let matching = events.filter(|event| {
            event.involved_object.name.as_ref() == Some(&scene.name)
                && event.reason.as_deref() == Some("SetsRemain")
        });
        anyhow::Ok(
            matching
                .filter_map(|event| event.message)
                .collect::<Vec<_>>(),
        )
    };
    let has_event = || async { Ok(!messages().await?.is_empty()) };
    scene.world.until("an Event SetsRemain", has_event).await?;
    messages().await
}

/// Checks that an owner has neither a set nor a finalizer.
async fn assert_released(scene: &Scene, owner: &str) -> Result<()> {
    let object = scene.config_map(owner).await?.unwrap();
    assert_eq!(object["metadata"]["finalizers"], Value::Null);
    assert_eq!(object["metadata"]["deletionTimestamp"], Value::Null);
    assert!(scene.object_set(owner).await?.is_none());
    Ok(())
}

on_both!(
    /// With `Delete`, the host deletes the members of each set in reverse order, even after a restart. The owners remain.
    members_are_deleted_in_order,
    async |scene: Scene| {
        scene
            .owner(
                "web",
                json!([entry("a", "1"), entry_after("b", "1", &["a"])]),
            )
            .await?;
        scene.owner("db", json!([entry("c", "1")])).await?;
        scene.owner("none", json!([])).await?;
        scene.until_state("web", "Ready").await?;
        scene.until_state("db", "Ready").await?;
        // Another client's finalizer holds the member that the host deletes first.
        scene.hold("b", true).await?;
        set_deletion_policy(&scene, "Delete").await?;
        delete_configurator(&scene).await?;
        scene
            .until_reason("web", "finalizers are not complete")
            .await?;
        assert!(
            scene.config_map("a").await?.unwrap()["metadata"]
                .get("deletionTimestamp")
                .is_none()
        );
        let scene = scene.restart().await?;
        scene.until_gone("c").await?;
        scene.hold("b", false).await?;
        until_configurator_is_gone(&scene).await?;
        assert_eq!(scene.members().await?, [""; 0]);
        for owner in ["web", "db", "none"] {
            assert_released(&scene, owner).await?;
        }
        assert_eq!(scene.world.config.scan("sets/").await.unwrap(), []);
        scene.world.stop().await
    }
);

on_both!(
    /// By default, a Configurator with sets remains and reports why. A different value of `spec.deletion.sets` takes effect immediately.
    a_configurator_with_sets_stays_until_another_policy_is_chosen,
    async |scene: Scene| {
        scene.owner("web", json!([entry("a", "1")])).await?;
        scene.until_state("web", "Ready").await?;
        delete_configurator(&scene).await?;
        let remaining = remaining_set_events(&scene).await?;
        assert!(
            remaining[0].contains("it stays until their owners are deleted"),
            "{remaining:?}"
        );
        // The host reconciles the Configurator's sets as before.
        scene
            .owner("web", json!([entry("a", "2"), entry("b", "1")]))
            .await?;
        scene
            .until_status("web", "b is ready", |status| {
                status.objects == 2 && status.ready == 2
            })
            .await?;
        set_deletion_policy(&scene, "Orphan").await?;
        until_configurator_is_gone(&scene).await?;
        assert_eq!(scene.members().await?, [""; 0]);
        let member = scene.config_map("a").await?.unwrap();
        assert_eq!(member["data"]["text"], "2");
        assert_eq!(member["metadata"]["ownerReferences"], Value::Null);
        assert!(scene.config_map("b").await?.is_some());
        assert_released(&scene, "web").await?;
        scene.world.stop().await
    }
);

on_both!(
    /// The host deletes the set of a machine regardless of its object's phase.
    sets_of_machines_are_also_deleted,
    async |scene: Scene| {
        declare_creating_machine(&scene, Some("root")).await?;
        scene
            .owner(
                "web",
                json!([entry("a", "1"), entry_after("b", "1", &["a"])]),
            )
            .await?;
        scene.until_state("web", "Ready").await?;
        set_deletion_policy(&scene, "Delete").await?;
        delete_configurator(&scene).await?;
        until_configurator_is_gone(&scene).await?;
        assert_eq!(scene.members().await?, [""; 0]);
        assert_released(&scene, "web").await?;
        scene.world.stop().await
    }
);

on_both!(
    /// When a user removes `spec.sets`, the previous generation keeps reconciling the existing sets. The removal takes effect after the
    /// user deletes their owners.
    removing_spec_sets_waits_until_the_owners_are_deleted,
    async |scene: Scene| {
        scene.owner("web", json!([entry("a", "1")])).await?;
        scene.until_state("web", "Ready").await?;
        let api: Api<ClusterConfigurator> = Api::all(scene.world.client.clone());
        let patch = json!({"spec": {"sets": null}});
        let changed = api
            .patch(&scene.name, &PatchParams::default(), &Patch::Merge(&patch))
            .await?;
        let message = || async {
            let status = api.get(&scene.name).await?.status.unwrap_or_default();
            let condition = status
                .conditions
                .into_iter()
                .find(|condition| condition.reason == "SetsRemain");
            anyhow::Ok(
                condition
                    .map(|condition| condition.message)
                    .unwrap_or_default(),
            )
        };
        scene
            .world
            .until("the change is refused", || async {
                Ok(message().await?.contains("`spec.sets` is missing"))
            })
            .await?;
        assert!(
            message().await?.contains("the set of ConfigMap "),
            "{}",
            message().await?
        );
        scene.owner("web", json!([entry("a", "2")])).await?;
        scene
            .world
            .until("the previous generation keeps running", || async {
                Ok(scene.config_map("a").await?.unwrap()["data"]["text"] == "2")
            })
            .await?;
        scene.delete_owner("web").await?;
        scene.until_gone("web").await?;
        assert_eq!(scene.members().await?, [""; 0]);
        scene
            .world
            .until("the change takes effect", || async {
                let status = api.get(&scene.name).await?.status.unwrap_or_default();
                let ready = status
                    .conditions
                    .iter()
                    .find(|condition| condition.type_ == "Ready");
                Ok(ready.is_some_and(|ready| {
                    ready.status == "True"
                        && ready.observed_generation == changed.metadata.generation
                }))
            })
            .await?;
        scene.world.stop().await
    }
);

#[tokio::test(start_paused = true)]
async fn no_deletion_waits_for_the_backoff_of_a_rejected_apply() -> Result<()> {
    let scene = Scene::embedded("rejected").await?;
    let retry = json!({"initialDelay": "1h", "maxDelay": "1h"});
    scene
        .configure(|object| object["spec"]["retry"] = retry)
        .await?;
    set_deletion_policy(&scene, "Delete").await?;
    for (owner, name) in [("pruned", "a"), ("web", "b"), ("db", "c")] {
        let mut member = entry(name, "1");
        scene.owner(owner, json!([member])).await?;
        scene.until_state(owner, "Ready").await?;
        member["object"]["data"]["no key"] = json!("2");
        scene.owner(owner, json!([member])).await?;
        scene.until_reason(owner, "is invalid").await?;
    }
    scene.owner("pruned", json!([entry("d", "1")])).await?;
    scene.until_gone("a").await?;
    scene.delete_owner("web").await?;
    scene.until_gone("b").await?;
    delete_configurator(&scene).await?;
    scene.until_gone("c").await?;
    until_configurator_is_gone(&scene).await
}
