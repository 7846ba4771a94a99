//! The entry of a member wins, and other managers keep the rest.

use anyhow::Result;
use kube::api::{Patch, PatchParams, PostParams};
use serde_json::{Value, json};

use super::{DEPLOYMENT, deployment, member};
use crate::sets::previewing::merged;
use crate::sets::scene::{CONFIG_MAP, Scene, entry, on_both};

const MAIN: &str = "/spec/template/spec/containers/0";
const IMAGE: &str = "/spec/template/spec/containers/0/image";

/// Returns a patch of the main container.
fn main_with(mut fields: Value) -> Value {
    fields["name"] = json!("main");
    json!({"spec": {"template": {"spec": {"containers": [fields]}}}})
}

fn app(container: Value, replicas: Option<u32>) -> Value {
    merged(
        deployment("app", ""),
        json!({"object": {"spec": {"replicas": replicas, "template": main_with(container)["spec"]["template"]}}}),
    )
}

impl Scene {
    /// Publishes an entry, resumes the set, and returns the Deployment once it has the entry's image.
    async fn release(&self, entry: Value) -> Result<Value> {
        self.owner("web", json!([entry])).await?;
        self.suspend("web", false).await?;
        let object = self
            .until_field(
                DEPLOYMENT,
                "app",
                IMAGE,
                entry["object"].pointer(IMAGE).unwrap().clone(),
            )
            .await?;
        self.until_state("web", "Ready").await?;
        Ok(object)
    }

    async fn scale(&self, replicas: u32) -> Result<()> {
        let api = self.api(DEPLOYMENT.0, DEPLOYMENT.1).await?;
        api.patch_scale(
            "app",
            &PatchParams::apply("scaler"),
            &Patch::Merge(json!({"spec": {"replicas": replicas}})),
        )
        .await?;
        Ok(())
    }
}

on_both!(a_release_replaces_a_hotfix, async |scene: Scene| {
    scene
        .release(app(json!({"image": "app:1"}), Some(0)))
        .await?;
    scene.suspend("web", true).await?;
    scene
        .edit(
            "dashboard",
            DEPLOYMENT,
            "app",
            main_with(json!({"image": "app:fix", "args": ["-v"]})),
        )
        .await?;
    scene.scale(2).await?;
    let live = scene
        .release(app(json!({"image": "app:2"}), Some(0)))
        .await?;
    assert_eq!(live["spec"]["replicas"], 0);
    assert_eq!(live.pointer(MAIN).unwrap()["args"], json!(["-v"]));
    scene.world.stop().await
});

#[tokio::test(start_paused = true)]
async fn a_hotfix_does_not_open_other_fields_after_a_restart() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    scene.apply_until_ready(json!([entry("a", "1")])).await?;
    scene.suspend("web", true).await?;
    scene
        .edit(
            "person",
            CONFIG_MAP,
            "a",
            json!({"data": {"text": "fix", "more": "theirs"}}),
        )
        .await?;
    scene
        .owner(
            "web",
            json!([merged(
                entry("a", "2"),
                json!({"object": {"data": {"more": "ours"}}})
            )]),
        )
        .await?;
    let scene = scene.restart().await?;
    scene.suspend("web", false).await?;
    scene.until_reason("web", "`on-conflict`").await?;
    scene.owner("web", json!([entry("a", "2")])).await?;
    scene
        .until_field(
            CONFIG_MAP,
            "a",
            "/data",
            json!({"text": "2", "more": "theirs"}),
        )
        .await?;
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_release_completes_a_rollback_by_hand() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    let first = app(json!({"image": "app:1"}), Some(1));
    let annotations = scene.release(first.clone()).await?["metadata"]["annotations"].take();
    scene
        .release(app(json!({"image": "app:2"}), Some(2)))
        .await?;
    scene.suspend("web", true).await?;
    let undo = merged(
        main_with(json!({"image": "app:1"})),
        json!({"metadata": {"annotations": annotations}}),
    );
    scene.edit("dashboard", DEPLOYMENT, "app", undo).await?;
    scene.release(first).await?;
    scene
        .until_field(DEPLOYMENT, "app", "/spec/replicas", json!(1))
        .await?;
    scene.world.stop().await
}

on_both!(
    only_an_invalidating_hand_edit_is_removed,
    async |scene: Scene| {
        let version = |image: &str| {
            app(
                json!({"image": image, "env": [{"name": "MODE", "value": "a"}], "livenessProbe": {"httpGet": {"port": 80}}}),
                Some(0),
            )
        };
        scene.release(version("app:1")).await?;
        scene
            .edit(
                "injector",
                DEPLOYMENT,
                "app",
                main_with(json!({"workingDir": "/agent"})),
            )
            .await?;
        for image in ["app:1", "app:2"] {
            scene.suspend("web", true).await?;
            let variable = json!({"name": "MODE", "value": null, "valueFrom": {"secretKeyRef": {"name": "a", "key": "a"}}});
            let edit = json!({"image": "app:fix", "args": ["-v"], "env": [variable], "livenessProbe": {"httpGet": null, "tcpSocket": {"port": 80}}});
            scene
                .edit("dashboard", DEPLOYMENT, "app", main_with(edit))
                .await?;
            let live = scene.release(version(image)).await?;
            let main = live.pointer(MAIN).unwrap();
            assert_eq!(
                json!([
                    main["env"],
                    main["livenessProbe"]["tcpSocket"],
                    main["args"],
                    main["workingDir"]
                ]),
                json!([[{"name": "MODE", "value": "a"}], null, ["-v"], "/agent"])
            );
        }
        // An entry that is invalid by itself costs nobody a field.
        scene
            .owner(
                "web",
                json!([merged(
                    version("app:3"),
                    json!({"object": {"spec": {"replicas": -1}}})
                )]),
            )
            .await?;
        scene.until_reason("web", "spec.replicas").await?;
        assert_eq!(
            scene
                .release(version("app:3"))
                .await?
                .pointer(MAIN)
                .unwrap()["workingDir"],
            "/agent"
        );
        scene.world.stop().await
    }
);

