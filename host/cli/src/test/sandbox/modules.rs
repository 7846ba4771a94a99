//! The modules of all sandboxes. The program reads and compiles each module once.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use configurator_guest::module::Module;
use configurator_guest::runtime::GuestRuntime;
use configurator_modules::{
    FetchedModule, ModuleDirectory, ModulePolicies, ModuleSource, SourceError,
};
use configurator_resource::ModuleSpec;

/// The poll interval. It is very long because modules do not change during a test.
const INTERVAL: Duration = Duration::from_hours(24 * 365);

/// A module source whose clones share the loaded modules.
#[derive(Clone)]
pub struct SharedModules {
    directory: ModuleDirectory,
    /// The loaded modules, by file. The runtime keeps a module compiled as long as this map holds it.
    loaded: Arc<HashMap<String, (FetchedModule, Arc<Module>)>>,
}

impl SharedModules {
    /// Loads these files. Ignores load errors, because a host reports them when it needs the module.
    pub async fn load(
        directory: ModuleDirectory,
        files: impl IntoIterator<Item = String>,
        guest: &GuestRuntime,
    ) -> Self {
        let directory = directory.poll_interval(Duration::ZERO);
        let loading = files.into_iter().map(async |file| {
            let spec = ModuleSpec {
                file: Some(file.clone()),
                ..ModuleSpec::default()
            };
            let fetched = directory
                .fetch(&spec, &ModulePolicies::default())
                .await
                .ok()?;
            let module = guest.load(fetched.bytes.clone(), &file).await.ok()?;
            Some((file, (fetched, module)))
        });
        let loaded = futures::future::join_all(loading)
            .await
            .into_iter()
            .flatten();
        Self {
            loaded: Arc::new(loaded.collect()),
            directory,
        }
    }
}

#[async_trait]
impl ModuleSource for SharedModules {
    async fn fetch(
        &self,
        spec: &ModuleSpec,
        policies: &ModulePolicies,
    ) -> Result<FetchedModule, SourceError> {
        match spec.file.as_ref().and_then(|file| self.loaded.get(file)) {
            Some((fetched, _)) => Ok(fetched.clone()),
            None => self.directory.fetch(spec, policies).await,
        }
    }

    fn interval(&self, _: &ModuleSpec) -> Duration {
        INTERVAL
    }
}
