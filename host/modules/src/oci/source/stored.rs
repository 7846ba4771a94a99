//! Modules from registries that pass through the host's store, from one host to another.

use std::time::Duration;

use configurator_guest::bytes::ModuleBytes;
use configurator_resource::{ModuleSpec, OciSpec};
use serde_json::json;

use super::{PinnedDigests, PullRecord, RecordNames, Registries};
use crate::oci::artifact::Artifact;
use crate::oci::client::RegistryError;
use crate::{ExportedModule, ModulePolicies, ModuleSource as _, SourceError};

/// The time that a registry gets to deny access to a stored module.
const DENIAL_TIMEOUT: Duration = Duration::from_secs(10);

fn oci_of(module: &ModuleSpec) -> Result<&OciSpec, SourceError> {
    module.oci.as_ref().ok_or_else(|| SourceError::NoSource {
        known: "oci".to_owned(),
    })
}

impl Registries {
    pub(super) async fn export_pinned(
        &self,
        module: &ModuleSpec,
        policies: &ModulePolicies,
    ) -> Result<ExportedModule, SourceError> {
        let (oci, policies) = (oci_of(module)?, &policies.and(&self.policy));
        let reference = self.reference(oci, policies)?;
        let exported = |pulled: PullRecord, bytes| ExportedModule {
            bytes,
            provenance: json!(pulled).to_string(),
        };
        let names = RecordNames::new(oci.pull_secret.as_ref(), &reference);
        for names in [&names, &RecordNames::new(None, &reference)] {
            let name = names.component(module.digest.as_deref().unwrap_or_default());
            if let Some(bytes) = self
                .cached(
                    name.clone(),
                    &PinnedDigests::of(module, &reference),
                    policies,
                )
                .await
                && let Some(pulled) = self.record(name).await
            {
                return Ok(exported(pulled, bytes));
            }
        }
        let registry = self.registry(oci, reference).await?;
        let (_, pulled, bytes) = self.pull(&registry, &names, policies).await?;
        Ok(exported(pulled, bytes))
    }

    /// Returns the stored module, unless the registry denies access or its signatures no longer count. Otherwise pulls it by the digest of
    /// its manifest, because the tag may have moved.
    pub(super) async fn import_pinned(
        &self,
        module: &ModuleSpec,
        own_policies: &ModulePolicies,
        provenance: &str,
        stored: Option<ModuleBytes>,
    ) -> Result<ModuleBytes, SourceError> {
        let (oci, policies) = (oci_of(module)?, &own_policies.and(&self.policy));
        let known = serde_json::from_str::<PullRecord>(provenance).ok();
        let known = known.and_then(|pulled| Some((Artifact::of_record(&pulled)?, pulled)));
        let Some((artifact, pulled)) =
            known.filter(|(artifact, _)| Some(artifact.component()) == module.digest.as_deref())
        else {
            return Ok(self.fetch(module, own_policies).await?.bytes);
        };
        let reference = self
            .reference(oci, policies)?
            .clone_with_digest(artifact.digest());
        let names = RecordNames::new(oci.pull_secret.as_ref(), &reference);
        let registry = self.registry(oci, reference).await;
        match &registry {
            Ok(registry) => {
                if let Ok(Err(denial @ (RegistryError::Unauthorized | RegistryError::Forbidden))) =
                    tokio::time::timeout(DENIAL_TIMEOUT, registry.artifact()).await
                {
                    return Err(SourceError::Refused(format!("{}: {denial}", oci.reference)));
                }
            }
            Err(SourceError::Unavailable(_)) => {}
            Err(error) => return Err(SourceError::Refused(error.to_string())),
        }
        let signed = self.check_signatures(policies, &artifact, &pulled.signatures);
        let kept = match stored {
            None if self
                .record(names.component(artifact.component()))
                .await
                .is_some() =>
            {
                self.cached_bytes(artifact.component()).await
            }
            stored => stored,
        };
        let (pulled, bytes) = match kept.filter(|_| signed.is_ok()) {
            Some(bytes) => (pulled, bytes),
            None => match async { self.pull(&registry?, &names, policies).await }.await {
                Ok((_, pulled, bytes)) => (pulled, bytes),
                Err(error) => return Err(signed.map_or_else(SourceError::from, |()| error)),
            },
        };
        self.store(
            vec![names.component(artifact.component())],
            pulled,
            bytes.clone(),
        )
        .await;
        Ok(bytes)
    }
}
