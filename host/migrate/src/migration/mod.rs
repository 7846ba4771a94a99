//! Converts what hosts of 0.0.1 stored in an API and in a config store.
//!
//! A migration keeps no journal. Every write is idempotent, and the old resources go last, so a new [`Migration`] after a crash finds the
//! remaining work. The config store only gains records. Hosts later remove the old ones, like those of any deleted Configurator.

mod api;
mod commands;
mod definitions;
mod metadata;
mod probe;
mod resources;
mod states;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use configurator_cluster::objects::text;
use configurator_core::count::counted;
use configurator_core::fault::Fault;
use configurator_core::layers::Write;
use configurator_core::partition::NAMESPACES;
use configurator_host::internal::seal::HostKey;
use configurator_host::seal::StateKey;
use configurator_sinks::configstore::ConfigStore;
use configurator_sinks::secretstore::{STATE_KEY, SecretStore};
use kube::Client;
use serde_json::{Value, json};

use self::definitions::Definitions;
pub use self::definitions::has_old_scope;
use self::metadata::MarkedObject;
use self::resources::OldResource;
use self::states::States;

/// The host's records in the config store, by key.
type Records = BTreeMap<String, String>;

/// The remaining work of a migration.
pub struct Migration {
    /// The problems that an administrator should know before the first write.
    pub findings: Findings,
    client: Client,
    config: Arc<dyn ConfigStore>,
    definitions: Definitions,
    resources: Vec<OldResource>,
    commands: Vec<Value>,
    objects: Vec<MarkedObject>,
    records: Records,
    states: States,
}

/// The problems of a migration. Treat the texts as untrusted.
#[derive(Debug, Default)]
pub struct Findings {
    /// Objects that need attention afterwards.
    pub warnings: Vec<String>,
    /// Data that the migration would lose.
    pub losses: Vec<String>,
    /// Signs that the hosts used other stores.
    pub mismatches: Vec<String>,
}

impl Migration {
    /// Reads the API and the stores, and writes nothing. Returns `None` if nothing is left to migrate. Pass `key` only if the hosts got
    /// their state key from an embedding program.
    ///
    /// # Errors
    /// Fails if a server refuses a read, or if a resource cannot be converted.
    pub async fn read(
        client: &Client,
        config: Arc<dyn ConfigStore>,
        secrets: Arc<dyn SecretStore>,
        key: Option<StateKey>,
    ) -> Result<Option<Self>, Fault> {
        let definitions = Definitions::read(client).await?;
        if definitions.old.is_empty() && !definitions.is_incomplete {
            return Ok(None);
        }
        let mut migration = Self {
            findings: Findings::default(),
            client: client.clone(),
            config,
            definitions,
            resources: Vec::new(),
            commands: Vec::new(),
            objects: Vec::new(),
            records: Records::new(),
            states: States::default(),
        };
        if !migration.definitions.old.is_empty() {
            migration.read_contents(secrets, key).await?;
        }
        Ok(Some(migration))
    }

    async fn read_contents(
        &mut self,
        secrets: Arc<dyn SecretStore>,
        mut key: Option<StateKey>,
    ) -> Result<(), Fault> {
        let (client, findings) = (&self.client, &mut self.findings);
        self.resources = resources::read(client, &self.definitions.old, findings).await?;
        self.commands = commands::read(client).await?;
        self.objects = metadata::find(client, &self.resources, findings).await?;
        for prefix in ["ledger/", "revisions/", "states/", "trees/"] {
            self.records.extend(self.config.scan(prefix).await?);
        }
        if self.records.is_empty() && self.resources.iter().any(OldResource::should_have_records) {
            findings
                .mismatches
                .push("the config store has no ledger and no records of machines".to_owned());
        }
        // `HostKey` would create a missing key.
        if key.is_none() && secrets.get(STATE_KEY).await?.is_some() {
            key = Some(HostKey::new(secrets.clone(), None).get().await?.clone());
        }
        self.states = States::read(
            client,
            &self.resources,
            &self.records,
            key.as_ref(),
            findings,
        )
        .await?;
        if !secrets.folders(NAMESPACES).await?.is_empty() {
            for name in secrets.list().await? {
                if name.starts_with(NAMESPACES) && secrets.get(&name).await?.is_some() {
                    findings.losses.push(format!(
                        "hosts would delete the secret {name:?}, because the prefix {NAMESPACES} is now reserved; give it another name"
                    ));
                }
            }
        }
        Ok(())
    }

