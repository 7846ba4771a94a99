//! The host's own writes carry the fences of its shards. A fence is a key that locks earlier holders of a shard out of the config store.

use anyhow::Result;
use configurator_core::layers::Write;
use configurator_host::internal::shards::strangers;
use configurator_host::shards::Sharding;
use configurator_sinks::configstore::EmbeddedConfigStore;
use configurator_tests::machine::definition;
use configurator_tests::recording_config_store::RecordingConfigStore;
use configurator_tests::world::{apply, until};
use kube::api::{Api, DeleteParams, DynamicObject, ListParams};
use serde_json::json;

use crate::shards::fleet::Fleet;

#[tokio::test(start_paused = true)]
async fn every_bookkeeping_transaction_carries_a_fence() -> Result<()> {
    let mut recorder = None;
    let mut fleet = Fleet::open(2).await?.with_config_store(|inner| {
        let recording = RecordingConfigStore::wrap(inner);
        let store = recording.store();
        recorder = Some(recording);
        store
    });
    let recorder = recorder.unwrap();
    fleet.join("a").await?;
    fleet.join("b").await?;
    fleet.until_balanced().await?;
    let client = fleet.client();
    apply(&client, &definition("Thing")).await?;
    let machine = json!({
        "apiVersion": "configurator.dev/v1alpha1",
        "kind": "ClusterConfigurator",
        "metadata": {"name": "things"},
        "spec": {
            "watch": {"apiVersion": "example.org/v1", "kind": "Thing"},
            "module": {"file": "scripted.wasm"},
            "machine": {
                "state": {"in": "ConfigStore"},
                "phases": [
                    {"name": "Work", "onDone": "Done", "serial": [
                        {"name": "step", "handler": "root", "parameters": {"script": {}}},
                    ]},
                    {"name": "Done", "terminal": true},
                ],
            },
        },
    });
    apply(&client, &machine).await?;
    for number in 0..6 {
        let thing = json!({
            "apiVersion": "example.org/v1", "kind": "Thing",
            "metadata": {"name": format!("thing-{number}"), "namespace": "default"},
        });
        apply(&client, &thing).await?;
    }
    fleet.create_objects(6).await?;
    fleet.until_done().await?;
    let stored = |prefix: &str, number: usize| {
        let is_put = |(write, _): &(Write, usize)| matches!(write, Write::Put(key, _) if key.starts_with(prefix));
        let keys: std::collections::BTreeSet<String> = recorder
            .written()
            .iter()
            .filter(|written| is_put(written))
            .filter_map(|(write, _)| match write {
                Write::Put(key, _) => Some(key.clone()),
                _ => None,
            })
            .collect();
        keys.len() >= number
    };
    fleet
        .until("states and records are written", || {
            stored("revisions/", 6) && stored("ledger/", 6)
        })
        .await?;
    // Delete objects while hosts run, while no host runs, and together with their Configurators.
    let things: Api<DynamicObject> =
        configurator_cluster::objects::api(&client, "example.org/v1", "Thing", "default").await?;
    things.delete("thing-0", &DeleteParams::default()).await?;
    fleet.delete("object-0").await?;
    fleet.until_cleaned_up("object-0").await?;
    fleet.leave("a").await?;
    fleet.leave("b").await?;
    things.delete("thing-1", &DeleteParams::default()).await?;
    fleet.delete("object-1").await?;
    fleet.join("c").await?;
    fleet.until_balanced().await?;
    fleet.until_cleaned_up("object-1").await?;
    let remaining = async |prefix: &str| anyhow::Ok(recorder.scan(prefix).await?.len());
    until("the records of deleted objects are removed", async || {
        Ok(remaining("revisions/").await? == 4 && remaining("ledger/").await? == 4)
    })
    .await?;
    let configurators: Api<configurator_resource::ClusterConfigurator> = Api::all(client.clone());
    configurators
        .delete_collection(&DeleteParams::default(), &ListParams::default())
        .await?;
    until("the ledger is removed", async || {
        Ok(remaining("ledger/").await? == 0)
    })
    .await?;
    fleet.stop().await?;
    let unfenced: Vec<Write> = recorder
        .written()
        .into_iter()
        .filter(|(_, fences)| *fences == 0)
        .map(|(write, _)| write)
        // A fence and the ledger's kind are conditional on their previous values instead. Any host may hand down a claim.
        .filter(|write| {
            let is_exempt = |key: &str| {
                key.starts_with("fences/")
                    || key.ends_with("/ledger/kind")
                    || key.contains("/_claimed/")
            };
            !matches!(write, Write::Put(key, _) if is_exempt(key))
        })
        .collect();
    assert_eq!(unfenced, []);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_host_that_is_fenced_out_acquires_its_shard_again() -> Result<()> {
    let mut store = None;
    let mut fleet = Fleet::open(1)
        .await?
        .with_config_store(|inner| store.insert(inner).clone());
    let store = store.unwrap();
    fleet.join("a").await?;
    fleet.until_balanced().await?;
    let (key, _) = store.scan("fences/").await?.remove(0);
    store
        .write(
            vec![Write::Put(key.clone(), "9 stranger-00000001 0".into())],
            &[],
        )
        .await?;
    fleet.create_objects(2).await?;
    fleet.until_done().await?;
    assert!(store.get(&key).await?.unwrap().starts_with("10 a-"));
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_new_host_finds_a_live_one_with_its_store_and_other_leases() -> Result<()> {
    let mut store = None;
    let mut fleet = Fleet::open(2)
        .await?
        .with_config_store(|inner| store.insert(inner).clone());
    let (store, client) = (store.unwrap(), fleet.client());
    fleet.join("a").await?;
    fleet.until_balanced().await?;
    let [here, elsewhere] = ["default", "elsewhere"].map(|namespace| Sharding::new(namespace, "b"));
    let found = strangers::find(&client, &*store, &elsewhere).await.unwrap();
    assert!(
        found
            .to_string()
            .contains("set sharding.namespace to default"),
        "{found}"
    );
    assert_eq!(strangers::find(&client, &*store, &here).await, None);
    assert_eq!(
        strangers::find(&client, &EmbeddedConfigStore::memory(), &elsewhere).await,
        None
    );
    fleet.kill("a").await?;
    assert_eq!(strangers::find(&client, &*store, &elsewhere).await, None);
    Ok(())
}
