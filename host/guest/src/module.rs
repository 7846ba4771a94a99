//! A loaded module.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use configurator_core::configurator::SecureRandom;
use configurator_core::handler::ModuleDescription;
use configurator_core::module::RunModule;

use crate::chart::ChartMetadata;
use crate::digest::Digest;
use crate::features::Features;
use crate::idle::IdleInstances;
use crate::v0_1::PreparedModule;

/// A compiled and validated module. Only one copy per digest is in memory, regardless of how many Configurators use it.
pub struct Module {
    pub(crate) metadata: ModuleMetadata,
    pub(crate) pre: PreparedModule,
    /// The pool that holds the module's idle instances.
    pub(crate) idle: Arc<IdleInstances>,
    /// The peak memory of any call so far, in bytes.
    pub(crate) memory: AtomicU64,
}

/// Drops the module's idle instances.
impl Drop for Module {
    fn drop(&mut self) {
        self.idle.purge();
    }
}

/// The static properties of a module.
pub(crate) struct ModuleMetadata {
    pub(crate) digest: Digest,
    pub(crate) size: usize,
    pub(crate) version: String,
    pub(crate) imports: Vec<String>,
    pub(crate) description: ModuleDescription,
    pub(crate) features: Features,
    pub(crate) chart: Option<ChartMetadata>,
}

impl Module {
    /// Returns the SHA-256 of the component's bytes.
    #[must_use]
    pub const fn digest(&self) -> &Digest {
        &self.metadata.digest
    }

    /// Returns the module's description. It has at least one handler, and the handlers' names are unique.
    #[must_use]
    pub const fn description(&self) -> &ModuleDescription {
        &self.metadata.description
    }

    /// Returns the names of the handlers, separated by commas, for messages.
    #[must_use]
    pub fn handler_names(&self) -> String {
        let handlers = &self.metadata.description.handlers;
        let names: Vec<&str> = handlers.iter().map(|handler| &*handler.name).collect();
        names.join(", ")
    }

    /// Returns the size of the component, in bytes.
    #[must_use]
    pub const fn size(&self) -> usize {
        self.metadata.size
    }

    /// Returns whether the module is text that an interpreter runs.
    #[must_use]
    pub const fn is_source(&self) -> bool {
        self.pre.has_program() && self.chart().is_none()
    }

    /// Returns the name and the version of the Helm chart, if the module is one.
    #[must_use]
    pub const fn chart(&self) -> Option<&ChartMetadata> {
        self.metadata.chart.as_ref()
    }

    /// Returns the imports as the component names them, such as `configurator:handler/log@0.1.0`.
    #[must_use]
    pub fn imports(&self) -> &[String] {
        &self.metadata.imports
    }

    /// Returns whether the module imports `wasi:random/random`, the source of secure random numbers. An interpreter's import counts
    /// only if the text can use it.
    #[must_use]
    pub fn imports_secure_random(&self) -> bool {
        let is_secure = |name: &String| name.starts_with("wasi:random/random");
        !self.metadata.features.no_secure_random && self.imports().iter().any(is_secure)
    }

    /// Returns the secure random numbers that the module declares. A Configurator can override them.
    #[must_use]
    pub const fn secure_random(&self) -> SecureRandom {
        match self.metadata.features.fresh_random {
            true => SecureRandom::Fresh,
            false => SecureRandom::Stable,
        }
    }

    /// Returns whether the module's runtime seeds its own generators from the stable key, even if the handler has a fresh one.
    #[must_use]
    pub const fn marks_seeding(&self) -> bool {
        self.metadata.features.marks_seeding
    }

    /// Returns the module as a run holds it.
    #[must_use]
    pub fn for_runs(self: Arc<Self>) -> RunModule {
        let spelling = self.metadata.features.spelling;
        RunModule::new(&self.digest().to_string(), self).with_spelling(spelling)
    }

    /// Returns the version of `configurator:handler` that the module was built for, such as `0.1.0`.
    #[must_use]
    pub fn world_version(&self) -> &str {
        &self.metadata.version
    }

    pub(crate) const fn pre(&self) -> &PreparedModule {
        &self.pre
    }
}

impl fmt::Debug for Module {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Module")
            .field("digest", self.digest())
            .field("version", &self.metadata.version)
            .field("handlers", &self.handler_names())
            .finish_non_exhaustive()
    }
}
