//! Checks a loaded module against policies that have changed since its load.

use std::time::Duration;

use configurator_guest::module::Module;
use configurator_modules::{ModulePolicies, ModuleSource, SourceError};
use configurator_resource::ModuleSpec;
use parking_lot::Mutex;

/// The time that a source gets to show a signature. A tenant may control the registry.
const FETCH_TIMEOUT: Duration = Duration::from_secs(20);

/// The origin of a loaded module, and the policies that allowed it last.
pub(crate) struct AdmittedModule {
    spec: ModuleSpec,
    is_source: bool,
    policies: Mutex<ModulePolicies>,
}

impl AdmittedModule {
    pub(crate) fn new(spec: &ModuleSpec, module: &Module, policies: ModulePolicies) -> Self {
        Self {
            spec: ModuleSpec {
                digest: Some(module.digest().to_string()),
                ..spec.clone()
            },
            is_source: module.is_source(),
            policies: Mutex::new(policies),
        }
    }

    pub(crate) fn has_digest(&self, digest: &str) -> bool {
        self.spec.digest.as_deref() == Some(digest)
    }

    /// Checks that these policies allow the module. An unavailable source matters only if they demand another signature.
    pub(crate) async fn check(
        &self,
        source: &dyn ModuleSource,
        policies: &ModulePolicies,
    ) -> Result<(), String> {
        let before = self.policies.lock().clone();
        if self.is_source {
            policies
                .check_source_code()
                .map_err(|error| error.to_string())?;
        }
        if before == *policies || self.spec.file.is_some() || self.spec.source.is_some() {
            return Ok(());
        }
        let unproven =
            match tokio::time::timeout(FETCH_TIMEOUT, source.fetch(&self.spec, policies)).await {
                Ok(Err(SourceError::Policy(error))) => return Err(error.to_string()),
                Ok(Ok(fetched)) if self.has_digest(&fetched.bytes.digest().to_string()) => None,
                Ok(Ok(_)) => Some("its source has another module now".to_owned()),
                Ok(Err(error)) => Some(error.to_string()),
                Err(_) => Some("its source does not respond".to_owned()),
            };
        if let Some(reason) = unproven.filter(|_| demands_another_signature(policies, &before)) {
            let digest = self.spec.digest.as_deref().unwrap_or_default();
            return Err(format!(
                "modules.signers has changed in a policy, and the signature of the module {digest} cannot be checked: {reason}"
            ));
        }
        self.policies.lock().clone_from(policies);
        Ok(())
    }
}

/// Returns whether a module whose signatures satisfied the policies `before` may not satisfy the current ones.
#[cfg(feature = "oci")]
pub(super) fn demands_another_signature(current: &ModulePolicies, before: &ModulePolicies) -> bool {
    let mut demands = current
        .iter()
        .map(|policy| policy.signers())
        .filter(|signers| !signers.is_empty());
    demands.any(|trusted| {
        let mut satisfied = before.iter().map(|policy| policy.signers());
        !satisfied.any(|signers| {
            !signers.is_empty() && signers.iter().all(|signer| trusted.contains(signer))
        })
    })
}

#[cfg(not(feature = "oci"))]
pub(super) fn demands_another_signature(current: &ModulePolicies, before: &ModulePolicies) -> bool {
    let unsigned = ModuleSpec::default();
    current != before && current.check_unsigned(&unsigned).is_err()
}
