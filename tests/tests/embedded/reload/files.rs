//! Modules that are files.

use std::time::Duration;

use anyhow::Result;
use configurator_host::observer::Notice;
use configurator_modules::ModuleDirectory;
use configurator_tests::guests::{digest, scripted, variant};
use configurator_tests::run_recorder::RunRecorder;
use configurator_tests::world::{StoreLocation, World};
use serde_json::json;

use crate::reload::swap::{config_map, configurator};

#[tokio::test]
async fn a_file_that_is_replaced_is_swapped_in() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let file = folder.path().join("scripted.wasm");
    let (one, two) = (variant(&scripted(), 1), variant(&scripted(), 2));
    std::fs::write(&file, &one)?;
    let recorder = RunRecorder::new();
    let world = World::start_at(&StoreLocation::default(), |builder| {
        let modules = ModuleDirectory::new(folder.path()).poll_interval(Duration::from_millis(10));
        builder.modules(modules).observer(recorder.clone())
    })
    .await?;
    world
        .apply(&json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}))
        .await?;
    world.apply(&configurator()).await?;
    world.apply(&config_map("a", "1")).await?;
    world
        .until("a run", async || Ok(recorder.runs().len() == 1))
        .await?;
    // Overwrite the file in two parts instead of renaming it. The partial content must not run.
    std::fs::write(&file, &two[..two.len() / 2])?;
    recorder
        .next(0, |notice| matches!(notice, Notice::Refused { .. }))
        .await;
    std::fs::write(&file, &two)?;
    world
        .until("another run", async || Ok(recorder.runs().len() == 2))
        .await?;
    assert_eq!(recorder.runs()[0].module(), digest(&one));
    assert_eq!(recorder.runs()[1].module(), digest(&two));
    // A missing file is not a broken module. The current module keeps running, and the host keeps polling.
    std::fs::remove_file(&file)?;
    recorder
        .next(0, |notice| matches!(notice, Notice::Waiting { .. }))
        .await;
    world.apply(&config_map("a", "2")).await?;
    world
        .until("a third run", async || Ok(recorder.runs().len() == 3))
        .await?;
    assert_eq!(recorder.runs()[2].module(), digest(&two));
    world.stop().await
}
