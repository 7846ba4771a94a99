//! Objects that other tools have applied become members.

use anyhow::Result;
use kube::api::{Patch, PatchParams};
use serde_json::{Value, json};

use crate::sets::scene::{Scene, entry, on_both};

/// The annotation in which `kubectl apply` stores the applied configuration.
const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

/// Creates a ConfigMap like a tool that uses client-side apply.
async fn apply_by(scene: &Scene, manager: &str, metadata: Value, data: Value) -> Result<()> {
    let mut object =
        json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data});
    object["metadata"]["name"] = json!("a");
    let params = kube::api::PostParams {
        field_manager: Some(manager.to_owned()),
        ..Default::default()
    };
    let api = scene.api("v1", "ConfigMap").await?;
    api.create(&params, &serde_json::from_value(object)?)
        .await?;
    Ok(())
}

/// Returns the field managers of an object, each with its operation.
fn managers(object: &Value) -> Vec<String> {
    let entries = object["metadata"]["managedFields"].as_array();
    let name = |entry: &Value| {
        let text = |field: &str| entry[field].as_str().unwrap_or_default();
        let manager = text("manager").rsplit('/').next().unwrap_or_default();
        format!("{manager} {}", text("operation"))
    };
    entries.into_iter().flatten().map(name).collect()
}

fn adopting_entry(text: &str) -> Value {
    let mut adopted = entry("a", text);
    adopted["onExisting"] = json!("adopt");
    adopted
}

on_both!(
    /// The set takes over the fields that kubectl applied. It changes them without a conflict, and removes those that the entry omits. Other
    /// managers keep their fields.
    fields_applied_by_kubectl_are_taken_over,
    async |scene: Scene| {
        let metadata = json!({"labels": {"app": "web"}, "annotations": {LAST_APPLIED: "{}"}});
        apply_by(
            &scene,
            "kubectl-client-side-apply",
            metadata,
            json!({"text": "0", "old": "x"}),
        )
        .await?;
        scene
            .patch_externally("v1", "ConfigMap", "a", json!({"data": {"theirs": "y"}}))
            .await?;
        let before = scene.config_map("a").await?.unwrap();
        scene.owner("web", json!([adopting_entry("1")])).await?;
        scene.until_state("web", "Ready").await?;
        let object = scene.config_map("a").await?.unwrap();
        assert_eq!(object["metadata"]["uid"], before["metadata"]["uid"]);
        assert_eq!(object["data"], json!({"text": "1", "theirs": "y"}));
        assert_eq!(object["metadata"]["labels"]["app"], Value::Null);
        assert_eq!(object["metadata"]["annotations"][LAST_APPLIED], Value::Null);
        assert_eq!(managers(&object), ["set Apply", "meddler Update"]);
        scene.world.stop().await
    }
);

on_both!(
    /// Helm uses server-side apply.
    fields_applied_by_helm_are_taken_over,
    async |scene: Scene| {
        let object = json!({
            "apiVersion": "v1", "kind": "ConfigMap",
            "metadata": {"name": "a", "labels": {"app.kubernetes.io/managed-by": "Helm"}, "annotations": {"meta.helm.sh/release-name": "web"}},
            "data": {"text": "0", "old": "x"},
        });
        let api = scene.api("v1", "ConfigMap").await?;
        api.patch("a", &PatchParams::apply("helm"), &Patch::Apply(&object))
            .await?;
        scene.owner("web", json!([adopting_entry("1")])).await?;
        scene.until_state("web", "Ready").await?;
        let object = scene.config_map("a").await?.unwrap();
        assert_eq!(object["data"], json!({"text": "1"}));
        assert_eq!(
            object["metadata"]["labels"]["app.kubernetes.io/managed-by"],
            Value::Null
        );
        assert_eq!(
            object["metadata"]["annotations"]["meta.helm.sh/release-name"],
            Value::Null
        );
        assert_eq!(managers(&object), ["set Apply"]);
        scene.world.stop().await
    }
);

on_both!(
    /// Only a new value of the annotation takes the fields that Helm has added to a member.
    an_annotation_repeats_the_adoption,
    async |scene: Scene| {
        let api = scene.api("v1", "ConfigMap").await?;
        scene
            .apply_until_ready(json!([adopting_entry("0")]))
            .await?;
        for (text, adoption, stays) in [
            ("1", None, true),
            ("2", Some("a"), false),
            ("3", Some("a"), true),
            ("4", Some("b"), false),
        ] {
            for manager in ["helm", "kubectl"] {
                let object = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}, "data": {manager: "x"}});
                api.patch("a", &PatchParams::apply(manager), &Patch::Apply(&object))
                    .await?;
            }
            let mut member = adopting_entry(text);
            if let Some(adoption) = adoption {
                member["object"]["metadata"]["annotations"] =
                    json!({"configurator.dev/adoption": adoption});
            }
            scene.owner("web", json!([member])).await?;
            scene
                .world
                .until("the entry is applied", || async {
                    Ok(scene.config_map("a").await?.unwrap()["data"]["text"] == text)
                })
                .await?;
            let object = scene.config_map("a").await?.unwrap();
            assert_eq!(object["data"]["helm"] == "x", stays, "{object}");
            assert_eq!(object["data"]["kubectl"], "x");
        }
        scene.world.stop().await
    }
);

on_both!(
    /// Managers that `spec.sets.adoptedManagers` does not list keep their fields, and a conflict names the manager.
    unlisted_managers_keep_their_fields,
    async |scene: Scene| {
        scene
            .configure(|object| object["spec"]["sets"] = json!({"adoptedManagers": ["tool-*"]}))
            .await?;
        apply_by(&scene, "kubectl", json!({}), json!({"text": "0"})).await?;
        scene.owner("web", json!([adopting_entry("1")])).await?;
        let status = scene.until_state("web", "Failed").await?;
        assert!(
            status.members[0]
                .reason
                .contains("conflict with \"kubectl\""),
            "{status:?}"
        );
        assert_eq!(
            scene.config_map("a").await?.unwrap()["data"],
            json!({"text": "0"})
        );
        scene.world.stop().await
    }
);

on_both!(
    /// Another set adopts the members of an abandoned set. Renaming a Configurator relies on the same adoption of released members.
    released_members_are_taken_over,
    async |scene: Scene| {
        let mut member = entry("a", "1");
        member["object"]["data"]["old"] = json!("x");
        scene.owner("web", json!([member])).await?;
        scene.until_state("web", "Ready").await?;
        scene
            .annotate("web", "configurator.dev/abandon-set", Some("moved"))
            .await?;
        scene.events("SetAbandoned").await?;
        assert_eq!(
            managers(&scene.config_map("a").await?.unwrap()),
            ["released Apply"]
        );
        scene.owner("other", json!([adopting_entry("2")])).await?;
        scene.until_state("other", "Ready").await?;
        let object = scene.config_map("a").await?.unwrap();
        assert_eq!(object["data"], json!({"text": "2"}));
        assert_eq!(managers(&object), ["set Apply"]);
        scene.world.stop().await
    }
);
