//! Moves the modules of a revision between their source and the store.

use std::collections::BTreeMap;
use std::sync::Arc;

use configurator_background::work::Background;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::last_good::counted_size;
use configurator_guest::bytes::ModuleBytes;
use configurator_guest::chart::is_chart;
use configurator_modules::{ExportedModule, ModulePolicies, ModuleSource, SourceError};
use configurator_sinks::configstore::Fence;

use super::bytes::StoredBytes;
use super::{Export, KeptModule, LastGoodRevision, LastGoodStore, Record};
use crate::host_context::HostContext;
use crate::rollout::source_code::history::SourceHistory;
use crate::tenancy::policies::NamespacePolicy;

/// The modules that the store has for one Configurator.
pub(crate) struct KeptModules {
    pub(crate) records: LastGoodStore,
    source: Arc<dyn ModuleSource>,
    background: Background,
    turn: Arc<tokio::sync::Mutex<()>>,
}

/// The exported bytes, by digest.
pub(crate) type Exported = BTreeMap<String, ModuleBytes>;

impl KeptModules {
    pub(crate) fn new(host: &HostContext, uid: &str) -> Self {
        Self {
            records: LastGoodStore::new(host.stores.config_store.clone(), uid),
            source: host.handlers.modules.clone(),
            background: host.handlers.background.clone(),
            turn: host.stores.module_turn.clone(),
        }
    }

    pub(crate) fn bytes<'a>(&'a self, fences: &'a [Fence]) -> StoredBytes<'a> {
        StoredBytes {
            store: &self.records.store,
            background: &self.background,
            turn: &self.turn,
            uid: &self.records.uid,
            fences,
        }
    }

    /// Returns a module of a revision, if today's rules allow it.
    pub(crate) async fn recall(
        &self,
        module: &KeptModule,
        policy: &NamespacePolicy,
    ) -> Result<ModuleBytes, SourceError> {
        let (origin, digest) = (&module.origin, module.digest());
        for (_, plural, object) in origin.references() {
            let allowed = policy
                .ceiling
                .check(|rules| rules.check_reference(plural, &object));
            allowed.map_err(|fault| SourceError::Refused(fault.message))?;
        }
        let missing = || {
            SourceError::Refused(format!(
                "neither the config store nor its source has the module {digest}"
            ))
        };
        if origin.source.is_some() {
            policy.modules.check_source_code()?;
            self.source.check_source_code()?;
            let history = SourceHistory::new(self.records.store.clone(), &self.records.uid);
            return history.get(digest).await?.ok_or_else(missing);
        }
        let bytes = match &module.export {
            // The source may have the module while the store fails.
            Some(export) => {
                let stored = self.bytes(&[]).get(digest).await.unwrap_or_default();
                self.source
                    .import(origin, &policy.modules, &export.provenance, stored)
                    .await?
            }
            None => self.source.fetch(origin, &policy.modules).await?.bytes,
        };
        Some(bytes)
            .filter(|bytes| bytes.digest().to_string() == digest)
            .ok_or_else(missing)
    }

    /// Works like [`recall`](Self::recall) for any module of the record. Returns `None` after each failure.
    pub(crate) async fn recall_digest(
        &self,
        digest: &str,
        policy: &NamespacePolicy,
    ) -> Option<ModuleBytes> {
        let record = self.records.read().await.ok()??;
        self.recall(record.find(digest)?, policy).await.ok()
    }

    async fn export(
        &self,
        module: &KeptModule,
        policies: &ModulePolicies,
    ) -> Result<Option<ExportedModule>, SourceError> {
        if module.origin.source.is_some() {
            return Ok(None);
        }
        let exported = self.source.export(&module.origin, policies).await?;
        Ok(exported.filter(|exported| exported.bytes.digest().to_string() == module.digest()))
    }

    /// Adds what the sources say about the modules. If a source no longer has a module, its entry in the `earlier` record stays.
    pub(crate) async fn describe(
        &self,
        revision: &mut LastGoodRevision,
        earlier: &Record,
        policies: &ModulePolicies,
    ) -> Exported {
        let mut all = Exported::new();
        for module in revision.modules_mut() {
            let known = earlier.find(module.digest());
            let is_current = known.is_some_and(|known| {
                known.origin == module.origin
                    && known.export.is_some()
                    && known.origin.oci.is_none()
            });
            // A registry may have new signatures.
            if !is_current
                && let Ok(Some(ExportedModule { bytes, provenance })) =
                    self.export(module, policies).await
            {
                module.export = Some(Export {
                    provenance,
                    size: counted_size(bytes.len() as u64, is_chart(&bytes)),
                });
                all.insert(module.digest().to_owned(), bytes);
            } else if let Some(known) =
                known.filter(|known| known.export.is_some() || module.origin.source.is_none())
            {
                module.clone_from(known);
            }
        }
        all
    }

    /// Stores the bytes that the store lacks. Returns the digests of the running modules for which it has no room.
    pub(crate) async fn store(
        &self,
        (namespace, policies): (&str, &ModulePolicies),
        revision: &LastGoodRevision,
        mut exported: Exported,
        fences: &[Fence],
    ) -> Result<Vec<String>, Fault> {
        let bytes = self.bytes(fences);
        let mut reservation = bytes.reserve(namespace, &revision.sizes(), None).await?;
        let is_previous = |digest: &str| {
            revision
                .previous
                .as_ref()
                .is_some_and(|previous| previous.digest() == digest)
        };
        for module in revision.modules().filter(|module| {
            reservation
                .unwritten
                .iter()
                .any(|digest| digest == module.digest())
        }) {
            let found = match exported.remove(module.digest()) {
                Some(found) => Some(found),
                None => self
                    .export(module, policies)
                    .await
                    .ok()
                    .flatten()
                    .map(|found| found.bytes),
            };
            match found {
                Some(found) => bytes.put(found).await?,
                None if is_previous(module.digest()) => {}
                None => {
                    return Err(Fault::new(
                        FaultKind::ResourceNotFound,
                        format!("the source no longer has the module {}", module.digest()),
                    ));
                }
            }
        }
        reservation.refused.retain(|digest| !is_previous(digest));
        Ok(reservation.refused)
    }
}
