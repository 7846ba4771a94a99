//! Sets that pipelines build.

use anyhow::Result;
use serde_json::{Value, json};

use crate::sets::machines::{convert_to_machine, until_phase};
use crate::sets::scene::{CONFIG_MAP, Scene, entry, entry_after, on_both};

/// Returns a pipeline with one step for each script. An array in place of a script holds one script for each call of that step.
fn pipeline(scripts: &[Value]) -> Value {
    let step = |(index, script): (usize, &Value)| {
        let key = if script.is_array() {
            "scripts"
        } else {
            "script"
        };
        json!({"name": format!("step-{index}"), "handler": "root", "parameters": {key: script}})
    };
    scripts.iter().enumerate().map(step).collect()
}

async fn configure(scene: &Scene, scripts: &[Value]) -> Result<()> {
    scene
        .configure(|object| {
            object["spec"]["chain"]["phases"] =
                json!([{"name": "root", "pipeline": pipeline(scripts)}]);
            object["spec"]["retry"] = json!({"maxAttempts": 1});
        })
        .await
}

fn script_with_entry(entry: Value) -> Value {
    json!({"desired": {"entries": [entry]}})
}

async fn until_text(scene: &Scene, name: &str, text: &str) -> Result<Value> {
    scene
        .until_field(CONFIG_MAP, name, "/data/text", json!(text))
        .await
}

on_both!(steps_read_and_edit_one_plan, async |scene: Scene| {
    let first = json!({"desired": {"entries": [entry("a", "old"), entry("dropped", "1")]}});
    let reader = json!([{"reads": [{"name": "owner", "getConfigMap": "web"}]}, script_with_entry(entry_after("b", "{last}", &["a"]))]);
    let last = json!({"removeFromPlan": ["dropped"], "desired": {"entries": [entry("a", "new")]}});
    configure(&scene, &[first, reader, last]).await?;
    scene.owner("web", json!("seen by the read")).await?;
    scene.until_state("web", "Ready").await?;
    assert_eq!(scene.members().await?, ["a", "b"]);
    until_text(&scene, "a", "new").await?;
    assert!(
        scene
            .config_map("b")
            .await?
            .unwrap()
            .to_string()
            .contains("seen by the read")
    );
    scene.world.stop().await
});

on_both!(
    /// The member never becomes ready, so the requeue must also end the wait for it.
    an_early_stop_keeps_the_plan_and_a_delayed_requeue,
    async |scene: Scene| {
        let mut member = entry("a", "{event}");
        member["readyWhen"] = json!("false");
        let scripts = [
            script_with_entry(member),
            json!({"againAfterMs": 1000}),
            json!({"stop": true}),
            script_with_entry(entry("skipped", "1")),
        ];
        configure(&scene, &scripts).await?;
        scene.owner("web", json!([])).await?;
        until_text(&scene, "a", "WatchEvent::Resync").await?;
        assert_eq!(scene.members().await?, ["a"]);
        scene.world.stop().await
    }
);

on_both!(
    a_stopped_pipeline_keeps_the_members_and_policy_of_skipped_steps,
    async |scene: Scene| {
        let guarded = json!({"desired": {"entries": [entry("b", "1")], "terminationPolicy": "DoNotTerminate"}});
        configure(
            &scene,
            &[script_with_entry(entry("a", "1")), guarded.clone()],
        )
        .await?;
        scene.owner("web", json!([])).await?;
        scene.until_state("web", "Ready").await?;
        configure(
            &scene,
            &[
                script_with_entry(entry("a", "2")),
                json!({"stop": true}),
                guarded,
            ],
        )
        .await?;
        until_text(&scene, "a", "2").await?;
        scene.world.settled(&[&scene.name]).await?;
        assert_eq!(scene.members().await?, ["b", "a"]);
        assert_eq!(
            scene
                .object_set("web")
                .await?
                .unwrap()
                .spec
                .termination_policy,
            "DoNotTerminate"
        );
        configure(&scene, &[script_with_entry(entry("a", "2"))]).await?;
        scene.until_gone("b").await?;
        scene.world.stop().await
    }
);

on_both!(a_step_that_traps_discards_the_plan, async |scene: Scene| {
    configure(
        &scene,
        &[
            script_with_entry(entry("a", "1")),
            json!({"misbehave": "panic"}),
        ],
    )
    .await?;
    scene.owner("web", json!([])).await?;
    let failure = scene.failure("web").await?;
    assert!(failure.contains(r#"step "step-1""#), "{failure}");
    assert!(scene.members().await?.is_empty());
    scene.world.stop().await
});

on_both!(
    a_leaf_and_an_upkeep_can_be_pipelines,
    async |scene: Scene| {
        let mut steps = pipeline(&[
            script_with_entry(entry("a", "1")),
            script_with_entry(entry_after("b", "1", &["a"])),
            script_with_entry(entry("c", "1")),
        ]);
        steps[1]["module"] = json!("extra");
        // This module ignores its script, so `c` appears only if the host calls the wrong module.
        steps[2]["module"] = json!("idle");
        let creating = json!({"name": "Creating", "serial": [{"name": "build", "pipeline": steps}], "onDone": "Running"});
        let running = json!({"name": "Running", "stable": true, "upkeepPipeline": steps});
        scene
            .configure(|object| {
                convert_to_machine(object, json!([creating, running]), json!({}));
                object["spec"]["modules"] =
                    json!({"extra": {"file": "scripted.wasm"}, "idle": {"file": "nothing.wasm"}});
            })
            .await?;
        scene.owner("web", json!([])).await?;
        until_phase(&scene, "web", "Running").await?;
        assert_eq!(scene.members().await?, ["a", "b"]);
        scene
            .patch_externally("v1", "ConfigMap", "b", json!({"data": {"text": "drift"}}))
            .await?;
        until_text(&scene, "b", "1").await?;
        scene.world.stop().await
    }
);
