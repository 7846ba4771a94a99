//! The config store records for the machine states of one Configurator's objects. They hold an [`Entry`] for each object, the
//! states that are too large for their object, and the trees that flows started with.
//!
//! The records are keyed by the Configurator's name, so that a recreated Configurator continues its machines. When a Configurator is
//! deleted, the host *retires* its records, which means that it keeps them for a retention period. `retired/<name>` holds the start of that
//! period.
//!
//! A *memento* is the stored form of a machine's state. A *seal* is a keyed checksum that reveals changes by other writers.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use configurator_cluster::objects;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::layers::Write;
use configurator_core::machine::memento::Memento;
use configurator_core::records::{AtUninstall, Family};
use configurator_core::request::ObjectRef;
use configurator_core::time::Timestamp;
use configurator_resource::segment_of;
use configurator_sinks::configstore::{Condition, ConfigStore, Fence, segments_below};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::records::seal::random;

const REVISIONS: &str = Family::Revisions.prefix();
const STATES: &str = Family::States.prefix();
const TREES: &str = Family::Trees.prefix();
const RETIRED: &str = Family::Retired.prefix();

/// The record of one object's state. It determines which states the host accepts: the recorded state, and later states that name it as
/// their base.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Entry {
    #[serde(default, skip_serializing_if = "String::is_empty")]
    namespace: String,
    name: String,
    /// The newest recorded revision.
    revision: u64,
    /// The seal of the state with that revision, or a random value if no state was stored yet.
    seal: String,
    /// The uid of the Configurator that wrote the entry. Empty in entries of earlier releases.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(crate) configurator: String,
    /// The identity of the cluster in which the entry was written. Empty if it is unknown.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    cluster: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) position: Option<Position>,
    /// True if a cleanup has begun for an object that still exists. No state may follow, because the cleanup may have undone the steps.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_cleaned_up: bool,
    /// The serialized entry, as stored.
    #[serde(skip)]
    text: String,
}

/// The place of a recorded state in its machine. It helps a person whose backup lacks the state.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Position {
    pub(crate) phase: String,
    pub(crate) visit: u64,
}

impl Entry {
    /// Creates an entry for a state that is not stored yet. The host accepts no previously stored state as its successor.
    ///
    /// # Errors
    /// Fails if the operating system cannot supply random bytes.
    pub(crate) fn initial(object: &ObjectRef, revision: u64) -> Result<Self, Fault> {
        let seal = URL_SAFE_NO_PAD.encode(random::<16>()?);
        Ok(Self {
            namespace: object.namespace.clone(),
            name: object.name.clone(),
            revision,
            seal,
            configurator: String::new(),
            cluster: String::new(),
            position: None,
            is_cleaned_up: false,
            text: String::new(),
        }
        .with_text())
    }

    /// Returns the entry for a state that was stored later.
    pub(crate) fn successor(&self, revision: u64, seal: &str) -> Self {
        Self {
            revision,
            seal: seal.to_owned(),
            ..self.clone()
        }
        .with_text()
    }

    /// Adds the facts that a restore needs.
    pub(crate) fn written_by(
        self,
        configurator: &str,
        cluster: Option<&String>,
        position: Option<Position>,
    ) -> Self {
        Self {
            configurator: configurator.to_owned(),
            cluster: cluster.unwrap_or(&self.cluster).clone(),
            position,
            ..self
        }
        .with_text()
    }

    /// Returns whether the entry was written in this cluster, if both clusters are known.
    pub(crate) fn is_from(&self, cluster: &str) -> Option<bool> {
        (!cluster.is_empty() && !self.cluster.is_empty()).then(|| self.cluster == cluster)
    }

    pub(crate) fn object(&self) -> ObjectRef {
        ObjectRef {
            namespace: self.namespace.clone(),
            name: self.name.clone(),
        }
    }

    fn parse(text: String) -> Option<Self> {
        let entry: Self = serde_json::from_str(&text).ok()?;
        Some(Self { text, ..entry })
    }

    /// Fills in the serialized text.
    fn with_text(self) -> Self {
        // Serializing strings and a number cannot fail.
        let text = serde_json::to_string(&self).unwrap_or_default();
        Self { text, ..self }
    }

