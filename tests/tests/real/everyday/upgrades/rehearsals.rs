//! A rehearsal says what an upgrade would do, and holds it.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use configurator_cluster::objects::{items, text};
use configurator_console::queries::control;
use configurator_core::request::ObjectRef;
use configurator_host::preview::{PreviewRequest, Subject};
use kube::api::{Patch, PatchParams};
use serde_json::{Value, json};

use super::site::{CLAIM, SECRET, Site, claim, digest_of, page, revision, web};
use crate::everyday::promises::dice::Dice;
use crate::everyday::{DEPLOYMENT, member};
use crate::sets::scene::CONFIG_MAP;

fn rehearse() -> Value {
    json!({"rehearse": {}})
}

fn key(password: &str) -> Value {
    member(
        SECRET,
        "{name}-key",
        json!({"stringData": {"password": password}}),
    )
}

/// Draws the entries of one revision.
fn draw(dice: &Dice) -> Value {
    let mut web = web(dice.pick(&["web:1", "web:1", "web:2"]));
    web["object"]["spec"]["minReadySeconds"] = json!(dice.pick(&[0, 0, 5]));
    let optional = [
        web,
        claim(),
        key(dice.pick(&["first-password", "second-password"])),
    ];
    let entries = optional.into_iter().filter(|_| !dice.one_in(4));
    entries
        .chain([page(dice.pick(&["red", "red", "blue"]))])
        .collect()
}

/// Returns the members, without the fields that the servers and the sets maintain.
async fn members(site: &Site) -> Result<BTreeMap<(&'static str, String), Value>> {
    let mut members = BTreeMap::new();
    for kind in [CONFIG_MAP, SECRET, CLAIM, DEPLOYMENT] {
        let all = site.all(kind).await?.into_iter();
        // A rehearsal counts a claim that a prune leaves behind as deleted.
        let all = all.filter(|(_, found)| {
            kind != CLAIM || found["metadata"]["annotations"]["configurator.dev/released"].is_null()
        });
        members.extend(all.map(|(name, found)| {
            (
                (kind.1, name),
                json!({"spec": found["spec"], "data": found["data"]}),
            )
        }));
    }
    Ok(members)
}

async fn owned_claims(site: &Site) -> Result<usize> {
    let members = members(site).await?;
    Ok(members.keys().filter(|key| key.0 == CLAIM.1).count())
}

