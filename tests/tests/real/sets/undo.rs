//! An undo restores a set to an earlier revision.

use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};

use anyhow::Result;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use configurator_core::desired::marks;
use configurator_core::document::Document;
use configurator_host::preview::{PreviewRequest, Subject};
use expect_test::expect;
use serde_json::{Value, json};

use crate::sets::previewing::{login, merged};
use crate::sets::scene::{CONFIG_MAP, Scene, entry, entry_after, on_both};

fn keep_history(object: &mut Value) {
    object["spec"]["sets"]["undo"] = json!({"keep": 2});
}

impl Scene {
    fn undo_request(&self, to: Option<u64>) -> PreviewRequest {
        self.request(Subject::Undone {
            owner: self.key("web"),
            to,
        })
    }

    async fn until_revision(&self, revision: u64, state: &str, is_held: bool) -> Result<()> {
        self.until_status(
            "web",
            &format!("revision {revision} is {state}, held: {is_held}"),
            |status| {
                status.revision == Some(revision)
                    && status.state == state
                    && status
                        .conditions
                        .iter()
                        .any(|condition| condition.type_ == "Held")
                        == is_held
            },
        )
        .await
        .map(drop)
    }

    async fn until_text_of_a(&self, text: &str) -> Result<()> {
        self.until_field(CONFIG_MAP, "a", "/data/text", json!(text))
            .await
            .map(drop)
    }

    async fn history_name(&self) -> Result<String> {
        let spec = self.object_set("web").await?.unwrap().spec;
        Ok(format!(
            "configurator.dev/undo/{}/{}",
            spec.configurator.uid, spec.owner.uid
        ))
    }
}

async fn check_transient_entries(scene: Scene) -> Result<()> {
    let step = |run: u8, name: &str| {
        merged(
            entry(name, "1"),
            json!({"name": format!("transient#{run} {name}")}),
        )
    };
    scene.configure(keep_history).await?;
    let lasting = |text| json!([entry("a", text), entry("same", "1")]);
    scene.apply_until_ready(lasting("1")).await?;
    scene.world.settled(&[&scene.name]).await?;
    let same = scene.config_map("same").await?;

    // The steps outnumber the limit on pruning, and their new names replace them.
    let mut uids = Vec::new();
    for run in [1, 2] {
        let gate = format!("transient#{run} s");
        let mut entries = Vec::from(["s", "t", "u", "v", "w"].map(|name| step(run, name)));
        entries.extend([
            entry_after("a", "2", &[&gate]),
            entry_after("same", "1", &[&gate]),
        ]);
        scene.owner("web", entries.into()).await?;
        scene
            .until_reason("web", &format!("{gate}: the handler waits"))
            .await?;
        uids.push(scene.config_map("s").await?.unwrap()["metadata"]["uid"].take());
        scene.until_text_of_a("1").await?;
    }
    assert_ne!(uids[0], uids[1]);

    let over = merged(step(3, "s"), json!({"onExisting": "createOnly"}));
    let failed = merged(over.clone(), json!({"failedWhen": "true"}));
    for (last, state) in [(failed, "Failed"), (over, "Ready")] {
        scene
            .owner("web", json!([entry("a", "2"), entry("same", "1"), last]))
            .await?;
        scene.until_revision(2, state, false).await?;
        assert_eq!(scene.members().await?, ["same", "a"]);
    }
    scene.world.settled(&[&scene.name]).await?;
    scene.world.previewer.undo(scene.undo_request(None)).await?;
    scene.until_text_of_a("1").await?;
    assert_eq!(scene.config_map("same").await?, same);
    Ok(())
}

on_both!(
    transient_entries_gate_a_revision_without_being_part_of_it,
    check_transient_entries
);

/// A revision has no transient entries, so an undo releases a retained one.
#[tokio::test(start_paused = true)]
async fn a_step_that_is_over_is_not_written_after_an_undo() -> Result<()> {
    let scene = Scene::embedded("over").await?;
    scene.configure(keep_history).await?;
    let step = json!({"name": "transient#s", "readyWhen": "exists", "onDelete": "retain"});
    let over = merged(step.clone(), json!({"onExisting": "createOnly"}));
    for (revision, step) in [(1, step), (2, over)] {
        let text = revision.to_string();
        let entries = json!([entry("a", &text), merged(entry("s", &text), step)]);
        scene.owner("web", entries).await?;
        scene.until_revision(revision, "Ready", false).await?;
    }
    scene.world.settled(&[&scene.name]).await?;
    scene.world.previewer.undo(scene.undo_request(None)).await?;
    scene.until_text_of_a("1").await?;
    scene.annotate("web", marks::UNDO, None).await?;
    scene.until_text_of_a("2").await?;
    let request = scene.request(Subject::All);
    let plan = scene.render(&scene.world.previewer.plan(request).await?);
    assert!(!plan.contains("transient#s"), "{plan}");
    let scene = scene.restart().await?;
    scene.world.settled(&[&scene.name]).await?;
    assert_eq!(scene.config_map("s").await?.unwrap()["data"]["text"], "1");
    scene.until_state("web", "Ready").await.map(drop)
}

