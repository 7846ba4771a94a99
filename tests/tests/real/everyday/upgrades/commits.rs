//! An object keeps its revision until a step gives it another, and a person chooses who goes first.

use anyhow::{Result, ensure};
use configurator_cluster::objects::text;
use configurator_console::queries::control;
use serde_json::{Value, json};

use super::site::{Site, page, revision, web};

fn images(names: &[&str]) -> Vec<Value> {
    Vec::from_iter(names.iter().map(|image| json!([web(image)])))
}

async fn approve(site: &Site) -> Result<()> {
    site.until("/rollout/stage", "Held").await?;
    control::approve(&site.client(), &site.configurator().await?, None).await?;
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_commit_moves_nobody_back_and_its_first_step_mends_the_broken_object() -> Result<()> {
    for (hosts, is_down) in [(1, false), (1, true), (2, false)] {
        let rollout = json!({"rehearse": {}, "canary": {"steps": [1, 50], "duration": "20s"}});
        let mut site = Site::start(20, hosts, &rollout).await?;
        site.owners(6, &images(&["web:1", "broken", "web:3"]))
            .await?;
        site.declare(&revision(2, 2, &rollout)).await?;
        approve(&site).await?;
        site.until("/rollout/stage", "Halted").await?;
        let first = site.with("broken").await?;
        site.take_writes();
        match is_down {
            true => site.restart(Some(&revision(3, 3, &rollout))).await?,
            false => site.declare(&revision(3, 3, &rollout)).await?,
        }
        site.until("/rollout/stage", "Held").await?;
        site.restart(None).await?;
        let mut unloadable = revision(3, 3, &rollout);
        unloadable["module"]["file"] = json!("missing.wasm");
        site.restart(Some(&unloadable)).await?;
        assert_eq!(site.with("broken").await?, first);
        let writes = site.take_writes();
        ensure!(!writes.concat().contains("deployments"), "{writes:?}");

        site.declare(&revision(3, 3, &rollout)).await?;
        site.pass(15).await?;
        approve(&site).await?;
        site.until("/rollout/step", 1).await?;
        site.pass(8).await?;
        assert_eq!(site.with("web:3").await?, first);
        let status = site.until("/rollout/stage", "Promoted").await?;
        assert_eq!(site.with("web:3").await?.len(), 6, "{status}");
        site.until("/earlierRevisions", Value::Null).await?;
        site.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_rejected_revision_leaves_the_earlier_one_and_a_revert_ends_both() -> Result<()> {
    let rollout = json!({"rehearse": {"holdOn": []}, "canary": {"steps": [1], "duration": "1h", "maxFaults": 0}});
    let mut site = Site::start(21, 1, &rollout).await?;
    site.owners(
        4,
        &[json!([page("red")]), json!([page("blue")]), Value::Null],
    )
    .await?;
    site.declare(&revision(2, 2, &rollout)).await?;
    site.pass(10).await?;
    let first = site.with("blue").await?;
    site.declare(&revision(3, 3, &rollout)).await?;
    site.pass(30).await?;
    site.restart(None).await?;
    ensure!(
        site.condition("Ready")
            .await?
            .starts_with("False RolledBack")
    );
    ensure!(!first.is_empty() && site.with("blue").await? == first);
    site.declare(&revision(1, 1, &rollout)).await?;
    site.pass(5).await?;
    site.restart(None).await?;
    assert_eq!(site.with("red").await?.len(), 4);
    site.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_failure_in_the_last_step_halts_and_moves_nobody_back() -> Result<()> {
    for failure in [json!([web("broken")]), Value::Null] {
        let steps = json!([{"selector": {"matchLabels": {"stage": "test"}}}]);
        let rollout = json!({"canary": {"steps": steps, "duration": "10s"}});
        let site = Site::start(22, 1, &rollout).await?;
        site.owner("odd", &[json!([web("web:1")]), failure]).await?;
        site.owners(3, &images(&["web:1", "web:2"])).await?;
        site.label("a1", "stage", "test").await?;
        site.declare(&revision(2, 2, &rollout)).await?;
        site.until("/rollout/stage", "Halted").await?;
        site.pass(120).await?;
        let ready = site.condition("Ready").await?;
        ensure!(
            ready.contains("step 2 of 2, which has halted with 1 object not ready: shop/odd"),
            "{ready}"
        );
        assert_eq!(site.with("web:2").await?.len(), 3);
        site.owner("odd", &images(&["web:1", "web:2"])).await?;
        site.until("/rollout/stage", "Promoted").await?;
        site.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn staging_goes_first_and_the_next_step_waits_for_its_own_approval() -> Result<()> {
    let steps = json!([{"selector": {"matchLabels": {"stage": "test"}}}, {"percent": 100, "approval": true}]);
    let rollout = json!({"rehearse": {}, "canary": {"steps": steps, "duration": "10s"}});
    let mut site = Site::start(23, 1, &rollout).await?;
    site.owners(5, &images(&["web:1", "web:2"])).await?;
    site.declare(&revision(2, 2, &rollout)).await?;
    approve(&site).await?;
    let status = site.until("/rollout/stage", "Halted").await?;
    ensure!(
        text(&status, "/rollout/message").contains("no object that works"),
        "{status}"
    );
    ensure!(site.with("web:2").await?.is_empty());
    site.label("a3", "stage", "test").await?;
    site.until("/rollout/heldStep", 2).await?;
    site.label("a3", "stage", "other").await?;
    site.restart(None).await?;
    site.pass(60).await?;
    assert_eq!(Vec::from_iter(site.with("web:2").await?), ["a3"]);
    approve(&site).await?;
    site.until("/rollout/stage", "Promoted").await?;
    assert_eq!(site.with("web:2").await?.len(), 5);
    site.stop().await
}

#[tokio::test(start_paused = true)]
async fn an_approved_failure_gets_the_revision_at_once_and_holds_nothing() -> Result<()> {
    for others in [0, 3] {
        let rollout = json!({"rehearse": {}, "canary": {"steps": [1], "duration": "20s"}});
        let site = Site::start(24, 1, &rollout).await?;
        site.owner("old", &[json!([page("red")]), Value::Null])
            .await?;
        site.owners(others, &[json!([page("red")]), json!([page("blue")])])
            .await?;
        site.declare(&revision(2, 2, &rollout)).await?;
        let status = site.until("/rollout/stage", "Held").await?;
        let message = text(&status, "/rollout/message");
        ensure!(
            message.contains("invalid type: null") && message.contains("approve first"),
            "{message}"
        );
        approve(&site).await?;
        site.until("/rollout/step", 1).await?;
        site.until("/counts/failed", 1).await?;
        assert_eq!(site.status().await?["rollout"]["step"], 1);
        site.until("/rollout/stage", "Promoted").await?;
        site.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn an_approval_excuses_only_the_failures_that_the_person_has_seen() -> Result<()> {
    let rollout = json!({"rehearse": {}, "canary": {"steps": [1], "duration": "20s"}});
    let site = Site::start(27, 1, &rollout).await?;
    site.owners(2, &images(&["web:1", "web:2"])).await?;
    site.declare(&revision(2, 2, &rollout)).await?;
    site.until("/rollout/stage", "Held").await?;
    site.owner("late", &[json!([web("web:1")]), Value::Null])
        .await?;
    approve(&site).await?;
    site.pass(60).await?;
    let status = site.status().await?;
    ensure!(
        status["rollout"]["stage"] == "Held" && site.with("web:2").await?.is_empty(),
        "{status}"
    );
    approve(&site).await?;
    site.until("/rollout/stage", "Promoted").await?;
    site.stop().await
}

#[tokio::test(start_paused = true)]
async fn an_edit_enlarges_a_step_only_while_its_objects_are_ready() -> Result<()> {
    for (image, grows) in [("broken", false), ("web:2", true)] {
        let rollout = |percent: u8| json!({"canary": {"steps": [percent], "duration": "5m"}});
        let site = Site::start(28, 1, &rollout(30)).await?;
        site.owners(10, &images(&["web:1", image])).await?;
        site.declare(&revision(2, 2, &rollout(30))).await?;
        site.pass(30).await?;
        let before = site.with(image).await?;
        site.declare(&revision(2, 2, &rollout(99))).await?;
        site.pass(if grows { 60 } else { 400 }).await?;
        let status = site.status().await?;
        ensure!(
            !before.is_empty() && status["rollout"]["step"] == 1,
            "{status}"
        );
        ensure!(
            (site.with(image).await? != before) == grows,
            "{image}: {status}"
        );
        site.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_rollback_ends_with_its_pin() -> Result<()> {
    let rollout = json!({"rehearse": {}});
    let site = Site::start(25, 1, &rollout).await?;
    site.owners(1, &images(&["web:1", "web:2", "web:3"]))
        .await?;
    // As with `pack`, each manifest has its digest.
    let declare = async |number: u8| {
        let mut spec = revision(number, number, &rollout);
        spec["module"]["digest"] = json!(super::site::digest_of(number));
        site.declare(&spec).await?;
        site.pass(3).await
    };
    for number in [2, 3] {
        declare(number).await?;
        approve(&site).await?;
        site.until("/moduleDigest", super::site::digest_of(number))
            .await?;
        if number == 2 {
            control::roll_back(&site.client(), &site.configurator().await?, None).await?;
            site.pass(10).await?;
            assert_eq!(site.with("web:1").await?.len(), 1);
        }
    }
    declare(1).await?;
    site.until("/rollout/stage", "Held").await?;
    assert_eq!(site.with("web:3").await?.len(), 1);
    site.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_held_rollout_says_that_the_stable_revision_lacks_a_capability() -> Result<()> {
    let rollout = json!({"rehearse": {"holdOn": ["Create", "Update", "Failure"]}});
    let site = Site::start(26, 1, &rollout).await?;
    site.owners(
        1,
        &[json!([page("red"), web("web:1")]), json!([page("blue")])],
    )
    .await?;
    let mut narrower = revision(2, 2, &rollout);
    let rule = json!({"apiGroups": [""], "resources": ["*"], "namespaces": ["shop"], "verbs": ["get", "apply", "delete", "watch"]});
    narrower["capabilities"] = json!({"kubernetes": [rule]});
    site.declare(&narrower).await?;
    let status = site.until("/rollout/stage", "Held").await?;
    ensure!(
        text(&status, "/rollout/message").contains("The stable revision lacks a permission"),
        "{status}"
    );
    site.stop().await
}
