//! The modules that a scenario needs, so that the program can provide them first.

use std::collections::BTreeSet;

use configurator_resource as resource;
use serde_json::Value;

use crate::files;
use crate::scenario::{ConfiguratorSource, Scenario, Step};

/// The API group of KWOK's Stages.
const STAGES_GROUP: &str = "kwok.x-k8s.io";

/// The modules that a scenario needs.
#[derive(Debug, Default)]
pub struct ModuleNeeds {
    /// The files that its Configurators name without pinning a digest.
    pub files: BTreeSet<String>,
    /// True if the scenario or a handler may create a Stage.
    pub has_stages: bool,
}

impl Scenario {
    /// Returns the modules that the scenario needs. Skips invalid manifests, because playing the scenario reports them.
    #[must_use]
    pub fn module_needs(&self) -> ModuleNeeds {
        let mut needs = ModuleNeeds::default();
        let mut paths = Vec::from_iter(&self.manifests);
        match &self.configurator {
            ConfiguratorSource::File(file) => paths.push(file),
            ConfiguratorSource::Manifest(manifest) => needs.add(manifest),
        }
        let read = |path: &std::path::PathBuf| {
            files::objects(&self.resolve_path(path), &mut Vec::new()).unwrap_or_default()
        };
        let objects = Vec::from_iter(paths.into_iter().flat_map(read));
        for object in objects.iter().chain(&self.objects) {
            needs.add(object);
        }
        needs.add_steps(&self.steps);
        needs
    }
}

impl ModuleNeeds {
    fn add_steps(&mut self, steps: &[Step]) {
        for step in steps {
            if let Step::Apply(object) = step {
                self.add(object);
            } else if let Step::Restart { while_stopped } = step {
                self.add_steps(while_stopped);
            }
        }
    }

    fn add(&mut self, object: &Value) {
        if let Value::Array(objects) = object {
            return objects.iter().for_each(|object| self.add(object));
        }
        let mut object = object.clone();
        if resource::is_configurator(&object) {
            // Playing the scenario reports the mistake.
            let _ = resource::short_form::expand(&mut object);
        }
        let rules = object.pointer("/spec/capabilities/kubernetes");
        let rules = rules.and_then(Value::as_array).into_iter().flatten();
        let groups = rules.filter_map(|rule| rule.get("apiGroups")?.as_array());
        let groups = groups.flatten().chain(object.get("apiVersion"));
        self.has_stages |= groups
            .filter_map(Value::as_str)
            .any(|group| group.starts_with(STAGES_GROUP) || group.contains('*'));
        if let Ok(configurator) = resource::read(object) {
            let modules = configurator.spec.all_modules();
            let unpinned = modules.filter(|module| module.spec.digest.is_none());
            self.files
                .extend(unpinned.filter_map(|module| module.spec.file.clone()));
        }
    }
}
