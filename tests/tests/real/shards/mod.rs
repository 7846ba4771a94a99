//! Hosts that share the objects of a Configurator.

mod canary;
mod fenced_writes;
mod fleet;
mod groups;
mod journal;
mod partition;
mod processes;
mod resizing;
mod restored;
mod rolling_update;

use std::time::Duration;

use anyhow::Result;
use expect_test::expect;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{Api, PostParams};
use serde_json::json;

use crate::shards::fleet::Fleet;

#[tokio::test(start_paused = true)]
async fn every_object_is_run_by_one_of_the_hosts() -> Result<()> {
    let mut fleet = Fleet::open(3).await?;
    for name in ["a", "b", "c"] {
        fleet.join(name).await?;
    }
    fleet.until_balanced().await?;
    fleet.create_objects(60).await?;
    fleet.until_done().await?;
    let loads = fleet.journal.loads();
    assert_eq!(loads.values().sum::<usize>(), 60);
    assert_eq!(loads.len(), 3, "{loads:?}");
    let status = fleet.status().await?;
    expect![[r#"
        Ready True Running
        Reconciling False AsExpected
        Stalled False AsExpected
        ModuleLoaded True Loaded
        Bootstrapped True Settled
        Degraded False AsExpected
        Permitted True AllAllowed
        a: shards 1
        b: shards 1
        c: shards 1
    "#]]
    .assert_eq(&status);
    fleet.stop().await
}

#[tokio::test(start_paused = true)]
async fn with_one_shard_the_other_hosts_stand_by() -> Result<()> {
    let mut fleet = Fleet::open(1).await?;
    fleet.join("a").await?;
    fleet.join("b").await?;
    fleet.until_balanced().await?;
    fleet.create_objects(20).await?;
    fleet.until_done().await?;
    assert_eq!(fleet.journal.loads().len(), 1);
    let leader = fleet.journal.loads().into_keys().next().unwrap();
    fleet.leave(&leader).await?;
    fleet.change_all().await?;
    fleet.until_done().await?;
    assert_eq!(fleet.journal.loads().len(), 2);
    fleet.stop().await
}

#[tokio::test(start_paused = true)]
async fn an_attempt_that_fails_during_a_hand_over_does_not_stay_in_the_status() -> Result<()> {
    let mut fleet = Fleet::open(2).await?;
    fleet.join("a").await?;
    fleet
        .configure(|shared| {
            // The first request takes 4 s, and the second fails until `source` exists.
            shared["spec"]["parameters"]["root"]["requests"][1] =
                json!({"name": "read", "getConfigMap": "source"});
            shared["spec"]["retry"] = json!({"maxAttempts": 100});
            shared["spec"]["capabilities"]["kubernetes"] = json!([
                {"apiGroups": [""], "resources": ["configmaps"], "namespaces": ["default"], "verbs": ["get"]},
            ]);
        })
        .await?;
    fleet.until_balanced().await?;
    tokio::time::sleep(Duration::from_secs(5)).await;
    fleet.create_objects(20).await?;
    tokio::time::sleep(Duration::from_secs(1)).await;
    fleet.join("b").await?;
    fleet.until_balanced().await?;
    fleet
        .until_status("objects retry", |status| !status.retrying.is_empty())
        .await?;

    let source = serde_json::from_value(json!({"metadata": {"name": "source"}}))?;
    Api::<ConfigMap>::default_namespaced(fleet.client())
        .create(&PostParams::default(), &source)
        .await?;
    fleet.until_done().await?;
    fleet
        .until_status("no object retries", |status| status.retrying.is_empty())
        .await?;
    let status = fleet.status().await?;
    assert!(status.contains("Degraded False"), "{status}");
    fleet.stop().await
}

#[tokio::test(start_paused = true)]
async fn an_object_deleted_while_its_shard_has_no_host_is_cleaned_up() -> Result<()> {
    let mut fleet = Fleet::open(2).await?;
    fleet.join("a").await?;
    fleet.until_balanced().await?;
    fleet.create_objects(10).await?;
    fleet.until_done().await?;
    fleet.kill("a").await?;
    fleet.delete("object-3").await?;
    fleet.join("b").await?;
    fleet.until_done().await?;
    fleet.until_cleaned_up("object-3").await?;
    fleet.stop().await
}

/// While objects change, the test kills hosts, disconnects them from the API, takes their Leases, or stops them.
#[tokio::test(start_paused = true)]
async fn forced_hand_overs_lose_and_duplicate_nothing() -> Result<()> {
    let mut fleet = Fleet::open(4).await?;
    for name in ["a", "b", "c"] {
        fleet.join(name).await?;
    }
    fleet.until_balanced().await?;
    fleet.create_objects(40).await?;
    let mut round = 0;
    // Four rounds cover each kind of hand-over.
    while round < 4 || fleet.journal.hand_overs() < configurator_tiers::cases(10, 100) {
        let victim = ["a", "b", "c"][round % 3];
        match round % 4 {
            0 => {
                fleet.kill(victim).await?;
                fleet.change_all().await?;
                fleet.join(victim).await?;
            }
            1 => {
                fleet.disconnect(victim);
                // Keep changing objects, so that runs are in progress when the leases expire.
                for _ in 0..6 {
                    fleet.change_all().await?;
                    tokio::time::sleep(Duration::from_secs(3)).await;
                }
                fleet.until_taken_over(victim).await?;
                fleet.change_all().await?;
                fleet.reconnect(victim);
            }
            2 => {
                fleet.steal_lease(victim).await?;
                fleet.change_all().await?;
            }
            _ => {
                fleet.leave(victim).await?;
                fleet.change_all().await?;
                fleet.join(victim).await?;
            }
        }
        fleet.until_balanced().await?;
        fleet.until_done().await?;
        round += 1;
        assert!(round < 200, "{}", fleet.journal.hand_overs());
    }
    fleet.journal.check();
    fleet.stop().await
}
