//! The host distinguishes failed members from waiting ones, and keeps track of failures.

use serde_json::{Value, json};

use crate::sets::scene::{Scene, entry, entry_after, on_both};

fn thing(name: &str, failed: &str) -> Value {
    json!({"name": name, "readyWhen": "object.status.ready", "failedWhen": failed, "object": {
        "apiVersion": "sets.example/v1", "kind": "Thing", "metadata": {"name": name}, "spec": {"size": 1},
    }})
}

on_both!(
    /// The host reports a failure immediately, even while other members are still pending. Every member that is not ready has a
    /// state and a reason.
    a_failure_is_reported_early_and_each_member_has_a_state_and_reason,
    async |scene: Scene| {
        scene.define_things().await?;
        let set = json!([
            thing("t", "object.status.broken"),
            thing("u", "object.status.broken"),
            entry_after("b", "1", &["t"])
        ]);
        scene.owner("web", set).await?;
        scene
            .until_status("web", "all members wait", |status| {
                status.state == "Progressing" && status.members.len() == 3
            })
            .await?;
        scene
            .set_status("sets.example/v1", "Thing", "t", json!({"broken": true}))
            .await?;
        let status = scene
            .until_status("web", "t has failed", |status| {
                status
                    .members
                    .first()
                    .is_some_and(|first| first.state == "Failed")
            })
            .await?;
        let members: Vec<_> = status
            .members
            .iter()
            .map(|member| {
                (
                    member.entry.as_str(),
                    member.state.as_str(),
                    member.waits_for.as_str(),
                )
            })
            .collect();
        assert_eq!(
            members,
            [
                ("t", "Failed", ""),
                ("u", "Waiting", ""),
                ("b", "Blocked", "t")
            ]
        );
        assert_eq!(
            status.members[0].reason,
            "the expression of `failed-when` is true"
        );
        assert_eq!(
            status.members[1].reason,
            "object.status.ready: the expression failed: No such key: status"
        );
        scene
            .set_status(
                "sets.example/v1",
                "Thing",
                "t",
                json!({"broken": false, "ready": true}),
            )
            .await?;
        scene
            .set_status("sets.example/v1", "Thing", "u", json!({"ready": true}))
            .await?;
        scene.until_state("web", "Ready").await?;
        scene.world.stop().await
    }
);

on_both!(
    /// The handler returns a status for the owner. The host writes it after the members, even if a member has failed.
    the_status_of_the_owner_is_written_last,
    async |scene: Scene| {
        scene.define_things().await?;
        scene
            .configure(|object| {
                object["spec"]["watch"]["apiVersion"] = json!("sets.example/v1");
                object["spec"]["watch"]["kind"] = json!("Thing");
                let script = json!({"desiredAt": "/spec/set", "status": {"said": true}});
                object["spec"]["parameters"]["root"] = script;
            })
            .await?;
        let mut failing = entry("b", "1");
        failing["failedWhen"] = json!("true");
        let set = json!({"entries": [entry("a", "1"), failing]});
        let owner = json!({
            "apiVersion": "sets.example/v1", "kind": "Thing",
            "metadata": {"name": "web", "namespace": scene.name, "labels": {configurator_tests::world::SCENE: scene.name}},
            "spec": {"set": set.to_string()},
        });
        scene.world.apply(&owner).await?;
        let written = scene
            .world
            .until("the status of the owner is written", || async {
                let owner = scene
                    .object("sets.example/v1", "Thing", "web")
                    .await?
                    .unwrap();
                Ok(owner["status"]["said"] == true)
            });
        written.await?;
        let version = |object: &Value| {
            object["metadata"]["resourceVersion"]
                .as_str()
                .unwrap()
                .parse::<u64>()
                .unwrap()
        };
        let owner = scene
            .object("sets.example/v1", "Thing", "web")
            .await?
            .unwrap();
        for name in ["a", "b"] {
            let member = scene.config_map(name).await?.unwrap();
            assert!(version(&owner) > version(&member), "{name}");
        }
        scene.world.stop().await
    }
);

