//! The modules of a scenario.

use std::path::Path;
use std::sync::Arc;

use async_trait::async_trait;
use configurator_guest::bytes::ModuleBytes;
use serde_json::{Value, json};

use super::scenario::Scenario;
use crate::module_source::{Fetched, ModuleDirectory, ModulePolicies, ModuleSource, SourceError};
use crate::resource::ModuleSpec;
use crate::workloads;

/// The modules of a scenario, read before virtual time starts.
#[derive(Clone)]
pub(super) struct PreparedModules {
    fetched: Arc<Result<Fetched, String>>,
    workloads: Vec<(&'static str, Fetched)>,
}

impl PreparedModules {
    pub(super) async fn fetch(
        scenario: &Scenario,
        configurator: &Value,
        file: &Path,
    ) -> Result<Self, Box<dyn std::error::Error + Send + Sync>> {
        let spec: ModuleSpec = serde_json::from_value(
            configurator
                .pointer("/spec/module")
                .cloned()
                .unwrap_or(Value::Null),
        )?;
        if spec.oci.is_some() || spec.config_map.is_some() {
            return Err("spec.module: a scenario plays a module that is a file. Name it in the manifest beside the sources, `module: {file: …}`; where hosts have it from is for their manifest".into());
        }
        let mut folders: Vec<_> = scenario
            .modules
            .iter()
            .map(|folder| scenario.beside(folder))
            .collect();
        folders.extend(file.parent().map(Path::to_path_buf));
        let directory = ModuleDirectory::of(folders);
        let mut workloads = Vec::new();
        for file in [workloads::MODULE, workloads::STAGES_MODULE]
            .into_iter()
            .filter(|_| scenario.workloads)
        {
            let spec = serde_json::from_value(json!({"file": file}))?;
            let fetched = directory.fetch(&spec, &ModulePolicies::default()).await;
            workloads.push((
                file,
                fetched.map_err(|error| {
                    format!("workloads: {error}; name its folder with --modules")
                })?,
            ));
        }
        let fetched = directory
            .fetch(&spec, &ModulePolicies::default())
            .await
            .map_err(|error| error.to_string());
        Ok(Self {
            fetched: Arc::new(fetched),
            workloads,
        })
    }

    /// Returns the module under test, if it could be read.
    pub(super) fn bytes(&self) -> Option<ModuleBytes> {
        let fetched = self.fetched.as_ref().as_ref().ok()?;
        Some(fetched.bytes.clone())
    }
}

#[async_trait]
impl ModuleSource for PreparedModules {
    async fn fetch(&self, spec: &ModuleSpec, _: &ModulePolicies) -> Result<Fetched, SourceError> {
        match self
            .workloads
            .iter()
            .find(|(file, _)| spec.file.as_deref() == Some(file))
        {
            Some((_, module)) => Ok(module.clone()),
            None => self.fetched.as_ref().clone().map_err(SourceError::Refused),
        }
    }
}
