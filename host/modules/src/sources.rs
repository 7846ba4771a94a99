//! Combines all module sources of a host into one.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use configurator_guest::bytes::ModuleBytes;
use configurator_resource::ModuleSpec;

#[cfg(feature = "oci")]
use super::oci::Registries;
use super::{
    ConfigMaps, ExportedModule, FetchedModule, ModuleCopies, ModuleDirectory, ModulePolicies,
    ModulePolicy, ModuleSource, SourceError,
};

/// The module sources of a host. A Configurator selects one with `spec.module.file`, `configMap` or `oci`.
///
/// With a cache, the host finds a module pinned by `spec.module.digest` even if its source has changed or is unavailable. The cache never
/// returns a module from one kind of source for another kind, because each kind has its own rules for what may run.
#[derive(Default)]
pub struct ModuleSources {
    files: Option<ModuleDirectory>,
    config_maps: Option<ConfigMaps>,
    #[cfg(feature = "oci")]
    registries: Option<Registries>,
    copies: Option<Arc<ModuleCopies>>,
    policy: Arc<ModulePolicy>,
}

impl ModuleSources {
    /// Creates an empty set of sources.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds the source for files.
    #[must_use]
    pub fn files(mut self, files: ModuleDirectory) -> Self {
        self.files = Some(files);
        self
    }

    /// Adds the source for ConfigMaps.
    #[must_use]
    pub fn config_maps(mut self, config_maps: ConfigMaps) -> Self {
        self.config_maps = Some(config_maps);
        self
    }

    /// Adds the source for OCI registries, which carries its own policy.
    #[cfg(feature = "oci")]
    #[must_use]
    pub fn registries(mut self, registries: Registries) -> Self {
        self.registries = Some(registries);
        self
    }

    /// Sets the cache for fetched modules.
    #[must_use]
    pub fn copies(mut self, copies: Arc<ModuleCopies>) -> Self {
        self.copies = Some(copies);
        self
    }

    /// Sets the policy for files, ConfigMaps and source code. The registry source carries its own policy.
    #[must_use]
    pub fn policy(mut self, policy: Arc<ModulePolicy>) -> Self {
        self.policy = policy;
        self
    }

    /// Returns the source that a Configurator names, and its kind.
    fn source(
        &self,
        module: &ModuleSpec,
    ) -> Result<(&'static str, &dyn ModuleSource), SourceError> {
        let files = self.files.as_ref().map(|files| files as &dyn ModuleSource);
        let maps = self.config_maps.as_ref();
        let maps = maps.map(|maps| maps as &dyn ModuleSource);
        #[cfg(feature = "oci")]
        let registries = self.registries.as_ref();
        #[cfg(feature = "oci")]
        let registries = registries.map(|registries| registries as &dyn ModuleSource);
        #[cfg(not(feature = "oci"))]
        let registries = None;
        let sources = [
            ("file", module.file.is_some(), files),
            ("configMap", module.config_map.is_some(), maps),
            ("oci", module.oci.is_some(), registries),
        ];
        let named = sources.iter().find(|(_, is_named, _)| *is_named);
        let named = named.and_then(|(kind, _, source)| Some((*kind, (*source)?)));
        named.ok_or_else(|| {
            let known = sources.iter().filter(|(_, _, source)| source.is_some());
            let known: Vec<&str> = known.map(|(name, _, _)| *name).collect();
            SourceError::NoSource {
                known: known.join(", "),
            }
        })
    }

    /// Caches a module that came from this origin.
    async fn store(&self, origin: String, bytes: ModuleBytes) {
        if let Some(copies) = self.copies.clone() {
            let store = move |copies: &ModuleCopies| {
                copies.put(&bytes);
                copies.put_record(
                    &origin_record_name(&origin, &bytes.digest().to_string()),
                    &origin,
                );
            };
            copies.on_thread(store).await;
        }
    }

    /// Returns the cached module with this digest, if it came from this origin.
    async fn cached_module(&self, origin: String, digest: &str) -> Option<ModuleBytes> {
        let copies = self.copies.clone()?;
        let digest = digest.to_owned();
        let find = move |copies: &ModuleCopies| {
            copies.record::<String>(&origin_record_name(&origin, &digest))?;
            copies.get(&digest)
        };
        copies.on_thread(find).await.flatten()
    }
}

/// Returns the name of the record that links a module digest to its origin: the kind of source, and the namespace of a ConfigMap.
fn origin_record_name(origin: &str, digest: &str) -> String {
    format!("{origin} {digest}")
}