on_both!(
    /// A member whose deletion is refused stays in the inventory. The host deletes the member once the refusal ends.
    a_member_whose_deletion_is_refused_stays_in_the_inventory,
    async |scene: Scene| {
        let verbs = |verbs: Value| {
            move |object: &mut Value| {
                object["spec"]["capabilities"]["kubernetes"] = json!([
                    {"apiGroups": [""], "resources": ["configmaps"], "namespaces": ["*"], "verbs": verbs},
                ]);
            }
        };
        scene.owner("web", json!([entry("a", "1")])).await?;
        scene.until_state("web", "Ready").await?;
        scene
            .configure(verbs(json!(["get", "apply", "watch"])))
            .await?;
        scene.delete_owner("web").await?;
        let status = scene.until_state("web", "Failed").await?;
        assert!(status.members[0].reason.contains("delete"), "{status:?}");
        let stored = scene.object_set("web").await?.unwrap();
        assert_eq!(stored.spec.members.len(), 1);
        assert!(scene.config_map("a").await?.is_some());
        scene
            .configure(verbs(json!(["get", "apply", "watch", "delete"])))
            .await?;
        scene.until_gone("web").await?;
        assert_eq!(scene.members().await?, [""; 0]);
        scene.world.stop().await
    }
);

on_both!(
    /// If a user deletes an owner before its members are ready, the host deletes the members created so far and releases the owner.
    an_owner_is_deleted_in_mid_rollout,
    async |scene: Scene| {
        let mut first = entry("a", "no");
        first["readyWhen"] = json!("object.data.text == 'ready'");
        scene
            .owner("web", json!([first, entry_after("b", "1", &["a"])]))
            .await?;
        scene
            .until_reason("web", "object.data.text == 'ready'")
            .await?;
        scene.delete_owner("web").await?;
        scene.until_gone("web").await?;
        assert_eq!(scene.members().await?, [""; 0]);
        assert!(scene.object_set("web").await?.is_none());
        scene.world.stop().await
    }
);

on_both!(
    /// An entry whose expression fails to evaluate waits and reports the error. It does not fail the other entries.
    an_expression_that_always_fails_is_reported,
    async |scene: Scene| {
        let mut first = entry("a", "1");
        first["readyWhen"] = json!("object.data.text + 1 == 2");
        scene.owner("web", json!([first, entry("b", "1")])).await?;
        let status = scene.until_reason("web", "the expression failed").await?;
        assert_eq!((status.objects, status.ready), (2, 1));
        scene.world.stop().await
    }
);

on_both!(
    /// The API refuses an object that is too large, and the host still writes the other entries.
    an_object_that_is_too_large_fails_alone,
    async |scene: Scene| {
        scene
            .configure(|object| {
                object["spec"]["limits"] = json!({"outputSize": "16Mi", "memory": "256Mi"});
                object["spec"]["retry"] = json!({"maxAttempts": 1});
            })
            .await?;
        let mut large = entry("a", "1");
        large["padding"] = json!(3 << 20);
        scene
            .owner(
                "web",
                json!([large, entry("b", "1"), entry_after("c", "1", &["a"])]),
            )
            .await?;
        let failure = scene.failure("web").await?;
        assert!(
            failure.contains("entry \"a\": ") && failure.contains("limit is 3145728"),
            "{failure}"
        );
        assert_eq!(scene.members().await?, ["b"]);
        scene.world.stop().await
    }
);

on_both!(
    /// No watch reports that a foreign object is deleted, or that the server would now accept a write. A retry must check both again.
    a_retry_reads_a_foreign_object_and_sends_a_rejected_write_again,
    async |scene: Scene| {
        let one_attempt = |object: &mut Value| object["spec"]["retry"] = json!({"maxAttempts": 1});
        scene.configure(one_attempt).await?;
        let metadata = json!({"name": "taken", "namespace": scene.name});
        scene
            .world
            .apply(&json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata}))
            .await?;
        let namespace = format!("{}-late", scene.name);
        let mut rejected = entry("rejected", "1");
        rejected["object"]["metadata"]["namespace"] = json!(namespace);
        scene
            .owner("web", json!([entry("taken", "1"), rejected]))
            .await?;
        let failure = scene.failure("web").await?;
        assert!(
            failure.contains("entry \"taken\"") && failure.contains("entry \"rejected\""),
            "{failure}"
        );

        scene
            .api("v1", "ConfigMap")
            .await?
            .delete("taken", &Default::default())
            .await?;
        scene
            .world
            .apply(
                &json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}}),
            )
            .await?;
        let retry = scene.declaration(|object| {
            one_attempt(object);
            object["metadata"]["annotations"] = json!({"configurator.dev/retry": "1"});
        });
        scene.world.apply(&retry).await?;
        scene.until_state("web", "Ready").await?;
        scene.world.stop().await
    }
);
