//! A canary grows in steps, and stops at one that is not ready.

use anyhow::Result;
use configurator_cluster::objects::text;
use configurator_console::queries::control;
use kube::api::DeleteParams;
use serde_json::{Value, json};

use super::site::{Site, digest_of, page, revision, web};
use crate::everyday::promises::dice::Dice;
use crate::sets::scene::CONFIG_MAP;

fn in_steps() -> Value {
    json!({"rehearse": {}, "canary": {"steps": [1, 2], "duration": "1m"}})
}

#[tokio::test(start_paused = true)]
async fn each_object_restarts_once_in_its_step_whatever_happens_to_the_hosts() -> Result<()> {
    for seed in configurator_tiers::seeds(2, 60) {
        let dice = Dice::new(seed);
        let mut site = Site::start(seed, dice.pick(&[1, 2]), &in_steps()).await?;
        for number in 0..5 {
            site.owner(
                &format!("same{number}"),
                &[json!([page("red")]), json!([page("red")])],
            )
            .await?;
        }
        site.owners(5, &[json!([web("web:1")]), json!([web("web:2")])])
            .await?;
        site.declare(&revision(dice.pick(&[1, 2]), 2, &in_steps()))
            .await?;
        let disturb = async |site: &mut Site| {
            site.pass(dice.pick(&[0, 1, 2])).await?;
            match dice.below(3) {
                0 => site.restart(None).await,
                1 if site.has_several_hosts() => site.replace_host().await,
                _ => Ok(()),
            }
        };
        disturb(&mut site).await?;
        site.until("/rollout/stage", "Held").await?;
        disturb(&mut site).await?;
        assert_eq!(site.with("web:2").await?.len(), 0, "seed {seed}");
        site.until("/rollout/stage", "Held").await?;
        control::approve(&site.client(), &site.configurator().await?, None).await?;
        for step in 1..=2 {
            site.until("/rollout/step", step).await?;
            disturb(&mut site).await?;
            site.pass(15).await?;
            let restarted = site.with("web:2").await?.len();
            assert!(
                (step..5).contains(&restarted),
                "seed {seed}: {restarted} in step {step}"
            );
        }
        site.until("/rollout/stage", "Promoted").await?;
        disturb(&mut site).await?;
        site.pass(20).await?;
        assert_eq!(site.with("web:2").await?.len(), 5, "seed {seed}");
        // A host that is killed during a write may send it again, which restarts nothing.
        for (name, web) in site.all(crate::everyday::DEPLOYMENT).await? {
            assert_eq!(web["metadata"]["generation"], 2, "seed {seed}: {name}");
        }
        assert!(
            site.condition("Ready").await?.starts_with("True Running"),
            "seed {seed}"
        );
        site.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_broken_image_halts_the_first_step_until_a_revert() -> Result<()> {
    for hosts in [1, 2] {
        let rollout =
            json!({"rehearse": {"holdOn": []}, "canary": {"steps": [1, 50], "duration": "20s"}});
        let mut site = Site::start(10, hosts, &rollout).await?;
        site.owners(5, &[json!([web("web:1")]), json!([web("broken")])])
            .await?;
        site.declare(&revision(2, 2, &rollout)).await?;
        site.until("/rollout/stage", "Halted").await?;
        site.restart(None).await?;
        assert_eq!(site.status().await?["rollout"]["stage"], "Halted");
        site.pass(60).await?;
        let (broken, ready) = (site.with("broken").await?, site.condition("Ready").await?);
        assert_eq!(broken.len(), 1, "{hosts}: {}", site.status().await?);
        let object = format!(
            "halted with 1 object not ready: shop/{}: ",
            broken.first().unwrap()
        );
        assert!(
            ready.starts_with("False RolloutHalted")
                && ready.contains(&object)
                && ready.contains("Deployment"),
            "{ready}"
        );
        site.declare(&revision(1, 1, &rollout)).await?;
        site.until("/rollout", Value::Null).await?;
        site.pass(10).await?;
        assert_eq!(site.with("web:1").await?.len(), 5);
        site.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_step_passes_a_set_that_was_broken_before_and_makes_its_replacements() -> Result<()> {
    let rollout = json!({"canary": {"steps": [100], "duration": "10s"}});
    let site = Site::start(11, 1, &rollout).await?;
    let mut recreated = web("web:1");
    recreated["recreate"] = json!(true);
    recreated["object"]["spec"]["selector"]["matchLabels"] = json!({"app": "new"});
    recreated["object"]["spec"]["template"]["metadata"]["labels"] = json!({"app": "new"});
    site.owner("tenant", &[json!([web("broken")]), json!([web("broken")])])
        .await?;
    site.owners(1, &[json!([web("web:1")]), json!([recreated])])
        .await?;
    site.pass(60).await?;
    site.declare(&revision(2, 2, &rollout)).await?;
    site.pass(6).await?;
    assert_eq!(site.status().await?["rollout"]["step"], 1);
    let all = site.all(crate::everyday::DEPLOYMENT).await?;
    assert_eq!(
        text(&all["a0-web"], "/spec/selector/matchLabels/app"),
        "new"
    );
    site.until("/moduleDigest", digest_of(2)).await?;
    site.stop().await
}

#[tokio::test(start_paused = true)]
async fn deleting_the_object_of_a_halted_step_does_not_pass_it() -> Result<()> {
    for mut rollout in [json!({}), json!({"rehearse": {"holdOn": []}})] {
        rollout["canary"] = json!({"steps": [1, 100], "duration": "20s"});
        let site = Site::start(10, 1, &rollout).await?;
        site.owners(5, &[json!([web("web:1")]), json!([web("broken")])])
            .await?;
        site.declare(&revision(2, 2, &rollout)).await?;
        site.until("/rollout/stage", "Halted").await?;
        let halted = site.with("broken").await?;
        site.api(CONFIG_MAP)
            .delete(halted.first().unwrap(), &DeleteParams::default())
            .await?;
        site.pass(90).await?;
        let status = site.status().await?;
        assert_eq!(
            (&status["rollout"]["stage"], &status["rollout"]["step"]),
            (&json!("Halted"), &json!(1)),
            "{status}"
        );
        assert_eq!(site.with("web:1").await?.len(), 3);
        site.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_rejected_step_is_not_ready_and_a_removed_canary_promotes() -> Result<()> {
    let rollout = json!({"rehearse": {"holdOn": []}, "canary": {"steps": [1], "duration": "20s"}});
    let site = Site::start(14, 1, &rollout).await?;
    site.owners(
        3,
        &[json!([page("red")]), Value::Null, json!([page("blue")])],
    )
    .await?;
    site.declare(&revision(1, 2, &rollout)).await?;
    site.pass(30).await?;
    let ready = site.condition("Ready").await?;
    assert!(ready.starts_with("False RolledBack"), "{ready}");
    site.declare(&revision(1, 3, &rollout)).await?;
    site.until("/rollout/step", 1).await?;
    site.declare(&revision(1, 3, &json!({"rehearse": {"holdOn": []}})))
        .await?;
    site.until("/rollout/stage", "Promoted").await?;
    site.pass(10).await?;
    assert_eq!(site.with("blue").await?.len(), 3);
    site.stop().await
}
