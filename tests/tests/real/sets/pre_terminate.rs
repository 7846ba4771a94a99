//! Pre-terminate requests, which the host sends before it deletes the members of a deleted owner.

use serde_json::{Value, json};

use crate::sets::scene::{Scene, entry, on_both};

/// Returns a request that applies a ConfigMap of the scene.
fn apply(scene: &Scene, name: &str) -> Value {
    json!({"name": name, "apply": {
        "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"namespace": scene.name, "name": name}, "data": {"text": "secretive"},
    }})
}

on_both!(
    /// The members stay until each request has succeeded and its object is ready, even across a restart of the host.
    a_deletion_waits_for_pre_terminate_requests,
    async |scene: Scene| {
        let mut backup = apply(&scene, "backup");
        backup["readyWhen"] = json!("object.data.state == 'done'");
        let mut farewell = apply(&scene, "farewell");
        farewell["dependsOn"] = json!(["backup"]);
        let set = json!({"entries": [entry("a", "1")], "preTerminate": [farewell, backup]});
        scene.owner_of_set("web", set).await?;
        scene.until_state("web", "Ready").await?;
        scene
            .world
            .until("the requests are stored", || async {
                let set = scene.object_set("web").await?.unwrap();
                Ok(!set.spec.pre_terminate.is_empty())
            })
            .await?;
        let stored = scene.object_set("web").await?.unwrap();
        assert!(!serde_json::to_string(&stored)?.contains("secretive"));

        scene.delete_owner("web").await?;
        scene
            .until_status("web", "the backup is awaited", |status| {
                status.waiting_for.contains("\"backup\"")
            })
            .await?;
        let sent = scene.config_map("backup").await?.unwrap();
        let scene = scene.restart().await?;
        assert_eq!(scene.members().await?, ["a"]);
        assert!(scene.config_map("farewell").await?.is_none());
        // The host did not send the request again.
        let backup = scene.config_map("backup").await?.unwrap();
        assert_eq!(
            backup["metadata"]["resourceVersion"],
            sent["metadata"]["resourceVersion"]
        );

        scene
            .patch_externally(
                "v1",
                "ConfigMap",
                "backup",
                json!({"data": {"state": "done"}}),
            )
            .await?;
        scene.until_gone("web").await?;
        assert_eq!(scene.members().await?, [""; 0]);
        assert!(scene.config_map("farewell").await?.is_some());
        assert!(scene.object_set("web").await?.is_none());
        scene.world.stop().await
    }
);

on_both!(
    /// A failed request blocks the deletion. A user can skip the request.
    a_failed_pre_terminate_request_can_be_skipped,
    async |scene: Scene| {
        let failing = json!({"name": "ask", "getConfigMap": "missing"});
        let dropped = json!({"name": "dropped", "getConfigMap": "missing", "onError": "drop"});
        let mut after = apply(&scene, "after");
        after["dependsOn"] = json!(["dropped"]);
        let set = json!({"entries": [entry("a", "1")], "preTerminate": [failing, dropped, after]});
        scene.owner_of_set("web", set).await?;
        scene.until_state("web", "Ready").await?;
        scene.delete_owner("web").await?;
        scene
            .until_status("web", "the failure", |status| {
                status
                    .waiting_for
                    .starts_with("the request \"ask\" of `pre-terminate` has failed: ")
            })
            .await?;
        assert_eq!(scene.members().await?, ["a"]);
        scene
            .annotate("web", "configurator.dev/skip-pre-terminate", Some("true"))
            .await?;
        scene.until_gone("web").await?;
        assert_eq!(scene.members().await?, [""; 0]);
        scene.world.stop().await
    }
);

on_both!(
    /// The owner's failure has the request, its object and the remedies.
    a_failed_object_of_pre_terminate_is_named,
    async |scene: Scene| {
        scene.define_things().await?;
        let backup = json!({"name": "backup", "readyWhen": "healthy", "kubernetes": {
            "verb": "get", "group": "sets.example", "plural": "things", "kind": "Thing", "namespace": scene.name, "name": "last",
        }});
        scene.world.apply(&json!({"apiVersion": "sets.example/v1", "kind": "Thing", "metadata": {"namespace": scene.name, "name": "last"}})).await?;
        scene.set_status("sets.example/v1", "Thing", "last", json!({"conditions": [{"type": "Stalled", "status": "True", "message": "no room"}]})).await?;
        scene
            .owner_of_set(
                "web",
                json!({"entries": [entry("a", "1")], "preTerminate": [backup]}),
            )
            .await?;
        scene.until_state("web", "Ready").await?;
        scene.delete_owner("web").await?;
        let failure = scene.failure("web").await?;
        for part in [
            "request \"backup\"",
            "object \"last\"",
            "no room",
            "delete that object",
            "skip-pre-terminate=true",
        ] {
            assert!(failure.contains(part), "{failure}");
        }
        scene
            .annotate("web", "configurator.dev/skip-pre-terminate", Some("true"))
            .await?;
        scene.until_gone("web").await?;
        scene.world.stop().await
    }
);

on_both!(
    /// A set's pre-terminate requests take effect whether or not the set is ready.
    the_requests_of_the_newest_set_apply,
    async |scene: Scene| {
        let unready = json!({"entries": [{
            "name": "b", "readyWhen": "false",
            "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "b"}},
        }], "preTerminate": [apply(&scene, "two")]});
        let ready = json!({"entries": [entry("a", "1")], "preTerminate": [apply(&scene, "one")]});
        scene.owner_of_set("web", ready).await?;
        scene.owner_of_set("never", unready.clone()).await?;
        scene.until_state("web", "Ready").await?;
        scene.until_reason("never", "false is false").await?;
        scene.delete_owner("never").await?;
        scene.until_gone("never").await?;
        assert!(scene.config_map("two").await?.is_some());
        scene.delete_owner("two").await?;

        scene.owner_of_set("web", unready).await?;
        scene.until_reason("web", "false is false").await?;
        scene.delete_owner("web").await?;
        scene.until_gone("web").await?;
        assert!(scene.config_map("one").await?.is_none());
        assert!(scene.config_map("two").await?.is_some());
        scene.world.stop().await
    }
);

on_both!(
    /// The host writes no part of a set that has a forbidden request.
    a_set_with_a_forbidden_request_is_refused,
    async |scene: Scene| {
        let put = json!({"name": "note", "put": {"key": "note", "value": "1"}});
        let set = json!({"entries": [entry("a", "1")], "preTerminate": [put]});
        scene.owner_of_set("web", set).await?;
        let failure = scene.failure("web").await?;
        assert!(
            failure.contains("request \"note\" of `pre-terminate`"),
            "{failure}"
        );
        assert!(scene.config_map("a").await?.is_none());
        scene.world.stop().await
    }
);
