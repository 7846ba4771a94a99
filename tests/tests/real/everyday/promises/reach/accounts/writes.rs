//! Each promise about writes and reads, in its smallest case.

use std::collections::BTreeSet;
use std::sync::Arc;

use anyhow::{Result, ensure};
use async_trait::async_trait;
use configurator_core::layers::Write;
use configurator_sinks::configstore::Fence;
use configurator_tests::intercepted::{InterceptedStore, Interceptor};
use kube::api::{Patch, PatchParams};
use serde_json::{Value, json};

use super::Scene;
use super::server::Trouble;
use crate::everyday::promises::SITE;
use crate::everyday::stage::object;
use crate::everyday::{CONFIGURATOR, pass};

const ONE: &[&str] = &[""];
const CREATE: &str = "POST users/ada";

async fn start(keys: &str) -> Result<Scene> {
    let keys = if keys.is_empty() {
        Value::Null
    } else {
        json!(keys)
    };
    Scene::start(keys, json!({}), ONE).await
}

fn chain(phases: &[&str]) -> Value {
    json!({"chain": {"phases": Vec::from_iter(phases.iter().map(|name| json!({"name": name})))}})
}

pub fn machine() -> Value {
    let phases = json!([{"name": "Work", "handler": "account", "onDone": "Done", "onError": "Interrupted"}, {"name": "Done", "terminal": true}, {"name": "Interrupted", "stable": true}]);
    json!({"chain": null, "machine": {"phases": phases}})
}

fn distinct(keys: Vec<String>) -> usize {
    BTreeSet::from_iter(keys).len()
}

