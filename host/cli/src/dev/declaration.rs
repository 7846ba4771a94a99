//! The Configurators that `dev` serves.

use std::path::{Path, PathBuf};

use configurator_cluster::objects;
use serde_json::Value;

use crate::manifests::{self, Manifest};

/// The manifests that `dev` was started with.
pub(super) struct DeclarationFiles {
    /// The file with the Configurators.
    pub(super) file: PathBuf,
    /// The paths of `-f`.
    pub(super) others: Vec<PathBuf>,
}

/// The objects that `dev` applies again when they change: those of the Configurators' file, and the ConfigMaps with their source.
pub(super) struct Declaration(pub(super) Vec<Manifest>);

impl DeclarationFiles {
    /// Reads the objects.
    ///
    /// # Errors
    /// Fails if a file is invalid, or no edit can change a module.
    pub(super) fn read(&self) -> anyhow::Result<Declaration> {
        let mut declaration = Declaration(manifests::read(std::slice::from_ref(&self.file))?);
        let is_editable = |module: &Value| {
            (module.get("file").is_some() || is_source(module)) && module.get("digest").is_none()
        };
        anyhow::ensure!(
            declaration.modules().next().is_none() || declaration.modules().any(is_editable),
            "{}: spec.module must be `{{file: …}}` or `{{source: …}}` without a digest, because `dev` runs the module that you edit. Use a separate manifest for other module sources",
            self.file.display()
        );
        let names = Vec::from_iter(declaration.texts("/source/configMap/name"));
        if !names.is_empty() {
            // Only the host may read a pipe or the standard input.
            let mut paths = self.others.clone();
            paths.retain(|path| path.is_file() || path.is_dir());
            let mut sources = manifests::read(&paths)?;
            sources.retain(|other| other.kind() == "ConfigMap" && names.contains(&other.name()));
            declaration.0.extend(sources);
        }
        Ok(declaration)
    }
}

impl Declaration {
    /// Returns whether a module is given as text.
    pub(super) fn has_source(&self) -> bool {
        self.modules().any(is_source)
    }

    /// Returns whether a module is a chart in this folder.
    pub(super) fn has_chart_in(&self, folder: &Path) -> bool {
        self.texts("/file")
            .any(|file| crate::project::is_chart(&folder.join(file)))
    }

    /// Returns whether a Configurator names this module file.
    pub(super) fn names(&self, file: &str) -> bool {
        let here = Path::new(".");
        self.texts("/file")
            .any(|named| here.join(named) == here.join(file))
    }

    /// Returns a warning for each Configurator of an `earlier` version that this one lacks.
    pub(super) fn left_behind(&self, earlier: &[Manifest]) -> Vec<String> {
        let current = Vec::from_iter(self.0.iter().map(kubectl_name));
        let configurators = earlier.iter().filter(|manifest| manifest.is_configurator());
        configurators.filter(|old| !current.contains(&kubectl_name(old))).map(|old| {
format!("the {} {} is no longer in {}, but keeps running, because `dev` deletes nothing; to stop it, run `kubectl delete {}` against the same API, or restart an embedded API without its data", old.kind(), old.name(), old.file.display(), kubectl_name(old))
}).collect()
    }

    fn texts(&self, pointer: &str) -> impl Iterator<Item = &str> {
        self.modules()
            .filter_map(move |module| module.pointer(pointer)?.as_str())
    }

    fn modules(&self) -> impl Iterator<Item = &Value> {
        let configurators = self.0.iter().filter(|manifest| manifest.is_configurator());
        configurators.flat_map(|Manifest { object, .. }| {
            let named = object.pointer("/spec/modules").and_then(Value::as_object);
            let named = named.into_iter().flat_map(|named| named.values());
            named.chain(object.pointer("/spec/module"))
        })
    }
}

fn is_source(module: &Value) -> bool {
    ["source", "python", "javascript"]
        .iter()
        .any(|field| module.get(field).is_some())
}

/// Returns the arguments by which kubectl finds an object.
fn kubectl_name(manifest: &Manifest) -> String {
    let name = format!("{} {}", manifest.kind().to_lowercase(), manifest.name());
    match (
        manifest.kind(),
        objects::text(&manifest.object, "/metadata/namespace"),
    ) {
        ("ClusterConfigurator", _) | (_, "") => name,
        (_, namespace) => format!("{name} -n {namespace}"),
    }
}
