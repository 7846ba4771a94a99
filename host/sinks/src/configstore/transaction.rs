//! The operations of a request, as one transaction.
//!
//! A *partition* is the part of a store that belongs to the Configurators of one namespace, or to all ClusterConfigurators. A [`Fence`] is
//! a key that names the host that may write.

use std::collections::BTreeMap;

use configurator_core::fault::{Fault, FaultKind};
use configurator_core::layers::{self, ConfigPlan, Read, Write};
use configurator_core::partition::Partition;
use configurator_core::request::ConfigOperation;

use super::{Condition, Fence};

/// Operations in a partition, and the fences that must hold for them.
#[derive(Debug, Clone)]
pub struct ConfigTransaction {
    operations: Vec<ConfigOperation>,
    default_namespace: String,
    partition: Partition,
    fences: Vec<Fence>,
    companion: Companion,
}

/// Raw keys that the store writes in the same transaction as the operations of a request. The keys already include the partition's prefix.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Companion {
    /// Conditions for the whole transaction.
    pub conditions: Vec<Condition>,
    /// The writes to these keys.
    pub writes: Vec<Write>,
    /// True to fail with a conflict if the operations change nothing, as if a condition did not hold.
    pub needs_change: bool,
}

impl Companion {
    fn check(&self, stored: &BTreeMap<String, String>, is_changed: bool) -> Result<(), Fault> {
        let violated = self
            .conditions
            .iter()
            .find(|condition| !condition.holds(stored));
        let reason = match violated {
            Some(condition) => format!("{} was changed by another writer", condition.key()),
            None if self.needs_change && !is_changed => "the value already exists".to_owned(),
            None => return Ok(()),
        };
        Err(Fault::new(
            FaultKind::ResourceConflict,
            format!("the config store: nothing was written, because {reason}"),
        ))
    }

    /// Returns the writes that change a stored value.
    fn changes<'c>(
        &'c self,
        stored: &'c BTreeMap<String, String>,
    ) -> impl Iterator<Item = Write> + 'c {
        let is_stored = |write: &&Write| match write {
            Write::Put(key, value) => stored.get(key) == Some(value),
            Write::Delete(_) | Write::DeletePrefix(_) => false,
        };
        self.writes
            .iter()
            .filter(move |write| !is_stored(write))
            .cloned()
    }
}

impl ConfigTransaction {
    /// Creates a transaction in the partition of the ClusterConfigurators, without fences. `default_namespace` is the namespace of the
    /// object being handled.
    #[must_use]
    pub fn new(operations: &[ConfigOperation], default_namespace: &str) -> Self {
        Self {
            operations: operations.to_vec(),
            default_namespace: default_namespace.to_owned(),
            partition: Partition::default(),
            fences: Vec::new(),
            companion: Companion::default(),
        }
    }

    /// Sets the partition.
    #[must_use]
    pub fn partition(self, partition: Partition) -> Self {
        Self { partition, ..self }
    }

    /// Sets the fences that must hold.
    #[must_use]
    pub fn fences(self, fences: &[Fence]) -> Self {
        Self {
            fences: fences.to_vec(),
            ..self
        }
    }

    /// Adds the companion's writes and conditions to the transaction.
    #[must_use]
    pub fn companion(self, companion: &Companion) -> Self {
        Self {
            companion: companion.clone(),
            ..self
        }
    }

    /// Returns the operations.
    #[must_use]
    pub fn operations(&self) -> &[ConfigOperation] {
        &self.operations
    }

    /// Returns the namespace of the object being handled.
    #[must_use]
    pub fn default_namespace(&self) -> &str {
        &self.default_namespace
    }

    /// Returns the fences that must hold.
    #[must_use]
    pub fn required_fences(&self) -> &[Fence] {
        &self.fences
    }

    /// Returns the prefix under which the store keeps each key of the operations.
    #[must_use]
    pub fn prefix(&self) -> &str {
        self.partition.prefix()
    }

    /// Returns the reads that [`plan`](Self::plan) needs.
    ///
    /// # Errors
    /// Fails if an operation has no key.
    pub fn reads(&self) -> Result<Vec<Read>, Fault> {
        let reads = layers::reads(&self.operations, &self.default_namespace)?;
        let reads = reads.into_iter().map(|read| self.partition.read(read));
        let conditions = self.companion.conditions.iter().map(Condition::read);
        let fences = self.fences.iter().map(Fence::read);
        Ok(reads.chain(conditions).chain(fences).collect())
    }

    /// Plans the writes and results of the operations, provided that every fence holds. `stored` contains the results of
    /// [`reads`](Self::reads), by key.
    ///
    /// # Errors
    /// Fails if a fence does not hold or an operation fails. Fails with [`FaultKind::ResourceConflict`] if a condition does not hold.
    pub fn plan(&self, stored: &BTreeMap<String, String>) -> Result<ConfigPlan, Fault> {
        Fence::check(&self.fences, stored)?;
        let in_partition = self.partition.stored(stored);
        let plan = layers::plan(&self.operations, &self.default_namespace, &in_partition)?;
        self.companion.check(stored, !plan.writes.is_empty())?;
        let writes = plan.writes.into_iter();
        let writes = writes.map(|write| self.partition.write(write));
        Ok(ConfigPlan {
            writes: writes.chain(self.companion.changes(stored)).collect(),
            ..plan
        })
    }
}
