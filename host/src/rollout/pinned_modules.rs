//! Earlier modules, by digest. An object in the middle of a phase may be pinned to one of them.

use std::sync::Arc;

use configurator_background::owners::Owner;
use configurator_core::handler::CallLimits;
use configurator_core::module::RunModule;
use configurator_guest::bytes::ModuleBytes;
use configurator_guest::module::Module;
use configurator_guest::owner::owner_of;
use configurator_guest::runtime::GuestRuntime;
use configurator_modules::{ModulePolicies, ModuleSource, SourceError};
use configurator_resource::{Configurator, ModuleSpec};
use parking_lot::{Mutex, MutexGuard};

use super::admitted::demands_another_signature;
use crate::effects::call_mode::CallMode;
use crate::host_context::HostContext;
use crate::recording::Recorder;
use crate::rollout::last_good::modules::KeptModules;
use crate::rollout::source_code::history::SourceHistory;
use crate::tenancy::policies::Policies;

/// The maximum number of cached modules.
const MAX_CACHED: usize = 8;

/// The earlier modules of one Configurator that are still available.
pub(crate) struct PinnedModules {
    source: Arc<dyn ModuleSource>,
    history: SourceHistory,
    kept: KeptModules,
    guest: GuestRuntime,
    /// The owner on whose behalf modules queue for compilation.
    owner: Owner,
    call_mode: CallMode,
    spec: ModuleSpec,
    /// The source of the policies for the Configurator's namespace.
    policies: Policies,
    namespace: String,
    recorder: Option<Arc<Recorder>>,
    /// The cached modules, most recently used last.
    cached: Mutex<Vec<RunModule>>,
    /// The policies under which the cached modules ran.
    admitted_by: Mutex<ModulePolicies>,
    /// Serializes loads, because many objects may need the same module.
    loading: tokio::sync::Mutex<()>,
}

impl PinnedModules {
    /// Creates the cache for a Configurator. If recording is enabled, the recorder also stores the modules.
    pub(crate) fn new(
        host: &HostContext,
        resource: &Configurator,
        recorder: Option<Arc<Recorder>>,
    ) -> Self {
        let namespace = resource.key().namespace;
        let policies = host.tenancy.policies.clone();
        let uid = resource.metadata.uid.as_deref().unwrap_or_default();
        let limits = CallLimits {
            weight: policies.of(&namespace).weight,
            ..CallLimits::default()
        };
        let limits = limits.owned_by(uid).with_namespace(&namespace);
        Self {
            source: host.handlers.modules.clone(),
            history: SourceHistory::new(host.stores.config_store.clone(), uid),
            kept: KeptModules::new(host, uid),
            guest: host.handlers.guest.clone(),
            owner: owner_of(&limits),
            call_mode: host.handlers.call_mode.clone(),
            spec: resource.spec.module.clone(),
            admitted_by: Mutex::new(policies.of(&namespace).modules.clone()),
            policies,
            namespace,
            recorder,
            cached: Mutex::default(),
            loading: tokio::sync::Mutex::default(),
        }
    }

    /// Adds a module to the cache, or marks it as most recently used.
    pub(crate) fn cache(&self, module: &RunModule) {
        let mut cached = self.allowed();
        cached.retain(|other| other.digest() != module.digest());
        if cached.len() >= MAX_CACHED {
            cached.remove(0);
        }
        cached.push(module.clone());
    }

    /// Locks the cache. Empties it if the policies demand another signature, so that each module passes its source again. Drops
    /// source code that they forbid.
    fn allowed(&self) -> MutexGuard<'_, Vec<RunModule>> {
        let mut cached = self.cached.lock();
        let current = &self.policies.of(&self.namespace).modules;
        let before = std::mem::replace(&mut *self.admitted_by.lock(), current.clone());
        if self.spec.file.is_none() && demands_another_signature(current, &before) {
            cached.clear();
        }
        if current.check_source_code().is_err() {
            cached.retain(|module| {
                module
                    .get::<Module>()
                    .is_none_or(|module| !module.is_source())
            });
        }
        cached
    }

    fn cached(&self, digest: &str) -> Option<RunModule> {
        let cached = self.allowed();
        cached
            .iter()
            .find(|cached| cached.digest() == digest)
            .cloned()
    }

    /// Returns the module with this digest.
    ///
    /// # Errors
    /// Fails if neither the source nor a stored copy has the module, or if the module fails to load. The message gives the reason.
    pub(crate) async fn get(&self, digest: &str) -> Result<RunModule, String> {
        if let Some(module) = self.cached(digest) {
            self.cache(&module);
            return Ok(module);
        }
        let _guard = self.loading.lock().await;
        if let Some(module) = self.cached(digest) {
            return Ok(module);
        }
        let module = self.load(digest).await?.for_runs();
        self.cache(&module);
        Ok(module)
    }

    /// Loads a module like [`get`](Self::get), but bypasses the cache.
    pub(crate) async fn load(&self, digest: &str) -> Result<Arc<Module>, String> {
        let spec = ModuleSpec {
            digest: Some(digest.to_owned()),
            ..self.spec.clone()
        };
        let mut fetched = self.fetch(&spec, digest).await;
        if !fetched
            .as_ref()
            .is_ok_and(|bytes| bytes.digest().to_string() == digest)
            && let Some(kept) = self
                .kept
                .recall_digest(digest, &self.policies.of(&self.namespace))
                .await
        {
            fetched = Ok(kept);
        }
        let bytes = fetched.map_err(|error| error.to_string())?;
        let found = bytes.digest();
        if found.to_string() != digest {
            return Err(format!(
                "the source has {found} instead, and no stored copy exists"
            ));
        }
        if let Some(recorder) = &self.recorder {
            recorder.store_module(bytes.clone()).await;
        }
        let loaded = match &self.call_mode {
            CallMode::Parallel => {
                self.guest
                    .load_for(self.owner, bytes, &spec.display_name())
                    .await
            }
            CallMode::Inline | CallMode::Charged(_) => {
                self.guest.load_blocking(bytes, &spec.display_name())
            }
        };
        loaded.map_err(|error| error.to_string())
    }

    async fn fetch(&self, spec: &ModuleSpec, digest: &str) -> Result<ModuleBytes, SourceError> {
        let policy = self.policies.of(&self.namespace);
        if spec.source.is_none() {
            return Ok(self.source.fetch(spec, &policy.modules).await?.bytes);
        }
        policy.modules.check_source_code()?;
        self.source.check_source_code()?;
        let missing =
            || SourceError::Refused("the config store has no text with this digest".to_owned());
        self.history.get(digest).await?.ok_or_else(missing)
    }
}
