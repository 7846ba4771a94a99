//! Reads the files of a scenario.

use std::fmt::Display;
use std::path::{Path, PathBuf};

use configurator_host::internal::manifest_files;
use configurator_resource as resource;
use configurator_yaml::list;
use serde_json::Value;

use crate::SimulatorError;
use crate::scenario::{ConfiguratorSource, Scenario};

impl Scenario {
    /// Reads the scenario's file and its manifests again, and returns their warnings, such as repeated keys and skipped subfolders.
    #[must_use]
    pub fn warnings(&self) -> Vec<String> {
        let mut paths = vec![self.file.clone()];
        if let ConfiguratorSource::File(file) = &self.configurator {
            paths.push(self.resolve_path(file));
        }
        paths.extend(self.manifests.iter().map(|path| self.resolve_path(path)));
        let mut warnings = Vec::new();
        for path in &paths {
            // Playing the scenario reports the errors.
            if objects(path, &mut warnings).is_ok_and(|objects| objects.is_empty()) {
                warnings.push(format!("{} has no objects", path.display()));
            }
            warnings.extend(manifest_files::skip_warnings(path, &paths));
        }
        warnings
    }
}

/// Returns the objects in a file or a folder, and adds its warnings to `warnings`.
pub(crate) fn objects(
    path: &Path,
    warnings: &mut Vec<String>,
) -> Result<Vec<Value>, SimulatorError> {
    let mut objects = Vec::new();
    for file in manifest_files::at(path).map_err(|error| malformed(path, error))? {
        let bytes = manifest_files::load(&file).map_err(|error| malformed(&file, error))?;
        let (documents, found) =
            configurator_yaml::read::<Value>(&bytes).map_err(|error| malformed(&file, error))?;
        warnings.extend(
            found
                .iter()
                .map(|warning| format!("{}: {warning}", file.display())),
        );
        for document in documents {
            objects.extend(with_sources(document.value, &file)?);
        }
    }
    Ok(objects)
}

/// Returns the objects of a document, with the text of the source files that they name relative to `file`.
pub(crate) fn with_sources(document: Value, file: &Path) -> Result<Vec<Value>, SimulatorError> {
    let mut objects = Vec::from_iter(list::objects(document));
    for object in &mut objects {
        manifest_files::inline_source_files(object, file.parent().unwrap_or(Path::new("")))
            .map_err(|error| malformed(file, error))?;
    }
    Ok(objects)
}

/// The objects in a scenario's field `configurator`.
pub(crate) struct Declared {
    /// The file that contains them.
    pub(crate) file: PathBuf,
    /// At least one Configurator.
    pub(crate) configurators: Vec<Value>,
    /// The objects beside them, such as CRDs and samples.
    pub(crate) others: Vec<Value>,
}

pub(crate) fn declared(scenario: &Scenario) -> Result<Declared, SimulatorError> {
    let (objects, file) = match &scenario.configurator {
        ConfiguratorSource::Manifest(manifest) => (
            with_sources(manifest.clone(), &scenario.file)?,
            scenario.file.clone(),
        ),
        ConfiguratorSource::File(file) => {
            let file = scenario.resolve_path(file);
            (objects(&file, &mut Vec::new())?, file)
        }
    };
    let (configurators, others): (Vec<_>, Vec<_>) = objects
        .into_iter()
        .map(resource::flow::resource_of)
        .partition(resource::is_configurator);
    if configurators.is_empty() {
        return Err(malformed(
            &file,
            "found no Configurator or ClusterConfigurator; check its apiVersion and kind, and the scenario's field `configurator`",
        ));
    }
    Ok(Declared {
        file,
        configurators,
        others,
    })
}

pub(crate) fn malformed(path: &Path, error: impl Display) -> SimulatorError {
    SimulatorError::Malformed {
        path: path.display().to_string(),
        message: error.to_string(),
    }
}
