//! A Configurator in the short form leaves its members, and its successor takes them back.

use anyhow::Result;
use serde_json::{Value, json};

use super::configurator_deletion::{
    delete_configurator, set_deletion_policy, until_configurator_is_gone,
};
use super::scene::{Scene, entry, on_both};
use super::stores::{key, secret};

const NOTE: &str = "configurator.dev/released";

fn shorten(manifest: &mut Value) {
    let spec = manifest["spec"].as_object_mut().unwrap();
    spec.retain(|name, _| !matches!(&**name, "capabilities" | "sets"));
    spec.insert(
        "manages".into(),
        json!([{"apiVersion": "v1", "kind": "ConfigMap"}, {"apiVersion": "v1", "kind": "Secret"}]),
    );
}

async fn uninstall(scene: &Scene) -> Result<()> {
    delete_configurator(scene).await?;
    until_configurator_is_gone(scene).await
}

on_both!(
    /// Changing the form writes no member. A successor repairs the members, keeps the fields of others, and deletes them with their owner.
    a_successor_continues,
    async |scene: Scene| {
        let once = |text: &str| {
            let mut once = entry("once", text);
            once["onExisting"] = json!("createOnly");
            once
        };
        scene
            .owner("web", json!([entry("a", "1"), once("1")]))
            .await?;
        scene.until_state("web", "Ready").await?;
        let before = scene.config_map("a").await?.unwrap();
        scene.configure(shorten).await?;
        scene
            .owner("web", json!([entry("a", "1"), once("2"), entry("b", "1")]))
            .await?;
        scene
            .until_status("web", "b is ready", |status| status.ready == 3)
            .await?;
        assert_eq!(scene.config_map("a").await?.unwrap(), before);

        uninstall(&scene).await?;
        assert_eq!(scene.members().await?, [""; 0]);
        let edit = json!({"data": {"text": "edited", "other": "kept"}});
        scene.patch_externally("v1", "ConfigMap", "a", edit).await?;
        scene.configure(shorten).await?;
        scene.until_state("web", "Ready").await?;
        assert_eq!(scene.members().await?.len(), 3);
        for (name, data) in [
            ("a", json!({"text": "1", "other": "kept"})),
            ("once", json!({"text": "1"})),
        ] {
            let member = scene.config_map(name).await?.unwrap();
            assert_eq!(member["data"], data);
            assert_eq!(member["metadata"]["annotations"].get(NOTE), None);
        }
        assert_eq!(
            scene.config_map("a").await?.unwrap()["metadata"]["uid"],
            before["metadata"]["uid"]
        );
        scene.delete_owner("web").await?;
        for name in ["a", "b", "once"] {
            scene.until_gone(name).await?;
        }
        scene.world.stop().await
    }
);

on_both!(
    /// Neither another owner nor a copy of a released member counts.
    nothing_else_is_adopted,
    async |scene: Scene| {
        scene.configure(shorten).await?;
        scene.owner("web", json!([entry("a", "1")])).await?;
        scene.until_state("web", "Ready").await?;
        uninstall(&scene).await?;
        let annotations = scene.config_map("a").await?.unwrap()["metadata"]["annotations"].take();
        assert!(annotations[NOTE].is_string());
        let metadata = json!({"name": "copy", "namespace": scene.name, "annotations": annotations});
        scene
            .world
            .apply(&json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata}))
            .await?;
        scene.owner("web", json!([entry("copy", "2")])).await?;
        scene.owner("other", json!([entry("a", "2")])).await?;
        scene.world.apply(&scene.declaration(shorten)).await?;
        for owner in ["web", "other"] {
            scene
                .until_reason(owner, "exists and belongs to no set")
                .await?;
        }
        assert_eq!(scene.config_map("a").await?.unwrap()["data"]["text"], "1");
        scene.world.stop().await
    }
);

