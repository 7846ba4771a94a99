//! No deletion leaves an account behind without saying so.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::server::Trouble;
use super::{NAMESPACE, SECRET, Scene};
use crate::everyday::promises::SITE;
use crate::everyday::{CONFIGURATOR, pass};
use crate::sets::previewing::merged;

async fn start(by: &str, changes: Value) -> Result<Scene> {
    let deletion = json!({"deletion": {"by": by, "phases": [{"name": "close"}]}});
    Scene::start(Value::Null, merged(changes, deletion), &[""]).await
}

#[tokio::test(start_paused = true)]
async fn a_deleted_configurator_finishes_the_due_cleanups_and_counts_the_rest() -> Result<()> {
    for by in ["Finalizer", "Ledger"] {
        let scene = start(by, json!({})).await?;
        let names = Vec::from_iter((0..8).map(|number| format!("site-{number}")));
        for name in &names {
            scene.site(name, json!({})).await?;
        }
        pass(10).await;
        scene.server.state().lasting = Some(Trouble::Down);
        for name in &names[2..] {
            scene.delete(SITE, name).await?;
        }
        scene.delete(CONFIGURATOR, "sites").await?;
        pass(20).await;
        let status = scene.stage.get(CONFIGURATOR, "sites").await?["status"].to_string();
        ensure!(
            status.contains("cleanup of shop/site-2") && status.contains("configurator release"),
            "{by}: {status}"
        );

        scene.server.state().lasting = None;
        pass(90).await;
        ensure!(
            scene.stage.get(CONFIGURATOR, "sites").await?.is_null(),
            "{by}"
        );
        ensure!(scene.server.state().users.keys().eq(&names[..2]), "{by}");
        let events = scene.events("CleanupSkipped", "sites").await?;
        ensure!(
            events.concat().contains("leaves 2 objects"),
            "{by}: {events:?}"
        );
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_cleanup_waits_for_a_slow_creation() -> Result<()> {
    for changes in [json!({}), super::writes::machine()] {
        let scene = start("Finalizer", changes).await?;
        scene.expect(&[Trouble::Slow(100)]);
        scene.site("ada", json!({})).await?;
        pass(10).await;
        scene.delete(SITE, "ada").await?;
        pass(120).await;
        ensure!(scene.stage.get(SITE, "ada").await?.is_null() && scene.server.users("ada") == 0);
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_cleanup_after_a_crash_reports_a_creation_that_may_overtake_it() -> Result<()> {
    let mut scene = start("Finalizer", json!({})).await?;
    scene.site("bob", json!({})).await?;
    pass(5).await;
    scene.expect(&[Trouble::Slow(100)]);
    scene.site("ada", json!({})).await?;
    pass(5).await;
    scene.hosts.remove(0).kill().await?;
    for name in ["ada", "bob"] {
        scene.delete(SITE, name).await?;
    }
    scene.restart(true).await?;
    pass(120).await;
    let warnings = scene.events("OutcomeUnknown", "ada").await?.concat();
    ensure!(warnings.contains("after the cleanup"), "{warnings}");
    ensure!(
        scene.server.users("bob") == 0 && scene.events("OutcomeUnknown", "bob").await?.is_empty()
    );
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_cleanup_without_a_credential_holds_up_its_namespace() -> Result<()> {
    let mut scene = start("Finalizer", json!({})).await?;
    scene.site("ada", json!({})).await?;
    pass(10).await;
    scene.delete(SECRET, "api").await?;
    // The next host has never read the Secret.
    scene.restart(true).await?;
    pass(40).await;
    scene.site("bob", json!({})).await?;
    scene.delete(SITE, "ada").await?;
    pass(60).await;
    ensure!(!scene.stage.get(SITE, "ada").await?.is_null());
    let bob = scene.stage.get(SITE, "bob").await?;
    ensure!(
        bob["metadata"]["finalizers"].is_null(),
        "nothing was sent for {bob}"
    );

    scene.delete(("v1", "Namespace"), NAMESPACE).await?;
    pass(90).await;
    ensure!(!scene.stage.get(SITE, "ada").await?.is_null());
    let events = scene.events("CleanupWaits", NAMESPACE).await?.concat();
    let way_out = "configurator release /sites --object shop/ada";
    ensure!(events.contains(way_out), "{events}");
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_cleanup_gets_the_credential_that_has_gone_with_its_namespace() -> Result<()> {
    for by in ["Finalizer", "Ledger"] {
        let scene = start(by, json!({})).await?;
        scene.site("ada", json!({})).await?;
        pass(10).await;
        scene.server.state().lasting = Some(Trouble::Down);
        scene.delete(("v1", "Namespace"), NAMESPACE).await?;
        pass(120).await;
        ensure!(scene.stage.get(SECRET, "api").await?.is_null());
        scene.server.state().lasting = None;
        pass(120).await;
        ensure!(scene.server.users("ada") == 0, "{by}");
        ensure!(scene.stage.get(SITE, "ada").await?.is_null(), "{by}");
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_cleanup_waits_without_attempts_or_repetitions_until_its_timeout() -> Result<()> {
    for by in ["Finalizer", "Ledger"] {
        let deletion =
            json!({"deletion": {"by": by, "timeout": "20m", "phases": [{"name": "retire"}]}});
        let scene = Scene::start(Value::Null, deletion, &[""]).await?;
        for name in ["ada", "bob"] {
            scene.site(name, json!({})).await?;
            pass(5).await;
            scene.delete(SITE, name).await?;
        }
        pass(600).await;
        let polls = |name: &str| scene.server.keys(&format!("GET users/{name}")).len();
        ensure!(
            polls("ada") > 50 && scene.server.keys("POST retirements").len() == 2,
            "{by}"
        );
        let condition = scene.condition("ada").await?;
        ensure!(
            by == "Ledger" || condition.starts_with("Reconciling") && condition.contains("waits"),
            "{condition}"
        );

        scene.server.state().users.remove("ada");
        pass(15).await;
        ensure!(scene.stage.get(SITE, "ada").await?.is_null());
        pass(700).await;
        let before = ["ada", "bob"].map(polls);
        pass(60).await;
        let has_timed_out = !scene.events("DeletionTimedOut", "bob").await?.is_empty();
        ensure!(
            scene.stage.get(SITE, "bob").await?.is_null() && has_timed_out == (by == "Finalizer")
        );
        ensure!(
            polls("ada") == before[0] && (polls("bob") == before[1]) == has_timed_out,
            "{by}"
        );
    }
    Ok(())
}