on_both!(
    a_port_that_was_changed_by_hand_goes,
    async |scene: Scene| {
        let kind = ("v1", "Service");
        let ports = |port: u16| json!({"spec": {"ports": [{"name": "http", "port": port, "targetPort": 8000, "protocol": "TCP"}]}});
        scene
            .apply_until_ready(json!([member(kind, "app", ports(80))]))
            .await?;
        scene
            .patch_externally(kind.0, kind.1, "app", ports(8080))
            .await?;
        scene
            .until_field(
                kind,
                "app",
                "/spec/ports",
                ports(80)["spec"]["ports"].take(),
            )
            .await?;
        scene.world.stop().await
    }
);

on_both!(dropping_replicas_keeps_the_count, async |scene: Scene| {
    for (image, declared, scaled, expected) in [
        ("app:1", Some(2), None, 2),
        ("app:2", None, None, 2),
        ("app:3", None, None, 2),
        ("app:4", None, Some(3), 3),
        ("app:5", Some(0), None, 0),
    ] {
        if let Some(count) = scaled {
            scene.scale(count).await?;
        }
        assert_eq!(
            scene
                .release(app(json!({"image": image}), declared))
                .await?["spec"]["replicas"],
            expected,
            "{image}"
        );
    }
    scene.world.stop().await
});

on_both!(any_deployer_hands_over_its_fields, async |scene: Scene| {
    let earlier = app(json!({"image": "app:1", "args": ["old"]}), Some(2));
    let api = scene.api(DEPLOYMENT.0, DEPLOYMENT.1).await?;
    api.patch(
        "app",
        &PatchParams::apply("some-tool"),
        &Patch::Apply(&earlier["object"]),
    )
    .await?;
    let injected = member(
        DEPLOYMENT,
        "app",
        main_with(json!({"workingDir": "/agent"})),
    );
    api.patch(
        "app",
        &PatchParams::apply("injector"),
        &Patch::Apply(&injected["object"]),
    )
    .await?;
    let live = scene
        .release(merged(
            app(json!({"image": "app:2"}), None),
            json!({"onExisting": "adopt"}),
        ))
        .await?;
    let main = live.pointer(MAIN).unwrap();
    assert_eq!(
        json!([live["spec"]["replicas"], main["args"], main["workingDir"]]),
        json!([2, null, "/agent"])
    );
    scene.world.stop().await
});

on_both!(
    a_release_removes_fields_of_a_copied_member,
    async |scene: Scene| {
        let mut copy = scene
            .release(app(
                json!({"image": "app:1", "livenessProbe": {"httpGet": {"port": 80}}}),
                Some(0),
            ))
            .await?;
        scene.suspend("web", true).await?;
        copy = merged(
            copy,
            json!({"metadata": {"uid": null, "resourceVersion": null, "managedFields": null}, "spec": {"minReadySeconds": 7}}),
        );
        let api = scene.api(DEPLOYMENT.0, DEPLOYMENT.1).await?;
        api.delete("app", &Default::default()).await?;
        let params = PostParams {
            field_manager: Some("backup-tool".to_owned()),
            dry_run: false,
        };
        api.create(&params, &serde_json::from_value(copy)?).await?;
        let live = scene
            .release(app(json!({"image": "app:2"}), Some(0)))
            .await?;
        assert_eq!(
            json!([
                live.pointer(MAIN).unwrap()["livenessProbe"],
                live["spec"]["minReadySeconds"]
            ]),
            json!([null, 7])
        );
        scene.world.stop().await
    }
);

on_both!(
    one_invalid_limit_does_not_remove_the_others,
    async |scene: Scene| {
        scene
            .release(app(
                json!({"image": "app:1", "resources": {"requests": {"memory": "1Gi"}}}),
                Some(0),
            ))
            .await?;
        let resources =
            json!({"requests": {"memory": "1Mi"}, "limits": {"memory": "2Mi", "cpu": "1"}});
        scene
            .edit(
                "person",
                DEPLOYMENT,
                "app",
                main_with(json!({"resources": resources})),
            )
            .await?;
        let repaired = json!({"requests": {"memory": "1Gi"}, "limits": {"cpu": "1"}});
        scene
            .until_field(DEPLOYMENT, "app", &format!("{MAIN}/resources"), repaired)
            .await?;
        scene.world.stop().await
    }
);

on_both!(
    an_addition_to_an_atomic_field_is_drift,
    async |scene: Scene| {
        scene.allow_all().await?;
        let kind = ("networking.k8s.io/v1", "NetworkPolicy");
        let spec = json!({"podSelector": {}, "ingress": [{"from": [{"podSelector": {}}]}], "policyTypes": ["Ingress"]});
        scene
            .apply_until_ready(json!([member(kind, "closed", json!({"spec": spec}))]))
            .await?;
        for edit in [
            json!({"podSelector": {"matchLabels": {"a": "b"}}}),
            json!({"ingress": [{"from": [{"podSelector": {}, "namespaceSelector": {}}]}]}),
        ] {
            scene
                .patch_externally(kind.0, kind.1, "closed", json!({"spec": edit}))
                .await?;
            scene
                .until_field(kind, "closed", "/spec", spec.clone())
                .await?;
        }
        scene.world.stop().await
    }
);
