//! A deletion goes by the owner's last state, and its safeguards hold for a broken set too.

use anyhow::Result;
use configurator_cluster::objects::text;
use kube::api::DeleteParams;
use serde_json::{Value, json};

use super::{member, pass};
use crate::sets::scene::{Scene, entry};

pub(super) const CLAIM: (&str, &str) = ("v1", "PersistentVolumeClaim");
pub(super) const SECRET: (&str, &str) = ("v1", "Secret");
const JOB: (&str, &str) = ("batch/v1", "Job");

pub(super) fn claim(on_delete: Option<&str>) -> Value {
    let spec =
        json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}});
    let mut claim = member(CLAIM, "data", json!({"spec": spec}));
    (claim["readyWhen"], claim["onDelete"]) = (json!("exists"), json!(on_delete));
    claim
}

pub(super) fn backup(scene: &Scene, image: &str, mut spec: Value) -> Value {
    json_patch::merge(
        &mut spec,
        &json!({"template": {"spec": {"restartPolicy": "Never", "containers": [{"name": "main", "image": image}]}}}),
    );
    let apply = json!({"verb": "apply", "group": "batch", "plural": "jobs", "kind": JOB.1, "namespace": scene.name, "name": "last", "body": {"spec": spec}});
    json!({"name": "backup", "readyWhen": "healthy", "kubernetes": apply})
}

impl Scene {
    /// Changes the set and deletes its owner while the Configurator has this patch and is suspended, so that only the deletion runs.
    pub(super) async fn delete_unseen(&self, set: Value, mut patch: Value) -> Result<()> {
        patch["suspend"] = json!(true);
        let suspended = self.declaration(|object| json_patch::merge(&mut object["spec"], &patch));
        self.world.apply(&suspended).await?;
        pass(5).await;
        self.owner_of_set("web", set).await?;
        self.delete_owner("web").await
    }

    pub(super) async fn end_backup(&self, has_succeeded: bool) -> Result<()> {
        let is = |kind| json!({"type": kind, "status": "True"});
        let time = "2026-01-01T00:00:00Z";
        let status = match has_succeeded {
            true => {
                json!({"succeeded": 1, "startTime": time, "completionTime": time, "conditions": [is("SuccessCriteriaMet"), is("Complete")]})
            }
            false => {
                json!({"failed": 1, "startTime": time, "conditions": [is("FailureTarget"), is("Failed")]})
            }
        };
        self.set_status(JOB.0, JOB.1, "last", status).await
    }

    pub(super) async fn has(&self, (api_version, kind): (&str, &str), name: &str) -> Result<bool> {
        Ok(self.object(api_version, kind, name).await?.is_some())
    }
}

