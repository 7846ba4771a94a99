//! A source of modules that a test changes.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use async_trait::async_trait;
use configurator_modules::{FetchedModule, ModulePolicies, ModuleSource, SourceError};
use configurator_resource::ModuleSpec;

/// A source that returns the same module for every spec. Clones share state.
#[derive(Clone)]
pub struct FakeModuleSource {
    state: Arc<Mutex<State>>,
}

struct State {
    changes: u64,
    module: Result<Vec<u8>, String>,
}

impl FakeModuleSource {
    /// Creates a source with this module.
    #[must_use]
    pub fn with(module: Vec<u8>) -> Self {
        Self {
            state: Arc::new(Mutex::new(State {
                changes: 0,
                module: Ok(module),
            })),
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Replaces the module, or sets the error that fetches return.
    pub fn put(&self, module: Result<Vec<u8>, String>) {
        let mut state = self.state();
        state.changes += 1;
        state.module = module;
    }
}

#[async_trait]
impl ModuleSource for FakeModuleSource {
    async fn fetch(
        &self,
        _: &ModuleSpec,
        _: &ModulePolicies,
    ) -> Result<FetchedModule, SourceError> {
        let state = self.state();
        let module = state.module.clone().map_err(SourceError::Unavailable)?;
        Ok(module.into())
    }

    async fn version(
        &self,
        _: &ModuleSpec,
        _: &ModulePolicies,
    ) -> Result<Option<String>, SourceError> {
        Ok(Some(self.state().changes.to_string()))
    }

    fn interval(&self, _: &ModuleSpec) -> Duration {
        Duration::from_millis(1)
    }
}
