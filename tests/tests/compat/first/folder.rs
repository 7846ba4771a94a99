//! A data folder and the recordings of 0.0.1.

use std::convert::Infallible;
use std::fs;

use anyhow::Result;
use configurator_cluster::objects::text;
use configurator_core::document::Document;
use configurator_sinks::configstore::{ConfigStore as _, EmbeddedConfigStore};
use configurator_sinks::secretstore::{EmbeddedSecretStore, SealingKey, SecretStore as _};
use configurator_store::{Store, StoreOptions};
use configurator_tests::controlplane::ControlPlane;
use configurator_tests::program::{Program, SECRET_KEY};
use serde_json::json;

use super::work::{Values, finish, stored_objects};
use crate::released::data::stop;
use crate::released::fixture::{Fixture, checksums};
use crate::released::servers::Stores;

fn migrate(fixture: &Fixture) -> Program {
    fixture
        .program("migrate")
        .args("--config settings/local.toml")
}

async fn secrets(fixture: &Fixture, folder: &str) -> Result<EmbeddedSecretStore> {
    let key = SealingKey::from_text(SECRET_KEY, "the test")?;
    Ok(EmbeddedSecretStore::open(&fixture.path(folder).join("secrets.redb"), &key).await?)
}

async fn values(fixture: &Fixture, folder: &str) -> Result<Values> {
    let config = EmbeddedConfigStore::open(&fixture.path(folder).join("config.redb"))?;
    Values::read(&config, &secrets(fixture, folder).await?).await
}

