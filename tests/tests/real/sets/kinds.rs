//! Kinds that a set defines itself.

use kube::api::DeleteParams;
use serde_json::{Value, json};

use crate::sets::scene::{Scene, entry, on_both};

/// Returns three entries, in this order: an object of the kind `Part` in `group`, a ConfigMap, and the CRD of `Part`.
fn parts(group: &str) -> Value {
    let schema = json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true});
    let version = |name: &str, is_stored: bool| {
        json!({
            "name": name, "served": true, "storage": is_stored,
            "schema": {"openAPIV3Schema": schema.clone()},
        })
    };
    json!([
        // The object uses `v1beta1`, although the API prefers `v1`.
        {"name": "part", "object": {
            "apiVersion": format!("{group}/v1beta1"), "kind": "Part",
            "metadata": {"name": "part"}, "spec": {"size": 1},
        }},
        entry("other", "1"),
        {"name": "parts", "object": {
            "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
            "metadata": {"name": format!("parts.{group}")},
            "spec": {
                "group": group, "scope": "Namespaced", "names": {"kind": "Part", "plural": "parts"},
                "versions": [version("v1", true), version("v1beta1", false)],
            },
        }},
    ])
}

on_both!(
    /// The host writes a CRD before its objects, and watches the objects.
    a_crd_is_created_before_its_instance_in_one_plan,
    async |scene: Scene| {
        let group = "repaired.example";
        scene
            .configure(|object| grant(object, group, &["get", "apply", "delete", "watch"]))
            .await?;
        scene.owner("web", parts(group)).await?;
        scene.until_state("web", "Ready").await?;
        let version = format!("{group}/v1beta1");
        scene
            .patch_externally(&version, "Part", "part", json!({"spec": {"size": 2}}))
            .await?;
        scene
            .world
            .until("the size is repaired", || async {
                let part = scene.object(&version, "Part", "part").await?.unwrap();
                Ok(part["spec"]["size"] == 1)
            })
            .await?;
        scene.world.stop().await
    }
);

on_both!(
    /// Before it writes anything, the host reports a missing rule for a kind that does not exist yet.
    permissions_for_a_kind_that_the_set_defines_are_checked_first,
    async |scene: Scene| {
        let group = "checked.example";
        scene
            .configure(|object| grant(object, group, &["get", "apply", "watch"]))
            .await?;
        scene.owner("web", parts(group)).await?;
        let failure = scene.failure("web").await?;
        assert!(failure.contains(r#"{apiGroups: ["checked.example"], resources: ["parts"], verbs: [delete], namespaces: "#), "{failure}");
        assert!(scene.config_map("other").await?.is_none());
        scene.world.stop().await
    }
);

fn grant(configurator: &mut Value, group: &str, verbs: &[&str]) {
    let all = ["get", "apply", "delete", "watch"];
    let rules = json!([
        {"apiGroups": ["apiextensions.k8s.io"], "resources": ["customresourcedefinitions"], "namespaces": ["*"], "verbs": all},
        {"apiGroups": [""], "resources": ["configmaps"], "namespaces": ["*"], "verbs": all},
        {"apiGroups": [group], "resources": ["parts"], "namespaces": ["*"], "verbs": verbs},
    ]);
    configurator["spec"]["capabilities"]["kubernetes"] = rules;
}

on_both!(
    /// A deleted kind causes an error that names the kind, and the host notices when the API serves the kind again. The host forgets an
    /// omitted member of that kind, because the API deleted the member with its kind.
    an_absent_kind_fails_its_entry_and_is_skipped_by_a_prune,
    async |scene: Scene| {
        let group = "gone.example";
        scene
            .configure(|object| grant(object, group, &["get", "apply", "delete", "watch"]))
            .await?;
        let parts = parts(group);
        let definition = &parts[2]["object"];
        scene.world.apply(definition).await?;
        scene.owner("web", json!([parts[0], parts[1]])).await?;
        scene.until_state("web", "Ready").await?;
        let definitions = scene
            .world
            .objects("apiextensions.k8s.io/v1", "CustomResourceDefinition", "")
            .await?;
        definitions
            .delete(&format!("parts.{group}"), &DeleteParams::default())
            .await?;
        let reason = "the API server does not serve the kind of Part.gone.example";
        scene.until_reason("web", reason).await?;
        scene.world.apply(definition).await?;
        scene.until_state("web", "Ready").await?;
        definitions
            .delete(&format!("parts.{group}"), &DeleteParams::default())
            .await?;
        scene.until_reason("web", reason).await?;
        scene.owner("web", json!([parts[1]])).await?;
        let status = scene.until_state("web", "Ready").await?;
        assert_eq!((status.objects, status.ready), (1, 1));
        scene.world.stop().await
    }
);

on_both!(
    /// The group prefers `v1`, but serves the member's kind only in `v1alpha1`.
    a_member_outside_the_preferred_version_is_pruned,
    async |scene: Scene| {
        let group = "versions.example";
        let schema = json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true});
        for (kind, plural, version) in [("Tool", "tools", "v1"), ("Part", "parts", "v1alpha1")] {
            let definition = json!({
                "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
                "metadata": {"name": format!("{plural}.{group}")},
                "spec": {
                    "group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": plural},
                    "versions": [{"name": version, "served": true, "storage": true, "schema": {"openAPIV3Schema": schema}}],
                },
            });
            scene.world.apply(&definition).await?;
        }
        scene
            .configure(|object| grant(object, group, &["get", "apply", "delete", "watch"]))
            .await?;
        let version = format!("{group}/v1alpha1");
        let part = json!({"name": "part", "object": {"apiVersion": version, "kind": "Part", "metadata": {"name": "part"}}});
        scene
            .apply_until_ready(json!([part, entry("a", "1")]))
            .await?;
        scene.owner("web", json!([entry("a", "1")])).await?;
        // A real garbage collector takes up to 30 seconds to discover a new kind and complete the deletion.
        scene
            .world
            .until("the Part is deleted", || async {
                let found = scene.object(&version, "Part", "part").await?;
                Ok(found.is_none_or(|found| found["metadata"].get("deletionTimestamp").is_some()))
            })
            .await?;
        scene.world.stop().await
    }
);

on_both!(
    /// The host gets no event for the deleted member, only a 404 for its kind. The same happens while a watch is reconnecting.
    the_deletion_of_a_kind_is_noticed_without_a_watch,
    async |scene: Scene| {
        let group = "unwatched.example";
        scene
            .configure(|object| {
                grant(object, group, &["get", "apply", "delete", "watch"]);
                // The ConfigMap gets the only watch.
                object["spec"]["sets"]["maxWatches"] = json!(1);
                object["spec"]["sets"]["pollInterval"] = json!("1s");
            })
            .await?;
        let parts = parts(group);
        scene.world.apply(&parts[2]["object"]).await?;
        scene
            .apply_until_ready(json!([entry("a", "1"), parts[0]]))
            .await?;
        let definitions = scene
            .world
            .objects("apiextensions.k8s.io/v1", "CustomResourceDefinition", "")
            .await?;
        definitions
            .delete(&format!("parts.{group}"), &DeleteParams::default())
            .await?;
        scene
            .until_reason(
                "web",
                "the API server does not serve the kind of Part.unwatched.example",
            )
            .await?;
        scene.world.stop().await
    }
);
