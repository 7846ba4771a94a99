//! A canary on hosts that share the objects.

use std::path::Path;

use anyhow::Result;
use configurator_resource::ConfiguratorStatus;
use configurator_tests::guests::{digest, scripted, variant};
use serde_json::json;

use crate::shards::fleet::Fleet;

const OBJECTS: usize = 60;

fn publish_module(folder: &Path, module: &[u8]) -> Result<()> {
    let temporary = folder.join("aside");
    std::fs::write(&temporary, module)?;
    Ok(std::fs::rename(temporary, folder.join("scripted.wasm"))?)
}

/// Starts two hosts that each have some of the objects.
async fn fleet(folder: &Path, canary: serde_json::Value) -> Result<Fleet> {
    publish_module(folder, &variant(&scripted(), 1))?;
    let mut fleet = Fleet::open(2).await?.with_modules(folder);
    fleet.join("a").await?;
    fleet.join("b").await?;
    fleet.until_balanced().await?;
    fleet
        .configure(|shared| shared["spec"]["module"]["rollout"] = json!({"canary": canary}))
        .await?;
    fleet.create_objects(OBJECTS).await?;
    fleet.until_done().await?;
    Ok(fleet)
}

/// Returns the number of canary runs that each host has counted.
fn canary_runs(status: &ConfiguratorStatus) -> Vec<u32> {
    let hosts = status.hosts.iter();
    let canaries = hosts.filter_map(|host| host.canary.as_ref());
    canaries.map(|canary| canary.runs).collect()
}

#[tokio::test(start_paused = true)]
async fn a_canary_is_evaluated_on_the_combined_runs_of_all_hosts() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let canary = json!({"percent": 50, "duration": "10m", "minRuns": 1000});
    let fleet = fleet(folder.path(), canary).await?;
    let two = variant(&scripted(), 2);
    publish_module(folder.path(), &two)?;
    fleet
        .until_status("the runs of both hosts are summed", |status| {
            let canary_runs = canary_runs(status);
            let all = status.canary.as_ref().map(|canary| canary.runs);
            let awaits_objects = status
                .canary
                .as_ref()
                .is_some_and(|canary| canary.awaits.contains("objects"));
            canary_runs.len() == 2
                && canary_runs.iter().all(|runs| *runs > 0)
                && all == Some(canary_runs.iter().sum())
                && !awaits_objects
        })
        .await?;
    // Wait for the canary's duration.
    tokio::time::sleep(std::time::Duration::from_secs(600)).await;
    fleet
        .until_status("both hosts promote the canary", |status| {
            let is_new_module = |found: &Option<String>| *found == Some(digest(&two));
            status.hosts.len() == 2
                && is_new_module(&status.module_digest)
                && status
                    .hosts
                    .iter()
                    .all(|host| is_new_module(&host.module_digest) && host.canary.is_none())
        })
        .await?;
    fleet.until_done().await?;
    fleet.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_faulty_canary_is_rolled_back_by_all_hosts() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let canary = json!({"percent": 50, "duration": "1h", "minRuns": 1, "maxFaults": 0});
    let fleet = fleet(folder.path(), canary).await?;
    // This module has the handlers, but they trap.
    let bad = crate::fixture::Guest::new()
        .describe(json!({"handlers": [crate::fixture::handler("root")]}))
        .body("unreachable")
        .build();
    publish_module(folder.path(), &bad)?;
    fleet
        .until_status("both hosts roll the canary back", |status| {
            let is_rolled_back = |host: &configurator_resource::HostStatus| {
                let rolled_back = host.rolled_back.as_ref();
                let is_bad = rolled_back.is_some_and(|module| module.digest == digest(&bad));
                is_bad && host.module_digest == Some(digest(&variant(&scripted(), 1)))
            };
            status.hosts.len() == 2 && status.hosts.iter().all(is_rolled_back)
        })
        .await?;
    fleet.until_done().await?;
    fleet.stop().await
}