async fn check_undo_persists(scene: Scene) -> Result<()> {
    scene
        .configure(|object| {
            keep_history(object);
            object["spec"]["parameters"]["root"]["requests"] =
                json!([{"name": "flush", "deleteConfigMap": "cache"}]);
        })
        .await?;
    scene
        .apply_until_ready(json!([entry("a", "1"), entry("old", "1"), login("one")]))
        .await?;
    scene
        .owner(
            "web",
            json!([entry("a", "2"), entry("new", "1"), login("two")]),
        )
        .await?;
    scene.until_revision(2, "Ready", false).await?;
    // The run updates the history after it has published the status.
    scene.world.settled(&[&scene.name]).await?;
    let planned = scene.check_plan(scene.undo_request(None), expect![[r#"
        ConfigMap NS/web
          cannot be restored: ConfigMap NS/old is created again; the data in its volumes and its generated values are not restored
          cannot be restored: the kubernetes request "flush" was sent and is not reversed
          create  ConfigMap NS/old (entry "old")
          update  ConfigMap NS/a (entry "a")
                    /data/text: "2" → "1"
          update  Secret NS/login (entry "login")
                    /data/password: "[redacted]" → "[redacted]"
          delete  ConfigMap NS/new (the set no longer has its entry)
          note: the set goes from revision 2 back to revision 1
        Plan for 1 owner: 1 to create, 2 to update, 1 to delete.
    "#]]).await?;
    assert_eq!(
        scene.world.previewer.undo(scene.undo_request(None)).await?,
        planned
    );
    scene.until_revision(2, "Ready", true).await?;
    scene
        .until_field(("v1", "Secret"), "login", "/data/password", json!("b25l"))
        .await?;
    assert!(scene.config_map("old").await?.is_some() && scene.config_map("new").await?.is_none());

    let scene = scene.restart().await?;
    scene
        .patch_externally("v1", "ConfigMap", "a", json!({"data": {"text": "drift"}}))
        .await?;
    scene.until_text_of_a("1").await?;
    scene.owner("web", json!([entry("a", "3")])).await?;
    scene.until_revision(4, "Ready", false).await?;
    scene.until_text_of_a("3").await?;

    let history = scene.history_name().await?;
    assert!(scene.world.has_secret(&history).await?);
    scene.delete_owner("web").await?;
    scene.until_gone("web").await?;
    assert!(!scene.world.has_secret(&history).await?);
    scene.world.stop().await
}
on_both!(an_undo_holds_until_the_owner_changes, check_undo_persists);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_undo_holds_on_the_cluster_store() -> Result<()> {
    check_undo_persists(Scene::with_cluster_store("undo").await?).await
}

async fn check_undo_ends(scene: Scene) -> Result<()> {
    scene.configure(keep_history).await?;
    scene.apply_until_ready(json!([entry("a", "1")])).await?;
    scene
        .owner(
            "web",
            json!([merged(entry("a", "stuck"), json!({"readyWhen": "false"}))]),
        )
        .await?;
    for revision in [2, 4, 6] {
        scene.until_revision(revision, "Progressing", false).await?;
        scene.world.previewer.undo(scene.undo_request(None)).await?;
        scene.until_revision(revision, "Ready", true).await?;
        scene.until_text_of_a("1").await?;
        match revision {
            2 => drop(
                scene
                    .world
                    .previewer
                    .undo(scene.request(Subject::Released(scene.key("web"))))
                    .await?,
            ),
            _ => {
                scene
                    .configure(|object| {
                        keep_history(object);
                        object["spec"]["parameters"]["other"] = json!({});
                        if revision == 6 {
                            object["spec"]["modules"] = json!({"extra": {"file": "nothing.wasm"}});
                        }
                    })
                    .await?
            }
        }
        scene.until_text_of_a("stuck").await?;
    }
    scene.world.stop().await
}
on_both!(
    an_undo_ends_on_release_or_when_a_parameter_or_module_changes,
    check_undo_ends
);

/// Three revisions of this text exceed a secret even after compression, and two exceed it without.
/// The embedded API handles large objects on other threads, so this test needs real time.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_large_set_keeps_the_revisions_that_fit_into_a_secret() -> Result<()> {
    let scene = Scene::with_cluster_store("large-undo").await?;
    let text = |revision: u64| {
        let hasher = BuildHasherDefault::<DefaultHasher>::default();
        String::from_iter(
            (0..32_000).map(|word| format!("{:016x}", hasher.hash_one((revision, word)))),
        )
    };
    scene
        .configure(|object| object["spec"]["sets"]["undo"] = json!({"maxBytes": 8 << 20}))
        .await?;
    for revision in 1..=3 {
        scene
            .owner("web", json!([entry("a", &text(revision))]))
            .await?;
        scene.until_revision(revision, "Ready", false).await?;
    }
    let oldest = scene
        .world
        .previewer
        .undo(scene.undo_request(Some(1)))
        .await;
    assert!(
        oldest
            .unwrap_err()
            .to_string()
            .ends_with("choose one of [2]")
    );
    let undone = scene.world.previewer.undo(scene.undo_request(None)).await?;
    let errors = &undone.owners[0].errors;
    assert!(errors.is_empty(), "{errors:?}");
    scene.until_text_of_a(&text(2)).await?;
    scene.world.stop().await
}

async fn check_refusals(scene: Scene) -> Result<()> {
    let refusal = async |to| {
        scene
            .world
            .previewer
            .undo(scene.undo_request(to))
            .await
            .unwrap_err()
            .to_string()
            .replace(&scene.name, "NS")
    };
    scene.configure(keep_history).await?;
    scene.apply_until_ready(json!([entry("a", "1")])).await?;
    expect!["NS/web has no earlier revision that was ready and fits into spec.sets.undo.maxBytes"]
        .assert_eq(&refusal(None).await);
    for revision in 2..=4 {
        scene
            .owner("web", json!([entry("a", &revision.to_string())]))
            .await?;
        scene.until_revision(revision, "Ready", false).await?;
    }
    expect!["revision 1 of NS/web is unavailable; choose one of [2, 3]"]
        .assert_eq(&refusal(Some(1)).await);

    let history = scene.history_name().await?;
    let secrets = &scene.world.secrets;
    scene
        .world
        .until("one bit of the history is flipped", || async {
            let stored = secrets.get(&history).await?.unwrap();
            let mut sealed = STANDARD.decode(stored.value.read::<String>()?)?;
            assert!(!String::from_utf8_lossy(&sealed).contains("ConfigMap"));
            *sealed.last_mut().unwrap() ^= 1;
            let value = Document::of(&STANDARD.encode(sealed))?;
            // The host may still be marking the revision as ready.
            Ok(secrets
                .update(&history, stored.version, value)
                .await
                .is_ok())
        })
        .await?;
    let damaged = refusal(Some(3)).await;
    assert!(damaged.ends_with("choose one of []"), "{damaged}");

    scene.configure(|_| ()).await?;
    expect!["NS keeps no earlier revisions; set spec.sets.undo"].assert_eq(&refusal(None).await);
    scene
        .world
        .until("the history is deleted", || async {
            Ok(!scene.world.has_secret(&history).await?)
        })
        .await?;
    scene.world.stop().await
}
on_both!(only_kept_revisions_can_be_restored, check_refusals);

async fn check_tokens(scene: Scene) -> Result<()> {
    let check_ignored = async |annotation: &str| {
        scene.annotate("web", marks::UNDO, Some(annotation)).await?;
        let preview = scene
            .world
            .previewer
            .plan(scene.request(Subject::All))
            .await?;
        assert_eq!(
            scene.render(&preview),
            "Plan for 1 owner: no changes.\n",
            "{annotation}"
        );
        anyhow::Ok(())
    };
    scene.configure(keep_history).await?;
    for (revision, policy) in [(1, "Delete"), (2, "Delete"), (3, "DoNotTerminate")] {
        let set =
            json!({"entries": [entry("a", &revision.to_string())], "terminationPolicy": policy});
        scene.owner_of_set("web", set).await?;
        scene.until_revision(revision, "Ready", false).await?;
    }
    scene.world.settled(&[&scene.name]).await?;
    for forged in ["3", "3:2", "3:2:", "3:2:AAAA"] {
        check_ignored(forged).await?;
    }

    scene.world.previewer.undo(scene.undo_request(None)).await?;
    scene.until_revision(3, "Ready", true).await?;
    scene.until_text_of_a("2").await?;
    let set = scene.object_set("web").await?.unwrap();
    assert_eq!(set.spec.termination_policy, "DoNotTerminate");

    // The token is valid only for its own revision, so changing the revision in the annotation ends the undo.
    let owner = scene.config_map("web").await?.unwrap();
    let signed = marks::annotation(&owner, marks::UNDO).unwrap();
    let altered = signed.replace("3:2:", "3:1:");
    scene.annotate("web", marks::UNDO, Some(&altered)).await?;
    scene.until_revision(5, "Ready", false).await?;
    scene.until_text_of_a("3").await?;
    scene.world.stop().await
}
on_both!(
    an_undo_needs_a_token_and_keeps_the_termination_policy,
    check_tokens
);
