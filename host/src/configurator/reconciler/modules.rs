//! Fetches, compiles and checks the modules of a Configurator.
//!
//! A *refusal* is the reason why the host does not run a Configurator's newest generation.

use std::collections::BTreeMap;
use std::sync::Arc;

use configurator_core::configurator::Configurator;
use configurator_core::module::RunModule;
use configurator_guest::bytes::ModuleBytes;
use configurator_guest::chart::is_chart;
use configurator_guest::digest::Digest;
use configurator_guest::load::LoadError;
use configurator_guest::module::Module;
use configurator_guest::owner::owner_of;
use configurator_modules::{FetchedModule, PolicyError, PolicyOwner, SourceError};
use configurator_resource::{
    self as resource, ConfiguratorSpec, ConfiguratorStatus, DeclaredModule, SourceSpec,
};

use super::handlers::check_handlers;
use super::webhooks::check_webhook_handlers;
use crate::configurator::status::Refusal;
use crate::effects::call_mode::CallMode;
use crate::host_context::HostContext;
use crate::recording::Recorder;
use crate::rollout::last_good::modules::KeptModules;
use crate::rollout::last_good::{KeptModule, LastGoodRevision};
use crate::rollout::pinned_modules::PinnedModules;
use crate::rollout::source_code::SourceTexts;
use crate::rollout::source_code::history::SourceHistory;
use crate::telemetry::report::reason::Reason;
use crate::tenancy::policies::NamespacePolicy;

/// Loads modules on behalf of one Configurator.
pub(super) struct ModuleLoader<'a> {
    pub(super) host: &'a HostContext,
    pub(super) policy: &'a NamespacePolicy,
    pub(super) configurator: &'a Configurator,
    pub(super) recorder: Option<&'a Arc<Recorder>>,
    pub(super) texts: &'a SourceTexts,
    /// The status at the start of the load.
    pub(super) status: Option<&'a ConfiguratorStatus>,
    /// The stored revision whose modules replace those of the sources.
    pub(super) revision: Option<&'a LastGoodRevision>,
}

/// The modules of a Configurator.
pub(super) struct LoadedModules {
    pub(super) main: Arc<Module>,
    pub(super) additional: BTreeMap<String, RunModule>,
    /// The reason for using a stored copy of an earlier version of any of the modules. `None` if the host uses no such copy.
    pub(super) fallback_reason: Option<String>,
}

impl ModuleLoader<'_> {
    /// Loads all modules. `main` replaces the source of the main module.
    pub(super) async fn load_all(
        &self,
        spec: &ConfiguratorSpec,
        main: Option<ModuleBytes>,
    ) -> Result<LoadedModules, Refusal> {
        let (
            FetchedModule {
                bytes,
                stale_reason: mut fallback_reason,
            },
            source,
        ) = match main {
            Some(bytes) => (bytes.into(), "the given module".to_owned()),
            None => (
                self.fetch(spec.main_module()).await?,
                spec.module.display_name(),
            ),
        };
        let main = self.compile(spec.main_module(), bytes, &source).await?;
        let mut additional = BTreeMap::new();
        for (key, spec) in &spec.modules {
            let declared = DeclaredModule {
                key: Some(key),
                spec,
            };
            let with_key = |refusal: Refusal| Refusal {
                message: format!("the module {key:?}: {}", refusal.message),
                ..refusal
            };
            let fetched = self.fetch(declared).await.map_err(with_key)?;
            fallback_reason = fallback_reason.or(fetched.stale_reason);
            let module = self
                .compile(declared, fetched.bytes, &spec.display_name())
                .await
                .map_err(with_key)?;
            additional.insert(key.clone(), module.for_runs());
        }
        Ok(LoadedModules {
            main,
            additional,
            fallback_reason,
        })
    }

    /// Loads all modules, or else the stored copy of the main module that ran `last`. During the teardown of sets, only webhooks call
    /// handlers. The policies apply to the copy too.
    pub(super) async fn load_for_teardown(
        &self,
        declared: &resource::Configurator,
        last: &str,
    ) -> Result<LoadedModules, Refusal> {
        let loaded = self.load_all(&declared.spec, None).await;
        let loaded = loaded
            .and_then(|loaded| check_webhook_handlers(declared, &loaded.main).map(|()| loaded));
        let refusal = match loaded {
            Err(refusal) if !refusal.is_denial => refusal,
            loaded => return loaded,
        };
        let copies = PinnedModules::new(self.host, declared, self.recorder.cloned());
        match copies.load(last).await {
            Ok(main) => Ok(LoadedModules {
                main,
                additional: BTreeMap::new(),
                fallback_reason: Some(refusal.message),
            }),
            Err(_) => Err(refusal),
        }
    }

    async fn fetch(&self, declared: DeclaredModule<'_>) -> Result<FetchedModule, Refusal> {
        let kept = KeptModules::new(self.host, &self.configurator.uid);
        let stored = self
            .revision
            .and_then(|revision| revision.module(declared.key));
        let mut fetched = match (stored, &declared.spec.source) {
            (Some(stored), _) => {
                let recalled = kept.recall(stored, self.policy).await;
                return recalled
                    .map(FetchedModule::from)
                    .map_err(|error| fetch_refusal(declared, &error));
            }
            (None, Some(source)) => self.text(declared, source).await.map(FetchedModule::from),
            (None, None) => {
                self.host
                    .handlers
                    .modules
                    .fetch(declared.spec, &self.policy.modules)
                    .await
            }
        };
        if let Some(copy) = Box::pin(self.stored_copy(&kept, declared, &fetched)).await {
            fetched = Ok(copy);
        }
        let fetched = fetched.map_err(|error| fetch_refusal(declared, &error))?;
        // Compiling a module also calls it, so check the digest first.
        check_digest(declared, fetched.bytes.digest())?;
        Ok(fetched)
    }

    /// Returns the stored module in place of a local copy: for a pin that the source cannot serve, or while the source is unavailable.
    async fn stored_copy(
        &self,
        kept: &KeptModules,
        declared: DeclaredModule<'_>,
        fetched: &Result<FetchedModule, SourceError>,
    ) -> Option<FetchedModule> {
        match (fetched, &declared.spec.digest) {
            (Err(SourceError::Policy(_) | SourceError::Outside { .. }), _) => None,
            (Ok(fetched), _) if check_digest(declared, fetched.bytes.digest()).is_ok() => None,
            (_, Some(pinned)) => kept
                .recall_digest(pinned, self.policy)
                .await
                .map(FetchedModule::from),
            (Err(error @ SourceError::Unavailable(_)), None) => {
                let record = kept.records.read().await.ok()??;
                let module = record.last_good(self.status)?.module(declared.key)?;
                (module.origin == KeptModule::new(declared.spec, module.digest()).origin)
                    .then_some(())?;
                let bytes = kept.recall(module, self.policy).await.ok()?;
                Some(FetchedModule {
                    bytes,
                    stale_reason: Some(error.to_string()),
                })
            }
            (_, None) => None,
        }
    }

    /// Returns the declared text, or the earlier one that `spec.module.digest` pins.
    async fn text(
        &self,
        declared: DeclaredModule<'_>,
        source: &SourceSpec,
    ) -> Result<ModuleBytes, SourceError> {
        self.policy.modules.check_source_code()?;
        self.host.handlers.modules.check_source_code()?;
        let text = self.texts.module(source).map_err(SourceError::Refused);
        let history = SourceHistory::new(
            self.host.stores.config_store.clone(),
            &self.configurator.uid,
        );
        if let (None, Some(pinned)) = (declared.key, &declared.spec.digest)
            && !text
                .as_ref()
                .is_ok_and(|text| text.digest().to_string() == *pinned)
            && let Some(earlier) = history.get(pinned).await?
        {
            return Ok(earlier);
        }
        text
    }

    async fn compile(
        &self,
        declared: DeclaredModule<'_>,
        bytes: ModuleBytes,
        source: &str,
    ) -> Result<Arc<Module>, Refusal> {
        if let Some(recorder) = self.recorder {
            recorder.store_module(bytes.clone()).await;
        }
        let guest = &self.host.handlers.guest;
        let is_interpreted = declared.spec.source.is_some() || is_chart(&bytes);
        let loaded = match &self.host.handlers.call_mode {
            CallMode::Parallel => {
                guest
                    .load_for(owner_of(&self.configurator.limits), bytes, source)
                    .await
            }
            CallMode::Inline | CallMode::Charged(_) => guest.load_blocking(bytes, source),
        };
        let module = loaded.map_err(|error| match error {
            // The interpreter may arrive later, or compile at the next attempt.
            LoadError::Host { .. } if is_interpreted => {
                Refusal::temporary(Reason::ModuleNotFound, error.to_string())
            }
            _ => Refusal::new(Reason::ModuleInvalid, error.to_string()),
        })?;
        check_handlers(
            self.configurator,
            Some(&self.policy.ceiling),
            declared.key,
            &module,
        )?;
        Ok(module)
    }
}

