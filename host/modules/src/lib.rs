//! Module sources (files, ConfigMaps and OCI registries), and a cache of fetched modules.

pub mod chart;
mod config_map;
mod copies;
mod directory;
mod file_threads;
mod guarded;
#[cfg(feature = "oci")]
pub mod oci;
mod permitted;
mod policy;
pub mod source_code;
mod sources;

use std::path::PathBuf;
use std::time::Duration;

use async_trait::async_trait;
use configurator_guest::bytes::ModuleBytes;
use configurator_resource::ModuleSpec;

pub use self::config_map::ConfigMaps;
pub use self::copies::{DEFAULT_COPIES_SIZE, ModuleCopies};
pub use self::directory::ModuleDirectory;
pub use self::guarded::PanicGuard;
pub use self::permitted::PolicyCheckedSource;
pub use self::policy::{ModulePolicies, ModulePolicy, PolicyError, PolicyOwner};
pub use self::sources::ModuleSources;

/// The size of the largest module that the host reads, in bytes.
pub const MAX_MODULE_SIZE: u64 = 128 << 20;

/// A module fetched from its source.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FetchedModule {
    /// The component, or the archive of a chart.
    pub bytes: ModuleBytes,
    /// The reason why the source was unavailable, if the module is a cached copy that may be outdated.
    pub stale_reason: Option<String>,
}

impl From<ModuleBytes> for FetchedModule {
    /// Wraps a module that is current at the source.
    fn from(bytes: ModuleBytes) -> Self {
        Self {
            bytes,
            stale_reason: None,
        }
    }
}

impl From<Vec<u8>> for FetchedModule {
    /// Wraps a module that is current at the source.
    fn from(bytes: Vec<u8>) -> Self {
        ModuleBytes::from(bytes).into()
    }
}

/// A module, with what its source needs to check it again on another host.
#[derive(Debug, Clone)]
pub struct ExportedModule {
    /// The component, or the archive of a chart.
    pub bytes: ModuleBytes,
    /// The manifest and the signatures of a module from a registry.
    pub provenance: String,
}

/// Fetches the bytes of modules. An embedder can provide its own source. The host reads `spec.module.source` itself, and asks no source
/// for it.
#[async_trait]
pub trait ModuleSource: Send + Sync + 'static {
    /// Fetches the module that a Configurator names, if the policies for its namespace allow it. The host checks the digest.
    ///
    /// # Errors
    /// Fails if the module does not exist, the source is unavailable, or the source or a policy denies access.
    async fn fetch(
        &self,
        module: &ModuleSpec,
        policies: &ModulePolicies,
    ) -> Result<FetchedModule, SourceError>;

    /// Returns a version string for the module that [`fetch`](Self::fetch) would return now, without fetching it. A changed version tells
    /// the host to fetch again. The host calls this every [`interval`](Self::interval), so it must be cheap. The default returns `None`,
    /// and the current module keeps running.
    ///
    /// # Errors
    /// Fails if the source is unavailable. The current module keeps running, and the Configurator's status reports why it may be outdated.
    async fn version(
        &self,
        _module: &ModuleSpec,
        _policies: &ModulePolicies,
    ) -> Result<Option<String>, SourceError> {
        Ok(None)
    }

    /// Returns how often the host polls this module's version. Default: every second.
    fn interval(&self, _module: &ModuleSpec) -> Duration {
        Duration::from_secs(1)
    }

    /// Checks that the host may run modules that are source code, wherever they come from. The default allows them. A wrapper must forward
    /// this method.
    ///
    /// # Errors
    /// Fails if the source's own policy forbids source code.
    fn check_source_code(&self) -> Result<(), SourceError> {
        Ok(())
    }

    /// Fetches a pinned module for the host's store. The default returns `None`, so that no stored module bypasses the source's rules.
    async fn export(
        &self,
        _module: &ModuleSpec,
        _policies: &ModulePolicies,
    ) -> Result<Option<ExportedModule>, SourceError> {
        Ok(None)
    }

    /// Fetches a pinned module that a host has exported, if today's policies allow it. `stored` has its bytes, if the store kept them.
    async fn import(
        &self,
        module: &ModuleSpec,
        policies: &ModulePolicies,
        _provenance: &str,
        _stored: Option<ModuleBytes>,
    ) -> Result<ModuleBytes, SourceError> {
        Ok(self.fetch(module, policies).await?.bytes)
    }
}

/// The reason why a source could not fetch a module.
#[derive(Debug, thiserror::Error)]
pub enum SourceError {
    /// The resource names no source that this host supports.
    #[error("the module has no supported source: set one of {known}")]
    NoSource {
        /// The field names of the supported sources.
        known: String,
    },
    /// The name escapes the module folder.
    #[error("module.file {file:?} must be a plain relative path inside the module folder")]
    Outside {
        /// The name.
        file: String,
    },
    /// The host could not read the module file.
    #[error("the module {path} cannot be read: {source}", path = path.display())]
    Io {
        /// The file.
        path: PathBuf,
        /// The operating system's error.
        source: std::io::Error,
    },
    /// The module is too large.
    #[error("the module {name} has {size} bytes; the limit is {MAX_MODULE_SIZE}")]
    TooLarge {
        /// The path or other location of the module.
        name: String,
        /// The size in bytes.
        size: u64,
    },
    /// A policy does not allow the module.
    #[error(transparent)]
    Policy(#[from] PolicyError),
    /// The source lacks the module, denies access to it, or holds content that is not a module.
    #[error("{0}")]
    Refused(String),
    /// The source is temporarily unavailable.
    #[error("{0}")]
    Unavailable(String),
}
