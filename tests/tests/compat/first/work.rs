//! The work that the host of 0.0.1 left unfinished, and the check that today's host finishes it.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result};
use configurator_cluster::objects::{self, text};
use configurator_sinks::configstore::ConfigStore;
use configurator_sinks::secretstore::{Secret, SecretStore};
use configurator_store::{Store, StoreOptions};
use configurator_tests::polling::until;
use configurator_tests::program::{Running, WAIT_TIMEOUT};
use kube::Client;
use kube::api::DeleteParams;
use serde_json::{Value, json};

use crate::released::data::{get, stop, until_released};
use crate::released::fixture::Fixture;

pub const GROUP: &str = "configurator.dev/v1alpha1";

/// The objects of an embedded API, by `GROUP/PLURAL/NAMESPACE/NAME`.
pub type Objects = BTreeMap<String, Value>;

pub fn stored_objects(fixture: &Fixture, folder: &str) -> Result<Objects> {
    let store = Store::open(
        &fixture.path(folder).join("cluster.redb"),
        StoreOptions::default(),
    )?;
    let mut found = Objects::new();
    for (key, value) in store.range(b"o/", usize::MAX)? {
        found.insert(
            String::from_utf8(key[2..].to_vec())?,
            serde_json::from_slice(&value)?,
        );
    }
    Ok(found)
}

/// The keys of handlers, and all secrets.
#[derive(Debug, PartialEq)]
pub struct Values {
    keys: Vec<(String, String)>,
    secrets: Vec<Secret>,
}

impl Values {
    pub async fn read(config: &dyn ConfigStore, store: &dyn SecretStore) -> Result<Self> {
        let mut secrets = Vec::new();
        for name in store.list().await? {
            secrets.extend(store.get(&name).await?);
        }
        Ok(Self {
            keys: config.scan("basic/").await?,
            secrets,
        })
    }

    /// Returns the values of the fixture after [`finish`], which cleans up after `bob` and `cat`.
    pub fn finished(mut self) -> Self {
        assert_eq!((self.keys.len(), self.secrets.len()), (3, 4), "{self:?}");
        self.keys.retain(|(key, _)| key == "basic/ann");
        self
    }
}

pub async fn resource(client: &Client, kind: &str, name: &str) -> Result<Value> {
    let api = objects::api(client, GROUP, kind, "default").await?;
    objects::get_json(&api, name)
        .await?
        .with_context(|| format!("{kind} {name} is missing"))
}

/// Finishes the flows and the deletions, and stops the host. `data/kubeconfig` must lead to its API.
pub async fn finish(fixture: &Fixture, host: Running, old: &Objects) -> Result<()> {
    let work = async {
        host.until_printed("✓ guests default/cat")?;
        let client = fixture.client().await?;
        check_resources(&client, old).await?;
        finish_flows(fixture, &client, old).await?;
        // Only the ledger remembers `bob`.
        fixture.program("resume").arg("visitors").succeeds()?;
        host.until_printed("✓ visitors default/ann")?;
        host.until_printed("visitors default/bob")?;
        objects::api(&client, "v1", "ConfigMap", "default")
            .await?
            .delete("cat", &DeleteParams::default())
            .await?;
        until("the finalizer is removed", WAIT_TIMEOUT, async || {
            Ok(get(&client, "ConfigMap", "cat").await?.is_null())
        })
        .await
    };
    work.await.with_context(|| host.stdout() + &host.stderr())?;
    stop(host)
}

async fn check_resources(client: &Client, old: &Objects) -> Result<()> {
    let guests = resource(client, "ClusterConfigurator", "guests").await?;
    assert_eq!(guests["metadata"]["labels"], json!({"team": "reception"}));
    assert_eq!(
        get(client, "ConfigMap", "owned").await?["metadata"]["ownerReferences"],
        json!([{"apiVersion": GROUP, "kind": "ClusterConfigurator", "name": "guests", "uid": guests["metadata"]["uid"]}])
    );
    assert_eq!(
        resource(client, "ClusterConfigurator", "visitors").await?["spec"]["suspend"],
        true
    );
    let badge = get(client, "ConfigMap", "bob-badge").await?;
    assert_eq!(
        badge["metadata"]["managedFields"][0]["manager"],
        "ccfgr/visitors"
    );
    let pending = resource(client, "Command", "approved").await?;
    assert_eq!(
        pending["metadata"]["uid"],
        old["configurator.dev/commands/default/approved"]["metadata"]["uid"]
    );
    assert_eq!(pending["spec"]["requestedBy"], "admin");
    Ok(())
}

async fn finish_flows(fixture: &Fixture, client: &Client, old: &Objects) -> Result<()> {
    for name in ["status", "map"] {
        fixture
            .program("flow")
            .args(&format!("approve in-{name} default/{name}"))
            .succeeds()?;
    }
    // The pending Command approves the third flow.
    fixture.program("resume").arg("in-store").succeeds()?;
    until_released(client, "status").await?;
    for name in ["status", "map", "store"] {
        // Only the stored tree of the earlier Flow writes this ConfigMap.
        let published = format!("{name}-published");
        until(&published, WAIT_TIMEOUT, async || {
            Ok(text(
                &get(client, "ConfigMap", &published).await?,
                "/data/outputs",
            )
            .contains(&format!("staged {name}")))
        })
        .await?;
        let staged = get(client, "ConfigMap", &format!("{name}-staged")).await?;
        assert_eq!(
            staged["data"],
            old[&format!("/configmaps/default/{name}-staged")]["data"],
            "a step ran twice"
        );
    }
    Ok(())
}