/// Writes directly to a file of the data folder.
async fn put(fixture: &Fixture, file: &str, key: &str, value: impl ToString) -> Result<()> {
    let (key, value) = (key.to_owned(), value.to_string());
    let store = Store::open(&fixture.path("data").join(file), StoreOptions::default())?;
    let write = store.write(move |transaction| {
        transaction.put(key, value);
        Ok::<(), Infallible>(())
    });
    Ok(write.await?)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_host_migrates_its_folder_and_keeps_a_copy() -> Result<()> {
    let fixture = Fixture::first()?;
    let (old, before) = (
        stored_objects(&fixture, "data")?,
        values(&fixture, "data").await?,
    );
    finish(&fixture, fixture.host().start()?, &old).await?;
    assert!(migrate(&fixture).succeeds()?.contains("nothing to migrate"));
    assert_eq!(stored_objects(&fixture, "data/backup-18dd30a")?, old);
    assert_eq!(values(&fixture, "data/backup-18dd30a").await?, before);
    assert_eq!(values(&fixture, "data").await?, before.finished());
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_host_migrates_its_folder_with_etcd_and_vault() -> Result<()> {
    let (fixture, stores) = (
        Fixture::first()?,
        Stores::new(ControlPlane::shared().await?, "first"),
    );
    stores.restore(&fixture).await?;
    let values = async || Values::read(&stores.config(), &stores.secrets()?).await;
    let (old, before) = (stored_objects(&fixture, "data")?, values().await?);
    let printed = fixture.host().arg("--until-settled").fails()?;
    assert!(printed.contains("config.redb is missing"), "{printed}");
    finish(
        &fixture,
        fixture.host().envs(stores.variables()).start()?,
        &old,
    )
    .await?;
    assert_eq!(values().await?, before.finished());
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_migration_that_ends_before_its_rename_starts_again() -> Result<()> {
    let fixture = Fixture::first()?;
    let (old, before) = (
        stored_objects(&fixture, "data")?,
        values(&fixture, "data").await?,
    );
    let printed = migrate(&fixture).arg("--dry-run").succeeds()?;
    assert!(printed.contains("seal 3 machine states again"), "{printed}");
    assert_eq!(stored_objects(&fixture, "data")?, old);
    assert_eq!(checksums(&fixture.path("data"))?.len(), 3);

    migrate(&fixture).succeeds()?;
    fs::create_dir(fixture.path("data/migrating"))?;
    fs::rename(
        fixture.path("data/cluster.redb"),
        fixture.path("data/migrating/cluster.redb"),
    )?;
    fs::rename(
        fixture.path("data/backup-18dd30a/cluster.redb"),
        fixture.path("data/cluster.redb"),
    )?;
    finish(&fixture, fixture.host().start()?, &old).await?;
    assert_eq!(values(&fixture, "data").await?, before.finished());
    Ok(())
}

#[tokio::test]
async fn a_failed_write_leaves_the_old_objects() -> Result<()> {
    let fixture = Fixture::first()?;
    // The API refuses this label only after the migration has created the new resources.
    let key = "configurator.dev/flows//release";
    let mut old = stored_objects(&fixture, "data")?;
    old.get_mut(key).unwrap()["metadata"]["labels"] = json!({"in valid": ""});
    put(&fixture, "cluster.redb", &format!("o/{key}"), &old[key]).await?;
    let printed = migrate(&fixture).fails()?;
    assert!(printed.contains("clusterflows/release"), "{printed}");
    assert_eq!(stored_objects(&fixture, "data")?, old);
    Ok(())
}

#[tokio::test]
async fn changed_and_outdated_states_get_no_new_seal() -> Result<()> {
    let fixture = Fixture::first()?;
    let old = stored_objects(&fixture, "data")?;
    let key = "example.org/releases/default/status";
    let mut changed = old[key].clone();
    changed["status"]["state"]["Releasing"]["done"] = true.into();
    put(&fixture, "cluster.redb", &format!("o/{key}"), &changed).await?;
    let [owner, object] = [
        "configurator.dev/configurators//in-map",
        "example.org/releases/default/map",
    ]
    .map(|key| text(&old[key], "/metadata/uid"));
    put(
        &fixture,
        "config.redb",
        &format!("revisions/{owner}/{object}"),
        99,
    )
    .await?;

    let printed = migrate(&fixture).succeeds()?;
    for part in [
        "state of in-status:default/status",
        "state of in-map:default/map",
        "seal 1 machine state again",
    ] {
        assert!(printed.contains(part), "{printed}");
    }
    let host = fixture.host().start()?;
    for name in ["status", "map"] {
        host.until_stderr(&format!(
            "default/{name} fault=ResourceGeneric: the stored state is not trusted"
        ))?;
    }
    stop(host)?;
    let new = stored_objects(&fixture, "data")?;
    for name in ["status", "map"] {
        let staged = format!("/configmaps/default/{name}-staged");
        assert_eq!(new[&staged]["data"], old[&staged]["data"]);
    }
    Ok(())
}

#[tokio::test]
async fn the_next_apply_removes_a_capability_and_keeps_a_suspension() -> Result<()> {
    let fixture = Fixture::first()?;
    let manifests = fixture.read("manifests/chains.yaml")?;
    fs::write(
        fixture.path("fewer.yaml"),
        manifests.replacen("secretstore:", "#", 1),
    )?;
    super::files::migrate(&fixture, "fewer.yaml")?;
    let host = fixture.host().args("-f fewer.yaml").start()?;
    host.until_printed("objects applied")?;
    stop(host)?;
    let spec = &stored_objects(&fixture, "data")?["configurator.dev/clusterconfigurators//visitors"]
        ["spec"];
    assert!(
        spec["suspend"] == true && spec["capabilities"]["secretstore"][0].is_null(),
        "{spec}"
    );
    Ok(())
}

#[tokio::test]
async fn a_secret_with_a_reserved_name_needs_consent() -> Result<()> {
    let fixture = Fixture::first()?;
    secrets(&fixture, "data")
        .await?
        .create("namespaces/shop/db/password", Document::parse("1")?)
        .await?;
    let records = async || {
        anyhow::Ok(
            EmbeddedConfigStore::open(&fixture.path("data/config.redb"))?
                .scan("")
                .await?,
        )
    };
    let before = records().await?;
    let printed = fixture.host().arg("--until-settled").fails()?;
    assert!(printed.contains("namespaces/shop/db/password"), "{printed}");
    assert_eq!(records().await?, before);
    migrate(&fixture).arg("--accept-loss").succeeds()?;
    assert_ne!(records().await?, before);
    Ok(())
}

#[tokio::test]
async fn a_deleted_secret_stays_deleted_and_keeps_counting() -> Result<()> {
    let fixture = Fixture::first()?;
    // The module of the fixture cannot delete a secret.
    put(&fixture, "secrets.redb", "secrets/gone", r#"{"version":3}"#).await?;
    let store = secrets(&fixture, "data").await?;
    assert_eq!(store.get("gone").await?, None);
    assert!(!store.list().await?.contains(&"gone".to_owned()));
    assert_eq!(
        store.create("gone", Document::parse("1")?).await?.0.version,
        4
    );
    Ok(())
}

#[test]
fn recordings_replay_with_a_rebuilt_module_and_do_not_expire() -> Result<()> {
    let fixture = Fixture::first()?;
    let before = checksums(&fixture.path("recordings"))?;
    let listed = fixture
        .program("recordings")
        .args("list recordings")
        .succeeds()?;
    assert!(
        listed.contains("in-status") && listed.contains("visitors"),
        "{listed}"
    );
    let printed = fixture
        .program("replay")
        .args("recordings --module modules/scripted.wasm")
        .succeeds()?;
    let runs = before.len() - 1;
    assert!(
        printed.contains(&format!("{runs} runs with {runs} calls, 0 different")),
        "{printed}"
    );

    let host = fixture
        .host()
        .env("CONFIGURATOR_MAX_RECORDING_AGE_SECONDS", "1");
    let host = host.args("--record recordings").start()?;
    host.until_printed("✓ guests default/cat")?;
    stop(host)?;
    let after = checksums(&fixture.path("recordings"))?;
    assert!(
        after.len() > before.len()
            && before
                .iter()
                .all(|(file, sum)| after.get(file) == Some(sum)),
        "{after:?}"
    );
    Ok(())
}
