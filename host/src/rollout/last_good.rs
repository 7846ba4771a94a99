//! The last good revision of a Configurator, from which a new host starts if the newest generation cannot run.
//!
//! The record lies beside those of [HTTP requests](crate::effects::idempotency), and leaves the config store with them. Texts are in the
//! [history](super::source_code::history), and [`bytes`] has the other modules.
//!
//! ```text
//! effects/{uid of the configurator}/revision/last  Record
//! ```
//!
//! The host that writes a Configurator's status stores this revision first. A stored revision passes the same checks as a declared one.

pub(crate) mod bytes;
pub(crate) mod modules;
pub(crate) mod parameters;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use configurator_core::fault::{Fault, FaultKind};
use configurator_core::last_good::{Reported, Stored};
use configurator_core::layers::Write;
use configurator_core::request::ObjectRef;
pub(crate) use configurator_core::rollout::choice::Doubt;
use configurator_resource::{ConfiguratorSpec, ConfiguratorStatus, ModuleSpec, RolledBackStatus};
use configurator_sinks::configstore::{ConfigStore, Fence};
use serde::{Deserialize, Serialize};
use serde_json::json;

use self::parameters::KeptParameters;
use super::version::Identity;
use crate::declaration::Flows;
use crate::effects::idempotency::EFFECTS;

const SUFFIX: &str = "/revision/last";
/// The time after which a load continues without the record.
const READ_TIMEOUT: Duration = Duration::from_secs(10);
/// The number of rejected modules that a host remembers.
const MAX_REJECTED: usize = 32;

/// What hosts remember about the rollouts of one Configurator.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Record {
    /// The name of the Configurator, by which `configurator restore` finds the record.
    pub(crate) name: String,
    /// The creation of the Configurator, in seconds. It orders the records of one name.
    pub(crate) created: i64,
    /// The newest generation that the storing host has seen.
    pub(crate) seen: i64,
    /// The [`spec_digest`] of that generation. It tells a restore, which has no status, whether the record was up to date.
    pub(crate) seen_spec: Option<String>,
    /// `None` if `configurator restore` has found no record, or a host has found the revision outdated.
    pub(crate) revision: Option<LastGoodRevision>,
    /// The canaries that were rolled back, oldest first.
    pub(crate) rejected: Vec<RolledBackStatus>,
}

/// A generation that has run, with its modules.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct LastGoodRevision {
    pub(crate) generation: i64,
    pub(crate) spec: ConfiguratorSpec,
    /// The Flows and ClusterFlows that the spec used.
    pub(crate) flows: Flows,
    pub(crate) stable: KeptModule,
    /// The canary in progress. Without it, the stable module would prune the members that only the canary returns.
    pub(crate) canary: Option<KeptModule>,
    /// Set by `configurator restore`, until a host runs the Configurator.
    pub(crate) doubt: Option<Doubt>,
    /// The modules of `spec.modules`.
    pub(crate) additional: BTreeMap<String, KeptModule>,
    /// The module to which `configurator rollback` returns.
    pub(crate) previous: Option<KeptModule>,
    /// The parameters of the stable and of the previous module, unless [`Record::parameters`] can tell without them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) parameters: Option<KeptParameters>,
    /// The revision that the hosts rehearse or roll out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) pending: Option<String>,
    /// The [revisions of interrupted rollouts](super::earlier) that objects still run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) earlier: Vec<KeptRevision>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct KeptRevision {
    pub(crate) name: String,
    pub(crate) module: KeptModule,
    pub(crate) parameters: BTreeMap<String, serde_json::Value>,
}

pub(crate) fn spec_digest(spec: &ConfiguratorSpec) -> String {
    configurator_guest::bytes::ModuleBytes::from(json!(spec).to_string().into_bytes())
        .digest()
        .to_string()
}

/// A module of a revision.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct KeptModule {
    /// The source from which it came, pinned to its digest. A text has no content here.
    pub(crate) origin: ModuleSpec,
    /// `None` for a text, and if the source exports nothing.
    pub(crate) export: Option<Export>,
}

/// What a source has said about a module.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Export {
    pub(crate) provenance: String,
    /// The size that counts toward the limits of the store.
    pub(crate) size: u64,
}

impl KeptModule {
    pub(crate) fn new(spec: &ModuleSpec, digest: &str) -> Self {
        let mut origin = ModuleSpec {
            digest: Some(digest.to_owned()),
            rollout: Default::default(),
            ..spec.clone()
        };
        if let Some(source) = &mut origin.source {
            source.inline = None;
        }
        Self {
            origin,
            export: None,
        }
    }

    pub(crate) fn digest(&self) -> &str {
        self.origin.digest.as_deref().unwrap_or_default()
    }
}

impl LastGoodRevision {
    /// Returns the modules, the most needed one first.
    pub(crate) fn modules(&self) -> impl Iterator<Item = &KeptModule> {
        [&self.stable]
            .into_iter()
            .chain(self.additional.values())
            .chain(&self.canary)
            .chain(self.earlier.iter().map(|earlier| &earlier.module))
            .chain(&self.previous)
    }

    pub(crate) fn modules_mut(&mut self) -> impl Iterator<Item = &mut KeptModule> {
        [&mut self.stable]
            .into_iter()
            .chain(self.additional.values_mut())
            .chain(&mut self.canary)
            .chain(self.earlier.iter_mut().map(|earlier| &mut earlier.module))
            .chain(&mut self.previous)
    }