on_both!(
    /// A generated secret keeps its value, and a key that has lost its entry goes.
    keys_and_secrets_return_too,
    async |scene: Scene| {
        scene.with_stores().await?;
        let stay = [key(&scene, "k", "1"), secret(&scene, "s")];
        scene
            .owner("web", json!([stay[0], stay[1], key(&scene, "old", "1")]))
            .await?;
        scene.until_state("web", "Ready").await?;
        let generated = scene.secret("s").await?;
        set_deletion_policy(&scene, "Keep").await?;
        uninstall(&scene).await?;
        scene.owner("web", json!(stay)).await?;
        scene.with_stores().await?;
        scene.until_state("web", "Ready").await?;
        scene.until_value("old", None).await?;
        assert_eq!(scene.secret("s").await?, generated);
        scene.delete_owner("web").await?;
        scene.until_value("k", None).await?;
        assert_eq!(
            scene
                .world
                .config
                .scan(&format!("retained/_kept/{}/", scene.name))
                .await?,
            []
        );
        scene.world.stop().await
    }
);

on_both!(
    /// Only a member that is retained, or whose note someone has removed, outlives its entry. An empty set prunes too.
    a_successor_prunes,
    async |scene: Scene| {
        let mut retained = entry("retained", "1");
        retained["onDelete"] = json!("retain");
        scene.configure(shorten).await?;
        scene
            .owner(
                "web",
                json!([
                    entry("a", "1"),
                    entry("revoked", "1"),
                    entry("taken", "1"),
                    retained
                ]),
            )
            .await?;
        scene.owner("db", json!([entry("last", "1")])).await?;
        for owner in ["web", "db"] {
            scene.until_state(owner, "Ready").await?;
        }
        uninstall(&scene).await?;
        scene.annotate("taken", NOTE, None).await?;
        scene.owner("web", json!([entry("a", "1")])).await?;
        scene
            .owner_of_set("db", json!({"entries": [], "allowEmpty": true}))
            .await?;
        scene.configure(shorten).await?;
        scene.until_state("web", "Ready").await?;
        assert_eq!(scene.config_map("revoked").await?, None);
        scene.until_gone("last").await?;
        scene.delete_owner("web").await?;
        scene.until_gone("a").await?;
        for name in ["taken", "retained"] {
            assert_eq!(scene.config_map(name).await?.unwrap()["data"]["text"], "1");
        }
        scene.world.stop().await
    }
);

on_both!(
    /// The member keeps its content while it has no entry, and is no foreign object when that returns.
    a_member_that_a_successor_has_retained_returns,
    async |scene: Scene| {
        let retained = |text: &str| {
            let mut retained = entry("retained", text);
            retained["onDelete"] = json!("retain");
            json!([entry("a", "1"), retained])
        };
        scene.configure(shorten).await?;
        scene.owner("web", retained("1")).await?;
        scene.until_state("web", "Ready").await?;
        uninstall(&scene).await?;
        scene.owner("web", json!([entry("a", "1")])).await?;
        scene.configure(shorten).await?;
        scene.until_state("web", "Ready").await?;
        let dropped = scene.config_map("retained").await?.unwrap();
        assert_eq!(dropped["data"]["text"], "1");

        scene.owner("web", retained("2")).await?;
        scene
            .until_status("web", "both are ready", |status| status.ready == 2)
            .await?;
        let member = scene.config_map("retained").await?.unwrap();
        assert_eq!(member["metadata"]["uid"], dropped["metadata"]["uid"]);
        assert_eq!(member["data"]["text"], "2");
        assert_eq!(member["metadata"]["annotations"].get(NOTE), None);
        scene.world.stop().await
    }
);

on_both!(
    /// The set returns before any handler runs, with its policy.
    a_successor_needs_no_set_to_take_over,
    async |scene: Scene| {
        scene.configure(shorten).await?;
        scene.owner("web", json!([entry("a", "1")])).await?;
        scene
            .owner_of_set(
                "db",
                json!({"entries": [entry("b", "1")], "terminationPolicy": "DoNotTerminate"}),
            )
            .await?;
        for owner in ["web", "db"] {
            scene.until_state(owner, "Ready").await?;
        }
        uninstall(&scene).await?;
        scene
            .configure(|manifest| {
                shorten(manifest);
                manifest["spec"]["parameters"] = json!({"root": {}});
            })
            .await?;
        for owner in ["web", "db"] {
            scene
                .world
                .until("the set is back", || async {
                    Ok(scene.object_set(owner).await?.is_some())
                })
                .await?;
            scene.delete_owner(owner).await?;
        }
        scene.until_gone("a").await?;
        scene.until_state("db", "Kept").await?;
        assert!(scene.config_map("b").await?.is_some());
        delete_configurator(&scene).await?;
        scene
            .annotate("db", "configurator.dev/abandon-set", Some("test"))
            .await?;
        until_configurator_is_gone(&scene).await?;
        scene.world.stop().await
    }
);