    /// Returns the newest recorded revision, or 0 if no state was stored yet.
    pub(crate) const fn revision(&self) -> u64 {
        self.revision
    }

    /// Returns the seal, which later states name as their base.
    pub(crate) fn seal(&self) -> &str {
        &self.seal
    }
}

/// The state records of one Configurator.
pub(crate) struct StateRecords {
    config: Arc<dyn ConfigStore>,
    /// The key segment of the Configurator. See [`segment_of`].
    owner: String,
}

impl StateRecords {
    /// Opens the records of a Configurator.
    pub(crate) fn new(config: Arc<dyn ConfigStore>, configurator: &ObjectRef) -> Self {
        Self::of_owner(config, &segment_of(configurator))
    }

    /// Opens the records of the Configurator with this key segment. See [`segment_of`].
    pub(crate) fn of_owner(config: Arc<dyn ConfigStore>, owner: &str) -> Self {
        Self {
            config,
            owner: owner.to_owned(),
        }
    }

    /// Returns the key segments of all Configurators that have records. See [`segment_of`].
    ///
    /// # Errors
    /// Fails if the config store cannot be read.
    pub(crate) async fn owners(config: &dyn ConfigStore) -> Result<BTreeSet<String>, Fault> {
        let mut owners = BTreeSet::new();
        for prefix in [REVISIONS, STATES, TREES] {
            owners.extend(segments_below(config, prefix).await?);
        }
        Ok(owners)
    }

    /// Returns the key segments of the Configurators whose records are retired, each with its retirement time.
    ///
    /// # Errors
    /// Fails if the config store cannot be read.
    pub(crate) async fn retired(
        config: &dyn ConfigStore,
    ) -> Result<BTreeMap<String, Timestamp>, Fault> {
        let keys = config.scan(RETIRED).await?.into_iter();
        let retired = keys.filter_map(|(key, retired_at)| {
            let owner = key.strip_prefix(RETIRED)?.to_owned();
            let retired_at = retired_at.parse().unwrap_or_default();
            Some((owner, Timestamp::from_millis(retired_at)))
        });
        Ok(retired.collect())
    }

    /// Marks the records as retired, which means that no Configurator with this name has existed since `retired_at`.
    ///
    /// # Errors
    /// Fails if the config store cannot be written.
    pub(crate) async fn retire(
        &self,
        retired_at: Timestamp,
        fences: &[Fence],
    ) -> Result<(), Fault> {
        let retired_at = retired_at.as_millis().to_string();
        let write = Write::Put(self.retired_key(), retired_at);
        self.config.write(vec![write], fences).await
    }

    /// Clears the retirement mark, because a Configurator with this name exists again.
    ///
    /// # Errors
    /// Fails if the config store cannot be written.
    pub(crate) async fn resume(&self, fences: &[Fence]) -> Result<(), Fault> {
        let write = Write::Delete(self.retired_key());
        self.config.write(vec![write], fences).await
    }

    /// Removes the records if their retirement time is still `retired_at`. The host then rejects the states that they covered.
    ///
    /// # Errors
    /// Fails if the config store cannot be written.
    pub(crate) async fn remove_retired(
        &self,
        retired_at: Timestamp,
        fences: &[Fence],
    ) -> Result<(), Fault> {
        let key = self.retired_key();
        let is_retired = [Condition::equals(
            key.as_str(),
            retired_at.as_millis().to_string(),
        )];
        // The owner is the name of a Configurator, or the uid of a missing one.
        let families = Family::with(|row| {
            matches!(
                row.at_uninstall,
                AtUninstall::Retired | AtUninstall::DeletedOrRetired
            )
        });
        let writes = (families.filter(|family| *family != Family::Retired))
            .map(|family| Write::DeletePrefix(format!("{}{}/", family.prefix(), self.owner)));
        let writes = writes.chain([Write::Delete(key)]).collect();
        let removal = self.config.write_if(writes, &is_retired, fences);
        removal.await.map(drop)
    }

