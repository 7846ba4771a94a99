//! Keeps Configurators out of the empty partition of a namespace that may have been restored.
//!
//! [`configurator_core::partition::succession`] decides. `deletion/partitions.rs` reports and removes old partitions, and `store_restore`
//! carries them over.
//!
//! This module opens a partition before its first use. Only `store_restore` copies data between partitions.

pub(crate) mod cluster;
pub(crate) mod records;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use async_trait::async_trait;
use configurator_cluster::faults::fault_of;
use configurator_core::configurator::Configurator;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::partition::{Partition, is_namespace};
use configurator_sinks::partitions::{Partitions, namespace_uid};
use parking_lot::Mutex;
use tokio::sync::Notify;

use self::records::{HOME, Records, SOURCE, key_of};
use crate::records::seal::HostKey;

/// Decides whether a namespace may use its partition.
pub(crate) struct PartitionGate {
    pub(crate) records: Records,
    key: Arc<HostKey>,
    is_enabled: bool,
    /// False for a host that only previews runs, and must write nothing.
    is_running: AtomicBool,
    /// The last result for each existing namespace, with its uid.
    known: Mutex<BTreeMap<String, (String, Access)>>,
    /// The namespaces whose hold has started or ended, or that could not be marked.
    unreported: Mutex<BTreeSet<String>>,
    has_unreported: Notify,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Access {
    Open,
    Held,
}

impl PartitionGate {
    pub(crate) fn new(records: Records, key: Arc<HostKey>, is_enabled: bool) -> Self {
        Self {
            records,
            key,
            is_enabled,
            is_running: AtomicBool::new(false),
            known: Mutex::default(),
            unreported: Mutex::default(),
            has_unreported: Notify::new(),
        }
    }

    /// Lets the gate write records and marks.
    pub(crate) fn start(&self) {
        self.is_running.store(true, Ordering::SeqCst);
    }

    /// Returns whether a namespace may use its partition. Marks the Namespace before the first use.
    pub(crate) async fn access(&self, name: &str, uid: &str) -> Result<Access, Fault> {
        let known = self.known.lock().get(name).cloned();
        let before = known.and_then(|(known, access)| (known == uid).then_some(access));
        if !self.is_enabled || before == Some(Access::Open) {
            return Ok(Access::Open);
        }
        if !self.is_running.load(Ordering::SeqCst) {
            // The user of a preview may lack the permissions of a host.
            let is_held = self
                .records
                .read(name)
                .await
                .is_ok_and(|facts| facts.is_held());
            return Ok(if is_held { Access::Held } else { Access::Open });
        }
        let access = match self.records.config.get(&key_of(name, uid, HOME)).await? {
            Some(_) => Access::Open,
            None => self.open(name, uid).await?,
        };
        let source = key_of(name, uid, SOURCE);
        if access == Access::Open
            && (before.is_some() || self.records.config.get(&source).await?.is_some())
        {
            // The carry-over may have brought back the state key of the backup.
            self.key.refresh().await?;
        }
        if access != before.unwrap_or(Access::Open) {
            self.report(name);
        }
        self.known
            .lock()
            .insert(name.to_owned(), (uid.to_owned(), access));
        Ok(access)
    }

    async fn open(&self, name: &str, uid: &str) -> Result<Access, Fault> {
        let facts = self.records.read(name).await?;
        if facts.uid.as_deref() != Some(uid) {
            let message = format!("the namespace {name} has just been deleted");
            return Err(Fault::new(FaultKind::ResourceConflict, message));
        }
        if facts.is_held() {
            return Ok(Access::Held);
        }
        let marked = self.records.open(&facts).await;
        if !matches!(marked, Ok(true)) {
            self.report(name);
        }
        marked.map(|_| Access::Open)
    }

    fn report(&self, name: &str) {
        self.unreported.lock().insert(name.to_owned());
        self.has_unreported.notify_one();
    }

    /// Waits for namespaces whose warnings may have changed.
    pub(crate) async fn next_unreported(&self) -> BTreeSet<String> {
        self.has_unreported.notified().await;
        std::mem::take(&mut *self.unreported.lock())
    }

    /// Forgets a deleted namespace.
    pub(crate) fn forget(&self, name: &str) {
        self.known.lock().remove(name);
    }
}

#[async_trait]
impl Partitions for PartitionGate {
    async fn of_namespace(&self, namespace: &str) -> Result<Partition, Fault> {
        let uid = namespace_uid(&self.records.client, namespace).await;
        let uid = uid
            .map_err(|error| fault_of(&format!("get the namespace {namespace}"), false, &error))?;
        match self.access(namespace, &uid).await? {
            Access::Open => Ok(Partition::of_namespace(namespace, &uid)),
            // The run waits without using up its attempts. The store answers its probe, so other objects continue.
            Access::Held => Err(Fault::new(
                FaultKind::ConfigstoreUnavailable,
                held_message(namespace),
            )),
        }
    }
}

/// Explains why a namespace is held.
pub(crate) fn held_message(name: &str) -> String {
    format!(
        "the namespace {name} may have been restored from a backup, and its keys and secrets still belong to its old uid; when the restore is complete, an administrator runs `configurator restore`, with `--new-namespace {name}` to start without them"
    )
}

/// Returns the namespaces whose partitions a Configurator can use.
pub(crate) fn used_by(configurator: &Configurator) -> BTreeSet<&str> {
    let rules = &configurator.capabilities;
    let config = rules.configstore.iter().map(|rule| &rule.namespaces);
    let named = Vec::from_iter(config.chain(rules.secretstore.iter().map(|rule| &rule.namespaces)));
    let uses_own = !named.is_empty() || configurator.undo().is_some();
    let own = uses_own.then_some(&configurator.key.namespace);
    let names = named.into_iter().flatten().chain(own).map(String::as_str);
    names.filter(|name| is_namespace(name)).collect()
}