/// Checks that the module is the pinned one and has the handlers that the Configurator names.
pub fn check_module(
    declared: DeclaredModule<'_>,
    configurator: &Configurator,
    module: &Module,
) -> Result<(), Refusal> {
    check_digest(declared, module.digest())?;
    check_handlers(configurator, None, declared.key, module)
}

fn check_digest(declared: DeclaredModule<'_>, digest: &Digest) -> Result<(), Refusal> {
    match &declared.spec.digest {
        Some(pinned) if *pinned != digest.to_string() => {
            let remedy = match declared.spec.source {
                Some(_) => {
                    "the pinned text is unavailable, so remove the digest, or declare the pinned module again"
                }
                None => "update the digest, or restore the pinned module",
            };
            let message = format!(
                "{}.digest is {pinned}, but the module has {digest}; {remedy}",
                declared.path()
            );
            Err(Refusal::temporary(Reason::DigestMismatch, message))
        }
        _ => Ok(()),
    }
}

/// Converts a fetch error into a refusal. A denial by a namespace policy also stops an earlier generation.
fn fetch_refusal(declared: DeclaredModule<'_>, error: &SourceError) -> Refusal {
    let message = match error {
        SourceError::Policy(PolicyError::Reference { .. }) => {
            format!("{}.{error}", declared.path())
        }
        _ => error.to_string(),
    };
    match error {
        SourceError::Policy(error) if *error.owner() != PolicyOwner::Host => {
            Refusal::denied(Reason::PolicyDenied, message)
        }
        _ => Refusal::temporary(Reason::ModuleNotFound, message),
    }
}

#[cfg(test)]
mod tests {
    use configurator_resource::ModuleSpec;
    use expect_test::expect;
    use serde_json::json;

    use super::*;

    #[test]
    fn a_denied_reference_names_the_field_of_its_module() {
        let spec = json!({"configMap": {"namespace": "n", "name": "m", "key": "k"}});
        let spec: ModuleSpec = serde_json::from_value(spec).unwrap();
        let error = SourceError::Policy(PolicyError::Reference {
            field: "configMap",
            missing: "no rule".to_owned(),
        });
        let message = |key| fetch_refusal(DeclaredModule { key, spec: &spec }, &error).message;
        expect!["spec.module.configMap: the policy of this host has no rule"]
            .assert_eq(&message(None));
        expect!["spec.modules.dns.configMap: the policy of this host has no rule"]
            .assert_eq(&message(Some("dns")));
    }
}