    /// Returns the ClusterConfigurators and ClusterFlows that the migration creates.
    pub fn converted(&self) -> impl Iterator<Item = &Value> {
        self.resources.iter().map(|resource| &resource.new)
    }

    /// Describes the changes, one per line.
    #[must_use]
    pub fn summary(&self) -> Vec<String> {
        let resources = self
            .resources
            .iter()
            .map(|resource| format!("convert {resource} to a {}", text(&resource.new, "/kind")));
        let ledgers = self
            .resources
            .iter()
            .flat_map(|resource| below(&self.records, format!("ledger/{}/", resource.uid())));
        let totals = [
            format!("copy {}", counted(ledgers.count(), "ledger record")),
            format!(
                "seal {} again",
                counted(self.states.converted, "machine state")
            ),
            format!(
                "update the field managers or owners of {}",
                counted(self.objects.len(), "object")
            ),
            format!("convert {}", counted(self.commands.len(), "Command")),
            "replace the CustomResourceDefinitions".to_owned(),
        ];
        resources.chain(totals).collect()
    }

    /// Returns everything that the migration changes or deletes, and the host's records. It has no values of Secrets or of the secret store.
    #[must_use]
    pub fn backup(&self) -> Value {
        let resources = self.resources.iter().map(|resource| &resource.old);
        json!({
            "definitions": Vec::from_iter(self.definitions.old.iter().chain(&self.definitions.commands)),
            "resources": Vec::from_iter(resources.chain(&self.commands)),
            "metadata": Vec::from_iter(self.objects.iter().map(MarkedObject::backup)),
            "states": Vec::from_iter(self.states.containers()),
            "records": self.records,
        })
    }

    /// Checks that no host of 0.0.1 reacts to a temporary Configurator within `wait`. A host without shards holds no Lease.
    ///
    /// # Errors
    /// Fails if a host is running, or the API refuses a request.
    pub async fn check_stopped(&self, wait: Duration) -> Result<(), Fault> {
        match wait.is_zero() || !self.definitions.accepts_old_configurators() {
            true => Ok(()),
            false => probe::check(&self.client, wait).await,
        }
    }

    /// Makes the changes. Calls no handler. All hosts must have stopped.
    ///
    /// # Errors
    /// Fails if a server refuses a request. [Read](Self::read) and apply a new migration to continue.
    pub async fn apply(&self) -> Result<(), Fault> {
        let client = &self.client;
        self.definitions.add_cluster_kinds(client).await?;
        let successors = resources::create(client, &self.resources).await?;
        let mut records = self.states.records.clone();
        for (old_uid, successor) in &successors {
            for (prefix, owner) in [("ledger", &successor.uid), ("trees", &successor.name)] {
                let found = below(&self.records, format!("{prefix}/{old_uid}/"));
                records.extend(
                    found.map(|(rest, value)| (format!("{prefix}/{owner}/{rest}"), value.clone())),
                );
            }
        }
        let put = |(key, value)| self.config.write(vec![Write::Put(key, value)], &[]);
        api::concurrently(records.into_iter().map(put)).await?;
        api::concurrently(
            self.objects
                .iter()
                .map(|object| object.update(client, &successors)),
        )
        .await?;
        self.states.write(client).await?;
        commands::convert(client, &self.commands, &self.resources).await?;
        self.definitions.replace(client, &self.resources).await
    }
}

/// Returns the records whose keys start with a prefix, without that prefix.
fn below(records: &Records, prefix: String) -> impl Iterator<Item = (&str, &String)> {
    let rest = records.range(prefix.clone()..);
    rest.map_while(move |(key, value)| Some((key.strip_prefix(prefix.as_str())?, value)))
}