    /// Returns the digests and sizes of the modules whose bytes the store may keep.
    pub(crate) fn sizes(&self) -> Vec<(String, u64)> {
        Vec::from_iter(
            self.modules().filter_map(|module| {
                Some((module.digest().to_owned(), module.export.as_ref()?.size))
            }),
        )
    }

    pub(crate) fn canary_digest(&self) -> Option<&str> {
        self.canary.as_ref().map(KeptModule::digest)
    }

    /// Returns the running module with this key in `spec.modules`, or the newest main one.
    pub(crate) fn module(&self, key: Option<&str>) -> Option<&KeptModule> {
        key.map_or(self.canary.as_ref().or(Some(&self.stable)), |key| {
            self.additional.get(key)
        })
    }
}

impl Record {
    /// Returns the revision, unless the status shows that a later one may have run.
    pub(crate) fn last_good(
        &self,
        status: Option<&ConfiguratorStatus>,
    ) -> Option<&LastGoodRevision> {
        let reported = status.map(|status| {
            let healthy = status
                .hosts
                .iter()
                .filter(|host| host.is_listed && host.degraded.is_none());
            Reported {
                seen: status.observed_generation.unwrap_or_default(),
                healthy: healthy
                    .map(|host| host.observed_generation)
                    .max()
                    .unwrap_or_default(),
                digest: status.module_digest.as_deref(),
                canary: status.canary.as_ref().map(|canary| &*canary.digest),
            }
        });
        self.revision.as_ref().filter(|revision| {
            let stored = Stored {
                generation: revision.generation,
                seen: self.seen,
                digest: revision.stable.digest(),
                canary: revision.canary_digest(),
            };
            stored.is_last(reported.unwrap_or_default())
        })
    }

    /// Returns any module with this digest.
    pub(crate) fn find(&self, digest: &str) -> Option<&KeptModule> {
        self.revision
            .as_ref()?
            .modules()
            .find(|module| module.digest() == digest)
    }

    /// Returns whether a version was on its way to the objects, and has not been promoted.
    pub(crate) fn doubts(&self, version: &Identity) -> bool {
        let is_on_its_way =
            |revision: &LastGoodRevision| match (&revision.pending, &version.revision) {
                (Some(pending), Some(name)) => pending == name,
                _ => revision.canary_digest() == Some(&version.digest),
            };
        self.revision.as_ref().is_some_and(is_on_its_way)
            || self
                .rejected
                .iter()
                .any(|rejected| version.is_subject_of(rejected))
    }
}

/// Adds the rejections that a list lacks, and drops the oldest beyond the limit. A later attempt replaces an earlier one.
pub(crate) fn add_rejected(
    all: &mut Vec<RolledBackStatus>,
    added: impl IntoIterator<Item = RolledBackStatus>,
) {
    for rejected in added {
        let is_same = |known: &&mut RolledBackStatus| {
            known.digest == rejected.digest && known.revision == rejected.revision
        };
        match all.iter_mut().find(is_same) {
            Some(known) if known.attempt < rejected.attempt => *known = rejected,
            Some(_) => {}
            None => all.push(rejected),
        }
    }
    all.drain(..all.len().saturating_sub(MAX_REJECTED));
}

/// The place of one Configurator's record.
#[derive(Clone)]
pub(crate) struct LastGoodStore {
    store: Arc<dyn ConfigStore>,
    uid: String,
}

impl LastGoodStore {
    pub(crate) fn new(store: Arc<dyn ConfigStore>, uid: &str) -> Self {
        Self {
            store,
            uid: uid.to_owned(),
        }
    }

    fn key(&self) -> String {
        format!("{EFFECTS}{}{SUFFIX}", self.uid)
    }

    /// Returns the record, unless it is missing or damaged.
    pub(crate) async fn read(&self) -> Result<Option<Record>, Fault> {
        let timeout = |_| {
            Fault::new(
                FaultKind::ConfigstoreUnavailable,
                "the config store does not respond",
            )
        };
        let stored = tokio::time::timeout(READ_TIMEOUT, self.store.get(&self.key()))
            .await
            .map_err(timeout)??;
        Ok(stored.and_then(|value| serde_json::from_str(&value).ok()))
    }

    pub(crate) async fn write(&self, record: &Record, fences: &[Fence]) -> Result<(), Fault> {
        self.store
            .write(
                vec![Write::Put(self.key(), json!(record).to_string())],
                fences,
            )
            .await
    }

    pub(crate) async fn remove(&self) -> Result<(), Fault> {
        self.store.write(vec![Write::Delete(self.key())], &[]).await
    }
}

/// The records of all Configurators, by uid.
pub(crate) struct AllRecords(BTreeMap<String, Record>);

impl AllRecords {
    pub(crate) async fn read(store: &dyn ConfigStore) -> Result<Self, Fault> {
        let records = store
            .scan(EFFECTS)
            .await?
            .into_iter()
            .filter_map(|(key, value)| {
                let uid = key.strip_prefix(EFFECTS)?.strip_suffix(SUFFIX)?;
                Some((uid.to_owned(), serde_json::from_str(&value).ok()?))
            });
        Ok(Self(records.collect()))
    }

    pub(crate) fn has(&self, uid: &str) -> bool {
        self.0.contains_key(uid)
    }

    /// Returns the record of the latest Configurator with this name, and its uid.
    pub(crate) fn latest(&self, key: &ObjectRef) -> Option<(&String, &Record)> {
        let name = key.to_string();
        let namesakes = self.0.iter().filter(|(_, record)| record.name == name);
        namesakes.max_by_key(|(_, record)| record.created)
    }
}
