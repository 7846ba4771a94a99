//! Today's host continues the work in the data that the release wrote.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, ensure};
use configurator_cluster::objects;
use configurator_sinks::configstore::{ConfigStore, EmbeddedConfigStore};
use configurator_sinks::secretstore::{EmbeddedSecretStore, SealingKey, SecretStore};
use configurator_tests::polling::until;
use configurator_tests::program::{Program, Running, SECRET_KEY, WAIT_TIMEOUT};
use kube::Client;
use serde_json::Value;

use super::fixture::{Fixture, for_each_release};

/// The values that handlers have stored.
#[derive(Debug, PartialEq)]
pub struct Stored {
    /// The plain keys of every partition.
    config: BTreeMap<String, String>,
    /// The version and the value of the secrets of the set.
    secrets: BTreeMap<&'static str, (u64, Value)>,
}

impl Stored {
    pub async fn read(config: &dyn ConfigStore, secrets: &dyn SecretStore) -> Result<Self> {
        let mut stored = Self {
            config: BTreeMap::new(),
            secrets: BTreeMap::new(),
        };
        for (key, value) in config.scan("").await? {
            if let Some(key) =
                configurator_core::partition::strip_partition(&key).strip_prefix("basic/")
            {
                stored.config.insert(key.into(), value);
            }
        }
        for name in ["books-password", "books-token"] {
            let secret = secrets.get(name).await?.context(name)?;
            stored
                .secrets
                .insert(name, (secret.version, secret.value.to_value()));
        }
        Ok(stored)
    }
}

/// Returns a Release or a ConfigMap of the namespace `default`, or `Null`.
pub async fn get(client: &Client, kind: &str, name: &str) -> Result<Value> {
    let version = if kind == "Release" {
        "example.org/v1"
    } else {
        "v1"
    };
    let api = objects::api(client, version, kind, "default").await?;
    Ok(objects::get_json(&api, name).await?.unwrap_or_default())
}

/// Waits for the end of an approved flow, and checks that its last step saw the outputs of the earlier steps.
pub async fn until_released(client: &Client, name: &str) -> Result<()> {
    until(
        &format!("the flow of {name} ends"),
        WAIT_TIMEOUT,
        async || {
            Ok(match get(client, "Release", name).await?.get("status") {
                Some(status) => status["phase"] == "Released",
                // A machine whose state is in the config store writes no status.
                None => !get(client, "ConfigMap", &format!("{name}-published"))
                    .await?
                    .is_null(),
            })
        },
    )
    .await?;
    let published = get(client, "ConfigMap", &format!("{name}-published")).await?;
    let outputs = published["data"]["outputs"].to_string();
    ensure!(
        outputs.contains(&format!("staged {name}")) && outputs.contains("approved"),
        "{outputs}"
    );
    Ok(())
}

pub fn stop(mut host: Running) -> Result<()> {
    host.signal("TERM")?;
    ensure!(host.wait_for_exit()?.success(), "{}", host.stderr());
    Ok(())
}

/// Resumes the flow, undoes the set and cleans up after the deleted object. Calls `stored` only while no host runs.
pub async fn continue_work(
    fixture: &Fixture,
    host: impl Fn() -> Program,
    stored: impl AsyncFn() -> Result<Stored>,
) -> Result<()> {
    let before = stored().await?;
    assert_eq!(before.config["books-season"], "autumn");
    assert_eq!(before.config["visitor-bob"], "present");
    assert_eq!(before.secrets["books-token"], (2, "token-of-autumn".into()));

    let running = host().start()?;
    running.until_printed("✓ shops default/books")?;
    stop(running)?;
    assert_eq!(stored().await?, before);

    let running = host().start()?;
    running.until_printed("✓ shops default/books")?;
    let client = fixture.client().await?;
    fixture
        .program("flow")
        .args("approve releases default/books")
        .succeeds()?;
    until_released(&client, "books").await?;

    // The comparison includes the resource versions, so it detects a rewritten member and a repeated step.
    let written: Value = serde_json::from_str(&fixture.read("written.json")?)?;
    for (index, name) in ["books-page", "books-staged"].into_iter().enumerate() {
        assert_eq!(
            get(&client, "ConfigMap", name).await?,
            written["items"][index]
        );
    }

    fixture
        .program("undo")
        .args("shops default/books --data-dir data --yes")
        .succeeds()?;
    until("the set is undone", WAIT_TIMEOUT, async || {
        Ok(get(&client, "ConfigMap", "books-page").await?["data"]["season"] == "spring")
    })
    .await?;

    // Only the ledger remembers this object.
    assert!(get(&client, "ConfigMap", "bob").await?.is_null());
    fixture
        .program("resume")
        .arg("default/visitors")
        .succeeds()?;
    running.until_printed("default/bob")?;
    stop(running)?;

    let after = stored().await?;
    assert_eq!(
        Vec::from_iter(after.config.keys()),
        ["books-season", "visitor-ann"]
    );
    assert_eq!(after.config["books-season"], "spring");
    assert_eq!(after.secrets["books-token"], (3, "token-of-spring".into()));
    assert_eq!(
        after.secrets["books-password"],
        before.secrets["books-password"]
    );
    Ok(())
}

/// Continues the work with all stores in the data folder.
pub async fn continue_in_folder(fixture: &Fixture) -> Result<()> {
    let key = SealingKey::from_text(SECRET_KEY, "the test")?;
    let stored = async || {
        let config = EmbeddedConfigStore::open(&fixture.path("data/config.redb"))?;
        let secrets = EmbeddedSecretStore::open(&fixture.path("data/secrets.redb"), &key).await?;
        Stored::read(&config, &secrets).await
    };
    continue_work(fixture, || fixture.host(), stored).await
}

async fn the_work_in_a_data_folder_continues(commit: &'static str) -> Result<()> {
    let fixture = Fixture::of(commit, &["embedded"])?;
    continue_in_folder(&fixture).await
}
for_each_release!(async the_work_in_a_data_folder_continues);