#[async_trait]
impl ModuleSource for ModuleSources {
    async fn fetch(
        &self,
        module: &ModuleSpec,
        policies: &ModulePolicies,
    ) -> Result<FetchedModule, SourceError> {
        let (kind, source) = self.source(module)?;
        // The registry source manages its own cache, because only it knows who signed the cached modules.
        if module.oci.is_some() {
            return source.fetch(module, policies).await;
        }
        policies.and(&self.policy).check_unsigned(module)?;
        let fetched = source.fetch(module, policies).await;
        // A tenant must not load the module of another tenant's ConfigMap from the cache.
        let origin = match &module.config_map {
            Some(config_map) => format!("{kind} {}", config_map.namespace),
            None => kind.to_owned(),
        };
        let has_digest = |fetched: &FetchedModule, digest: &String| {
            fetched.bytes.digest().to_string() == *digest
        };
        let digest = match (&fetched, &module.digest) {
            (Err(SourceError::Policy(_) | SourceError::Outside { .. }), _) | (Err(_), None) => {
                return fetched;
            }
            (Ok(fetched), Some(digest)) if !has_digest(fetched, digest) => digest,
            (Err(_), Some(digest)) => digest,
            (Ok(found), _) => {
                self.store(origin, found.bytes.clone()).await;
                return fetched;
            }
        };
        match self.cached_module(origin, digest).await {
            Some(bytes) => Ok(bytes.into()),
            None => fetched,
        }
    }

    async fn version(
        &self,
        module: &ModuleSpec,
        policies: &ModulePolicies,
    ) -> Result<Option<String>, SourceError> {
        self.source(module)?.1.version(module, policies).await
    }

    async fn export(
        &self,
        module: &ModuleSpec,
        policies: &ModulePolicies,
    ) -> Result<Option<ExportedModule>, SourceError> {
        if module.oci.is_some() {
            return self.source(module)?.1.export(module, policies).await;
        }
        let bytes = self.fetch(module, policies).await?.bytes;
        Ok(Some(ExportedModule {
            bytes,
            provenance: String::new(),
        }))
    }

    async fn import(
        &self,
        module: &ModuleSpec,
        policies: &ModulePolicies,
        provenance: &str,
        stored: Option<ModuleBytes>,
    ) -> Result<ModuleBytes, SourceError> {
        let (_, source) = self.source(module)?;
        if module.oci.is_some() {
            return source.import(module, policies, provenance, stored).await;
        }
        policies.and(&self.policy).check_unsigned(module)?;
        match stored {
            Some(bytes) => Ok(bytes),
            None => Ok(self.fetch(module, policies).await?.bytes),
        }
    }

    fn interval(&self, module: &ModuleSpec) -> Duration {
        self.source(module)
            .map_or(Duration::from_secs(1), |(_, source)| {
                source.interval(module)
            })
    }

    fn check_source_code(&self) -> Result<(), SourceError> {
        #[cfg(feature = "oci")]
        self.registries
            .iter()
            .try_for_each(Registries::check_source_code)?;
        Ok(self.policy.check_source_code()?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::DEFAULT_COPIES_SIZE;

    fn pinned_file(file: &str, bytes: &[u8]) -> ModuleSpec {
        ModuleSpec {
            file: Some(file.to_owned()),
            digest: Some(ModuleBytes::from(bytes).digest().to_string()),
            ..ModuleSpec::default()
        }
    }

    #[tokio::test]
    async fn a_pinned_file_is_served_only_from_copies_of_files() {
        let folder = tempfile::tempdir().unwrap();
        let copies = ModuleCopies::open(folder.path().join("copies"), DEFAULT_COPIES_SIZE).unwrap();
        let copies = Arc::new(copies);
        let policies = ModulePolicies::default();
        let sources = ModuleSources::new()
            .files(ModuleDirectory::new(folder.path()))
            .copies(copies.clone());
        let file = folder.path().join("a.wasm");
        std::fs::write(&file, b"one").unwrap();
        let fetched = sources
            .fetch(&pinned_file("a.wasm", b"one"), &policies)
            .await
            .unwrap();
        assert_eq!(*fetched.bytes, *b"one");

        // The cache serves the pinned module even if the file has changed or is missing.
        std::fs::write(&file, b"two").unwrap();
        for name in ["a.wasm", "b.wasm"] {
            let fetched = sources
                .fetch(&pinned_file(name, b"one"), &policies)
                .await
                .unwrap();
            assert_eq!(*fetched.bytes, *b"one");
        }
        // This cached module did not come from a file, so different rules apply to it.
        copies.put(&b"three".into());
        let fetched = sources
            .fetch(&pinned_file("a.wasm", b"three"), &policies)
            .await
            .unwrap();
        assert_eq!(*fetched.bytes, *b"two");
        let missing = sources
            .fetch(&pinned_file("b.wasm", b"three"), &policies)
            .await;
        assert!(matches!(missing, Err(SourceError::Io { .. })));
    }
}