#[tokio::test(start_paused = true)]
async fn in_a_quiet_cluster_the_summary_equals_what_the_rollout_does() -> Result<()> {
    for seed in configurator_tiers::seeds(3, 100) {
        let dice = Dice::new(seed);
        let mut rollout = json!({"rehearse": {"holdOn": ["Create", "Update", "Delete"]}});
        if dice.one_in(2) {
            rollout["canary"] = json!({"steps": [10, 50], "duration": "5s"});
        }
        let site = Site::start(seed, dice.pick(&[1, 1, 2]), &rollout).await?;
        site.owner("b", &[json!([page("red")]), json!([page("blue")])])
            .await?;
        for number in 0..8 {
            let first = draw(&dice);
            let second = if dice.one_in(4) {
                first.clone()
            } else {
                draw(&dice)
            };
            site.owner(&format!("a{number}"), &[first, second]).await?;
        }
        site.pass(40).await?;
        let before = members(&site).await?;
        site.take_writes();
        site.declare(&revision(dice.pick(&[1, 2]), 2, &rollout))
            .await?;
        let status = site.until("/rollout/stage", "Held").await?;
        assert_eq!(site.take_writes(), Vec::<String>::new(), "seed {seed}");
        assert!(
            !status.to_string().contains("-password") && !status.to_string().contains("web:2"),
            "{status}"
        );
        control::approve(&site.client(), &site.configurator().await?, None).await?;
        site.until("/rollout/stage", "Promoted").await?;
        site.pass(20).await?;

        let after = members(&site).await?;
        let (mut done, mut changed) = (BTreeMap::<String, u64>::new(), BTreeSet::new());
        for key in BTreeSet::from_iter(before.keys().chain(after.keys())) {
            let effect = match (before.get(key), after.get(key)) {
                (old, new) if old == new => continue,
                (None, _) => "Create",
                (_, None) => "Delete",
                (Some(old), Some(new)) if old["spec"]["template"] != new["spec"]["template"] => {
                    "Restart"
                }
                _ => "Update",
            };
            *done.entry(format!("{effect} {}", key.0)).or_default() += 1;
            changed.insert(key.1.split('-').next());
        }
        let rehearsal = &status["rollout"]["rehearsal"];
        let groups = items(rehearsal, "/effects").iter();
        let said = groups.map(|group| {
            (
                format!("{} {}", text(group, "/effect"), text(group, "/kind")),
                group["objects"].as_u64().unwrap(),
            )
        });
        assert_eq!(BTreeMap::from_iter(said), done, "seed {seed}");
        assert_eq!(rehearsal["unchanged"], 9 - changed.len(), "seed {seed}");
        site.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_held_revision_waits_for_its_own_approval_through_restarts_and_broken_edits() -> Result<()>
{
    let mut site = Site::start(7, 1, &rehearse()).await?;
    site.owners(
        2,
        &[
            json!([web("web:1"), claim()]),
            json!([web("web:2")]),
            json!([web("web:3"), claim()]),
        ],
    )
    .await?;
    site.owner(
        "same",
        &[
            json!([page("red")]),
            json!([page("red")]),
            json!([page("red")]),
        ],
    )
    .await?;
    site.pass(5).await?;
    site.take_writes();
    site.restart(Some(&revision(1, 2, &rehearse()))).await?;
    let held = site.until("/rollout/stage", "Held").await?;
    let name = text(&held, "/rollout/revision");
    let approval = text(&held, "/rollout/message").rsplit(' ').next().unwrap();
    let summary = "1 unchanged; 2 delete a PersistentVolumeClaim (it stays, outside its set); 2 restart a Deployment (/spec/template/spec/containers/0/image)";
    assert!(
        site.condition("Ready").await?.starts_with(&format!(
            "False RolloutHeld: {name} waits for approval: {summary}."
        )),
        "{held}"
    );
    assert_eq!(
        held["rollout"]["rehearsal"]["effects"][0]["examples"],
        json!(["shop/a0", "shop/a1"])
    );
    let plan = site
        .host()
        .previewer
        .plan(PreviewRequest::new(
            ObjectRef::cluster_scoped("shop"),
            Subject::All,
        ))
        .await?;
    assert_eq!(
        plan.writes()
            .filter(|change| change.object.starts_with("Deployment"))
            .count(),
        2
    );

    let mut broken = revision(1, 2, &rehearse());
    broken["module"]["file"] = json!("missing.wasm");
    site.restart(Some(&broken)).await?;
    assert!(
        site.condition("Ready")
            .await?
            .starts_with("False RunningPrevious")
    );
    site.restart(Some(&revision(
        1,
        3,
        &json!({"rehearse": {}, "approved": approval}),
    )))
    .await?;
    site.pass(60).await?;
    let other = site.status().await?;
    assert!(
        other["rollout"]["stage"] == "Held" && other["rollout"]["revision"] != name,
        "{other}"
    );
    assert!(
        control::approve(&site.client(), &site.configurator().await?, Some(name))
            .await
            .is_err()
    );
    assert_eq!(site.take_writes(), Vec::<String>::new());

    site.declare(&revision(
        1,
        2,
        &json!({"rehearse": {}, "approved": approval}),
    ))
    .await?;
    site.until("/revision", name).await?;
    site.pass(10).await?;
    assert_eq!(
        (site.with("web:2").await?.len(), owned_claims(&site).await?),
        (2, 0)
    );
    assert!(site.condition("Ready").await?.starts_with("True Running"));
    // The module is the same, so only the revision tells the rollback where to go.
    site.restart(None).await?;
    control::roll_back(&site.client(), &site.configurator().await?, None).await?;
    site.pass(10).await?;
    site.restart(None).await?;
    assert_eq!(site.with("web:1").await?.len(), 2);
    assert!(site.condition("Ready").await?.starts_with("False Pinned"));
    site.stop().await
}

#[tokio::test(start_paused = true)]
async fn drift_and_old_failures_are_no_effects_but_new_failures_are() -> Result<()> {
    let site = Site::start(8, 1, &rehearse()).await?;
    site.owner("typo", &[Value::Null, Value::Null, Value::Null])
        .await?;
    site.owners(
        1,
        &[
            json!([web("web:1"), page("red")]),
            json!([web("web:1"), page("blue")]),
            Value::Null,
        ],
    )
    .await?;
    let suspended = |module, key| {
        let mut spec = revision(module, key, &rehearse());
        spec["suspend"] = json!(true);
        spec
    };
    site.declare(&suspended(1, 1)).await?;
    site.pass(5).await?;
    site.owner(
        "a0",
        &[
            json!([web("web:2"), page("red")]),
            json!([web("web:2"), page("blue")]),
            Value::Null,
        ],
    )
    .await?;
    site.declare(&suspended(2, 2)).await?;
    let status = site.until("/rollout/step", 1).await?;
    let update = json!({"effect": "Update", "kind": "ConfigMap", "objects": 1, "paths": ["/data/color"], "examples": ["shop/a0"]});
    let rehearsal = &status["rollout"]["rehearsal"];
    assert_eq!(
        (&rehearsal["effects"], &rehearsal["broken"]),
        (&json!([update]), &json!(1))
    );

    site.declare(&revision(2, 2, &rehearse())).await?;
    site.until("/moduleDigest", digest_of(2)).await?;
    site.declare(&revision(2, 3, &rehearse())).await?;
    let status = site.until("/rollout/stage", "Held").await?;
    assert_eq!(
        status["rollout"]["rehearsal"]["effects"][0]["effect"],
        "Failure"
    );
    // A retry rehearses again.
    site.owner(
        "a0",
        &[Value::Null, json!([page("blue")]), json!([page("blue")])],
    )
    .await?;
    site.pass(10).await?;
    control::retry(&site.client(), &site.configurator().await?).await?;
    site.until("/rollout/stage", "Promoted").await?;
    site.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_plan_that_ends_early_is_unknown() -> Result<()> {
    let site = Site::start(9, 1, &rehearse()).await?;
    site.owners(1, &[json!([page("red")]), json!([page("red")])])
        .await?;
    let patch = Patch::Merge(
        json!({"metadata": {"annotations": {"configurator.dev/suspend-set": "true"}}}),
    );
    site.api(CONFIG_MAP)
        .patch("a0", &PatchParams::default(), &patch)
        .await?;
    site.declare(&revision(2, 2, &rehearse())).await?;
    let status = site.until("/rollout/stage", "Held").await?;
    assert!(
        text(&status, "/rollout/message").contains("0 unchanged; 1 unknown."),
        "{status}"
    );
    site.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_return_to_the_defaults_still_holds_and_a_past_step_is_no_deletion() -> Result<()> {
    let site = Site::start(12, 1, &json!({"rehearse": {"holdOn": ["Update"]}})).await?;
    let task = |run: u8| {
        let spec = json!({"containers": [{"name": "main", "image": "main"}]});
        let mut task = member(("v1", "Pod"), "{name}-task", json!({"spec": spec}));
        (task["name"], task["readyWhen"]) = (json!(format!("transient#{run}")), json!("exists"));
        task
    };
    site.owners(
        1,
        &[
            json!([page("red"), task(1), claim()]),
            json!([page("red"), task(2)]),
        ],
    )
    .await?;
    site.declare(&revision(2, 2, &rehearse())).await?;
    let status = site.until("/rollout/stage", "Held").await?;
    let message = text(&status, "/rollout/message");
    assert!(
        message.contains("0 unchanged; 1 deletes a PersistentVolumeClaim (it stays, outside its set); 1 creates a Pod."),
        "{message}"
    );
    site.stop().await
}

#[tokio::test(start_paused = true)]
async fn an_earlier_approval_does_not_cover_a_revert() -> Result<()> {
    let site = Site::start(13, 1, &rehearse()).await?;
    site.owners(
        1,
        &[
            json!([web("web:1")]),
            json!([web("web:2")]),
            json!([web("web:2"), claim()]),
        ],
    )
    .await?;
    site.declare(&revision(1, 2, &rehearse())).await?;
    site.until("/rollout/stage", "Held").await?;
    let approval = control::approve(&site.client(), &site.configurator().await?, None).await?;
    let approved = json!({"rehearse": {}, "approved": approval});
    for key in [2, 3, 2] {
        site.declare(&revision(1, key, &approved)).await?;
        site.pass(20).await?;
    }
    let ready = site.condition("Ready").await?;
    assert!(
        ready.starts_with("False RolloutHeld") && ready.contains("1 deletes a Persistent"),
        "{ready}"
    );
    assert_eq!(owned_claims(&site).await?, 1);
    site.stop().await
}

#[tokio::test(start_paused = true)]
async fn an_approval_covers_only_the_deletions_that_its_rehearsal_showed() -> Result<()> {
    let site = Site::start(15, 1, &rehearse()).await?;
    let sets = [json!([page("red"), claim()]), json!([page("red")])];
    site.owners(1, &sets).await?;
    site.declare(&revision(1, 2, &rehearse())).await?;
    site.until("/rollout/stage", "Held").await?;
    site.owners(2, &sets).await?;
    for claims in [2, 0] {
        control::approve(&site.client(), &site.configurator().await?, None).await?;
        site.pass(20).await?;
        assert_eq!(owned_claims(&site).await?, claims);
    }
    site.stop().await
}

#[tokio::test(start_paused = true)]
async fn claims_that_go_with_fewer_replicas_are_a_deletion() -> Result<()> {
    let site = Site::start(16, 1, &rehearse()).await?;
    let sets = [2, 1].map(|replicas| {
        let mut spec = web("db:1")["object"]["spec"].take();
        spec["replicas"] = json!(replicas);
        spec["persistentVolumeClaimRetentionPolicy"] = json!({"whenScaled": "Delete"});
        spec["volumeClaimTemplates"] =
            json!([{"metadata": {"name": "data"}, "spec": claim()["object"]["spec"]}]);
        let mut database = member(
            ("apps/v1", "StatefulSet"),
            "{name}-db",
            json!({"spec": spec}),
        );
        database["readyWhen"] = json!("exists");
        json!([database])
    });
    site.owners(1, &sets).await?;
    site.declare(&revision(1, 2, &rehearse())).await?;
    let status = site.until("/rollout/stage", "Held").await?;
    assert!(
        text(&status, "/rollout/message").contains("1 deletes a PersistentVolumeClaim"),
        "{status}"
    );
    site.stop().await
}