on_both!(
    /// A completed Job that a person deletes runs again, as it does without a reinstallation.
    a_deleted_job_is_repaired,
    async |scene: Scene| {
        let pod = json!({"restartPolicy": "Never", "containers": [{"name": "a", "image": "a"}]});
        let job = json!({"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "once"}, "spec": {"managedBy": "sets.example/test", "template": {"spec": pod}}});
        scene
            .owner("web", json!([{"name": "once", "object": job}]))
            .await?;
        scene.until_state("web", "Progressing").await?;
        let now = "2026-01-01T00:00:00Z";
        let conditions =
            ["SuccessCriteriaMet", "Complete"].map(|name| json!({"type": name, "status": "True"}));
        scene.set_status("batch/v1", "Job", "once", json!({"succeeded": 1, "startTime": now, "completionTime": now, "conditions": conditions})).await?;
        scene.until_state("web", "Ready").await?;
        set_deletion_policy(&scene, "Keep").await?;
        uninstall(&scene).await?;
        scene
            .api("batch/v1", "Job")
            .await?
            .delete("once", &kube::api::DeleteParams::background())
            .await?;
        scene.configure(|_| ()).await?;
        scene
            .world
            .until("the Job is back", || async {
                Ok(scene.object("batch/v1", "Job", "once").await?.is_some())
            })
            .await?;
        scene.until_state("web", "Progressing").await?;
        scene.world.stop().await
    }
);

on_both!(
    /// A new password in each run does not change the token of a prune.
    a_create_only_value_keeps_a_confirmation_valid,
    async |scene: Scene| {
        let once = |text: &str| {
            let mut once = entry("once", text);
            once["onExisting"] = json!("createOnly");
            once
        };
        let many = (0..10).map(|number| entry(&format!("m{number}"), "1"));
        scene
            .owner("web", many.chain([once("1")]).collect())
            .await?;
        scene.until_state("web", "Ready").await?;
        scene.owner("web", json!([once("2")])).await?;
        let request = scene.until_state("web", "Unconfirmed").await?.waiting_for;
        scene.owner("web", json!([once("3")])).await?;
        scene
            .annotate(
                "web",
                "configurator.dev/confirm-prune",
                request.rsplit('"').nth(1),
            )
            .await?;
        scene.until_gone("m0").await?;
        scene.world.stop().await
    }
);

on_both!(
    /// `Orphan` gives the members up for good.
    orphans_stay_orphans,
    async |scene: Scene| {
        scene
            .owner("web", json!([entry("a", "1"), entry("dropped", "1")]))
            .await?;
        scene.until_state("web", "Ready").await?;
        set_deletion_policy(&scene, "Orphan").await?;
        uninstall(&scene).await?;
        scene.owner("web", json!([entry("b", "1")])).await?;
        scene.configure(shorten).await?;
        scene.until_state("web", "Ready").await?;
        assert_eq!(
            scene.config_map("dropped").await?.unwrap()["metadata"]["annotations"].get(NOTE),
            None
        );
        scene.owner("web", json!([entry("a", "1")])).await?;
        scene
            .until_reason("web", "exists and belongs to no set")
            .await?;
        scene.world.stop().await
    }
);

on_both!(
    /// The Secret keeps its first password, although the entry has a new one each time.
    a_password_survives,
    async |scene: Scene| {
        let login = |password: &str| {
            let object = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "login"}, "stringData": {"password": password}});
            json!([{"name": "login", "object": object, "onExisting": "createOnly"}])
        };
        scene.configure(shorten).await?;
        scene.owner("web", login("first")).await?;
        scene.until_state("web", "Ready").await?;
        let before = scene.object("v1", "Secret", "login").await?.unwrap();
        for password in ["second", "third"] {
            uninstall(&scene).await?;
            scene.owner("web", login(password)).await?;
            scene.configure(shorten).await?;
            scene.until_state("web", "Ready").await?;
            let after = scene.object("v1", "Secret", "login").await?.unwrap();
            assert_eq!(after["data"], before["data"]);
            assert!(after["metadata"]["annotations"]["configurator.dev/nonce"].is_string());
        }
        scene.world.stop().await
    }
);
