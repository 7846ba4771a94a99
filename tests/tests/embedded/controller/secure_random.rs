//! Secure random numbers with the secret keys of a host, which scenarios lack.

use anyhow::Result;
use configurator_host::internal::recording::{DEFAULT_RECORDINGS_SIZE, MatchMode, Recording};
use configurator_host::recording::Recorder;
use configurator_tests::guests;
use configurator_tests::world::{StoreLocation, World, guest, read};
use serde_json::json;

/// Returns the numbers of a run and of its requeue. Checks the status, the rounds and retries, and the recordings.
async fn numbers(mode: Option<&str>) -> Result<[String; 2]> {
    let folder = tempfile::tempdir()?;
    let recorder = Recorder::new(folder.path(), DEFAULT_RECORDINGS_SIZE)?;
    let world = World::start_at(&StoreLocation::default(), |host| host.recorder(recorder)).await?;
    let mut configurator = json!({
        "apiVersion": "configurator.dev/v1alpha1",
        "kind": "ClusterConfigurator",
        "metadata": {"name": "tokens"},
        "spec": {
            "watch": {"apiVersion": "v1", "kind": "Namespace", "fieldSelector": "metadata.name=default"},
            "module": {"file": "conformance.wasm"},
            "chain": {"phases": [{"name": "straight-token"}]},
            "capabilities": {"configstore": [{"prefixes": ["basic/"], "verbs": ["get", "create", "update"]}]},
        },
    });
    if let Some(mode) = mode {
        configurator["spec"]["secureRandom"] = mode.into();
    }
    world.apply(&configurator).await?;
    let api = world
        .objects("configurator.dev/v1alpha1", "ClusterConfigurator", "")
        .await?;
    world
        .until("two runs and the status", || async {
            let is_shown =
                api.get("tokens").await?.data["status"]["secureRandom"] == mode.unwrap_or("Fresh");
            Ok(is_shown
                && world.keys().await?.len() == 8
                && Recording::find(folder.path())?.len() == 4)
        })
        .await?;
    let numbers = Vec::from_iter(world.keys().await?.into_iter().map(|(_, number)| number));
    world.stop().await?;
    for run in numbers.chunks(4) {
        assert!(run.iter().all(|number| *number == run[0]), "{numbers:?}");
    }

    let (guest, bytes) = (
        guest()?,
        std::fs::read(guests::folder()?.join("conformance.wasm"))?,
    );
    let module = guest.load_blocking(&bytes, "conformance.wasm")?;
    let mut recorded = String::new();
    for path in Recording::find(folder.path())? {
        let replayed = Recording::read(&path)?.replay(&guest, &module, MatchMode::Bytes, &[]);
        assert_eq!(replayed.differences, []);
        recorded += &read(&path)?;
    }
    assert!(recorded.contains("requeue-2-second"));
    assert!(numbers.iter().all(|number| !recorded.contains(number)));
    Ok([numbers[0].clone(), numbers[4].clone()])
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_run_has_new_numbers() -> Result<()> {
    let [first, second] = numbers(None).await?;
    assert_ne!(first, second);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_configurator_can_keep_the_numbers_stable() -> Result<()> {
    let [first, second] = numbers(Some("Stable")).await?;
    assert_eq!(first, second);
    Ok(())
}
