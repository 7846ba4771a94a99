//! A password that has gone to the server is the one in its Secret, or the Site is not ready.

use anyhow::{Result, ensure};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::json;

use super::server::Trouble;
use super::{SECRET, Scene};
use crate::everyday::pass;

async fn start(handler: &str, keys: &str) -> Result<Scene> {
    let secrets = json!({"apiGroups": [""], "resources": ["secrets"], "names": ["ada*"], "namespaces": ["*"], "verbs": ["apply"]});
    let commands = json!({"namespaces": ["*"], "pods": ["db"], "programs": ["adduser"]});
    let changes = json!({"chain": {"phases": [{"name": "root", "handler": handler}]}, "capabilities": {"kubernetes": [secrets], "exec": [commands]}});
    Scene::start(json!(keys), changes, &[""]).await
}

async fn agrees(scene: &Scene, user: &str) -> Result<bool> {
    let stored = scene.stage.get(SECRET, user).await?;
    let sent = BASE64_STANDARD.encode(&scene.server.state().bodies[user]);
    Ok(stored["data"]["password"] == sent)
}

#[tokio::test(start_paused = true)]
async fn a_retry_that_has_lost_a_sent_password_waits_for_a_person() -> Result<()> {
    for (keys, way, troubles) in [
        ("Ignored", "Plain", &[Trouble::Slow(0), Trouble::Error][..]),
        ("Ignored", "Awaited", &[Trouble::Slow(0), Trouble::Error]),
        ("Ignored", "Repeatable", &[Trouble::LostResponse]),
        ("Honored", "Plain", &[Trouble::LostResponse]),
        ("Ignored", "Header", &[Trouble::Slow(0), Trouble::Error]),
        ("Ignored", "Command", &[Trouble::Error]),
    ] {
        let mut scene = start("sign_up", keys).await?;
        scene.expect(troubles);
        for edit in 0..3 {
            (scene.site("ada", json!({"signUp": way, "hasTime": edit > 1}))).await?;
            pass(120).await;
            scene.retry().await?;
            pass(10).await;
            let condition = scene.condition("ada").await?;
            ensure!(condition.contains("a random value"), "{way}: {condition}");
            ensure!(scene.stage.get(SECRET, "ada").await?.is_null());
            scene.restart(true).await?;
        }
        pass(10).await;
        scene.server.state().users.clear();
        scene.retry().await?;
        pass(60).await;
        ensure!(scene.is_ready("ada").await? && agrees(&scene, "ada").await?);
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_password_that_was_sent_in_another_form_is_not_replaced() -> Result<()> {
    let scene = start("sign_up", "Ignored").await?;
    scene.server.state().refuses_secrets = true;
    scene.site("ada", json!({"signUp": "Reversed"})).await?;
    pass(60).await;
    scene.server.state().refuses_secrets = false;
    scene.retry().await?;
    pass(120).await;
    let condition = scene.condition("ada").await?;
    ensure!(condition.contains("a random value"), "{condition}");
    ensure!(scene.stage.get(SECRET, "ada").await?.is_null());
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_person_accepts_a_password_that_the_server_lacks() -> Result<()> {
    let mut scene = start("sign_up", "Ignored").await?;
    scene.expect(&[Trouble::Slow(0), Trouble::Error]);
    scene.site("ada", json!({})).await?;
    pass(120).await;
    let condition = scene.condition("ada").await?;
    ensure!(condition.contains("--resend ada --object"), "{condition}");
    scene.resend("ada", "ada").await?;
    pass(60).await;
    scene.restart(true).await?;
    pass(60).await;
    ensure!(scene.is_ready("ada").await?);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_retry_that_stores_each_password_first_needs_no_person() -> Result<()> {
    let scene = start("sign_up_both", "Ignored").await?;
    scene.expect(&[Trouble::Slow(0), Trouble::Error]);
    scene.site("ada", json!({})).await?;
    pass(120).await;
    ensure!(scene.is_ready("ada").await?);
    ensure!(agrees(&scene, "ada-1").await? && agrees(&scene, "ada-2").await?);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_conflict_after_an_edit_does_not_replace_the_password() -> Result<()> {
    let scene = start("sign_up", "Ignored").await?;
    scene.server.state().refuses_settings = true;
    scene.site("ada", json!({"signUp": "Conflict"})).await?;
    pass(60).await;
    scene.server.state().refuses_settings = false;
    scene.expect(&[Trouble::Status(409)]);
    (scene.site("ada", json!({"signUp": "Conflict", "hasTime": true}))).await?;
    pass(120).await;
    let condition = scene.condition("ada").await?;
    ensure!(condition.contains("a random value"), "{condition}");
    ensure!(scene.stage.get(SECRET, "ada").await?.is_null());
    Ok(())
}
