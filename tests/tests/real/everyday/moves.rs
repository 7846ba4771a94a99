//! Members that change their entry or their owner, and the prunes that wait for them.

use anyhow::Result;
use configurator_cluster::objects::text;
use kube::api::DeleteParams;
use serde_json::{Value, json};

use super::{THING, member, pass};
use crate::sets::scene::{CONFIG_MAP, Scene, entry};

const NAMESPACE: (&str, &str) = ("v1", "Namespace");

fn with(mut entry: Value, options: Value) -> Value {
    json_patch::merge(&mut entry, &options);
    entry
}

impl Scene {
    async fn create_foreign(&self, name: &str, annotations: Value) -> Result<Value> {
        let metadata = json!({"metadata": {"namespace": self.name, "annotations": annotations}});
        self.world
            .apply(&with(entry(name, "theirs")["object"].take(), metadata))
            .await?;
        self.existing(CONFIG_MAP, name).await
    }
}

#[tokio::test(start_paused = true)]
async fn a_retained_member_leaves_at_once_and_can_return() -> Result<()> {
    let scene = Scene::embedded("return").await?;
    let data = with(entry("data", "1"), json!({"onDelete": "retain"}));
    let unready = with(entry("next", "1"), json!({"readyWhen": "false"}));
    scene.owner("web", json!([data, entry("old", "1")])).await?;
    scene.until_state("web", "Ready").await?;
    let uid = scene.existing(CONFIG_MAP, "data").await?["metadata"]["uid"].take();

    scene.owner("web", json!([unready])).await?;
    scene
        .until_reason(
            "web",
            "the prune of ConfigMap return/old waits for the entry \"next\"",
        )
        .await?;
    assert_eq!(scene.members().await?, ["old", "next"]);

    scene.owner("web", json!([data])).await?;
    scene.until_state("web", "Ready").await?;
    let returned = scene.existing(CONFIG_MAP, "data").await?;
    assert_eq!(returned["metadata"]["uid"], uid);
    assert!(returned["metadata"]["annotations"]["configurator.dev/released"].is_null());
    assert_eq!(scene.members().await?, ["data"]);
    assert_eq!(scene.world.config.scan("retained/").await?, []);
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_handwritten_note_gives_a_set_nothing() -> Result<()> {
    for seal in ["", " seal=AAAAAAAA"] {
        let scene = Scene::embedded("forged").await?;
        scene.owner("web", json!([entry("a", "1")])).await?;
        let (owner, theirs) = (
            scene.existing(CONFIG_MAP, "web").await?,
            scene.create_foreign("theirs", json!({})).await?,
        );
        let [owner, uid] = [&owner, &theirs].map(|object| text(object, "/metadata/uid"));
        let note = format!("by=ccfgr/forged owner={owner} member={uid}{seal}");
        let before = scene
            .create_foreign("theirs", json!({"configurator.dev/released": note}))
            .await?;
        scene.owner("web", json!([entry("theirs", "ours")])).await?;
        scene.until_reason("web", "belongs to no set").await?;
        assert_eq!(scene.existing(CONFIG_MAP, "theirs").await?, before);
        scene.world.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_release_removes_the_marks_of_other_managers() -> Result<()> {
    let scene = Scene::embedded("exported").await?;
    scene
        .owner(
            "web",
            json!([with(entry("data", "1"), json!({"onDelete": "retain"}))]),
        )
        .await?;
    scene.until_state("web", "Ready").await?;
    let exported = scene.existing(CONFIG_MAP, "data").await?;
    scene
        .world
        .apply(&with(
            exported,
            json!({"metadata": {"managedFields": null}}),
        ))
        .await?;
    scene.delete_owner("web").await?;
    scene.until_gone("web").await?;
    let released = scene.existing(CONFIG_MAP, "data").await?;
    assert!(
        !released["metadata"]["labels"]
            .to_string()
            .contains("configurator.dev")
    );
    assert_eq!(released["data"]["text"], "1");
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn an_object_that_a_configurator_has_yet_to_report_on_is_not_ready() -> Result<()> {
    let scene = Scene::embedded("silence").await?;
    scene.define_things().await?;
    let things = |is_suspended: bool| {
        scene.declaration(|object| {
            object["metadata"]["name"] = json!("things");
            let spec = json!({"watch": {"apiVersion": THING.0, "kind": THING.1, "labelSelector": null}, "parameters": {"root": {"desiredAt": null}}, "statusConditions": true, "suspend": is_suspended});
            json_patch::merge(&mut object["spec"], &spec);
        })
    };
    scene.world.apply(&things(true)).await?;
    scene.owner("web", json!([entry("old", "1")])).await?;
    scene.until_state("web", "Ready").await?;
    scene
        .owner("web", json!([member(THING, "child", json!({}))]))
        .await?;
    scene
        .until_reason("web", "the Configurator things has not reported on it yet")
        .await?;
    pass(60).await;
    assert_eq!(scene.members().await?, ["old"]);
    scene.world.apply(&things(false)).await?;
    scene.until_gone("old").await?;
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_terminating_namespace_holds_a_prune_only_for_a_member_that_was_never_ready() -> Result<()>
{
    for (ready_when, is_pruned) in [("true", true), ("false", false)] {
        let scene = Scene::embedded("stranded").await?;
        scene
            .world
            .apply(&member(NAMESPACE, "leaving", json!({}))["object"])
            .await?;
        let metadata =
            json!({"metadata": {"namespace": "leaving", "finalizers": ["example.com/hold"]}});
        scene
            .world
            .apply(&member(CONFIG_MAP, "hold", metadata)["object"])
            .await?;
        let away = with(
            entry("away", "1"),
            json!({"readyWhen": ready_when, "object": {"metadata": {"namespace": "leaving"}}}),
        );
        scene
            .owner("web", json!([away, entry("revoked", "1")]))
            .await?;
        pass(5).await;
        let namespaces = scene.world.objects(NAMESPACE.0, NAMESPACE.1, "").await?;
        namespaces
            .delete("leaving", &DeleteParams::background())
            .await?;
        pass(5).await;
        scene.owner("web", json!([away])).await?;
        pass(30).await;
        assert_eq!(scene.config_map("revoked").await?.is_none(), is_pruned);
        scene.world.stop().await?;
    }
    Ok(())
}

/// The root phase reads the member, and the second one returns the set.
#[tokio::test(start_paused = true)]
async fn a_handler_sees_the_object_that_its_entry_accepts_or_nothing_is_written() -> Result<()> {
    let read = json!({"name": "read", "extension": {"extension": "configurator.dev/member", "verb": "get", "target": "login"}});
    let write = json!({"name": "write", "apply": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "effect", "namespace": "{namespace}"}}});
    for (has_written, on_existing, refusal) in [
        (false, Some("adopt"), ""),
        (true, Some("adopt"), "the run has already sent a write"),
        (false, None, "belongs to no set"),
    ] {
        let scene = Scene::embedded("unseen").await?;
        let scripts =
            json!([{"reads": [read], "again": true}, {"desiredAt": "/data/set", "log": "{last}"}]);
        let reader = json!({"name": "second", "pipeline": [{"name": "step", "handler": "root", "parameters": {"scripts": scripts}}]});
        let root =
            json!({"desiredAt": null, "requests": Vec::from_iter(has_written.then_some(&write))});
        scene.with_spec(json!({"chain": {"phases": [{"name": "root"}, reader]}, "parameters": {"root": root}})).await?;
        scene.create_foreign("login", json!({})).await?;
        scene
            .owner(
                "web",
                json!([with(
                    entry("login", "ours"),
                    json!({"onExisting": on_existing})
                )]),
            )
            .await?;
        match refusal {
            "" => drop(scene.until_state("web", "Ready").await?),
            _ => assert!(scene.failure("web").await?.contains(refusal)),
        }
        let expected = if refusal.is_empty() { "ours" } else { "theirs" };
        assert_eq!(
            scene.existing(CONFIG_MAP, "login").await?["data"]["text"],
            expected
        );
        scene.world.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn an_entry_that_turns_to_an_existing_object_is_read_again() -> Result<()> {
    for is_member in [false, true] {
        let scene = Scene::embedded("turned").await?;
        let read = json!({"name": "read", "extension": {"extension": "configurator.dev/member", "verb": "get", "target": "login"}});
        let scripts = json!([{"reads": [read], "again": true}, {"desiredAt": "/data/set", "event": "{last}"}]);
        let step = json!({"name": "step", "handler": "root", "parameters": {"scripts": scripts}});
        scene
            .with_spec(json!({"chain": {"phases": [{"name": "root", "pipeline": [step]}]}}))
            .await?;
        let login = |name: &str| {
            with(
                entry(name, "ours"),
                json!({"name": "login", "onExisting": "adopt"}),
            )
        };
        let entries = [login("first")]
            .into_iter()
            .chain(is_member.then(|| entry("second", "theirs")));
        scene.owner("web", entries.collect()).await?;
        scene.until_state("web", "Ready").await?;
        if !is_member {
            scene.create_foreign("second", json!({})).await?;
        }
        scene.owner("web", json!([login("second")])).await?;
        scene.until_gone("first").await?;
        let events = scene.world.objects("v1", "Event", &scene.name).await?;
        let events = json!(events.list(&Default::default()).await?.items).to_string();
        assert!(events.contains("theirs"), "{events}");
        scene.world.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn only_a_status_or_every_object_claims_an_object_for_its_cleanup() -> Result<()> {
    for (script, every_object, is_claimed) in [
        (json!({}), false, false),
        (
            json!({"requests": [{"name": "read", "listConfigMaps": "default"}]}),
            false,
            false,
        ),
        (json!({"status": {"seen": true}}), false, true),
        (json!({}), true, true),
        (json!({"desiredAt": "/metadata/name"}), true, true),
    ] {
        let scene = Scene::embedded("claims").await?;
        scene.define_things().await?;
        let rule =
            json!({"apiGroups": [""], "resources": ["*"], "namespaces": ["*"], "verbs": ["list"]});
        let mut root = script.clone();
        root["desiredAt"] = script["desiredAt"].clone();
        scene.with_spec(json!({
            "watch": {"apiVersion": THING.0, "kind": THING.1, "labelSelector": null}, "sets": null, "statusConditions": true,
            "deletion": {"by": "Finalizer", "phases": [{"name": "clean", "handler": "root"}], "everyObject": every_object},
            "parameters": {"root": root, "clean": {}},
            "capabilities": {"kubernetes": [rule]},
        })).await?;
        scene
            .world
            .apply(&member(THING, "one", json!({"metadata": {"namespace": scene.name}}))["object"])
            .await?;
        pass(10).await;
        let thing = scene.existing(THING, "one").await?;
        assert_eq!(
            thing["metadata"]["finalizers"].is_array(),
            is_claimed,
            "{script}"
        );
        scene.world.stop().await?;
    }
    Ok(())
}
