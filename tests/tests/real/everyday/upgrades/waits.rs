//! Upgrades that go on after an object's first run, by a requeue or in a machine.

use anyhow::{Result, ensure};
use configurator_cluster::objects::text;
use configurator_console::queries::control;
use configurator_tests::world::apply;
use serde_json::{Value, json};

use super::histories::{FIRST, OWNERS, Revision, deployments, start};
use super::site::Site;
use crate::everyday::promises::{SITE, definition};
use crate::everyday::stage::object;

const BROKEN: Revision = Revision {
    image: 1,
    is_broken: true,
    ..FIRST
};

const SETTING: Revision = Revision {
    setting: 1,
    ..FIRST
};

/// Approves a revision. Returns the message of its hold.
async fn approve(site: &Site, spec: &Value) -> Result<String> {
    site.declare(spec).await?;
    let status = site.until("/rollout/stage", "Held").await?;
    control::approve(&site.client(), &site.configurator().await?, None).await?;
    Ok(text(&status, "/rollout/message").to_owned())
}

async fn ensure_one_is_broken(site: Site) -> Result<()> {
    let (all, status) = (deployments(&site).await?, site.status().await?);
    let upgraded = all.values().filter(|(image, ..)| *image == 1).count();
    ensure!(
        upgraded == 1 && status["rollout"]["step"] == 1 && status["rollout"]["stage"] == "Halted",
        "{all:?} {status}"
    );
    site.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_step_waits_for_a_handler_that_always_asks_for_another_run() -> Result<()> {
    let site = start(0, 1, &["ticks"; OWNERS]).await?;
    approve(&site, &BROKEN.spec()).await?;
    site.pass(30).await?;
    let status = site.status().await?;
    assert_eq!(status["rollout"]["stage"], "Canary", "{status}");
    let awaits = text(&status, "/canary/awaits");
    assert!(awaits.contains("for the next runs of 1 object"), "{status}");
    site.pass(70).await?;
    ensure_one_is_broken(site).await
}

#[tokio::test(start_paused = true)]
async fn an_upgrade_that_goes_on_later_needs_an_approval_to_leave_each_step() -> Result<()> {
    let site = start(0, 1, &["idles"; OWNERS]).await?;
    let message = approve(&site, &Revision { image: 1, ..FIRST }.spec()).await?;
    ensure!(
        message.contains("so each step will wait for you"),
        "{message}"
    );
    for step in 1..=3 {
        site.pass(40).await?;
        let rollout = &site.status().await?["rollout"];
        ensure!(
            rollout["stage"] == "Held" && rollout["step"] == step,
            "{rollout}"
        );
        control::approve(&site.client(), &site.configurator().await?, None).await?;
    }
    site.until("/rollout/stage", "Promoted").await?;
    site.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_step_waits_for_an_object_whose_handler_says_that_it_is_not_ready() -> Result<()> {
    let site = start_machines("upgrade", &["objects"; OWNERS]).await?;
    site.declare(&machine(SETTING, "upgrade")).await?;
    site.pass(60).await?;
    let rollout = &site.status().await?["rollout"];
    let is_explained = text(rollout, "/message").contains("its handler reports Migrating");
    ensure!(rollout["step"] == 1 && is_explained, "{rollout}");
    site.stop().await
}

#[tokio::test(start_paused = true)]
async fn what_only_a_tick_does_is_unknown() -> Result<()> {
    let nightly = |revision: Revision| {
        let mut spec = revision.spec();
        spec["watch"] = json!({"schedule": {"cron": "30 2 * * *"}});
        spec
    };
    for (habit, summary) in [
        ("nightly", "0 unchanged; 1 unknown"),
        ("hashes", "(/data/setting). To roll"),
    ] {
        let site = start(0, 1, &[habit]).await?;
        site.declare(&nightly(FIRST)).await?;
        site.pass(10).await?;
        let message = approve(&site, &nightly(SETTING)).await?;
        ensure!(message.contains(summary), "{message}");
        site.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_revision_that_only_recurs_is_promoted() -> Result<()> {
    for (habit, minutes) in [("sleeps", 1), ("recurs", 11)] {
        let site = start(0, 1, &[habit]).await?;
        let mut spec = SETTING.spec();
        spec["module"]["rollout"] = json!({"rehearse": {"holdOn": []}});
        site.declare(&spec).await?;
        site.pass(minutes * 60).await?;
        let status = site.status().await?;
        ensure!(status["rollout"]["stage"] == "Promoted", "{status}");
        site.stop().await?;
    }
    Ok(())
}

/// Returns a machine that installs a revision whenever its upkeep says so.
fn machine(revision: Revision, upkeep: &str) -> Value {
    let mut spec = revision.spec();
    let event = json!({"when": "object.status.want != object.status.have", "to": "Installing"});
    spec["chain"] = Value::Null;
    spec["watch"] = json!({"apiVersion": SITE.0, "kind": SITE.1, "labelSelector": null});
    spec["machine"] = json!({"phases": [
        {"name": "Installing", "handler": "install", "onDone": "Running", "onError": "Broken"},
        {"name": "Running", "stable": true, "upkeep": upkeep, "events": [event]},
        {"name": "Broken", "stable": true},
    ]});
    spec
}

async fn start_machines(upkeep: &str, habits: &[&str]) -> Result<Site> {
    let site = Site::start_with(0, 1, &machine(FIRST, upkeep)).await?;
    apply(&site.client(), &definition()).await?;
    for (number, habit) in habits.iter().enumerate() {
        let fields = json!({"metadata": {"namespace": "shop"}, "spec": {"habit": habit}});
        apply(&site.client(), &object(SITE, &format!("a{number}"), fields)).await?;
    }
    site.pass(90).await?;
    Ok(site)
}

#[tokio::test(start_paused = true)]
async fn the_phase_that_an_upkeep_starts_is_rehearsed_and_tested_in_its_step() -> Result<()> {
    for (habit, summary) in [("plain", "6 restart a Deployment"), ("drains", "6 unknown")] {
        let site = start_machines("notice", &[habit; OWNERS]).await?;
        let message = approve(&site, &machine(BROKEN, "notice")).await?;
        ensure!(message.contains(summary), "{message}");
        site.pass(180).await?;
        ensure_one_is_broken(site).await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn the_further_runs_of_an_upkeep_are_rehearsed() -> Result<()> {
    for (habit, revision, summary) in [
        ("hashes", SETTING, "1 restarts a Deployment"),
        ("idles", BROKEN, "1 unknown"),
    ] {
        let site = start_machines("upgrade", &[habit]).await?;
        let message = approve(&site, &machine(revision, "upgrade")).await?;
        ensure!(message.contains(summary), "{message}");
        site.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn an_upkeep_that_fires_its_event_after_each_visit_does_not_loop() -> Result<()> {
    let site = start_machines("doubt", &["plain"]).await?;
    let visits = site.all(SITE).await?["a0"]["status"]["visits"].as_u64();
    ensure!((2..10).contains(&visits.unwrap()), "{visits:?}");
    site.stop().await
}