#[tokio::test(start_paused = true)]
async fn a_stored_request_stands_in_only_while_its_reads_are_unchanged() -> Result<()> {
    let mut scene = start("Honored").await?;
    scene.set_source(1).await?;
    scene.expect(&[Trouble::LostResponse]);
    scene.server.state().lasting = Some(Trouble::LostResponse);
    scene
        .site(
            "ada",
            json!({"lookUp": "None", "hasTime": true, "source": "source"}),
        )
        .await?;
    pass(10).await;
    scene.restart(true).await?;
    pass(10).await;
    ensure!(distinct(scene.server.keys(CREATE)) == 1 && scene.server.users("ada") == 1);

    scene.site("ada", json!({"source": "source"})).await?;
    pass(10).await;
    scene.hosts.remove(0).kill().await?;
    scene.set_source(2).await?;
    scene.server.state().lasting = None;
    scene.restart(true).await?;
    pass(10).await;
    ensure!(scene.is_ready("ada").await? && scene.server.state().settings["ada"] == "2");
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_creation_with_the_time_happens_once_while_a_later_write_fails() -> Result<()> {
    for keys in ["Honored", "Ignored"] {
        let mut scene = start(keys).await?;
        scene.set_source(1).await?;
        scene.server.state().refuses_settings = true;
        let spec = json!({"lookUp": "None", "hasTime": true, "source": "source"});
        scene.site("ada", spec).await?;
        pass(30).await;
        scene.restart(true).await?;
        pass(30).await;
        ensure!(scene.server.keys("PUT settings").len() > 1, "{keys}");
        ensure!(scene.server.users("ada") == 1, "{keys}");
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_request_that_returns_has_a_new_key_and_an_unchanged_one_keeps_it() -> Result<()> {
    let mut scene = start("Honored").await?;
    scene.set_source(1).await?;
    scene.site("ada", json!({"source": "source"})).await?;
    for text in [1, 2, 1] {
        scene.set_source(text).await?;
        pass(10).await;
        scene.restart(true).await?;
        pass(10).await;
        ensure!(scene.server.state().settings["ada"] == text.to_string());
    }
    ensure!(distinct(scene.server.keys("PUT")) == 3);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_person_gets_past_a_replayed_error_and_repeats_no_success() -> Result<()> {
    let scene = start("Honored").await?;
    scene.set_source(1).await?;
    scene.expect(&[Trouble::Slow(0), Trouble::Error]);
    scene
        .site("ada", json!({"lookUp": "None", "source": "source"}))
        .await?;
    pass(400).await;
    ensure!(!scene.is_ready("ada").await?);
    scene.retry().await?;
    pass(70).await;
    ensure!(scene.is_ready("ada").await? && scene.server.users("ada") == 1);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_retry_repeats_a_marked_look_up_and_names_an_unmarked_one() -> Result<()> {
    for (look_up, is_ready) in [("MarkedPost", true), ("Post", false)] {
        let scene = start("").await?;
        scene.expect(&[Trouble::LostResponse]);
        scene.site("ada", json!({"lookUp": look_up})).await?;
        pass(20).await;
        ensure!(scene.is_ready("ada").await? == is_ready && scene.server.users("ada") == 1);
        let warnings = scene.events("OutcomeUnknown", "ada").await?.concat();
        ensure!(
            is_ready || warnings.contains("waits for a person"),
            "{warnings}"
        );
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_creation_after_a_look_up_has_a_new_key_after_a_success_and_a_restart() -> Result<()> {
    let mut scene = start("Honored").await?;
    scene.site("ada", json!({})).await?;
    pass(10).await;
    scene.server.state().users.clear();
    scene.restart(true).await?;
    pass(10).await;
    ensure!(scene.server.users("ada") == 1 && distinct(scene.server.keys(CREATE)) == 2);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_new_url_ends_an_answer_but_no_doubt() -> Result<()> {
    for (troubles, creations) in [(&[Trouble::Rejected], 2), (&[Trouble::LostResponse], 1)] {
        let scene = start("").await?;
        scene.expect(troubles);
        scene.site("ada", json!({"lookUp": "None"})).await?;
        pass(20).await;
        let api = scene.stage.api(CONFIGURATOR).await?;
        let mut endpoints = api.get("sites").await?.data["spec"]["endpoints"].take();
        endpoints[0]["url"] = json!("https://other.example");
        let patch = Patch::Merge(json!({"spec": {"endpoints": endpoints}}));
        api.patch("sites", &PatchParams::default(), &patch).await?;
        pass(60).await;
        ensure!(scene.server.keys(CREATE).len() == creations, "{troubles:?}");
        ensure!(scene.is_ready("ada").await? == (creations == 2));
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_resync_keeps_an_answer_that_its_run_has_yet_to_use() -> Result<()> {
    let scene = Scene::start(Value::Null, json!({"watch": {"resyncPeriod": "1m"}}), ONE).await?;
    scene.set_source(1).await?;
    scene.server.state().refuses_settings = true;
    let spec = json!({"lookUp": "None", "source": "source"});
    scene.site("ada", spec).await?;
    pass(900).await;
    ensure!(scene.server.keys("PUT").len() > 5 && scene.server.users("ada") == 1);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_resend_that_matches_nothing_starts_no_run() -> Result<()> {
    let scene = start("").await?;
    scene.site("ada", json!({"lookUp": "None"})).await?;
    pass(10).await;
    scene.resend("ada", "craete").await?;
    pass(10).await;
    let refusals = scene.events("ResendRefused", "sites").await?;
    ensure!(refusals.concat().contains("craete") && scene.server.users("ada") == 1);
    scene.resend("ada", "create").await?;
    pass(10).await;
    let starts = scene.events("ResendStarted", "sites").await?;
    ensure!(starts.len() == 1 && scene.server.users("ada") == 2);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_retry_repeats_the_look_up_of_an_earlier_phase_and_none_of_its_writes() -> Result<()> {
    let scene = Scene::start(json!("Honored"), chain(&["look", "make"]), ONE).await?;
    scene.expect(&[Trouble::LostRequest; 5]);
    scene.expect(&[Trouble::LostResponse]);
    scene.site("ada", json!({})).await?;
    pass(120).await;
    ensure!(scene.is_ready("ada").await?);
    ensure!([scene.server.users("ada"), scene.server.users("log")] == [1, 1]);
    let log = scene.server.state().log.clone();
    let times = Vec::from_iter(
        log.iter()
            .filter(|(line, ..)| line == CREATE)
            .map(|(.., at)| *at),
    );
    ensure!(
        times[5] - times[4] > (times[1] - times[0]) * 4,
        "the delay must grow"
    );
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_slow_creation_happens_once_and_holds_no_slot() -> Result<()> {
    for hosts in [ONE, &["a", "b"]] {
        let scene = Scene::start(Value::Null, json!({"concurrency": 2}), hosts).await?;
        scene.expect(&[Trouble::Slow(100)]);
        scene.site("ada", json!({"lookUp": "None"})).await?;
        pass(5).await;
        scene.site("bob", json!({})).await?;
        pass(5).await;
        ensure!(scene.is_ready("bob").await?);
        pass(100).await;
        ensure!(scene.is_ready("ada").await? && scene.server.keys(CREATE).len() == 1);
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn an_unknown_creation_waits_for_a_person_if_the_server_ignores_keys() -> Result<()> {
    for trouble in [
        Trouble::LostRequest,
        Trouble::LostResponse,
        Trouble::Unclear(504),
        Trouble::Slow(60),
    ] {
        let mut scene = start("Ignored").await?;
        scene.expect(&[Trouble::Down, trouble]);
        scene.site("ada", json!({"lookUp": "None"})).await?;
        pass(20).await;
        scene.restart(true).await?;
        // Neither a restart nor an edit counts as a decision.
        scene
            .site("ada", json!({"lookUp": "None", "hasTime": true}))
            .await?;
        pass(200).await;
        let condition = scene.condition("ada").await?;
        ensure!(
            condition.starts_with("Stalled") && condition.contains("configurator retry"),
            "{trouble:?}: {condition}"
        );
        ensure!(scene.server.keys(CREATE).len() == 2, "{trouble:?}");
        ensure!(
            !scene.events("OutcomeUnknown", "ada").await?.is_empty(),
            "{trouble:?}"
        );
        scene.retry().await?;
        pass(10).await;
        ensure!(scene.is_ready("ada").await? && scene.server.keys(CREATE).len() == 3);
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_look_up_that_finds_the_user_needs_no_person() -> Result<()> {
    let mut scene = start("Ignored").await?;
    scene.expect(&[Trouble::LostResponse]);
    scene.site("ada", json!({})).await?;
    for _ in 0..3 {
        pass(20).await;
        ensure!(scene.is_ready("ada").await? && scene.server.users("ada") == 1);
        // Neither the old doubt nor an old answer stands in the way of a repair.
        scene.server.state().users.clear();
        scene.restart(true).await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_success_is_not_repeated_while_its_run_fails() -> Result<()> {
    let mut scene = start("Ignored").await?;
    scene.set_source(1).await?;
    scene.expect(&[
        Trouble::Slow(0),
        Trouble::Error,
        Trouble::Error,
        Trouble::Slow(60),
    ]);
    scene
        .site(
            "ada",
            json!({"lookUp": "None", "hasTime": true, "source": "source"}),
        )
        .await?;
    pass(20).await;
    scene.restart(true).await?;
    pass(20).await;
    ensure!(scene.is_ready("ada").await? && scene.server.users("ada") == 1);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_write_that_fails_after_its_effect_is_looked_for_or_reported() -> Result<()> {
    for (look_up, users) in [("Get", 1), ("None", 2)] {
        let scene = start("Ignored").await?;
        scene.expect(&[Trouble::Overloaded]);
        scene.site("ada", json!({"lookUp": look_up})).await?;
        pass(30).await;
        ensure!(scene.is_ready("ada").await? && scene.server.users("ada") == users);
        let warnings = scene.events("OutcomeUnknown", "ada").await?.concat();
        ensure!(warnings.contains("got a 5xx") == (users == 2), "{warnings}");
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_replay_that_a_look_up_contradicts_is_reported() -> Result<()> {
    for keys in ["Ignored", "Honored"] {
        let mut scene = start(keys).await?;
        scene.set_source(1).await?;
        scene.expect(&[Trouble::Slow(0), Trouble::Slow(60)]);
        scene.site("ada", json!({"source": "source"})).await?;
        pass(5).await;
        scene.server.state().users.clear();
        scene.restart(true).await?;
        pass(90).await;
        let warnings = scene.events("OutcomeUnknown", "ada").await?.concat();
        ensure!(
            warnings.contains("has succeeded before"),
            "{keys}: {warnings}"
        );
        scene
            .site("ada", json!({"source": "source", "hasTime": true}))
            .await?;
        pass(10).await;
        ensure!(scene.server.users("ada") == 1, "{keys}");
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_replayed_update_is_reported_if_the_look_up_has_changed() -> Result<()> {
    let mut scene = start("Honored").await?;
    scene.set_source(1).await?;
    scene.site("ada", json!({"source": "source"})).await?;
    pass(10).await;
    scene.restart(true).await?;
    pass(10).await;
    let warnings = scene.events("OutcomeUnknown", "ada").await?.concat();
    ensure!(
        warnings.contains("setting") && warnings.contains("has succeeded before"),
        "{warnings}"
    );
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_write_under_another_name_still_waits_for_a_person() -> Result<()> {
    let scene = start("Ignored").await?;
    scene.expect(&[Trouble::LostResponse]);
    scene.site("ada", json!({"lookUp": "None"})).await?;
    pass(20).await;
    let phases = json!([{"name": "renamed", "handler": "account"}]);
    let patch = Patch::Merge(json!({"spec": {"chain": {"phases": phases}}}));
    let api = scene.stage.api(CONFIGURATOR).await?;
    api.patch("sites", &PatchParams::default(), &patch).await?;
    pass(60).await;
    ensure!(!scene.is_ready("ada").await? && scene.server.keys(CREATE).len() == 1);
    scene.retry().await?;
    pass(10).await;
    ensure!(scene.is_ready("ada").await? && scene.server.keys(CREATE).len() == 2);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_write_that_outlives_its_host_is_reported_although_nobody_repeats_it() -> Result<()> {
    for keys in ["", "Honored", "Ignored"] {
        let mut scene = start(keys).await?;
        scene.set_source(1).await?;
        scene.expect(&[Trouble::Slow(0), Trouble::Slow(60)]);
        scene.site("ada", json!({"source": "source"})).await?;
        pass(5).await;
        scene.hosts.remove(0).kill().await?;
        scene.site("ada", json!({})).await?;
        scene.restart(true).await?;
        pass(90).await;
        let warnings = scene.events("OutcomeUnknown", "ada").await?.concat();
        ensure!(
            scene.is_ready("ada").await? && warnings.contains("arrives late"),
            "{keys}: {warnings}"
        );
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_step_with_an_unknown_creation_waits_for_a_resume() -> Result<()> {
    let scene = Scene::start(json!("Ignored"), machine(), ONE).await?;
    scene.expect(&[Trouble::LostRequest]);
    scene.site("ada", json!({})).await?;
    pass(60).await;
    let events = scene.events("OutcomeUnknown", "ada").await?.concat();
    ensure!(
        events.contains("skip the step or resume") && scene.server.keys(CREATE).len() == 1,
        "{events}"
    );
    ensure!(!scene.is_ready("ada").await?);
    let target = json!({"configurator": {"kind": "ClusterConfigurator", "name": "sites"}, "target": {"kind": "Site", "name": "ada"}, "verb": "Resume", "requestedBy": "test"});
    let command = object(
        ("configurator.dev/v1alpha1", "Command"),
        "resume",
        json!({"spec": target}),
    );
    scene.stage.apply(command).await?;
    pass(20).await;
    ensure!(scene.is_ready("ada").await? && scene.server.users("ada") == 1);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn the_placeholder_is_not_written_back() -> Result<()> {
    let scene = Scene::start(Value::Null, chain(&["rewrite"]), ONE).await?;
    scene.site("ada", json!({})).await?;
    pass(20).await;
    let condition = scene.condition("ada").await?;
    ensure!(
        condition.starts_with("Stalled") && condition.contains("leave that field out"),
        "{condition}"
    );
    ensure!(scene.server.keys("PUT").is_empty());
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_listing_follows_relative_links_and_continues_after_a_pause() -> Result<()> {
    let scene = Scene::start(Value::Null, chain(&["listing"]), ONE).await?;
    scene.server.state().quota = Some(3);
    scene.site("ada", json!({})).await?;
    pass(100).await;
    let status = scene.stage.get(SITE, "ada").await?["status"].take();
    ensure!(status["items"] == "a1 a2 a3 a4 b1 b2 b3 b4", "{status}");
    ensure!(scene.server.keys("GET pages/a?page=1").len() == 1);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_hung_server_delays_no_object_of_another_server() -> Result<()> {
    let endpoints = json!({"endpoints": [{"name": "api", "fromObject": {"url": ".spec.url"}}]});
    let scene = Scene::start(Value::Null, endpoints, ONE).await?;
    for number in 0..90 {
        scene
            .site(
                &format!("hung-{number}"),
                json!({"url": "https://hung.example"}),
            )
            .await?;
    }
    scene
        .site("ada", json!({"url": "https://api.example"}))
        .await?;
    pass(3).await;
    ensure!(scene.is_ready("ada").await?);
    ensure!(
        scene.server.keys("GET users/hung").len() < 8,
        "concurrency still limits the load"
    );
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_creation_with_an_unclear_status_is_not_repeated() -> Result<()> {
    for status in [302, 408] {
        let scene = start("Ignored").await?;
        scene.server.state().lasting = Some(Trouble::Unclear(status));
        scene.site("ada", json!({"lookUp": "None"})).await?;
        pass(120).await;
        ensure!(scene.server.users("ada") == 1 && !scene.is_ready("ada").await?);
    }
    Ok(())
}

/// Never stores a tick.
struct StuckTicks;

#[async_trait]
impl Interceptor for StuckTicks {
    async fn before(&self, writes: &[Write], _: &[Fence]) {
        if (writes.iter()).any(|it| matches!(it, Write::Put(key, _) if key.ends_with("/tick"))) {
            std::future::pending::<()>().await;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_host_that_dies_before_it_has_stored_a_tick_repeats_no_write() -> Result<()> {
    let watch = json!({"schedule": {"cron": "10 * * * *"}, "events": [], "resyncPeriod": "0s"});
    let mut scene = Scene::start(json!("Ignored"), json!({"watch": watch}), ONE).await?;
    let store = scene.stage.servers.config.clone();
    scene.stage.servers.config = Arc::new(InterceptedStore::new(store.clone(), StuckTicks));
    scene.restart(false).await?;
    scene.site("ada", json!({"lookUp": "None"})).await?;
    pass(600).await;
    ensure!(scene.server.users("ada") == 1);
    scene.stage.servers.config = store;
    scene.restart(true).await?;
    pass(600).await;
    ensure!(scene.server.users("ada") == 1 && scene.is_ready("ada").await?);
    pass(3600).await;
    ensure!(scene.server.users("ada") == 2);
    ensure!(scene.events("OutcomeUnknown", "ada").await?.is_empty());
    Ok(())
}
