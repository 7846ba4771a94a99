//! A stored answer hides no write that is needed.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::Scene;
use super::server::Trouble::{
    self, Down, Error, FailsLater, Large, LostResponse, Overloaded, Rejected, Slow,
};
use crate::everyday::pass;

const RELOAD: &str = "POST reloads/ada";
const CREATE: &str = "POST users/ada";
const FINE: Trouble = Slow(0);
const KEYS: [Option<&str>; 2] = [Some("Ignored"), Some("Honored")];

async fn start(keys: Option<&str>, troubles: &[Trouble], spec: Value) -> Result<Scene> {
    let scene = Scene::start(json!(keys), json!({}), &[""]).await?;
    scene.set_source(1).await?;
    scene.expect(troubles);
    scene.site("ada", spec).await?;
    pass(5).await;
    Ok(scene)
}

fn reloading(way: &str) -> Value {
    json!({"source": "source", "reload": way, "skipsEqual": way == "Sent"})
}

impl Scene {
    fn reloads(&self) -> Vec<String> {
        self.server.state().reloads.clone()
    }

    /// Counts the creations of `ada` that the server has taken for new.
    fn creations(&self) -> usize {
        let mut keys = self.server.keys(CREATE);
        if self.server.state().honors_keys {
            keys.dedup();
        }
        keys.len()
    }
}