    /// Returns the recorded objects, with their uids. With `writer`, returns only those that the Configurator with this uid has recorded.
    ///
    /// # Errors
    /// Fails if the config store cannot be read.
    pub(crate) async fn objects(
        &self,
        writer: Option<&str>,
    ) -> Result<Vec<(ObjectRef, String)>, Fault> {
        let entries = self.entries().await?.into_iter();
        let written =
            entries.filter(|(_, entry)| writer.is_none_or(|writer| writer == entry.configurator));
        Ok(written.map(|(uid, entry)| (entry.object(), uid)).collect())
    }

    /// Returns all entries, with the uids of their objects.
    pub(crate) async fn entries(&self) -> Result<Vec<(String, Entry)>, Fault> {
        let prefix = self.revision_key("");
        let keys = self.config.scan(&prefix).await?.into_iter();
        let objects = keys.filter_map(|(key, entry)| {
            Some((key.strip_prefix(&prefix)?.to_owned(), Entry::parse(entry)?))
        });
        Ok(objects.collect())
    }

    /// Removes the records of a deleted object.
    ///
    /// # Errors
    /// Fails if the config store cannot be written.
    pub(crate) async fn forget(&self, uid: &str, fences: &[Fence]) -> Result<(), Fault> {
        let states = Write::DeletePrefix(self.offloaded_prefix(uid));
        let revision = Write::Delete(self.revision_key(uid));
        self.config.write(vec![states, revision], fences).await
    }

    /// Locks earlier holders out of an object's entry and states.
    ///
    /// # Errors
    /// Fails if the config store cannot be written.
    pub(crate) async fn stamp(&self, uid: &str, fences: &[Fence]) -> Result<(), Fault> {
        self.config
            .stamp(&self.revision_key(uid), fences)
            .await
            .map(drop)
    }

    /// Returns the entry of the object's state.
    ///
    /// # Errors
    /// Fails if the config store cannot be read.
    pub(crate) async fn entry(&self, uid: &str) -> Result<Option<Entry>, Fault> {
        let entry = self.config.get(&self.revision_key(uid)).await?;
        Ok(entry.and_then(Entry::parse))
    }

    /// Replaces the entry `expected` with `entry`, and applies `writes` in the same transaction. Returns `false` and writes nothing if
    /// another writer has replaced the entry.
    ///
    /// # Errors
    /// Fails if the config store cannot be written.
    pub(crate) async fn record_revision(
        &self,
        uid: &str,
        expected: Option<&Entry>,
        entry: &Entry,
        mut writes: Vec<Write>,
        fences: &[Fence],
    ) -> Result<bool, Fault> {
        let key = self.revision_key(uid);
        let is_unchanged = match expected {
            Some(expected) => Condition::equals(key.as_str(), expected.text.as_str()),
            None => Condition::is_absent(key.as_str()),
        };
        writes.push(Write::Put(key, entry.text.clone()));
        if self
            .config
            .write_if(writes, &[is_unchanged], fences)
            .await?
        {
            return Ok(true);
        }
        // An earlier attempt may have succeeded although its response was lost.
        Ok(self.entry(uid).await?.as_ref() == Some(entry))
    }

    /// Records that the cleanup of an object begins, if the object has a state.
    pub(crate) async fn record_cleanup(&self, uid: &str, fences: &[Fence]) -> Result<(), Fault> {
        let Some(current) = (self.entry(uid).await?).filter(|entry| !entry.is_cleaned_up) else {
            return Ok(());
        };
        let entry = Entry {
            is_cleaned_up: true,
            ..current.clone()
        };
        let entry = entry.with_text();
        match (self.record_revision(uid, Some(&current), &entry, Vec::new(), fences)).await? {
            true => Ok(()),
            false => Err(Fault::new(
                FaultKind::ResourceConflict,
                "another writer has recorded a state meanwhile; the host reads it again",
            )),
        }
    }

