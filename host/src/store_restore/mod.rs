//! Carries the stores over to a restored cluster: the owner of a shared config store, the state key, and the partitions of namespaces.
//!
//! Hosts may run meanwhile. After an interruption, a new plan contains the remaining work.

mod partition;
mod state_key;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use configurator_core::fault::{Fault, FaultKind};
use configurator_sinks::configstore::{ConfigStore, OWNER_KEY};
use configurator_sinks::secretstore::SecretStore;
use kube::Client;
use tokio::sync::OnceCell;

use self::partition::{Outcome, Planner, Transfer};
use self::state_key::KeyPlan;
use crate::records::partitions::records::Records;
use crate::records::seal::StateKey;

/// The choices that only an administrator can make.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Decisions {
    /// The namespaces that get no data of earlier namespaces with their name.
    pub new_namespaces: BTreeSet<String>,
    /// The uid of the partition that a namespace gets, by its name.
    pub partitions: BTreeMap<String, String>,
    /// True to give a Namespace without a mark the only open partition with its name.
    pub matches_namespaces: bool,
    /// The treatment of a key or secret that already has another value.
    pub on_conflict: OnConflict,
    /// True to continue with the current state key, and only accept that of the backup.
    pub keeps_state_key: bool,
    /// True to take over a config store that belongs to another cluster.
    pub takes_over_store: bool,
}

/// The treatment of a key or secret that has different values in the old and the new partition.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum OnConflict {
    /// Nothing of the partition is copied.
    #[default]
    Fail,
    /// The value in the new partition stays.
    Keep,
    /// The value of the old partition replaces it.
    Overwrite,
}

/// The changes that a restore needs in the stores.
pub(crate) struct StoreRestore {
    records: Records,
    /// The other cluster to which the config store belongs.
    previous_owner: Option<String>,
    key: KeyPlan,
    transfers: Vec<Transfer>,
    /// The reason why a namespace cannot be carried over, by its name.
    obstacles: BTreeMap<String, String>,
}

impl StoreRestore {
    /// Reads the stores, and writes nothing. Do not wrap `config` in a `ClaimedStore`.
    ///
    /// # Errors
    /// Fails if a read fails, if the config store belongs to another cluster, or if the state key of the backup is ambiguous.
    pub(crate) async fn plan(
        client: &Client,
        config: Arc<dyn ConfigStore>,
        secrets: Arc<dyn SecretStore>,
        decisions: &Decisions,
    ) -> Result<Self, Fault> {
        let records = Records {
            client: client.clone(),
            config,
            secrets,
        };
        let previous_owner = previous_owner(&records, decisions).await?;
        let key = KeyPlan::read(&*records.secrets, decisions).await?;
        let planner = Planner {
            records: &records,
            decisions,
            key: key.key.as_ref(),
            secret_names: OnceCell::new(),
        };
        let mut names = records.names().await?;
        names.extend(
            decisions
                .new_namespaces
                .iter()
                .chain(decisions.partitions.keys())
                .cloned(),
        );
        let (mut transfers, mut obstacles) = (Vec::new(), BTreeMap::new());
        for name in names {
            match planner.plan(&name).await {
                Ok(Outcome::Nothing) => {}
                Ok(Outcome::Transfer(transfer)) => transfers.push(*transfer),
                Err(fault) if fault.kind.is_outage() => return Err(fault),
                // One damaged secret must not hold the other namespaces.
                Ok(Outcome::Obstacle(message)) | Err(Fault { message, .. }) => {
                    drop(obstacles.insert(name, message))
                }
            }
        }
        Ok(Self {
            records,
            previous_owner,
            key,
            transfers,
            obstacles,
        })
    }

    /// Describes each change in one line.
    pub(crate) fn steps(&self) -> Vec<String> {
        let owner = self
            .previous_owner
            .iter()
            .map(|owner| format!("config store: take it over from the cluster {owner}"));
        let transfers = self.transfers.iter().map(Transfer::describe);
        owner.chain(self.key.describe()).chain(transfers).collect()
    }

    /// Describes each namespace that cannot be carried over, with the remedy.
    pub(crate) fn obstacles(&self) -> Vec<String> {
        self.obstacles
            .iter()
            .map(|(name, message)| format!("namespace {name}: {message}"))
            .collect()
    }

    /// Returns the key that hosts use after [`copy`](Self::copy), if there is one.
    pub(crate) fn key(&self) -> Option<StateKey> {
        self.key.key.clone()
    }

    /// Returns whether a namespace has an obstacle.
    pub(crate) fn is_blocked(&self, namespace: &str) -> bool {
        self.obstacles.contains_key(namespace)
    }

    /// Returns whether a namespace has got none of its earlier partitions, and all of them are closed.
    pub(crate) async fn was_started_anew(&self, namespace: &str) -> Result<bool, Fault> {
        if namespace.is_empty() {
            return Ok(false);
        }
        let mut facts = self.records.read(namespace).await?;
        let own = facts.uid.and_then(|uid| facts.partitions.remove(&uid));
        Ok(own.is_none_or(|own| own.source.is_none())
            && !facts.partitions.is_empty()
            && facts.partitions.values().all(|earlier| earlier.is_closed))
    }

    /// Makes the changes. The namespaces stay held.
    ///
    /// # Errors
    /// Fails if a write fails, or a value has changed since the plan.
    pub(crate) async fn copy(&self) -> Result<(), Fault> {
        if self.previous_owner.is_some() {
            let cluster = self.records.cluster().await?;
            self.records.put(OWNER_KEY.to_owned(), &cluster).await?;
        }
        self.key.write(&*self.records.secrets).await?;
        for transfer in &self.transfers {
            transfer.copy(&self.records).await?;
        }
        Ok(())
    }

    /// Lets the namespaces use their partitions, and lets the old partitions expire. Call [`copy`](Self::copy) first.
    ///
    /// # Errors
    /// Fails if a write fails.
    pub(crate) async fn release(&self) -> Result<(), Fault> {
        for transfer in &self.transfers {
            transfer.release(&self.records).await?;
        }
        Ok(())
    }
}

async fn previous_owner(records: &Records, decisions: &Decisions) -> Result<Option<String>, Fault> {
    if !records.config.is_shared() {
        return Ok(None);
    }
    let Some(owner) = records.config.get(OWNER_KEY).await? else {
        return Ok(None);
    };
    // For the present owner, a claim only checks the format.
    records.config.claim(&owner).await?;
    match owner == records.cluster().await? {
        true => Ok(None),
        false if decisions.takes_over_store => Ok(Some(owner)),
        false => Err(Fault::new(
            FaultKind::ResourceGeneric,
            format!(
                "the config store belongs to the cluster {owner}; make sure that no host of that cluster uses it any more, and pass --take-over-store"
            ),
        )),
    }
}
