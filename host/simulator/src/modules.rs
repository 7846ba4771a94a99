//! The modules of a scenario.

use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use configurator_host::internal::workloads;
use configurator_modules::{
    FetchedModule, ModuleDirectory, ModulePolicies, ModuleSource, SourceError,
};
use configurator_resource::{Configurator, ModuleSpec};

use crate::scenario::Scenario;

/// The modules of a scenario by file name. The simulator reads them before it starts the host.
#[derive(Clone)]
pub(super) struct PreparedModules(Arc<HashMap<String, Result<FetchedModule, String>>>);

impl PreparedModules {
    pub(super) async fn fetch(
        scenario: &Scenario,
        configurators: &[Configurator],
        file: &Path,
    ) -> Result<Self, String> {
        let folders = scenario
            .modules
            .iter()
            .map(|folder| scenario.resolve_path(folder));
        let directory = ModuleDirectory::of(Vec::from_iter(
            folders.chain(file.parent().map(Path::to_path_buf)),
        ))
        .poll_interval(Duration::ZERO);
        let policies = ModulePolicies::default();
        let mut modules = HashMap::new();
        for declared in configurators.iter().flat_map(|one| one.spec.all_modules()) {
            // The host reads source code itself.
            if declared.spec.source.is_some() {
                continue;
            }
            if declared.spec.oci.is_some() || declared.spec.config_map.is_some() {
                return Err(format!(
                    "{}: a scenario can load a module only from a file or from `source`. In the manifest next to the source code, set `module: {{file: …}}`. Use other module sources only in the manifest that you deploy",
                    declared.path()
                ));
            }
            let fetched = directory.fetch(declared.spec, &policies).await;
            modules.insert(
                declared.spec.display_name(),
                fetched.map_err(|error| error.to_string()),
            );
        }
        if scenario.workloads {
            for file in [workloads::MODULE, workloads::STAGES_MODULE] {
                let spec = ModuleSpec {
                    file: Some(file.to_owned()),
                    ..ModuleSpec::default()
                };
                let fetched = directory.fetch(&spec, &policies).await;
                let fetched = fetched
                    .map_err(|error| format!("workloads: {error}; name its folder with --modules"));
                // Only a scenario with Stages needs their module.
                if let (workloads::MODULE, Err(error)) = (file, &fetched) {
                    return Err(error.clone());
                }
                modules.insert(spec.display_name(), fetched);
            }
        }
        Ok(Self(Arc::new(modules)))
    }
}

#[async_trait]
impl ModuleSource for PreparedModules {
    async fn fetch(
        &self,
        spec: &ModuleSpec,
        _: &ModulePolicies,
    ) -> Result<FetchedModule, SourceError> {
        let file = spec.display_name();
        let missing = || {
            Err(format!(
                "{file} is unavailable: a scenario has only the modules that its Configurator names at the start"
            ))
        };
        self.0
            .get(&file)
            .cloned()
            .unwrap_or_else(missing)
            .map_err(SourceError::Refused)
    }
}