    /// Returns the `nodes` and `engine` fields of a `Memento` that is kept in the config store.
    ///
    /// # Errors
    /// Fails if the config store cannot be read.
    pub(crate) async fn offloaded(
        &self,
        uid: &str,
        revision: u64,
    ) -> Result<Option<(Value, String)>, Fault> {
        let Some(text) = self.config.get(&self.offloaded_key(uid, revision)).await? else {
            return Ok(None);
        };
        let mut offloaded: Value = serde_json::from_str(&text).unwrap_or_default();
        let engine = objects::text(&offloaded, "/engine").to_owned();
        let nodes = offloaded.get_mut("nodes").map(Value::take);
        Ok(Some((nodes.unwrap_or_default(), engine)))
    }

    /// Stores the `nodes` and `engine` fields of a `Memento` in the config store.
    ///
    /// # Errors
    /// Fails if the config store cannot be written.
    pub(crate) async fn offload(
        &self,
        uid: &str,
        revision: u64,
        memento: &Memento,
        fences: &[Fence],
    ) -> Result<(), Fault> {
        let write = self.offload_write(uid, revision, memento);
        self.config.write(vec![write], fences).await
    }

    /// Returns the write that stores the `nodes` and `engine` fields of a `Memento`.
    pub(crate) fn offload_write(&self, uid: &str, revision: u64, memento: &Memento) -> Write {
        let offloaded = json!({"nodes": memento.nodes, "engine": memento.engine.as_str()});
        Write::Put(self.offloaded_key(uid, revision), offloaded.to_string())
    }

    /// Returns the write that removes a superseded state.
    pub(crate) fn delete_write(&self, uid: &str, revision: u64) -> Write {
        Write::Delete(self.offloaded_key(uid, revision))
    }

    /// Removes a superseded state. A failure is harmless.
    pub(crate) async fn delete_offloaded(&self, uid: &str, revision: u64, fences: &[Fence]) {
        let write = self.delete_write(uid, revision);
        if let Err(fault) = self.config.write(vec![write], fences).await {
            tracing::debug!(%fault, "an older state could not be removed");
        }
    }

    /// Returns the phase and the memento, as JSON, of a state whose location is the config store.
    ///
    /// # Errors
    /// Fails if the config store cannot be read.
    pub(crate) async fn current_state(&self, uid: &str) -> Result<Option<Value>, Fault> {
        let stored = self.config.get(&self.current_state_key(uid)).await?;
        Ok(stored.map(|stored| serde_json::from_str(&stored).unwrap_or_default()))
    }

    /// Returns the write that stores the phase and the memento.
    pub(crate) fn current_state_write(&self, uid: &str, current_state: &Value) -> Write {
        Write::Put(self.current_state_key(uid), current_state.to_string())
    }

    /// Returns the text of the tree with this digest.
    ///
    /// # Errors
    /// Fails if the config store cannot be read.
    pub(crate) async fn tree(&self, digest: &str) -> Result<Option<String>, Fault> {
        self.config.get(&self.tree_key(digest)).await
    }

    /// Stores trees under their digests.
    ///
    /// # Errors
    /// Fails if the config store cannot be written.
    pub(crate) async fn store_trees(
        &self,
        trees: impl Iterator<Item = (String, String)>,
        fences: &[Fence],
    ) -> Result<(), Fault> {
        let writes: Vec<Write> = trees
            .map(|(digest, tree)| Write::Put(self.tree_key(&digest), tree))
            .collect();
        match writes.is_empty() {
            true => Ok(()),
            false => self.config.write(writes, fences).await,
        }
    }

    fn revision_key(&self, uid: &str) -> String {
        format!("{REVISIONS}{}/{uid}", self.owner)
    }

    fn retired_key(&self) -> String {
        format!("{RETIRED}{}", self.owner)
    }

    fn offloaded_prefix(&self, uid: &str) -> String {
        format!("{STATES}{}/{uid}/", self.owner)
    }

    fn offloaded_key(&self, uid: &str, revision: u64) -> String {
        format!("{}{revision}", self.offloaded_prefix(uid))
    }

    fn tree_key(&self, digest: &str) -> String {
        format!("{TREES}{}/{digest}", self.owner)
    }

    fn current_state_key(&self, uid: &str) -> String {
        format!("{}phase", self.offloaded_prefix(uid))
    }
}