#[tokio::test(start_paused = true)]
async fn the_handler_decides_about_a_claim_unless_it_cannot_know() -> Result<()> {
    let root = |script: Value| json!({"parameters": {"root": script}});
    let two_phases = |request: Value| {
        let phases = json!([{"name": "root"}, {"name": "second", "handler": "root"}]);
        json!({"chain": {"phases": phases}, "parameters": {"root": {"desiredAt": null, "requests": [request]}, "second": {"desiredAt": "/data/set"}}})
    };
    let write = json!({"name": "write", "apply": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "effect", "namespace": "{namespace}"}}});
    let read = |name: &str| json!({"name": "read", "getConfigMap": name, "onError": "catch"});
    let (kept, deleted) = (Some("retain"), None);
    for (before, after, patch, stays, silence) in [
        (deleted, kept, json!({}), true, ""),
        (kept, deleted, json!({}), false, ""),
        (kept, deleted, root(json!({"requests": [write]})), false, ""),
        (kept, deleted, two_phases(read("other")), false, ""),
        (kept, deleted, two_phases(read("missing")), true, ""),
        (deleted, kept, two_phases(read("missing")), true, ""),
        (
            deleted,
            deleted,
            two_phases(write.clone()),
            true,
            "needs an effect",
        ),
        (
            deleted,
            deleted,
            root(json!({"desiredAt": null})),
            true,
            "returns no set",
        ),
        (
            deleted,
            deleted,
            root(json!({"desiredAt": "/metadata/name"})),
            true,
            "has failed",
        ),
    ] {
        let scene = Scene::embedded("last-word").await?;
        scene
            .owner("web", json!([claim(before), entry("other", "1")]))
            .await?;
        scene.until_state("web", "Ready").await?;
        scene
            .delete_unseen(
                json!({"entries": [claim(after), entry("new", "1")]}),
                patch.clone(),
            )
            .await?;
        scene.until_gone("web").await?;
        assert_eq!(scene.has(CLAIM, "data").await?, stays, "{patch}");
        for name in ["other", "new", "effect"] {
            assert_eq!(scene.config_map(name).await?, None, "{patch}");
        }
        if !silence.is_empty() {
            let events = scene.events("SetOutdated").await?.concat();
            assert!(
                events.contains(silence) && events.contains("retains PersistentVolumeClaim"),
                "{events}"
            );
        }
        scene.world.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn an_unchanged_owner_needs_no_handler_even_after_a_restart() -> Result<()> {
    let scene = Scene::embedded("no-question").await?;
    let set = json!({"entries": [claim(None)]});
    scene.owner_of_set("web", set.clone()).await?;
    scene.until_state("web", "Ready").await?;
    scene.annotate("web", "team", Some("blue")).await?;
    pass(5).await;
    let scene = scene.restart().await?;
    scene
        .delete_unseen(
            set,
            json!({"parameters": {"root": {"desiredAt": "/missing"}}}),
        )
        .await?;
    scene.until_gone("web").await?;
    assert!(!scene.has(CLAIM, "data").await?);
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn an_edit_during_the_deletion_corrects_a_failed_backup() -> Result<()> {
    let scene = Scene::embedded("late-edit").await?;
    let set = |on_delete, image| json!({"entries": [claim(on_delete)], "preTerminate": [backup(&scene, image, json!({"ttlSecondsAfterFinished": 0}))]});
    scene.owner_of_set("web", set(None, "typo")).await?;
    scene.until_state("web", "Ready").await?;
    scene.delete_owner("web").await?;
    scene.until_reason("web", "skip-pre-terminate=true").await?;
    scene.end_backup(false).await?;
    scene.until_reason("web", "has failed").await?;
    let first = scene.existing(JOB, "last").await?;
    assert!(first["spec"]["ttlSecondsAfterFinished"].is_null());

    scene
        .owner_of_set("web", set(Some("retain"), "backup"))
        .await?;
    pass(30).await;
    assert_eq!(scene.existing(JOB, "last").await?, first);
    scene
        .api(JOB.0, JOB.1)
        .await?
        .delete("last", &DeleteParams::background())
        .await?;
    pass(600).await;
    let second = scene.existing(JOB, "last").await?;
    assert_eq!(
        text(&second, "/spec/template/spec/containers/0/image"),
        "backup"
    );
    scene.end_backup(true).await?;
    scene.until_gone("web").await?;
    assert!(scene.has(CLAIM, "data").await?);
    assert_eq!(
        scene.existing(JOB, "last").await?["spec"]["ttlSecondsAfterFinished"],
        0
    );
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_finished_backup_goes_only_if_it_holds_a_claim_that_must_go() -> Result<()> {
    let volumes = json!([{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]);
    let mounting = json!({"template": {"spec": {"volumes": volumes}}});
    for (spec, on_delete, stays) in [
        (&mounting, None, false),
        (&mounting, Some("retain"), true),
        (&json!({}), None, true),
    ] {
        let scene = Scene::embedded("holding").await?;
        let set = json!({"entries": [claim(on_delete)], "preTerminate": [backup(&scene, "backup", spec.clone())]});
        scene.owner_of_set("web", set).await?;
        scene.until_state("web", "Ready").await?;
        scene.delete_owner("web").await?;
        scene.until_reason("web", "its object is not ready").await?;
        pass(15).await;
        scene.end_backup(true).await?;
        scene.until_gone("web").await?;
        assert_eq!(scene.has(JOB, "last").await?, stays, "{spec} {on_delete:?}");
        scene.world.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_set_that_never_had_a_member_backs_nothing_up() -> Result<()> {
    let scene = Scene::embedded("never").await?;
    let mut foreign = entry("taken", "theirs")["object"].take();
    foreign["metadata"]["namespace"] = json!(scene.name);
    scene.world.apply(&foreign).await?;
    let set = json!({"entries": [entry("taken", "ours")], "preTerminate": [backup(&scene, "backup", json!({}))]});
    scene.owner_of_set("web", set).await?;
    scene.until_state("web", "Failed").await?;
    scene.delete_owner("web").await?;
    scene.until_gone("web").await?;
    assert!(!scene.has(JOB, "last").await?);
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_handler_that_has_changed_unseen_can_only_protect() -> Result<()> {
    for (before, after) in [(None, Some("retain")), (Some("retain"), None)] {
        let scene = Scene::embedded("new-handler").await?;
        let set = json!({"entries": [claim(before)]});
        scene.owner_of_set("web", set.clone()).await?;
        scene.until_state("web", "Ready").await?;
        let script = json!({"desiredAt": null, "desired": {"entries": [claim(after)]}});
        scene
            .delete_unseen(set, json!({"parameters": {"root": script}}))
            .await?;
        scene.until_gone("web").await?;
        assert!(scene.has(CLAIM, "data").await?, "{before:?}");
        scene.world.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_secret_stays_with_its_claim_if_the_handler_fails_at_the_deletion() -> Result<()> {
    let login = member(SECRET, "login", json!({"stringData": {"key": "first"}}));
    let failing = json!({"parameters": {"root": {"desiredAt": "/metadata/name"}}});
    for (second, stays) in [
        (claim(None), true),
        (claim(Some("retain")), true),
        (entry("other", "1"), false),
    ] {
        let scene = Scene::embedded("silent").await?;
        scene.owner("web", json!([login, second])).await?;
        scene.until_state("web", "Ready").await?;
        scene
            .delete_unseen(json!({"entries": [login]}), failing.clone())
            .await?;
        scene.until_gone("web").await?;
        assert_eq!(scene.has(SECRET, "login").await?, stays, "{second}");
        scene.world.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn the_backup_of_an_earlier_owner_does_not_count() -> Result<()> {
    for has_completed in [true, false] {
        let scene = Scene::embedded("namesake").await?;
        let set = json!({"entries": [claim(None)], "preTerminate": [backup(&scene, "backup", json!({}))]});
        scene.owner_of_set("web", set.clone()).await?;
        scene.until_state("web", "Ready").await?;
        scene.delete_owner("web").await?;
        scene.until_reason("web", "its object is not ready").await?;
        match has_completed {
            true => scene.end_backup(true).await?,
            false => {
                scene
                    .annotate("web", "configurator.dev/skip-pre-terminate", Some("true"))
                    .await?
            }
        }
        scene.until_gone("web").await?;

        pass(60).await;
        scene.owner_of_set("web", set).await?;
        scene.until_state("web", "Ready").await?;
        scene.delete_owner("web").await?;
        scene
            .until_reason("web", "has run before this deletion")
            .await?;
        assert!(scene.has(CLAIM, "data").await?);
        let jobs = scene.api(JOB.0, JOB.1).await?;
        jobs.delete("last", &DeleteParams::background()).await?;
        pass(600).await;
        scene.end_backup(true).await?;
        scene.until_gone("web").await?;
        scene.world.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn the_backup_follows_a_handler_that_has_changed_unseen_and_is_never_dropped() -> Result<()> {
    for (after, expected) in [(Some("new"), "new"), (None, "old")] {
        let scene = Scene::embedded("new-target").await?;
        let set = |image: Option<&str>| json!({"entries": [claim(None)], "preTerminate": Vec::from_iter(image.map(|image| backup(&scene, image, json!({}))))});
        scene.owner_of_set("web", set(Some("old"))).await?;
        scene.until_state("web", "Ready").await?;
        let script = json!({"desiredAt": null, "desired": set(after)});
        scene
            .delete_unseen(set(Some("old")), json!({"parameters": {"root": script}}))
            .await?;
        scene.until_reason("web", "its object is not ready").await?;
        let job = scene.existing(JOB, "last").await?;
        assert_eq!(
            text(&job, "/spec/template/spec/containers/0/image"),
            expected
        );
        scene.world.stop().await?;
    }
    Ok(())
}