#[tokio::test(start_paused = true)]
async fn a_reload_follows_each_changed_setting_once() -> Result<()> {
    for (keys, way) in KEYS
        .into_iter()
        .flat_map(|keys| ["Sent", "Serial", "Graph"].map(|way| (keys, way)))
    {
        for last in [None, Some(Error), Some(Down)] {
            let scene = start(keys, &[], json!({})).await?;
            scene.server.state().ping = last;
            scene.site("ada", reloading(way)).await?;
            pass(3).await;
            scene.set_source(2).await?;
            pass(20).await;
            let before = scene.reloads();
            scene.server.state().ping = None;
            scene.retry().await?;
            pass(70).await;
            let mut reloads = scene.reloads();
            let case = format!("{keys:?} {way} {last:?}: {before:?} {reloads:?}");
            // The change has asked for a further run. After a success, that sends each write again.
            if last.is_some() {
                ensure!(before.len() <= 2, "{case}");
                reloads.dedup();
            }
            ensure!(
                scene.is_ready("ada").await? && reloads == ["1", "2"],
                "{case}"
            );
            let events = scene.events("WriteRepeated", "ada").await?.concat();
            ensure!(
                (events.contains("reload") && events.contains("setting")) == last.is_some(),
                "{case} {events}"
            );
        }
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_renewal_survives_a_crash_after_which_the_handler_skips_the_change() -> Result<()> {
    for troubles in [FINE, LostResponse, Slow(3), Overloaded].map(|first| [first, Down]) {
        let mut scene = start(Some("Honored"), &[], reloading("Sent")).await?;
        scene.expect(&troubles[..1]);
        scene.server.state().lasting = Some(troubles[1]);
        scene.set_source(2).await?;
        pass(1).await;
        scene.hosts.remove(0).kill().await?;
        pass(10).await;
        scene.server.state().lasting = None;
        scene.restart(true).await?;
        pass(20).await;
        ensure!(
            scene.server.keys("PUT settings").len() == 2 && scene.reloads() == ["1", "2"],
            "{troubles:?}"
        );
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_change_that_fails_renews_nothing() -> Result<()> {
    for (keys, way) in [
        ("Honored", "Sent"),
        ("Honored", "Serial"),
        ("Ignored", "Graph"),
    ] {
        let mut scene = start(Some(keys), &[], json!({})).await?;
        scene.server.state().ping = Some(Down);
        scene.site("ada", reloading(way)).await?;
        pass(3).await;
        scene.server.state().refuses_settings = true;
        scene.set_source(2).await?;
        pass(30).await;
        scene.restart(true).await?;
        pass(5).await;
        ensure!(
            scene.reloads() == ["1"],
            "{keys} {way}: {:?}",
            scene.reloads()
        );
        scene.server.state().refuses_settings = false;
        scene.set_source(3).await?;
        // A run that waits for a server keeps the responses that it has.
        scene.restart(true).await?;
        pass(70).await;
        ensure!(
            scene.reloads() == ["1", "3"],
            "{keys} {way}: {:?}",
            scene.reloads()
        );
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_write_without_a_response_keeps_its_key_and_says_so() -> Result<()> {
    let mut scene = start(Some("Honored"), &[FINE, FINE, Slow(20)], reloading("Sent")).await?;
    scene.hosts.remove(0).kill().await?;
    pass(30).await;
    scene.set_source(2).await?;
    scene.restart(true).await?;
    pass(10).await;
    let (keys, warnings) = (
        scene.server.keys(RELOAD),
        scene.events("OutcomeUnknown", "ada").await?.concat(),
    );
    ensure!(
        keys[0] == keys[1] && warnings.contains("before an earlier request changed"),
        "{warnings}"
    );
    scene.resend("ada", "reload").await?;
    pass(10).await;
    ensure!(scene.reloads() == ["1", "2"]);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_person_overrules_one_stored_answer_once() -> Result<()> {
    for (keys, trouble) in [
        ("Ignored", Rejected),
        ("Honored", Rejected),
        ("Ignored", FailsLater),
    ] {
        let mut scene = start(Some(keys), &[trouble], json!({})).await?;
        scene.server.state().lasting = Some(trouble);
        scene.site("bob", json!({})).await?;
        pass(400).await;
        scene.retry().await?;
        pass(400).await;
        let condition = scene.condition("ada").await?;
        ensure!(
            condition.contains(r#"sites --object shop/ada --resend \"create\""#),
            "{condition}"
        );
        ensure!(scene.creations() == 1, "{keys} {trouble:?}");
        scene.resend("ada", "create").await?;
        pass(100).await;
        scene.restart(true).await?;
        pass(100).await;
        ensure!(scene.creations() == 2 && !scene.is_ready("ada").await?);
        scene.server.state().lasting = None;
        scene.expect(&[Down]);
        scene.resend("ada", "send#create").await?;
        pass(20).await;
        ensure!(
            scene.is_ready("ada").await?
                && ["ada", "bob"].map(|name| scene.server.users(name)) == [1, 0]
        );
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn an_answer_that_is_too_large_to_store_counts_as_lost() -> Result<()> {
    for size in [0, 100_000, 2_000_000] {
        let spec = json!({"lookUp": "None", "source": "source"});
        let mut scene = start(Some("Ignored"), &[Large(size), Slow(20)], spec.clone()).await?;
        scene.restart(true).await?;
        pass(30).await;
        let warnings = scene.events("OutcomeUnknown", "ada").await?.concat();
        let is_held = size > 100_000;
        ensure!(scene.server.keys(CREATE).len() == 1, "{size}");
        ensure!(
            scene.is_ready("ada").await? != is_held && warnings.contains("too large") == is_held,
            "{size}: {warnings}"
        );

        // A run that succeeds needs no answer.
        scene.expect(&[Large(size)]);
        scene.site("bob", spec).await?;
        pass(5).await;
        scene.set_source(2).await?;
        pass(5).await;
        ensure!(
            scene.is_ready("bob").await? && scene.events("OutcomeUnknown", "bob").await?.is_empty()
        );
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_marked_get_is_not_repeated_until_its_answer_is_in_a_member() -> Result<()> {
    let maps = json!({"apiGroups": [""], "resources": ["configmaps"], "namespaces": ["*"], "verbs": ["get", "apply", "delete", "watch"]});
    let changes = json!({
        "chain": {"phases": [{"name": "login"}]}, "sets": {},
        "capabilities": {"http": [{"hosts": ["*.example"], "methods": ["GET"]}], "kubernetes": [maps]},
    });
    let mut scene = Scene::start(json!("Ignored"), changes, &[""]).await?;
    // The member with the answer waits for one that never becomes ready.
    scene.site("ada", json!({})).await?;
    pass(60).await;
    scene.restart(true).await?;
    pass(60).await;
    ensure!(
        scene.server.users("ada") == 1,
        "{}",
        scene.condition("ada").await?
    );
    ensure!(scene.events("OutcomeUnknown", "ada").await?.is_empty());
    scene.site("ada", json!({"hasTime": true})).await?;
    pass(10).await;
    let warnings = scene.events("OutcomeUnknown", "ada").await?.concat();
    ensure!(
        scene.server.users("ada") == 2 && warnings.contains("before its answer was used"),
        "{warnings}"
    );
    Ok(())
}
