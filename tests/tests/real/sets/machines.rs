//! Sets of objects whose handlers are nodes of a machine.

use anyhow::Result;
use kube::api::ListParams;
use serde_json::{Value, json};

use crate::sets::scene::{Scene, entry, entry_after, on_both};

/// Declares a machine that starts in the phase `Creating` and then stays in the phase `Running`, which has an optional upkeep. An upkeep is
/// the handler that returns the desired set in a stable or terminal phase.
pub async fn declare_creating_machine(scene: &Scene, upkeep: Option<&str>) -> Result<()> {
    let mut running = json!({"name": "Running", "stable": true});
    if let Some(upkeep) = upkeep {
        running["upkeep"] = json!(upkeep);
    }
    let creating =
        json!({"name": "Creating", "handler": "root", "onDone": "Running", "onError": "Broken"});
    let broken = json!({"name": "Broken", "stable": true});
    let script = json!({"desiredAt": "/data/set"});
    let parameters = json!({"Creating": script, "Running": script});
    declare(scene, json!([creating, running, broken]), parameters).await
}

/// Declares a machine with these phases.
pub async fn declare(scene: &Scene, phases: Value, parameters: Value) -> Result<()> {
    scene
        .configure(|object| convert_to_machine(object, phases, parameters))
        .await
}

/// Replaces the chain of a Configurator with a machine.
pub fn convert_to_machine(object: &mut Value, phases: Value, parameters: Value) {
    let spec = object["spec"].as_object_mut().unwrap();
    spec.remove("chain");
    let machine = json!({"state": {"in": "ConfigMap"}, "phases": phases, "requeueAfter": "1s"});
    spec.insert("machine".into(), machine);
    spec.insert("parameters".into(), parameters);
}

/// Waits until an owner is in this phase.
pub async fn until_phase(scene: &Scene, owner: &str, phase: &str) -> Result<()> {
    let maps = scene.api("v1", "ConfigMap").await?;
    let phases = || async {
        let all = maps.list(&ListParams::default()).await?.items;
        let owned = all.into_iter().filter(|map| {
            let owners = map.metadata.owner_references.iter().flatten();
            owners
                .into_iter()
                .any(|reference| reference.kind == "ConfigMap" && reference.name == owner)
        });
        Ok::<Vec<Value>, anyhow::Error>(
            owned.map(|map| map.data["data"]["phase"].clone()).collect(),
        )
    };
    let description = format!("{owner} is in phase {phase}");
    let waiting = scene.world.until(&description, || async {
        Ok(phases().await?.iter().any(|current| current == phase))
    });
    if let Err(error) = waiting.await {
        let report = scene.world.report();
        return Err(error.context(format!(
            "the phases are {:?}, the host reports {report:?}",
            phases().await?
        )));
    }
    Ok(())
}

/// Returns an entry that is ready when its text is `ready`.
fn gated_entry(name: &str, text: &str) -> Value {
    let mut entry = entry(name, text);
    entry["readyWhen"] = json!("object.data.text == 'ready'");
    entry
}

on_both!(
    /// A node is done when the members of its set are ready. In the next phase, the upkeep repairs them and applies changes of the owner.
    a_machine_creates_and_maintains_its_set,
    async |scene: Scene| {
        declare_creating_machine(&scene, Some("root")).await?;
        let mut gated = gated_entry("a", "no");
        gated["ignore"] = json!([".data.text"]);
        scene
            .owner("web", json!([gated, entry_after("b", "1", &["a"])]))
            .await?;
        scene
            .until_reason("web", "object.data.text == 'ready'")
            .await?;
        until_phase(&scene, "web", "Creating").await?;
        assert!(scene.config_map("b").await?.is_none());
        scene
            .patch_externally("v1", "ConfigMap", "a", json!({"data": {"text": "ready"}}))
            .await?;
        until_phase(&scene, "web", "Running").await?;
        scene.until_state("web", "Ready").await?;
        scene
            .patch_externally("v1", "ConfigMap", "b", json!({"data": {"text": "mine"}}))
            .await?;
        scene.events("DriftRepaired").await?;
        assert_eq!(scene.config_map("b").await?.unwrap()["data"]["text"], "1");
        // Changes of the owner also apply in this phase, even after a restart.
        let scene = scene.restart().await?;
        scene
            .owner("web", json!([entry("c", "1"), entry("b", "2")]))
            .await?;
        scene.until_gone("a").await?;
        scene.until_state("web", "Ready").await?;
        // The members do not depend on one another, so the host writes them in any order.
        let mut members = scene.members().await?;
        members.sort();
        assert_eq!(members, ["b", "c"]);
        scene.delete_owner("web").await?;
        scene.until_gone("web").await?;
        assert_eq!(scene.members().await?, [""; 0]);
        scene.world.stop().await
    }
);

on_both!(
    /// Without an upkeep, the host reports drift of members once and does not repair it.
    without_an_upkeep_drift_is_reported_but_not_repaired,
    async |scene: Scene| {
        declare_creating_machine(&scene, None).await?;
        scene
            .owner("web", json!([entry("a", "1"), entry("b", "1")]))
            .await?;
        until_phase(&scene, "web", "Running").await?;
        scene.until_state("web", "Ready").await?;
        scene
            .patch_externally("v1", "ConfigMap", "a", json!({"data": {"text": "mine"}}))
            .await?;
        scene.until_state("web", "Drifted").await?;
        let messages = scene.events("Drifted").await?;
        let expected = format!(
            "ConfigMap {}/a was changed externally; the host does not repair it, because the object's current phase has no upkeep handler",
            scene.name
        );
        assert_eq!(messages, [expected]);
        assert_eq!(
            scene.config_map("a").await?.unwrap()["data"]["text"],
            "mine"
        );
        scene
            .patch_externally("v1", "ConfigMap", "a", json!({"data": {"text": "1"}}))
            .await?;
        scene.until_state("web", "Ready").await?;
        assert_eq!(scene.events("Drifted").await?.len(), 1);
        scene.world.stop().await
    }
);

on_both!(
    /// The node waits for a set that never becomes ready. The host enters the node again when the owner changes.
    a_changed_owner_replaces_a_set_that_is_never_ready,
    async |scene: Scene| {
        declare_creating_machine(&scene, None).await?;
        scene
            .owner("web", json!([gated_entry("a", "no"), entry("b", "1")]))
            .await?;
        scene
            .until_reason("web", "object.data.text == 'ready'")
            .await?;
        scene
            .owner("web", json!([gated_entry("a", "ready"), entry("b", "1")]))
            .await?;
        until_phase(&scene, "web", "Running").await?;
        assert_eq!(
            scene.config_map("a").await?.unwrap()["data"]["text"],
            "ready"
        );
        scene.world.stop().await
    }
);

on_both!(
    /// If the host stops while a node waits for its members, the next host enters the node again.
    a_node_that_waits_for_members_survives_a_host_restart,
    async |scene: Scene| {
        declare_creating_machine(&scene, None).await?;
        let mut gated = gated_entry("a", "no");
        gated["ignore"] = json!([".data.text"]);
        scene
            .owner("web", json!([gated, entry_after("b", "1", &["a"])]))
            .await?;
        scene
            .until_reason("web", "object.data.text == 'ready'")
            .await?;
        let scene = scene.restart().await?;
        scene
            .patch_externally("v1", "ConfigMap", "a", json!({"data": {"text": "ready"}}))
            .await?;
        until_phase(&scene, "web", "Running").await?;
        assert_eq!(scene.members().await?, ["a", "b"]);
        scene.world.stop().await
    }
);

on_both!(
    /// The timeout of a phase ends the wait for members. The members created so far remain for the next node.
    a_timeout_ends_the_wait_for_members,
    async |scene: Scene| {
        let creating = json!({
            "name": "Creating", "handler": "root", "timeout": "2s", "onDone": "Running", "onError": "Broken",
        });
        let script = json!({"desiredAt": "/data/set"});
        // The upkeep receives the parameters of its phase.
        let broken = json!({
            "name": "Broken", "stable": true, "upkeep": "root", "parameters": {"script": script},
        });
        let phases = json!([creating, {"name": "Running", "terminal": true}, broken]);
        declare(&scene, phases, json!({"Creating": script})).await?;
        scene.owner("web", json!([gated_entry("a", "no")])).await?;
        until_phase(&scene, "web", "Broken").await?;
        scene
            .until_reason("web", "object.data.text == 'ready'")
            .await?;
        // The upkeep of the phase continues to reconcile the set.
        scene
            .owner("web", json!([gated_entry("a", "ready")]))
            .await?;
        scene.until_state("web", "Ready").await?;
        scene.world.stop().await
    }
);

/// Builds a node that returns a set of one ConfigMap.
fn node_with_set(node: &str, member: &str) -> Value {
    let script = json!({"desired": {"entries": [entry(member, "1")]}});
    json!({"name": node, "handler": "root", "parameters": {"script": script}})
}

on_both!(
    /// Among serial nodes, the later one replaces the set. Among parallel nodes, only one may return a set.
    a_serial_node_replaces_the_set_and_a_parallel_node_cannot,
    async |scene: Scene| {
        let ends = [
            json!({"name": "Running", "stable": true}),
            json!({"name": "Broken", "stable": true}),
        ];
        let serial = json!({
            "name": "Creating", "serial": [node_with_set("first", "x"), node_with_set("second", "y")],
            "onDone": "Running", "onError": "Broken",
        });
        declare(&scene, json!([serial, ends[0], ends[1]]), json!({})).await?;
        scene.owner("web", json!([])).await?;
        until_phase(&scene, "web", "Running").await?;
        assert_eq!(scene.members().await?, ["y"]);
        let parallel = json!({
            "name": "Creating", "parallel": [node_with_set("first", "v"), node_with_set("second", "w")],
            "onDone": "Running", "onError": "Broken",
        });
        declare(&scene, json!([parallel, ends[0], ends[1]]), json!({})).await?;
        scene.owner("shop", json!([])).await?;
        until_phase(&scene, "shop", "Broken").await?;
        let messages = scene.events("StepEnded").await?;
        let is_expected =
            |message: &String| message.contains("has returned the set of the object, and the node");
        assert!(messages.iter().any(is_expected), "{messages:?}");
        scene.world.stop().await
    }
);

on_both!(
    /// Neither a node with `once` nor an event handler may return a set.
    nodes_that_may_not_return_a_set_are_refused,
    async |scene: Scene| {
        let mut once = node_with_set("first", "x");
        once["once"] = json!(true);
        let broken = json!({
            "name": "Broken", "stable": true, "events": [{"handler": "root", "to": "Creating"}],
        });
        let phases = json!([
            {"name": "Creating", "serial": [once], "onDone": "Running", "onError": "Broken"},
            {"name": "Running", "terminal": true}, broken,
        ]);
        let script = json!({"desired": {"entries": [entry("y", "1")]}});
        declare(&scene, phases, json!({"Broken": script})).await?;
        scene.owner("web", json!([])).await?;
        until_phase(&scene, "web", "Broken").await?;
        let messages = scene.events("StepEnded").await?;
        assert!(
            messages
                .iter()
                .any(|message| message.contains("not valid in a node with `once`")),
            "{messages:?}"
        );
        assert_eq!(scene.members().await?, [""; 0]);
        scene.world.stop().await
    }
);
